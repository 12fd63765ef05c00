# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the objects of a cluster's add-ons from their upstream files. Pure: the files arrive through an argument."""

from __future__ import annotations

import copy
import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Protocol

from ..common.next_steps import SetVariable
from ..errors import InputError
from ..kube import manifest
from ..kube.pod_templates import containers, field_at
from . import images, replicas
from .configured import ConfiguredAddon
from .entries import resolve
from .names import KINDS, LABEL, VARIABLE
from .namespaces import KnownKinds, add_labels, add_namespace, hoist_namespaces
from .patches import apply_exclusions, apply_patches, merge_values, parse_exclusion, parse_patch
from .record import ObjectRef
from .release import AddonRelease
from .rendered import RenderedAddon, RenderedStep
from .request import values_for
from .secret_values import hiding
from .steps import AddonFile, Step

Object = dict[str, Any]
# These kinds can hold user data, so they are never deleted.
KEPT = ("CustomResourceDefinition", "Namespace", "PersistentVolumeClaim")
# The upstream resource requests are sized for clusters up to this many nodes.
USUAL_NODES = 100


@dataclass(frozen=True)
class ClusterSize:
    nodes: int
    # Nodes that accept ordinary pods.
    schedulable: int


class Upstream(Protocol):
    """Reads the documents of an add-on's files."""

    def manifest(self, addon: ConfiguredAddon, file: AddonFile) -> list[Any]:
        """The documents of a manifest."""

    def chart(self, addon: ConfiguredAddon, step: Step, values: Mapping[str, Any], apis: Sequence[str]) -> list[Any]:
        """The documents that the step's chart renders. apis: the custom API versions that the cluster will have."""


def _checked(documents: Iterable[Any], where: str) -> list[Object]:
    """Validate and copy objects. The copy shares nothing, not even through YAML aliases."""
    try:
        found: list[Object] = json.loads(json.dumps(manifest.flatten(documents)))
    except InputError as exc:
        raise InputError(exc.what, where=where, found=exc.found, next_step=exc.next_step) from None
    for obj in found:
        if not all(isinstance(obj["metadata"].get(key) or {}, dict) for key in ("labels", "annotations")):
            what = f"The labels and annotations of {manifest.title(obj)} must be mappings"
            raise InputError(what, where=where, next_step="Write them as KEY: VALUE")
    return found


def _set_arguments(container: Object, arguments: Sequence[str]) -> None:
    """Add arguments, replacing upstream arguments of the same name."""
    given = {argument.partition("=")[0] for argument in arguments}
    kept = [argument for argument in container.get("args") or () if str(argument).partition("=")[0] not in given]
    container["args"] = [*kept, *arguments]


def _fit_containers(objects: Sequence[Object], addon: ConfiguredAddon) -> None:
    """Adapt the containers that have the same name as the add-on."""
    release, arguments, nodes = addon.release, addon.request.args, addon.scope.cluster["nodes"]
    own = [one for obj in objects for one in containers(obj) if one.get("name") == release.name]
    if arguments and not own:
        found = f"no container is named {release.name}"
        step = "Remove args, and use values or patches instead"
        raise InputError(f"{release.name} takes no arguments", where=VARIABLE, found=found, next_step=step)
    for container in own:
        if arguments:
            _set_arguments(container, arguments)
        if release.requests_per_node and nodes > USUAL_NODES:
            cpu, memory = (release.requests_per_node[name] * nodes for name in ("cpu", "memory"))
            resources = container.get("resources") or {}
            container["resources"] = {**resources, "requests": {"cpu": f"{cpu}m", "memory": f"{memory}Mi"}}


def _is_deployment(obj: Object) -> bool:
    complete = field_at(obj, "spec", "selector") and field_at(obj, "spec", "template", "spec")
    return obj["kind"] == "Deployment" and bool(complete)


def _replicate(steps: Sequence[list[Object]], addon: ConfiguredAddon) -> None:
    release, every = addon.release, _joined(steps)
    names = [obj["metadata"]["name"] for obj in every if _is_deployment(obj)]
    missing = [name for name in release.replicated if name not in names]
    # A step that the settings turn off may have the Deployment.
    if missing and len(steps) == len(release.steps):
        found = f"no Deployment {', '.join(missing)}"
        step = "Correct replicated in the add-on's file"
        raise InputError(f"This is not the manifest of {release.title}", found=found, next_step=step)
    for objects in steps:
        for obj in [one for one in objects if _is_deployment(one) and one["metadata"]["name"] in release.replicated]:
            objects.extend([] if replicas.has_budget(obj, every) else [replicas.budget(obj)])
            if addon.scope.cluster["schedulable"] > 1:
                replicas.spread(obj)


def _joined(steps: Iterable[list[Object]]) -> list[Object]:
    return [obj for objects in steps for obj in objects]


def _annotate_kinds(objects: Sequence[Object]) -> None:
    kinds = [kind.lower() for kind in dict.fromkeys(obj["kind"] for obj in reversed(objects)) if kind not in KEPT]
    for metadata in (obj["metadata"] for obj in objects if obj["kind"] == "Deployment"):
        metadata["annotations"] = {**(metadata.get("annotations") or {}), KINDS: ",".join(kinds)}


def _require_same(first: Sequence[Object], second: Sequence[Object], release: AddonRelease) -> None:
    """Refuse a chart with random output, which every run would apply again."""
    different = [obj for obj in first if obj not in second] + [obj for obj in second if obj not in first]
    if different:
        raise InputError(
            f"The chart of {release.title} renders different objects each time",
            where=f"{VARIABLE}, {release.name}",
            found=", ".join(dict.fromkeys(map(manifest.title, different))),
            next_step="Set fixed values for the passwords or certificates that it generates, or patch them",
        )


class Renderer:
    """Renders add-ons in their install order. bundled: nodes get their images from a bundle."""

    def __init__(self, upstream: Upstream, *, bundled: bool) -> None:
        self._upstream = upstream
        self._bundled = bundled
        self._kinds = KnownKinds()
        # The objects of the add-ons so far, by identity.
        self._seen: dict[tuple[str, ...], Object] = {}

    def render(self, addon: ConfiguredAddon) -> RenderedAddon:
        with hiding(addon.secrets):
            return self._render(addon)

    def _build(self, addon: ConfiguredAddon, active: Sequence[Step], kinds: KnownKinds) -> list[list[Object]]:
        """The objects of each step."""
        request, where = addon.request, f"{VARIABLE}, {addon.release.name}"
        steps = [self._step(addon, step, kinds) for step in active]
        add_namespace(steps, addon.release, addon.namespace_labels())
        hoist_namespaces(steps)
        _replicate(steps, addon)
        _fit_containers(_joined(steps), addon)
        apply_exclusions(steps, resolve(request.exclude, parse_exclusion, addon.scope, where), where)
        apply_patches(_joined(steps), resolve(request.patches, parse_patch, addon.scope, where), where)
        return [_checked(objects, where) for objects in steps] if request.patches else steps

    def _render(self, addon: ConfiguredAddon) -> RenderedAddon:
        release, kinds_before = addon.release, copy.deepcopy(self._kinds)
        active = [step for step in release.steps if addon.scope.holds(step.when)]
        steps = self._build(addon, active, self._kinds)
        if any(step.chart for step in active):
            _require_same(_joined(steps), _joined(self._build(addon, active, kinds_before)), release)
        unpinned = self._pin(_joined(steps), addon)
        if release.original_format:
            _annotate_kinds(_joined(steps))
        rendered = [
            RenderedStep(step.name, self._claim(objects, release), addon.conditions(step.wait, f"{step.name}, wait"))
            for step, objects in zip(active, steps)
        ]
        kept = tuple(step for step in rendered if step.objects or step.wait)
        return replace(addon.describe(), steps=kept, unpinned=unpinned)

    def _step(self, addon: ConfiguredAddon, step: Step, kinds: KnownKinds) -> list[Object]:
        release, scope = addon.release, addon.scope
        where = release.title if len(release.steps) == 1 else f"{release.title}, {step.name}"
        if step.chart:
            values = merge_values(scope.fill(step.values), scope.fill(values_for(release, addon.request, step)))
            documents = self._upstream.chart(addon, step, values, kinds.custom_api_versions)
        else:
            documents = [one for file in step.manifests for one in self._upstream.manifest(addon, file)]
        objects = _checked([*documents, *scope.select(step.objects)], where)
        if step.files and not objects:
            found = ", ".join(file.url for file in step.files)
            raise InputError("The step has no objects", where=where, found=found, next_step="Check its file and values")
        kinds.learn(objects)
        kinds.place(objects, release.namespace)
        apply_exclusions([objects], resolve(step.exclude, parse_exclusion, scope, where), where)
        apply_patches(objects, resolve(step.patches, parse_patch, scope, where), where)
        return _checked(objects, where) if step.patches else objects

    def _pin(self, objects: Sequence[Object], addon: ConfiguredAddon) -> tuple[str, ...]:
        """Pin the images, and return those that stay unpinned."""
        release, listed = addon.release, addon.images
        if release.original_format:
            return self._pin_exact_names(objects, listed)
        lacking = [image for image in images.used_images(objects) if not images.find(listed, image)]
        if lacking and release.lists_images:
            raise InputError(
                f"{release.title} uses images that it does not list",
                found=", ".join(image.by_tag + f"@{image.digest}" * bool(image.digest) for image in lacking),
                next_step=SetVariable(VARIABLE).saying(
                    f"Add them to images, in the add-on's file or in its entry in {VARIABLE}"
                ),
            )
        pinner = images.Pinner(listed, self._bundled)
        for obj in objects:
            pinner.pin(obj)
        return tuple(image.by_tag for image in (*listed, *lacking) if not image.digest)

    def _pin_exact_names(self, objects: Sequence[Object], listed: Sequence[images.Image]) -> tuple[str, ...]:
        """Pinning more references than the original format did would restart the pods of running add-ons."""
        pins = {image.written: f"{image.written}@{image.digest}" for image in listed if image.digest}
        found = [one for obj in objects for one in containers(obj) if isinstance(one.get("image"), str)]
        others = [one["image"] for one in found if one["image"] not in pins and "@" not in one["image"]]
        for one in () if self._bundled else found:
            one["image"] = pins.get(one["image"], one["image"])
        return tuple(dict.fromkeys(others))

    def _claim(self, objects: Iterable[Object], release: AddonRelease) -> tuple[Object, ...]:
        """Label the objects. A namespace that several add-ons use belongs to the first, and gets the labels of all."""
        own = []
        for obj in objects:
            first = self._seen.setdefault(ObjectRef.of(obj).identity, obj)
            if first is obj:
                add_labels(obj, {LABEL: release.name})
                own.append(obj)
            elif obj["kind"] == "Namespace":
                add_labels(first, {**(obj["metadata"].get("labels") or {}), LABEL: first["metadata"]["labels"][LABEL]})
            else:
                found = f"in {first['metadata']['labels'][LABEL]} and in {release.name}"
                step = "Remove one of the two with exclude"
                raise InputError(f"{manifest.title(obj)} is defined twice", where=VARIABLE, found=found, next_step=step)
        return tuple(own)
