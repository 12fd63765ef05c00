# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory that init proposes for a set of machines, with the reason for each value. Pure."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePath
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.address_candidates import Candidate
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import BALANCERS, MONITORS, PLANES, WORKERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import validators as read
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import (
    LOOPBACKS,
    Network,
    first,
    is_address,
    split,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import AUTO
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.component_checks import ANONYMOUS_PATHS
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.exposure import is_public
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.role_inputs import COLOCATED_API_PORT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import networks
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.given import parse_vip
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.login import SYSTEM_PYTHON
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import (
    InspectedMachine,
    choose_names,
    choose_roles,
)

CERT_SANS = "kube_control_plane_cert_sans"
GIVEN = "You gave this value."
# These stay with their host, even if there is only one.
PER_HOST = ("ansible_host", "kube_node_ip", "kube_node_client_address")


@dataclass(frozen=True)
class ChosenValue:
    value: Any
    reason: str


@dataclass
class Proposal:
    """All keys are the names in the new inventory."""

    machines: dict[str, InspectedMachine]
    name_reasons: dict[str, str]
    # The members of each group, and the reason.
    groups: dict[str, tuple[list[str], str]]
    values: dict[str, dict[str, ChosenValue]] = field(default_factory=dict)
    findings: list[Finding] = field(default_factory=list)

    def choose(self, variable: str, value: Any, reason: str, hosts: Iterable[str] | None = None) -> None:
        """Set a variable for these hosts, or for all. A value that a host already has is kept."""
        for host in self.machines if hosts is None else hosts:
            self.values.setdefault(host, {}).setdefault(variable, ChosenValue(value, reason))

    def members(self, group: str) -> list[str]:
        return self.groups[group][0] if group in self.groups else []

    def variables(self, host: str) -> dict[str, Any]:
        return {name: chosen.value for name, chosen in self.values[host].items()}

    @property
    def cluster(self) -> dict[str, Any]:
        """The variables of the first control plane, which decide for the cluster."""
        return self.variables(self.members(PLANES)[0])

    def shared(self) -> dict[str, ChosenValue]:
        """The variables that are the same for all hosts."""
        own, *others = self.values.values()
        return {
            name: chosen
            for name, chosen in own.items()
            if name not in PER_HOST and all(name in other and other[name].value == chosen.value for other in others)
        }


def choose_connection(proposal: Proposal) -> None:
    """The user's variables come first, so that no other choice replaces them."""
    for host, machine in proposal.machines.items():
        proposal.choose("ansible_host", machine.target, GIVEN, [host])
        for variable, value in machine.variables.items():
            proposal.choose(variable, value, GIVEN, [host])
        login = machine.login
        if not login.is_root:
            password = " sudo asks for a password, so run every playbook with -K." if login.needs_password else ""
            proposal.choose("ansible_become", True, f"The login user is not root.{password}", [host])
        if login.python not in ("", SYSTEM_PYTHON):
            proposal.choose("ansible_python_interpreter", login.python, f"There is no {SYSTEM_PYTHON}.", [host])


def _endpoint(proposal: Proposal) -> None:
    planes, balancers = proposal.members(PLANES), proposal.members(BALANCERS)
    if not proposal.cluster.get("kube_vip"):
        reason = (
            "You gave no kube_vip, and init never guesses that an address is free. "
            "Each node reaches the API servers through its own proxy."
        )
        proposal.choose("kube_local_proxy", True, reason)
        return
    if not proposal.machines[planes[0]].node.interface_with(str(parse_vip(proposal.cluster["kube_vip"]))):
        reason = "Only clients use kube_vip. Each node reaches the API servers through its own proxy."
        proposal.choose("kube_local_proxy", True, reason)
    if set(planes) & set(balancers):
        proposal.choose(
            "kube_api_port", COLOCATED_API_PORT, "HAProxy shares its machines with the API servers on 6443."
        )
    elif not balancers and isinstance(parse_vip(proposal.cluster["kube_vip"]), str):
        proposal.choose("kube_preflight_allow_no_lb", True, "kube_vip is a name, so your own load balancer serves it.")


def _given_networks(cluster: Mapping[str, Any], variable: str) -> Sequence[Network]:
    """Preflight reports an invalid value."""
    try:
        return read.running_networks(cluster[variable]) if variable in cluster else ()
    except ValueError:
        return ()


def _families(proposal: Proposal, wanted: Network | None) -> list[int]:
    """The cluster's IP families, the primary one first."""
    cluster = proposal.cluster
    given = _given_networks(cluster, networks.POD_CIDR) or _given_networks(cluster, networks.SERVICE_CIDR)
    decisive = wanted or parse_vip(cluster.get("kube_vip")) or parse_vip(first(cluster.get("kube_node_ip")))
    if given:
        return [network.version for network in given]
    return [
        networks.preferred_family(list(proposal.machines.values())) if isinstance(decisive, str) else decisive.version
    ]


def _addresses(proposal: Proposal, families: Sequence[int], wanted: Network | None) -> None:
    # A monitor may be outside the cluster's network.
    machines = {
        host: machine
        for host, machine in proposal.machines.items()
        if "kube_node_ip" not in machine.variables and list(machine.groups) != [MONITORS]
    }
    if not machines:
        return
    vip = parse_vip(proposal.cluster.get("kube_vip"))
    network = networks.choose_network(
        list(machines.values()), families[0], None if isinstance(vip, str) else vip, wanted
    )
    for host, machine in machines.items():
        use_address(proposal, host, network.addresses[machine.typed], network.reason, families)


def use_address(proposal: Proposal, host: str, own: Candidate, reason: str, families: Sequence[int]) -> None:
    second = networks.second_address(proposal.machines[host], own) if len(families) > 1 else ()
    # Even where it repeats ansible_host, it shows the choice, and keeps it if the way to connect changes.
    proposal.choose("kube_node_ip", ",".join([own.address, *second]), reason, [host])
    if own.is_leased:
        step = "Reserve it in the DHCP server, unless your provider ties it to the machine"
        proposal.findings.append(warning(host, "lease", "its address is a DHCP lease, and must never change", step))


def _client_address(machine: InspectedMachine, node_ips: Sequence[str]) -> str:
    """What the user typed, if that is not a node address. An SSH alias or a forwarded port is useless to kubectl."""
    target, login = str(parse_vip(machine.target)), machine.login
    if target in LOOPBACKS or str(machine.variables.get("ansible_port", 22)) not in ("22", str(login.port)):
        return ""
    addresses = [target] if is_address(target) else machine.resolved
    return target if addresses and set(addresses).isdisjoint([*node_ips, *LOOPBACKS]) else ""


def choose_client_addresses(proposal: Proposal) -> list[str]:
    planes = proposal.members(PLANES)
    for host in planes:
        if address := _client_address(proposal.machines[host], split(proposal.variables(host)["kube_node_ip"])):
            reason = "kubectl connects to the address that you typed. Your firewall must allow the API's port there."
            proposal.choose("kube_node_client_address", address, reason, [host])
    return [chosen for host in planes if (chosen := proposal.variables(host).get("kube_node_client_address"))]


def _certificate_names(proposal: Proposal) -> None:
    if addresses := choose_client_addresses(proposal):
        given = proposal.cluster.get(CERT_SANS)
        # Preflight reports a mapping.
        names = given if isinstance(given, Mapping) else as_names([*as_names(given), *addresses])
        for values in proposal.values.values():
            values[CERT_SANS] = ChosenValue(names, "The addresses at which kubectl reaches the API servers.")


def _permanent_choices(proposal: Proposal, directory: str) -> None:
    name = re.sub(r"[^a-z0-9]+", "-", PurePath(directory).name.lower())[:63].strip("-")
    reason = (
        "It names kubectl's context, and confirms a reset, so give each cluster its own. It cannot be changed later."
    )
    proposal.choose("kube_cluster_name", "kubernetes" if name in ("", "cluster", "inventory") else name, reason)
    reason = "NetworkPolicies need an add-on. It can later be migrated only to Cilium."
    proposal.choose("kube_cni", "flannel", reason)
    nodes = [proposal.variables(host) for host in (*proposal.members(PLANES), *proposal.members(WORKERS))]
    networks_by_address = {first(own["kube_node_ip"]): own.get("kube_node_network", AUTO) for own in nodes}
    is_exposed = any(is_address(address) and is_public(address, kind) for address, kind in networks_by_address.items())
    if is_exposed and proposal.cluster["kube_cni"] == "flannel":
        reason = "The node addresses are public, so pod traffic is encrypted."
        proposal.choose("kube_cni_flannel_backend", "wireguard", reason)


def _api_security(proposal: Proposal) -> None:
    """Flags that the user gave for the same purpose cannot be combined with these."""
    flags = str(proposal.cluster.get("kube_control_plane_api_server_args"))
    if not re.search("anonymous-auth|oidc-|authentication-config", flags):
        anonymous = {
            "enabled": True,
            "conditions": [{"path": path} for path in (*ANONYMOUS_PATHS, "/healthz", "/version")],
        }
        reason = "Requests without credentials reach only what health checks and joining nodes need."
        proposal.choose("kube_control_plane_authentication", {"anonymous": anonymous}, reason)
    if "admission-control-config-file" not in flags and "kube_control_plane_admission" not in proposal.cluster:
        reason = "Privileged pods get a warning and an audit entry. To deny them, add enforce: baseline."
        proposal.choose(
            "kube_control_plane_pod_security", {"defaults": {"warn": "baseline", "audit": "baseline"}}, reason
        )


def _node_security(proposal: Proposal) -> None:
    """Without the renewal timer, verified kubelets would need a manual step every year."""
    if boolean(proposal.cluster["kube_certificates_renewal_timer"], strict=False):
        reason = "The API servers verify the kubelets. The renewal timer approves their certificates."
        proposal.choose("kube_kubelet_serving_certificates", True, reason)
    reason = "Strangers cannot reach etcd, the kubelets or the pod network."
    proposal.choose("kube_host_packet_filter", True, reason)


def _cidrs(proposal: Proposal, families: Sequence[int]) -> None:
    used, cluster = networks.networks_in_use(proposal.machines.values()), proposal.cluster
    variables = (networks.POD_CIDR, networks.SERVICE_CIDR)
    given = {network: variable for variable in variables for network in _given_networks(cluster, variable)}
    for network, variable in given.items():
        if conflict := networks.first_overlap(network, used):
            step = SetVariable(variable).saying(f"Leave {variable} out, unless pods need nothing in that network")
            proposal.findings.append(warning("", "route", f"{variable} {network} overlaps {conflict}", step))
    used |= given
    if not isinstance(vip := parse_vip(cluster.get("kube_vip")), str):
        used[ipaddress.ip_network(vip)] = "kube_vip"
    for variable in (name for name in variables if name not in cluster):
        chosen = dict(networks.choose_cidr(variable, family, len(proposal.machines), used) for family in families)
        proposal.choose(variable, ",".join(map(str, chosen)), " ".join(dict.fromkeys(chosen.values())))
        used |= dict.fromkeys(chosen, variable)


def _production(proposal: Proposal) -> None:
    proposal.choose("kube_version", DEFAULT_VERSION, "Pinned, so that updating the collection changes no version.")
    is_single = len(proposal.members(PLANES)) == 1
    where = "on the control plane node" if is_single else "copied between the control plane nodes"
    reason = f"A backup every six hours, {where}. Add a destination outside the cluster (docs/backups.md)."
    proposal.choose("etcd_backup_enabled", True, reason)
    proposal.choose(
        "kube_certificates_renewal_timer", True, "Certificates expire after a year unless they are renewed."
    )
    if is_single and proposal.cluster["kube_certificates_renewal_timer"]:
        reason = "The only API server restarts for a renewal. Remove this when there are three control plane nodes."
        proposal.choose("kube_certificates_renewal_allow_downtime", True, reason)


def _host_settings(machine: InspectedMachine, families: Sequence[int]) -> Iterator[tuple[str, Any, str]]:
    if machine.node.swap:
        yield "kube_host_swap", "off", "Swap is on, and the kubelet does not start with it. site turns it off."
    if machine.login.port != 22:
        yield "etcd_backup_ssh_port", machine.login.port, "sshd listens on this port, and backups are copied over SSH."
    if 6 in families and machine.node.advertised_route:
        sysctl = f"net.ipv6.conf.{machine.node.advertised_route.replace('.', '/')}.accept_ra"
        yield "kube_host_sysctls", {sysctl: 2}, "A node that forwards packets would lose its IPv6 default route."


def choose_host_settings(proposal: Proposal, families: Sequence[int]) -> None:
    for host, machine in proposal.machines.items():
        for variable, value, reason in _host_settings(machine, families):
            proposal.choose(variable, value, reason, [host])


def open_firewalls(proposal: Proposal, blocking: Sequence[str]) -> None:
    """blocking: the hosts whose firewall blocks traffic that site can allow."""
    reason = f"The firewall of {host_list(blocking)} blocks the cluster's traffic. site opens only the ports it needs."
    proposal.choose("kube_host_firewall", "manage", reason)
    servers = (proposal.machines[host] for host in proposal.members(BALANCERS) or proposal.members(PLANES))
    if clients := sorted({machine.login.client for machine in servers} - {""}):
        reason = "The address of the Ansible host, as the machines see it. Add the other machines that run kubectl."
        proposal.choose("kube_host_firewall_clients", clients, reason)


def _serves_vip(machines: Sequence[InspectedMachine]) -> bool:
    """A name belongs to an external load balancer. A single machine can be the endpoint itself."""
    given = machines[0].variables
    vip = parse_vip(given.get("kube_vip"))
    if isinstance(vip, str) or given.get("kube_preflight_allow_no_lb"):
        return False
    return len(machines) > 1 or not machines[0].node.interface_with(str(vip))


def propose(
    machines: Sequence[InspectedMachine],
    wanted: Network | None = None,
    control_planes: Sequence[str] = (),
    directory: str = "",
) -> Proposal:
    """Everything but the firewall, which depends on preflight's verdict. The other arguments are init's options."""
    names = choose_names(machines)
    roles = choose_roles(machines, control_planes, serves_vip=_serves_vip(machines))
    proposal = Proposal(
        {names[machine.typed].name: machine for machine in machines},
        dict(names.values()),
        {group: ([names[typed].name for typed in members], reason) for group, (members, reason) in roles.items()},
    )
    choose_connection(proposal)
    families = _families(proposal, wanted)
    _addresses(proposal, families, wanted)
    _endpoint(proposal)
    _cidrs(proposal, families)
    _certificate_names(proposal)
    _permanent_choices(proposal, directory)
    _production(proposal)
    _api_security(proposal)
    _node_security(proposal)
    choose_host_settings(proposal, families)
    return proposal
