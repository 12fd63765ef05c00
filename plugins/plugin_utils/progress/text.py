# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text for the progress callback: times, host lists, and the messages in task results."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_keys import (
    describe_rejected_key,
    host_key_step,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.login_errors import sudo_prompt_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import natural

HOSTS_SHOWN = 8
HIDDEN = "The output is hidden because the task sets no_log."
# Output from a host must not be able to move the cursor or rewrite earlier lines.
CONTROL_CHARACTERS = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]|[\x00-\x08\x0b-\x1f\x7f-\x9f]")
# Ansible adds these keys to a result. They are not part of what a debug task prints.
BOOKKEEPING = {"changed", "failed", "skipped", "invocation", "warnings", "deprecations", "exception"}
LOOP_KEYS = ("ansible_loop_var", "ansible_index_var")

Result = Mapping[str, Any]


def clock(seconds: float) -> str:
    """Format a duration as 0:07, 12:30 or 1:02:03."""
    minutes, rest = divmod(int(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"


def all_hosts(hosts: Iterable[str]) -> str:
    """List every host, with w2 before w10."""
    return ", ".join(sorted(set(hosts), key=natural))


def some_hosts(hosts: Iterable[str]) -> str:
    """List the hosts, or only the first few of a long list."""
    ordered = sorted(set(hosts), key=natural)
    if len(ordered) <= HOSTS_SHOWN:
        return ", ".join(ordered)
    return f"{', '.join(ordered[:3])} and {len(ordered) - 3} more"


def printable(text: str) -> str:
    """Remove terminal control sequences."""
    return CONTROL_CHARACTERS.sub("", text)


def error_message(result: Result) -> str:
    """Explain why a task failed, with the next step on a separate line."""
    if "censored" in result:
        return HIDDEN
    failed = [item for item in _items(result) if item.get("failed") or item.get("unreachable")]
    if failed:
        return "\n".join(dict.fromkeys(map(error_message, failed)))
    message = str(result.get("msg") or result.get("reason") or "").removeprefix("Task failed: ").strip()
    for label in ("Where", "Found", "Next") if result.get("error") else ("Next",):
        message = message.replace(f". {label}: ", f".\n{label}: ")
    lines = [message] if message else []
    if result.get("rc"):
        lines.append(f"Exit status: {result['rc']}")
    for keys in (("stderr", "stdout"), ("module_stderr", "module_stdout")):
        output = next(filter(None, (str(result.get(key) or "").strip() for key in keys)), "")
        if output and output not in message:
            lines.append(output)
    return "\n".join(lines) or "The task failed without a message. Use -v to see its full result."


def login_problem(result: Result) -> str:
    """The next step if SSH has rejected the host's key or sudo has timed out, otherwise ""."""
    message = error_message(result)
    if step := sudo_prompt_step(message):
        return f"Timeout waiting for sudo's password prompt.\nNext: {step}"
    problem = describe_rejected_key(message)
    return problem and f"SSH does not connect, because {problem.partition('. ')[0]}.\nNext: {host_key_step(problem)}"


def debug_message(result: Result) -> str:
    """Return what a debug task prints. Each list entry gets its own line, so that commands can be pasted."""
    if "censored" in result:
        return ""
    if items := _items(result):
        return "\n".join(filter(None, (debug_message(item) for item in items if not item.get("skipped"))))
    if "msg" in result:
        message = result["msg"]
        entries = message if isinstance(message, list) else [message]
        return "\n".join(_plain(entry) for entry in entries if entry is not None).strip("\n")
    hidden = {*BOOKKEEPING, *LOOP_KEYS, *(result.get(key) for key in LOOP_KEYS)}
    shown = {key: value for key, value in result.items() if key not in hidden and not key.startswith("_ansible")}
    return "\n".join(f"{key}: {_plain(value)}" for key, value in shown.items())


def _items(result: Result) -> list[Result]:
    """The results of a loop's items. Package modules also return `results`, but as a list of strings."""
    items = result.get("results")
    return [item for item in items if isinstance(item, Mapping)] if isinstance(items, list) else []


def _plain(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value, indent=2, ensure_ascii=False, default=str)
