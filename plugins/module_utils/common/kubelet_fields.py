# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fields of a KubeletConfiguration (kubelet.config.k8s.io/v1beta1), and the values that each one accepts. Pure.

The kubelet ignores a field that it does not know, and does not start if a value has the wrong type.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from .findings import FATAL, WARNING, Finding
from .times import duration_seconds

IDENTITY = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration"}
NUMBER = r"(?:\d+\.?\d*|\.\d+)"
FACTORS = {
    "": 1.0, "n": 1e-9, "u": 1e-6, "m": 1e-3,
    **{unit: 1000.0**power for power, unit in enumerate("kMGTPE", 1)},
    **{f"{unit}i": 1024.0**power for power, unit in enumerate("KMGTPE", 1)},
}  # fmt: skip
QUANTITY_PARTS = re.compile(rf"({NUMBER}(?:[eE][-+]?\d{{1,2}})?)({'|'.join(FACTORS)})", re.ASCII)
PERCENTAGE = re.compile(rf"({NUMBER})%", re.ASCII)


def quantity(text: Any) -> float | None:
    """Parse a Kubernetes quantity such as 500m or 1.5Gi."""
    found = QUANTITY_PARTS.fullmatch(text) if isinstance(text, str) else None
    return float(found[1]) * FACTORS[found[2]] if found else None


def percentage(text: Any) -> float | None:
    found = PERCENTAGE.fullmatch(text) if isinstance(text, str) else None
    return float(found[1]) if found and float(found[1]) <= 100 else None


@dataclass(frozen=True)
class Scalar:
    expected: str
    accepts: Callable[[Any], bool]


@dataclass(frozen=True)
class MapOf:
    """A mapping with arbitrary keys."""

    values: Any


def field_finding(found: str, next_step: str, *, is_ignored: bool = False) -> Finding:
    """It is only a warning if the kubelet would start, and ignore the field."""
    return Finding("", "kubelet", WARNING if is_ignored else FATAL, found, next_step)


def _whole(least: int, most: int = 2**31 - 1) -> Scalar:
    limits = f"from {least} to {most}" if most < 2**31 - 1 else f"of at least {least}"
    return Scalar(
        f"a whole number {limits}, without quotes",
        lambda value: isinstance(value, int) and not isinstance(value, bool) and least <= value <= most,
    )


def _choice(*values: str) -> Scalar:
    return Scalar(f"one of {', '.join(values)}", lambda value: value in ("", *values))


TEXT = Scalar("a string, in quotes if it looks like a number or a boolean", lambda value: isinstance(value, str))
TEXTS = [TEXT]
BOOLEAN = Scalar("true or false, without quotes", lambda value: isinstance(value, bool))
COUNT, LARGE, PORT = _whole(0), _whole(-1, 2**63 - 1), _whole(0, 65535)
DURATION = Scalar("a duration such as 30s or 1m30s", lambda value: duration_seconds(value) is not None)
QUANTITY = Scalar('a quantity such as 500m, 2Gi or "1", as a string', lambda value: quantity(value) is not None)
THRESHOLD = Scalar(
    "an amount such as 500Mi or 10%, as a string", lambda value: (quantity(value), percentage(value)) != (None, None)
)
ANYTHING = Scalar("any value", lambda _value: True)
RESOURCES = dict.fromkeys(("cpu", "memory", "ephemeral-storage", "pid"), QUANTITY)
SIGNALS = (
    "memory.available", "allocatableMemory.available", "pid.available",
    *(f"{disk}.{what}" for disk in ("nodefs", "imagefs", "containerfs") for what in ("available", "inodesFree")),
)  # fmt: skip
LOG_OUTPUT = {"splitStream": BOOLEAN, "infoBufferSize": ANYTHING}
# A dict is an object with these fields, and a list has elements of this shape.
FIELDS: dict[str, Any] = {
    **{name: _choice(value) for name, value in IDENTITY.items()},
    **dict.fromkeys((
        "address", "cgroupRoot", "clientCertificateKeyAlgorithm", "clusterDomain", "containerRuntimeEndpoint",
        "contentType", "healthzBindAddress", "imageServiceEndpoint", "kubeReservedCgroup", "kubeletCgroups", "podCIDR",
        "podLogsDir", "providerID", "reservedSystemCPUs", "resolvConf", "serverCertificateKeyAlgorithm",
        "showHiddenMetricsForVersion", "staticPodPath", "staticPodURL", "systemCgroups", "systemReservedCgroup",
        "tlsCertFile", "tlsPrivateKeyFile", "volumePluginDir",
    ), TEXT),
    **dict.fromkeys((
        "cgroupsPerQOS", "cpuCFSQuota", "enableContentionProfiling", "enableControllerAttachDetach",
        "enableDebugFlagsHandler", "enableDebuggingHandlers", "enableProfilingHandler", "enableServer",
        "enableSystemLogHandler", "enableSystemLogQuery", "failCgroupV1", "failSwapOn", "kernelMemcgNotification",
        "localStorageCapacityIsolation", "makeIPTablesUtilChains", "mergeDefaultEvictionSettings",
        "protectKernelDefaults", "registerNode", "rotateCertificates", "runOnce", "seccompDefault",
        "serializeImagePulls", "serverTLSBootstrap", "singleProcessOOMKill",
    ), BOOLEAN),
    **dict.fromkeys((
        "containerLogMonitorInterval", "cpuCFSQuotaPeriod", "cpuManagerReconcilePeriod",
        "evictionPressureTransitionPeriod", "fileCheckFrequency", "httpCheckFrequency", "imageMaximumGCAge",
        "imageMinimumGCAge", "nodeStatusReportFrequency", "nodeStatusUpdateFrequency", "runtimeRequestTimeout",
        "shutdownGracePeriod", "shutdownGracePeriodCriticalPods", "streamingConnectionIdleTimeout", "syncFrequency",
        "volumeStatsAggPeriod",
    ), DURATION),
    **dict.fromkeys((
        "eventBurst", "eventRecordQPS", "kubeAPIBurst", "kubeAPIQPS", "maxPods", "nodeLeaseDurationSeconds",
        "podsPerCore", "registryBurst", "registryPullQPS",
    ), COUNT),
    **dict.fromkeys(("healthzPort", "port", "readOnlyPort"), PORT),
    **dict.fromkeys(("imageGCHighThresholdPercent", "imageGCLowThresholdPercent"), _whole(0, 100)),
    **dict.fromkeys(("iptablesDropBit", "iptablesMasqueradeBit"), _whole(0, 31)),
    **dict.fromkeys(("containerLogMaxWorkers", "maxParallelImagePulls"), _whole(1)),
    **dict.fromkeys(("evictionMaxPodGracePeriod", "nodeStatusMaxImages"), _whole(-1)),
    **dict.fromkeys(("kubeReserved", "systemReserved"), RESOURCES),
    **dict.fromkeys(("evictionHard", "evictionMinimumReclaim", "evictionSoft"), dict.fromkeys(SIGNALS, THRESHOLD)),
    **dict.fromkeys(
        ("allowedUnsafeSysctls", "clusterDNS", "preloadedImagesVerificationAllowlist", "tlsCipherSuites"), TEXTS
    ),
    **dict.fromkeys(
        ("cpuManagerPolicyOptions", "defaultPodSysctls", "qosReserved", "topologyManagerPolicyOptions"), MapOf(TEXT)
    ),
    "authentication": {
        "anonymous": {"enabled": BOOLEAN},
        "webhook": {"enabled": BOOLEAN, "cacheTTL": DURATION},
        "x509": {"clientCAFile": TEXT},
    },
    "authorization": {
        "mode": _choice("AlwaysAllow", "Webhook"),
        "webhook": {"cacheAuthorizedTTL": DURATION, "cacheUnauthorizedTTL": DURATION},
    },
    "cgroupDriver": _choice("systemd", "cgroupfs"),
    "configMapAndSecretChangeDetectionStrategy": _choice("Get", "Cache", "Watch"),
    "containerLogMaxFiles": _whole(2),
    "containerLogMaxSize": QUANTITY,
    "cpuManagerPolicy": _choice("none", "static"),
    "crashLoopBackOff": {"maxContainerRestartPeriod": DURATION},
    "enforceNodeAllocatable": [
        _choice(
            "none", "pods", "system-reserved", "system-reserved-compressible", "kube-reserved",
            "kube-reserved-compressible",
        )
    ],
    "evictionSoftGracePeriod": dict.fromkeys(SIGNALS, DURATION),
    "featureGates": MapOf(BOOLEAN),
    "hairpinMode": _choice("promiscuous-bridge", "hairpin-veth", "none"),
    "imagePullCredentialsVerificationPolicy": _choice(
        "NeverVerify", "NeverVerifyPreloadedImages", "NeverVerifyAllowlistedImages", "AlwaysVerify"
    ),
    "logging": {
        "flushFrequency": ANYTHING,
        "format": _choice("text", "json"),
        "options": {"json": LOG_OUTPUT, "text": LOG_OUTPUT},
        "verbosity": COUNT,
        "vmodule": [{"filePattern": TEXT, "verbosity": COUNT}],
    },
    "maxOpenFiles": _whole(0, 2**63 - 1),
    "memoryManagerPolicy": _choice("None", "Static"),
    "memoryReservationPolicy": _choice("None", "TieredReservation"),
    "memorySwap": {"swapBehavior": _choice("NoSwap", "LimitedSwap")},
    "memoryThrottlingFactor": Scalar(
        "a number above 0, up to 1",
        lambda value: isinstance(value, (int, float)) and not isinstance(value, bool) and 0 < value <= 1,
    ),
    "oomScoreAdj": _whole(-1000, 1000),
    "podPidsLimit": LARGE,
    "registerWithTaints": [{"key": TEXT, "value": TEXT, "effect": TEXT}],
    "reservedMemory": [{"numaNode": COUNT, "limits": MapOf(ANYTHING)}],
    "shutdownGracePeriodByPodPriority": [{"priority": _whole(-(2**31)), "shutdownGracePeriodSeconds": COUNT}],
    # The headers may contain credentials, so no message may show them.
    "staticPodURLHeader": ANYTHING,
    "tlsCurvePreferences": [COUNT],
    "tlsMinVersion": _choice("VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"),
    "topologyManagerPolicy": _choice("none", "best-effort", "restricted", "single-numa-node"),
    "topologyManagerScope": _choice("container", "pod"),
    "tracing": {"endpoint": TEXT, "samplingRatePerMillion": _whole(0, 1_000_000)},
    "userNamespaces": {"idsPerPod": LARGE},
}  # fmt: skip
# The minor version that added a field, if it is newer than the oldest supported one.
SINCE = {
    "imagePullCredentialsVerificationPolicy": (1, 33),
    "mergeDefaultEvictionSettings": (1, 33),
    "preloadedImagesVerificationAllowlist": (1, 33),
    "userNamespaces": (1, 33),
    "memoryReservationPolicy": (1, 36),
    "tlsCurvePreferences": (1, 36),
    "defaultPodSysctls": (1, 37),
    "clientCertificateKeyAlgorithm": (1, 38),
    "serverCertificateKeyAlgorithm": (1, 38),
}


def _wrong(path: str, value: Any, expected: str) -> Finding:
    shown = repr(value)[:60] if isinstance(value, (str, int, float)) else "empty" if value is None else "not valid"
    return field_finding(f"{path} is {shown}", f"Set it to {expected}")


def _unknown(path: str, name: str, known: Mapping[str, Any]) -> Finding:
    by_spelling = {field.lower(): field for field in known}
    similar = difflib.get_close_matches(name.lower(), by_spelling, 1, 0.7)
    step = f"Did you mean {by_spelling[similar[0]]}?" if similar else "Remove it, or correct its name"
    # The kubelet does not start with an unknown resource or eviction signal.
    is_ignored = tuple(known) not in (tuple(RESOURCES), SIGNALS)
    return field_finding(f"{path} has {name[:60]}, which the kubelet does not know", step, is_ignored=is_ignored)


def _mapping_problems(path: str, value: Mapping[Any, Any], shape: Any) -> Iterator[Finding]:
    for name, entry in value.items():
        inner = shape.values if isinstance(shape, MapOf) else shape.get(name)
        if inner is None:
            yield _unknown(path, str(name), shape)
        # A null removes the value of a lower layer.
        elif entry is not None:
            yield from _problems(f"{path}.{name}", entry, inner)


def _problems(path: str, value: Any, shape: Any) -> Iterator[Finding]:
    if isinstance(shape, Scalar):
        yield from () if shape.accepts(value) else (_wrong(path, value, shape.expected),)
    elif isinstance(shape, list) and isinstance(value, (list, tuple)):
        for number, entry in enumerate(value):
            yield from _problems(f"{path}[{number}]", entry, shape[0])
    elif not isinstance(shape, list) and isinstance(value, Mapping):
        yield from _mapping_problems(path, value, shape)
    else:
        yield _wrong(path, value, "a list" if isinstance(shape, list) else "a mapping")


def field_problems(variable: str, config: Mapping[str, Any], minor: tuple[int, int] | None) -> Iterator[Finding]:
    """Check each field separately. minor: the kubelet's major and minor version, if it is known."""
    yield from _problems(variable, config, FIELDS)
    for name, (major, since) in SINCE.items():
        if name in config and minor and minor < (major, since):
            found = f"{variable} has {name}, which the kubelet ignores before Kubernetes {major}.{since}"
            yield field_finding(found, "Remove it until the cluster is upgraded", is_ignored=True)


# The kubelet's defaults. They apply if evictionHard is not set, or if the configuration merges both.
EVICTION = {
    "memory.available": "100Mi",
    "nodefs.available": "10%",
    "nodefs.inodesFree": "5%",
    "imagefs.available": "15%",
    "imagefs.inodesFree": "5%",
}
