"""A sequence for each operation that can be left unfinished, and for unfinished states that leave no record."""

from __future__ import annotations

from dataclasses import replace

from tests.model.actions import Action, Create, Play
from tests.model.drivers.verify import CLOSING
from tests.model.invariants import ViolationError
from tests.model.rules import NEED_VIP, OPERATIONS
from tests.model.scenario import Scenario
from tests.model.topologies import PROXIES_ONLY, TOPOLOGIES, topology_of


def stopped(operation: str, step: str) -> tuple[Action, ...]:
    *edits, play = OPERATIONS[operation]
    assert isinstance(play, Play)
    return (*edits, play.stopped_at(step))


# The keys are the names in host/operations.py.
UNFINISHED: dict[str, tuple[Action, ...]] = {
    "restore": stopped("restore", "cp2: activate the restored data"),
    "ca-rotation": OPERATIONS["rotate-ca"],
    "adoption": stopped("adopt", "w1: write the record"),
    "vip-takeover": stopped("adopt-vip", "w1: write the record"),
    "endpoint-switch": stopped("change-endpoint", "cp2: write admin.conf"),
    "endpoint-removal": (*OPERATIONS["change-endpoint"], *stopped("retire-endpoint", "lb1: configure HAProxy")),
    "old-endpoint": OPERATIONS["change-endpoint"],
    "join": stopped("replace-wiped-control-plane", "cp3: kubeadm adds the learner"),
    "static-pods": stopped("change-flags", "cp1: stop kube-apiserver"),
    "renewal": stopped("renew", "cp1: stop etcd"),
    "ca-restart": stopped("rotate-etcd-ca", "cp1: stop etcd"),
    "move": stopped("move", "w1: write the record"),
    "leak": stopped("leak", "cp2: replace the certificates"),
    "encryption": (Create(encrypted=False), *stopped("enable-encryption", "lb2: enable cp1")),
    "flannel-backend": (Play("upgrade_cni", stop_at="w1: write the record"),),
    "reboot": stopped("reboot", "lb2: drain cp1"),
    "maintain": stopped("maintain", "lb2: drain cp1"),
    "shutdown": OPERATIONS["shutdown"],
    "after-tasks": (Play("rolling_restart", roll_after_tasks="tasks.yml", stop_at="cp1: uncordon"),),
    "drill": stopped("drill", "w1: write the record"),
}
WITHOUT_RECORD: dict[str, tuple[Action, ...]] = {
    "canary": OPERATIONS["canary"],
    "rolled-back": OPERATIONS["break-flags"],
    "key-rotation": stopped("rotate-key", "cp1: stop kube-apiserver"),
    "cni-migration": stopped("migrate-cni", "cp1: uncordon"),
}


# These states are reached at another step if there is no load balancer.
WITH_PROXIES: dict[str, tuple[Action, ...]] = {
    "encryption": (
        replace(PROXIES_ONLY, encrypted=False),
        *stopped("enable-encryption", "cp1: delete the saved manifests"),
    ),
    "reboot": (PROXIES_ONLY, *stopped("reboot", "cp1: cordon")),
    "maintain": (PROXIES_ONLY, *stopped("maintain", "cp1: cordon")),
}
STATES_OF_VIP = ("vip-takeover", "endpoint-switch", "endpoint-removal", "old-endpoint")


def reach(state: str, topology: str) -> Scenario:
    actions = (UNFINISHED | WITHOUT_RECORD)[state]
    return Scenario(*(actions if topology == "vip" else WITH_PROXIES.get(state, (PROXIES_ONLY, *actions))))


def topologies(state: str, operation: str) -> list[str]:
    """Those in which this pair exists. The first is the one that always runs."""
    if state in STATES_OF_VIP or operation in NEED_VIP:
        return ["vip"]
    return sorted(TOPOLOGIES, key=lambda name: name != topology_of(state, operation))


def try_pair(state: str, operation: str, topology: str) -> None:
    """Raises ViolationError if the operation breaks an invariant in this state."""
    scenario = reach(state, topology)
    scenario.attempt(OPERATIONS[operation])
    # restore_cluster discards the operation, and reports the workers that depended on it.
    if scenario.outcome.message.startswith(CLOSING) and operation != "restore-cluster":
        raise ViolationError("a permitted playbook passes its closing verify", scenario.outcome.message)
    scenario.recovery()
