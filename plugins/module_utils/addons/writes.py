# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send single changes to the API, and tell the errors that pass with time from those that do not."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import CONTROLLER, OR, THEN_RERUN, NextStep, Playbook, SetVariable, Shell
from ..errors import ApiError, KubeadmError, RefusedError
from ..kube.client import APPLY, FIELD_MANAGER, TRANSIENT, KubeApi
from ..kube.manifest import title
from .live import kubectl
from .record import ObjectRef
from .waiting import NotReady, Waiter

Object = dict[str, Any]
_WEBHOOK_DOWN = re.compile(r"failed calling webhook|conversion webhook for .* failed")
# The API server reports an object that does not fit its schema with status 500.
_SCHEMA = re.compile(r"failed to create typed (?:patch|live) object")
_IMMUTABLE = re.compile(r"immutable|may not change once set|cannot change roleRef|updates to .* are forbidden")
_TERMINATING = re.compile(r"because it is being terminated|while custom resource definition is terminating")


def webhook_is_down(error: ApiError) -> bool:
    return bool(_WEBHOOK_DOWN.search(error.found))


def is_missing(error: ApiError) -> bool:
    """Whether the object's kind or namespace does not exist, or is being deleted."""
    return error.status == 404 or bool(_TERMINATING.search(error.found))


def is_immutable(error: ApiError) -> bool:
    return error.status == 422 and bool(_IMMUTABLE.search(error.found))


def send(api: KubeApi, obj: Object, *, dry_run: bool = False) -> Object:
    """Like KubeApi.apply, but without retrying a webhook that is down or an object that is invalid."""
    resource = api.resource(obj)
    if not resource.namespaced:
        obj = {**obj, "metadata": {name: value for name, value in obj["metadata"].items() if name != "namespace"}}
    path = resource.path(obj)
    query = {"fieldManager": FIELD_MANAGER, "force": "true", **({"dryRun": "All"} if dry_run else {})}
    try:
        return api.parsed(api.raw("PATCH", path, obj, query=query, content_type=APPLY, retry=False), "PATCH", path)
    except ApiError as exc:
        if exc.status not in TRANSIENT or webhook_is_down(exc) or _SCHEMA.search(exc.found):
            raise
    return api.apply(obj, dry_run)


def rejection(subject: str, obj: Mapping[str, Any], error: ApiError) -> KubeadmError:
    """The error for an object that the API does not accept."""
    if is_immutable(error):
        return RefusedError(
            f"{title(obj)} cannot be updated, because the change affects an immutable field",
            where=subject,
            found=error.found,
            next_step=NextStep(
                "Undo the change in kube_addons",
                OR,
                ". Or, if the object holds no data and can be missing briefly, delete it (",
                Shell(f"{kubectl('delete', ObjectRef.of(obj))}", CONTROLLER),
                "), then run ",
                Playbook("site"),
                " again, which recreates it",
            ),
        )
    invalid = not error.next_step or _SCHEMA.search(error.found)
    step = (
        SetVariable("kube_addons").saying("Correct the add-on's settings, values or patches in kube_addons")
        if invalid
        else error.next_step
    )
    what = f"{title(obj)} was not accepted: {error.what}"
    return ApiError(what, status=error.status, where=subject, found=error.found, next_step=step)


def _lacks_empty_mapping(desired: Any, stored: Any) -> bool:
    if isinstance(desired, Mapping):
        found = stored if isinstance(stored, Mapping) else None
        return (
            not desired if found is None else any(_lacks_empty_mapping(desired[key], found.get(key)) for key in desired)
        )
    return isinstance(desired, list) and isinstance(stored, list) and any(map(_lacks_empty_mapping, desired, stored))


def _settle(api: KubeApi, obj: Object) -> Object:
    """Apply the object so that the next apply changes nothing.

    If a field such as `affinity` becomes empty, server-side apply drops it first, and stores it on the next attempt.
    """
    stored = send(api, obj)
    updated = stored["metadata"].get("generation", 1) > 1
    return send(api, obj) if updated and _lacks_empty_mapping(obj, stored) else stored


def apply_all(api: KubeApi, waiter: Waiter, subject: str, objects: Sequence[Object]) -> None:
    """Apply the objects. One that has to wait does not hold up the others, which may be what it is waiting for."""
    pending = list(objects)

    def attempt(obj: Object) -> NotReady | None:
        try:
            if _settle(api, obj)["metadata"].get("deletionTimestamp"):
                return NotReady(
                    f"{title(obj)} is being deleted",
                    NextStep("Check its finalizers: ", kubectl("describe", ObjectRef.of(obj))),
                )
        except ApiError as exc:
            if not (is_missing(exc) or webhook_is_down(exc)):
                raise rejection(subject, obj, exc) from None
            step = NextStep("Check the pods behind this webhook, ", THEN_RERUN)
            return NotReady(f"{title(obj)}: {exc.what} ({exc.found})", step if webhook_is_down(exc) else exc.next_step)
        pending.remove(obj)
        return None

    waiter.until(
        subject, "Some objects still cannot be applied", lambda: list(filter(None, map(attempt, list(pending))))
    )
