# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs remove_addon through Ansible, with a test double for the action that deletes."""

from __future__ import annotations

from pathlib import Path

from tests.unit.plays.rehearsal import serving


def test_the_addon_is_removed_once_under_the_run_lock(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    assert plays.play("remove_addon", "-e", "addon=metallb addon_wait_seconds=5m") != 0
    assert "addon_wait_seconds" in plays.output
    assert plays.calls == []
    assert plays.play("remove_addon", "-e", "addon=metallb confirm=staging") == 0, plays.output
    assert [call.module for call in plays.calls] == ["api_route", "run_lock", "addon_remove"]
    removal = plays.calls[-1]
    assert removal.host == "localhost"
    assert [removal.arguments[name] for name in ("name", "cluster", "confirm")] == ["metallb", "kubernetes", "staging"]
