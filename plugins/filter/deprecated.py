# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Released filters that the playbooks no longer use. Their signatures must not change."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import layout, scope
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.run_groups import (
    SoftwareDelivery,
    is_changed,
    run_groups,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import LATEST_FACTS, SITE_PLAN
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import etcd_status
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import node_settings as inventory_nodes

CONTROLLER = "localhost"


def addon_apis(addons: Any) -> dict[str, list[str]]:
    """For each add-on, the Kubernetes API paths that respond when it works."""
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.catalog import chosen  # noqa: PLC0415 - Ansible imports all filters in every run

    try:
        return {release.name: list(release.apis) for release, _request in chosen(plain(addons))}
    except KubeadmError as exc:
        raise AnsibleFilterError(str(exc)) from exc


def api_via(
    control_planes: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]], route: Mapping[str, Any] | None = None
) -> str:
    """The controller, if it reaches the API. Otherwise the first control plane that has answered over SSH.

    Prefers cluster members, then the first control plane of a new cluster. Without facts, takes the first one that was
    not unreachable. If none has responded, keeps the controller, whose error message lists every API address.
    """
    if (route or {}).get("reached", True) or not control_planes:
        return CONTROLLER
    known = [name for name in control_planes if name in hostvars]
    results = {name: result_of(hostvars[name], LATEST_FACTS) for name in known}
    nodes = {name: result["node"] for name, result in results.items() if result.get("node")}
    members = [name for name, node in nodes.items() if kubernetes_of(node).get("admin_conf")]
    plans = ((result_of(hostvars[name], [SITE_PLAN]).get("plan") or {}) for name in known)
    seeds = [str(plan["seed"]) for plan in plans if plan.get("seed") in known]
    unknown = [] if any(results.values()) else [name for name in known if not _is_lost(untemplated(hostvars, name))]
    return next(iter([*members, *seeds, *nodes, *unknown]), CONTROLLER)


def _is_lost(variables: Mapping[str, Any]) -> bool:
    """Whether a task of this run could not reach the host."""
    return any(isinstance(value, Mapping) and value.get("unreachable") is True for value in variables.values())


def changed_hosts(
    names: Sequence[str], hostvars: Mapping[str, Any], plan_register: str, registers: Sequence[str]
) -> list[str]:
    """The hosts that this run of site has changed. With --syntax-check hostvars is empty."""
    found = []
    for name in names if hostvars else []:
        variables = hostvars[name]
        results = [result_of(variables, [register]) for register in registers]
        if is_changed(name, result_of(variables, [plan_register])["plan"], results):
            found.append(name)
    return found


def cluster_layout(
    groups: Mapping[str, Sequence[str]],
    hostvars: Mapping[str, Any],
    given: Mapping[str, Any],
    known: Mapping[str, Any] | None = None,
) -> dict[str, Any]:
    """known: an earlier result, which is returned again if the same hosts are leaving."""
    if known and (known["leaving"], known["etcd_leaving"]) == layout.leaving_hosts(given):
        return dict(known)
    return layout.make_layout(groups, hostvars.__getitem__, given).as_dict()


def site_groups(
    plan: Mapping[str, Any],
    cluster: Mapping[str, Any],
    new: Collection[str] | None = None,
    fetched: bool = True,
    shared: bool = False,
) -> dict[str, list[str]]:
    return run_groups(plan, cluster, new, SoftwareDelivery(fetched, shared))


def foreign_refusal(
    names: Iterable[str],
    hostvars: Mapping[str, Any],
    groups: Mapping[str, Sequence[str]],
    operation: str,
    leaving: str = "",
) -> str:
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, origin  # noqa: PLC0415 - Ansible imports all filters in every run

    findings = list(origin(list(names), StageContext(hostvars, groups, operation=operation, leaving=leaving)))
    return failure_text(findings) if findings else ""


def staying_scope(groups: Mapping[str, Sequence[str]], names: str, joined: str = "") -> list[str]:
    """The hosts to report on after these were removed."""
    return scope.staying_scope(groups, as_names(names), joined.strip())


def control_plane_schedulable(name: str, hostvars: Mapping[str, Any], groups: Mapping[str, Sequence[str]]) -> bool:
    return inventory_nodes.control_plane_schedulable(name, hostvars, groups)


def node_settings(
    names: list[str],
    hostvars: Mapping[str, Any],
    groups: Mapping[str, Sequence[str]] | None = None,
    joined: Collection[str] = (),
) -> dict[str, dict[str, Any]]:
    return inventory_nodes.node_settings(names, hostvars, groups, joined)


def etcd_from_plan(
    hosts: Iterable[str], hostvars: Mapping[str, Mapping[str, Any]], groups: Mapping[str, Sequence[str]]
) -> dict[str, Any]:
    return etcd_status.etcd_from_plan(hosts, hostvars, groups)


def etcd_upgrade_refusal(etcd: Mapping[str, Any], kube_version: str) -> str:
    """Why etcd cannot be upgraded to the version for this Kubernetes. Empty if it can. etcd: as in etcd_info."""
    from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.external_etcd import version_refusal  # noqa: PLC0415 - Ansible imports all filters in every run

    target = component(kube_version, "etcd")
    for member in etcd["members"]:
        if not member["healthy"]:
            return str(NextStep(f"{member['name'] or member['id']} is not healthy: repair it, ", THEN_RERUN))
        if refusal := version_refusal(str(member["version"]), target):
            return f"{member['name']}: {refusal[0]}; {refusal[1].lower()}"
    return ""


def monitored_hosts(
    cluster: Mapping[str, Any], hostvars: Mapping[str, Any], monitors: Sequence[str]
) -> dict[str, dict[str, Any]]:
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring import hosts as monitoring  # noqa: PLC0415 - Ansible imports all filters in every run

    return monitoring.monitored_hosts(cluster, hostvars, monitors)


def fixed_differences(node: Mapping[str, Any], playbook: str = "") -> list[str]:
    """Settings of a control plane that this playbook cannot change, but that differ in the inventory."""
    from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import live_inputs  # noqa: PLC0415 - Ansible imports all filters in every run

    settings = parse_settings(plain(node))
    found = live_inputs.find_differences("", settings, playbook) if settings else ()
    return [f"{finding.found}. Next: {finding.next_step}" for finding in found if finding.level == FATAL]


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {
            "addon_apis": addon_apis,
            "api_via": api_via,
            "changed_hosts": changed_hosts,
            "cluster_layout": cluster_layout,
            "control_plane_schedulable": control_plane_schedulable,
            "etcd_from_plan": etcd_from_plan,
            "etcd_upgrade_refusal": etcd_upgrade_refusal,
            "fixed_differences": fixed_differences,
            "foreign_refusal": foreign_refusal,
            "monitored_hosts": monitored_hosts,
            "node_settings": node_settings,
            "site_groups": site_groups,
            "staying_scope": staying_scope,
        }
