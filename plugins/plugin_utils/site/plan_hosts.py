# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read each host's variables and registered facts for the plan of `site`."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.own_ca_variables import NAMES as CA_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.backup_encryption import wanted_by_site
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    LOAD_BALANCER_KEY,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import NAMES as FIREWALL_VARIABLES
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.user_files import parse_user_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.vip import interface_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import capacity, kubespray
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    LAYOUT,
    PREFLIGHT_FACTS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import (
    inputs_digest,
    role_arguments,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

HOST_VARIABLES = (
    "kube_node_ip",
    "ansible_host",
    "kube_node_client_address",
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
    "kube_etcd_version",
    "kube_vip",
    "kube_api_port",
    "kube_api_bind_port",
    "kube_pod_cidr",
    "kube_service_cidr",
    "kube_dns_domain",
    "kube_cluster_name",
)
ADDONS = "kube_addons"
Variables = Mapping[str, Any]


@dataclass
class PlanHosts:
    """All three are by host name."""

    # What preflight parses into HostInputs, for every host of the cluster.
    inputs: dict[str, dict[str, Any]] = field(default_factory=dict)
    # The `node` result of node_info, for the hosts of the play that have responded.
    facts: dict[str, Any] = field(default_factory=dict)
    # The variables of the roles, for the hosts of the play.
    role_values: dict[str, dict[str, Any]] = field(default_factory=dict)

    def address(self, name: str) -> str:
        return address_of(name, self.inputs[name])

    def digests(self) -> dict[str, str]:
        return {name: self.inputs[name]["inputs"] for name in self.facts}


def read_kubespray(variables: Mapping[str, Any], names: Iterable[str]) -> dict[str, Any]:
    """A template that needs kubespray's defaults or filters is skipped, because no role reads it."""
    values = {}
    for name in kubespray.recognized(names):
        with contextlib.suppress(AnsibleError):
            values[name] = plain(variables[name])
    return values


def _read_variables(variables: Variables, names: Iterable[str]) -> tuple[dict[str, Any], dict[str, str]]:
    """The values of those variables that are set, and an error for each one that cannot be evaluated."""
    values, errors = {}, {}
    for name in names:
        try:
            if name in variables:
                values[name] = role_arguments.as_used(name, plain(variables[name]))
        except AnsibleError as exc:
            errors[name] = " ".join(str(exc).split())[:200]
    return values, errors


def _foreign_variables(variables: Variables, role_values: Variables) -> dict[str, Any]:
    """The variables that are misspelled, or meant for kubespray."""
    names = {str(name) for name in variables}
    unknown = role_arguments.unknown(names - kubespray.NAMES)
    foreign = {
        "kubespray": kubespray.untranslated(read_kubespray(variables, names), role_values),
        "unknown": unknown,
        "similar": {name: role_arguments.similar(name) for name in unknown},
    }
    if "kube_node_ip" not in variables:
        foreign["other_addresses"] = [name for name in OTHER_ADDRESSES if name in variables]
    return foreign


def read_host(variables: Variables, result: Variables, groups: Iterable[str], in_play: bool) -> dict[str, Any]:
    """The inputs for one host, with its role variables under `values`. result: what node_info has returned.

    There may be thousands of workers outside the play, so only their addresses are read, to check that they are unique.
    """
    host_groups, clock = sorted(groups), result.get("clock") or {}
    needs_all = in_play or host_groups != ["worker"]
    host, errors = _read_variables(variables, HOST_VARIABLES if needs_all else ADDRESS_VARIABLES)
    overrides, override_errors = _read_variables(variables, CLUSTER_VARIABLES if needs_all else ())
    errors |= override_errors
    host.update(groups=host_groups, in_play=in_play, overrides=overrides, unreadable=errors)
    host.update(sent=clock.get("sent"), received=clock.get("received"))
    if in_play:
        role_values, role_errors = role_arguments.read(variables)
        host.update(_foreign_variables(variables, role_values), values=role_values, unreadable=role_errors | errors)
        # The validation of the variables reports wrong values.
        with contextlib.suppress(InputError, TypeError, ValueError):
            host["cert_sans"] = as_names(role_values.get("kube_control_plane_cert_sans"))
            host["user_files"] = [
                str(file["path"]) for file in parse_user_files(role_values.get("kube_host_files") or [])
            ]
        if "node" not in result:
            host["unreachable"], host["problem"] = problem_of(result)
    return host


def _checked_settings(role_values: Variables) -> dict[str, Any]:
    """The role variables that preflight's rules need."""
    return {
        "firewall": {name: role_values[name] for name in FIREWALL_VARIABLES if name in role_values},
        "capacity": {name: role_values[name] for name in capacity.VARIABLES if name in role_values},
        "unencrypted_backups": wanted_by_site(role_values),
    }


def _keepalived_facts(node: Variables, vip: str) -> list[Any]:
    """The facts that keepalived.conf depends on. Preflight reports an invalid VIP."""
    try:
        return [interface_for(vip, node.get("addresses") or ()), node.get("keepalived_subsecond_checks")]
    except KubeadmError:
        return []


def _digest(hosts: PlanHosts, name: str, shared_digest: str, check_seconds: int) -> str:
    # Preparing a host does not depend on the CAs, and their keys would leave it without a digest.
    role_values = {key: value for key, value in hosts.role_values[name].items() if key not in CA_VARIABLES}
    if role_values.get(ADDONS):
        from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.plan_inputs import host_inputs  # noqa: PLC0415 - only add-ons need their code

        role_values[ADDONS] = host_inputs(role_values[ADDONS])
    system = hosts.facts[name].get("os") or {}
    machine = {
        "address": hosts.address(name),
        "groups": hosts.inputs[name]["groups"],
        "os_family": system.get("family"),
    }
    if LOAD_BALANCER_KEY in machine["groups"]:
        machine["keepalived"] = _keepalived_facts(hosts.facts[name], str(role_values.get("kube_vip") or ""))
    # The interval of a proxy's health checks depends on the number of workers.
    if check_seconds > 1:
        machine["check_seconds"] = check_seconds
    return inputs_digest.inputs_digest(name, role_values, machine, shared_digest)


def read_hosts(task_vars: Variables, members: Mapping[str, list[str]]) -> PlanHosts:
    """members: the host names of each group."""
    groups_by_host: dict[str, list[str]] = {}
    for group, names in members.items():
        for name in names:
            groups_by_host.setdefault(str(name), []).append(group)
    play, hostvars, hosts = set(task_vars["ansible_play_hosts_all"]), task_vars["hostvars"], PlanHosts()
    for name, host_groups in groups_by_host.items():
        result = result_of(untemplated(hostvars, name), [PREFLIGHT_FACTS])
        host = read_host(hostvars[name], result, host_groups, name in play)
        if name in play:
            hosts.role_values[name] = host.pop("values")
            if "node" in result:
                hosts.facts[name] = result["node"]
        hosts.inputs[name] = host | _checked_settings(hosts.role_values.get(name, {}))
    shared_digest = inputs_digest.shared_inputs(members, {name: hosts.address(name) for name in hosts.inputs})
    check_seconds = task_vars.get(LAYOUT, {}).get("local_proxy_check_seconds", 1)
    for name in hosts.facts:
        hosts.inputs[name]["inputs"] = _digest(hosts, name, shared_digest, check_seconds)
    return hosts
