"""The etcd state recorded in the plan is used only if nothing has changed since."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.filter.deprecated import etcd_upgrade_refusal
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PREFLIGHT_FACTS, VERIFY_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.etcd_status import (
    etcd_from_plan,
)
from tests.unit.doubles.variables import RecordingVariables

TOLD = {"etcd": {"voters": 3}}


def look(etcd: Any) -> dict[str, Any]:
    return {PREFLIGHT_FACTS: {"node": {"etcd": etcd}}}


GROUPS = {"kube_control_plane": ["cp1", "cp2", "cp3"], "kube_lb": ["lb1"], "kube_node": ["w1"], "etcd": ["etcd1"]}


def test_the_first_host_with_a_result_is_used() -> None:
    silent = {"msg": "did not answer"}
    hostvars = {"cp1": {PREFLIGHT_FACTS: {"unreachable": True}}, "cp2": look(silent), "cp3": look(TOLD), "w1": {}}
    assert etcd_from_plan(["cp1", "cp2", "cp3"], hostvars, GROUPS) == TOLD


def test_without_a_result_it_is_empty() -> None:
    assert etcd_from_plan(["cp1", "cp2"], {"cp1": look(None), "cp2": {}}, GROUPS) == {}
    assert etcd_from_plan(["cp1"], {}, GROUPS) == {}


@pytest.mark.parametrize(("changed", "used"), [("lb1", False), ("cp2", False), ("etcd1", False), ("w1", True)])
def test_old_results_are_only_used_if_just_workers_changed(changed: str, used: bool) -> None:
    again = {VERIFY_FACTS: {"node": {}}}
    assert etcd_from_plan(["cp1"], {"cp1": look(TOLD), changed: again}, GROUPS) == (TOLD if used else {})


def test_variables_of_workers_are_not_read() -> None:
    hostvars = RecordingVariables({"cp1": look(TOLD), **{f"w{number}": {} for number in range(1000)}})
    assert etcd_from_plan(["cp1"], hostvars, {**GROUPS, "kube_node": [f"w{number}" for number in range(1000)]}) == TOLD
    assert hostvars.read == {"cp1"}


def members(*versions: str, sick: str = "") -> dict[str, Any]:
    names = [f"etcd{number}" for number, _ in enumerate(versions, 1)]
    return {"members": [{"name": n, "id": n, "version": v, "healthy": n != sick} for n, v in zip(names, versions)]}


@pytest.mark.parametrize(
    ("etcd", "words"),
    [
        (members("3.6.14", "3.6.16", "3.6.14"), ""),
        (members("3.6.14", "3.6.14", "3.6.14", sick="etcd2"), "etcd2 is not healthy"),
        (members("3.5.24", "3.6.14"), "3.5.32 -> 3.6.16"),
        (members("3.7.0"), "do not downgrade etcd"),
    ],
)
def test_reasons_against_an_upgrade_of_etcd(etcd: dict[str, Any], words: str) -> None:
    refusal = etcd_upgrade_refusal(etcd, "1.36.3")
    assert (words in refusal) if words else refusal == ""


@pytest.mark.parametrize(
    ("etcd", "words"),
    [
        (members("3.6.16", "3.7.3", "3.6.16"), ""),
        (
            members("3.6.16", "3.6.10"),
            "etcd2: etcd 3.6.10 must be upgraded to 3.6.11 or newer before upgrading to 3.7.3",
        ),
        (members("3.5.32"), "3.6.x -> 3.7.3"),
    ],
)
def test_an_external_etcd_goes_to_3_7_with_kubernetes_1_37(etcd: dict[str, Any], words: str) -> None:
    refusal = etcd_upgrade_refusal(etcd, "1.37.3")
    assert (words in refusal) if words else refusal == ""
