# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the inventory's CoreDNS and kube-proxy settings with the cluster. Pure.

A setting that the inventory has never had is left alone. One that leaves the inventory returns to its default, which
needs a record of what was applied. kubeadm replaces the objects in an upgrade, so the record is a separate ConfigMap.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..cluster.setting_values import flatten, missing_fields
from ..common.next_steps import NextStep, Playbook
from ..common.text_tables import host_list
from ..common.unchecked import mapping
from ..errors import InputError
from ..kubeadm import coredns_deployment as stock
from .corefile import with_zones
from .settings import RESOURCES, CoreAddonSettings, amount

COREDNS, KUBE_PROXY = "coredns", "kube-proxy"
CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
WORKLOADS = {
    COREDNS: "/apis/apps/v1/namespaces/kube-system/deployments/coredns",
    KUBE_PROXY: "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy",
}
CONFIG_KEYS = {COREDNS: "Corefile", KUBE_PROXY: "config.conf"}
# kube-proxy has no readiness probe. Without a delay, a pod that is about to exit would let the rollout continue.
PROXY_READY_SECONDS = 10
NFTABLES_KERNEL = (5, 13)
# kubeadm sets these, and kube_pod_cidr cannot change.
PROXY_FIXED = ("apiVersion", "kind", "clusterCIDR")
PROXY_FIELDS = (
    "bindAddress", "bindAddressHardFail", "clientConnection", "configSyncPeriod", "conntrack", "detectLocal",
    "detectLocalMode", "enableProfiling", "featureGates", "healthzBindAddress", "hostnameOverride", "iptables", "ipvs",
    "logging", "metricsBindAddress", "mode", "nftables", "nodePortAddresses", "oomScoreAdj", "portRange",
    "showHiddenMetricsForVersion",
)  # fmt: skip
Document = Mapping[str, Any]
# An API path, and a strategic merge patch for it.
Patch = tuple[str, dict[str, Any]]


@dataclass(frozen=True)
class LiveAddon:
    workload: Document
    config_map: Document
    # Its entry in the record: the `applied` settings and, during a rollout, the `undo` patches.
    record: Document = field(default_factory=dict)

    def config(self, name: str) -> str:
        return str(mapping(self.config_map.get("data")).get(CONFIG_KEYS[name]) or "")


@dataclass(frozen=True)
class LiveAddons:
    """An add-on is None if it does not exist, or if kubeadm does not manage it."""

    coredns: LiveAddon | None = None
    kube_proxy: LiveAddon | None = None
    proxy_config: Document = field(default_factory=dict)
    unready_nodes: tuple[str, ...] = ()
    # The kernel release of each node.
    kernels: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class AddonChange:
    name: str
    live: LiveAddon
    applied: Document
    steps: tuple[str, ...] = ()
    patches: tuple[Patch, ...] = ()
    undo: tuple[Patch, ...] = ()
    # What the operator must know about a step, by the name of its setting.
    effects: Mapping[str, str] = field(default_factory=dict)

    def describe(self, step: str) -> str:
        effect = self.effects.get(step.partition(" ")[0])
        return f"{self.name}: {step}. {effect}" if effect else f"{self.name}: {step}"


@dataclass(frozen=True)
class CoreAddonsPlan:
    changes: tuple[AddonChange, ...] = ()
    warnings: tuple[str, ...] = ()

    @property
    def steps(self) -> list[str]:
        return [change.describe(step) for change in self.changes for step in change.steps]


def merged(base: Document, over: Document) -> dict[str, Any]:
    nested = {key: merged(mapping(base.get(key)), value) for key, value in over.items() if isinstance(value, Mapping)}
    return {**base, **over, **nested}


def _reverted(current: Document, applied: Document, defaults: Document) -> dict[str, Any]:
    """Give every applied field its default, or remove it if it has none."""
    result = {key: value for key, value in current.items() if key not in applied}
    for key, value in applied.items():
        if isinstance(value, Mapping):
            result[key] = _reverted(mapping(current.get(key)), value, mapping(defaults.get(key)))
        elif key in defaults:
            result[key] = defaults[key]
    return result


def _resource_changes(current: Document, desired: Document) -> list[tuple[str, str, Any, Any]]:
    """The section, the name, the current value and the new value of each request or limit that changes."""
    found = []
    for name in ("cpu", "memory", "ephemeral-storage"):
        request, limit = (mapping(desired.get(section)).get(name) for section in ("requests", "limits"))
        if request and limit and (amount(request) or 0) > (amount(limit) or 0):
            raise InputError(
                f"CoreDNS would request more {name} than its limit",
                where=RESOURCES,
                found=f"a request of {request} and a limit of {limit}",
                next_step="Set both the request and the limit",
            )
        for section, new in (("requests", request), ("limits", limit)):
            old = mapping(current.get(section)).get(name)
            found += [(section, name, old, new)] if amount(old) != amount(new) else []
    return found


def check_resources(settings: CoreAddonSettings) -> None:
    """Check the resources of a cluster that does not exist yet."""
    _resource_changes({}, merged(stock.RESOURCES, settings.resources))


def _patched(change: AddonChange, config: str, spec: Document, old_spec: Document) -> AddonChange:
    """Add the patches. A new configuration, or an interrupted rollout, restarts the pods."""
    name, live, steps = change.name, change.live, change.steps
    interrupted = tuple((str(path), dict(body)) for path, body in live.record.get("undo") or ())
    steps += ("finish the interrupted rollout",) if interrupted else ()
    patches: list[Patch] = []
    undo: list[Patch] = []
    if config != live.config(name) or interrupted:
        path, version = f"{CONFIG_MAPS}/{name}", mapping(live.config_map.get("metadata")).get("resourceVersion")
        patches.append((path, {"metadata": {"resourceVersion": version}, "data": {CONFIG_KEYS[name]: config}}))
        undo.append((path, {"data": {CONFIG_KEYS[name]: live.config(name)}}))
        annotations = mapping(mapping(stock.pod_template(live.workload).get("metadata")).get("annotations"))
        spec, old_spec = (
            merged(one, {"template": {"metadata": {"annotations": {stock.RESTART_ANNOTATION: value}}}})
            for one, value in ((spec, version), (old_spec, annotations.get(stock.RESTART_ANNOTATION)))
        )
    if steps:
        patches.append((WORKLOADS[name], {"spec": spec}))
        undo.append((WORKLOADS[name], {"spec": old_spec}))
    return replace(change, steps=steps, patches=tuple(patches), undo=(*undo, *interrupted))


def _container_spec(changes: Sequence[tuple[str, str, Any]]) -> dict[str, Any]:
    resources: dict[str, dict[str, Any]] = {}
    for section, name, value in changes:
        resources.setdefault(section, {})[name] = value
    return (
        {"template": {"spec": {"containers": [{"name": stock.CONTAINER, "resources": resources}]}}} if changes else {}
    )


def _coredns(settings: CoreAddonSettings, live: LiveAddon) -> AddonChange:
    applied = mapping(live.record.get("applied"))
    corefile, steps = with_zones(live.config(COREDNS), settings.forward_zones, mapping(applied.get("zones")))
    current = mapping(stock.coredns_container(live.workload).get("resources"))
    desired = merged(_reverted(current, mapping(applied.get("resources")), stock.RESOURCES), settings.resources)
    resources = _resource_changes(current, desired)
    steps += [f"{section}.{name} {old or 'none'} -> {new or 'none'}" for section, name, old, new in resources]
    spec = _container_spec([(section, name, new) for section, name, _old, new in resources])
    old_spec = _container_spec([(section, name, old) for section, name, old, _new in resources])
    running = mapping(live.workload.get("spec")).get("replicas")
    replicas = settings.replicas or (stock.REPLICAS if applied.get("replicas") else running)
    if replicas != running:
        steps.append(f"replicas {running} -> {replicas}")
        spec["replicas"], old_spec["replicas"] = replicas, running
    if 1 in (replicas, running):
        # kubeadm's strategy would stop the only pod before its replacement is ready.
        spec["strategy"] = {"rollingUpdate": {"maxUnavailable": 0}}
    zones = {zone: list(servers) for zone, servers in settings.forward_zones.items()}
    record = {"replicas": settings.replicas, "resources": settings.resources, "zones": zones}
    change = AddonChange(COREDNS, live, {key: value for key, value in record.items() if value}, tuple(steps))
    return _patched(change, corefile, spec, old_spec)


def _mode(config: Document) -> str:
    return str(config.get("mode") or "iptables")


def _switch_effects(current: Document, desired: Document) -> str:
    """kube-proxy deletes the rules of the old mode when it starts, before it has read the Services."""
    old, new = _mode(current), _mode(desired)
    if old == new:
        return ""
    connections = "break" if old == "ipvs" else "usually survive"
    text = (
        "Interruption: on one node at a time, new connections to Services fail until kube-proxy has written its new "
        f"rules. Open connections to Services through that node {connections}"
    )
    if new == "nftables" and not desired.get("nodePortAddresses"):
        text += ". NodePorts then answer only on each node's primary address, unless you set nodePortAddresses"
    if old == "iptables":
        text += ". NodePorts no longer answer on localhost"
    return text


def _kube_proxy(wanted: Document, live: LiveAddon, current: Document) -> AddonChange:
    applied = mapping(live.record.get("applied"))
    # kube-proxy cannot reach the API without the kubeconfig that kubeadm names.
    defaults = {"clientConnection": {"kubeconfig": "/var/lib/kube-proxy/kubeconfig.conf"}}
    desired = merged(_reverted(current, applied, defaults), wanted)
    steps = [f"{path} {old or 'default'} -> {new or 'default'}" for path, new, old in missing_fields(wanted, current)]
    kept, running = flatten(wanted), flatten(current)
    steps += [f"{path} {running[path]} -> default" for path in flatten(applied) if path in set(running) - set(kept)]
    config = json.dumps(desired, indent=2, sort_keys=True) + "\n" if steps else live.config(KUBE_PROXY)
    delay = mapping(live.workload.get("spec")).get("minReadySeconds") or 0
    spec = {"minReadySeconds": max(delay, PROXY_READY_SECONDS)}
    change = AddonChange(KUBE_PROXY, live, wanted, tuple(steps), effects={"mode": _switch_effects(current, desired)})
    return _patched(change, config, spec, {})


def _is_too_old(kernel: str) -> bool:
    found = re.match(r"(\d+)\.(\d+)", kernel)
    return found is not None and (int(found[1]), int(found[2])) < NFTABLES_KERNEL


def _proxy_obstacle(change: AddonChange, live: LiveAddons) -> str:
    """Why kube-proxy cannot be restarted safely, or ""."""
    applied_mode = "mode" in mapping(change.live.record.get("applied"))
    old = _mode(live.proxy_config)
    new = change.applied.get("mode", "" if applied_mode else old) or "iptables"
    if {old, new} == {"iptables", "ipvs"}:
        return f"it would leave its {old} rules behind in {new} mode. Next: Switch to the nftables mode first"
    # kube-proxy checks the kernel only after it has deleted the old rules.
    outdated = [node for node, kernel in live.kernels.items() if _is_too_old(kernel)]
    if outdated and old != new == "nftables":
        needed = ".".join(map(str, NFTABLES_KERNEL))
        return f"the nftables mode needs kernel {needed} or newer. Next: Upgrade the kernel of {host_list(outdated)}"
    if change.steps and live.unready_nodes:
        nodes = host_list(live.unready_nodes)
        return NextStep(
            f"its rollout would stall on nodes that are not Ready: {nodes}. Next: Repair them, then run ",
            Playbook("site"),
            " again",
        )
    return ""


def _plan_kube_proxy(settings: CoreAddonSettings, live: LiveAddons) -> CoreAddonsPlan:
    if live.kube_proxy is None or not live.proxy_config:
        return CoreAddonsPlan()
    given = {key: value for key, value in settings.kube_proxy.items() if key not in PROXY_FIXED}
    # The running configuration also has the fields of newer releases.
    known = {*live.proxy_config, *PROXY_FIELDS}
    warnings = [
        f"kube-proxy has no field {key}. Next: Correct it in kube_control_plane_kube_proxy_config"
        for key in sorted(set(given) - known)
    ]
    change = _kube_proxy({key: given[key] for key in given if key in known}, live.kube_proxy, live.proxy_config)
    if obstacle := _proxy_obstacle(change, live):
        return CoreAddonsPlan((), (*warnings, f"kube-proxy keeps its settings, because {obstacle}"))
    return CoreAddonsPlan((change,), tuple(warnings))


def plan_core_addons(settings: CoreAddonSettings, live: LiveAddons) -> CoreAddonsPlan:
    """The changes that give the cluster these settings. A change without steps only updates the record."""
    proxy = _plan_kube_proxy(settings, live)
    changes, warnings = list(proxy.changes), list(proxy.warnings)
    if live.coredns and settings.manages_coredns:
        changes += [_coredns(settings, live.coredns)] if settings.has_coredns_settings or live.coredns.record else []
    elif settings.has_coredns_settings:
        warnings.append(
            "The CoreDNS settings do not apply, because kubeadm does not manage this cluster's DNS. "
            "Next: Remove them from the inventory"
        )
    needed = [one for one in changes if one.steps or one.applied != mapping(one.live.record.get("applied"))]
    return CoreAddonsPlan(tuple(needed), tuple(warnings))


def rollout_progress(workload: Document) -> tuple[int, int, int, bool]:
    """The wanted, updated and available pods of a Deployment or a DaemonSet, and whether its rollout is complete."""
    status, spec = mapping(workload.get("status")), mapping(workload.get("spec"))
    wanted = int(spec.get("replicas", status.get("desiredNumberScheduled", 0)))
    updated = int(status.get("updatedReplicas") or status.get("updatedNumberScheduled") or 0)
    available = int(status.get("availableReplicas") or status.get("numberAvailable") or 0)
    observed = status.get("observedGeneration", 0) >= mapping(workload.get("metadata")).get("generation", 0)
    # A Deployment's old pods count as available until they are gone.
    complete = observed and status.get("replicas", 0) <= wanted <= min(updated, available)
    return wanted, updated if observed else 0, available, bool(complete)
