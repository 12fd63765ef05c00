# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and compare the components' files on a control plane. Their content may be secret."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Mapping, Sequence
from typing import Any

from ..host.host import Host
from .mounted_files import additional_pods, copied_paths

ROOT = "/etc/kubernetes/component-files"
WITH_FILES = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
MISSING, CHANGED, EXTRA = "missing", "changed", "extra"


def directory(component: str) -> str:
    return f"{ROOT}/{component}"


def component_of(path: str) -> str:
    return path[len(ROOT) + 1 :].partition("/")[0]


def digests(files: Mapping[str, bytes]) -> dict[str, str]:
    return {path: hashlib.sha256(content).hexdigest() for path, content in files.items()}


def encode(files: Mapping[str, bytes]) -> dict[str, str]:
    return {path: base64.b64encode(content).decode() for path, content in files.items()}


def decode(files: Mapping[str, str]) -> dict[str, bytes]:
    return {path: base64.b64decode(content) for path, content in files.items()}


def read_files(host: Host) -> dict[str, bytes]:
    """The content of all files, by path."""
    paths = [f"{directory(component)}/{name}" for component in WITH_FILES for name in host.names(directory(component))]
    return {path: content for path in paths if (content := host.read_bytes(path)) is not None}


def find_changes(host: Host, desired: Mapping[str, str]) -> dict[str, str]:
    """MISSING, CHANGED or EXTRA for each path that differs. desired: digests by path."""
    current = digests(read_files(host))
    return {
        path: MISSING if path not in current else EXTRA if path not in desired else CHANGED
        for path in sorted({*current, *desired})
        if current.get(path) != desired.get(path)
    }


def compare_files(host: Host, desired: Mapping[str, str] | None, paths: Sequence[str]) -> dict[str, Any] | None:
    """The files that differ, the volumes' missing host paths, and what a join copies. No hash leaves the host."""
    if desired is None:
        return None
    compared = {"changes": find_changes(host, desired), "missing": [path for path in paths if not host.exists(path)]}
    for_joins = {"copied": copied_paths(host, paths), "other_pods": additional_pods(host)}
    return compared | {key: value for key, value in for_joins.items() if value}
