"""The shortest sequence for each bug that has broken an invariant."""

from __future__ import annotations

import pytest

from tests.model.actions import Action, Age, Destroy, Wipe
from tests.model.invariants import ViolationError
from tests.model.known_bugs import KNOWN_BUGS
from tests.model.rules import OPERATIONS
from tests.model.scenario import Scenario
from tests.model.states import UNFINISHED, WITHOUT_RECORD, stopped


def _in_turn(*names: str) -> tuple[Action, ...]:
    return tuple(action for name in names for action in OPERATIONS[name])


SEQUENCES: dict[str, tuple[Action, ...]] = {
    "join-with-restored-settings": _in_turn("change-flags", "restore", "replace-wiped-control-plane"),
    "marker-after-rollback": (*_in_turn("break-flags"), Destroy("cp3")),
    "worker-joins-during-canary": _in_turn("canary", "add-worker"),
    "restore-keeps-rotation-record": _in_turn("rotate-etcd-ca", "backup", "drop-ca", "restore"),
    "recovery-loses-rotation-record": _in_turn("rotate-ca", "recover-snapshot"),
    "stopped-etcd-without-quorum": (*UNFINISHED["renewal"], Destroy("cp3")),
    "stopped-upgrade-without-quorum": (*UNFINISHED["static-pods"], Destroy("cp3")),
    "machine-dies-during-canary": (*_in_turn("canary"), Destroy("cp3")),
    "machine-dies-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], Destroy("cp3")),
    "balancer-dies-during-canary": (*_in_turn("canary"), Destroy("lb2")),
    "balancer-dies-while-enabling-encryption": (*UNFINISHED["encryption"], Destroy("lb2")),
    "machine-dies-during-cni-migration": (*WITHOUT_RECORD["cni-migration"], Destroy("cp3")),
    "restore-across-cni-migration": _in_turn("migrate-cni", "restore"),
    "restore-cluster-is-not-resumed": stopped("restore-cluster", "cp2: kubeadm downloads the CAs"),
    "restore-cluster-is-killed-in-init": stopped("restore-cluster", "cp1: kubeadm starts the kubelet"),
    "restore-across-endpoint-change": _in_turn("change-endpoint", "retire-endpoint", "restore", "add-worker"),
    "join-after-restore-across-upgrade": _in_turn("upgrade", "recover-snapshot"),
    "restore-cluster-across-cni-migration": _in_turn("backup", "migrate-cni", "restore-cluster"),
    "replaced-control-plane-stays-drained": _in_turn("replace-control-plane"),
    "survivor-stays-drained": (*UNFINISHED["renewal"], *_in_turn("recover")),
    "site-joins-stopped-control-plane": (*UNFINISHED["static-pods"], *_in_turn("add-worker")),
    "control-plane-lost-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], Wipe("cp3")),
    "cluster-lost-during-endpoint-switch": (*UNFINISHED["endpoint-switch"], *_in_turn("restore-cluster")),
    "restore-with-half-joined-control-plane": (*UNFINISHED["join"], *_in_turn("restore")),
    "worker-is-newer-than-the-restored-ca": _in_turn("rotate-ca", "restore-cluster"),
    "cni-migration-with-a-broken-node": (*UNFINISHED["static-pods"], *_in_turn("migrate-cni")),
    "control-plane-lost-with-expired-certificates": (Age(400), *_in_turn("replace-wiped-control-plane")),
    "restore-with-expired-certificates": (Age(400), *_in_turn("recover-snapshot")),
    "site-on-a-wiped-control-plane": (Destroy("cp2"),),
    "leak-continues-without-the-ca": (*UNFINISHED["leak"], *_in_turn("rotate-etcd-ca")),
}


@pytest.mark.parametrize("name", SEQUENCES)
def test_sequence_keeps_the_invariants(name: str, request: pytest.FixtureRequest) -> None:
    if name in KNOWN_BUGS:
        request.applymarker(pytest.mark.xfail(reason=KNOWN_BUGS[name].reason, raises=ViolationError, strict=True))
    Scenario(*SEQUENCES[name]).recovery()
