# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Receipts: the arguments of successful module calls, stored on the host.

node_info plans these calls again against the host's current state. A receipt is proven when its plan has no steps:
then the task has nothing to do, and Ansible does not have to call its module.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from typing import Any

from ..errors import InputError, KubeadmError
from .file_cache import json_object, write_json
from .host import Host

FOLDER = "/var/lib/quorum-kubeadm/receipts"
OPTION: dict[str, Any] = {
    "type": "dict",
    "options": {
        "name": {"type": "str", "required": True},
        "known": {"type": "dict", "default": {}},
        "digest": {"type": "str"},
        "inputs": {"type": "str"},
    },
}

# digest hashes the call's arguments; inputs hashes everything they depend on (see plugin_utils/site/inputs_digest).
STORED = ("digest", "inputs")

# Returns the steps that a module would take on the host if it were called now with these arguments.
PlanSteps = Callable[[Host, dict[str, Any]], list[str]]


def receipt_path(name: str) -> str:
    """The path of the receipt with this name."""
    if not name.replace("_", "").replace("-", "").isalnum():
        raise InputError(
            "A receipt name may contain only letters, digits, - and _",
            found=repr(name[:80]),
            next_step="Correct `receipt`",
        )
    return f"{FOLDER}/{name}.json"


def store(host: Host, module: str, params: Mapping[str, Any], *, check_mode: bool) -> None:
    """Store the call's arguments. Without a digest, as for calls with secrets, an old receipt is removed."""
    receipt = params.get("receipt")
    if check_mode or not receipt:
        return
    path = receipt_path(receipt["name"])
    if not receipt["digest"]:
        if host.exists(path):
            os.unlink(host.real(path))
        return
    arguments = {name: value for name, value in params.items() if name != "receipt" and not name.startswith("_")}
    write_json(host, path, {"module": module, **{key: receipt.get(key) for key in STORED}, "params": arguments})


def proven(host: Host, planners: Mapping[str, PlanSteps]) -> dict[str, dict[str, str]]:
    """Digest and inputs of every receipt whose call has nothing to do, by name."""
    found = {}
    for name in host.names(FOLDER):
        receipt = json_object(host.read_text(f"{FOLDER}/{name}"))
        plan_steps = planners.get(str(receipt.get("module")))
        if name.endswith(".json") and plan_steps and _is_proven(host, plan_steps, receipt):
            found[name.removesuffix(".json")] = {key: str(receipt.get(key) or "") for key in STORED}
    return found


def _is_proven(host: Host, plan_steps: PlanSteps, receipt: Mapping[str, Any]) -> bool:
    """A receipt that cannot be planned, because it is corrupt or from another version, is not proven."""
    try:
        return not plan_steps(host, receipt["params"])
    except (KubeadmError, OSError, KeyError, TypeError, AttributeError, ValueError):
        return False
