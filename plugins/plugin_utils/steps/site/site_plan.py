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
        due: Machines outside the run that await their replacement.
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
        filters: The `changes` of the packet filters by host, and the options of `packet_filter_report`.
        versions: The versions of flannel and etcd that are `kept` instead of the inventory's, those of the `images`
            that a joining node starts, and whether the cluster `is_new`.
    inputs: For every host of the play a digest of everything that its tasks depend on (the roles' variables, the
        groups, the addresses, the collection itself). The modules that configure a host take it in their option
        `receipt`. Empty for a host that has a secret in these variables.
    findings: All findings, each with host, check, level (fatal or warning), found and next_step.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES as CA_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import MONITORS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import text_tables as report
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import split_endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network_probes import resolve
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.adoption import lasting_warnings
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.causes import invalid_variable
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.context import PreflightContext
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.fixed_settings import describe_fixed_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.pod_network import summary
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.run import PreflightResult, run_preflight
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.node_actions import JOIN_CONTROL_PLANE
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.plan import NEW, SitePlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.down_hosts import running_playbook
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_plan, table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    LAYOUT,
    PLAYBOOK_OPTIONS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.keys import check_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import ignored_configuration
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pod_network.published import read_for_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import (
    run_kubeconfig,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import check_destination
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import ClientServers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.controller_evidence import (
    api_endpoints,
    connect,
    read_without_control_planes,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_with_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.mistakes import Mistakes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.plan_hosts import ADDONS, PlanHosts, read_hosts

NO_PIPELINING = (
    "SSH pipelining is off, so Ansible writes module arguments, including keys, to temporary files on the hosts. "
    "Next: Set `pipelining = true` in the section [connection] of ansible.cfg"
)
IPV4 = re.compile(r"\d{1,3}(?:\.\d{1,3}){3}")
SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "members": {"type": "dict", "required": True},
    "rules": {"type": "dict", "default": {}},
    "report_only": {"type": "bool", "default": False},
    "adopting": {"type": "bool", "default": False},
    "converting": {"type": "list", "elements": "str", "default": []},
    "quiet": {"type": "bool", "default": False},
    "later_stages": {"type": "bool", "default": False},
    "new": {"type": "list", "elements": "str"},
}
Variables = Mapping[str, Any]


@dataclass(frozen=True)
class SitePlanRequest:
    """The step's options."""

    cluster: Variables
    members: Mapping[str, list[str]]
    rules: Variables
    report_only: bool
    adopting: bool
    converting: list[str]
    quiet: bool
    later_stages: bool
    new: list[str] | None

    @property
    def nodes(self) -> list[str]:
        return sorted({*self.members.get("control_plane", ()), *self.members.get("worker", ())})


def inventory_variables(task_vars: Variables) -> Variables:
    """Those of the host that runs the step, without the play's variables and the roles' defaults."""
    variables: Variables = task_vars["hostvars"][task_vars["inventory_hostname"]]
    return variables


def ignored_files(task_vars: Variables) -> dict[str, list[str]]:
    return plain(task_vars.get(PLAYBOOK_OPTIONS, {}).get("ignored_files")) or {}


def resolve_endpoint(cluster: Variables, nodes: Variables) -> dict[str, list[str]]:
    """Without a VIP, only clients such as the controller use kube_control_plane_endpoint, so it is resolved here."""
    endpoints = ((node.get("desired") or {}).get("join_endpoint") for node in nodes.values())
    name = "" if cluster.get("kube_vip") else split_endpoint(str(next(filter(None, endpoints), "")))[0]
    return {"endpoint_addresses": resolve(name)} if name else {}


def monitor_addresses(task_vars: Variables) -> list[str]:
    """Only IPv4 addresses are admitted through the firewalls."""
    names = task_vars["groups"].get(MONITORS) or []
    addresses = [str(plain(address_of(str(name), task_vars["hostvars"][name]))) for name in names]
    return [address for address in addresses if IPV4.fullmatch(address)]


def with_kubeconfig_findings(
    preflight: PreflightResult, cluster: Variables, inventory: Variables, rules: Variables
) -> PreflightResult:
    """Check the file that site will write, unless the cluster has a CA that is not known yet."""
    ca_pem = str(rules.get("restore_ca") or preflight.plan.ca_pem or "")
    path = os.path.expanduser(str(cluster.get("kube_kubeconfig") or ""))
    if path in ("", run_kubeconfig.path()) or (not ca_pem and (rules.get("restores") or preflight.plan.state != NEW)):
        return preflight
    endpoints = [str(cluster.get("kube_vip") or ""), str(inventory.get("kube_control_plane_endpoint") or "")]
    servers = ClientServers(**plain(inventory.get(LAYOUT, {}).get("client_servers", {})))
    endpoints += servers.urls if servers.local_proxy else []
    return preflight.with_findings(check_destination(path, ca_pem, endpoints))


def with_own_ca_findings(
    preflight: PreflightResult,
    cluster: Variables,
    nodes: Variables,
    role_values: Mapping[str, Variables],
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


def with_later_stages(preflight: PreflightResult, new: list[str] | None, task_vars: Variables) -> PreflightResult:
    context = StageContext(task_vars["hostvars"], task_vars["groups"], plan=preflight.plan.as_dict())
    # The stages rely on valid variables, and the error that an invalid one causes there must not hide its finding.
    errors = (AnsibleError, KubeadmError, TypeError, ValueError) if preflight.fatal else ()
    with contextlib.suppress(*errors):
        return preflight.with_findings(check_with_plan(plain(task_vars[LAYOUT]["layout"]), new, context))
    return preflight


def needing_sound_keys(plan: SitePlan, playbook: str) -> list[str]:
    """site vouches for the whole cluster. Other playbooks may be a repair, and only need a sound source for a join."""
    if playbook == "site":
        return list(plan.hosts)
    return [plan.seed] if JOIN_CONTROL_PLANE in plan.hosts.values() else []


class Step(StepAction):
    """Prints the findings and the plan; fails when any finding is fatal."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars) | {"changed": False}
        _validated, options = self.validate_argument_spec(SPEC)
        request, variables = SitePlanRequest(**options), task_vars or {}
        hosts = read_hosts(variables, request.members)
        pod_network = read_for_plan(request.cluster, inventory_variables(variables), len(request.nodes))
        preflight = run_preflight(self._preflight_inputs(request, hosts, pod_network, variables), hosts.facts)
        preflight = self._with_controller_findings(preflight, request, hosts, variables)
        seed_values = hosts.role_values.get(preflight.plan.seed, {})
        plan = self._operation_plan(preflight, summary(pod_network), {**seed_values, **request.cluster})
        self._show(request, preflight, plan)
        verdict = plan.verdict()
        if plan.is_refused and not request.report_only:
            return result | verdict
        return result | {"findings": verdict["findings"], "plan": dict(plan.values), "inputs": hosts.digests()}

    def _preflight_inputs(
        self, request: SitePlanRequest, hosts: PlanHosts, pod_network: Any, variables: Variables
    ) -> dict[str, Any]:
        return {
            "cluster": request.cluster,
            "hosts": hosts.inputs,
            "rules": request.rules,
            "adopting": request.adopting,
            "converting": request.converting,
            "groups": plain(variables["groups"]),
            "limit": variables.get("ansible_limit") or "",
            "ignored_files": ignored_files(variables),
            "monitors": monitor_addresses(variables),
            "pod_network": pod_network,
            "has_flannel_image": "kube_cni_flannel_image" in inventory_variables(variables),
            "addons": self._addons(request, hosts, variables),
            **resolve_endpoint(request.cluster, hosts.facts),
            **read_without_control_planes(request.cluster, hosts.inputs, hosts.facts),
        }

    def _addons(self, request: SitePlanRequest, hosts: PlanHosts, variables: Variables) -> dict[str, Any]:
        """kube_addons may contain secrets, so it is read from the variables unless the task passes it."""
        cluster = request.cluster
        if not cluster.get(ADDONS, variables.get(ADDONS)):
            return {}
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import plan_inputs, published  # noqa: PLC0415 - only add-ons need their code

        def read() -> dict[str, Any]:
            given = {name: plain(cluster[name]) for name in published.VARIABLES if name in cluster}
            return published.addon_variables(variables, self._templar.template) | given

        return plan_inputs.read_for_plan(
            read, request.nodes, lambda: connect(cluster, api_endpoints(cluster, hosts.inputs))
        )

    def _has_pipelining(self) -> bool:
        return self._connection.transport != "ssh" or bool(self._connection.get_option("pipelining"))

    def _with_controller_findings(
        self, preflight: PreflightResult, request: SitePlanRequest, hosts: PlanHosts, variables: Variables
    ) -> PreflightResult:
        """Add the checks that need the controller's files, and reduce the findings to one per mistake."""
        cluster = request.cluster
        preflight = with_kubeconfig_findings(preflight, cluster, inventory_variables(variables), request.rules)
        preflight = with_own_ca_findings(
            preflight, cluster, hosts.facts, hosts.role_values, pipelining=self._has_pipelining()
        )
        if not (preflight.fatal or request.report_only):
            keys = check_keys(variables, needing_sound_keys(preflight.plan, running_playbook(variables)))
            preflight = replace(preflight, findings=(*preflight.findings, *keys))
        if request.later_stages:
            preflight = with_later_stages(preflight, request.new, variables)
        # The playbooks that only get a report select from its findings, unless the input is invalid.
        if request.report_only and not any(map(invalid_variable, preflight.findings)):
            return preflight
        findings = Mistakes(variables, self._loader).of_preflight(
            preflight.findings, cluster, hosts.inputs, hosts.role_values, ignored_files(variables)
        )
        return replace(preflight, findings=tuple(findings))

    def _show(self, request: SitePlanRequest, preflight: PreflightResult, plan: OperationPlan) -> None:
        host_count = len(preflight.plan.hosts)
        # adopt has printed its own plan.
        if request.adopting:
            show_plan(self.messages, OperationPlan(preflight.fatal or lasting_warnings(preflight.findings)), host_count)
        elif not request.report_only and (preflight.fatal or not request.quiet):
            show_plan(self.messages, plan, host_count)
        if not self._has_pipelining():
            self.messages.warning(ignored_configuration(Path.cwd()) or NO_PIPELINING)

    def _operation_plan(self, preflight: PreflightResult, pod_network: str, variables: Variables) -> OperationPlan:
        """It has no groups, because site_schedule forms them."""
        site = preflight.plan
        values = {**site.as_dict(), "openings": preflight.openings, "probes": preflight.probes}
        values["filters"] = preflight.filters.as_dict()
        values["versions"] = asdict(preflight.versions)
        if preflight.fatal:
            return OperationPlan(preflight.findings, values=values)
        text = report.plan_text(site.state, site.seed, site.etcd.describe(site.hosts), table_width(self._display))
        lines = [text, pod_network] if pod_network else [text]
        if preflight.inputs.local_endpoint:
            lines.append(site.proxies.describe(preflight.inputs.local_endpoint))
        lines += preflight.filters.describe()
        if site.state == NEW and not preflight.inputs.rules.restores:
            lines.append(describe_fixed_settings(PreflightContext(preflight.inputs, {}, site), variables))
        return OperationPlan(preflight.findings, lines, values=values)
