"""Bugs that are not fixed yet. The searches skip them, and test_regressions.py expects their sequences to fail."""

from __future__ import annotations

from dataclasses import dataclass

from tests.model.actions import Play
from tests.model.invariants import ViolationError
from tests.model.scenario import Scenario


@dataclass(frozen=True)
class KnownBug:
    reason: str
    # A violation is this bug if it has the symptom, and its sequence has these playbooks and kinds of action.
    symptom: str
    needs: tuple[str, ...] = ()


KNOWN_BUGS: dict[str, KnownBug] = {
    "control-plane-lost-during-endpoint-switch": KnownBug(
        "change_endpoint needs the lost control plane, and every join waits for change_endpoint",
        "a change of the API endpoint is unfinished",
        ("change_endpoint", "Wipe"),
    ),
    "restore-with-half-joined-control-plane": KnownBug(
        "restore_etcd notices too late that a control plane has no manifest for etcd",
        "There is no manifest for etcd",
        ("restore_etcd",),
    ),
    "worker-is-newer-than-the-restored-ca": KnownBug(
        "after restore_cluster, no next step rejoins a worker whose certificate is from a newer CA",
        "w1: not Ready",
        ("rotate_ca", "restore_cluster"),
    ),
    "cni-migration-with-a-broken-node": KnownBug(
        "the migration stops at the node, and the playbook that repairs it refuses the new kube_cni",
        "kube_cni is cilium, but the running cluster has flannel",
        ("migrate_cni",),
    ),
    "control-plane-lost-with-expired-certificates": KnownBug(
        "with a member missing, the renewal stops the etcd member that it has just revived",
        "quorum is kept: renew_certificates",
        ("Age",),
    ),
    "restore-with-expired-certificates": KnownBug(
        "a restore does not check the certificates, so the restored members cannot start",
        "etcd did not become healthy",
        ("Age", "recover_quorum"),
    ),
}


def explain(scenario: Scenario, violation: ViolationError) -> str:
    """The name of the known bug that causes this violation, if any."""
    played = {action.playbook if isinstance(action, Play) else type(action).__name__ for action in scenario.actions}
    matches = (name for name, bug in KNOWN_BUGS.items() if bug.symptom in str(violation) and played >= {*bug.needs})
    return next(matches, "")
