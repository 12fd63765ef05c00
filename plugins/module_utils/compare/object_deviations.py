# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare an object of kubeadm or of the pod network with its manifest, field by field. Pure.

A value counts only if a person or another tool has written it. That leaves out the API server's defaults, and the
settings that `site` has applied on top of the manifest.
"""

from __future__ import annotations

import difflib
import json
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..common.reversible import kubectl, save_and_restore, with_rollback
from ..common.secret_flags import HIDDEN, shown_value
from ..common.secret_text import hide_directives, hide_shapes
from .deviation import (
    Deviation,
    describe_lines,
    distinct_terms,
    is_redacted,
    sed_pattern,
    sed_replacement,
)
from .host_files import text_lines
from .managed_fields import FieldPath, FieldWrite, Object, foreign_write, writes

WORKLOADS = ("DaemonSet", "Deployment")
ACCESS = ("ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding")
KINDS = (*WORKLOADS, *ACCESS, "ConfigMap", "Service", "Namespace")
# An autoscaler sets the replicas, and `kubectl rollout restart` the annotation.
IGNORED = (("status",), ("spec", "replicas"), ("spec", "template", "metadata", "annotations"))
IMMUTABLE = ("roleRef", "clusterIP", "clusterIPs")
# The fields that no component works without.
ESSENTIAL = ("rules", "subjects", "selector", "data", "hostNetwork", "securityContext", "serviceAccountName", "volumes")
MAX_EDIT = 600
_PUBLIC_VARIABLES = ("KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT")


def title(obj: Object) -> str:
    metadata = obj["metadata"]
    return f"the {obj['kind']} {'/'.join(filter(None, (metadata.get('namespace'), metadata['name'])))}"


def compact(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def _is_empty(value: Any) -> bool:
    return value in (None, "", [], {}) or value is False


def _have_same_items(live: Any, wanted: Any) -> bool:
    if not (isinstance(live, list) and isinstance(wanted, list) and len(live) == len(wanted)):
        return False
    pairs = zip(live, wanted)
    return all(isinstance(a, Mapping) and isinstance(b, Mapping) and a.get("name") == b.get("name") for a, b in pairs)


def differing_fields(live: Any, wanted: Any, path: FieldPath = ()) -> Iterator[tuple[FieldPath, Any, Any]]:
    if path in IGNORED or (path[:1] == ("metadata",) and path[1:2] not in ((), ("labels",))):
        return
    if isinstance(live, Mapping) and isinstance(wanted, Mapping):
        for key in sorted({*live, *wanted}):
            yield from differing_fields(live.get(key), wanted.get(key), (*path, key))
    elif _have_same_items(live, wanted):
        for position, (item, wanted_item) in enumerate(zip(live, wanted)):
            yield from differing_fields(item, wanted_item, (*path, position))
    elif str(live) != str(wanted) and not (_is_empty(live) and _is_empty(wanted)):
        yield path, live, wanted


def _public(value: Any) -> Any:
    """Any environment variable can be a secret."""
    if isinstance(value, Mapping):
        is_variable = "name" in value and value["name"] not in _PUBLIC_VARIABLES
        return {key: HIDDEN if is_variable and key == "value" else _public(inner) for key, inner in value.items()}
    return [_public(item) for item in value] if isinstance(value, list) else value


def _shown(obj: Object, path: FieldPath) -> list[str]:
    """A field without secrets, as one text for each item of a list."""
    value = _public(obj)
    for key in path:
        value = value[key] if isinstance(key, int) else value.get(key)
    items = value if isinstance(value, list) else [] if value is None else [value]
    texts = (item if isinstance(item, str) else json.dumps(item, sort_keys=True) for item in items)
    return [" ".join(shown_value(str(path[-1]), hide_shapes(hide_directives(text))).split()) for text in texts]


def _as_kubectl_prints(text: str) -> str:
    """Inside a JSON string. Go also escapes these three characters."""
    return re.sub("[<>&]", lambda match: f"\\u{ord(match[0]):04x}", compact(text)[1:-1])


def text_edits(live: str, wanted: str) -> Iterator[tuple[str, str]]:
    """Each changed passage and its replacement, with as many of the lines around it as make it unique."""
    old, new = live.splitlines(keepends=True), wanted.splitlines(keepends=True)
    matcher = difflib.SequenceMatcher(None, [line.strip() for line in old], [line.strip() for line in new], False)
    for tag, start, end, new_start, new_end in matcher.get_opcodes():
        for context in range(len(old) + 1) if tag != "equal" else ():
            before, after = old[max(0, start - context) : start], old[end : end + context]
            passage = "".join([*before, *old[start:end], *after])
            if live.count(passage) == 1:
                yield passage, "".join([*before, *new[new_start:new_end], *after])
                break


@dataclass(frozen=True)
class ObjectComparison:
    component: str
    # The DaemonSets and Deployments that read the component's ConfigMaps when they start.
    workloads: Sequence[Object]
    now: datetime

    def compare(self, live: Object | None, wanted: Object) -> Iterator[Deviation]:
        if live is None:
            create = f"printf %s {shlex.quote(compact(wanted))} | kubectl create -f -"
            undo = NextStep("Create it: ", self._with_restart(wanted, create))
            yield replace(self._deviation(wanted, "does not exist", undo, None), is_harmful=True)
            return
        history = writes(live, self.now)
        for path, value, wanted_value in differing_fields(live, wanted):
            # The removal of a field leaves no trace of its author.
            write = foreign_write(history, () if value is None else path)
            if write and path[0] == "data" and isinstance(wanted_value, str) and value and "\n" in value:
                yield from self._text(live, str(path[-1]), wanted_value, write)
            elif write or value is None:
                yield self._field(live, wanted, path, wanted_value, write)

    def _deviation(self, obj: Object, found: str, undo: str, write: FieldWrite | None, *terms: str) -> Deviation:
        denials = ("forbidden", "unauthorized", "serviceaccount") if obj["kind"] in ACCESS else ()
        found += f" (by {write.manager})" if write else ""
        age = write.age if write else None
        return Deviation("", self.component, title(obj), found, undo, (*terms, *denials), age, is_drift=True)

    def _with_restart(self, obj: Object, command: str) -> Shell:
        """A change of a workload starts its own rollout. Other pods would stay in their back-off."""
        restarted = () if obj["kind"] in (*WORKLOADS, "Service") else self.workloads
        commands = [command, *(kubectl(workload, "rollout restart") for workload in restarted)]
        return Shell(" && ".join(commands), CONTROLLER)

    def _revert(self, live: Object, command: str, verb: str = "replace") -> NextStep:
        save, restore = save_and_restore(live, verb)
        step = NextStep("Revert that: ", self._with_restart(live, f"{save} && {command}"))
        return with_rollback(step, self._with_restart(live, restore))

    def _field(self, live: Object, wanted: Object, path: FieldPath, value: Any, write: FieldWrite | None) -> Deviation:
        current, expected = _shown(live, path), _shown(wanted, path)
        pointer = "".join(f"/{str(key).replace('~', '~0').replace('/', '~1')}" for key in path)
        patch = {"op": "remove", "path": pointer} if value is None else {"op": "add", "path": pointer, "value": value}
        command, verb = kubectl(live, "patch", "--type=json", "-p", compact([patch])), "replace"
        if set(path).intersection(IMMUTABLE):
            verb = "replace --force"
            command = f"printf %s {shlex.quote(compact(wanted))} | kubectl {verb} -f -"
        undo = self._revert(live, kubectl(live, "edit") if is_redacted(" ".join(expected)) else command, verb)
        added, missing = ([item for item in a if item not in b] for a, b in ((current, expected), (expected, current)))
        found = f"{describe_lines(added, missing)} in {'.'.join(map(str, path))}"
        deviation = self._deviation(live, found, undo, write, *distinct_terms(added, missing))
        return replace(deviation, is_harmful=not current and not set(path[-2:]).isdisjoint(ESSENTIAL))

    def _text(self, live: Object, key: str, wanted: str, write: FieldWrite) -> Iterator[Deviation]:
        # A passage alone may not look like a secret, so only lines that the whole text keeps are shown.
        public = set(text_lines(live["data"][key]))
        for old, new in text_edits(live["data"][key], wanted):
            current, expected = [line if line in public else HIDDEN for line in text_lines(old)], text_lines(new)
            if current == expected:
                continue
            added, missing = (
                [line for line in a if line not in b] for a, b in ((current, expected), (expected, current))
            )
            script = f"s#{sed_pattern(_as_kubectl_prints(old))}#{sed_replacement(_as_kubectl_prints(new))}#"
            command = f"{kubectl(live, 'get', '-o', 'json')} | sed {shlex.quote(script)} | kubectl replace -f -"
            if is_redacted(" ".join([*current, hide_shapes(hide_directives(old + new))])) or len(script) > MAX_EDIT:
                command = kubectl(live, "edit")
            found = f"{describe_lines(added, missing)} in {key}"
            yield self._deviation(live, found, self._revert(live, command), write, *distinct_terms(added, missing))


def is_other_release(live: Object, wanted: Object, now: datetime) -> bool:
    """Whether a playbook or kubeadm has installed another image, so that the manifest is no reference."""
    history = writes(live, now)
    return any(
        path[-1] == "image" and not foreign_write(history, path) for path, *_values in differing_fields(live, wanted)
    )
