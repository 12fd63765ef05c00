# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare rendered add-ons with the cluster. Only reads and dry runs are sent, so every refusal precedes any change."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..common.next_steps import CONTROLLER, OR, NextStep, SetVariable, Shell, join_steps
from ..errors import ApiError, RefusedError
from ..kube import manifest
from ..kube.client import FIELD_MANAGER, KubeApi
from . import field_owners, readiness, writes
from .dependents import Dependents
from .live import LiveObjects, kubectl, owner_of
from .names import LABEL
from .privileged_pods import denial_warnings
from .pruning import Leftovers, find_leftovers, finished_record
from .record import APPLIED, AddonRecord, ObjectRef, read_records
from .rendered import RenderedAddon
from .sharing import SharedObjects, is_default_class
from .takeover import Takeover, Takeovers
from .version_rules import refuse_skipped_version

Object = dict[str, Any]
CREATED, CHANGED, UNCHANGED = "created", "changed", "unchanged"


def _overlaid(before: Any, desired: Any) -> Any:
    """Approximate an apply that the API could not try."""
    if isinstance(before, Mapping) and isinstance(desired, Mapping):
        return {**before, **{name: _overlaid(before.get(name), value) for name, value in desired.items()}}
    return desired


@dataclass(frozen=True)
class ObjectChange:
    """The planned change to one object."""

    action: str
    obj: Object = field(repr=False)
    before: Object | None = field(default=None, repr=False)
    # The result of the dry run. None if there was none, for example because the namespace does not exist yet.
    after: Object | None = field(default=None, repr=False)

    @property
    def expected(self) -> Object:
        """The object after the change."""
        return self.after or dict(_overlaid(self.before, self.obj))


@dataclass(frozen=True)
class AddonPlan:
    addon: RenderedAddon
    # The record in the cluster.
    old: AddonRecord | None
    # For each step of the add-on, one entry for each object.
    steps: tuple[tuple[ObjectChange, ...], ...]
    leftovers: Leftovers
    warnings: tuple[str, ...] = ()
    takeover: Takeover = field(default_factory=Takeover)

    @property
    def old_version(self) -> str:
        """The version before the run, or "" if there is none."""
        return self.old.version if self.old else self.takeover.running_version

    @property
    def changes(self) -> list[ObjectChange]:
        return [change for step in self.steps for change in step if change.action != UNCHANGED]

    @property
    def resumes(self) -> bool:
        """Whether an earlier run was interrupted or has failed."""
        return self.old is not None and self.old.state != APPLIED

    @property
    def has_work(self) -> bool:
        """Whether there is more to do than to update the record."""
        return bool(self.changes or self.leftovers.deleted or self.resumes)

    @property
    def record(self) -> AddonRecord:
        return finished_record(self.addon.record, self.old, self.leftovers)

    @property
    def changed(self) -> bool:
        return self.has_work or self.record != self.old


class Planner:
    """Plans the add-ons in their order, because a dry run cannot see what earlier steps will have created."""

    def __init__(self, api: KubeApi, addons: Sequence[RenderedAddon]) -> None:
        self._api = api
        self._addons = addons
        self._records = read_records(api)
        self._live = LiveObjects(api)
        self._shared = SharedObjects(self._live, addons, self._records)
        self._own_kinds = manifest.defined_kinds(obj for addon in addons for obj in addon.objects)
        # These collect what the run will have changed by the time it reaches an object.
        self._earlier_work = False
        self._new_namespaces: set[str] = set()
        self._new_schemas: set[tuple[str, str]] = set()
        # Kinds whose webhook is down. Each further dry run could take until the webhook's timeout.
        self._unverifiable: set[tuple[str, str]] = set()

    def plan(self) -> list[AddonPlan]:
        takeovers, decider = {}, Takeovers(self._live)
        for addon in self._addons:
            refuse_skipped_version(addon, self._records.get(addon.name))
            self._live.preload(addon.name, addon.record.objects)
            self._shared.refuse_other_addons(addon)
            takeovers[addon.name] = decider.plan(addon, self._records.get(addon.name))
        plans = [self._plan_addon(addon, takeovers[addon.name]) for addon in self._addons]
        _refuse_pruning_in_use(self._live, plans)
        return plans

    def _plan_addon(self, addon: RenderedAddon, takeover: Takeover) -> AddonPlan:
        old = self._records.get(addon.name)
        steps, warnings = [], list(takeover.warnings)
        for step in addon.steps:
            changes = tuple(self._plan_object(addon, self._fitted(obj, warnings)) for obj in step.objects)
            self._earlier_work |= any(one.action != UNCHANGED for one in changes) or bool(old and old.state != APPLIED)
            steps.append(changes)
        recorded, keep = (old.objects, (*old.keep, *addon.rules.keep)) if old else ((), ())
        leftovers = find_leftovers(
            self._live, recorded, self._shared.claimed, keep, lambda obj: owner_of(obj) == addon.name
        )
        plan = AddonPlan(addon, old, tuple(steps), leftovers, takeover=takeover)
        if plan.has_work and addon.privileged_only_in is not None:
            warnings += denial_warnings(self._live, addon.name, addon.privileged_only_in)
        return replace(plan, warnings=tuple(warnings))

    def _fitted(self, obj: Object, warnings: list[str]) -> Object:
        if obj["kind"] == "Namespace":
            obj = self._shared.namespace(obj)
        if is_default_class(obj):
            obj, warning = self._shared.default_class(obj)
            warnings += [warning] if warning else []
        ref = ObjectRef.of(obj)
        return field_owners.without_controller_fields(obj, self._live.find(ref), lambda: self._is_autoscaled(ref))

    def _is_autoscaled(self, ref: ObjectRef) -> bool:
        autoscalers = self._live.list("autoscaling/v2", "HorizontalPodAutoscaler", ref.namespace)
        targets = (autoscaler["spec"]["scaleTargetRef"] for autoscaler in autoscalers)
        return any((target["kind"], target["name"]) == (ref.kind, ref.name) for target in targets)

    def _plan_object(self, addon: RenderedAddon, obj: Object) -> ObjectChange:
        before = self._live.find(ObjectRef.of(obj))
        if before and before["metadata"].get("deletionTimestamp"):
            change = ObjectChange(CREATED, obj)
        elif field_owners.is_applied(obj, before) if before else self._has_run(addon, obj):
            change = ObjectChange(UNCHANGED, obj)
        else:
            change = self._dry_run(addon, obj, before)
        if change.action != UNCHANGED:
            self._new_schemas |= manifest.defined_kinds([obj])
        if change.action == CREATED and obj["kind"] == "Namespace":
            if obj["metadata"]["name"] in self._new_namespaces:
                return ObjectChange(UNCHANGED, obj)
            self._new_namespaces.add(obj["metadata"]["name"])
        return change

    def _has_run(self, addon: RenderedAddon, obj: Object) -> bool:
        """A Job that Kubernetes has cleaned up runs again only with a new version."""
        old = self._records.get(addon.name)
        current = old is not None and (old.state, old.version) == (APPLIED, addon.rules.version)
        return bool(old and current and readiness.expires(obj) and ObjectRef.of(obj) in old.objects)

    def _dry_run(self, addon: RenderedAddon, obj: Object, before: Object | None) -> ObjectChange:
        kind, after = manifest.group_kind(obj), None
        try:
            if kind not in self._unverifiable and obj["metadata"].get("namespace") not in self._new_namespaces:
                after = writes.send(self._api, obj, dry_run=True)
        except ApiError as exc:
            if writes.webhook_is_down(exc):
                self._unverifiable.add(kind)
            elif not self._may_pass_later(kind, exc):
                raise writes.rejection(f"add-on {addon.name}", obj, exc) from None
        if before is None:
            return ObjectChange(CREATED, obj, None, after)
        if after is None:
            # A webhook that is down must not turn the server's defaults into a change.
            lenient = field_owners.is_applied(obj, before, field_owners.equal_but_for_defaults)
            same = lenient and kind in self._unverifiable
            return ObjectChange(UNCHANGED if same else CHANGED, obj, before)
        if after["metadata"].get("resourceVersion") != before["metadata"]["resourceVersion"]:
            # A controller has written to the object since it was read, and that is not a change of ours.
            before = self._api.find(self._api.resource(obj).path(obj)) or before
        same = manifest.compared_parts(before, FIELD_MANAGER) == manifest.compared_parts(after, FIELD_MANAGER)
        return ObjectChange(UNCHANGED if same else CHANGED, obj, before, after)

    def _may_pass_later(self, kind: tuple[str, str], error: ApiError) -> bool:
        """Whether the run creates or updates a CRD, a controller or a webhook before it applies this object."""
        if kind in self._new_schemas:
            return True
        return self._earlier_work and (writes.is_missing(error) or (kind in self._own_kinds and error.status != 422))


def _refuse_pruning_in_use(live: LiveObjects, plans: Sequence[AddonPlan]) -> None:
    """Keeping the objects would not be enough: the same update usually stops their controller from serving them."""
    planned: dict[str, Object | None] = {}
    for plan in plans:
        planned |= {change.before["metadata"]["uid"]: change.expected for change in plan.changes if change.before}
        planned |= {obj["metadata"]["uid"]: None for obj in plan.leftovers.deleted}
    for plan in plans:
        pruned = plan.leftovers.deleted
        blockers = Dependents(live, plan.record, pruned, planned).find(only_load_balancer=False)
        if blockers:
            used = next((obj for obj in pruned if _has_dependents(live, plan, obj, planned)), pruned[0])
            steps = join_steps(". ", dict.fromkeys(blocker.next_step for blocker in blockers))
            unlabel = Shell(f"{kubectl('label', ObjectRef.of(used))} {LABEL}-", CONTROLLER)
            raise RefusedError(
                f"{plan.addon.name} would prune objects that are in use; nothing was changed",
                where=f"add-on {plan.addon.name}",
                found="; ".join(blocker.found for blocker in blockers),
                next_step=NextStep(
                    SetVariable("kube_addons").saying("Undo the change in kube_addons"),
                    OR,
                    ", or resolve this first: ",
                    steps,
                    OR,
                    ". To apply the change and leave an object in place, remove its label: ",
                    unlabel,
                ),
            )


def _has_dependents(live: LiveObjects, plan: AddonPlan, obj: Object, planned: Mapping[str, Object | None]) -> bool:
    return bool(Dependents(live, plan.record, [obj], planned).find(only_load_balancer=False))


def plan_addons(api: KubeApi, addons: Sequence[RenderedAddon]) -> list[AddonPlan]:
    return Planner(api, addons).plan()


def plan_for_new_cluster(addon: RenderedAddon) -> AddonPlan:
    """The plan if there is no API to ask."""
    steps = tuple(tuple(ObjectChange(CREATED, obj) for obj in step.objects) for step in addon.steps)
    return AddonPlan(addon, None, steps, Leftovers())
