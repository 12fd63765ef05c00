# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of the pod network: the provider's release, or the user's custom manifest."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..cluster.host_rules import RAISE_CPU_LEVEL, cpu_level_problem
from ..common.addresses import is_inside, parse_network, split
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.next_steps import OR, NextStep, SetVariable, UnsetVariable, read_step
from ..kube.pod_templates import images
from ..pod_network.cilium import added_values, missing_families
from ..pod_network.objects import pod_networks
from ..pod_network.settings import CALICO, CILIUM, FLANNEL, MANIFEST, PodNetwork, parse_pod_network
from ..releases.pod_networks import RELEASES

CHECK = "pod-network"
IMAGES_SHOWN = 4
# A manifest needs one of these kinds to run anything on the nodes.
WORKLOAD_KINDS = ("DaemonSet", "Deployment")
# Lower ports belong to system services, and higher ones to NodePort Services.
FLANNEL_PORTS = range(1024, 30000)
RESERVED_PORTS = {8473: "Cilium needs it during a migration", 9094: "Alertmanager uses it"}


def check_pod_network(raw: Mapping[str, Any], *, new: bool) -> Iterator[Finding]:
    """Check the pod network. new: whether this run creates the cluster.

    raw: the variables in `values`, and either the manifest's `objects` or the `problem` that prevented loading it.
    """
    network = parse_pod_network(raw.get("values") or {})
    if not network.kube_proxy and network.provider in (FLANNEL, CALICO):
        found = f"kube_proxy is false, but {network.provider} does not replace kube-proxy, so Services would not work"
        yield fatal(
            "",
            CHECK,
            found,
            NextStep(
                UnsetVariable("kube_proxy").saying("Remove kube_proxy"), OR, ", or ", SetVariable("kube_cni", "cilium")
            ),
        )
    if network.provider == FLANNEL:
        yield from _flannel_port(network.flannel_port, FATAL if new else WARNING)
    if network.provider == CILIUM:
        yield from _cilium_families(network, FATAL if new else WARNING)
    problem = raw.get("problem")
    if problem:
        found = ": ".join(str(problem[part]) for part in ("what", "where", "found") if problem[part])
        yield fatal("", CHECK, found, read_step(problem, "next") or "Correct it")
    elif network.provider == MANIFEST and raw.get("objects"):
        yield from _custom_manifest(network, raw["objects"], FATAL if new else WARNING)


def check_cpu_levels(
    provider: str, levels: Mapping[str, int | None], joined: Collection[str] = ()
) -> Iterator[Finding]:
    """levels: the x86-64 level of each node. joined: those on which this run does not start the provider's images."""
    release = RELEASES.get(provider)
    for host, level in levels.items():
        if release and (found := cpu_level_problem(level, release.cpu_level, f"{provider} {release.version}")):
            yield Finding(host, "cpu-level", WARNING if host in joined else FATAL, found, RAISE_CPU_LEVEL)


def _flannel_port(given: str, level: str) -> Iterator[Finding]:
    port = int(given) if given.isdecimal() else 0
    allowed = f"it must be from {FLANNEL_PORTS[0]} to {FLANNEL_PORTS[-1]}"
    reason = RESERVED_PORTS.get(port) if port in FLANNEL_PORTS else allowed
    if reason:
        step = NextStep(SetVariable("kube_cni_flannel_port"), " to an unused UDP port before you create a cluster")
        yield Finding("", CHECK, level, f"kube_cni_flannel_port is {given}, but {reason}", step)


def _cilium_families(network: PodNetwork, level: str) -> Iterator[Finding]:
    for family in missing_families(network):
        found = f"kube_pod_cidr is {network.pod_cidr}, but Cilium would give pods no {family} address"
        step = SetVariable("kube_cni_cilium_values").saying(
            f"Remove {family.lower()}.enabled from kube_cni_cilium_values"
        )
        if network.pool and family == "IPv6":
            step = NextStep(
                UnsetVariable("kube_cni_cilium_pod_cidr").saying("Remove kube_cni_cilium_pod_cidr"),
                ", which is for IPv4-only clusters that migrate from flannel",
            )
        yield Finding("", CHECK, level, found, step)


def _custom_manifest(network: PodNetwork, objects: Sequence[Mapping[str, Any]], level: str) -> Iterator[Finding]:
    if not any(obj["kind"] in WORKLOAD_KINDS for obj in objects):
        found = f"{network.manifest} has no DaemonSet or Deployment, so it does not run anything"
        yield warning("", CHECK, found, "Provide the pod network's complete manifest")
    for name, pool in dict.fromkeys(pod_networks(objects)):
        if not _is_inside(pool, network.pod_cidr):
            found = (
                f"{name} in {network.manifest} assigns pod addresses from {pool}, but kube_pod_cidr is "
                f"{network.pod_cidr}"
            )
            yield Finding("", CHECK, level, found, "Set both to the same CIDR")
    named = images(objects)
    if network.bundled and named:
        more = f" and {len(named) - IMAGES_SHOWN} more" if len(named) > IMAGES_SHOWN else ""
        found = f"bundles do not include the images in {network.manifest}: {', '.join(named[:IMAGES_SHOWN])}{more}"
        yield warning("", CHECK, found, "Import them on every node, unless the nodes can reach their registry")


def _is_inside(pool: str, pod_cidr: str) -> bool:
    """Whether the pool is within the pod CIDR. Also True if either cannot be parsed."""
    try:
        return is_inside(parse_network(pool), map(parse_network, split(pod_cidr)))
    except ValueError:
        return True


def summary(raw: Mapping[str, Any]) -> str:
    """Describe the pod network and the user's extra values for the plan. Empty for flannel."""
    network = parse_pod_network(raw.get("values") or {})
    if network.provider not in (CILIUM, CALICO):
        return ""
    proxy = "with kube-proxy" if network.kube_proxy else "in place of kube-proxy"
    title = f"Pod network: {network.provider} {network.version}, {network.transport}, {proxy}."
    added = added_values(network) if network.provider == CILIUM else []
    return "\n".join([title + (" Your values:" if added else ""), *(f"  {line}" for line in added)])
