# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pure parts of the campaigns on VMs: the seeded points, their triggers, the ledger and the verdicts."""

from __future__ import annotations

import hashlib
import io
import json
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from lab import settings
from lab.errors import LabError
from tests.e2e.support import Run, Site
from tests.faults.support import cut_points, logged_run
from tests.faults.support.cut_points import CutPoint, Operation, Trigger, draw
from tests.faults.support.logged_run import Countdown, Tail
from tests.faults.vms import own_kernel, power_cuts
from tests.faults.vms.api_ledger import Ledger

OPERATIONS = [value for value in vars(cut_points).values() if isinstance(value, Operation)]
WINDOWS = [(operation, window) for operation in OPERATIONS for window in operation.windows]
TASK = "TASK [Add | Add the key] ****"


def test_the_steps_cut_every_operation_during_its_run_and_after_it(tmp_path: Path) -> None:
    cluster = SimpleNamespace(site=None, directory=tmp_path, create=None, create_ha=None, create_default=None)
    groups = power_cuts.PowerCuts(cluster, 7).groups()
    cuts = [name for group in groups.values() for name, _action in group if name.startswith("cut ")]
    assert len(cuts) >= 32
    for playbook in {operation.playbook for operation in OPERATIONS}:
        assert any(name.startswith(f"cut in `{playbook}`") for name in cuts)
        assert any(name.startswith(f"cut just after `{playbook}`") for name in cuts)


def test_the_seed_decides_the_points_within_their_windows() -> None:
    plans = [[draw(seed, *pair) for pair in WINDOWS] for seed in (7, 7, *range(20))]
    assert plans[0] == plans[1] != plans[2]
    for (_operation, window), *points in zip(WINDOWS, *plans):
        assert {point.trigger for point in points} == set(window.triggers)
        assert all(window.delay[0] <= point.seconds <= window.delay[1] for point in points)


def test_a_task_starts_the_delay_once() -> None:
    countdown = Countdown(CutPoint(Trigger(r"TASK \[Add"), 2, ("cp1",)))
    assert not countdown.is_due(["TASK [Check]"], ["/etc/key"], 0)
    assert not countdown.is_due([TASK], [], 10)
    assert not countdown.is_due([TASK], [], 11.9)
    assert countdown.is_due([], [], 12)
    assert countdown.cause == "TASK [Add | Add the key]"


def test_a_write_counts_only_after_its_task_has_started() -> None:
    countdown = Countdown(CutPoint(Trigger(r"TASK \[Add", "/etc/*"), 0, ("cp1",)))
    assert not countdown.is_due([], ["/etc/early"], 0)
    assert not countdown.is_due([TASK], [], 1)
    assert countdown.is_due([], ["/etc/key"], 2)
    assert countdown.cause == "/etc/key"
    assert Countdown(CutPoint(Trigger(path="/etc/*"), 0, ("cp1",))).is_due([], ["/etc/key"], 0)


def test_half_a_line_waits_for_its_end() -> None:
    chunks = iter(["one\ntw", "o\n"])
    stream = io.StringIO()
    stream.read = lambda *_size: next(chunks)
    tail = Tail(stream)
    assert (tail.lines(), tail.lines()) == (["one"], ["two"])


@pytest.mark.slow
def test_a_run_is_cut_at_a_new_file_and_not_at_an_old_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The fake playbook leaves a worker in another session, as Ansible does."""
    playbook, cuts = tmp_path / "playbook", []
    worker = f"setsid sh -c 'sleep 1; touch {tmp_path}/survivor'"
    playbook.write_text(f"#!/bin/sh\necho started\nsleep 0.3\n{worker} &\ntouch {tmp_path}/new.key\nsleep 0.5\n")
    playbook.chmod(0o755)
    (tmp_path / "old.crt").touch()
    monkeypatch.setattr("tests.e2e.support.PLAYBOOK", playbook)
    monkeypatch.setattr(logged_run, "exec_argv", lambda _settings, _node, command: [sys.executable, *command[1:]])
    monkeypatch.setattr(logged_run.faults, "kill", lambda _settings, names: cuts.append(names))
    site, log = Site(settings.load({}), ["cp1"], tmp_path), tmp_path / "log"

    def play(pattern: str) -> tuple[Run, str]:
        return logged_run.play(site, "site", [], log, CutPoint(Trigger(path=f"{tmp_path}/{pattern}"), 0, ("cp1",)))

    run, cause = play("*.key")
    assert (run.status, cause, cuts) == (-9, f"{tmp_path}/new.key", [("cp1",)])
    assert " started\n" in log.read_text()
    time.sleep(1.2)
    assert not (tmp_path / "survivor").exists()
    run, cause = play("*.crt")
    assert (run.status, cause, len(cuts)) == (0, "", 1)


def test_a_watcher_that_exits_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="no python"), logged_run.watching(["echo", "no python"], tmp_path / "paths"):
        pass


def test_the_ledger_outlives_its_process_and_follows_a_restore(tmp_path: Path) -> None:
    for revision, name in enumerate(("kept", "missing", "changed", "later"), 1):
        Ledger(tmp_path / "ledger").record(name, revision)
    ledger, stored = Ledger(tmp_path / "ledger"), {"kept": "kept", "changed": "", "unacknowledged": "unacknowledged"}
    assert ledger.lost(stored) == ["missing", "changed", "later"]
    assert ledger.roll_back(3) == ["later"]
    assert ledger.lost(stored) == ["missing", "changed"]


def test_lost_and_damaged_backups_are_found(tmp_path: Path) -> None:
    for stem, content in (("etcd-good", "data"), ("etcd-cut", "")):
        (tmp_path / f"{stem}.db").write_text(content)
        files = {f"{stem}.db": {"sha256": hashlib.sha256(b"data").hexdigest()}}
        (tmp_path / f"{stem}.json").write_text(json.dumps({"files": files}))
    (tmp_path / "etcd-empty.json").touch()
    found = json.loads(subprocess.check_output([sys.executable, "-I", "-c", power_cuts.CHECK_BACKUPS, tmp_path]))
    assert sorted(power_cuts.backup_problems(["etcd-good", "etcd-lost"], found)) == [
        "the backup etcd-cut is damaged",
        "the backup etcd-empty is damaged",
        "the backup etcd-lost is gone",
    ]


@pytest.mark.parametrize(
    ("status", "text", "verify", "is_repeated"),
    [
        (2, "cp1   : ok=9    changed=0    failed=1", {}, True),
        (2, "Another run is\n changing this cluster\ncp1 : ok=9 changed=1", {}, True),
        (2, "cp1   : ok=9    changed=0\nw1    : ok=9    changed=12", {}, False),
        (2, "cp1   : ok=9    changed=0", {"ok": False}, False),
        (0, "cp1   : ok=9    changed=0", {}, False),
    ],
)
def test_only_a_refused_run_is_repeated(status: int, text: str, verify: dict[str, bool], is_repeated: bool) -> None:
    assert power_cuts.is_refusal(Run(status, text, {}, verify)) is is_repeated


def test_a_rule_fires_only_with_its_own_finding_on_the_worker() -> None:
    rows = [
        {"check": "clocks", "subject": "cp1", "status": "warn", "found": "25 s ahead"},
        {"check": "memory", "subject": "w1", "status": "warn", "found": "only 9 MiB are available"},
        {"check": "kernel", "subject": "w1", "status": "warn", "found": "the conntrack table has 96 of 100"},
    ]
    assert list(own_kernel.fired(rows)) == ["conntrack"]


@pytest.mark.parametrize(
    ("message", "code", "problem"),
    [("imminent node shutdown.", 2, ""), ("imminent node shutdown.", 137, "the pod did"), ("", 2, "the kubelet did")],
)
def test_a_graceful_shutdown_needs_the_kubelet_and_sigterm(message: str, code: int, problem: str) -> None:
    status = {"message": message, "containerStatuses": [{"state": {"terminated": {"exitCode": code}}}]}
    assert own_kernel.shutdown_problem(status).partition(" not ")[0] == problem
