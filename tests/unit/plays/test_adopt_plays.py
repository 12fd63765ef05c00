# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The wiring of adopt."""

from __future__ import annotations

from pathlib import Path

import yaml

from tests.unit.plays.test_validate_first_plays import changes, hand_built


def test_the_first_check_runs_preflight_with_the_inventory_that_it_does_not_write(tmp_path: Path) -> None:
    plays = hand_built(tmp_path)
    derived = {"kube_vip": plays.world.cluster["kube_vip"], "kube_pod_cidr": "10.0.0.0/16", "kube_cni": "none"}
    plays.variables["kube_vip"] = None
    for name in ("cp1", "cp2", "cp3"):
        survey = plays.answers["adopt_info"][name]["survey"]
        survey["cluster"]["advertise_address"] = plays.world.hosts[name]["ansible_host"]
        survey["cluster_variables"] = derived
    assert plays.play("adopt", "--check") == 0, plays.output[-3000:]
    assert "Preflight of 5 hosts: 0 fatal" in plays.output
    assert "kube_vip 10.0.0.100 is in" in plays.output
    assert changes(plays) == []
    assert not (tmp_path / "adopted.yml").exists()


def test_an_inventory_without_groups_has_its_options_read_and_validated(tmp_path: Path) -> None:
    plays = hand_built(tmp_path)
    (tmp_path / "nodes.yml").write_text(yaml.safe_dump({"all": {"hosts": dict.fromkeys(plays.world.hosts)}}))
    plays.inventory_file = str(tmp_path / "nodes.yml")
    assert plays.play("adopt", "--check", "-e", "adopt_rollback=perhaps") != 0
    assert "Start | Validate the options" in plays.output
    assert "perhaps" in plays.output
    assert "Plan | Read the node" not in plays.output
