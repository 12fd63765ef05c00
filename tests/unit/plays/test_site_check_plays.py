# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`site --check` succeeds for the settings that site applies, and verifies none that it has not applied."""

from __future__ import annotations

import json
from fnmatch import fnmatch
from pathlib import Path

import pytest

from docs.reference.tables import changeable_settings
from tests.faults.diagnosis.deliberate_answers import SETTINGS
from tests.unit.plays.test_site_plays import compared, new_ca, simulated

CHANGES = {**SETTINGS, "monitors": {"kube_monitor_retention": "60d"}}


def test_each_documented_setting_is_tried() -> None:
    (row,) = (line for line in changeable_settings() if line.startswith("| [`site`]"))
    patterns = row.split("|")[2].replace("`", "").replace(",", " ").split()
    tried = [name for values in CHANGES.values() for name in values]
    assert [pattern for pattern in patterns if not any(fnmatch(name, pattern) for name in tried)] == []


@pytest.mark.parametrize("group", CHANGES)
def test_a_changed_setting_passes(tmp_path: Path, group: str) -> None:
    plays = simulated(tmp_path, new_ca(tmp_path))(change=compared)
    plays.variables["kube_control_plane_encryption_at_rest"] = True
    assert plays.play("site", "--check", "-e", json.dumps(CHANGES[group])) == 0, plays.output[-3000:]
    assert "Read the state of the backups" not in plays.output
