# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of action plugins that call a module repeatedly, while its host may be unreachable."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction


class ReconnectingAction(CollectionAction):
    WAITS_FOR_HOST = True

    def try_module(self, name: str, arguments: dict[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        try:
            return self._execute_module(
                module_name=f"quorum.kubeadm.{name}", module_args=arguments, task_vars=task_vars
            )
        except AnsibleError as exc:
            # Neither the persistent connection nor the temporary directory survives a reboot.
            self._connection._shell.tmpdir = None
            with suppress(AnsibleError):
                self._connection.reset()
            return {"failed": True, "unreachable": isinstance(exc, AnsibleConnectionFailure), "msg": str(exc)}
