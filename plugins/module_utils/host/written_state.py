# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a host with what the playbooks have last written there, which their receipts record."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ..errors import KubeadmError
from .config_plan import make_plan
from .file_specs import FileChange
from .files import Files
from .host import Host
from .kubelet_files import read_drop_in_options, read_receipt

RECEIPTS = ("kube_host", "containerd", "kubelet", "kube_lb", "etcd")


@dataclass
class WrittenState:
    # Every file that a receipt has, and what would restore those that differ.
    paths: set[str] = field(default_factory=set)
    changes: dict[str, FileChange] = field(default_factory=dict)
    # The steps that would restore the sysctls, the kernel modules and the hostname.
    settings: list[str] = field(default_factory=list)


def _arguments(host: Host, receipt: str) -> dict[str, Any]:
    """Other checks cover units and packages, and a broken one would hide the files."""
    arguments = {**read_receipt(host, receipt), "units": [], "packages": []}
    if receipt == "kubelet":
        # kubeadm writes the file with the labels, so the receipt does not have its content.
        arguments |= {"kubelet_config": read_drop_in_options(host), "kubelet_labels": None}
    return arguments


def read_written(host: Host) -> WrittenState:
    state = WrittenState()
    for receipt in RECEIPTS:
        # The receipt may be from another release. A call with a secret leaves none.
        with suppress(KubeadmError, OSError, KeyError, TypeError, AttributeError, ValueError):
            arguments = _arguments(host, receipt)
            plan = make_plan(host, Files(host, check_mode=True), arguments)
            paths = {file["path"] for file in arguments["files"]} | {spec.path for spec in plan.kubelet.files}
            state.paths |= paths
            state.changes |= {change.spec.path: change for change in plan.files.files if change.spec.path in paths}
            state.settings += [setting.text for setting in plan.settings]
    return state
