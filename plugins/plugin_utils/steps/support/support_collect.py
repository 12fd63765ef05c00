# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect a host's part of a support bundle, and keep it on the controller for `support_archive`.

Options:
    request: The result of `support_plan`.
    max_bytes: The host's share of the size limit.

Results:
    problem: Why the host could not be read, if so.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.collection import (
    CollectingStep,
    module_arguments,
    staged_path,
)

SPEC: dict[str, Any] = {"request": {"type": "dict", "required": True}, "max_bytes": {"type": "int", "required": True}}


class Step(CollectingStep):
    SIDE_EFFECTS = True
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        arguments = module_arguments(options["request"]) | {"max_bytes": options["max_bytes"]}
        result = self.call_module(arguments, task_vars)
        if "problem" in result:
            return result
        staged_path(task_vars["inventory_hostname"]).write_text(result["part"], encoding="ascii")
        return {}
