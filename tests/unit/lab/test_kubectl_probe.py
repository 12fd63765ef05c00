# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubectl prober, with a shell script in place of kubectl."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from lab.shell import wait_for
from tests.e2e.kubectl_probe import Attempt, KubectlProbe, kubectl_probing


def script(directory: Path, text: str) -> Path:
    path = directory / "kubectl"
    path.write_text(f"#!/bin/sh\ncd {directory}\n{text}\n")
    path.chmod(0o755)
    return path


def test_gaps_include_both_ends_and_a_recovery_needs_a_new_process() -> None:
    attempts = [Attempt(0.5, 1, ""), Attempt(1.5, 2.5, ""), Attempt(3, 3.5, "refused"), Attempt(5, 5.5, "")]
    probe = KubectlProbe(0, 10, attempts)
    assert (probe.longest_gap().seconds, probe.longest_gap().begin) == (4.5, 5.5)
    assert probe.longest_gap(1, 6).seconds == 3
    assert probe.first_success_after(2) == 5.5
    assert probe.first_success_after(6) is None
    assert probe.errors == {"refused": 1}


def test_a_hanging_process_does_not_delay_the_next(tmp_path: Path) -> None:
    kubectl = script(tmp_path, "if mkdir first; then exec sleep 60; fi")
    with kubectl_probing(kubectl, tmp_path / "config", rate=20, kill_seconds=2) as probe:
        wait_for("a success", lambda: bool(probe.successes), 30, pause=0.05)
    hung = min((one for one in probe.attempts if one.error), key=lambda one: one.start)
    assert hung.error == "no answer within 2 s"
    assert sorted(one.start for one in probe.attempts)[1] < hung.end


def test_each_write_has_a_new_value_and_a_failure_keeps_its_message(tmp_path: Path) -> None:
    kubectl = script(tmp_path, 'echo "$@" >>calls; printf "retrying\\nrefused\\n" >&2; exit 1')
    with kubectl_probing(kubectl, tmp_path / "config", rate=20, write=True, kill_seconds=30) as probe:
        wait_for("two attempts", lambda: len(probe.attempts) > 1, 30, pause=0.05)
    calls = (tmp_path / "calls").read_text().splitlines()
    assert all(call.startswith(f"--kubeconfig={tmp_path}/config patch ") for call in calls)
    assert probe.errors == {"refused": len(set(calls))}


def test_a_missing_binary_is_an_error_and_not_an_outage(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError), kubectl_probing(tmp_path / "none", tmp_path / "config", rate=100):
        time.sleep(0.5)
