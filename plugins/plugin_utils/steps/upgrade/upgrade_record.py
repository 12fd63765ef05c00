# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the record of an upgrade on the controller, and stop a node's upgrade when one of its steps fails.

Stores on the controller what an upgrade has planned and done. Events are stored immediately. JSON and Markdown files
are written when the upgrade starts, fails or ends. With `step` it fails if one of `results` has failed or its host was
unreachable, so that the upgrade of the node stops there. `failed` always fails, after it has recorded the reason and
the nodes that are not finished.

Options:
    event: What happened.
    path: Path of the record on the controller, without a suffix.
    cluster: The cluster's name, for `started`.
    plan: The plan from `upgrade_plan`, for `started`.
    findings: The findings from `upgrade_plan`, for `started`.
    node: The node, for `node`, `step` and `failed`.
    since: When the work on the node began, for `step` and `failed`. Its start and its earlier steps are then recorded
        too, from the results that its tasks have registered.
    step: The step, for `step` and `failed`.
    summary: The result of the step in a few words.
    results: The registered results of the step's tasks.
    after: `kubernetes` from `node_info` by node, for `done`.
    nodes: Instead of `after`, the nodes whose facts `verify` has just read.
    availability_file: JSON file with the measured availability, for `done` and `failed`. It may be missing.

Results:
    path: Path of the record, without a suffix.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import record as upgrade_record
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import NODE_STEPS, VERIFY_FACTS

SPEC: dict[str, Any] = {
    "event": {"type": "str", "choices": ["started", "node", "step", "failed", "done"], "required": True},
    "path": {"type": "path", "required": True},
    "cluster": {"type": "str", "default": ""},
    "plan": {"type": "dict", "default": {}},
    "findings": {"type": "list", "elements": "dict", "default": []},
    "node": {"type": "str", "default": ""},
    "since": {"type": "float"},
    "step": {"type": "str", "default": ""},
    "summary": {"type": "str", "default": ""},
    "results": {"type": "list", "elements": "dict", "default": []},
    "after": {"type": "dict", "default": {}},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "availability_file": {"type": "path", "default": ""},
}
# The fields that are stored for each event, besides its name and time.
STORED = {
    "started": ("cluster", "plan", "findings"),
    "node": ("node",),
    "step": ("node", "step", "summary"),
    "failed": ("node", "step", "problem", "left"),
    "done": ("after", "availability", "left"),
}


def read_events(path: str) -> list[dict[str, Any]]:
    """An interrupted run may have left an incomplete last line, which is ignored."""
    try:
        with open(f"{path}.events", encoding="utf-8") as stream:
            lines = stream.read().splitlines()
    except FileNotFoundError:
        return []
    events = []
    for line in lines:
        try:
            events.append(json.loads(line))
        except ValueError:
            continue
    return events


def append_event(path: str, event: Mapping[str, Any]) -> None:
    """Append the event in a single write, because several nodes may write at the same time."""
    os.makedirs(os.path.dirname(path) or ".", mode=0o700, exist_ok=True)
    descriptor = os.open(f"{path}.events", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
    try:
        os.write(descriptor, (json.dumps(event) + "\n").encode())
    finally:
        os.close(descriptor)


def write_record(path: str, events: list[dict[str, Any]]) -> None:
    document = upgrade_record.record(events)
    texts = {".json": json.dumps(document, indent=2) + "\n", ".md": upgrade_record.markdown(document)}
    for suffix, text in texts.items():
        with open(f"{path}{suffix}.new", "w", encoding="utf-8") as stream:
            stream.write(text)
        os.replace(f"{path}{suffix}.new", f"{path}{suffix}")


def problem_of(results: list[Mapping[str, Any]]) -> str:
    """Why the step failed, "" if all of its results are successful."""
    for result in results:
        for one in result.get("results") or [result]:
            if one.get("unreachable"):
                return f"the host became unreachable: {' '.join(str(one.get('msg') or '').split())}"
            if one.get("failed"):
                return str(one.get("msg") or "it failed")
    return ""


def earlier_events(node: str, since: float | None, task_vars: Mapping[str, Any]) -> list[dict[str, Any]]:
    if since is None:
        return []
    results = [(step, plain(task_vars[register])) for register, step in NODE_STEPS.items() if register in task_vars]
    return upgrade_record.node_events(node, since, results)


def final_facts(nodes: list[str], hostvars: Mapping[str, Any]) -> dict[str, Any]:
    """The `kubernetes` facts that each node registered after the upgrade."""
    return {name: plain(untemplated(hostvars, name)[VERIFY_FACTS]["node"]["kubernetes"]) for name in nodes}


def read_availability(path: str) -> Any:
    """The availability that a prober measured during the upgrade, or None if none was running."""
    if not path or not os.path.exists(path):
        return None
    with open(path, "rb") as stream:
        return json.loads(clean(stream.read(), path))


class Step(PlanAction):
    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        path, event = options["path"], options["event"]
        problem = problem_of(options["results"])
        result = {"path": path}
        if self._task.check_mode:
            return result
        if event == "step" and problem:
            # This is not recorded as a step. The rescue that follows records the failure.
            return result | {"failed": True, "msg": f"{options['node']}: {options['step']}: {problem}"}
        try:
            for earlier in earlier_events(options["node"], options["since"], task_vars):
                append_event(path, earlier)
            if event in ("failed", "done"):
                options["left"] = upgrade_record.left(read_events(path))
                options["problem"] = problem or options["summary"]
                options["after"] = upgrade_record.running(
                    options["after"] or final_facts(options["nodes"], task_vars.get("hostvars", {}))
                )
                options["availability"] = read_availability(options["availability_file"])
            append_event(path, {"event": event, "at": time.time(), **{key: options[key] for key in STORED[event]}})
            if event in ("started", "failed", "done"):
                write_record(path, read_events(path))
        except (OSError, ValueError) as exc:
            raise AnsibleActionFail(f"Cannot write the record to {path}: {exc}") from exc
        return result | ({"failed": True, **self.failure(options).result()} if event == "failed" else {})

    @staticmethod
    def failure(options: Mapping[str, Any]) -> KubeadmError:
        left = ", ".join(options["left"]) or "none"
        return KubeadmError(
            f"{options['problem']}\nThe run stopped at {options['node']}. Not finished: {left}. The other "
            "nodes were not changed",
            next_step=NextStep(
                "Fix this problem, ", THEN_RERUN, f". It continues with {options['node']}. Record: {options['path']}.md"
            ),
        )
