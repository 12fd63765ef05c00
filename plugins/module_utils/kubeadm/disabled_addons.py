# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep kubeadm add-ons disabled if they are disabled in the running cluster.

kubeadm's add-ons are kube-proxy and CoreDNS. Every upgrade recreates them unless the stored ClusterConfiguration
disables them. Uploading a new configuration must preserve that setting, because kube-proxy conflicts with the Service
rules of a pod network that replaces it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ..common.paths import ADMIN_CONF
from ..kube.client import open_api
from ..kube.cluster_info import KUBEADM_CONFIG, cluster_configuration

API_SECONDS = 30
UPLOADS = ("upload_config", "upload_all")
ADDONS = ("dns", "proxy")
Document = dict[str, Any]


def read_stored() -> Document:
    """The ClusterConfiguration stored in the cluster, or {} if there is none."""
    api = open_api({"kubeconfig": ADMIN_CONF, "endpoints": [], "timeout": API_SECONDS}, True)
    return cluster_configuration(api.find(KUBEADM_CONFIG)) or {}


def _is_disabled(cluster: Mapping[str, Any], addon: str) -> bool:
    section = cluster.get(addon)
    return isinstance(section, Mapping) and section.get("disabled") is True


def with_disabled_addons(documents: list[Document], stored: Mapping[str, Any]) -> list[Document]:
    """Disable in the documents every add-on that the stored ClusterConfiguration disables."""
    disabled = [addon for addon in ADDONS if _is_disabled(stored, addon)]
    updated = []
    for document in documents:
        changes = {}
        if document.get("kind") == "ClusterConfiguration":
            for addon in disabled:
                settings = document.get(addon) or {}
                changes[addon] = {**settings, "disabled": True}
        updated.append({**document, **changes})
    return updated


def documents_for(action: str, documents: list[Document], read: Callable[[], Document] = read_stored) -> list[Document]:
    """The documents that kubeadm gets for this action."""
    return with_disabled_addons(documents, read()) if action in UPLOADS else documents
