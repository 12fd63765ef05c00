# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the objects that a record or a release names."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import quote

from ..common.next_steps import CONTROLLER, Shell
from ..errors import ApiError
from ..kube.client import KubeApi
from ..kube.discovery import Resource
from .names import LABEL
from .record import ObjectRef

Object = dict[str, Any]
Key = tuple[str, str, str, str]


def owner_of(obj: Mapping[str, Any]) -> str:
    """The add-on whose label the object has, or ""."""
    return str((obj["metadata"].get("labels") or {}).get(LABEL) or "")


def kubectl(verb: str, ref: ObjectRef) -> Shell:
    group = ref.identity[0]
    namespace = f"-n {ref.namespace} " if ref.namespace else ""
    return Shell(f"kubectl {namespace}{verb} {ref.kind.lower()}{'.' + group if group else ''} {ref.name}", CONTROLLER)


class LiveObjects:
    """A snapshot for planning: each object and each kind is read once."""

    def __init__(self, api: KubeApi) -> None:
        self.api = api
        self._resources: dict[tuple[str, str], Resource | None] = {}
        self._objects: dict[Key, Object | None] = {}

    def resource(self, api_version: str, kind: str) -> Resource | None:
        """The kind's resource, in another version of its group if this one is not served. None if there is none."""
        if (api_version, kind) not in self._resources:
            found, group = self._served(api_version, kind), api_version.rpartition("/")[0]
            versions = (self.api.find(f"/apis/{group}") or {}).get("versions") if group and not found else None
            others = (self._served(one["groupVersion"], kind) for one in versions or ())
            self._resources[api_version, kind] = found or next(filter(None, others), None)
        return self._resources[api_version, kind]

    def _served(self, api_version: str, kind: str) -> Resource | None:
        try:
            return self.api.resource({"apiVersion": api_version, "kind": kind})
        except ApiError as exc:
            if exc.status != 404:
                raise
            return None

    def key(self, ref: ObjectRef) -> Key:
        """The object's identity. Manifests sometimes give a namespace to an object that cannot have one."""
        resource = self.resource(ref.api_version, ref.kind)
        group, kind, namespace, name = ref.identity
        return group, kind, (namespace or "default") if resource is None or resource.namespaced else "", name

    def find(self, ref: ObjectRef) -> Object | None:
        key = self.key(ref)
        if key not in self._objects:
            resource = self.resource(ref.api_version, ref.kind)
            self._objects[key] = self.api.find(resource.path(ref.stub())) if resource else None
        return self._objects[key]

    def list(self, api_version: str, kind: str, namespace: str = "", selector: str = "") -> list[Object]:
        """All objects of a kind. A kind that the API does not know has none."""
        resource = self.resource(api_version, kind)
        if resource is None:
            return []
        scope = f"/namespaces/{quote(namespace, safe='')}" if namespace and resource.namespaced else ""
        items = self.api.list(
            f"{resource.base}{scope}/{resource.plural}", {"labelSelector": selector} if selector else {}
        )
        return [{**item, "apiVersion": resource.base.split("/", 2)[2], "kind": kind} for item in items]

    def preload(self, addon: str, refs: Iterable[ObjectRef]) -> None:
        """Read an add-on's objects with one request for each kind, because a relayed request takes about a second."""
        groups: dict[tuple[str, str, str], set[str]] = {}
        for ref in refs:
            groups.setdefault((ref.api_version, ref.kind, ref.namespace), set()).add(ref.name)
        for group in (group for group, names in groups.items() if len(names) > 1):
            for obj in self.list(*group, selector=f"{LABEL}={addon}"):
                self._objects.setdefault(self.key(ObjectRef.of(obj)), obj)
