# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the kubeconfig playbook."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError

ISSUE, LIST, REVOKE = "issue", "list", "revoke"
USER = re.compile(r"[A-Za-z0-9][A-Za-z0-9._@+-]{0,99}", re.ASCII)
ROLE = re.compile(r"[A-Za-z0-9][A-Za-z0-9._:-]{0,252}", re.ASCII)
NAMESPACE = re.compile(r"[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?", re.ASCII)
UNITS = {"m": 60, "h": 3600, "d": 86400}
# The API server issues no shorter token.
SHORTEST, LONGEST = 10 * UNITS["m"], 90 * UNITS["d"]
NAMES = {
    "user": (USER, "a name of letters, digits and ._@+-, such as alice@example.com"),
    "role": (ROLE, "the name of one role, such as view, edit, admin or cluster-admin"),
    "namespace": (NAMESPACE, "the name of one namespace"),
}
REQUIRED = {ISSUE: ("user", "role"), LIST: (), REVOKE: ("user",)}


@dataclass(frozen=True)
class AccessRequest:
    """When listing or revoking, an empty field matches every credential."""

    action: str
    user: str = ""
    role: str = ""
    namespace: str = ""
    seconds: int = 0


def parse_request(options: Mapping[str, Any]) -> AccessRequest:
    for name, (pattern, valid) in NAMES.items():
        value = options[name]
        # An empty namespace, as from an unset shell variable, must not grant the role in the whole cluster.
        if name in REQUIRED[options["action"]] if value is None else not pattern.fullmatch(value):
            raise InputError(
                f"kubeconfig_{name} is {'required' if value is None else 'invalid'}. Nothing was changed",
                found="" if value is None else repr(value),
                next_step=f"Set it to {valid}",
            )
    names = [options[name] or "" for name in NAMES]
    return AccessRequest(options["action"], names[0], names[1], names[2], parse_duration(options["duration"]))


def parse_duration(text: str) -> int:
    found = re.fullmatch(r"(\d{1,6})([mhd])", text, re.ASCII)
    seconds = int(found[1]) * UNITS[found[2]] if found else 0
    if not SHORTEST <= seconds <= LONGEST:
        raise InputError(
            "kubeconfig_duration is invalid. Nothing was changed",
            found=repr(text),
            next_step="Set it to a number with m, h or d, from 10m to 90d",
        )
    return seconds
