# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and read the kubelet's drop-in configuration files. kubeadm never touches them, so upgrades keep them."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.kubelet_checks import node_problems
from ..common.kubelet_fields import IDENTITY
from ..common.kubelet_settings import (
    SHUTDOWN,
    Config,
    KubeletSettings,
    MachineSize,
    defaults_layer,
    merge,
    parse_settings,
    shutdown_seconds,
    with_drop_ins,
)
from ..common.paths import KUBELET_CONF
from ..errors import InputError
from .facts import parse_meminfo
from .file_specs import FileSpec
from .host import Host
from .kubeadm_files import KUBELET_CONFIG, parse_document, read_kubelet_config
from .kubelet_facts import CLUSTER_DEFAULTS, FOLDER, ROOT, drop_in_paths, read_cluster_defaults

MARK = "# Kept by quorum.kubeadm.\n"
DEFAULTS, INVENTORY = f"{FOLDER}/10-defaults.conf", f"{FOLDER}/50-inventory.conf"
# While this file exists, the kubelet's next start discards the checkpoints of its CPU and memory managers.
STALE_CHECKPOINTS = f"{ROOT}/quorum-kubeadm-stale-checkpoints"
CHECKPOINTS = (f"{ROOT}/cpu_manager_state", f"{ROOT}/memory_manager_state")
# With a static policy, the kubelet refuses to start from a checkpoint that was made with other values of these.
CHECKPOINT_FIELDS = (
    "cpuManagerPolicy", "cpuManagerPolicyOptions", "memoryManagerPolicy", "kubeReserved", "systemReserved",
    "reservedSystemCPUs", "reservedMemory",
)  # fmt: skip
UNIT_DROP_IN = "/etc/systemd/system/kubelet.service.d/30-quorum-kubeadm-config.conf"
UNIT_TEXT = f"""{MARK}[Service]
Environment="KUBELET_CONFIG_ARGS=--config={KUBELET_CONFIG} --config-dir={FOLDER}"
ExecStartPre=/bin/sh -c 'test ! -e {STALE_CHECKPOINTS} || rm -f {" ".join(CHECKPOINTS)} {STALE_CHECKPOINTS}'
"""
# The kubelet raises logind's delay in 99-kubelet.conf and reloads logind. But the last file wins, and Debian's and
# Ubuntu's unattended-upgrades-logind-maxdelay.conf would set it back to 30 s, which disables graceful shutdown.
LOGIND_FOLDER = "/etc/systemd/logind.conf.d"
LOGIND = f"{LOGIND_FOLDER}/zz-quorum-kubeadm.conf"


@dataclass(frozen=True)
class DropInPlan:
    settings: KubeletSettings = field(default_factory=KubeletSettings)
    # The content of each drop-in file, in the order in which the kubelet reads them.
    layers: Mapping[str, Config] = field(default_factory=dict)
    directories: Sequence[FileSpec] = ()
    files: Sequence[FileSpec] = ()
    absent: Sequence[str] = ()


def render(config: Mapping[str, Any]) -> str:
    """JSON is valid YAML, and needs no library on the node."""
    return MARK + json.dumps({**config, **IDENTITY}, indent=2, sort_keys=True, ensure_ascii=False) + "\n"


def _read_layers(host: Host) -> list[Config]:
    return [parse_document((host.read_text(path) or "").removeprefix(MARK)) or {} for path in drop_in_paths(host)]


def read_effective_config(host: Host) -> Config | None:
    """kubeadm's file with the drop-ins. None if that file is missing or unreadable."""
    config, layers = read_kubelet_config(host), _read_layers(host)
    return with_drop_ins(config, *layers) if config is not None and layers else config


def _file(path: str, text: str, mode: int = 0o600) -> FileSpec:
    return FileSpec(path, text.encode(), mode, str(os.geteuid()), str(os.getegid()))


def _directory(path: str, mode: int) -> FileSpec:
    return FileSpec(path, None, mode, str(os.geteuid()), str(os.getegid()))


def _invalidates_checkpoints(host: Host, layers: Sequence[Config]) -> bool:
    base = read_kubelet_config(host) or {}
    old, new = merge(base, *_read_layers(host)), merge(base, *layers)
    policies = {str(one.get(f"{kind}ManagerPolicy")).lower() for one in (old, new) for kind in ("cpu", "memory")}
    differs = any(old.get(name) != new.get(name) for name in CHECKPOINT_FIELDS)
    return differs and "static" in policies and any(map(host.exists, CHECKPOINTS))


def _layers(host: Host, settings: KubeletSettings, cluster_defaults: Sequence[str]) -> dict[str, Config]:
    machine = MachineSize(os.cpu_count() or 0, parse_meminfo(host.read_text("/proc/meminfo") or "") or 0)
    problems = node_problems(settings, machine, cluster_defaults, None)
    if problems:
        raise InputError(
            "The kubelet's settings are not valid. Nothing was changed",
            where="kubelet_config",
            found="; ".join(problem.found for problem in problems),
            next_step=problems[0].next_step,
        )
    layers = {DEFAULTS: defaults_layer(settings, machine, cluster_defaults), INVENTORY: dict(settings.config)}
    return {path: layer for path, layer in layers.items() if layer}


def _logind_seconds(settings: KubeletSettings, layers: Sequence[Config], cluster_defaults: Sequence[str]) -> int:
    """0 leaves logind alone. That includes older clusters which set a period only in kubeadm's configuration."""
    is_managed = settings.uses(SHUTDOWN, cluster_defaults) or shutdown_seconds(settings.config)
    return shutdown_seconds(merge(settings.cluster_config, *layers)) if is_managed else 0


def plan_dropins(host: Host, options: Mapping[str, Any] | None) -> DropInPlan:
    """options: host_config's `kubelet_config`. A node without settings gets no files, and needs no restart."""
    if options is None:
        return DropInPlan()
    settings = parse_settings(options)
    cluster_defaults = read_cluster_defaults(host) if host.exists(KUBELET_CONF) else options.get("cluster_defaults", [])
    layers = _layers(host, settings, cluster_defaults)
    record = MARK + "".join(f"{name}\n" for name in cluster_defaults)
    directories, files = [], [_file(CLUSTER_DEFAULTS, record)] if cluster_defaults else []
    # This comes before the drop-ins, in case the run is killed between them.
    if _invalidates_checkpoints(host, list(layers.values())):
        files.append(_file(STALE_CHECKPOINTS, MARK))
    # An empty directory stays: its modification time shows that the kubelet still runs with a removed file.
    if layers or host.exists(FOLDER):
        directories.append(_directory(FOLDER, 0o700))
        files += [*(_file(path, render(layer)) for path, layer in layers.items()), _file(UNIT_DROP_IN, UNIT_TEXT)]
    if delay := _logind_seconds(settings, list(layers.values()), cluster_defaults):
        directories.append(_directory(LOGIND_FOLDER, 0o755))
        files.append(_file(LOGIND, f"{MARK}[Login]\nInhibitDelayMaxSec={delay}\n", 0o644))
    written = {spec.path for spec in files}
    absent = [path for path in (*drop_in_paths(host), CLUSTER_DEFAULTS, UNIT_DROP_IN, LOGIND) if path not in written]
    return DropInPlan(settings, layers, directories, files, absent)
