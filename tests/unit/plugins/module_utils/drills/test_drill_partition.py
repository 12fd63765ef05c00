# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The partition drill's target, refusals and proof."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.checks import DrillFacts
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.host import read_partition_support
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition import (
    HostNetwork,
    PartitionFacts,
    plan_partition,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.recording import (
    HealthSample,
    Recording,
    unready_periods,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.report import PARTITION_STEP, document
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.drills.facts import read_partition
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.drill_report import report_page
from tests.unit.plugins.module_utils.drills.test_drill_plan import WELL, members, plan
from tests.unit.plugins.module_utils.drills.test_drill_report import ABOUT, result

VIP = "192.0.2.100"


def cluster(**changes: dict[str, Any]) -> DrillFacts:
    hosts = {f"cp{number}": HostNetwork((f"192.0.2.{number}",), "203.0.113.9", 22) for number in (1, 2, 3)}
    hosts["lb2"] = HostNetwork(("192.0.2.9", VIP))
    hosts |= {name: replace(hosts[name], **changed) for name, changed in changes.items()}
    return replace(WELL, partition=PartitionFacts(hosts, VIP))


def test_external_etcd_and_both_families_are_cut_off_but_no_local_address() -> None:
    addresses = {
        "cp1": ["192.0.2.1", "10.96.0.1"],
        "e1": ["192.0.2.5", "2001:db8::5", "fe80::5", "::1"],
        "w1": ["192.0.2.7", "10.96.0.1", "127.0.0.1"],
    }
    hostvars = {
        name: {registers.VERIFY_FACTS: {"node": {"addresses": [{"address": address} for address in own]}}}
        for name, own in addresses.items()
    }
    options = {"control_planes": ["cp1"], "etcd_hosts": ["e1"], "balancers": [], "workers": ["w1"], "vip": ""}
    assert plan_partition("cp1", read_partition(options, hostvars)).peers == ("192.0.2.5", "192.0.2.7", "2001:db8::5")
    assert plan("partition", replace(cluster(), etcd=members("e1", leader="e1"))).refusals == []


@pytest.mark.parametrize(
    ("changed", "reason"),
    [
        ({"addresses": ("192.0.2.2", VIP)}, "holds the VIP"),
        ({"ssh_client": "192.0.2.2"}, "the Ansible host could be cut off"),
        ({"ssh_port": 0}, "is not reached over SSH"),
        ({"nft_problem": "command not found"}, "nft cannot load the rules: command not found"),
    ],
)
def test_an_unsuitable_target_is_refused_and_never_the_default(changed: dict[str, Any], reason: str) -> None:
    (refusal,) = plan("partition", cluster(cp2=changed), "cp2").refusals
    assert reason in refusal.found
    default = plan("partition", cluster(cp2=changed))
    assert (default.host, default.refusals) == ("cp3", [])


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        (replace(cluster(), etcd=members("cp1", "cp2")), "without cp2 1 is left"),
        (replace(cluster(), etcd=members("cp1", "cp2", "cp3", ill="cp3")), "without cp2 1 is left"),
        (replace(cluster(), closed_gates=[{"addon": "rook-ceph", "found": "degraded", "hint": ""}]), "degraded"),
        (cluster(lb2={"addresses": ()}), "the addresses of lb2 could not be read"),
    ],
)
def test_an_unsafe_or_incomplete_partition_is_refused(facts: DrillFacts, reason: str) -> None:
    (refusal,) = plan("partition", facts).refusals
    assert reason in refusal.found


def test_an_external_load_balancer_causes_a_warning() -> None:
    rows = plan("partition", cluster(lb2={"addresses": ("192.0.2.9",)})).rows
    assert [row.found for row in rows if row.status != "ok"] == ["the external load balancer may still reach cp2"]


def test_the_expected_wait_includes_check_timeouts_and_an_election() -> None:
    assert [plan("partition", cluster(), host).expected.failure for host in ("cp2", "cp1")] == [3.5, 5.5]


def test_a_host_reports_a_missing_nft_and_its_ssh_port_through_sudo(tmp_path: Path) -> None:
    class WithoutCommands(Host):
        def start(self, argv: list[str]) -> None:
            return None

    files = {f"{os.getpid()}/stat": "9 (python3) S 2", "2/environ": "A=b\0SSH_CONNECTION=2001:db8::9 4000 ::2 2222\0"}
    for name, text in files.items():
        path = tmp_path / "proc" / name
        path.parent.mkdir(parents=True)
        path.write_text(text)
    support = read_partition_support(WithoutCommands(str(tmp_path)))
    assert support == {"ssh_client": "2001:db8::9", "ssh_port": 2222, "nft_problem": "command not found"}


@pytest.mark.parametrize(
    ("seconds", "is_proven"),
    [(range(33, 95), True), (range(0), False), (range(33, 60), False), (range(89, 91), False)],
    ids=["held", "no effect", "flushed", "one slow response"],
)
def test_only_a_partition_that_held_passes(seconds: range, is_proven: bool) -> None:
    health = [HealthSample(at, {"cp1": "", "cp2": "timed out" if at in seconds else ""}) for at in range(110)]
    unready = unready_periods(Recording(0, 110, {}, [], health))
    drill = document(result(plan={"drill": "partition"}, unready=unready), ABOUT, [], [])["drill"]
    expected = ("as expected", "") if is_proven else ("not measured", PARTITION_STEP)
    assert (drill["verdict"], drill["next_step"]) == expected
    assert ("not ready for the last 57 s" in report_page(drill)) == is_proven
