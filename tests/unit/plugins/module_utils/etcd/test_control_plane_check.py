# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane node may go down only while another one is fully healthy."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import (
    ControlPlane,
    check_take_down,
)

ONE, TWO, THREE = (ControlPlane(name, True, True, True, True) for name in ("cp1", "cp2", "cp3"))
PARTS = {"api": "API server", "controller_manager": "controller manager", "scheduler": "scheduler", "etcd": "etcd"}


def test_one_other_working_control_plane_is_enough() -> None:
    assert check_take_down("cp1", [ONE, TWO], 2).allowed
    assert check_take_down("cp1", [ONE, replace(TWO, api=False), THREE], 2).allowed
    assert check_take_down("cp1", [ControlPlane("cp1"), TWO], 2).allowed, "the sick one itself may go"


@pytest.mark.parametrize("part", PARTS)
def test_all_components_must_respond_on_the_same_node(part: str) -> None:
    gate = check_take_down("cp1", [ONE, replace(TWO, **{part: False})], 2)
    assert not gate.allowed
    assert f'"cp2": no response from {PARTS[part]}' in gate.reasons[0]
    # Healthy components on different nodes do not add up to a healthy control plane node.
    split = [ONE, replace(TWO, api=False), replace(THREE, scheduler=False)]
    assert not check_take_down("cp1", split, 3).allowed


@pytest.mark.parametrize(("backends", "allowed"), [(0, False), (1, False), (2, True), (3, True)])
def test_backends_in_service(backends: int, allowed: bool) -> None:
    gate = check_take_down("cp1", [ONE, TWO], backends, balancer="lb2")
    assert gate.allowed is allowed
    assert allowed or gate.reasons == (f'HAProxy on "lb2" has {backends} API servers in service, 2 are needed',)


def test_the_only_control_plane_may_go_down_with_allow_downtime() -> None:
    assert "there is no other one" in check_take_down("cp1", [ONE], 2).reasons[0]
    gate = check_take_down("cp1", [ONE], 1, allow_downtime=True)
    assert gate.allowed
    assert "the API is unavailable while" in gate.warnings[0]
    assert not check_take_down("cp1", [ONE, ControlPlane("cp2")], 2, allow_downtime=True).allowed


@pytest.mark.parametrize("name", ["cp", "cp11", ""])
def test_a_name_is_exact(name: str) -> None:
    assert "is not one of the control planes" in check_take_down(name, [ONE, TWO], 2).reasons[0]
    assert "none" in check_take_down(name, [], 2).reasons[0]
