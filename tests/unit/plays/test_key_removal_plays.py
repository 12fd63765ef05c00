# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How remove_node and reset handle backups and monitors, with test doubles for the modules."""

from __future__ import annotations

from tests.unit.plays.test_removal_plays import Make, left, make

__all__ = ["make"]
KEPT = "/var/backups/kubernetes: 1 PKI archive with unencrypted CA keys"


def test_a_removed_control_plane_is_unpaired_before_its_reset_and_its_backups_are_listed(make: Make) -> None:
    plays = make()
    for name in ("cp1", "cp2", "cp3"):
        plays.answers["node_info"][name]["node"]["backups"] = {"unencrypted": {}}
    plays.answers["node_reset"] = {"*": {"leftovers": [], "sensitive": [KEPT]}}
    left(plays, "cp1", "cp3")
    confirm = ("-e", "remove_confirm_even=true", "-e", "remove_confirm_no_tolerance=true")
    assert plays.play("remove_node", "-e", "nodes=cp2", *confirm) == 0, plays.output
    calls = [call for call in plays.calls if call.module in ("etcd_backup", "node_reset")]
    assert [(call.host, call.arguments.get("hosts")) for call in calls] == [
        ("cp1", ["cp2"]),
        ("cp3", ["cp2"]),
        ("cp2", None),
    ]
    assert KEPT in plays.output
