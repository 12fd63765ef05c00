# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolve a host's drain options, including their deprecated aliases.

Kept for callers of the released name. The playbooks use the `option` lookup.

Reads `drain_policy`, `drain_seconds`, `drain_wait_seconds` and `drain_unmanaged` from the host's variables. The
deprecated `upgrade_drain_*` aliases take precedence.

Results:
    options: The options for `kube_drain` that the user has set.
    sources: The variable that each option comes from.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.drain_options import drain_variables

SPEC: dict[str, Any] = {}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        sources = drain_variables(task_vars, "upgrade")
        options = {option: plain(self._templar.template(task_vars[name])) for option, name in sources.items()}
        return {"options": options, "sources": sources}
