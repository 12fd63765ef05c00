# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive one node's KubeletConfiguration from its layers: the cluster's, the collection's defaults, and its own. Pure.

kubeadm distributes the first layer. The others are drop-in files, which the kubelet merges into it.
"""

from __future__ import annotations

import math
import shlex
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..errors import InputError
from .input_types import as_bool, as_dict, as_list
from .kubelet_fields import EVICTION
from .times import duration_seconds
from .unchecked import number

Config = dict[str, Any]
RESERVATIONS, SHUTDOWN = "reserve_resources", "graceful_shutdown"
# The defaults of a new cluster. Its nodes record these names, so a new entry never reaches an older cluster.
NEW_CLUSTER_DEFAULTS = (RESERVATIONS, SHUTDOWN)
# Each role variable is `kubelet_` and one of these.
OPTIONS = ("config", "cluster_config", "extra_args", *NEW_CLUSTER_DEFAULTS)
# Ordinary pods get the 30 s that they have by default. Critical pods stop after them.
SHUTDOWN_CONFIG = {"shutdownGracePeriod": "45s", "shutdownGracePeriodCriticalPods": "15s"}
SHUTDOWN_BY_PRIORITY = "shutdownGracePeriodByPodPriority"
# The size of each tier, in GiB or cores, and the share of it that is reserved.
MEMORY_TIERS = ((4, 0.25), (4, 0.20), (8, 0.10), (112, 0.06), (math.inf, 0.02))
CPU_TIERS = ((1, 0.06), (1, 0.01), (2, 0.005), (math.inf, 0.0025))
MEMORY_STEP_MIB = 64
# These fields also decide how much of a resource is reserved.
RESERVED_BY = {"cpu": "reservedSystemCPUs", "memory": "reservedMemory"}
RESERVED_FLAGS = ("kube-reserved", "system-reserved", "reserved-cpus", "reserved-memory")


@dataclass(frozen=True)
class MachineSize:
    """0 means unknown."""

    cpus: int = 0
    memory_mib: int = 0


@dataclass(frozen=True)
class KubeletSettings:
    """One node's inputs."""

    config: Mapping[str, Any] = field(default_factory=dict)
    cluster_config: Mapping[str, Any] = field(default_factory=dict)
    extra_args: Sequence[str] = ()
    # The defaults that the inventory turns on or off. The others follow the cluster.
    chosen: Mapping[str, bool] = field(default_factory=dict)

    @property
    def flags(self) -> frozenset[str]:
        """The names of the command-line flags, without their dashes."""
        names = (word.partition("=")[0] for word in self.extra_args if word.startswith("-"))
        return frozenset(name.lstrip("-").replace("_", "-") for name in names)

    @property
    def given(self) -> Config:
        """The inventory's settings for the cluster and for this node."""
        return merge(self.cluster_config, self.config)

    def uses(self, name: str, cluster_defaults: Collection[str]) -> bool:
        """A node whose flags name another drop-in directory would not read the defaults."""
        return self.chosen.get(name, name in cluster_defaults and "config-dir" not in self.flags)


def merge(*layers: Mapping[str, Any]) -> Config:
    """Merge as the kubelet does (RFC 7386): mappings by key, lists as a whole, and null removes a value."""
    merged: Config = {}
    for name, value in (item for layer in layers for item in layer.items()):
        if value is None:
            merged.pop(name, None)
        elif isinstance(value, Mapping):
            merged[name] = merge(merged[name] if isinstance(merged.get(name), Mapping) else {}, value)
        else:
            merged[name] = value
    return merged


def with_drop_ins(config: Mapping[str, Any], *drop_ins: Mapping[str, Any]) -> Config:
    """The kubelet derives some defaults from its main file before it reads the drop-ins, which cannot undo that."""
    loaded = merge(config)
    thresholds = loaded.get("evictionHard")
    if loaded.pop("mergeDefaultEvictionSettings", False) is True or thresholds is None:
        loaded = merge({"evictionHard": EVICTION}, loaded)
    loaded.setdefault("serializeImagePulls", (number(loaded.get("maxParallelImagePulls")) or 1) <= 1)
    if not duration_seconds(loaded.get("nodeStatusReportFrequency")):
        update = loaded.get("nodeStatusUpdateFrequency")
        loaded["nodeStatusReportFrequency"] = update if duration_seconds(update) else "5m0s"
    return merge(loaded, *drop_ins)


def parse_flags(value: Any) -> list[str]:
    """The words that systemd makes of kubelet_extra_args. The kubelet exits if one is neither a flag nor its value."""
    entries = as_list(value)
    step = 'Write a list of flags: ["--system-reserved=cpu=1,memory=1Gi"]'
    if not all(isinstance(entry, (str, int)) and "\n" not in str(entry) for entry in entries):
        raise InputError("An entry of kubelet_extra_args is not one line of text", next_step=step)
    try:
        words = shlex.split(" ".join(map(str, entries)))
    except ValueError as exc:
        raise InputError("A quote in kubelet_extra_args is not closed", next_step=step) from exc
    for before, word in zip(["", *words], words):
        if not word.startswith("-") and ("=" in before or not before.startswith("-")):
            raise InputError("The kubelet accepts only flags", found=repr(word.partition("=")[0][:30]), next_step=step)
    return words


def parse_choice(name: str, value: Any) -> bool | None:
    """None for `auto`."""
    try:
        return None if value == "auto" else as_bool(value)
    except ValueError as exc:
        step = "Set it to true, false or auto"
        raise InputError(f"kubelet_{name} is not valid", found=repr(value)[:40], next_step=step) from exc


def parse_settings(raw: Mapping[str, Any]) -> KubeletSettings:
    """raw: values by the names in OPTIONS."""
    choices = {name: parse_choice(name, raw.get(name, "auto")) for name in NEW_CLUSTER_DEFAULTS}
    return KubeletSettings(
        config=as_dict(raw.get("config")),
        cluster_config=merge(as_dict(raw.get("cluster_config"))),
        extra_args=parse_flags(raw.get("extra_args")),
        chosen={name: choice for name, choice in choices.items() if choice is not None},
    )


def _share(total: float, tiers: Sequence[tuple[float, float]]) -> float:
    reserved = 0.0
    for size, share in tiers:
        reserved += min(total, size) * share
        total = max(total - size, 0)
    return reserved


def reservations(machine: MachineSize) -> dict[str, str]:
    """Memory is rounded, because the size that Linux reports changes slightly with each kernel update."""
    memory = _share(math.ceil(machine.memory_mib / 1024), MEMORY_TIERS) * 1024
    amounts = {
        "cpu": (round(_share(machine.cpus, CPU_TIERS) * 1000), "m"),
        "memory": (round(memory / MEMORY_STEP_MIB) * MEMORY_STEP_MIB, "Mi"),
    }
    return {name: f"{number}{unit}" for name, (number, unit) in amounts.items() if number}


def _is_reserved(resource: str, given: Mapping[str, Any]) -> bool:
    amounts = [given.get(name) for name in ("kubeReserved", "systemReserved")]
    return bool(given.get(RESERVED_BY[resource])) or any(
        isinstance(one, Mapping) and resource in one for one in amounts
    )


def defaults_layer(settings: KubeletSettings, machine: MachineSize, cluster_defaults: Collection[str]) -> Config:
    """The collection's defaults. They leave out whatever the inventory sets, because they override kubeadm's file."""
    layer: Config = {}
    given = settings.given
    if settings.uses(RESERVATIONS, cluster_defaults) and settings.flags.isdisjoint(RESERVED_FLAGS):
        reserved = {name: amount for name, amount in reservations(machine).items() if not _is_reserved(name, given)}
        layer |= {"kubeReserved": reserved} if reserved else {}
    if settings.uses(SHUTDOWN, cluster_defaults) and given.keys().isdisjoint({*SHUTDOWN_CONFIG, SHUTDOWN_BY_PRIORITY}):
        layer |= SHUTDOWN_CONFIG
    return layer


def shutdown_seconds(config: Mapping[str, Any]) -> int:
    """How long the kubelet delays a shutdown. config has valid fields."""
    by_priority = sum(entry.get("shutdownGracePeriodSeconds") or 0 for entry in config.get(SHUTDOWN_BY_PRIORITY) or ())
    return int(by_priority or math.ceil(duration_seconds(config.get("shutdownGracePeriod")) or 0))
