# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that take a machine out of service, by role and topology."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance import plan_maintenance

PLANES = ["cp1", "cp2", "cp3"]
STACKED = {"kube_control_plane": PLANES, "kube_node": ["w1"], "kube_lb": ["lb1", "lb2"], "kube_monitor": ["m1"]}
EXTERNAL = STACKED | {"etcd": ["e1", "e2", "e3"]}
ALL_IN_ONE = {"kube_control_plane": PLANES, "kube_node": PLANES, "kube_lb": PLANES}
SINGLE = {"kube_control_plane": ["cp1"], "kube_lb": ["lb1"]}
CONTROL_PLANE = {"checks_control_plane", "other_control_planes", "drain_on", "restore_on"}
MEMBER = {"stops_etcd", "moves_leader"}


def plan(groups, host, *stops, leaving=""):
    layout = make_layout(groups, lambda _name: {"ansible_host": "192.0.2.1"}, {"leaving": leaving})
    return plan_maintenance(layout, host, stops, layout.load_balancers)


@pytest.mark.parametrize(
    ("groups", "host", "stops", "steps"),
    [
        (STACKED, "w1", ["machine"], {"drains", "awaits"}),
        (STACKED, "w1", ["api_server", "etcd"], set()),
        (STACKED, "m1", ["machine"], {"awaits"}),
        (STACKED, "lb1", ["machine"], {"vip_peers", "awaits"}),
        (STACKED, "lb1", ["pods", "kubelet"], set()),
        (STACKED, "cp1", [], set()),
        (STACKED, "cp1", ["pods"], {"drains"}),
        (STACKED, "cp1", ["api_server"], CONTROL_PLANE),
        (STACKED, "cp1", ["machine"], {"drains", "awaits", *CONTROL_PLANE, *MEMBER}),
        (EXTERNAL, "cp1", ["machine"], {"drains", "awaits", *CONTROL_PLANE}),
        (EXTERNAL, "e1", ["api_server", "etcd"], {"checks_etcd", *MEMBER}),
        (ALL_IN_ONE, "cp1", ["machine"], {"drains", "awaits", "vip_peers", *CONTROL_PLANE, *MEMBER}),
        (ALL_IN_ONE, "cp1", ["pods", "kubelet", "api_server"], {"drains", "awaits", *CONTROL_PLANE}),
        (SINGLE, "cp1", ["machine"], {"drains", "awaits", "checks_control_plane", "restore_on", "stops_etcd"}),
        (SINGLE, "lb1", ["machine"], {"awaits"}),
    ],
)
def test_only_the_parts_that_a_machine_runs_are_stopped(groups, host, stops, steps):
    assert {name for name, value in vars(plan(groups, host, *stops)).items() if value} - {"roles"} == steps


def test_a_machine_never_counts_as_its_own_peer() -> None:
    maintenance = plan(ALL_IN_ONE, "cp2", "machine")
    assert maintenance.other_control_planes == maintenance.vip_peers == ["cp1", "cp3"]
    assert maintenance.drain_on == PLANES


def test_a_leaving_control_plane_is_checked_against_those_that_stay() -> None:
    maintenance = plan(STACKED, "cp3", "pods", "api_server", leaving="cp2,cp3")
    assert (maintenance.has_checks, maintenance.other_control_planes) == (True, ["cp1"])
