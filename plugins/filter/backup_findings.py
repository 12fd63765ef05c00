# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter: refuse new backup destinations that would receive the PKI unencrypted."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.site import backup_encryption
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain

FACTS = "__kube_preflight_node"


def backup_findings(names: Sequence[str], hostvars: Any) -> dict[str, Any]:
    by_host, nodes = {}, {}
    for name in names:
        variables = hostvars[name]
        values = {key: plain(variables[key]) for key in backup_encryption.VARIABLES if key in variables}
        by_host[name] = backup_encryption.wanted(values)
        nodes[name] = result_of(variables, [FACTS]).get("node") or {}
    findings = backup_encryption.check_destinations(by_host, nodes)
    return {
        "refusal": failure_text(findings) if any(one.level == FATAL for one in findings) else "",
        "warnings": [f"Warning: {one.found}. Next: {one.next_step}" for one in findings if one.level != FATAL],
    }


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"backup_findings": backup_findings}
