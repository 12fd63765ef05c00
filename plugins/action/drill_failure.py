# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action for drill_failure. A run that has lost its lock may not inject a failure, but may still roll one back."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedModule


class ActionModule(FencedModule):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        network = (result.get("machine") or {}).get("network")
        if network and self._connection.transport == "local":
            # Any SSH session that the module has found is the operator's login to the controller.
            network.update(ssh_client="", ssh_port=0)
        return result

    def refused(self) -> dict[str, Any]:
        return super().refused() if self._task.args.get("state") == "started" else {}
