# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proof `objects`: a controller acts on objects, or admission control denies them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from ..addons.conditions import Condition, unmet
from ..addons.proof_spec import IMAGE, NAMESPACE, ObjectsProof
from ..errors import ApiError
from ..kube.admission import is_denial, is_over_limits
from .probe_manifests import Object
from .proof_sandbox import Sandbox
from .proof_steps import Obstacle, Step, Trial

# A policy takes a moment to reach every replica of its webhook.
ADMISSION_SECONDS = 30.0


@dataclass(frozen=True)
class _Objects:
    box: Sandbox
    step: str
    created: Sequence[Object]

    def create(self, objects: Sequence[Object]) -> None:
        self.box.create(*(self._filled(obj) for obj in objects))

    def patch(self, patches: Sequence[Object]) -> None:
        for patch in patches:
            self.box.api.patch(*self.box.locate(self._filled(patch)))

    def expect(self, conditions: Sequence[Condition]) -> Obstacle | None:
        filled = [
            replace(one, **{name: self._filled(getattr(one, name)) for name in ("path", "expect", "show", "hint")})
            for one in conditions
        ]
        for one in unmet(self.box.api, filled):
            found = f"not true: {one.condition.name}" + (f" ({one.found})" if one.found else "")
            general = self.box.created_pods_obstacle(self._filled(self.created))
            return general or Obstacle(found, one.condition.hint or self.step)
        return None

    def is_denied(self, obj: Object, denial: str) -> Obstacle | None:
        error = self._dry_run(obj)
        if is_denial(error) and denial in " ".join(error.split()):
            return None
        found = f"was refused for another reason: {error}" if error else "was admitted"
        return Obstacle(f"{obj['kind']} {obj['metadata']['name']} {found}", self.step, ADMISSION_SECONDS)

    def is_allowed(self, obj: Object) -> Obstacle | None:
        error = self._dry_run(obj)
        found = f"{obj['kind']} {obj['metadata']['name']} was refused: {error}"
        return Obstacle(found, self.step, ADMISSION_SECONDS) if error else None

    def _dry_run(self, obj: Object) -> str:
        """Return why the API would refuse to create the object, or ""."""
        api, namespace = self.box.api, self.box.admission_namespace()
        path, placed = self.box.locate(self._filled(obj, namespace), namespace)
        collection = path.rpartition("/")[0]
        try:
            api.parsed(api.raw("POST", collection, placed, query={"dryRun": "All"}, retry=False), "POST", collection)
        except ApiError as exc:
            # A namespace's limits say nothing about the add-on, so the proof ends with a warning.
            if is_over_limits(exc.found):
                raise
            return exc.found
        return ""

    def _filled(self, value: Any, namespace: str = "") -> Any:
        if isinstance(value, str):
            return value.replace(NAMESPACE, namespace or self.box.namespace).replace(IMAGE, self.box.image)
        if isinstance(value, Mapping):
            return {key: self._filled(entry, namespace) for key, entry in value.items()}
        return [self._filled(entry, namespace) for entry in value] if isinstance(value, (list, tuple)) else value


def objects_trials(addon: str, proof: ObjectsProof, box: Sandbox) -> list[Trial]:
    objects = _Objects(box, f"Check the logs of {addon}", proof.create)
    steps: list[Step] = [partial(objects.create, proof.create)] if proof.create else []
    steps.append(partial(objects.expect, proof.expect))
    for change in proof.then:
        steps += [partial(objects.patch, change.patch), partial(objects.expect, change.expect)]
    steps += [partial(objects.is_denied, obj, proof.denial) for obj in proof.denied]
    steps += [partial(objects.is_allowed, obj) for obj in proof.allowed]
    return [Trial(addon, proof.name, steps)]
