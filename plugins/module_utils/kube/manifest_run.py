# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the objects of a manifest in one pass."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from ..common import polling
from ..errors import ApiError
from . import manifest
from .client import FIELD_MANAGER, KubeApi
from .pod_templates import containers

PAUSE = 0.2
Object = dict[str, Any]


def _repository(image: str) -> str:
    """A registry's port is not a tag."""
    path, slash, name = image.partition("@")[0].rpartition("/")
    return path + slash + name.partition(":")[0]


class ManifestRun:
    """Applies the objects one at a time and collects results and diffs."""

    def __init__(self, api: KubeApi, objects: list[Object], timeout: float, *, keep_tags: bool = False) -> None:
        self.api = api
        self.objects = objects
        self.timeout = timeout
        self.new_kinds = manifest.defined_kinds(objects)
        self.new_namespaces: set[str] = set()
        self.results: list[Object] = []
        self.diff: list[Object] = []
        self.keep_tags = keep_tags
        self.warnings: list[str] = []

    def apply_all(self) -> Object:
        for obj in self.objects:
            if manifest.group_kind(obj) not in self.new_kinds:
                self.api.resource(obj)
        for obj in self.objects:
            self._apply_one(obj)
        changed = any(result["action"] != "unchanged" for result in self.results)
        result = {"changed": changed, "objects": self.results, "diff": self.diff}
        return {**result, "warnings": list(dict.fromkeys(self.warnings))} if self.warnings else result

    def _with_running_tags(self, obj: Object, live: Object) -> Object:
        running = {container.get("name"): str(container.get("image")) for container in containers(live)}
        obj = deepcopy(obj)
        for container in containers(obj):
            wanted = str(container.get("image"))
            image = running.get(container.get("name"), wanted)
            if image != wanted and _repository(image) == _repository(wanted):
                container["image"] = image
                self.warnings.append(f"{manifest.title(obj)} keeps its image {image} instead of {wanted}")
        return obj

    def _apply_one(self, obj: Object) -> None:
        try:
            before, after = self._apply_when_known(obj)
        except ApiError as exc:
            if not (exc.status == 404 and self._depends_on_dry_run(obj)):
                exc.what = f"{manifest.title(obj)} was not applied: {exc.what}"
                raise
            before, after = None, obj
        same = manifest.compared_parts(before, FIELD_MANAGER) == manifest.compared_parts(after, FIELD_MANAGER)
        action = "created" if before is None else "unchanged" if same else "changed"
        if action == "created" and obj["kind"] == "Namespace":
            self.new_namespaces.add(obj["metadata"]["name"])
        if action != "unchanged":
            self.diff.append(manifest.diff_entry(before, after))
        metadata = after["metadata"]
        names = {"namespace": metadata.get("namespace") or "", "name": metadata["name"]}
        self.results.append({"kind": obj["kind"], **names, "action": action})

    def _depends_on_dry_run(self, obj: Object) -> bool:
        """A dry run persists no namespaces or CRDs, so objects that depend on them cannot be validated."""
        new_kind = manifest.group_kind(obj) in self.new_kinds
        return self.api.dry_run and (new_kind or obj["metadata"].get("namespace") in self.new_namespaces)

    def _apply_when_known(self, obj: Object) -> tuple[Object | None, Object]:
        for _attempt in polling.attempts(self.timeout, PAUSE):
            try:
                before = self.api.find(self.api.resource(obj).path(obj))
                wanted = self._with_running_tags(obj, before) if self.keep_tags and before else obj
                return before, self.api.apply(wanted)
            except ApiError as exc:
                waiting = manifest.group_kind(obj) in self.new_kinds and not self.api.dry_run
                if exc.status != 404 or not waiting:
                    raise
                unknown_kind = exc
        raise unknown_kind
