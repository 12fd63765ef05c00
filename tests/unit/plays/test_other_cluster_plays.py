# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs playbooks through Ansible on a cluster that another tool set up, with test doubles for the modules."""

from __future__ import annotations

from pathlib import Path

from tests.unit import other_clusters as other
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.preflight_world import PLANES, WORKERS


def set_up_by(plays: Rehearsal, folder: Path, files: other.Files, *names: str) -> None:
    """Give these nodes another tool's files."""
    for name in names:
        role = other.CONTROL_PLANE if name in PLANES else other.NODE
        facts = other.facts(folder / name, {**role, **files}, kubelet=other.RUNNING, containerd=other.RUNNING)
        plays.answers["node_info"][name]["node"] |= {"origin": facts["origin"], "units": facts["units"]}


# Each playbook with the arguments that it requires.
REFUSED: dict[str, tuple[str, ...]] = {
    "site": (),
    "upgrade": (),
    "remove_node": ("-e", "nodes=w1"),
    "replace_node": ("-e", "nodes=cp1", "-e", "replace_anew=true"),
    "upgrade_cni": (),
    "migrate_cni": (),
}


def test_a_cluster_by_kubeadm_alone_is_left_untouched(tmp_path: Path) -> None:
    plays = serving(tmp_path)
    set_up_by(plays, tmp_path, other.PACKAGES, *PLANES, *WORKERS)
    for playbook, words in REFUSED.items():
        assert plays.play(playbook, *words) != 0
        assert plays.order() == [], plays.output
        assert "was set up with kubeadm, not with quorum.kubeadm" in plays.output
        assert "docs/install.md#migrate" in plays.output
    assert plays.play("verify") == 0, plays.output


def test_a_worker_that_was_joined_by_hand_is_not_drained(tmp_path: Path) -> None:
    """The reset at the end would refuse it."""
    plays = serving(tmp_path)
    set_up_by(plays, tmp_path, other.PREPARED, *PLANES, "w2")
    set_up_by(plays, tmp_path, other.PACKAGES, "w1")
    assert plays.play("remove_node", "-e", "nodes=w1") != 0
    assert plays.order() == [], plays.output
    assert "kubectl delete node w1" in plays.output
    assert plays.play("remove_node", "-e", "nodes=w2") == 0, plays.output
    assert plays.order() == ["kube_drain w2", "node_reset w2", "kube_node_absent w2"]
