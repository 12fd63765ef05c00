# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps on a machine that let a failed reboot return it to service. No command is really run."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record, switch
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_plan import plan_reboot
from ansible_collections.quorum.kubeadm.plugins.modules import machine_step, machine_wait
from tests.unit.plugins.module_utils.fake_host import ok
from tests.unit.plugins.module_utils.power.test_power_plan import EVERYTHING, cluster_of
from tests.unit.plugins.modules.test_machine_info_machine_step_machine_wait import (
    APT,
    BOOT_ID,
    DNF,
    PEER,
    debian,
    machine,
    step,
)


@pytest.mark.parametrize(
    ("stage", "boot", "expected"),
    [
        ("started", "first", "queued"),
        ("started", "second", "queued"),
        ("requested", "first", "queued"),
        ("requested", "second", "done"),
        ("queued", "first", "queued"),
        ("", "first", ""),
    ],
)
def test_the_record_says_what_is_left_to_do(tmp_path: Path, stage: str, boot: str, expected: str) -> None:
    host = machine(tmp_path)
    if stage:
        step(host, "record", stage=stage, selection="all")
    host.write(BOOT_ID, boot)
    assert step(host, "abort", check_mode=True) == step(host, "abort") == (stage != expected)
    found = record.read_record(host)
    assert (found.stage, found.selection) == (expected, "all" if stage else "")


@pytest.mark.parametrize("is_served", [True, False])
def test_a_half_changed_load_balancer_takes_only_an_unserved_vip(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_served: bool
) -> None:
    monkeypatch.setattr(machine_step, "accepts_connections", lambda _url: is_served)
    host = machine(tmp_path, keepalived="inactive")
    params = {"step": "start_keepalived", "vip_url": "https://192.0.2.100:6443"}
    assert machine_step.run(host, params, check_mode=False) == {"changed": not is_served, "left_stopped": is_served}
    assert any(argv[1] == "start" for argv in host.calls) != is_served


def test_a_machine_without_keepalived_has_no_vip_to_release(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.programs["systemctl show"] = ok("Id=keepalived.service\nLoadState=not-found\nActiveState=inactive\n")
    assert not step(host, "release_vip", peers=[PEER])
    assert {argv[1] for argv in host.calls} == {"show"}


@pytest.mark.parametrize(
    ("audit", "is_intact"), [(ok(), True), (ok("libc6 is only half configured"), False), (Result(2, "", "?"), False)]
)
@pytest.mark.parametrize("manager", ["apt", "dnf"])
def test_a_failed_upgrade_says_whether_packages_are_half_installed(
    tmp_path: Path, manager: str, audit: Result, is_intact: bool
) -> None:
    host = debian(tmp_path, "", []) if manager == "apt" else machine(tmp_path)
    host.programs |= dict.fromkeys((APT, DNF), Result(1, "", "Failed to fetch"))
    host.programs["dpkg --audit" if manager == "apt" else "dnf --quiet check"] = audit
    with pytest.raises(CommandError, match="Failed to fetch") as raised:
        step(host, "upgrade_packages")
    assert raised.value.result().get("intact", False) == is_intact


def test_a_machine_that_cannot_reboot_is_intact(tmp_path: Path) -> None:
    host = machine(tmp_path)
    host.programs["systemd-run"] = Result(1, "", "No bus")
    with pytest.raises(CommandError, match="No bus") as unscheduled:
        step(host, "reboot")
    with pytest.raises(CommandError, match="refused to shut down") as inhibited:
        machine_wait.run(machine(tmp_path, **{switch.UNIT: "failed"}), {"state": "healthy", "rebooting": True})
    assert unscheduled.value.result()["intact"] is inhibited.value.result()["intact"] is True


@pytest.mark.parametrize("is_peer_down", [True, False])
def test_the_plan_says_how_to_get_the_vip_back_after_a_killed_run(is_peer_down: bool) -> None:
    stopped, running = (
        {"keepalived.service": {"active": state, "starts_at_boot": True}} for state in ("inactive", "active")
    )
    peer = {"problem": "No route to host"} if is_peer_down else {"services": running}
    plan = plan_reboot(cluster_of(lb1={"stage": "started", "services": stopped}, lb2=peer), EVERYTHING)
    (finding,) = (finding for finding in plan.findings if finding.check == "resume")
    assert ("systemctl start keepalived" in finding.next_step) == is_peer_down
