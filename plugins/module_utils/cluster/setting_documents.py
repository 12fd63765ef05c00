# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read kubeadm's documents on a control plane, without their secrets. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.secret_names import SECRET_FIELDS, Secrecy, is_secret
from ..common.unchecked import mapping

API, MANAGER, SCHEDULER = "kube-apiserver", "kube-controller-manager", "kube-scheduler"
# The part of a ClusterConfiguration that has the component's flags.
SECTIONS = {API: "apiServer", MANAGER: "controllerManager", SCHEDULER: "scheduler"}
Document = Mapping[str, Any]


def without_secrets(document: Document) -> dict[str, Any]:
    """A kubeadm document without values that may be secret."""
    cleared = {name: None if name in (*SECRET_FIELDS, "patches") else value for name, value in document.items()}
    for section in SECTIONS.values():
        part = mapping(document.get(section))
        if isinstance(part.get("extraArgs"), (list, tuple)):
            cleared[section] = {**part, "extraArgs": [_without_secret(one) for one in part["extraArgs"]]}
    return cleared


def _without_secret(flag: Any) -> Any:
    name, value = (str(mapping(flag).get(key, "")) for key in ("name", "value"))
    return {**flag, "value": ""} if is_secret(f"--{name}", value, Secrecy.LIKELY) else flag
