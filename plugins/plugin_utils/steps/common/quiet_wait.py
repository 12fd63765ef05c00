# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for a fixed time. Unlike ansible.builtin.pause, this prints nothing and does not read the terminal.

Options:
    seconds: How long to wait.

Results:
    waited_seconds: The same number.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {"seconds": {"type": "int", "required": True}}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        time.sleep(options["seconds"])
        return {"waited_seconds": options["seconds"]}
