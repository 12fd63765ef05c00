# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the settings that a node's kubelet would reject or ignore, or that would cut it off from the cluster. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from .findings import FATAL, Finding
from .kubelet_fields import FIELDS, field_finding, field_problems, percentage, quantity
from .kubelet_settings import (
    RESERVED_BY,
    SHUTDOWN_BY_PRIORITY,
    KubeletSettings,
    MachineSize,
    defaults_layer,
    with_drop_ins,
)
from .next_steps import OR, NextStep, SetVariable
from .times import duration_seconds

NODE, CLUSTER = "kubelet_config", "kube_control_plane_kubelet_config"
MIB = 2**20
# Fields that one node must not change, and what to do instead.
CLUSTER_OWNED = {
    **dict.fromkeys(
        ("authentication", "authorization", "clusterDNS", "rotateCertificates", "staticPodURLHeader"),
        f"Set it for all nodes in {CLUSTER}",
    ),
    **dict.fromkeys(
        (
            "cgroupDriver", "containerRuntimeEndpoint", "enableServer", "healthzBindAddress", "healthzPort", "port",
            "registerNode", "runOnce", "staticPodPath",
        ),
        "Remove it: kubeadm and the playbooks depend on its value",
    ),
    "clusterDomain": NextStep(SetVariable("kube_dns_domain"), " instead"),
    "podCIDR": NextStep(SetVariable("kube_pod_cidr"), " instead"),
    "registerWithTaints": NextStep(SetVariable("kube_node_taints"), " instead"),
    "serverTLSBootstrap": NextStep(SetVariable("kube_kubelet_serving_certificates"), " instead"),
}  # fmt: skip
# All other flags have the name of their field.
FLAG_NAMES = {
    "eventRecordQPS": "event-qps",
    "imageGCHighThresholdPercent": "image-gc-high-threshold",
    "imageGCLowThresholdPercent": "image-gc-low-threshold",
    "imageMinimumGCAge": "minimum-image-ttl-duration",
    "podPidsLimit": "pod-max-pids",
    "registryPullQPS": "registry-qps",
    "reservedSystemCPUs": "reserved-cpus",
}


def overriding_flag(name: str, settings: KubeletSettings) -> str:
    """The flag that overrides this field, or "". Feature gates are merged instead."""
    spelling = FLAG_NAMES.get(name, name).replace("-", "").lower()
    return next((flag for flag in settings.flags - {"feature-gates"} if flag.replace("-", "") == spelling), "")


def _ownership(settings: KubeletSettings) -> Iterator[Finding]:
    for name, value in settings.config.items():
        flag = overriding_flag(str(name), settings)
        if name in CLUSTER_OWNED:
            yield field_finding(f"{NODE} has {name}, which belongs to the whole cluster", CLUSTER_OWNED[name])
        elif value is None:
            yield field_finding(f"{NODE}.{name} is empty", "Give it a value, or remove it")
        elif flag:
            yield field_finding(f"--{flag} in kubelet_extra_args would override {NODE}.{name}", "Remove one of them")
    if "mergeDefaultEvictionSettings" in settings.config:
        found = f"the kubelet would ignore {NODE}.mergeDefaultEvictionSettings"
        yield field_finding(found, "Remove it: evictionHard is always merged with the cluster's thresholds")


def _images(config: Mapping[str, Any]) -> Iterator[Finding]:
    low, high = config.get("imageGCLowThresholdPercent", 80), config.get("imageGCHighThresholdPercent", 85)
    if low >= high:
        found = f"imageGCLowThresholdPercent ({low}) is not below imageGCHighThresholdPercent ({high})"
        yield field_finding(found, f"Set imageGCLowThresholdPercent to less than {high}")
    if config.get("maxParallelImagePulls", 1) > 1 and config["serializeImagePulls"]:
        yield field_finding(
            "maxParallelImagePulls is above 1, but pulls are serialized", "Set serializeImagePulls: false"
        )
    oldest, youngest = (
        duration_seconds(config.get("imageMaximumGCAge")),
        duration_seconds(config.get("imageMinimumGCAge")) or 120,
    )
    if oldest and oldest <= youngest:
        yield field_finding("imageMaximumGCAge is not above imageMinimumGCAge", f"Set it to more than {youngest:.0f}s")


def _shutdown(config: Mapping[str, Any]) -> Iterator[Finding]:
    total, critical = (duration_seconds(config.get(f"shutdownGracePeriod{part}")) or 0 for part in ("", "CriticalPods"))
    if critical > total:
        found = "shutdownGracePeriodCriticalPods is longer than shutdownGracePeriod, which includes it"
        yield field_finding(found, f"Set shutdownGracePeriod to at least {critical:.0f}s")
    if total and config.get(SHUTDOWN_BY_PRIORITY):
        yield field_finding(f"both shutdownGracePeriod and {SHUTDOWN_BY_PRIORITY} are set", "Remove one of them")


def _requirements(config: Mapping[str, Any]) -> Iterator[Finding]:
    for signal in sorted(config.get("evictionSoft", {}).keys() - config.get("evictionSoftGracePeriod", {}).keys()):
        yield field_finding(f"evictionSoft has no grace period for {signal}", "Add it to evictionSoftGracePeriod")
    for kind in ("system", "kube"):
        is_enforced = any(one.startswith(f"{kind}-reserved") for one in config.get("enforceNodeAllocatable", ()))
        if is_enforced and not config.get(f"{kind}ReservedCgroup"):
            found = f"enforceNodeAllocatable has {kind}-reserved, but no cgroup is named for it"
            yield field_finding(found, f"Set {kind}ReservedCgroup")
    if config.get("memoryManagerPolicy") == "Static" and not config.get(RESERVED_BY["memory"]):
        yield field_finding("memoryManagerPolicy is Static, but reservedMemory is not set", "Set reservedMemory")
    if config.get("cpuManagerPolicy") == "static" and not (config.get(RESERVED_BY["cpu"]) or _reserved(config, "cpu")):
        step = NextStep(
            SetVariable("kubelet_reserve_resources", True).saying("Set kubelet_reserve_resources: true"),
            OR,
            ", or use reservedSystemCPUs, kubeReserved or systemReserved",
        )
        yield field_finding("cpuManagerPolicy is static, but no CPU is reserved", step)


def _reserved(config: Mapping[str, Any], resource: str) -> float:
    return sum(quantity(config.get(name, {}).get(resource)) or 0 for name in ("kubeReserved", "systemReserved"))


def _capacity(config: Mapping[str, Any], machine: MachineSize) -> Iterator[Finding]:
    step = "Lower kubeReserved or systemReserved for this host"
    threshold = config.get("evictionHard", {}).get("memory.available")
    eviction = (quantity(threshold) or 0) / MIB + (percentage(threshold) or 0) * machine.memory_mib / 100
    memory = _reserved(config, "memory") / MIB + eviction
    if 0 < machine.memory_mib <= memory:
        found = f"reservations and evictionHard take {memory:.0f} MiB, but the machine has {machine.memory_mib} MiB"
        yield field_finding(found, step)
    cpus = 0 if config.get(RESERVED_BY["cpu"]) else _reserved(config, "cpu")
    if 0 < machine.cpus < cpus:
        yield field_finding(f"{cpus:g} CPUs are reserved, but the machine has {machine.cpus}", step)


def _combined(settings: KubeletSettings, machine: MachineSize, cluster_defaults: Collection[str]) -> Iterator[Finding]:
    defaults = defaults_layer(settings, machine, cluster_defaults)
    if (defaults or settings.config) and "config-dir" in settings.flags:
        found = f"--config-dir in kubelet_extra_args would hide {NODE}, the reservations and graceful shutdown"
        yield field_finding(found, SetVariable(NODE).saying(f"Remove the flag, and move the settings to {NODE}"))
    config = with_drop_ins(settings.cluster_config, defaults, settings.config)
    problems = [*_images(config), *_requirements(config), *_shutdown(config), *_capacity(config, machine)]
    # A flag overrides its field, and may have a value that solves the problem.
    by_flag = [name for name in FIELDS if overriding_flag(name, settings)] if problems else []
    yield from (one for one in problems if not any(name in f"{one.found} {one.next_step}" for name in by_flag))


def cluster_problems(config: Mapping[str, Any], minor: tuple[int, int] | None) -> list[Finding]:
    """Check the fields that all nodes share."""
    return list(field_problems(CLUSTER, config, minor))


def node_problems(
    settings: KubeletSettings, machine: MachineSize, cluster_defaults: Collection[str], minor: tuple[int, int] | None
) -> list[Finding]:
    """Check the node's own fields and then, if all layers are valid, their combination."""
    problems = [*field_problems(NODE, settings.config, minor), *_ownership(settings)]
    if problems or any(problem.level == FATAL for problem in cluster_problems(settings.cluster_config, minor)):
        return [replace(problem, level=FATAL) for problem in problems]
    return list(_combined(settings, machine, cluster_defaults))
