# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long pods stay on a node that is unreachable or not ready. Pure.

A new cluster gets a shorter time than Kubernetes' 300 s. The inventory cannot tell which clusters were created with it,
so every later manifest and stored configuration takes it over from the running API server.
"""

from __future__ import annotations

from typing import Any

from ..host.manifest_flags import flag

FLAGS = ("default-not-ready-toleration-seconds", "default-unreachable-toleration-seconds")
# The node controller needs up to 55 s to notice a dead node. This leaves 20 s of two minutes for the new pod to start.
NEW_CLUSTER_SECONDS = 45
Document = dict[str, Any]


def is_inherited(name: str, value: str | None) -> bool:
    """Whether a running flag stays even though the inventory does not set it."""
    return name in FLAGS and value == str(NEW_CLUSTER_SECONDS)


def with_inherited(documents: list[Document], manifest: str) -> list[Document]:
    """Add the flags that the cluster was created with. manifest: the running API server's."""
    inherited = [name for name in FLAGS if is_inherited(name, flag(manifest, name))]
    return [
        _with_flags(document, inherited) if inherited and document.get("kind") == "ClusterConfiguration" else document
        for document in documents
    ]


def _with_flags(cluster: Document, names: list[str]) -> Document:
    section = cluster.get("apiServer") or {}
    given = section.get("extraArgs") or []
    taken = {entry["name"] for entry in given}
    added = [{"name": name, "value": str(NEW_CLUSTER_SECONDS)} for name in names if name not in taken]
    # The order is that of the first manifest. Another order would restart the API server.
    return {**cluster, "apiServer": {**section, "extraArgs": sorted([*given, *added], key=lambda one: one["name"])}}
