# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an object's managedFields, to tell whether an apply would change it and which fields controllers own. Pure."""

from __future__ import annotations

import base64
import copy
import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ..kube.client import FIELD_MANAGER
from ..kube.pod_templates import field_at

Object = dict[str, Any]
Same = Callable[[Any, Any], bool]
# The API server does not track owners of these.
UNTRACKED = ("name", "namespace", "creationTimestamp")
REPLICAS = ("spec", "replicas")


def applied_fields(live: Mapping[str, Any]) -> Object | None:
    """The fields that this collection has applied, or None if it has never applied the object."""
    for entry in live["metadata"].get("managedFields") or ():
        if entry.get("manager") == FIELD_MANAGER and entry.get("operation") == "Apply" and not entry.get("subresource"):
            return dict(entry.get("fieldsV1") or {})
    return None


def is_scaled_to_zero(workload: Mapping[str, Any]) -> bool:
    """Whether another client has stopped all replicas. A manifest that sets 0 means it."""
    return field_at(workload, *REPLICAS) == 0 and field_at(applied_fields(workload), "f:spec", "f:replicas") is None


def equal(desired: Any, live: Any) -> bool:
    return bool(desired == live)


def equal_but_for_defaults(desired: Any, live: Any) -> bool:
    if isinstance(desired, Mapping) and isinstance(live, Mapping):
        return all(equal_but_for_defaults(value, live.get(name)) for name, value in desired.items())
    if isinstance(desired, list) and isinstance(live, list):
        return len(desired) == len(live) and all(map(equal_but_for_defaults, desired, live))
    return equal(desired, live)


def is_applied(desired: Mapping[str, Any], live: Mapping[str, Any], same: Same = equal) -> bool:
    """Whether we own exactly the desired fields, with the desired values. If not, only a dry run can tell."""
    owned = applied_fields(live)
    if owned is None or desired["apiVersion"] != live["apiVersion"]:
        return False
    tracked = {name: value for name, value in desired.items() if name not in ("apiVersion", "kind")}
    tracked["metadata"] = {name: value for name, value in desired["metadata"].items() if name not in UNTRACKED}
    if not tracked["metadata"]:
        del tracked["metadata"]
    if "f:status" not in owned:
        tracked.pop("status", None)
    return _matches(tracked, live, owned, same)


def _matches(desired: Any, live: Any, owned: Mapping[str, Any], same: Same) -> bool:
    children = {key: value for key, value in owned.items() if key != "."}
    if not children or all(key.startswith("v:") for key in children):
        return same(desired, live)
    if isinstance(desired, Mapping) and isinstance(live, Mapping):
        names = {key[2:] for key in children}
        wanted = {name for name, value in desired.items() if value is not None or name in names}
        return names == wanted and all(_matches(desired[n], live.get(n), children[f"f:{n}"], same) for n in names)
    if isinstance(desired, list) and isinstance(live, list) and len(desired) == len(live) == len(children):
        fields = [_entry_fields(children, entry) for entry in live]
        return all(
            one is not None and _matches(wanted, found, one, same) for wanted, found, one in zip(desired, live, fields)
        )
    return False


def _entry_fields(owned: Mapping[str, Any], entry: Any) -> Object | None:
    """The owned fields of one entry of a list that is merged by key."""
    for key, fields in owned.items():
        if key.startswith("k:") and equal_but_for_defaults(json.loads(key[2:]), entry):
            return dict(fields)
    return None


def _controller_owns(live: Mapping[str, Any], path: Sequence[Any]) -> bool:
    """path: field names, and list entries as mappings. A change made with kubectl is drift, and is corrected."""
    for entry in live["metadata"].get("managedFields") or ():
        manager, fields = str(entry.get("manager")), entry.get("fieldsV1")
        for part in path:
            fields = (fields or {}).get(f"f:{part}") if isinstance(part, str) else _entry_fields(fields or {}, part)
        if fields is not None and manager != FIELD_MANAGER and not manager.startswith("kubectl"):
            return True
    return False


def _delegated(obj: Object) -> Iterator[tuple[Any, tuple[Any, ...]]]:
    """Fields that a manifest only initializes, each as the mapping that contains it and its path."""
    for path in (
        REPLICAS,
        ("spec", "caBundle"),
        ("spec", "conversion", "webhook", "clientConfig", "caBundle"),
    ):
        yield field_at(obj, *path[:-1]), path
    if obj["kind"].endswith("WebhookConfiguration"):
        for hook in obj.get("webhooks") or ():
            yield field_at(hook, "clientConfig"), ("webhooks", hook, "clientConfig", "caBundle")
    if obj["kind"] == "Secret":
        yield from ((obj["data"], ("data", key)) for key, value in list((obj.get("data") or {}).items()) if not value)


def without_controller_fields(
    desired: Mapping[str, Any], live: Mapping[str, Any] | None, is_autoscaled: Callable[[], bool]
) -> Object:
    """The object to apply. It leaves out what a controller has taken over, which an apply would reset on every run."""
    obj = copy.deepcopy(dict(desired))
    if obj["kind"] == "ClusterRole" and obj.get("aggregationRule"):
        obj.pop("rules", None)
    if obj["kind"] == "Secret" and all(isinstance(text, str) for text in (obj.get("stringData") or {}).values()):
        # Server-side apply never removes a key that was written through stringData.
        encoded = {
            key: base64.b64encode(text.encode()).decode() for key, text in (obj.pop("stringData", 0) or {}).items()
        }
        obj |= {"data": {**(obj.get("data") or {}), **encoded}} if encoded else {}
    for parent, path in _delegated(obj):
        is_taken = live and isinstance(parent, dict) and path[-1] in parent and _controller_owns(live, path)
        if is_taken and (path != REPLICAS or is_autoscaled()):
            parent.pop(path[-1], None)
    return obj
