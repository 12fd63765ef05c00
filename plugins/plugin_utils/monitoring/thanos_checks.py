# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the Thanos settings of a monitor before anything changes."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    Manual,
    NextStep,
    SetVariable,
    UnsetVariable,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import thanos_settings as settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.thanos import RELEASE

ENABLED, FILE = "kube_monitor_thanos", "kube_monitor_thanos_file"
# The machine field of an ELF header.
MACHINES = {"x86_64": b"\x3e\x00", "aarch64": b"\xb7\x00"}
# Returns a host's variable.
Value = Callable[[str, str], Any]


def check_thanos(host: str, monitors: Sequence[str], value: Value, machine: str) -> Iterator[Finding]:
    """machine: the host's architecture as uname prints it, or "" if the host does not respond."""
    if not value(host, ENABLED):
        return
    try:
        _check_host(host, value, machine)
        _check_agreement(host, [name for name in monitors if value(name, "kube_monitor_server")], value)
    except InputError as exc:
        yield fatal(host, "monitoring", ": ".join(filter(None, (exc.what, exc.where, exc.found))), exc.next_step)


def _check_host(host: str, value: Value, machine: str) -> None:
    if not value(host, "kube_monitor_server"):
        step: str = NextStep(
            SetVariable(ENABLED, False).saying(f"Set {ENABLED}: false"),
            " for this host, and add a sidecar to your own Prometheus",
        )
        raise InputError(
            f"{ENABLED} needs the collection's Prometheus, but kube_monitor_server is false", next_step=step
        )
    settings.bucket_config(value(host, settings.S3))
    settings.parse_retention(value(host, settings.RETENTION))
    settings.check_local_retention(value(host, "kube_monitor_retention"))
    if machine and machine not in MACHINES:
        raise InputError(
            "Thanos is supported only on x86_64 and aarch64",
            found=machine,
            next_step=UnsetVariable(ENABLED).saying(f"Unset {ENABLED}"),
        )
    if value(host, FILE):
        _check_binary(value(host, FILE), machine)
    elif value(host, "kube_source") == "bundle" and not value(host, "kube_source_files"):
        step = NextStep(
            Manual(f"Unpack the archive from {RELEASE} on the Ansible host"),
            ", and ",
            SetVariable(FILE).saying(f"set {FILE} to the binary"),
        )
        raise InputError("kube_source is bundle, but bundles do not contain Thanos", next_step=step)


def _check_binary(given: str, machine: str) -> None:
    path, step = (
        os.path.expanduser(given),
        NextStep(SetVariable(FILE), " to the absolute path of the unpacked thanos binary"),
    )
    if not os.path.isabs(path):
        raise InputError(f"{FILE} is a relative path", where=given, next_step=step)
    try:
        with open(path, "rb") as stream:
            header = stream.read(20)
    except OSError as exc:
        raise InputError(f"{FILE} cannot be read", where=path, found=exc.strerror or "", next_step=step) from None
    if not header.startswith(b"\x7fELF") or (machine and header[18:] != MACHINES[machine]):
        raise InputError(f"{FILE} is not a Linux binary for {machine or 'this host'}", where=path, next_step=step)


def _shared(host: str, value: Value) -> dict[str, Any]:
    """The compactor can run on any monitor, so all of them need the same bucket and retention."""
    s3 = value(host, settings.S3)
    return {
        ENABLED: value(host, ENABLED),
        settings.S3: [s3.get(name) or "" for name in ("bucket", "path")],
        settings.RETENTION: value(host, settings.RETENTION),
    }


def _check_agreement(host: str, servers: Sequence[str], value: Value) -> None:
    own = _shared(host, value)
    for other in servers:
        different = [name for name, found in _shared(other, value).items() if found != own[name]]
        if different:
            step = "Set it once for all monitors, in group_vars/kube_monitor.yml"
            raise InputError(f"{different[0]} differs between {host} and {other}", next_step=step)
