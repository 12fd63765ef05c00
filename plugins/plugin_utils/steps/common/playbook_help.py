# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the list of the public playbooks, or one playbook's options and an example.

Options:
    playbook: The playbook to explain. If it is empty, all are listed.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import help_text, specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import shown_path

SPEC: dict[str, Any] = {"playbook": {"type": "str", "default": ""}}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        docs = shown_path(str(specs.PLAYBOOKS.parent / "docs"))
        if options["playbook"]:
            text = help_text.explain(help_text.find_playbook(options["playbook"]), docs)
        else:
            text = help_text.overview(docs)
        self.messages.display(f"\n{text}\n\n")
        return {}
