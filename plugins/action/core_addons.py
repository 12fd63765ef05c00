# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the core_addons module, and print what it changes."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.modules import core_addons
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.in_process import ApiAction


class ActionModule(ApiAction):
    MODULE = core_addons
    CHANGES = True

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        if steps := result.get("steps"):
            title = f"CoreDNS and kube-proxy settings that {'would change' if self._task.check_mode else 'changed'}:"
            self.messages.display("\n  ".join([title, *steps]))
        for note in result.get("notes") or ():
            self.messages.warning(note)
        return result
