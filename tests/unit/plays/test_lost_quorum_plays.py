# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When most etcd members are dead or partitioned away, no playbook except recover_quorum changes anything."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.consistency.repo import entry_playbooks
from tests.unit.plays.rehearsal import Rehearsal
from tests.unit.power_world import machine_state
from tests.unit.preflight_world import MACHINES, PLANES, VIP, WORKERS, World

# The playbooks that need arguments, or an external etcd.
SPECIAL: dict[str, tuple[tuple[str, ...], bool]] = {
    "add_nodes": (("-e", "nodes=w3"), False),
    "remove_node": (("-e", "nodes=cp1"), False),
    "replace_node": (("-e", "nodes=cp1"), False),
    "upgrade": (("-e", "kube_version=1.36.3"), False),
    "upgrade_etcd": ((), True),
    "maintain": (("-e", "roll_drained_tasks=quorum.kubeadm.debian_13"), False),
    "shutdown": (("-e", "confirm=kubernetes"), False),
    "scale_etcd": (("-e", "etcd_remove=etcd3"), True),
    "drill": (("-e", "drill=api_server", "-e", "kube_drill_allowed=true", "-e", "confirm=kubernetes"), False),
}
# These are read-only, touch only an explicitly named and confirmed host (test_node_reset), or
# perform the recovery.
OTHERS = {"bundle", "verify", "reset", "recover_quorum"}
# This changes only the monitoring, and must work while etcd is down.
OTHERS |= {"monitoring"}
# These are meant for a cluster whose API is down, or are read-only.
OTHERS |= {"backup_etcd", "certificates", "diff", "renew_certificates", "restore_cluster", "restore_etcd", "startup"}
OTHERS |= {"help", "init", "status", "support_bundle"}
# These use only the API, and their first request gets no response.
OTHERS |= {"approve_serving_certificates", "kubeconfig", "remove_addon"}
# This refuses a cluster whose API is down before it changes a host (test_adopt_plan).
OTHERS |= {"adopt"}
# This also repairs a single control plane whose API is down. test_move_plan has its refusals without quorum.
OTHERS |= {"move_node"}
# This also extends an expired CA while the API is down. test_ca_rotation_plan has its refusal without an API.
OTHERS |= {"rotate_ca"}
# This stops no member, and starting a kubelet may be what brings the quorum back (test_repair).
OTHERS |= {"repair_node"}
# Every other playbook must refuse, so a new one is covered by default.
MUTATING = {path.stem: SPECIAL.get(path.stem, ((), False)) for path in entry_playbooks() if path.stem not in OTHERS}
NOBODY = "no API server answers: etcd has no leader"


def lost(folder: Path, *, external: bool) -> Rehearsal:
    """Every machine is reachable, but only one etcd member is left, so no API server is ready."""
    world = World()
    if external:
        world.with_etcd()
    for name in (*PLANES, *WORKERS):
        world.node_of(name)
    if external:
        world.external(*MACHINES)
    world.add("w3", "worker", "10.0.0.43")
    members = MACHINES if external else PLANES
    rows = [world.member(name, healthy=False, leader=False) for name in members]
    world.etcd_runs(members[-1], members=rows, linearizable=False, empty=None)
    world.answers(VIP, *(world.hosts[name]["ansible_host"] for name in PLANES), status=500)
    plays = Rehearsal(folder, world)
    plays.settle(*members)
    seen = {"members": rows, "voters": 3, "healthy_voters": 0, "tolerance": 1, "findings": []}
    plays.answers["etcd_info"] = {"*": {"etcd": seen}}
    plays.answers["machine_info"] = {name: {"machine": machine_state(name)} for name in world.hosts}
    plays.answers["reconcile_step"] = {"*": {"node": {"is_started": True, "problem": NOBODY}}}
    readers = ("cluster_info", "endpoint_cluster", "pod_network_info")
    plays.answers |= {name: {"*": {"failed": True, "msg": NOBODY}} for name in readers}
    return plays


@pytest.mark.parametrize("playbook", MUTATING)
def test_fault_15_and_19_nothing_is_changed_without_a_majority(tmp_path: Path, playbook: str) -> None:
    arguments, external = MUTATING[playbook]
    plays = lost(tmp_path / "rehearsal", external=external)
    assert plays.play(playbook, *arguments) != 0, plays.output
    assert plays.order() == [], plays.output
    assert plays.of("machine_step") == [], plays.output
    words = " ".join(plays.output.split())
    # Any of these messages points to the cause, whichever step prints it.
    causes = (
        f"quorum.kubeadm.recover_quorum -i {plays.folder}/hosts.yml",
        NOBODY,
        "is not healthy",
        "0 of 3 voters are healthy",
    )
    assert any(cause in words for cause in causes), words[-3000:]


def test_every_playbook_that_changes_a_cluster_is_tried() -> None:
    assert OTHERS | set(SPECIAL) <= {path.stem for path in entry_playbooks()}
    assert set(SPECIAL) < set(MUTATING)


def test_a_recovery_that_was_killed_when_etcd_had_just_started_is_finished(tmp_path: Path) -> None:
    """etcd does not respond immediately. Treating it as lost would demand a new confirmation and restore again."""
    plays = lost(tmp_path, external=False)
    data = {"data": True, "runs": False, "phase": "none", "was_restored": False, "cluster_id": "a", "last_term": 2}
    begun = {**data, "runs": True, "was_restored": True, "cluster_id": "b"}
    held = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    plays.answers["etcd_restore"] = {
        "*": {"etcd": data, "answering": [], "pods": {"held": ["etcd", *held]}},
        "cp3": {"etcd": begun, "answering": [], "pods": {"held": held}},
    }
    starting = {"linearizable": False, "members": [], "voters": 0, "healthy_voters": 0}
    alone = {**starting, "linearizable": True, "members": [plays.world.member("cp3", alarms=[])], "voters": 1}
    plays.answers["etcd_info"] = {"*": {"etcd": starting}, "cp3": [{"etcd": starting}, {"etcd": alone}]}
    words = "confirm=give-up-cp1,cp2-and-all-after-entry-2.90"
    assert plays.play("recover_quorum", "-e", words, "--check") == 0, plays.output
    assert "cp3: start kube-apiserver" in plays.output, plays.output
    asked = [call.host for call in plays.of("etcd_info")]
    assert sorted(asked) == ["cp1", "cp2", "cp3", "cp3"], "who is lost is not waited for"


def test_recovery_starts_the_survivor_and_ends_with_the_next_commands(tmp_path: Path) -> None:
    plays = lost(tmp_path, external=False)
    plays.settle(*PLANES)
    data = {"data": True, "runs": False, "phase": "none", "cluster_id": "a", "last_term": 2, "last_index": 90}
    plays.answers["etcd_restore"] = {"*": {"etcd": {"data": False, "runs": False}}, "cp3": {"etcd": data}}
    down = {"etcd": {"linearizable": False, "members": [], "voters": 0, "healthy_voters": 0}}
    plays.answers["etcd_info"] = {"*": down, "cp3": [down, {"etcd": {"voters": 1, "healthy_voters": 1}}]}
    confirmation = "confirm=give-up-cp1,cp2-and-all-after-entry-2.90"
    assert plays.play("recover_quorum", "-e", confirmation) == 0, plays.output
    assert {call.host for call in plays.of("static_pods_hold") if call.arguments["state"] == "started"} == {"cp3"}
    assert "Lost members: cp1, cp2" in plays.output
    assert f"quorum.kubeadm.replace_node -i {plays.folder}/hosts.yml -e nodes=cp2" in plays.output
