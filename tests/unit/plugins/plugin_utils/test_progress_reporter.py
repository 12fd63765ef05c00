# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines that the progress callback prints, with a fake clock."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress import text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.progress.reporter import Kind, Notice, Reporter


class Screen:
    """A reporter, its clock and its output."""

    def __init__(self) -> None:
        self.now = 0.0
        self.lines: list[str] = []
        self.reporter = Reporter(self.write, lambda: self.now)

    def write(self, lines: str, _kind: Kind) -> None:
        self.lines += [" ".join(line.split()) for line in lines.split("\n")]


@pytest.fixture
def screen() -> Screen:
    return Screen()


def test_the_same_error_on_100_hosts_is_printed_once_with_every_host(screen: Screen) -> None:
    hosts = [f"w{number}" for number in range(1, 101)]
    for number, host in enumerate(hosts):
        screen.reporter.add(Notice(Kind.FAILED, "Join", host, f"{host} (10.0.0.{number}) failed", f"10.0.0.{number}"))
    screen.reporter.flush()
    assert screen.lines == [
        f"0:00 FAILED: Join ({', '.join(hosts)})",
        "On w1, and likewise on the other hosts:",
        "w1 (10.0.0.0) failed",
    ]


def test_a_play_that_may_have_no_work_is_announced_when_work_starts(screen: Screen) -> None:
    screen.reporter.play_started("Restore | End the rotation", ["cp1"], 1, has_work=False)
    screen.reporter.play_ended()
    screen.reporter.play_started("Restore | Copy the backup", ["cp1"], 1, has_work=False)
    screen.reporter.task_started("cp1", "Copy it")
    screen.reporter.announce_slow_play()
    assert screen.lines == []
    screen.now += 3
    screen.reporter.announce_slow_play()
    screen.reporter.work_started()
    assert screen.lines == ["0:00 Restore Copy the backup (cp1)"]


def test_an_error_that_names_one_host_keeps_that_name(screen: Screen) -> None:
    for host in ("cp1", "cp2"):
        screen.reporter.add(Notice(Kind.FAILED, "Check", host, "cp1 is down"))
    screen.reporter.add(Notice(Kind.FAILED, "Check", "w1", "w1 cannot reach w10"))
    screen.reporter.flush()
    assert screen.lines == [
        "0:00 FAILED: Check (cp1, cp2)",
        "cp1 is down",
        "0:00 FAILED: Check (w1)",
        "w1 cannot reach w10",
    ]


def test_a_slow_host_delays_an_error_only_until_the_heartbeat(screen: Screen) -> None:
    screen.reporter.task_started("w2", "Join")
    screen.reporter.add(Notice(Kind.FAILED, "Join", "w1", "w1 is full"))
    screen.reporter.flush()
    assert screen.lines == []
    screen.now = 20
    screen.reporter.heartbeat(20)
    screen.reporter.add(Notice(Kind.FAILED, "Join", "w2", "w2 is full"))
    screen.reporter.play_ended()
    assert screen.lines == [
        "0:20 FAILED: Join (w1)",
        "w1 is full",
        "0:20 ... Join (w2; running for 0:20)",
        "0:20 FAILED: Join (w2)",
        "Same error as on w1 above.",
    ]


def test_a_rescue_task_does_not_repeat_the_error_that_it_quotes(screen: Screen) -> None:
    error = "kubeadm join failed because etcd did not promote the learner"
    for task, message in (("Join", error), ("Report", f"{error}\nThe learner is behind")):
        screen.reporter.add(Notice(Kind.FAILED, task, "cp2", message))
        screen.reporter.flush()
    assert screen.lines[-2:] == ["(the error above)", "The learner is behind"]


def test_the_heartbeat_names_the_oldest_task_once_per_interval(screen: Screen) -> None:
    screen.reporter.task_started("cp1", "Wait for etcd")
    screen.reporter.task_retried("cp1")
    screen.now = 5
    screen.reporter.task_started("w1", "Import images")
    for screen.now in (19, 75, 80):
        screen.reporter.heartbeat(20)
    assert screen.lines == ["1:15 ... Wait for etcd (cp1; running for 1:15; attempt 2; other tasks on w1)"]


def test_the_heartbeat_does_not_interrupt_a_prompt(screen: Screen) -> None:
    screen.reporter.task_started("cp1", "Confirm", interactive=True)
    screen.now = 100
    screen.reporter.heartbeat(20)
    assert screen.lines == []


def test_a_play_gets_a_line_if_it_adds_hosts_to_the_phase(screen: Screen) -> None:
    screen.reporter.play_started("Software | Share", ["cp1"], 1)
    screen.reporter.play_started("Software | Copy", [f"w{number}" for number in range(1, 21)], 20)
    screen.reporter.play_started("Software | Clean up", ["w1"], 1)
    assert screen.lines == ["0:00 Software Share (cp1)", "0:00 Software Copy (w1, w2, w3 and 17 more)"]


def test_a_run_without_hosts_says_so(screen: Screen) -> None:
    screen.now = 3723
    screen.reporter.run_ended({})
    assert screen.lines == ["1:02:03 Finished: no hosts matched, so nothing was done"]


def test_a_failed_plan_blames_no_host_and_does_not_claim_that_nothing_changed(screen: Screen) -> None:
    screen.reporter.add(Notice(Kind.FAILED, "Plan", "", "Refused"))
    screen.reporter.run_ended({"lb1": {"changed": 0, "failures": 1, "unreachable": 0}})
    assert screen.lines == ["0:00 FAILED: Plan", "Refused", "0:00 Failed: see the error above"]


def test_the_summary_mentions_errors_that_a_rescue_handled(screen: Screen) -> None:
    screen.reporter.play_started("Drill | Run", ["cp1"], 1)
    screen.reporter.add(Notice(Kind.FAILED, "Stop", "cp1", "Refused"))
    screen.reporter.run_ended({"cp1": {"rescued": 1}})
    assert screen.lines[-1] == "0:00 Finished: 1 host; handled errors on cp1"


def test_a_host_cannot_send_control_sequences_to_the_terminal(screen: Screen) -> None:
    screen.reporter.add(Notice(Kind.FAILED, "Run", "w1", "bad\x1b[2J\r\x1b]0;title\x07"))
    screen.reporter.flush()
    assert screen.lines[-1] == "bad]0;title"


def test_the_parts_of_an_error_get_a_line_each() -> None:
    error = RefusedError("It is not safe", where="cp1", found="no quorum", next_step="Run verify")
    assert text.error_message(error.result()) == "It is not safe.\nWhere: cp1.\nFound: no quorum.\nNext: Run verify"


def test_a_loop_reports_its_failed_items() -> None:
    items = [{"msg": "fine"}, {"failed": True, "msg": "broken"}, {"failed": True, "msg": "broken"}]
    assert text.error_message({"msg": "One or more items failed", "results": items}) == "broken"
