# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep changes that only the collection asks for from restarting a running pod network.

They are part of a pod template, so applying them replaces pods. A workload that already has them keeps them.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Sequence
from typing import Any

from ..kube.pod_templates import containers, field_at
from .calico import SKIP_BINARIES
from .rollout import PATHS, Workload

Object = dict[str, Any]
# Returns the object at an API path, or None.
Find = Callable[[str], "Object | None"]
CHECKSUM = "configmap-checksum"


def _checksums(obj: Object | None) -> dict[str, str]:
    """The annotations through which Cilium's chart restarts pods when their ConfigMap changes."""
    annotations = field_at(obj, "spec", "template", "metadata", "annotations") or {}
    return {name: value for name, value in annotations.items() if name.endswith(CHECKSUM)}


def _config_changes(find: Find, workload: Object, objects: Sequence[Object]) -> bool:
    """Whether these objects add or change an entry of a ConfigMap that the workload mounts."""
    volumes = field_at(workload, "spec", "template", "spec", "volumes") or ()
    sources = [one for volume in volumes for one in (volume, *(field_at(volume, "projected", "sources") or ()))]
    mounted = {field_at(one, "configMap", "name") for one in sources}
    for obj in objects:
        meta = obj["metadata"]
        if obj["kind"] == "ConfigMap" and meta["name"] in mounted:
            live = field_at(find(f"/api/v1/namespaces/{meta['namespace']}/configmaps/{meta['name']}"), "data") or {}
            if any(live.get(name) != (value or "") for name, value in (obj.get("data") or {}).items()):
                return True
    return False


def _skips_binaries(obj: Object) -> bool:
    return any(entry["name"] == SKIP_BINARIES for one in containers(obj) for entry in one.get("env") or ())


def without_new_restarts(find: Find, desired: Sequence[Object]) -> list[Object]:
    """The objects to apply. A checksum is added only together with the change that it stands for."""
    objects = copy.deepcopy(list(desired))
    pairs = [
        (obj, live)
        for obj in objects
        if obj["kind"] in PATHS
        and (live := find(Workload(obj["kind"], obj["metadata"]["namespace"], obj["metadata"]["name"]).path))
    ]
    # The agents share their ConfigMap with the operator, and have always had its checksum.
    changed = {
        name
        for obj, live in pairs
        for name, value in _checksums(obj).items()
        if _checksums(live).get(name, value) != value
    }
    for obj, live in pairs:
        added = set(_checksums(obj)) - set(_checksums(live)) - changed
        if added and not _config_changes(find, obj, objects):
            meta = obj["spec"]["template"]["metadata"]
            meta["annotations"] = {
                name: value for name, value in meta["annotations"].items() if name not in added
            } or None
        if _skips_binaries(obj) and not _skips_binaries(live):
            for one in filter(lambda one: one.get("env"), containers(obj)):
                one["env"] = [entry for entry in one["env"] if entry["name"] != SKIP_BINARIES]
    return objects
