# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module, and adds whether this host's connection keeps module arguments off the disks."""

from __future__ import annotations

from typing import Any

from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionModule


class ActionModule(CollectionModule):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        if "files" in result.get("rotation", {}):
            is_off = self._connection.has_option("pipelining") and not self._connection.get_option("pipelining")
            result["rotation"]["pipelining"] = not (is_off or constants.DEFAULT_KEEP_REMOTE_FILES)
        return result
