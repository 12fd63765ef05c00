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
    "cluster-lost-during-endpoint-switch": KnownBug(
        "restore_cluster does not get past the new endpoint, and change_endpoint needs the API",
        "a change of the API endpoint is unfinished",
        ("change_endpoint", "restore_cluster"),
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
