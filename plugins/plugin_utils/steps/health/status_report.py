# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the state of the cluster on one screen. The problems are those that the rules of `verify` find. Never fails.

Options:
    layout: The `layout` result of `cluster_layout`.
    cluster_name: The name of the cluster.
    vip: The VIP of the API.
    cluster: Registered result of `cluster_verify`, even if it failed.
    certificate_warn_days: Warn about certificates that expire within this many days.
    certificate_fail_days: Report a failure if a certificate expires within this many days.
    output: With `table`, print the overview. With `json`, print one line that starts with `{"status":`.
    output_file: Path of a file on the controller to which the JSON document is written.

Results:
    status: The body of the JSON document.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, replace
from datetime import datetime, timezone
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.status import last_backup
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row, counted
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list, natural
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import (
    NAMES as FIREWALL_VARIABLES,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import (
    parse_settings,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import ETCD_TAG
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import exposure
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.overview import (
    describe_host,
    screen,
    summarize,
    with_proxy_line,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.updates import find_updates, updates_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.causes import causes_first, problems
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import HostResults
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    STATUS_BACKUP,
    STATUS_FACTS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.table import first_end
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.collection_version import collection_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress.text import CONTROL_CHARACTERS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.guard_switch import wants_eviction_guard
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health import verify_report
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify import table as verify_table
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.report_file import certificates_of, write_document

SPEC: dict[str, Any] = {
    "layout": {"type": "dict", "required": True},
    "cluster_name": {"type": "str", "required": True},
    "vip": {"type": "str", "required": True},
    "cluster": {"type": "dict", "required": True},
    **{
        name: verify_report.SPEC[name]
        for name in ("certificate_warn_days", "certificate_fail_days", "output", "output_file")
    },
}
PROBLEMS_SHOWN = 3


def best_etcd_view(nodes: Mapping[str, Any]) -> Mapping[str, Any]:
    """A member that is cut off sees fewer healthy voters than the others do."""
    views = [node["etcd"] for node in nodes.values() if node and node.get("etcd")]
    return max(views, key=lambda view: (view.get("etcd") or {}).get("healthy_voters", -1), default={})


def backup_results(names: Iterable[str], hostvars: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    results = {name: result_of(untemplated(hostvars, name), [STATUS_BACKUP]) for name in names}
    return {name: result for name, result in results.items() if result and not result.get("skipped")}


def scheduled_backups(names: Iterable[str], hostvars: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """Manual backups are never overdue, so the rules apply only where a timer is enabled, or should be."""
    return {
        name: result
        for name, result in backup_results(names, hostvars).items()
        if result.get("timer_enabled_at") or boolean(hostvars[name].get("etcd_backup_enabled", False), strict=False)
    }


def backup_line(layout: Mapping[str, Any], nodes: Mapping[str, Any], hostvars: Mapping[str, Any]) -> str:
    """With an external etcd, the control planes back up only their PKI, which must not pass for a snapshot."""
    names = [name for name, settings in layout["backups"].items() if settings["snapshot"]] or list(layout["backups"])
    unread = [name for name in names if not nodes.get(name)]
    return last_backup(backup_results((name for name in names if nodes.get(name)), hostvars), unread, time.time())


def exposure_rows(
    layout: Mapping[str, Any], nodes: Mapping[str, Any], hostvars: Mapping[str, Any]
) -> list[dict[str, Any]]:
    hosts: dict[exposure.Exposure | None, list[str]] = {}
    for name in (name for name, facts in nodes.items() if facts):
        variables, roles = hostvars[name], layout["host_roles"][name]
        settings = parse_settings({key: plain(variables[key]) for key in FIREWALL_VARIABLES if key in variables})
        node = parse_node_info(name, nodes[name])
        found = exposure.find_exposure(
            node,
            address_of(name, variables),
            replace(settings, packet_filter=node.packet_filter.is_loaded),
            is_node="control_plane" in roles or "worker" in roles,
            has_etcd="etcd" in roles and not settings.foreign_etcd,
        )
        hosts.setdefault(found, []).append(name)
    return [
        Row(exposure.CHECK, host_list(names), "warn", found.found, found.step).result()
        for found, names in hosts.items()
        if found
    ]


def diagnose(
    options: Mapping[str, Any], hosts: HostResults, task_vars: Mapping[str, Any]
) -> tuple[list[dict[str, Any]], list[str]]:
    """All rows, and notes about what was not checked."""
    layout, hostvars, names = options["layout"], task_vars["hostvars"], list(hosts.results)
    inputs = {
        **options,
        "control_planes": layout["control_planes"],
        "etcd_members": layout["etcd_hosts"],
        "etcd": best_etcd_view(hosts.results),
        "backups": scheduled_backups(names, hostvars),
        "certificate_register": STATUS_FACTS,
        "diagnosis": "full",
    }
    rows, notes = verify_report.check_cluster(inputs, hosts)
    if set(layout["etcd_hosts"]).isdisjoint(names):
        rows = [row for row in rows if row["check"] != "etcd"]
    rows += verify_report.check_addresses(hosts.nodes, hosts.results, task_vars)
    rows += verify_report.check_unfinished(hosts.results, task_vars)
    rows += verify_report.judge_certificates(inputs, names, hostvars)
    rows += exposure_rows(layout, hosts.results, hostvars)
    return causes_first(rows), notes


def pending_updates(
    options: Mapping[str, Any], nodes: Mapping[str, Any], etcd: Mapping[str, Any], hostvars: Mapping[str, Any]
) -> dict[str, Any]:
    layout = options["layout"]
    settings = [hostvars[name] for name in layout["control_planes"]]
    # The version variable has no effect on an image that the user has chosen.
    has_flannel_image = any(variables.get("kube_cni_flannel_image") for variables in settings)
    return find_updates(
        nodes,
        etcd,
        datetime.now(timezone.utc).date(),
        external_etcd=bool(layout["etcd_machines"]),
        has_etcd_tag=any(variables.get(ETCD_TAG) for variables in settings),
        flannel="" if has_flannel_image else options["cluster"].get("flannel_version", ""),
    )


def problems_text(rows: Sequence[Mapping[str, Any]], notes: Sequence[str], urgent_updates: int = 0) -> str:
    urgent = f", {counted(urgent_updates, 'urgent update')}" if urgent_updates else ""
    if not rows:
        return "\n".join([*(f"note: {note}" for note in notes), f"status: no problems found{urgent}"])
    counts = verify_table.counts(rows)
    verdict = f"status: {counted(counts['fail'], 'failure')}, {counted(counts['warn'], 'warning')}{urgent}"
    more = f". The first {PROBLEMS_SHOWN} are shown, and verify lists all" if len(rows) > PROBLEMS_SHOWN else ""
    return verify_table.table(rows[:PROBLEMS_SHOWN], notes, verdict + more)


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        layout, hostvars = options["layout"], task_vars["hostvars"]
        names = sorted(task_vars["ansible_play_hosts_all"], key=natural)
        nodes, errors = verify_report.collect_nodes(names, hostvars, [STATUS_FACTS])
        clocks = verify_report.collect_clocks(names, hostvars, [STATUS_FACTS])
        balancers, machines = tuple(layout["load_balancers"]), tuple(layout["etcd_machines"])
        guarded = wants_eviction_guard(layout["control_planes"], hostvars)
        results = HostResults(nodes, tuple(layout["nodes"]), balancers, errors, machines, clocks, guarded)
        rows, notes = diagnose(options, verify_report.with_local_proxies(results, layout), task_vars)
        etcd, current = best_etcd_view(nodes).get("etcd") or {}, problems(rows)
        api_nodes = {node["name"]: node for node in options["cluster"].get("nodes") or ()}
        hosts = [
            describe_host(name, layout["host_roles"][name], nodes[name], api_nodes.get(name, {}), etcd)
            for name in names
        ]
        certificates, _missing = certificates_of(names, hostvars, STATUS_FACTS)
        expiry = first_end(certificates, datetime.now(timezone.utc)) if certificates else ""
        summary = summarize(hosts, nodes, etcd, rows, expiry=expiry, backup=backup_line(layout, nodes, hostvars))
        if layout.get("local_proxy_url"):
            summary = with_proxy_line(summary, rows, has_vip=bool(options["vip"]))
        updates = pending_updates(options, nodes, etcd, hostvars)
        status = {
            "collection_version": collection_version(),
            "cluster": options["cluster_name"],
            "time": format_time(time.time()),
            "ok": not any(row["status"] == "fail" for row in rows),
            "summary": summary,
            "hosts": [asdict(host) for host in hosts],
            "updates": updates,
            "problems": current,
            "notes": notes,
        }
        document = self.messages.complete({"status": status})
        urgent = sum(entry["urgent"] for entry in updates["behind"])
        text = "\n".join([*screen(status), "", *updates_text(updates), "", problems_text(current, notes, urgent)])
        as_json = options["output"] == "json"
        self.messages.display(verify_table.one_line(document) if as_json else CONTROL_CHARACTERS.sub("", text))
        if options["output_file"]:
            write_document(options["output_file"], document, "The result of status")
        return {"status": document["status"]}
