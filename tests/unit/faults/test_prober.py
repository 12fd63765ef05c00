# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verdict of a step under the API prober."""

from __future__ import annotations

import contextlib

import pytest

from lab import settings
from tests.e2e.support import Site
from tests.faults.support import prober
from tests.faults.support.steps import Failed, Passed, Recoverable


@pytest.mark.parametrize(
    ("result", "gap", "lost", "verdict", "problem"),
    [
        (Passed("3 rebooted"), 1.0, [], Passed, ""),
        (Passed("3 rebooted"), 1.1, [], Recoverable, "the API's longest gap is 1.1 s"),
        (Passed("3 rebooted"), 0.2, ["write 7 is lost"], Recoverable, "write 7 is lost"),
        (Failed("no quorum", "3 rebooted"), 2.0, [], Failed, "no quorum; the API's longest gap is 2.0 s"),
    ],
)
def test_a_gap_or_a_lost_write_fails_the_step(monkeypatch, tmp_path, result, gap, lost, verdict, problem):
    seen = {"longest_gap": gap, "ledger": {"problems": lost, "acknowledged": 9}}
    monkeypatch.setattr(prober, "probing", lambda *_arguments: contextlib.nullcontext())
    monkeypatch.setattr(prober, "report", lambda _out: seen)
    found = prober.probed(Site(settings.load({}), ["cp1"], tmp_path), lambda: result, 3.0, 1.0)
    assert (type(found), found) == (verdict, problem)
    assert found.note.startswith(f"gap {gap} s at 3 probes a second")
    assert found.note.endswith("; 9 writes acknowledged; 3 rebooted")
