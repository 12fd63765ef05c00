# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Skips a module call when the host's receipt proves that there is nothing to do."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.file_digest import COLLECTION, host_code_digest
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction

SECRET = "secret_b64"  # noqa: S105 - the name of an option


def code_digest(module: str) -> str:
    """Hash the module's code, so that a receipt written by older code is no longer valid."""
    source = (COLLECTION / "plugins" / "modules" / f"{module}.py").read_bytes()
    return hashlib.sha256(source + host_code_digest().encode()).hexdigest()


def contains_secret(value: Any) -> bool:
    """Whether the arguments contain a secret. Not even the hash of a secret is stored."""
    if isinstance(value, Mapping):
        return any(key == SECRET or contains_secret(entry) for key, entry in value.items())
    return isinstance(value, list) and any(contains_secret(entry) for entry in value)


def digest_of(module: str, arguments: Mapping[str, Any]) -> str | None:
    """Hash a module call. Returns None if its arguments contain a secret."""
    if contains_secret(arguments):
        return None
    text = json.dumps([code_digest(module), module, arguments], sort_keys=True, default=str)
    return hashlib.sha256(text.encode()).hexdigest()


class ReceiptAction(FencedAction):
    """Skips the module if its receipt is proven. Otherwise runs the module, which stores a receipt.

    UNCHANGED: lists in the module's result that are empty when nothing was changed.
    """

    MODULE = ""
    UNCHANGED: tuple[str, ...] = ("steps",)

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        arguments = plain(self._task.args)
        receipt = arguments.pop("receipt", None)
        if receipt is not None:
            if not isinstance(receipt, dict) or not receipt.get("name"):
                raise AnsibleActionFail("`receipt` must be a dictionary with a name")
            digest = digest_of(self.MODULE, arguments)
            known = receipt.get("known") or {}
            current = {"digest": digest, "inputs": known.get("inputs") or ""}
            if digest and (known.get("proven") or {}).get(receipt["name"]) == current:
                result.update(changed=False, proven=True, **{name: [] for name in self.UNCHANGED})
                return result
            arguments["receipt"] = {"name": receipt["name"], **current}
        result.update(
            self._execute_module(
                module_name=f"quorum.kubeadm.{self.MODULE}", module_args=arguments, task_vars=task_vars
            )
        )
        return result
