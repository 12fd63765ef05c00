# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter: refuse before the first change what a later stage of the playbook would refuse."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import STAGES, StageContext


def stage_refusal(stages: Mapping[str, Sequence[str]], hostvars: Mapping[str, Any], **known: Any) -> str:
    """known: the other fields of StageContext."""
    context = StageContext(hostvars, **known)
    findings = [one for stage, hosts in stages.items() if hosts for one in STAGES[stage](list(hosts), context)]
    return failure_text(findings) if findings else ""


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"stage_refusal": stage_refusal}
