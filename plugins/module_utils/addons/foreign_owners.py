# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the objects that another tool manages."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from ..common.next_steps import CONTROLLER, Shell
from ..kube.client import KubeApi

HELM = "helm"
# The values of `take_over` in an entry of kube_addons.
TOOLS = (HELM,)
HELM_RELEASE, HELM_NAMESPACE = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"
# By default, Flux stores a release in the namespace of its HelmRelease, not in the release's.
FLUX_NAMESPACE = "helm.toolkit.fluxcd.io/namespace"
HELM_STORES = ("secrets", "configmaps")
# A release's Secret contains its values, which may be passwords.
METADATA_ONLY = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"


@dataclass(frozen=True)
class ForeignOwner:
    """An installation by one of TOOLS."""

    tool: str
    title: str
    # The action in that tool that the operator must avoid, and the reason.
    caution: str
    # Makes the tool forget the installation, without deleting the installed objects.
    forget_command: Shell


class ForeignOwners:
    def __init__(self, api: KubeApi) -> None:
        self._api = api
        self._releases: dict[tuple[str, str], set[str]] = {}

    def find(self, obj: Mapping[str, Any]) -> ForeignOwner | None:
        return self._helm_release(obj["metadata"])

    def _helm_release(self, metadata: Mapping[str, Any]) -> ForeignOwner | None:
        """The annotations stay on the objects that an uninstall keeps, so they count only while the release exists."""
        annotations, labels = metadata.get("annotations") or {}, metadata.get("labels") or {}
        name = annotations.get(HELM_RELEASE)
        if not name:
            return None
        namespace = annotations.get(HELM_NAMESPACE) or metadata.get("namespace") or "default"
        for stored_in in (namespace, labels.get(FLUX_NAMESPACE) or namespace):
            for store in HELM_STORES:
                if name in self._installed_releases(stored_in, store):
                    return ForeignOwner(
                        HELM,
                        f"the Helm release {namespace}/{name}",
                        "Do not run helm uninstall: it can delete CustomResourceDefinitions with all their objects, "
                        "and claims with their data",
                        Shell(f"kubectl -n {stored_in} delete {store} -l owner=helm,name={name}", CONTROLLER),
                    )
        return None

    def _installed_releases(self, namespace: str, store: str) -> set[str]:
        """Helm stores one object for each revision. After `uninstall --keep-history`, the last is `uninstalled`."""
        if (namespace, store) not in self._releases:
            path = f"/api/v1/namespaces/{quote(namespace, safe='')}/{store}"
            response = self._api.raw("GET", path, query={"labelSelector": "owner=helm"}, accept=METADATA_ONLY)
            items = self._api.parsed(response, "GET", path).get("items") or ()
            revisions = sorted((item["metadata"]["labels"] for item in items), key=_revision_number)
            statuses = {labels.get("name", ""): labels.get("status") for labels in revisions}
            self._releases[namespace, store] = {name for name, status in statuses.items() if status != "uninstalled"}
        return self._releases[namespace, store]


def _revision_number(labels: Mapping[str, str]) -> int:
    version = labels.get("version", "")
    return int(version) if version.isdigit() else 0
