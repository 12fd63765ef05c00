# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A second manifest for a static pod stops a playbook before its first change."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.unit.plays.rehearsal import serving
from tests.unit.plays.test_validate_first_plays import changes, with_certificates

ORIGINAL = "/etc/kubernetes/manifests/kube-apiserver.yaml"
COPIES = [{"path": f"{ORIGINAL}.bak", "pod": "kube-system/kube-apiserver", "original": ORIGINAL}]


@pytest.mark.parametrize("playbook", ["rolling_restart", "rotate_ca"])
def test_a_playbook_that_restarts_the_pod_changes_nothing(tmp_path: Path, playbook: str) -> None:
    if playbook == "rotate_ca":
        plays = with_certificates(tmp_path)
        plays.answers["ca_rotation_info"]["cp2"]["second_manifests"] = COPIES
    else:
        plays = serving(tmp_path)
        plays.answers["node_info"]["cp2"]["node"]["kubernetes"]["second_manifests"] = COPIES
    assert plays.play(playbook) != 0, plays.output
    assert f"mv --backup=numbered {ORIGINAL}.bak /etc/kubernetes/" in plays.output
    assert changes(plays) == []
