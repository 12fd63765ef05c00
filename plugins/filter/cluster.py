# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter: settings in the inventory that differ from the running cluster and cannot be changed."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import live_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.running_settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def fixed_differences(node: Mapping[str, Any], playbook: str = "") -> list[str]:
    """Settings of a control plane that this playbook cannot change, but that differ in the inventory."""
    settings = parse_settings(plain(node))
    found = live_inputs.find_differences("", settings, playbook) if settings else ()
    return [f"{finding.found}. Next: {finding.next_step}" for finding in found if finding.level == FATAL]


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"fixed_differences": fixed_differences}
