# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the tool that manages an object."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from ..common.next_steps import CONTROLLER, Shell
from ..kube.client import KubeApi
from ..kube.manifest import group_kind
from .names import LABEL

HELM, ARGO_CD, FLUX, KUBECTL = "helm", "argocd", "flux", "kubectl"
# The values of `take_over` in an entry of kube_addons. KUBECTL also stands for every other client.
TOOLS = (HELM, ARGO_CD, FLUX, KUBECTL)
HELM_RELEASE, HELM_NAMESPACE = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"
# By default, Flux stores a release in the namespace of its HelmRelease, not in the release's.
FLUX_NAMESPACE = "helm.toolkit.fluxcd.io/namespace"
HELM_STORES = ("secrets", "configmaps")
# A release's Secret contains its values, which may be passwords.
METADATA_ONLY = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
# Argo CD may run in another cluster, so its marks count without an Application.
ARGO_MARKS = (("annotations", "argocd.argoproj.io/tracking-id"), ("labels", "argocd.argoproj.io/instance"))
ARGO_MANAGER = "argocd-controller"
FLUX_KINDS = {"kustomize.toolkit.fluxcd.io": "Kustomization", "helm.toolkit.fluxcd.io": "HelmRelease"}
HELM_CAUTION = (
    "Do not run helm uninstall: it can delete CustomResourceDefinitions with all their objects, "
    "and claims with their data"
)
ARGO_CAUTION = (
    "Argo CD reverts changes, and deletes objects that leave Git. "
    "First delete the application with argocd app delete --cascade=false"
)
FLUX_CAUTION = (
    "Flux reverts changes, and deletes objects that leave Git. "
    "First suspend the HelmRelease, or set prune: false in the Kustomization, and only then take the objects out of Git"
)


@dataclass(frozen=True)
class ForeignOwner:
    """An installation by one of TOOLS."""

    tool: str
    title: str
    # The action in that tool that the operator must avoid, and the reason. "" if the owner does not act on its own.
    caution: str = ""
    # Deletes Helm's record of the release, but none of its objects.
    delete_record: Shell | None = None
    # Where the tool has marked the object as its own: "labels" or "annotations", and the key.
    mark: tuple[str, str] | None = None
    # A Helm release that no longer exists.
    is_gone: bool = False

    @property
    def is_marked(self) -> bool:
        """Whether the operator can remove the evidence. A field manager's entry stays after a takeover."""
        return bool(self.delete_record or self.mark)

    def forget_command(self, addon: str, objects: Sequence[Mapping[str, Any]]) -> Shell | None:
        if not self.mark:
            return self.delete_record
        part, key = self.mark
        kinds = dict.fromkeys(f"{kind.lower()}.{group}".rstrip(".") for group, kind in map(group_kind, objects))
        verb = "label" if part == "labels" else "annotate"
        return Shell(f"kubectl {verb} {','.join(kinds)} -A -l {LABEL}={addon} {key}-", CONTROLLER)


def _argo_application(metadata: Mapping[str, Any]) -> ForeignOwner | None:
    for part, key in ARGO_MARKS:
        if value := (metadata.get(part) or {}).get(key):
            name = value.partition(":")[0]
            return ForeignOwner(ARGO_CD, f"the Argo CD application {name}", ARGO_CAUTION, mark=(part, key))
    return None


def _flux_resource(metadata: Mapping[str, Any]) -> ForeignOwner | None:
    labels = metadata.get("labels") or {}
    for group, kind in FLUX_KINDS.items():
        if name := labels.get(f"{group}/name"):
            title = f"the Flux {kind} {labels.get(f'{group}/namespace', '')}/{name}"
            return ForeignOwner(FLUX, title, FLUX_CAUTION, mark=("labels", f"{group}/name"))
    return None


def _release_name(metadata: Mapping[str, Any]) -> tuple[str, str]:
    """The namespace and the name of the Helm release that the annotations name. The name is "" if there is none."""
    annotations = metadata.get("annotations") or {}
    return annotations.get(HELM_NAMESPACE) or metadata.get("namespace") or "default", annotations.get(HELM_RELEASE, "")


def _former_release(metadata: Mapping[str, Any]) -> ForeignOwner | None:
    namespace, name = _release_name(metadata)
    return ForeignOwner(HELM, f"the former Helm release {namespace}/{name}", is_gone=True) if name else None


def _client(metadata: Mapping[str, Any]) -> ForeignOwner:
    """Argo CD 2 marks objects with a label that charts also set, so only its field manager gives it away."""
    managers = [
        entry.get("manager", "") for entry in metadata.get("managedFields") or () if not entry.get("subresource")
    ]
    if ARGO_MANAGER in managers:
        return ForeignOwner(ARGO_CD, "Argo CD", ARGO_CAUTION)
    if any(manager.startswith(KUBECTL) for manager in managers):
        return ForeignOwner(KUBECTL, KUBECTL)
    return ForeignOwner(KUBECTL, f"the client {managers[0]}" if managers else "an unknown client")


class ForeignOwners:
    def __init__(self, api: KubeApi) -> None:
        self._api = api
        self._releases: dict[tuple[str, str], set[str]] = {}

    def find(self, obj: Mapping[str, Any]) -> ForeignOwner:
        """Flux comes before Helm, because it would install a release again whose record is deleted."""
        metadata = obj["metadata"]
        marked = _argo_application(metadata) or _flux_resource(metadata) or self.helm_release(obj)
        client = _client(metadata)
        return marked or (client if client.caution else _former_release(metadata) or client)

    def helm_release(self, obj: Mapping[str, Any]) -> ForeignOwner | None:
        """The annotations stay on the objects that an uninstall keeps, so they count only while the release exists."""
        namespace, name = _release_name(obj["metadata"])
        if not name:
            return None
        for stored_in in (namespace, (obj["metadata"].get("labels") or {}).get(FLUX_NAMESPACE) or namespace):
            for store in HELM_STORES:
                if name in self._installed_releases(stored_in, store):
                    command = Shell(f"kubectl -n {stored_in} delete {store} -l owner=helm,name={name}", CONTROLLER)
                    return ForeignOwner(HELM, f"the Helm release {namespace}/{name}", HELM_CAUTION, command)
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
