# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""site on machines in a provider's default state, from the inventory to the printed report."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.preflight_world import World


class OtherToolsInventory(Rehearsal):
    """w2 is reached through NAT, and has its address in `ip`."""

    def inventory(self) -> dict[str, Any]:
        found = super().inventory()
        machine = found["all"]["children"]["kube_node"]["hosts"]["w2"]
        machine["ip"] = machine.pop("kube_node_ip")
        machine["ansible_host"] = "203.0.113.42"
        return found


def test_one_report_has_everything_and_the_way_out(tmp_path: Path) -> None:
    world = World()
    world.nodes["w1"]["delivered"] = {
        "resolv_conf": "/etc/resolv.conf",
        "nameservers": {"/etc/resolv.conf": ["127.0.0.1"]},
        "package_lock": {"pid": 812, "process": "unattended-upgr"},
    }
    plays = OtherToolsInventory(tmp_path / "rehearsal", world)
    plays.settle()
    plays.variables["kube_source"] = "public"
    assert plays.play("site") != 0
    words = " ".join(plays.output.replace('\\"', '"').split())
    for told in (
        "Preflight found 2 reason(s) to stop; nothing was changed",
        "w1: /etc/resolv.conf lists the name server 127.0.0.1",
        "nameserver ADDRESS",
        "w2: ansible_host 203.0.113.42 is not on any of its interfaces",
        'kube_node_ip: "{{ ip }}"',
    ):
        assert told in words, plays.output[-3000:]
    assert "812" in words, "whoever the run would wait for"
    assert plays.order() == []
