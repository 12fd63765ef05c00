# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory without kube_version, and a cluster that is older than the collection's default."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from tests.unit.plays.rehearsal import Rehearsal, serving
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.plugins.action.test_cluster_version import snapshot_of
from tests.unit.preflight_world import CLUSTER, PLANES, World

RUNNING = CLUSTER["kube_version"]
DOWN = {"failed": True, "unreachable": True, "msg": "no route to host"}


def unpinned(plays: Rehearsal) -> Rehearsal:
    assert RUNNING != DEFAULT_VERSION
    plays.variables["kube_version"] = None
    return plays


def words(plays: Rehearsal) -> str:
    return " ".join(plays.output.split())


def test_verify_expects_the_running_version_although_a_control_plane_is_down(tmp_path: Path) -> None:
    plays = unpinned(serving(tmp_path))
    plays.answers["node_info"]["cp1"] = DOWN
    plays.play("verify")
    assert [call.arguments["version"] for call in plays.of("cluster_verify")] == [RUNNING], plays.output


def test_a_run_that_is_limited_to_a_worker_asks_the_control_planes(tmp_path: Path) -> None:
    plays = unpinned(serving(tmp_path))
    plays.play("verify", "--limit", "w1")
    assert [call.arguments["version"] for call in plays.of("cluster_verify")] == [RUNNING], plays.output


def test_a_working_node_is_replaced_with_the_running_version(tmp_path: Path) -> None:
    plays = unpinned(serving(tmp_path))
    plays.play("replace_node", "-e", "nodes=w1 replace_anew=true")
    assert plays.of("node_reset", "w1"), plays.output
    assert {call.arguments["kube_version"] for call in plays.of("bundle_files", "w1")} == {RUNNING}, plays.output


@pytest.mark.parametrize("playbook", ["rolling_restart", "upgrade_containerd"])
def test_a_rolling_change_plans_no_upgrade(tmp_path: Path, playbook: str) -> None:
    plays = unpinned(running(tmp_path, RUNNING))
    assert plays.play(playbook, "--check") == 0, plays.output
    assert DEFAULT_VERSION not in plays.output


@pytest.mark.parametrize("playbook", ["upgrade", "upgrade_etcd"])
def test_an_upgrade_asks_for_a_target_before_any_change(tmp_path: Path, playbook: str) -> None:
    plays = unpinned(running(tmp_path, RUNNING))
    plays.world.with_etcd()
    assert plays.play(playbook) != 0
    assert f"{playbook} needs a target version" in words(plays), plays.output
    assert f"the cluster runs {RUNNING}" in words(plays)
    assert {call.module for call in plays.calls} == {"node_info"}


def test_the_target_may_be_a_variable_of_the_importing_playbook(tmp_path: Path) -> None:
    plays = unpinned(running(tmp_path, RUNNING))
    wrapper = [{"ansible.builtin.import_playbook": "upgrade.yml", "vars": {"kube_version": DEFAULT_VERSION}}]
    (plays.own_collection() / "playbooks" / "wrapper.yml").write_text(yaml.safe_dump(wrapper))
    assert plays.play("wrapper", "--check") == 0, plays.output
    assert f"Upgrade {RUNNING} -> {DEFAULT_VERSION}" in plays.output
    assert "kube_version is not set: using" not in plays.output


def blank(folder: Path) -> Rehearsal:
    """The run stops when it installs the first binaries."""
    plays = unpinned(Rehearsal(folder / "rehearsal", World()))
    plays.settle()
    plays.answers["bundle_files"] = {"*": {"failed": True, "msg": "end of the test"}}
    return plays


def test_a_new_cluster_gets_the_default(tmp_path: Path) -> None:
    plays = blank(tmp_path)
    plays.play("site")
    assert {call.arguments["kube_version"] for call in plays.of("bundle_files")} == {DEFAULT_VERSION}, plays.output


def test_restore_cluster_stops_before_any_change_if_the_backup_has_no_version(tmp_path: Path) -> None:
    plays = blank(tmp_path)
    snapshot = snapshot_of(tmp_path)
    confirmed = f"confirm=lost-{','.join(PLANES)}"
    assert plays.play("restore_cluster", "-e", f"snapshot={snapshot} pki_archive={snapshot} {confirmed}") != 0
    assert "The backup's Kubernetes version is unknown" in words(plays), plays.output
    assert {call.module for call in plays.calls} == {"node_info"}


def test_restore_cluster_uses_the_version_of_the_backup(tmp_path: Path) -> None:
    plays = blank(tmp_path)
    plays.answers["node_info"]["cp3"] = DOWN
    # Without the PKI archive, the run stops before it copies files to the machine that runs the tests.
    assert plays.play("restore_cluster", "-e", f"snapshot={snapshot_of(tmp_path, '1.35.4')}") != 0
    assert "kube_version is not set: using 1.35.4, the version of the snapshot" in words(plays), plays.output
    assert "pki_archive is not a readable file" in words(plays)
