# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check all hosts of the play, plan what site does on them, and print both. Changes nothing.

Reads the results of `node_info` that the hosts of the play have registered as `__kube_preflight_node`, and the
inventory's variables of every host in `members`. Prints one finding per mistake, then what will happen to each host.
Fails if a finding is fatal. Changes nothing on any host. Determines from the hosts whether a cluster already exists
(API servers that respond, CAs, etcd data, kubeconfigs of nodes). The order of the hosts in the inventory does not
matter.

Options:
    cluster: The variables of the `kube` role by name, for example `kube_version` and `kube_vip`.
    members: Host names in lists named `control_plane`, `worker`, `lb` and `etcd`. Not limited by `--limit`.
    rules: Thresholds and exceptions. The defaults are those of the `kube_preflight` role.
    quiet: Print the findings only if one is fatal.
    report_only: Return the findings and the plan without printing them, and do not fail if a finding is fatal.
    adopting: Check hosts that another tool has set up like any others, require a healthy control plane, and print no
        plan.
    converting: The hosts whose etcd members `adopt` checks and converts.
    later_stages: Also check the settings of the kubelets, the backups and the monitoring.
    new: For `later_stages`, the only machines that the run configures. By default, all.

Results:
    plan: The plan.
        state: `new` for a new cluster, `existing` if there is one.
        seed: The control plane that others join through.
        hosts: The action for every host of the play (init, join_control_plane, join_worker, keep, lb, etcd or
            unreachable).
        ca_pem: The cluster's CA certificate, null if it is unknown or does not exist yet.
        live: Control planes whose own API server responds.
        vip_live: Whether an API server responds at the VIP.
        proxies_outdated: Nodes whose local proxy is stopped, or has another port, other backends or another CA.
        proxies_cut_off: Those of them that cannot reach the API.
        vrid: The VRRP router ID derived from the VIP.
        node_ips: The address of every host in `members`.
        extra: Hosts that are nodes, but are in neither `kube_control_plane` nor `kube_node`.
        prepared: Hosts that have everything that `site` prepares, with the current inputs.
        idle: Hosts in `prepared` that are only workers and have already joined. There is nothing to do on them.
        joined: Hosts that join in this run.
        resumes: Control planes whose join was interrupted after etcd had started there, and is continued.
        topology: `stacked`, or `external` if etcd has dedicated machines.
        etcd: The action for each external etcd machine (bootstrap, join, keep, leave, gone or unreachable).
        etcd_ca_host: The machine that has etcd's CA, or creates it.
        etcd_reader: A remaining external etcd machine that responds, empty if there is none.
        etcd_unfinished: Etcd members that never started, and learners.
        etcd_leave: Machines to remove from an external etcd, in order. Unhealthy ones come first, the leader comes
            last.
        etcd_lost: The peer URLs of machines to remove that do not respond.
        etcd_order: The remaining machines in the order in which they are restarted, the leader last.
        etcd_initial: The peer URLs of the members of a new external etcd. Empty if it already exists.
        etcd_members: Client URLs of etcd's members, without those that join in this run.
        etcd_endpoints: Client URLs of an external etcd at the end of the run.
        etcd_outdated: Control planes whose API server is configured with other endpoints.
        etcd_joining: Hosts on which an operation of an earlier run is still running, or the join of a member is
            continued.
        etcd_joining_addresses: The addresses of these hosts, because etcd does not know the name of a member that never
            started.
        etcd_groups: The groups of each host for the plays on etcd.
    inputs: For every host of the play a digest of everything that its tasks depend on (the roles' variables, the
        groups, the addresses, the collection itself). The modules that configure a host take it in their option
        `receipt`. Empty for a host that has a secret in these variables.
    findings: All findings, each with host, check, level (fatal or warning), found and next_step.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES as CA_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import text_tables as report
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url, split_endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import NAMES as FIREWALL_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network_probes import resolve
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import capacity, kubespray
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.adoption import lasting_warnings
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.causes import invalid_variable
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.context import PreflightContext
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.fixed_settings import describe_fixed_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.pod_network import summary
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.run import PreflightResult, run_preflight
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.backup_encryption import wanted_by_site
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.plan import NEW
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_host import read_stored
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.scope import MONITORS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_plan, table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    LAYOUT,
    PLAYBOOK_OPTIONS,
    PREFLIGHT_FACTS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import plan_inputs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import VARIABLES, addon_variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import ignored_configuration
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pod_network.published import read_for_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import (
    desired_settings,
    inputs_digest,
    role_arguments,
    run_kubeconfig,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import check_destination
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_with_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.mistakes import Mistakes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

HOST_VARIABLES = (
    "kube_node_ip",
    "ansible_host",
    "kube_node_labels",
    "kube_node_taints",
    "kube_host_swap",
    "kube_ignore_preflight_errors",
    "kubelet_cloud_provider",
    "kubelet_config",
    "kubelet_extra_args",
    "kube_lb_vrid",
    "kube_lb_health_port",
)
ADDRESS_VARIABLES = ("kube_node_ip", "ansible_host")
# The variables in which kubespray inventories keep the node address.
OTHER_ADDRESSES = ("ip", "access_ip")
CLUSTER_VARIABLES = (
    "kube_version",
    "kube_vip",
    "kube_api_port",
    "kube_api_bind_port",
    "kube_pod_cidr",
    "kube_service_cidr",
    "kube_dns_domain",
    "kube_cluster_name",
)
ADDONS = "kube_addons"
NO_PIPELINING = (
    "SSH pipelining is off, so Ansible writes module arguments, including keys, to temporary files on the hosts. "
    "Next: Set `pipelining = true` in the section [connection] of ansible.cfg"
)
IPV4 = re.compile(r"\d{1,3}(?:\.\d{1,3}){3}")


def kubeconfig_ca(path: str) -> str:
    """The CA certificate in the controller's kubeconfig, "" if there is none."""
    try:
        return load(os.path.expanduser(path)).ca_pem
    except KubeadmError:
        return ""


def api_version(path: str, endpoints: list[str]) -> str:
    """The version of the running API, "" if it does not respond or its CA differs from the kubeconfig's."""
    try:
        api = open_api({"kubeconfig": os.path.expanduser(path), "endpoints": endpoints, "timeout": 3}, dry_run=True)
        return str(api.get("/version").get("gitVersion") or "")
    except (KubeadmError, OSError):
        return ""


def api_endpoints(cluster: Mapping[str, Any], hosts: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """The API at the VIP, if there is one, and at each control plane of the inventory."""
    addresses = [address_of(name, host) for name, host in hosts.items() if "control_plane" in host["groups"]]
    endpoints = [https_url(str(vip), str(cluster.get("kube_api_port"))) for vip in [cluster.get("kube_vip")] if vip]
    return endpoints + [https_url(address, str(cluster.get("kube_api_bind_port"))) for address in addresses]


def read_settings(cluster: Mapping[str, Any], endpoints: list[str]) -> dict[str, Any]:
    """The cluster's stored settings and the desired ones, for a run without control planes."""
    parameters = {"kubeconfig": run_kubeconfig.in_use(str(cluster["kube_kubeconfig"])), "endpoints": endpoints}
    try:
        stored = read_stored(open_api({**parameters, "timeout": 3}, dry_run=True), ("cluster",))
    except (KubeadmError, OSError):
        return {}
    return {"running": {"stored": stored}, "desired": desired_settings.from_cluster(cluster)}


def read_kubeconfig(
    cluster: Mapping[str, Any], hosts: Mapping[str, Mapping[str, Any]], nodes: Mapping[str, Any]
) -> dict[str, str]:
    """The CA and the API's version in a run without control planes, for example with --limit to a new worker.

    The kubeconfig may be from an older cluster, so its CA is used only if the running API has the same. This is not
    checked if the controller cannot reach the API.
    """
    control_planes = [name for name, host in hosts.items() if "control_plane" in host["groups"]]
    path = run_kubeconfig.in_use(str(cluster.get("kube_kubeconfig") or ""))
    ca_pem = kubeconfig_ca(path)
    if not ca_pem or any(name in nodes for name in control_planes):
        return {}
    if cluster.get("kube_api_via", "localhost") != "localhost":
        return {"ca_pem": ca_pem}
    version = api_version(path, api_endpoints(cluster, hosts))
    return {"ca_pem": ca_pem, "api_version": version} if version else {}


def read_kubespray(variables: Mapping[str, Any], names: Iterable[str]) -> dict[str, Any]:
    """A template that needs kubespray's defaults or filters is skipped, because no role reads it."""
    values = {}
    for name in kubespray.recognized(names):
        with contextlib.suppress(AnsibleError):
            values[name] = plain(variables[name])
    return values


def read_host(
    variables: Mapping[str, Any], facts: Mapping[str, Any], groups: Iterable[str], in_play: bool
) -> dict[str, Any]:
    """The inputs for one host. facts: its result of node_info.

    There may be thousands of workers outside the play, so only their addresses are read, to check that they are unique.
    """
    host: dict[str, Any] = {"groups": sorted(groups), "in_play": in_play, "overrides": {}, "unreadable": {}}
    needs_all = in_play or host["groups"] != ["worker"]
    for name in (*HOST_VARIABLES, *CLUSTER_VARIABLES) if needs_all else ADDRESS_VARIABLES:
        try:
            if name in variables:
                value = role_arguments.as_used(name, plain(variables[name]))
                (host["overrides"] if name in CLUSTER_VARIABLES else host)[name] = value
        except AnsibleError as exc:
            host["unreadable"][name] = " ".join(str(exc).split())[:200]
    if in_play:
        host["values"], errors = role_arguments.read(variables)
        host["unreadable"] = {**errors, **host["unreadable"]}
        names = {str(name) for name in variables}
        host["kubespray"] = kubespray.untranslated(read_kubespray(variables, names), host["values"])
        host["unknown"] = role_arguments.unknown(names - kubespray.NAMES)
        host["similar"] = {name: role_arguments.similar(name) for name in host["unknown"]}
        if "kube_node_ip" not in variables:
            host["other_addresses"] = [name for name in OTHER_ADDRESSES if name in variables]
    if in_play and "node" not in facts:
        host["unreachable"], host["problem"] = problem_of(facts)
    clock = facts.get("clock") or {}
    return {**host, "sent": clock.get("sent"), "received": clock.get("received")}


def read_hosts(
    task_vars: Mapping[str, Any], groups: Mapping[str, list[str]]
) -> tuple[dict[str, dict[str, Any]], dict[str, Any], dict[str, dict[str, Any]]]:
    """The inputs of all hosts, the facts of those that have some, and the role variables of those in the play."""
    found: dict[str, list[str]] = {}
    for group, names in groups.items():
        for name in names:
            found.setdefault(str(name), []).append(group)
    in_play, hostvars = set(task_vars["ansible_play_hosts_all"]), task_vars["hostvars"]
    hosts, nodes = {}, {}
    for name, of in found.items():
        variables = hostvars[name]
        facts = result_of(untemplated(hostvars, name), [PREFLIGHT_FACTS])
        hosts[name] = read_host(variables, facts, of, name in in_play)
        if name in in_play and "node" in facts:
            nodes[name] = facts["node"]
    addresses = {name: address_of(name, host) for name, host in hosts.items()}
    shared = inputs_digest.shared_inputs(groups, addresses)
    check_seconds = task_vars.get(LAYOUT, {}).get("local_proxy_check_seconds", 1)
    role_values = {name: host.pop("values") for name, host in hosts.items() if "values" in host}
    for name, host in hosts.items():
        # Preparing a host does not depend on the CAs, and their keys would leave it without a digest.
        values = {key: value for key, value in role_values.get(name, {}).items() if key not in CA_VARIABLES}
        host["firewall"] = {key: values[key] for key in FIREWALL_VARIABLES if key in values}
        host["capacity"] = {key: values[key] for key in capacity.VARIABLES if key in values}
        host["unencrypted_backups"] = wanted_by_site(values)
        if values.get(ADDONS):
            values[ADDONS] = plan_inputs.host_inputs(values[ADDONS])
        if name in nodes:
            own = {
                "address": addresses[name],
                "groups": host["groups"],
                "os_family": (nodes[name].get("os") or {}).get("family"),
            }
            # The interval of a proxy's health checks depends on the number of workers.
            own |= {"check_seconds": check_seconds} if check_seconds > 1 else {}
            host["inputs"] = inputs_digest.inputs_digest(name, values, own, shared)
    return hosts, nodes, role_values


def resolve_endpoint(cluster: Mapping[str, Any], nodes: Mapping[str, Any]) -> dict[str, list[str]]:
    """Without a VIP, only clients such as the controller use kube_control_plane_endpoint, so it is resolved here."""
    endpoints = ((node.get("desired") or {}).get("join_endpoint") for node in nodes.values())
    name = "" if cluster.get("kube_vip") else split_endpoint(str(next(filter(None, endpoints), "")))[0]
    return {"endpoint_addresses": resolve(name)} if name else {}


def monitor_addresses(task_vars: Mapping[str, Any]) -> list[str]:
    """Only IPv4 addresses are admitted through the firewalls."""
    names = task_vars["groups"].get(MONITORS) or []
    found = [str(plain(address_of(str(name), task_vars["hostvars"][name]))) for name in names]
    return [address for address in found if IPV4.fullmatch(address)]


def with_kubeconfig_findings(
    preflight: PreflightResult, cluster: Mapping[str, Any], own: Mapping[str, Any], rules: Mapping[str, Any]
) -> PreflightResult:
    """Check the file that site will write, unless the cluster has a CA that is not known yet."""
    ca_pem = str(rules.get("restore_ca") or preflight.plan.ca_pem or "")
    path = os.path.expanduser(str(cluster.get("kube_kubeconfig") or ""))
    if path in ("", run_kubeconfig.path()) or (not ca_pem and (rules.get("restores") or preflight.plan.state != NEW)):
        return preflight
    endpoints = [str(cluster.get("kube_vip") or ""), str(own.get("kube_control_plane_endpoint") or "")]
    servers = ClientServers(**plain(own.get(LAYOUT, {}).get("client_servers", {})))
    endpoints += servers.urls if servers.local_proxy else []
    return preflight.with_findings(check_destination(path, ca_pem, endpoints))


def with_own_ca_findings(
    preflight: PreflightResult,
    cluster: Mapping[str, Any],
    nodes: Mapping[str, Any],
    role_values: Mapping[str, Mapping[str, Any]],
    *,
    pipelining: bool,
) -> PreflightResult:
    if not any(values.get(name) for values in role_values.values() for name in CA_VARIABLES):
        return preflight
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import own_ca_checks  # noqa: PLC0415 - ansible-test imports plugins without cryptography

    plan = preflight.plan
    facts = {name: parse_node_info(name, nodes[name]) for name in (plan.seed, plan.etcd.ca_host) if name in nodes}
    variables = {name: {**cluster, **values} for name, values in role_values.items()}
    check = own_ca_checks.OwnCaCheck(preflight.inputs, plan, facts, variables, datetime.now(timezone.utc), pipelining)
    return preflight.with_findings(check.findings())


def with_later_stages(
    preflight: PreflightResult, options: Mapping[str, Any], task_vars: Mapping[str, Any]
) -> PreflightResult:
    if not options["later_stages"]:
        return preflight
    context = StageContext(task_vars["hostvars"], task_vars["groups"], plan=preflight.plan.as_dict())
    # The stages rely on valid variables, and the error that an invalid one causes there must not hide its finding.
    errors = (AnsibleError, KubeadmError, TypeError, ValueError) if preflight.fatal else ()
    with contextlib.suppress(*errors):
        return preflight.with_findings(check_with_plan(plain(task_vars[LAYOUT]["layout"]), options["new"], context))
    return preflight


class Step(StepAction):
    """Prints the findings and the plan; fails when any finding is fatal."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        mapping = {"type": "dict", "required": True}
        _validated, options = self.validate_argument_spec(
            {
                "cluster": mapping,
                "members": mapping,
                "rules": {"type": "dict", "default": {}},
                "report_only": {"type": "bool", "default": False},
                "adopting": {"type": "bool", "default": False},
                "converting": {"type": "list", "elements": "str", "default": []},
                "quiet": {"type": "bool", "default": False},
                "later_stages": {"type": "bool", "default": False},
                "new": {"type": "list", "elements": "str"},
            }
        )
        variables = task_vars or {}
        hosts, nodes, role_values = read_hosts(variables, options["members"])
        cluster = options["cluster"]
        known: dict[str, Any] = {**read_kubeconfig(cluster, hosts, nodes)}
        if known.get("api_version"):
            known["settings"] = read_settings(cluster, api_endpoints(cluster, hosts))
        stored = known.get("settings", {}).get("running", {}).get("stored", {})
        members = {*options["members"].get("control_plane", ()), *options["members"].get("worker", ())}
        own = variables["hostvars"][variables["inventory_hostname"]]
        known["pod_network"] = read_for_plan(cluster, own, len(members))
        known["addons"] = self._addons(variables, cluster, hosts, sorted(members))
        preflight = run_preflight(
            {
                "cluster": cluster,
                "hosts": hosts,
                "rules": options["rules"],
                "adopting": options["adopting"],
                "converting": options["converting"],
                "cluster_configuration": stored.get("cluster"),
                "groups": plain(variables["groups"]),
                "limit": variables.get("ansible_limit") or "",
                "ignored_files": plain(variables.get(PLAYBOOK_OPTIONS, {}).get("ignored_files")),
                "monitors": monitor_addresses(variables),
                **resolve_endpoint(cluster, nodes),
                **known,
            },
            nodes,
        )
        preflight = with_kubeconfig_findings(preflight, cluster, own, options["rules"])
        pipelining = self._connection.transport != "ssh" or bool(self._connection.get_option("pipelining"))
        preflight = with_own_ca_findings(preflight, cluster, nodes, role_values, pipelining=pipelining)
        preflight = with_later_stages(preflight, options, variables)
        # The playbooks that only get a report select from its findings, unless the input is invalid.
        if not options["report_only"] or any(map(invalid_variable, preflight.findings)):
            ignored = plain(variables.get(PLAYBOOK_OPTIONS, {}).get("ignored_files")) or {}
            mistakes = Mistakes(variables, self._loader)
            findings = mistakes.of_preflight(preflight.findings, cluster, hosts, role_values, ignored)
            preflight = replace(preflight, findings=tuple(findings))
        plan = self._operation_plan(
            preflight, summary(known["pod_network"]), {**role_values.get(preflight.plan.seed, {}), **cluster}
        )
        # adopt has printed its own plan.
        if options["adopting"]:
            shown = OperationPlan(preflight.fatal or lasting_warnings(preflight.findings))
            show_plan(self.messages, shown, len(preflight.plan.hosts))
        elif not options["report_only"] and (preflight.fatal or not options["quiet"]):
            show_plan(self.messages, plan, len(preflight.plan.hosts))
        if not pipelining:
            self.messages.warning(ignored_configuration(Path.cwd()) or NO_PIPELINING)
        verdict = plan.verdict()
        if plan.is_refused and not options["report_only"]:
            return result | {"changed": False, **verdict}
        inputs = {name: host["inputs"] for name, host in hosts.items() if "inputs" in host}
        return result | {"changed": False, "findings": verdict["findings"], "plan": dict(plan.values), "inputs": inputs}

    def _addons(
        self, variables: Mapping[str, Any], cluster: Mapping[str, Any], hosts: Mapping[str, Any], nodes: list[str]
    ) -> dict[str, Any]:
        """kube_addons may contain secrets, so it is read from the variables unless the task passes it."""
        if not cluster.get(ADDONS, variables.get(ADDONS)):
            return {}

        def read() -> dict[str, Any]:
            given = {name: plain(cluster[name]) for name in VARIABLES if name in cluster}
            return addon_variables(variables, self._templar.template) | given

        def connect() -> KubeApi:
            path = run_kubeconfig.in_use(str(cluster.get("kube_kubeconfig") or ""))
            return open_api(
                {"kubeconfig": path, "endpoints": api_endpoints(cluster, hosts), "timeout": 3}, dry_run=True
            )

        return plan_inputs.read_for_plan(read, nodes, connect)

    def _operation_plan(
        self, preflight: PreflightResult, pod_network: str, variables: Mapping[str, Any]
    ) -> OperationPlan:
        """It has no groups, because site_schedule forms them."""
        site = preflight.plan
        values = {**site.as_dict(), "openings": preflight.openings}
        if preflight.fatal:
            return OperationPlan(preflight.findings, values=values)
        text = report.plan_text(site.state, site.seed, site.etcd.describe(site.hosts), table_width(self._display))
        lines = [text, pod_network] if pod_network else [text]
        if preflight.inputs.local_endpoint:
            lines.append(site.proxies.describe(preflight.inputs.local_endpoint))
        if site.state == NEW and not preflight.inputs.rules.restores:
            lines.append(describe_fixed_settings(PreflightContext(preflight.inputs, {}, site), variables))
        return OperationPlan(preflight.findings, lines, values=values)
