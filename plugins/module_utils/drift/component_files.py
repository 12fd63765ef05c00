# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe how the files of a control plane's components differ from the inventory, without their content. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..cluster.facts import NodeInfo
from ..cluster.running_settings import has_volume
from ..common.next_steps import NextStep, Playbook
from ..common.unchecked import items
from ..kubeadm.component_files import component_of
from ..kubeadm.config import AUDIT_POLICY
from ..kubeadm.static_pods import API
from .difference import EDITED, PENDING, ROLLING_RESTART, UNLISTED, Difference

FOUND = {
    "missing": "the file is missing",
    "changed": "the file differs from the inventory",
    "extra": "the file is not in the inventory",
}


def compare_files(node: NodeInfo, newer: Collection[str]) -> Iterator[Difference]:
    """newer: the files that were written after their component's manifest."""
    for path, change in node.settings.running.file_changes.items() if node.settings else ():
        origin = EDITED if path in newer else UNLISTED if change == "extra" else PENDING
        keep = (
            ""
            if origin == PENDING
            else "copy its content to kube_control_plane_files, or to the variable for this file"
        )
        yield Difference(node.name, component_of(path), path, FOUND[change], ROLLING_RESTART, origin=origin, keep=keep)


def compare_audit_policy(node: NodeInfo, result: Mapping[str, Any]) -> Iterator[Difference]:
    """result: from host_config in check mode. No playbook overwrites the default policy of a running API server."""
    if not node.settings or not has_volume(node.settings.desired.cluster, "audit-policy"):
        return
    flags = node.settings.running.flags.get(API, {})
    if flags.get("audit-policy-file") == AUDIT_POLICY and AUDIT_POLICY in items(result.get("changed_files")):
        found = "the file differs from the collection's default policy, or has other permissions"
        advice = NextStep("Copy the policy to kube_control_plane_audit_policy, then run ", Playbook("rolling_restart"))
        yield Difference(node.name, "unmanaged", AUDIT_POLICY, found, "", advice, EDITED)
