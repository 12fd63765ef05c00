# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks that the add-ons are available and can run in this cluster."""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ..addons.address_ranges import networks_of
from ..addons.compatibility import KubernetesRange
from ..addons.names import VARIABLE
from ..addons.ports import ANYWHERE
from ..cluster.facts import NodeInfo
from ..cluster.host_rules import RAISE_CPU_LEVEL, cpu_level_problem
from ..cluster.inputs import SiteInputs
from ..common.addresses import Network, overlap
from ..common.findings import WARNING, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, WORKER
from ..common.next_steps import OR, AddHost, NextStep, Playbook, SetVariable, read_step
from ..common.report_rows import names
from ..firewall import ports as pt
from ..site.plan import NEW
from .context import PreflightContext
from .kernel import modules_step

CHECK = "add-ons"
CERTIFICATES = "kube_kubelet_serving_certificates"
# One entry of `addons`, as plugin_utils/addons/plan_inputs.py builds it.
Addon = Mapping[str, Any]


def _has_certificate(kubelet: Mapping[str, Any]) -> bool:
    """Whether kubelets with this configuration serve a certificate that clients can verify."""
    return bool(kubelet.get("serverTLSBootstrap") or kubelet.get("tlsCertFile"))


def addon_ports(raw: Mapping[str, Any]) -> tuple[pt.Port, ...]:
    """The add-ons' rows of the firewall table."""
    return tuple(
        pt.Port(
            (pt.ANYWHERE if one["source"] == ANYWHERE else pt.NODES,), pt.NODES, one["protocol"], tuple(one["ports"])
        )
        for addon in raw.get("addons") or ()
        for one in addon["ports"]
    )


def check_addons(raw: Mapping[str, Any], context: PreflightContext) -> Iterator[Finding]:
    """raw: the loading `problem`, or `addons`, `installed`, `schedulable` and `dedicated`.

    schedulable: the number of nodes that can run them. dedicated: the control planes that cannot.
    """
    problem, addons = raw.get("problem"), raw.get("addons") or ()
    if problem:
        found = ": ".join(str(problem[part]) for part in ("what", "where", "found") if problem[part])
        yield fatal("", CHECK, found, read_step(problem, "next") or SetVariable(VARIABLE).saying(f"Correct {VARIABLE}"))
    homeless = [one["name"] for one in addons if one["needs_nodes"] and not raw.get("schedulable")]
    if homeless:
        step = NextStep(
            AddHost("NAME", "kube_node").saying("Add workers to kube_node"),
            ", or add the control plane nodes if they should also run workloads",
        )
        yield fatal("", CHECK, f"no node can run the pods of {', '.join(homeless)}", step)
    for one in addons:
        yield from _versions(one, raw.get("installed"), context)
        yield from _cautions(one)
        yield from _kernel_modules(one, context)
        yield from _cpu_levels(one, context)
        yield from _host_ports(one, raw.get("dedicated") or (), context.inputs)
    yield from _addresses(addons, context.inputs)
    verifying = [one for one in addons if one["unless"]]
    if verifying:
        yield from _kubelets(verifying, context.nodes.values())


def _versions(addon: Addon, installed: Mapping[str, str] | None, context: PreflightContext) -> Iterator[Finding]:
    """installed: the versions that the cluster runs, or None if the controller cannot read them.

    After a forced upgrade, site must still be able to add nodes and to restore the cluster.
    """
    version, title = context.inputs.version, f"{addon['name']} {addon['version']}"
    if not version or not addon["kubernetes"]:
        return
    supported = KubernetesRange(**addon["kubernetes"])
    new = context.plan.state == NEW
    running = {} if new else installed or {}
    if supported.too_old(version):
        oldest = supported.oldest.removesuffix(".0")
        found = f"{title} needs Kubernetes {oldest} or newer, and kube_version is {version}"
        level = warning if running.get(addon["name"]) == addon["version"] else fatal
        yield level("", CHECK, found, f"Remove it from {VARIABLE} until the cluster is upgraded")
    elif supported.too_new(version):
        found = f"{title} supports Kubernetes only up to {supported.newest}, and kube_version is {version}"
        may_run = addon["name"] in running or context.inputs.rules.restores or (installed is None and not new)
        older = (
            NextStep(SetVariable("kube_version"), f" to a {supported.newest} release")
            if new
            else f"Remove it from {VARIABLE}"
        )
        newer = f"a release of {addon['name']} that supports {version.series}"
        level, step = (warning, f"Update to {newer}") if may_run else (fatal, NextStep(older, OR, f", or use {newer}"))
        yield level("", CHECK, found, step)
    elif supported.untested(version):
        found = f"{title} is tested only up to Kubernetes {supported.tested}, and kube_version is {version}"
        yield warning("", CHECK, found, "Try it on a test cluster first")


def _cautions(addon: Addon) -> Iterator[Finding]:
    if addon["untested"]:
        found = f"{addon['name']} is untested: its definition has never run on a cluster"
        yield warning("", CHECK, found, "Try it on a test cluster first")
    if addon["unlisted_images"]:
        found = f"{addon['name']} has images that are not pinned: {', '.join(addon['unlisted_images'])}"
        yield warning("", CHECK, found, "Add them to images in the add-on's file, spelled as in the manifest")


def _kernel_modules(addon: Addon, context: PreflightContext) -> Iterator[Finding]:
    for host, node in context.kubernetes_hosts():
        missing = [name for name in addon["kernel_modules"] if node.features.get(name) is False]
        if missing:
            step = modules_step(host.name, node)
            yield fatal(host.name, CHECK, f"the kernel lacks {', '.join(missing)}, which {addon['name']} needs", step)


def _cpu_levels(addon: Addon, context: PreflightContext) -> Iterator[Finding]:
    """A dedicated control plane may never run the add-on's pods."""
    for host, node in context.kubernetes_hosts():
        if found := cpu_level_problem(node.cpu_level, addon["cpu_level"], addon["name"]):
            level = context.severity(host.name) if WORKER in host.groups else WARNING
            yield Finding(host.name, "cpu-level", level, found, RAISE_CPU_LEVEL)


def _host_ports(addon: Addon, dedicated: Collection[str], inputs: SiteInputs) -> Iterator[Finding]:
    """A host port captures the connections to every address of its node, including loopback and the VIP."""
    if not addon["host_ports"]:
        return
    nodes = [host for host in inputs.hosts.values() if host.is_kubernetes and host.name not in dedicated]
    listeners = (
        ("kube_api_bind_port", inputs.bind_port, [host for host in nodes if CONTROL_PLANE in host.groups]),
        ("kube_api_port", inputs.api_port, [host for host in nodes if LOAD_BALANCER in host.groups]),
        ("kube_local_proxy_port", inputs.local_proxy_port, nodes),
    )
    for variable, port, hosts in listeners:
        if hosts and port in addon["host_ports"]:
            where = names([host.name for host in hosts])
            found = f"the host port {port} of {addon['name']} would capture the API's traffic on {where} ({variable})"
            step = SetVariable(VARIABLE).saying(f"Configure {addon['name']} without host ports")
            yield fatal("", CHECK, found, NextStep(step, OR, ", or move the API to another port"))
    if inputs.cni == "cilium" and any(host.firewall.kube_proxy and not host.firewall.portmap for host in nodes):
        found = f"{addon['name']} uses host ports, which Cilium ignores while kube-proxy runs"
        setting = SetVariable("kube_cni_cilium_values").saying(
            "Add cni: {chainingMode: portmap} to kube_cni_cilium_values"
        )
        yield fatal("", CHECK, found, setting)


def _in_use(inputs: SiteInputs) -> Iterator[tuple[str, Network]]:
    addresses = [("kube_vip", str(inputs.vip or ""))]
    addresses += [(host.name, one) for host in inputs.hosts.values() for one in (host.node_ip, host.second_ip)]
    addresses += [("a monitor", one) for one in inputs.monitors]
    addresses += [("kube_cni_cilium_pod_cidr", host.firewall.pods) for host in inputs.hosts.values()]
    yield from ((f"{name} ({one})", ipaddress.ip_network(one)) for name, one in dict.fromkeys(addresses) if one)
    yield from ((f"kube_pod_cidr ({one})", one) for one in inputs.pod_networks)
    yield from ((f"kube_service_cidr ({one})", one) for one in inputs.service_networks)


def _addresses(addons: Iterable[Addon], inputs: SiteInputs) -> Iterator[Finding]:
    """A load balancer would take over any address in its ranges."""
    ranges = [(f"{name} of {addon['name']}", text) for addon in addons for name, text in addon["address_ranges"]]
    used = list(_in_use(inputs)) if ranges else []
    for name, text in ranges:
        own = networks_of(text)
        hits = list(dict.fromkeys(what for what, other in used if any(overlap(one, other) for one in own)))
        if hits:
            found = f"the range {text} in {name} overlaps {', '.join(hits[:3])}" + " and more" * (len(hits) > 3)
            yield fatal("", CHECK, found, "Use addresses that nothing else uses")
        used += [(f"the range {text}", one) for one in own]


def _kubelets(verifying: Iterable[Mapping[str, Any]], nodes: Iterable[NodeInfo]) -> Iterator[Finding]:
    """Check kubelet certificates. A run without control planes has no kubelet settings; an earlier run checked them."""
    known = [node.settings for node in nodes if node.settings]
    running = [one.running.kubelet for one in known if one.running.kubelet]
    restart = Playbook("rolling_restart")
    for one in verifying:
        if running and all(map(_has_certificate, running)):
            continue
        if known and not all(_has_certificate(settings.desired.kubelet) for settings in known):
            later = NextStep(", then run ", restart) if running else ""
            step = NextStep(
                SetVariable(CERTIFICATES, True).saying(f"Set {CERTIFICATES}: true"),
                later,
                OR,
                f". On a test cluster, you can instead give the add-on args: [{one['unless']}]",
            )
            found = f"{one['name']} verifies kubelet certificates, but the kubelets use self-signed ones"
            yield fatal("", CHECK, found, step)
        elif running:
            found = f"{one['name']} verifies kubelet certificates, but they are not signed by the cluster CA yet"
            yield fatal("", CHECK, found, NextStep("Run ", restart))
