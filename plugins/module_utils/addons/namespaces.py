# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give namespaced objects their namespace, and create it. Pure, so the scope of a kind comes from tables and CRDs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..errors import InputError
from ..kube import builtin_kinds
from ..kube.manifest import group_kind
from ..kube.pod_templates import field_at
from .release import AddonRelease

Object = dict[str, Any]
DEFAULT = "default"
# Every cluster has these, so no add-on creates or labels them.
SYSTEM = (DEFAULT, "kube-system", "kube-public", "kube-node-lease")
# Gatekeeper creates the CRDs of this group at run time.
CLUSTER_SCOPED_GROUPS = ("constraints.gatekeeper.sh",)


class KnownKinds:
    """The kinds of Kubernetes, and those of the CRDs that have been rendered so far."""

    def __init__(self) -> None:
        self._namespaced = dict(builtin_kinds.NAMESPACED)
        self.custom_api_versions: list[str] = []

    def learn(self, objects: Iterable[Object]) -> None:
        for spec in (obj.get("spec") for obj in objects if obj["kind"] == "CustomResourceDefinition"):
            group, kind = str(field_at(spec, "group")), str(field_at(spec, "names", "kind"))
            self._namespaced[group, kind] = field_at(spec, "scope") != "Cluster"
            served = [one["name"] for one in field_at(spec, "versions") or () if field_at(one, "served")]
            self.custom_api_versions += [f"{group}/{name}{suffix}" for name in served for suffix in ("", f"/{kind}")]

    def place(self, objects: Iterable[Object], namespace: str) -> None:
        """An unknown kind counts as namespaced. If that is wrong, the API server ignores the namespace."""
        for obj in objects:
            group, kind = group_kind(obj)
            if self._namespaced.get((group, kind), group not in CLUSTER_SCOPED_GROUPS):
                obj["metadata"]["namespace"] = obj["metadata"].get("namespace") or namespace or DEFAULT
            else:
                obj["metadata"].pop("namespace", None)


def add_labels(obj: Object, labels: Any) -> None:
    if labels:
        obj["metadata"]["labels"] = {**(obj["metadata"].get("labels") or {}), **labels}


def add_namespace(steps: Sequence[list[Object]], addon: AddonRelease, labels: Mapping[str, str]) -> None:
    """Label the add-on's namespace, and create it in the first step unless a step has it."""
    if addon.namespace in SYSTEM and labels:
        what = f"{addon.name} cannot label the namespace {addon.namespace}"
        raise InputError(what, next_step="Remove namespace_labels, or use a dedicated namespace")
    if not addon.namespace or addon.namespace in SYSTEM or not steps:
        return
    found = [obj for objects in steps for obj in objects if obj["kind"] == "Namespace"]
    own = next((obj for obj in found if obj["metadata"]["name"] == addon.namespace), None)
    if own is None:
        own = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": addon.namespace}}
        steps[0].insert(0, own)
    add_labels(own, labels)


def hoist_namespaces(steps: Sequence[list[Object]]) -> None:
    """Move each Namespace to the first step that needs it, which may precede the upstream manifest that defines it."""
    for index, objects in enumerate(steps):
        for namespace in [obj for obj in objects if obj["kind"] == "Namespace"]:
            name = namespace["metadata"]["name"]
            earlier = [step for step in steps[:index] if any(obj["metadata"].get("namespace") == name for obj in step)]
            if earlier:
                objects.remove(namespace)
                earlier[0].insert(0, namespace)
