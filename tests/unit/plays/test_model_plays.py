# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The model's drivers make the same safety checks and changes as their playbooks, in the same order."""

from __future__ import annotations

import difflib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

import pytest

from tests.model.actions import Action, Create, Play, PowerOn
from tests.model.invariants import ViolationError
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.states import stopped
from tests.unit.plays import test_encryption_plays as encryption
from tests.unit.plays import test_renewal_plays as renewal
from tests.unit.plays import test_restore_plays as restore
from tests.unit.plays import test_rotation_plays as rotation
from tests.unit.plays.rehearsal import Call, Rehearsal
from tests.unit.plays.test_pod_network_plays import flannel_cluster
from tests.unit.plays.test_power_plays import powered
from tests.unit.plays.test_removal_plays import ACTIVE, cluster, left
from tests.unit.plays.test_upgrade_plays import running
from tests.unit.power_world import machine_state
from tests.unit.preflight_world import PLANES
from tests.unit.upgrade_world import NEW, OLD

# The modules that are compared, with the values of `action`, `state` or `step` that count. Empty means every call.
COMPARED = {
    "certificate_renewal": "",
    "encryption_enable": "decrypting encrypting",
    "encryption_key": "present",
    "encryption_rewrite": "",
    "etcd_gate": "take_down restart add_learner",
    "etcd_maintenance": "move_leader",
    "etcd_member": "absent",
    "etcd_restore": "prepared activated",
    "kube_drain": "cordoned drained uncordoned",
    "kube_node_absent": "",
    "kubeadm": "init join upload_all upgrade_addons",
    "lb_backend": "drained ready",
    "machine_step": "check_peers release_vip start_keepalived upgrade_packages reboot power_off",
    "node_reset": "",
    "pod_network_node": "switched moved",
    "static_pods": "",
    "static_pods_hold": "stopped started",
}
# The model has one wait for a healthy machine, and these are its variants.
WAITS = ("machine_wait", "node_settled")
REFUSED = {"failed": True, "msg": "It is not safe"}
ONE_WORKER = (Create(leader="cp1"),)
TWO_WORKERS = (*ONE_WORKER, *OPERATIONS["add-worker"])


def compared(calls: Iterable[Call]) -> Iterator[tuple[str, str]]:
    """The calls in the form of World.calls."""
    for call in (call for call in calls if not call.check):
        given, values = call.arguments, COMPARED.get(call.module)
        value = given.get("action") or given.get("step") or given.get("state")
        host = given.get("node") or given.get("away_from") or given.get("name") or call.host
        if call.module in WAITS:
            yield "wait", host
        elif call.module == "web_request":
            yield "roll_drained_tasks", host
        elif values == "":
            yield call.module, "" if call.module == "encryption_rewrite" else host
        elif values and value in values.split():
            yield f"{call.module} {value} {given.get('server', '')}".strip(), host


def lines(calls: Iterable[tuple[str, str]]) -> list[str]:
    """One line for each task, whose hosts run in any order. Several waits in a row count as one."""
    tasks = groupby(calls, key=lambda call: call[0])
    hosts = ((module, [host for _module, host in task]) for module, task in tasks)
    return [f"{module}: {' '.join(sorted({*names} if module == 'wait' else names))}" for module, names in hosts]


def rebooting(folder: Path) -> Rehearsal:
    plays = powered(folder)
    plays.answers["machine_step"] = {"*": {"changed": True}}
    plays.answers["kube_drain"] = {"*": {"blocked": [], "steps": ["cordon cp1"]}}
    return plays


def maintained(folder: Path) -> Rehearsal:
    plays = rebooting(folder)
    (plays.folder / "tasks.yml").write_text("- quorum.kubeadm.web_request: {}\n")
    return plays


def losing_a_control_plane(folder: Path) -> Rehearsal:
    plays = rebooting(folder)
    plays.answers["etcd_gate"] = {"*": [{}, REFUSED]}
    return plays


def losing_a_balancer(folder: Path) -> Rehearsal:
    """The calls on lb1: two records, a check, the release, the packages, and the check that fails."""
    plays = rebooting(folder)
    plays.answers["machine_step"] = {"lb1": [*[{"changed": True}] * 5, REFUSED, {"changed": True}]}
    return plays


def rolling(folder: Path, version: str, *, touches_etcd: bool) -> Rehearsal:
    plays = running(folder, version)
    plays.answers |= {"kubeadm": {"*": {}}, "static_pods": {"*": {"touches_etcd": touches_etcd}}}
    return plays


def shrinking(folder: Path) -> Rehearsal:
    plays = cluster(folder)
    left(plays, "cp1", "cp2")
    return plays


def wiped(folder: Path) -> Rehearsal:
    plays = cluster(folder, lost="cp3")
    plays.answers["node_info"]["cp3"]["node"]["units"] = {"containerd": ACTIVE, "kubelet": ACTIVE}
    return plays


def without_quorum(folder: Path) -> Rehearsal:
    """The snapshot is on cp1, and no host has data."""
    plays = restore.with_snapshot(folder)
    host = {**plays.answers["etcd_restore"]["*"], "etcd": {**restore.DATA, "data": False, "runs": False}}
    blank = {**host, "snapshot": {}, "pods": {"held": [], "known": [], "runs": []}}
    plays.answers["etcd_restore"] = {"*": blank, "cp1": host}
    plays.answers["etcd_info"] = {"*": [REFUSED, {"etcd": {"voters": 1, "healthy_voters": 1}}]}
    return plays


def shut_down(folder: Path) -> Rehearsal:
    plays = powered(folder)
    states = {name: machine_state(name, "shutdown", rebooted=True) for name in plays.world.hosts}
    plays.answers["machine_info"] = {name: {"machine": state} for name, state in states.items()}
    return plays


def decrypting(folder: Path) -> Rehearsal:
    """Every API server has the key, so that the run need not read it from a host's file."""
    plays = encryption.unencrypted(folder)
    before, after = encryption.seen("decrypting"), encryption.seen("encrypting")
    plays.answers["encryption_enable"] = {"*": [before, before, before, after]}
    plays.answers["encryption_stored"] = {"*": {"counts": {"secretbox:key1": 3}, "names": {}, "read": 9}}
    return plays


@dataclass(frozen=True)
class Case:
    """One situation, as a rehearsal and as a sequence of the model. The last action is the run."""

    rehearsal: Callable[[Path], Rehearsal]
    actions: tuple[Action, ...]
    # The rehearsal's options, where they differ from those of the last action. {folder} is its directory.
    options: str = ""


PATCH = Play("reboot", reboot_upgrade_packages=True)
MAINTAIN = Play("maintain", roll_drained_tasks="quorum.kubeadm.debian_13")
CASES = {
    "upgrade": Case(
        lambda folder: rolling(folder, OLD, touches_etcd=True),
        (*ONE_WORKER, *OPERATIONS["upgrade"]),
        f"kube_version={NEW}",
    ),
    "rolling_restart": Case(
        lambda folder: rolling(folder, NEW, touches_etcd=False),
        (*ONE_WORKER, *OPERATIONS["change-flags"][:-1], Play("rolling_restart", nodes="cp2,w1")),
        f"kube_version={NEW}",
    ),
    "reboot": Case(rebooting, (*TWO_WORKERS, PATCH.with_options(nodes="cp1,lb1,w1"))),
    "maintain": Case(
        maintained, (*TWO_WORKERS, MAINTAIN.with_options(nodes="cp1,lb1,w1")), "roll_drained_tasks={folder}/tasks.yml"
    ),
    "reboot-loses-a-control-plane": Case(
        losing_a_control_plane, (*TWO_WORKERS, Play("reboot", nodes="cp1").losing("cp3", "cp1: cordon"))
    ),
    "reboot-loses-a-balancer": Case(
        losing_a_balancer, (*TWO_WORKERS, PATCH.with_options(nodes="lb1").losing("lb2", "lb1: upgrade the packages"))
    ),
    "remove-control-plane": Case(shrinking, (*TWO_WORKERS, *OPERATIONS["remove-control-plane"])),
    "remove-balancer": Case(cluster, (*TWO_WORKERS, *OPERATIONS["remove-balancer"])),
    "replace-control-plane": Case(wiped, (*TWO_WORKERS, *OPERATIONS["replace-wiped-control-plane"])),
    "renew_certificates": Case(renewal.expiring, (*TWO_WORKERS, *OPERATIONS["renew"])),
    "rotate_encryption_key": Case(
        rotation.with_new_key, (*TWO_WORKERS, *stopped("rotate-key", "lb2: enable cp3"), *OPERATIONS["rotate-key"])
    ),
    "enable_encryption": Case(
        decrypting,
        (
            Create(encrypted=False, leader="cp1"),
            *stopped("enable-encryption", "lb2: enable cp3"),
            Play("enable_encryption"),
        ),
    ),
    "migrate_cni": Case(flannel_cluster, (*TWO_WORKERS, *OPERATIONS["migrate-cni"])),
    "shutdown": Case(powered, (*TWO_WORKERS, *OPERATIONS["shutdown"])),
    "startup": Case(
        shut_down,
        (*TWO_WORKERS, *OPERATIONS["shutdown"], *map(PowerOn, (*PLANES, "w1", "w2", "lb1", "lb2")), Play("startup")),
    ),
    "restore_etcd": Case(
        restore.with_snapshot, (*TWO_WORKERS, *OPERATIONS["restore"]), f"snapshot={restore.SNAPSHOT} {restore.WORDS}"
    ),
    "recover_quorum": Case(
        without_quorum,
        (*TWO_WORKERS, *OPERATIONS["recover-snapshot"]),
        f"snapshot={restore.SNAPSHOT} confirm=give-up-cp2,cp3-and-all-after-revision-9",
    ),
}


def rehearsed(case: Case, folder: Path) -> Rehearsal:
    """The doubles ignore the changes, so the closing verify may fail. Any earlier failure shows in the calls."""
    play, plays = case.actions[-1], case.rehearsal(folder)
    assert isinstance(play, Play)
    own = case.options.format(folder=plays.folder)
    options = " ".join((*(f"{name}={value}" for name, value in play.options.items()), own)).strip()
    plays.play(play.playbook, *(("-e", options) if options else ()))
    return plays


@pytest.mark.parametrize("name", CASES)
def test_a_driver_makes_the_calls_of_its_playbook(name: str, tmp_path: Path) -> None:
    driver = lines(Scenario(*CASES[name].actions).outcome.calls)
    plays = rehearsed(CASES[name], tmp_path)
    playbook = lines(compared(plays.calls))
    assert playbook, plays.output
    if driver != playbook:
        difference = difflib.unified_diff(driver, playbook, "driver", "playbook", lineterm="")
        raise ViolationError("a driver follows its playbook", "\n".join(["", *difference, plays.output[-2000:]]))
