# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the kubelet settings that preflight checks, including their quantities."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Mapping
from typing import Any

from .input_types import as_dict
from .kubelet_fields import EVICTION
from .unchecked import number
from .validators import CHECK_NAME, NotAllowedError, text, truth, whole

PERCENT = re.compile(r"(\d{1,3}(?:\.\d{1,3})?)%", re.ASCII)
QUANTITY = re.compile(r"(\d{1,15})(Ki|Mi|Gi|Ti|k|M|G|T)?", re.ASCII)
UNITS = {"": 1, "k": 10**3, "M": 10**6, "G": 10**9, "T": 10**12, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40}
KUBELET_DEFAULTS: dict[str, Any] = {
    "evictionHard": {"nodefs.available": "10%", "imagefs.available": "15%"},
    "imageGCHighThresholdPercent": 85,
    "failSwapOn": True,
    "failCgroupV1": True,
    "resolvConf": "",
    "address": "",
    "maxPods": 110,
}
MAX_PODS_FLAG = re.compile(r"--max[-_]pods[= ](\d+)", re.ASCII)


def amount(value: Any, total: int) -> int:
    """Parse an eviction threshold such as 1Gi, 500M or 10% to bytes."""
    found = PERCENT.fullmatch(str(value))
    if found:
        return int(total * float(found.group(1)) / 100)
    found = QUANTITY.fullmatch(str(value))
    if not found:
        raise NotAllowedError("an amount like 1Gi or 10%")
    return int(found.group(1)) * UNITS[found.group(2) or ""]


def hard_thresholds(config: Mapping[str, Any]) -> dict[str, str]:
    """The eviction thresholds of a kubelet that runs with this configuration, by signal."""
    given = config.get("evictionHard")
    if not isinstance(given, Mapping):
        return dict(EVICTION)
    defaults = EVICTION if config.get("mergeDefaultEvictionSettings") is True else {}
    return {**defaults, **{str(signal): str(value) for signal, value in given.items()}}


def thresholds(value: Any) -> dict[str, str]:
    """Eviction thresholds by signal."""
    if not isinstance(value, Mapping):
        raise NotAllowedError("a mapping like {nodefs.available: 10%}")
    for key, entry in value.items():
        text(CHECK_NAME, "names of eviction signals")(key)
        amount(entry, 1)
    return {str(key): str(entry) for key, entry in value.items()}


def kubelet_config(value: Any) -> dict[str, Any]:
    """The fields of a KubeletConfiguration that preflight checks. Missing ones have the kubelet's defaults."""
    if not isinstance(value, Mapping):
        raise NotAllowedError("a mapping of KubeletConfiguration's fields")
    config = {**KUBELET_DEFAULTS, **{key: value[key] for key in KUBELET_DEFAULTS if key in value}}
    return {
        "evictionHard": thresholds(config["evictionHard"]),
        "imageGCHighThresholdPercent": whole(1, 100)(config["imageGCHighThresholdPercent"]),
        "failSwapOn": truth(config["failSwapOn"]),
        "failCgroupV1": truth(config["failCgroupV1"]),
        "resolvConf": str(config["resolvConf"] or ""),
        "address": str(config["address"] or ""),
        # The kubelet reads 0 as its default. The checks of its fields report a value that is not a number.
        "maxPods": number(config["maxPods"]) or KUBELET_DEFAULTS["maxPods"],
    }


def node_config(value: Any, extra_args: Any = None) -> dict[str, Any]:
    """Those of the same fields that one node sets. Invalid ones are left to the checks of kubelet_config."""
    found = {}
    for key in KUBELET_DEFAULTS:
        with contextlib.suppress(KeyError, ValueError):
            found[key] = kubelet_config({key: as_dict(value)[key]})[key]
    for flag in MAX_PODS_FLAG.finditer(str(extra_args)):
        found["maxPods"] = int(flag.group(1))
    return found
