# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe manual changes to the kubelet's service and drop-in files, which the kubelet role overwrites. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..common.findings import Finding, warning
from ..common.unchecked import items
from .facts import NodeInfo

CHECK = "manual-change"
VARIABLES = {"LimitNOFILE": "kubelet_limit_nofile", "OOMScoreAdjust": "kubelet_oom_score_adjust"}


def describe_edit(edit: Mapping[str, Any]) -> str:
    """edit: an entry of `kubelet_edits` in node_info."""
    verbs = {"added": "added", "removed": "removed", "settings": "changed", "fields": "set"}
    parts = [f"{verb} {' '.join(items(edit[key]))}" for key, verb in verbs.items() if edit.get(key)]
    return f"{edit['path']}: {', '.join(parts)}"


def keep_edit(edit: Mapping[str, Any]) -> str:
    """How to keep the edit, as a phrase that starts with a verb."""
    settings = list(items(edit.get("settings")))
    variables = ["kubelet_extra_args"] if edit.get("added") or edit.get("removed") else []
    variables += ["kubelet_config"] if edit.get("fields") else []
    variables += [VARIABLES[name] for name in settings if name in VARIABLES]
    others = " and ".join(name for name in settings if name not in VARIABLES)
    steps = [f"set {' and '.join(variables)} to match"] if variables else []
    steps += [f"move {others} to a new drop-in in /etc/systemd/system/kubelet.service.d"] if others else []
    return ", and ".join(steps)


def check_edits(name: str, node: NodeInfo) -> Iterator[Finding]:
    for edit in node.kubernetes.kubelet_edits:
        found = f"site and rolling_restart overwrite a manual change to {describe_edit(edit)}"
        yield warning(name, CHECK, found, f"To keep it, {keep_edit(edit)}")
