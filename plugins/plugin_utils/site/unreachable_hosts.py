# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why a host has no facts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_keys import describe_rejected_key

# These show that privilege escalation has failed, so the machine is reachable.
BECOME_WORDS = ("sudo", "become", "password is required", "incorrect password", "privilege")


def problem_of(facts: Mapping[str, Any]) -> tuple[bool, str]:
    """Whether the host is unreachable, as opposed to misconfigured, and a description of the problem."""
    if not facts:
        return True, "the task did not run there"
    text = (
        str(facts.get("msg") or facts.get("module_stderr") or "no reason given").strip().removeprefix("Task failed: ")
    )
    if facts.get("unreachable") and (rejected := describe_rejected_key(text)):
        return True, rejected
    tail = str(facts.get("module_stderr") or "").strip().splitlines()
    if tail and tail[-1] not in text:
        text = f"{text} ({tail[-1]})"
    # A login that refuses the user, as on cloud images, prints its reason to stdout. It comes first, so that it is
    # not cut off. Output with a brace may be part of a module's result, which can contain secrets.
    printed = str(facts.get("module_stdout") or "").strip()
    if printed and not {"{", "}"} & set(printed):
        text = f"the host printed: {printed.splitlines()[-1]} ({text})"
    become_failed = any(word in text.lower() for word in BECOME_WORDS)
    return bool(facts.get("unreachable")) and not become_failed, " ".join(text.split())[:300]
