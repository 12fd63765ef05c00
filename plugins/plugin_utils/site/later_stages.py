# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict, from the inventory and the facts, the refusals of a playbook's later stages."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from yaml import YAMLError

from ansible_collections.quorum.kubeadm.plugins.filter.monitoring import alertmanager_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import BackupConfig, parse_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.ineffective import ineffective_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import backup_encryption, backup_findings
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.foreign import check_reset, find_foreign
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import MONITORS, PLANES
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_dict, as_list, as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import OPTIONS as KUBELET_OPTIONS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import known_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import is_stopped, parse_etcd_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import kubelet
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.etcd_changes import check_etcd_changes
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.machines import merge_etcd_status
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.etcd_actions import JOIN, KEEP
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.etcd_plan import STACKED
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.node_actions import JOIN_CONTROL_PLANE
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.plan import NEW
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.schedule import (
    CHECKED_BY_PLAN,
    SiteRequest,
    stage_hosts,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import MONITORING_FACTS, PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.gossip_checks import check_gossip
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rule_checks import check_rules
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.thanos_checks import check_thanos
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments

FACTS = (MONITORING_FACTS, PREFLIGHT_FACTS)
# The variables of the roles that configure a node while it is out of service.
NODE_SETTINGS = ("containerd_", "kubelet_", "kube_bundle_", "kube_control_plane_", "kube_source")
Variables = Mapping[str, Any]


@dataclass(frozen=True)
class StageContext:
    hostvars: Mapping[str, Variables]
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # Results of node_info for hosts that the play has not read.
    facts: Mapping[str, Variables] = field(default_factory=dict)
    # The result `plan` of site_plan.
    plan: Variables = field(default_factory=dict)
    # An etcd member that replace_node removes before the joins.
    replaced: str = ""
    # For the origin stage: the operation, and the comma-separated hosts that it resets.
    operation: str = ""
    leaving: str = ""

    def node(self, host: str) -> Variables:
        """Empty for a host that does not respond."""
        result = self.facts[host] if host in self.facts else result_of(untemplated(self.hostvars, host), FACTS)
        return result.get("node") or {}

    def value(self, host: str, name: str) -> Any:
        """A role's variable, converted to its type."""
        option, variables = role_arguments.all_options()[name], self.hostvars[host]
        value = plain(variables[name]) if name in variables else option.get("default")
        if option["type"] in ("list", "dict"):
            return as_list(value) if option["type"] == "list" else as_dict(value)
        return (
            ArgumentSpecValidator({name: {"type": option["type"]}}).validate({name: value}).validated_parameters[name]
        )


def _invalid(host: str, context: StageContext, prefixes: tuple[str, ...]) -> list[Finding]:
    _values, errors = role_arguments.read(context.hostvars[host], prefixes)
    return [fatal(host, "input", f"{name} is not valid: {text}", f"Correct {name}") for name, text in errors.items()]


def node_settings(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    for host in hosts:
        yield from _invalid(host, context, NODE_SETTINGS)
    yield from kubelets(hosts, context)


def _given(variables: Variables, names: Mapping[str, str]) -> dict[str, Any]:
    """The values that are set, by their key in `names`. Templates that fail are reported with the role's arguments."""
    values: dict[str, Any] = {}
    for key, name in names.items():
        with contextlib.suppress(AnsibleError):
            values |= {key: plain(variables[name])} if name in variables else {}
    return values


def kubelets(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    planes = context.groups.get(PLANES) or hosts
    names = {"cluster_config": "kube_control_plane_kubelet_config", "version": "kube_version"}
    cluster = _given(context.hostvars[planes[0]], names)
    # The plan refuses an invalid version.
    version = known_version(str(cluster.pop("version"))) if "version" in cluster else None
    is_new = context.plan.get("state") == NEW
    yield from kubelet.check_cluster(cluster, version, is_new=is_new)
    defaults = kubelet.joining_defaults(map(context.node, planes), is_new=is_new)
    for host in hosts:
        own = _given(context.hostvars[host], {key: f"kubelet_{key}" for key in KUBELET_OPTIONS})
        yield from kubelet.check_node(host, own | cluster, context.node(host), version, defaults)


def backups(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    """Parse the configuration as the host will."""
    for host in hosts:
        invalid = _invalid(host, context, ("etcd_backup_",))
        yield from invalid or _backup_config(host, context)


def _backup_config(host: str, context: StageContext) -> Iterator[Finding]:
    names = {option.name: f"etcd_backup_{option.name}" for option in fields(BackupConfig)}
    names["pki"] = "etcd_backup_pki_paths"
    config = {key: context.value(host, name) for key, name in names.items() if name in role_arguments.all_options()}
    # The playbooks set these. The cluster's name is checked by the plan.
    config |= {"cluster": "kubernetes", "host": host, "endpoints": ["https://127.0.0.1:2379"]}
    try:
        parsed = parse_config(json.dumps(config, default=str), "etcd_backup_*")
    except KubeadmError as exc:
        found = ": ".join(filter(None, (exc.what, exc.where, exc.found)))
        words = set(re.findall(r"\w+", found))
        named = [name for key, name in names.items() if key in words and name in context.hostvars[host]]
        yield fatal(host, "backups", found, f"Correct {' or '.join(named) or 'the variables of the etcd_backup role'}")
    else:
        yield from (warning(host, "backups", found, step) for found, step in ineffective_settings(parsed))


def monitoring(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    for host in hosts:
        invalid = _invalid(host, context, ("kube_monitor_",))
        yield from invalid or _monitored_host(host, context)


def _monitored_host(host: str, context: StageContext) -> Iterator[Finding]:
    is_server = MONITORS in context.hostvars[host].get("group_names", ()) and context.value(host, "kube_monitor_server")
    packaged = {"kube_monitor_exporter": context.value(host, "kube_monitor_exporter"), "kube_monitor_server": is_server}
    needed = [f"{name}: false" for name, is_set in packaged.items() if is_set]
    system = context.node(host).get("os")
    if system and needed and system.get("family") != "Debian":
        found = f"it runs {system.get('name')}, but monitoring has packages only for Debian and Ubuntu"
        binaries = "Prometheus, Alertmanager and node_exporter" if is_server else "node_exporter"
        yield fatal(
            host, "monitoring", found, f"Install {binaries} on it, and set {' and '.join(needed)} for this host"
        )
    monitors = context.groups.get(MONITORS, ())
    if is_server:
        yield from _receivers(host, context.value(host, "kube_monitor_receivers"))
        yield from check_gossip(host, monitors, context.value, system or {})
    if host in monitors:
        yield from check_rules(host, context.value)
        yield from check_thanos(host, monitors, context.value, (system or {}).get("arch", ""))


def _receivers(host: str, receivers: Variables) -> Iterator[Finding]:
    """Receivers contain passwords, so the error is not shown."""
    try:
        alertmanager_config(receivers)
    except (AnsibleError, KubeadmError, TypeError, YAMLError):
        found = "kube_monitor_receivers cannot be written to Alertmanager's configuration"
        yield fatal(host, "monitoring", found, "Make each entry one Alertmanager receiver, as in docs/monitoring.md")


def etcd_members(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    """hosts: those whose facts have etcd's members. Without a quorum, the plan has refused the run already."""
    plan = plain(context.plan)
    reported = (parse_etcd_status(plain(context.node(host).get("etcd"))) for host in hosts)
    status = merge_etcd_status(one for one in reported if one)
    if status is None or not status.linearizable:
        return
    addresses = plan["node_ips"]
    leaving = {addresses[name]: False for name in plan["etcd_lost"]}
    leaving |= {addresses[name]: context.value(name, "etcd_confirm_no_tolerance") for name in plan["etcd_leave"]}
    actions, join = (plan["hosts"], JOIN_CONTROL_PLANE) if plan["topology"] == STACKED else (plan["etcd"], JOIN)
    joining = {name: addresses[name] for name, action in actions.items() if action == join}
    started = [host for host in hosts if plan["etcd"].get(host) == KEEP and is_stopped(context.node(host).get("units"))]
    # Otherwise, two wiped control planes would each refuse the replacement of the other.
    is_checked = plan["topology"] == STACKED and not context.replaced
    wiped = [name for name in joining if is_checked and name not in plan["resumes"]]
    yield from check_etcd_changes(status, leaving, joining, context.replaced, started, wiped=wiped)


def backup_destinations(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    """Refuse new destinations that would receive the PKI unencrypted, and warn about existing ones."""
    exposed = {}
    for host in hosts:
        variables = context.hostvars[host]
        values = {name: plain(variables[name]) for name in backup_encryption.VARIABLES if name in variables}
        exposed[host] = backup_encryption.wanted(values)
    yield from backup_findings.check_destinations(exposed, {host: context.node(host) for host in hosts})


def origin(hosts: Sequence[str], context: StageContext) -> Iterator[Finding]:
    """Refuse clusters and nodes that another tool has set up. The playbook's plan reports hosts without facts."""
    nodes = {host: parse_node_info(host, node) for host in hosts if (node := context.node(host))}
    foreign = find_foreign(nodes, {role: context.groups.get(group, []) for role, group in GROUP_NAMES.items()})
    resets = as_names(context.leaving)
    replacements = [] if foreign.is_cluster or not resets else [name for name in foreign.hosts if name not in resets]
    yield from foreign.findings(context.operation, replacements)
    yield from (finding for finding in check_reset(nodes, resets) if finding.host not in foreign.hosts)


STAGES: dict[str, Callable[[Sequence[str], StageContext], Iterator[Finding]]] = {
    stage.__name__: stage
    for stage in (
        origin,
        node_settings,
        kubelets,
        backup_destinations,
        backups,
        monitoring,
        etcd_members,
    )
}


def check_stages(stages: Mapping[str, Sequence[str]], context: StageContext) -> list[Finding]:
    """stages: the hosts to check, by the name of a stage."""
    return [finding for stage, hosts in stages.items() if hosts for finding in STAGES[stage](list(hosts), context)]


def check_with_plan(layout: Variables, new: Sequence[str] | None, context: StageContext) -> list[Finding]:
    """The findings of later stages that site prints with its plan. new: see SiteRequest.

    Monitors that the play has not read are left to stage_check, which gets their facts.
    """
    with_backups = [name for name in layout["backups"] if "etcd_backup_enabled" in context.hostvars[name]]
    hosts = stage_hosts(context.plan, layout, SiteRequest(new=new, with_backups=with_backups))
    stages = {stage: hosts[stage] for stage in CHECKED_BY_PLAN}
    stages["monitoring"] = [host for host in hosts["monitoring"] if context.node(host)]
    return check_stages(stages, context)


def left_by_plan(stages: Mapping[str, Sequence[str]], context: StageContext) -> dict[str, Sequence[str]]:
    """The stages without the hosts whose monitoring check_with_plan has checked."""
    unread = [host for host in stages.get("monitoring", ()) if host in context.facts or not context.node(host)]
    return {**stages, "monitoring": unread}
