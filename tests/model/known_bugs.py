"""Bugs that are not fixed yet. The searches skip them, and test_regressions.py expects their sequences to fail."""

from __future__ import annotations

from dataclasses import dataclass

from tests.model.actions import Play
from tests.model.invariants import ViolationError
from tests.model.scenario import Scenario


@dataclass(frozen=True)
class KnownBug:
    reason: str
    # A violation is this bug if its text has the symptom, and the sequence has run all of these playbooks.
    symptom: str
    playbooks: tuple[str, ...] = ()


KNOWN_BUGS: dict[str, KnownBug] = {
    "join-with-restored-settings": KnownBug(
        "a control plane joins with the settings of a restored snapshot", "control planes agree"
    ),
    "worker-joins-during-canary": KnownBug(
        "a worker joins with a kubelet that is newer than some API servers", "version skew is valid", ("upgrade",)
    ),
    "restore-keeps-rotation-record": KnownBug(
        "restore_etcd brings back the record of a finished rotation", "only the cluster has the record", ("rotate_ca",)
    ),
    "recovery-loses-rotation-record": KnownBug(
        "recover_quorum loses the record of a rotation", "has the record of a CA rotation", ("rotate_ca",)
    ),
    "stopped-etcd-without-quorum": KnownBug("nothing starts a stopped etcd pod without quorum", "so nothing is lost"),
    "restore-across-cni-migration": KnownBug(
        "a snapshot from before migrate_cni leaves no pod network", "ContainerCreating", ("migrate_cni",)
    ),
    "restore-cluster-is-not-resumed": KnownBug(
        "the end of restore_cluster cannot be resumed", "the cluster is not completely lost", ("restore_cluster",)
    ),
    "replaced-control-plane-stays-drained": KnownBug(
        "a control plane that is replaced in place stays drained in HAProxy", "is drained on", ("replace_node",)
    ),
}


def explain(scenario: Scenario, violation: ViolationError) -> str:
    """The name of the known bug that causes this violation, if any."""
    played = {action.playbook for action in scenario.actions if isinstance(action, Play)}
    matches = (name for name, bug in KNOWN_BUGS.items() if bug.symptom in str(violation) and played >= {*bug.playbooks})
    return next(matches, "")
