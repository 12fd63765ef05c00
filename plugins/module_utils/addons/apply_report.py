# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the plans of add-ons for the operator. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Any

from ..kube import manifest
from .apply_plan import CHANGED, CREATED, AddonPlan, ObjectChange
from .pruning import Leftovers
from .redaction import Redactor

Object = dict[str, Any]
VERBS = {CREATED: "create", CHANGED: "change"}


def _headline(plan: AddonPlan) -> str:
    new, old = plan.addon.rules, plan.old_version
    versions = f"{old} -> {new.version}" if old not in ("", new.version) else new.version
    counts = Counter(VERBS[change.action] for change in plan.changes) + Counter(prune=len(plan.leftovers.deleted))
    parts = ["finish the previous run"] if plan.resumes else []
    parts += [f"{counts[verb]} to {verb}" for verb in ("create", "change", "prune") if counts[verb]]
    idle = "no object changes, but its record is updated" if plan.changed else "up to date"
    return f"{new.name} {versions}: {', '.join(parts) or idle}"


def leftover_lines(leftovers: Leftovers) -> list[str]:
    pruned = [f"  prune   {manifest.title(obj)}" for obj in leftovers.deleted]
    return pruned + [f"  keep    {ref} (no longer in the release, but never pruned)" for ref in leftovers.kept]


def describe(plan: AddonPlan, *, objects: bool = True) -> list[str]:
    """A line for the add-on and for each previous owner, and with `objects` one for each object that is affected."""
    lines = [f"  {VERBS[change.action]:<8}{manifest.title(change.obj)}" for change in plan.changes] if objects else []
    takeovers = [f"  take over {summary}" for summary in plan.takeover.summaries]
    return [_headline(plan), *takeovers, *lines, *(leftover_lines(plan.leftovers) if plan.has_work else ())]


def _diff(change: ObjectChange, redactor: Redactor) -> Object:
    after = change.expected
    if change.before is None and after["kind"] == "CustomResourceDefinition":
        # The schemas can have tens of thousands of lines.
        after = {**after, "spec": {**after["spec"], "versions": [one["name"] for one in after["spec"]["versions"]]}}
    return redactor.diff(change.before, after)


def deletion_diff(obj: Mapping[str, Any]) -> Object:
    """Only the name is shown: the object may hold a secret that is no longer in the inventory."""
    name = manifest.title(obj)
    return {"before_header": name, "after_header": name, "before": f"{name}\n", "after": ""}


def diffs(plan: AddonPlan, redactor: Redactor) -> list[Object]:
    return [*(_diff(change, redactor) for change in plan.changes), *map(deletion_diff, plan.leftovers.deleted)]
