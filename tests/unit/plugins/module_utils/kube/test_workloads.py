# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a control plane node runs workloads, from its creation until it is removed from the kube_node group."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import node_labels, workloads
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.workloads import (
    LEAVE,
    REMOVE,
    RESTORE,
    Workloads,
    takes_ordinary_pods,
)
from tests.unit.plugins.module_utils.kube.test_node_labels import labels_of, make_node, merged, taints_of

Object = dict[str, Any]
TAINT, SOFT = workloads.TAINT, (workloads.CONTROL_PLANE_LABEL, "PreferNoSchedule")
# The labels and taints that kubeadm sets on a control plane node.
MARKED = ({workloads.CONTROL_PLANE_LABEL: "", workloads.LABEL: ""}, {TAINT: ""})


@pytest.mark.parametrize(
    ("is_worker", "schedulable", "expected"),
    [
        (False, None, Workloads(False, False)),
        (False, False, Workloads(False, False)),
        # Setting only the variable leaves the label unchanged.
        (False, True, Workloads(True, None)),
        (True, None, Workloads(True, True)),
        (True, True, Workloads(True, True)),
        (True, False, Workloads(False, False)),
    ],
)
def test_who_takes_workloads(is_worker: bool, schedulable: bool | None, expected: Workloads) -> None:
    assert workloads.decide(is_worker, schedulable) == expected


@pytest.mark.parametrize(
    ("wanted", "removed", "taints", "expected"),
    [
        (True, False, [], REMOVE),
        (True, False, [TAINT], REMOVE),
        (True, True, [], LEAVE),
        (False, False, [], LEAVE),
        (False, True, [], RESTORE),
        (False, True, [("dedicated", "NoSchedule")], RESTORE),
        (False, True, [TAINT], LEAVE),
        (False, True, [SOFT], LEAVE),
        (None, False, [], LEAVE),
        (None, True, [], LEAVE),
    ],
)
def test_what_happens_to_the_marks(
    wanted: bool | None, removed: bool, taints: list[tuple[str, str]], expected: str
) -> None:
    assert workloads.plan_marks(wanted, removed, taints) == expected


@pytest.mark.parametrize(
    ("role", "taints", "expected"),
    [
        ("worker", None, True),
        ("control_plane", None, False),
        ("control_plane", [], True),
        ("control_plane", [{"key": "dedicated", "effect": "NoSchedule"}], True),
        ("control_plane", [{"key": workloads.CONTROL_PLANE_LABEL, "effect": "NoSchedule"}], False),
        ("control_plane", [{"key": workloads.CONTROL_PLANE_LABEL, "effect": "PreferNoSchedule"}], True),
    ],
)
def test_where_ordinary_pods_can_run(role: str, taints: list[dict[str, str]] | None, expected: bool) -> None:
    assert workloads.takes_pods(role, taints) is expected


def site(node: Object, wanted: bool | None, joined: bool = False, **more: Any) -> Object:
    """Return the node after running site. A second run must find nothing to do."""
    spec = {"workloads": wanted, **more}
    after = merged(node, node_labels.plan_patch(node, node_labels.parse_settings("n", {**spec, "joined": joined})))
    assert node_labels.plan_patch(after, node_labels.parse_settings("n", spec)) is None
    return after


def marks(node: Object) -> tuple[bool, bool]:
    return TAINT in taints_of(node), workloads.LABEL in labels_of(node)


def test_into_kube_node_and_out_of_it_again() -> None:
    start = make_node(*MARKED)
    inside = site(start, True)
    assert marks(inside) == (False, False)
    assert workloads.CONTROL_PLANE_LABEL in labels_of(inside), "it is a control plane still"
    outside = site(inside, False)
    assert (labels_of(outside), taints_of(outside)) == (labels_of(start), taints_of(start))
    assert node_labels.MANAGED_ANNOTATION not in outside["metadata"]["annotations"]


def test_the_variable_alone_removes_the_taint_and_false_restores_it() -> None:
    start = make_node(*MARKED)
    opened = site(start, None, schedulable=True)
    assert marks(opened) == (False, True)
    closed = site(opened, False)
    assert (labels_of(closed), taints_of(closed)) == (labels_of(start), taints_of(start))


def test_a_control_plane_that_joined_with_the_variable_is_closed_by_false_too() -> None:
    joined = make_node(MARKED[0], {})
    node = merged(
        joined, node_labels.plan_patch(joined, node_labels.parse_settings("n", {"schedulable": True, "joined": True}))
    )
    assert marks(node) == (False, True)
    assert marks(site(node, False)) == (True, True)


def test_a_control_plane_that_somebody_opened_by_hand_stays_open() -> None:
    assert marks(site(make_node({workloads.CONTROL_PLANE_LABEL: ""}, {}), False)) == (False, False)


def test_marks_that_somebody_sets_by_hand_stay() -> None:
    """A taint that an administrator sets during a repair must stay."""
    inside = site(make_node(*MARKED), True)
    by_hand = merged(inside, {"metadata": {"labels": {workloads.LABEL: ""}}, "spec": make_node(*MARKED)["spec"]})
    assert marks(site(by_hand, True)) == (True, True)


def test_what_the_inventory_says_of_the_marks_holds() -> None:
    own = {"labels": {workloads.LABEL: "true"}, "taints": [{"key": TAINT[0], "effect": TAINT[1]}]}
    inside = site(make_node(*MARKED), True, **own)
    assert marks(inside) == (True, True)
    assert labels_of(inside)[workloads.LABEL] == "true"
    assert marks(site(inside, True)) == (False, False), "it says so no longer"


def test_a_softer_taint_of_the_inventory_replaces_kubeadm_s_as_long_as_it_is_there() -> None:
    soft = {"taints": [{"key": SOFT[0], "effect": SOFT[1]}]}
    inside = site(make_node(*MARKED), True, **soft)
    outside = site(inside, False, **soft)
    assert list(taints_of(inside)) == list(taints_of(outside)) == [SOFT]
    assert list(taints_of(site(outside, False))) == [TAINT]


def test_a_node_that_joined_anew_under_its_old_object_is_marked_again() -> None:
    """After a restore, the Node has its old annotation, and kubeadm sets its label again."""
    inside = site(make_node(*MARKED), True)
    again = merged(inside, {"metadata": {"labels": {workloads.LABEL: ""}}})
    assert marks(site(again, True, joined=True)) == (False, False)


@pytest.mark.parametrize(
    ("is_worker", "schedulable", "effects", "takes"),
    [
        (True, None, (), True),
        (True, None, ("PreferNoSchedule",), True),
        (True, None, ("NoSchedule",), False),
        (True, None, ("NoExecute",), False),
        (False, None, (), False),
        (False, True, (), True),
        (True, False, (), False),
    ],
)
def test_which_nodes_take_ordinary_pods(
    is_worker: bool, schedulable: bool | None, effects: tuple[str, ...], takes: bool
) -> None:
    assert takes_ordinary_pods(is_worker, schedulable, [{"key": "a", "effect": one} for one in effects]) is takes
