# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks that compare hosts with each other and with the cluster: identities, counts, versions."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping

from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..common.next_steps import OR, THEN_RERUN, AddHost, Manual, NextStep, Playbook, SetVariable, Shell
from ..common.reversible import with_rollback
from ..common.version import Version, image_version, known_version
from ..common.x509 import has_intermediate
from ..releases import version_skew as skew
from ..releases.versions import (
    DEFAULT_VERSION,
    OLDEST_NEW_CLUSTER,
    RELEASES,
    for_new_clusters,
    unsupported_version_step,
)
from ..site.etcd_plan import EXTERNAL
from ..site.node_actions import JOIN_CONTROL_PLANE, reset_step
from ..site.plan import EXISTING, NEW
from .context import Check, PreflightContext

# Some manufacturers ship every board with one of these UUIDs.
PLACEHOLDER_UUIDS = {
    "00000000-0000-0000-0000-000000000000",
    "ffffffff-ffff-ffff-ffff-ffffffffffff",
    "03000200-0400-0500-0006-000700080009",
}


def _shared(values: Mapping[str, str]) -> Iterator[tuple[list[str], str]]:
    """Yield each value that several hosts share, together with those hosts."""
    owners: dict[str, list[str]] = {}
    for host in sorted(values):
        owners.setdefault(values[host], []).append(host)
    return ((hosts, value) for value, hosts in owners.items() if value and len(hosts) > 1)


def _together(hosts: list[str]) -> str:
    return f"{', '.join(hosts[:-1])} and {hosts[-1]}"


def duplicate_names(context: PreflightContext) -> Iterator[Finding]:
    """Kubernetes lowercases node names, so names that differ only in case collide."""
    for hosts, _value in _shared({name: name.lower() for name in context.inputs.hosts}):
        yield fatal(hosts[-1], "duplicate-name", f"{_together(hosts)} map to the same node name", "Rename one of them")


def duplicate_addresses(context: PreflightContext) -> Iterator[Finding]:
    for name in ("node_ip", "second_ip"):
        for hosts, value in _shared({host.name: getattr(host, name) for host in context.inputs.hosts.values()}):
            found = f"{_together(hosts)} have the same address {value}"
            yield fatal(
                hosts[-1],
                "duplicate-address",
                found,
                SetVariable("kube_node_ip").saying("Correct kube_node_ip or ansible_host"),
            )


def _clone_severity(context: PreflightContext, hosts: list[str]) -> str:
    """Clones that are already separate nodes work. One machine under two names does not."""
    nodes = [name for name in hosts if context.is_joined(name) and context.nodes[name].kubernetes.node_name == name]
    return WARNING if nodes == hosts else FATAL


def duplicate_machine_ids(context: PreflightContext) -> Iterator[Finding]:
    """The kubelet, DHCP servers and pod networks identify a host by its machine-id."""
    for hosts, value in _shared({host.name: node.machine_id for host, node in context.hosts_with_facts()}):
        found = f"{_together(hosts)} have the same machine-id {value}"
        # systemd-machine-id-setup would copy the old ID from D-Bus's file.
        command = "rm -f /etc/machine-id /var/lib/dbus/machine-id && systemd-machine-id-setup"
        step = NextStep("If they are different machines, regenerate the ID: ", Shell(command))
        step = with_rollback(step, Shell(f"echo {shlex.quote(value)} >/etc/machine-id"))
        yield Finding(hosts[-1], "duplicate-machine-id", _clone_severity(context, hosts), found, step)


def duplicate_products(context: PreflightContext) -> Iterator[Finding]:
    """Two machines with the same product_uuid are clones.

    Containers on one machine also share its product_uuid, but can be recognized by their common boot_id. If a boot_id
    is unknown, the finding is therefore only a warning.
    """
    uuids = {
        host.name: node.product_uuid
        for host, node in context.hosts_with_facts()
        if node.product_uuid not in PLACEHOLDER_UUIDS
    }
    for hosts, value in _shared(uuids):
        boots = {context.nodes[name].boot_id for name in hosts}
        if len(boots) > 1 or boots == {""}:
            found = f"{_together(hosts)} have the same product_uuid {value}"
            level = WARNING if "" in boots else _clone_severity(context, hosts)
            yield Finding(hosts[-1], "duplicate-product-uuid", level, found, "Give each virtual machine a unique UUID")


def control_plane_count(context: PreflightContext) -> Iterator[Finding]:
    """With stacked etcd, an even number of control planes tolerates no more failures than one fewer."""
    names = context.inputs.names(CONTROL_PLANE)
    # If the etcd group overlaps the control planes, the suggested fix (removing the group) results in stacked etcd.
    is_stacked = context.plan.etcd.topology != EXTERNAL or bool(set(names) & set(context.inputs.names(ETCD)))
    is_growing = context.plan.state == NEW or JOIN_CONTROL_PLANE in context.plan.hosts.values()
    if len(names) % 2 == 0 and names and is_stacked:
        tolerated = (len(names) - 1) // 2
        found = f"{len(names)} control plane nodes tolerate the loss of {tolerated}, the same as {len(names) - 1}"
        level = FATAL if is_growing and not context.inputs.rules.allow_even else WARNING
        yield Finding(
            "",
            "control-planes",
            level,
            found,
            AddHost("NAME", "kube_control_plane").saying("Put 1, 3 or 5 hosts in kube_control_plane"),
        )
    elif len(names) == 1:
        yield warning(
            "",
            "control-planes",
            f"{names[0]} is the only control plane node, so it is a single point of failure",
            AddHost("NAME", "kube_control_plane").saying("Put three hosts in kube_control_plane"),
        )


def api_via(context: PreflightContext) -> Iterator[Finding]:
    via = context.inputs.api_via
    if via != "localhost" and via not in context.inputs.hosts:
        yield fatal(
            "",
            "input",
            f"kube_api_via is {via!r}, which is not in the inventory",
            "Use a control plane node or localhost",
        )


def supported_version(context: PreflightContext) -> Iterator[Finding]:
    desired = context.inputs.version
    if desired and desired.series not in RELEASES:
        yield fatal("", "version", f"kube_version {desired} is not supported", unsupported_version_step(desired))
    elif desired:
        yield from skew.preview(desired)


def new_cluster_version(context: PreflightContext) -> Iterator[Finding]:
    """The oldest releases are only starting points for an upgrade. A restored cluster is not new."""
    desired = context.inputs.version
    is_new = context.plan.state == NEW and not context.inputs.rules.restores
    if is_new and desired and desired.series in RELEASES and desired.series not in for_new_clusters():
        found = f"Kubernetes {desired.series} is supported only for existing clusters, and this run would create one"
        step = NextStep(SetVariable("kube_version"), f" to {OLDEST_NEW_CLUSTER} or newer, such as {DEFAULT_VERSION}")
        yield fatal("", "version", found, step)


def _served(context: PreflightContext) -> dict[str, Version | None]:
    """What the control planes outside this run have told the joining hosts. None if one has kept it secret."""
    inputs = context.inputs
    outside = {
        (host.node_ip, inputs.bind_port): host.name
        for host in inputs.members(CONTROL_PLANE)
        if host.name not in context.nodes
    }
    probes = [
        probe for name, node in context.nodes.items() if context.plan.joins(name) for probe in node.kubernetes.probes
    ]
    # Answers with a version come last, so that they count.
    answers = sorted(
        (probe for probe in probes if probe.version or probe.status in (401, 403)), key=lambda probe: probe.version
    )
    return {
        outside[probe.host, probe.port]: known_version(probe.version)
        for probe in answers
        if (probe.host, probe.port) in outside
    }


def unasked_versions(context: PreflightContext) -> Iterator[Finding]:
    for name in (name for name, version in _served(context).items() if version is None):
        found = "its API server does not tell its version without credentials, and this run does not read the host"
        yield warning(name, "version", found, "Make sure that no upgrade is unfinished")


def _running(context: PreflightContext) -> dict[str, Version]:
    """The API server's version by control plane."""
    found = {host.name: image_version(node.kubernetes.api_image) for host, node in context.joined_control_planes()}
    versions = {name: version for name, version in {**_served(context), **found}.items() if version}
    reported = known_version(context.inputs.api_version)
    return versions or ({"the API": reported} if reported else {})


def unknown_version(context: PreflightContext) -> Iterator[Finding]:
    if (
        context.plan.state == EXISTING
        and not _running(context)
        and any(context.plan.joins(name) for name in context.plan.hosts)
    ):
        found = (
            "cannot determine the running Kubernetes version: this run includes no control plane node, and the "
            "kubeconfig is not usable"
        )
        step = NextStep(
            SetVariable("kube_version").saying("Make sure that kube_version is the running version"),
            OR,
            ", or add a control plane node to --limit",
        )
        yield warning("", "version", found, step)


def site_version(context: PreflightContext) -> Iterator[Finding]:
    """`site` never upgrades."""
    desired, running = context.inputs.version, _running(context)
    if not desired or desired.series not in RELEASES or not running:
        return
    versions = sorted(set(running.values()))
    if len(versions) > 1:
        text = ", ".join(f"{name} {version}" for name, version in sorted(running.items()))
        step = NextStep("Finish it: ", skew.upgrade_command(str(versions[-1])))
        yield fatal("", "version", f"an upgrade is unfinished: {text}", step)
        return
    verdict = skew.site(versions[0], desired)
    if not verdict.allowed:
        yield fatal("", "version", verdict.reason, verdict.path[0])


def _keep_or_roll_back(running: Version) -> NextStep:
    keep = SetVariable("kube_version", str(running)).saying(f"set kube_version: {running} in the inventory")
    roll_back = '. To return to the older version, follow "Rollback" in docs/upgrade.md'
    return NextStep(f"To stay on {running}, ", keep, ", ", THEN_RERUN, OR, roll_back)


def kubelet_versions(context: PreflightContext) -> Iterator[Finding]:
    """Compare the kubelets with the API servers, and with the version that `site` would install."""
    desired, running = context.inputs.version, _running(context)
    oldest = min(running.values(), default=None)
    for host, node in context.kubernetes_hosts():
        kubelet = known_version(node.kubernetes.kubelet_version)
        if not context.is_joined(host.name) or not kubelet or not desired:
            continue
        verdict = skew.kubelet_with_api(kubelet, oldest) if oldest else skew.ALLOWED
        step = NextStep(skew.upgrade_command(str(desired)))
        if not verdict.allowed:
            yield fatal(host.name, "version", verdict.reason, step)
        elif host.name in context.plan.awaiting_upgrade:
            found = f"its kubelet runs {kubelet}, because the upgrade to {desired} was unfinished"
            yield warning(host.name, "version", found, NextStep("After the restore, finish it: ", step))
        elif kubelet > desired and oldest is None:
            found = f"its kubelet runs {kubelet}, which is newer than kube_version {desired}"
            yield fatal(host.name, "version", found, _keep_or_roll_back(kubelet))
        elif kubelet != desired and oldest in (None, desired):
            found = f"its kubelet runs {kubelet}, but kube_version is {desired}, and site never upgrades"
            yield fatal(host.name, "version", found, step if oldest else skew.keep_or_upgrade(kubelet, step))


def etcd_versions(context: PreflightContext) -> Iterator[Finding]:
    desired = context.inputs.version
    for host, node in context.joined_control_planes():
        etcd = image_version(node.kubernetes.manifests.get("etcd", ""))
        if not desired or desired.series not in RELEASES or not etcd:
            continue
        verdict = skew.etcd_with_kubernetes(etcd, desired)
        if not verdict.allowed:
            yield fatal(
                host.name, "etcd-version", verdict.reason, "Upgrade etcd first, keeping the current Kubernetes version"
            )


def empty_groups(context: PreflightContext) -> Iterator[Finding]:
    if not context.inputs.names(WORKER):
        step = "Add workers to it, or add the control plane nodes if they should also run workloads"
        yield warning("", "workers", "kube_node is empty", step)


def _excluded_balancers(context: PreflightContext) -> list[str]:
    inputs = context.inputs
    return [
        host.name for host in inputs.members(LOAD_BALANCER) if not host.in_play and host.name not in inputs.rules.due
    ]


def limited_balancers(context: PreflightContext) -> Iterator[Finding]:
    """Existing load balancers must be told about a new one. Otherwise two hosts would claim the VIP."""
    outside = _excluded_balancers(context)
    for name in context.inputs.names(LOAD_BALANCER):
        node = context.nodes.get(name)
        if outside and node and not any(entry.port == context.inputs.api_port for entry in node.listening):
            found = f"{', '.join(outside)} must be configured for this new load balancer, but --limit excludes them"
            yield fatal(name, "limit", found, "Add the kube_lb group to --limit")


def limited_control_planes(context: PreflightContext) -> Iterator[Finding]:
    outside = _excluded_balancers(context)
    joining = [name for name, action in context.plan.hosts.items() if action == JOIN_CONTROL_PLANE]
    if outside and joining:
        found = f"{', '.join(outside)} will not send requests to it, because --limit excludes them"
        yield warning(joining[0], "limit", found, NextStep("Run ", Playbook("site"), " without --limit afterwards"))


def placed_intermediate(context: PreflightContext) -> Iterator[Finding]:
    """OpenSSL, and so HAProxy, trusts only a self-signed CA. A root in ca.crt would admit all of its clients."""
    plan = context.plan
    if plan.state == NEW and not context.inputs.rules.restores and has_intermediate(plan.ca_pem):
        found = "/etc/kubernetes/pki/ca.crt has an intermediate CA, with which HAProxy cannot verify the API servers"
        step = NextStep(
            SetVariable("kube_ca_cert").saying("Supply it in kube_ca_cert"),
            ", ",
            SetVariable("kube_ca_key").saying("kube_ca_key"),
            " and ",
            SetVariable("kube_ca_chain").saying("kube_ca_chain instead"),
            ", and ",
            Manual("delete ca.crt and ca.key on the host"),
        )
        node = context.nodes.get(plan.seed)
        yield fatal(
            plan.seed,
            "own-ca",
            found,
            NextStep(step, OR, ". ", reset_step(plan.seed)) if node and node.kubernetes.marker else step,
        )


def known_ca(context: PreflightContext) -> Iterator[Finding]:
    """A host may only join if the CA is known, so that it cannot join the wrong cluster."""
    joining = [name for name in context.plan.hosts if context.plan.joins(name)]
    if context.plan.state == EXISTING and joining and not context.plan.ca_pem:
        found = (
            "the cluster CA is unknown: no control plane node in this run is responding, "
            "and there is no usable kubeconfig"
        )
        step = "Check the API servers, add a control plane node to --limit, or restore the kubeconfig"
        yield fatal(joining[0], "authority", found, step)


CHECKS: tuple[Check, ...] = (
    limited_balancers,
    limited_control_planes,
    known_ca,
    placed_intermediate,
    duplicate_names,
    duplicate_addresses,
    duplicate_machine_ids,
    duplicate_products,
    control_plane_count,
    api_via,
    supported_version,
    new_cluster_version,
    site_version,
    unknown_version,
    unasked_versions,
    kubelet_versions,
    etcd_versions,
    empty_groups,
)
