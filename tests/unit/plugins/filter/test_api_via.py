"""Which host queries the API: the controller or, behind a jump host, a control plane node that responded."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.filter.deprecated import api_via

PLANES = ["cp1", "cp2", "cp3"]
SILENT = {"reached": False}


def answered(*, member: bool) -> dict[str, Any]:
    return {"__kube_preflight_node": {"node": {"kubernetes": {"admin_conf": member}}}}


def test_the_controller_while_it_reaches_the_api() -> None:
    for route in ({"reached": True}, {}, None):
        assert api_via(PLANES, {name: answered(member=True) for name in PLANES}, route) == "localhost"


def test_the_first_member_that_has_answered() -> None:
    dead = {"__kube_preflight_node": {"unreachable": True, "msg": "no route"}}
    hosts = {"cp1": dead, "cp2": answered(member=False), "cp3": answered(member=True)}
    assert api_via(PLANES, hosts, SILENT) == "cp3"


def test_a_new_cluster_is_asked_where_it_starts() -> None:
    hosts = {name: answered(member=False) for name in PLANES}
    hosts["cp1"]["__kube_preflight_plan"] = {"plan": {"seed": "cp2"}}
    assert api_via(PLANES, hosts, SILENT) == "cp2"


def test_before_any_facts_and_when_nobody_answers() -> None:
    assert api_via(PLANES, {name: {} for name in PLANES}, SILENT) == "cp1"
    dead = {name: {"__kube_preflight_node": {"unreachable": True}} for name in PLANES}
    assert api_via(PLANES, dead, SILENT) == "localhost", "its error names every address"
    assert api_via([], {}, SILENT) == "localhost"


def test_without_facts_a_control_plane_that_was_unreachable_is_left_out() -> None:
    """This happens in recover_quorum, where some control plane nodes are lost."""
    hosts: dict[str, dict[str, Any]] = {name: {"__recover_data": {"changed": False}} for name in PLANES}
    hosts["cp1"]["__recover_data"] = {"unreachable": True, "msg": "no route"}
    assert api_via(PLANES, hosts, SILENT) == "cp2"
