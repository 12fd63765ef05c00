# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the operator what a support bundle lacks because of its size. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import counted, names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import natural
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import is_cut
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.archive import CLUSTER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.shares import failing_hosts


def left_out_lines(left_out: Sequence[str], status: Mapping[str, Any]) -> list[str]:
    failing = set(failing_hosts(status))
    kinds = {
        "with a failure": [name for name in left_out if name in failing],
        "without a failure": [name for name in left_out if name not in failing],
    }
    return [
        f"Left out to keep the size limit: {counted(len(hosts), 'worker')} {kind} ({names(hosts)})."
        for kind, hosts in kinds.items()
        if hosts
    ]


def cut_lines(files: Mapping[str, str]) -> list[str]:
    cut = sorted(name for name, text in files.items() if is_cut(text))
    of_api = [name for name in cut if name.startswith(CLUSTER)]
    owners = [name.split("/")[1] for name in cut if not name.startswith(CLUSTER)]
    lines = [f"Shortened: {names(of_api)}."] if of_api else []
    if owners:
        hosts = names(sorted(set(owners), key=natural))
        lines.append(f"Cut to the newest lines: {counted(len(owners), 'file')} of {hosts}.")
    return lines
