# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check what each etcd member does at its next start, and whether it has its data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook
from ..common.node_result import kubernetes_of
from ..common.report_rows import Row, names
from ..host.etcd_manifest import BOOTSTRAPS, REJOINS
from ..host.etcd_start import DATA_DIR, MANIFEST

CHECK = "etcd data"
DOCS = "docs/troubleshooting.md"
RISKS = {
    BOOTSTRAPS: "would bootstrap a new, empty cluster if it started without its data",
    REJOINS: "would rejoin and vote with an empty log if it started without its data",
}


def check_etcd_start(
    nodes: Mapping[str, Mapping[str, Any] | None], expected: Sequence[str], etcd: Mapping[str, Any]
) -> list[Row]:
    """`nodes` holds the results of node_info. `etcd` is the result of etcd_info, or empty if no member responded."""
    facts = {name: kubernetes_of(nodes.get(name)).get("etcd_start") for name in expected}
    starts: dict[str, Mapping[str, Any]] = {name: start for name, start in facts.items() if start}
    healthy = {str(member.get("name")): bool(member.get("healthy")) for member in etcd.get("members") or []}
    rows = [row for name, start in starts.items() for row in _warnings(name, start)]
    # A machine that is not a member yet has no data either.
    lost = [name for name, start in starts.items() if not start["has_log"] and not healthy.get(name, bool(healthy))]
    rows += [_lost_data(name, others_serve=bool(etcd.get("linearizable"))) for name in lost]
    rows += _left_out(starts, list(healthy))
    if rows or not starts:
        return rows
    return [Row(CHECK, names(list(starts)), "ok", "no member starts without its data")]


def _warnings(name: str, start: Mapping[str, Any]) -> list[Row]:
    rows = []
    if start["without_data"] in RISKS:
        step: str = NextStep("Run ", Playbook("site"), ": it fixes this without restarting etcd")
        rows.append(Row(CHECK, name, "warn", RISKS[start["without_data"]], step))
    if start["pending_flags"]:
        found = f"etcd has not applied the edits of its manifest: {', '.join(start['pending_flags'])}"
        step = f"Delete the uid line in {MANIFEST} on {name}. This restarts the member"
        rows.append(Row(CHECK, name, "warn", found, step))
    return rows


def _lost_data(name: str, *, others_serve: bool) -> Row:
    repair = (
        NextStep("run ", Playbook("replace_node", nodes=name))
        if others_serve
        else "start the other members first. If there are none, restore a backup"
    )
    step = NextStep(
        "Mount its disk", OR, ". If the data is lost, ", repair, f". See {DOCS}#an-etcd-member-has-lost-its-data"
    )
    return Row(CHECK, name, "fail", f"has no data in {DATA_DIR}, so etcd cannot start", step)


def _left_out(starts: Mapping[str, Mapping[str, Any]], members: Sequence[str]) -> list[Row]:
    """The members with the real data do not respond while they have no quorum, so only their disks show a split."""
    others = [name for name, start in starts.items() if start["has_log"] and name not in members]
    if len(members) != 1 or not others:
        return []
    found = f"possible split brain: {members[0]} is a cluster of one, but there is etcd data on {names(others)}, too"
    step = f"Do not replace any host before you know which cluster has your data. See {DOCS}#split-brain"
    return [Row(CHECK, members[0], "fail", found, step)]
