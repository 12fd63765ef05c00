# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check all results of the playbook `verify`, print one table, and fail if a check failed.

Combines the results of `node_info` for every host, of `etcd_info` and of `cluster_verify`, prints them as one table,
and fails if a row has the status `fail`. Adds the rows `hosts`, `services`, `vip`, `backends`, `etcd`, `certificates`
and `backups` to those of `cluster_verify`. Runs on the controller without a connection to any host. Use it with
`run_once`.

Options:
    control_planes: Names of the control-plane nodes.
    workers: Names of the other nodes.
    balancers: Names of the hosts with HAProxy and keepalived. Empty if another load balancer has the VIP.
    absent: Names of machines that were removed. What they left behind is a failure, other leftovers are a warning.
    joined: Names of the nodes that the run has joined.
    due: Names of machines that await their replacement. Each gets one warning instead of its checks.
    balancer_register: Name of the variable with the registered result of `lb_backend` on load balancers.
    backup_register: Name of the variable with the registered result of `etcd_backup` on backup hosts.
    etcd_members: Names of the expected etcd members.
    etcd_machines: Names of the external etcd hosts. Empty if etcd runs on the control planes.
    vip: Virtual IP address of the API, or empty. It must be on exactly one machine.
    layout: The `layout` result of `cluster_layout`, for the local proxies.
    read_hosts: The hosts that were read again, if not all. The facts of the others may predate a change of their proxy.
    cluster: Registered result of `cluster_verify`, even if it failed.
    addons: Registered result of `addon_verify`, even if it failed or was skipped.
    etcd: Registered result of `etcd_info`, even if it failed or was skipped.
    node_register: Name of the variable with the registered result of `node_info` on every host of the play. If there
        are several names, the first one that a host has is used.
    certificate_register: Name of the variable whose registered result has `certificates`, if they were read.
        Certificates are checked as in `certificate_report`.
    certificate_warn_days: Warn about certificates that expire within this many days.
    certificate_fail_days: Fail if a certificate expires within this many days.
    diagnosis: How the hosts' `health` facts count: `full`, `advisory` (they never cause a failure) or `none`.
    compares: If a comparison can explain a failure, neither print nor fail, but leave that to `verify_result`.
    output: With `table`, print a table. With `json`, print the JSON document as a single line that starts with
        `{"verify":`.
    output_file: Path of a file on the controller to which the JSON document is written. If empty, no file is written.

Results:
    comparison, report: In that case, what to compare, and the `rows`, `notes` and `seconds`.
    counts: How many rows have each status.
    msg: Summary, and the names of the failed checks.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import status as backup_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.checks import ExpiryLimits, check_certificates
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.host_rules import Offset
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.node_address import check_address, lost_addresses
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import SetVariable, read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import COLUMNS, Row, names
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import find_unfinished, warning_rows
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import causes
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import (
    HostResults,
    check_etcd,
    check_eviction_guard,
    check_hosts,
    check_services,
    check_stopped_pods,
    check_vip,
    has_failed,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.etcd_start import check_etcd_start
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.hosts import (
    diagnose_hosts,
    with_kubelet_log,
    with_registration_step,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.leftovers import check_backends, fail_removed
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.local_proxies import (
    check_local_proxies,
    mark_outside_failures,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.packet_filters import check_packet_filters
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.service_endpoints import without_private_endpoints
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    BACKUP_STATUS,
    LAYOUT,
    PLAYBOOK_OPTIONS,
    VERIFY_BALANCER,
    VERIFY_FACTS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates import table as certificate_table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.guard_switch import wants_eviction_guard
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.closing import (
    ClosingRun,
    excuse_due,
    excuse_unfinished,
    excuse_unmanaged,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import (
    certificates_of,
    failure_reason,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.result import OUTPUT_SPEC, ReportStep

Result = Mapping[str, Any]
SPEC: dict[str, Any] = {
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "workers": {"type": "list", "elements": "str", "default": []},
    "balancers": {"type": "list", "elements": "str", "default": []},
    "absent": {"type": "list", "elements": "str", "default": []},
    "joined": {"type": "list", "elements": "str", "default": []},
    "due": {"type": "list", "elements": "str", "default": []},
    "balancer_register": {"type": "str", "default": VERIFY_BALANCER},
    "backup_register": {"type": "str", "default": BACKUP_STATUS},
    "etcd_machines": {"type": "list", "elements": "str", "default": []},
    "etcd_members": {"type": "list", "elements": "str", "required": True},
    "vip": {"type": "str", "required": True},
    "layout": {"type": "dict", "default": {}},
    "read_hosts": {"type": "list", "elements": "str"},
    "cluster": {"type": "dict", "required": True},
    "addons": {"type": "dict", "default": {}},
    "etcd": {"type": "dict", "required": True},
    "node_register": {"type": "list", "elements": "str", "default": [VERIFY_FACTS]},
    "certificate_register": {"type": "str", "default": VERIFY_FACTS},
    "certificate_warn_days": {"type": "float", "default": 30.0},
    "certificate_fail_days": {"type": "float", "default": 7.0},
    "diagnosis": {"type": "str", "choices": causes.DEPTHS, "default": causes.FULL},
    "compares": {"type": "bool", "default": False},
    **OUTPUT_SPEC,
}


def collect_nodes(
    play_hosts: list[str], hostvars: Mapping[str, Any], registers: list[str]
) -> tuple[dict[str, Any], dict[str, str]]:
    """The result of node_info for each host of the play, None where it failed, and the reasons of the failures.

    The first of `registers` that a host has is used.
    """
    nodes: dict[str, Any] = {}
    errors = {}
    for name in play_hosts:
        result = result_of(untemplated(hostvars, name), registers)
        nodes[name] = result.get("node")
        if nodes[name] is None:
            errors[name] = failure_reason(result)
    return nodes, errors


def collect_clocks(play_hosts: list[str], hostvars: Mapping[str, Any], registers: list[str]) -> dict[str, Offset]:
    """The offset of each host's clock from the controller's, from the same results as collect_nodes."""
    offsets = {}
    for name in play_hosts:
        result = result_of(untemplated(hostvars, name), registers)
        epoch, clock = ((result.get("node") or {}).get("time") or {}).get("epoch"), result.get("clock")
        if epoch and clock:
            offsets[name] = (epoch - clock["received"], epoch - clock["sent"])
    return offsets


def with_local_proxies(hosts: HostResults, layout: Result, read_hosts: Iterable[str] | None = None) -> HostResults:
    if not layout.get("local_proxy_url"):
        return hosts
    current = set(hosts.results if read_hosts is None else read_hosts)
    return replace(
        hosts,
        local_proxies=tuple(name for name in layout["local_proxies"] if name in current),
        control_plane_addresses=layout["control_plane_addresses"],
        nodes_use_vip=False,
    )


def _missed_changes(rows: list[Row], depth: str) -> list[Row]:
    """A worker that has missed a change must not fail another playbook, unless that needs the worker."""
    if depth != causes.ADVISORY:
        return rows
    return [replace(row, status="warn", suspect=True) if row.status == "fail" else row for row in rows]


def check_cluster(args: Mapping[str, Any], hosts: HostResults) -> tuple[list[dict[str, Any]], list[str]]:
    """All rows, and notes about what was not checked. Pass the rows through causes_first before they are shown."""
    cluster, etcd, addons = args["cluster"], args["etcd"], args.get("addons") or {}
    joined = {node["name"] for node in cluster.get("nodes") or ()}
    due = args.get("due") or ()
    expected_members = [name for name in args["etcd_members"] if name not in due]
    rows = check_hosts(hosts) + check_stopped_pods(hosts) + check_services(hosts, joined, args["etcd_members"])
    rows += check_eviction_guard(hosts) + check_vip(hosts, args["vip"])
    rows += check_backends(args.get("backends") or {}, args["control_planes"])
    if etcd.get("etcd"):
        rows += fail_removed(check_etcd(etcd["etcd"], expected_members), args.get("absent") or ())
    else:
        rows.append(_failed_call("etcd", etcd, "Check the logs of the etcd members"))
    rows += check_etcd_start(hosts.results, args["etcd_members"], etcd.get("etcd") or {})
    if "rows" not in cluster:
        rows.append(_failed_call("api", cluster, "Check the API servers and the load balancers"))
    if addons and "rows" not in addons and not addons.get("skipped"):
        rows.append(
            _failed_call("add-ons", addons, SetVariable("kube_addons").saying("Check kube_addons in the inventory"))
        )
    rows += backup_status.check_backups(args.get("backups") or {}, time.time())
    depth = args.get("diagnosis", causes.NONE)
    diagnosis = [] if depth == causes.NONE else diagnose_hosts(hosts, args["control_planes"], args["etcd_members"])
    rows += causes.advisory(diagnosis) if depth == causes.ADVISORY else diagnosis
    filters = check_packet_filters(hosts, joined.difference(due), args.get("read_hosts"))
    listed = [row.result() for row in (*rows, *_missed_changes([*check_local_proxies(hosts), *filters], depth))]
    returned = [row for result in (cluster, addons) for row in result.get("rows") or []]
    returned = without_private_endpoints(returned, [hosts.results.get(name) for name in args["control_planes"]])
    returned = [with_registration_step(row, hosts) for row in returned]
    listed += [with_kubelet_log({**row, **{key: str(row[key]) for key in COLUMNS}}, hosts) for row in returned]
    expected = dict.fromkeys((*hosts.nodes, *hosts.balancers, *hosts.etcd))
    unchecked = [name for name in expected if name not in hosts.results and name not in due]
    notes = [str(note) for result in (cluster, addons) for note in result.get("notes") or []]
    if unchecked:
        notes.append(f"hosts not checked, because this run was limited: {names(unchecked)}")
    return listed if hosts.nodes_use_vip else mark_outside_failures(listed), notes


def judge_certificates(
    args: Mapping[str, Any], play_hosts: list[str], hostvars: Mapping[str, Any]
) -> list[dict[str, str]]:
    """Check the certificates of the hosts on which they were read."""
    register = args["certificate_register"]
    checked = [name for name in play_hosts if "certificates" in result_of(untemplated(hostvars, name), [register])]
    found, _missing = certificates_of(checked, hostvars, register)
    if not found:
        return []
    limits = ExpiryLimits(datetime.now(timezone.utc), args["certificate_warn_days"], args["certificate_fail_days"])
    rows = check_certificates(found, limits)
    if has_failed(rows):
        return certificate_table.for_verify(rows)
    fine = Row("certificates", names(checked), "ok", certificate_table.first_end(found, limits.now))
    return [fine.result(), *certificate_table.for_verify(rows)]


def check_addresses(
    nodes: Iterable[str], results: Mapping[str, Any], task_vars: Mapping[str, Any]
) -> list[dict[str, str]]:
    """A node that has lost its address is broken. One whose address has changed only in the inventory still works."""
    rows = []
    for name in nodes:
        if kubernetes_of(results.get(name)).get("node_ip"):
            node = parse_node_info(name, results[name])
            status = "fail" if lost_addresses(node) else "warn"
            found = check_address(name, [address_of(name, task_vars["hostvars"][name])], node)
            rows += [Row("addresses", name, status, one.found, one.next_step).result() for one in found]
    return rows


def _playbook(task_vars: Mapping[str, Any]) -> str:
    return str(result_of(task_vars, [PLAYBOOK_OPTIONS]).get("playbook", ""))


def check_unfinished(results: Mapping[str, Any], task_vars: Mapping[str, Any]) -> list[dict[str, str]]:
    playbook = _playbook(task_vars)
    return [replace(row, suspect=True).result() for row in warning_rows(playbook, find_unfinished(results))]


def registered(names: Iterable[str], hostvars: Mapping[str, Any], register: str) -> dict[str, Any]:
    """Return each host's registered result, skipping hosts that have none."""
    results = {name: hostvars[name].get(register) for name in names if name in hostvars}
    return {name: result for name, result in results.items() if result}


def _failed_call(check: str, result: Result, step: str) -> Row:
    return Row(check, "cluster", "fail", failure_reason(result), read_step(result.get("error") or {}, "next") or step)


def _comparison(rows: list[dict[str, Any]], results: Result, options: Result, task_vars: Result) -> dict[str, Any]:
    if not any(map(causes.has_failed_instance, rows)):
        return {}
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.comparison_scope import comparison_scope  # noqa: PLC0415 - a healthy run need not compile it

    roles = {name: task_vars[LAYOUT]["host_roles"].get(name) for name, node in results.items() if node}
    return comparison_scope(
        rows, {name: list(own) for name, own in roles.items() if own}, with_warnings=options["diagnosis"] == causes.FULL
    )


class Step(ReportStep):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # Ansible collects a host's variables again for every access.
        variables = {name: untemplated(task_vars["hostvars"], name) for name in task_vars["ansible_play_hosts_all"]}
        checked = [name for name in variables if name not in options["due"]]
        results, errors = collect_nodes(checked, variables, options["node_register"])
        nodes = tuple(dict.fromkeys((*options["control_planes"], *options["workers"])))
        machines = tuple(options["etcd_machines"])
        options["backends"] = registered(options["balancers"], task_vars["hostvars"], options["balancer_register"])
        backup_hosts = dict.fromkeys((*options["etcd_members"], *options["control_planes"]))
        options["backups"] = registered(backup_hosts, task_vars["hostvars"], options["backup_register"])
        clocks = collect_clocks(list(variables), variables, options["node_register"])
        guarded = wants_eviction_guard(options["control_planes"], task_vars["hostvars"])
        hosts = HostResults(results, nodes, tuple(options["balancers"]), errors, machines, clocks, guarded)
        rows, notes = check_cluster(options, with_local_proxies(hosts, options["layout"], options["read_hosts"]))
        rows = excuse_due(rows + check_addresses(nodes, results, task_vars), options["due"], machines)
        if options["diagnosis"] != causes.FULL:
            run = ClosingRun(_playbook(task_vars), list(results), options["joined"])
            rows = excuse_unfinished(rows, run, find_unfinished(results))
        rows += check_unfinished(results, task_vars)
        rows += judge_certificates(options, list(variables), variables)
        if options["diagnosis"] != causes.FULL:
            rows = excuse_unmanaged(rows, _playbook(task_vars), has_balancers=bool(options["balancers"]))
        rows = causes.causes_first(rows)
        notes += causes.untested(rows)
        seconds = {**(options["cluster"].get("seconds") or {}), **(options["addons"].get("seconds") or {})}
        report = {"rows": rows, "notes": notes, "seconds": seconds}
        if options["compares"] and (scope := _comparison(rows, results, options, task_vars)):
            return {"report": report, "comparison": scope}
        return self.publish(report, options)
