# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks that compare the inventory with the running cluster: names, addresses, settings."""

from __future__ import annotations

from collections.abc import Iterator

from ..cluster import live_inputs
from ..cluster.identity import check_identity
from ..cluster.input_differences import is_local
from ..cluster.inputs import HostInputs
from ..cluster.kubelet_edits import check_edits
from ..cluster.node_address import check_address, settings_before_move
from ..cluster.running_settings import ControlPlaneSettings
from ..cluster.stored_settings import stored_differences
from ..common.findings import Finding, fatal, warning
from ..common.host_choice import best_host
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import OR, THEN_RERUN, NextStep, Playbook, SetVariable, UnsetVariable
from ..common.unchecked import mapping
from ..common.urls import split_endpoint
from ..common.validators import DNS
from ..common.x509 import same_ca
from ..site.node_actions import JOIN_CONTROL_PLANE
from ..site.plan import EXISTING, NEW
from .context import Check, PreflightContext

# The kubelet puts the name in a label value, which is limited to 63 characters. Linux allows 64.
LONGEST_NAME = 63


def identities(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.hosts_with_facts():
        ca_pem = node.kubernetes.kubelet_ca_pem
        # A node of another cluster may have any name, and its CA is already reported.
        if not (context.plan.ca_pem and ca_pem) or same_ca(ca_pem, context.plan.ca_pem):
            yield from check_identity(host.name, host.node_ip, node)


def addresses(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        if context.is_joined(host.name):
            yield from check_address(host.name, (host.node_ip, host.second_ip), node)


def manual_changes(context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        if context.is_joined(host.name):
            yield from check_edits(host.name, node)


def _name_problem(name: str) -> tuple[str, str]:
    """The problem with a machine's name and the fix, or two empty strings."""
    # The inputs have a finding for such a name.
    if not DNS.fullmatch(name):
        return "", ""
    if name.partition(".")[0] == "localhost":
        return "localhost is not a unique node name", "Give it a unique name, and set ansible_host"
    if len(name) > LONGEST_NAME:
        found = f"its name has {len(name)} characters, but a node name can have at most {LONGEST_NAME}"
        return found, f"Use a shorter one, for example {name.partition('.')[0]}, and set ansible_host"
    return "", ""


def _has_its_name(context: PreflightContext, host: HostInputs) -> bool:
    """Whether the host is already in the running cluster under this name, in which case the name is kept."""
    node = context.nodes.get(host.name)
    if context.plan.state == NEW or context.is_new(host.name) or len(host.name) > LONGEST_NAME:
        return False
    return node is None or host.name in (node.kubernetes.node_name, node.hostname)


def names(context: PreflightContext) -> Iterator[Finding]:
    """Validate host names before they are applied to the machines."""
    for host in context.inputs.hosts.values():
        found, step = _name_problem(host.name)
        if found and not _has_its_name(context, host):
            yield fatal(host.name, "name", found, step)


def settings(context: PreflightContext) -> Iterator[Finding]:
    """Compare the inventory with the running control planes or, if this run has none, the stored configuration."""
    if context.plan.state != EXISTING:
        return
    known = {
        host.name: settings_before_move(node.settings, node)
        for host, node in context.joined_control_planes()
        if node.settings is not None
    } or ({"": context.inputs.stored} if context.inputs.stored else {})
    # adopt stores the endpoint of the proxies that it takes over.
    sets_endpoint = context.inputs.rules.changes_endpoint or (context.inputs.adopting and context.inputs.local_endpoint)
    playbook = live_inputs.ENDPOINT if sets_endpoint else live_inputs.SITE
    for name, found in known.items():
        yield from live_inputs.find_differences(name, found, playbook)


def stored_settings(context: PreflightContext) -> Iterator[Finding]:
    """A control plane joins with the stored configuration, which at least one of the running ones must match."""
    joining = [name for name, action in context.plan.hosts.items() if action == JOIN_CONTROL_PLANE]
    differences = {
        host.name: list(stored_differences(node.settings))
        for host, node in context.joined_control_planes()
        if joining and node.settings and node.settings.running.cluster
    }
    if differences and all(differences.values()):
        source = best_host(differences, [context.plan.seed])
        found = f"it would not run with the settings of {source}: kubeadm-config has {'; '.join(differences[source])}"
        step = NextStep("Store the running settings: ", Playbook("reconcile", nodes=source), ", ", THEN_RERUN)
        yield fatal(joining[0], "stored-settings", found, step)


def _address(endpoint: str) -> str:
    return split_endpoint(endpoint)[0].lower()


def _endpoint_names(found: ControlPlaneSettings) -> frozenset[str]:
    """The names that the API certificate is valid for or, in a new cluster, will be valid for."""
    cluster = found.desired.cluster
    planned = {str(name) for name in mapping(cluster.get("apiServer")).get("certSANs") or ()}
    planned.add(_address(str(cluster.get("controlPlaneEndpoint") or "")))
    return found.running.certificate_names or frozenset(planned)


def join_endpoint(context: PreflightContext) -> Iterator[Finding]:
    """Control planes join through this endpoint, and verify its certificate."""
    if JOIN_CONTROL_PLANE not in context.plan.hosts.values() or context.inputs.local_proxy_port:
        return
    renew = Playbook("renew_certificates")
    for host, node in context.hosts_with_facts():
        endpoint = node.settings.desired.join_endpoint if node.settings else ""
        address = _address(endpoint)
        if node.settings and address and address not in _endpoint_names(node.settings):
            found = f"kube_control_plane_endpoint is {endpoint}, but the API's certificate is not valid for {address}"
            step = NextStep(
                UnsetVariable("kube_control_plane_endpoint").saying("Remove this variable"),
                ", since kube_vip is sufficient",
                OR,
                ". Or ",
                SetVariable("kube_control_plane_cert_sans").saying("add the name to kube_control_plane_cert_sans"),
            )
            later = NextStep(", then run ", renew) if node.settings.running.certificate_names else ""
            yield fatal(host.name, "endpoint", found, NextStep(step, later))


def local_proxies(context: PreflightContext) -> Iterator[Finding]:
    """kubespray runs a proxy for the API on each worker. Without kube_local_proxy, no playbook maintains it."""
    if context.inputs.rules.changes_endpoint or context.inputs.local_proxy_port:
        return
    step = NextStep("Move the cluster to its endpoint: ", Playbook("change_endpoint"))
    planes = [node.settings for _host, node in context.joined_control_planes() if node.settings]
    needs_proxy = any(is_local(one.running.kube_proxy_server) for one in planes)
    for host, node in (one for one in context.kubernetes_hosts() if CONTROL_PLANE not in one[0].groups):
        if needs_proxy and context.is_new(host.name):
            found = "kube-proxy reaches the API through a proxy on each node, which this new worker lacks"
            yield fatal(host.name, "endpoint", found, step)
        elif context.is_joined(host.name) and is_local(node.kubernetes.kubelet_server):
            found = (
                "its kubelet reaches the API through a proxy on the node, "
                "which does not learn of new control plane nodes"
            )
            yield warning(host.name, "endpoint", found, step)


CHECKS: tuple[Check, ...] = (
    identities,
    addresses,
    manual_changes,
    names,
    settings,
    stored_settings,
    join_endpoint,
    local_proxies,
)
