# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run certificate_info on the host, and parse the certificates on the controller."""

from __future__ import annotations

from datetime import datetime, timezone
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.modules.certificate_info import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.certificates.parse import parse_files


class ActionModule(CollectionAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, validated = self.validate_argument_spec(SPEC)
        options = plain(validated)
        result.update(
            self._execute_module(
                module_name="quorum.kubeadm.certificate_info", module_args=options, task_vars=task_vars
            )
        )
        if "certificates" in result:
            result.update(parse_files(options, result["certificates"], datetime.now(timezone.utc)))
        return result
