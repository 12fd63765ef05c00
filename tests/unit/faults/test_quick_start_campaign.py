# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The campaign `quick-start`: what it reads from the manual and the playbooks, and which failures stop it."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.summary import NEXT
from lab.errors import LabError
from tests.e2e.support import Run
from tests.faults.first_use import quick_start_campaign as campaign
from tests.faults.first_use import quick_start_recovery as recovery
from tests.faults.first_use.first_use_runbooks import commands
from tests.faults.first_use.quick_start_lab import QuickStartLab, playbook, with_hosts
from tests.faults.support import logged_campaign, numbered_steps
from tests.faults.support.steps import require
from tests.lanes import KUBE_VERSION


@pytest.fixture
def lab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> QuickStartLab:
    monkeypatch.setattr(logged_campaign, "LOGS", tmp_path)
    site = Mock(version=KUBE_VERSION, **{"cluster.work": tmp_path, "settings.cache": tmp_path})
    made = QuickStartLab(site, campaign.NAME)
    made.controller.root.mkdir(parents=True)
    return made


def test_the_manual_has_the_commands() -> None:
    assert campaign.upgrade_command() == playbook("upgrade")
    assert commands(recovery.RECOVER)[0] == playbook("recover_quorum", "lost_nodes=cp2,cp3")
    files = f"snapshot=~/restore/{recovery.DOWNLOADS['db']}", "pki_archive=~/restore/pki.tar.gz"
    assert commands(recovery.RESTORE)[0] == playbook("restore_cluster", *files)


def test_only_the_commands_of_the_summary_are_followed() -> None:
    earlier, first, second = (str(Playbook("replace_node", nodes=name)) for name in ("w1", "cp1", "cp2"))
    assert recovery.printed_commands(f"{earlier}\n{NEXT}\n  {first}\n  {second} \nFinished") == [first, second]


def test_the_confirmation_comes_from_the_output() -> None:
    command = str(Playbook("recover_quorum", survivor="cp3", confirm="give-up-cp1,cp2"))
    assert recovery.printed(recovery.CONFIRMED_COMMAND, f"Confirm it:\n  {command}\nFinished") == command
    assert recovery.printed(recovery.CONFIRMATION, "Add -e confirm=lost-cp1,cp2.") == "-e confirm=lost-cp1,cp2"
    with pytest.raises(LabError, match="no confirmation: REFUSED"):
        recovery.printed(recovery.CONFIRMATION, "REFUSED")


def test_a_host_with_a_new_address_keeps_its_position() -> None:
    old = {"ansible_host": "192.0.2.21", "kube_node_ip": "192.0.2.21"}
    before = {"all": {"hosts": {"cp1": old, "cp2": old}, "children": {"a": {"hosts": {"cp1": None, "cp2": None}}}}}
    after = with_hosts(before, {"cp3": "192.0.2.23", "cp1": "192.0.2.24"}, ["a"])["all"]
    assert list(after["children"]["a"]["hosts"]) == ["cp1", "cp2", "cp3"]
    assert after["hosts"]["cp1"] == dict.fromkeys(old, "192.0.2.24")
    assert after["hosts"]["cp2"] == old


def test_a_missed_limit_fails_its_step_but_only_an_error_stops_the_run(lab: QuickStartLab) -> None:
    steps: numbered_steps.Steps = [
        ("slow", lambda: lab.step(lambda own: own.measured("gap", 1.01, 1.0))),
        ("fast", lambda: lab.step(lambda own: own.measured("gap", 1.0, 1.0))),
        ("broken", lambda: lab.step(lambda _own: require("", "no route"))),
        ("never", str),
    ]
    assert [(row.problem, row.note) for row in lab.rows({1: steps}, (), lab.completed)] == [
        ("gap: 1.01 s, but the limit is 1 s", "gap: 1.01 s"),
        ("", "gap: 1.00 s"),
        ("no route", ""),
    ]


def test_only_an_unfinished_step_keeps_its_choices(lab: QuickStartLab) -> None:
    chosen = []

    def attempt(choice: str, *, succeeds: bool) -> None:
        chosen.append(lab.once("victim", lambda: choice))
        require(succeeds, "interrupted")

    lab.step(lambda _own: attempt("cp1", succeeds=False))
    lab.step(lambda _own: attempt("cp2", succeeds=True))
    lab.step(lambda _own: attempt("cp3", succeeds=True))
    assert chosen == ["cp1", "cp1", "cp3"]


@pytest.mark.parametrize(
    ("warning", "is_outage", "is_problem"),
    [
        ("Until the API responds, the lock is only valid on this Ansible host. No API endpoint answered.", True, False),
        ("Until the API responds, the lock is only valid on this Ansible host. No API endpoint answered.", False, True),
        ("No match", True, True),
    ],
)
def test_only_an_outage_excuses_the_missing_lease(
    lab: QuickStartLab, monkeypatch: pytest.MonkeyPatch, warning: str, *, is_outage: bool, is_problem: bool
) -> None:
    monkeypatch.setattr(lab, "shell", Mock(return_value=Run(0, f"[WARNING]: {warning}\n", {}, {})))
    lab.run(playbook("recover_quorum"), is_outage=is_outage)
    assert bool(lab.problems) == is_problem
