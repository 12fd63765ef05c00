# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a VIP's takeover, and what other plans say about a hand-built keepalived."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from itertools import product
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan as adoption
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import report
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_config import OriginalBalancer
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_files import BRIDGED, MANAGED, ORIGINAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.balancer_plan import (
    Balancer,
    VipRequest,
    plan_vip,
    stages,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import foreign_vip
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import node_labels
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.node_settings import node_settings
from tests.unit.hand_built import HandBuiltNode
from tests.unit.hand_built import request as adoption_request

VIP, ADDRESSES = "10.0.0.100", {"cp1": "10.0.0.21", "cp2": "10.0.0.22", "cp3": "10.0.0.23"}
NAMES = list(ADDRESSES)
ORIGINAL_FILES = OriginalBalancer(vrid=51, interface="eth0")
SAVED = {"vip": VIP, "port": 8443, "backends": list(ADDRESSES.values())}


def machine(name: str, *, holds: bool, listed: bool) -> Machine:
    own = [{"interface": "eth0", "address": one, "prefix": 24, "family": 4} for one in (ADDRESSES[name], VIP)]
    facts = {
        "addresses": own[: 1 + holds],
        "origin": {"foreign_vips": [VIP]},
        "units": {unit: {"active": "active"} for unit in ("haproxy", "keepalived")},
        "kubernetes": {"ca_pem": "CA"},
    }
    return Machine(name, ("control_plane", "load_balancer")[: 1 + listed], report=facts)


def request(holders: str = "cp1", unlisted: str = "", **changes: Any) -> VipRequest:
    """changes: the fields of cp2's Balancer."""
    machines = tuple(machine(name, holds=name in holders, listed=name != unlisted) for name in NAMES)
    cluster = ClusterSnapshot(machines, datetime.now(UTC), vip=VIP, control_plane_addresses=ADDRESSES)
    balancers = dict.fromkeys(NAMES, Balancer(original=ORIGINAL_FILES))
    return VipRequest(cluster, balancers | {"cp2": replace(balancers["cp2"], **changes)}, 8443, 6443)


def test_every_machine_is_bridged_first_and_the_holder_comes_last() -> None:
    plan = plan_vip(request())
    assert plan.findings == []
    assert plan.groups["kube_vip_bridge"] == plan.groups["kube_vip_final"] == ["cp2", "cp3", "cp1"]


def test_no_resumed_run_or_rollback_lets_an_original_meet_a_managed_keepalived() -> None:
    """During a switch, keepalived may still run with the neighboring state."""
    base = request()
    for states in product(product((ORIGINAL, BRIDGED, MANAGED), (False, True)), repeat=2):
        balancers = {name: Balancer(*state) for name, state in zip(NAMES, states, strict=False)}
        for target, opposite in ((MANAGED, ORIGINAL), (ORIGINAL, MANAGED)):
            bridge, final = stages(replace(base, balancers=balancers, rollback=target == ORIGINAL))
            for name, one in balancers.items():
                assert (name in bridge) is (one.state == opposite or (one.state == BRIDGED and one.is_switching))
                assert name in final or one == Balancer(target)


@pytest.mark.parametrize(
    ("given", "words"),
    [
        (request(unlisted="cp3"), "it is not in kube_lb"),
        (request(holders="cp1 cp2"), "exactly one machine"),
        (request(holders=""), "exactly one machine"),
        (request(original=replace(ORIGINAL_FILES, refusals=["HAProxy also serves web"])), "also serves web"),
        (request(original=replace(ORIGINAL_FILES, advert_seconds=2)), "the machines differ"),
        (request(original=replace(ORIGINAL_FILES, unicast_peers=["10.0.0.9"])), "not in kube_lb: 10.0.0.9"),
        (request(interface="eth1"), "puts the VIP on eth0"),
        (request(vrid=51), "router ID 51"),
        (request(certificate_names=["api.example.com"]), "not valid for 10.0.0.100"),
        (replace(request(), port=6443), "also has port 6443"),
        (replace(request(), balancers={}), "could not be read"),
        (replace(request(state=MANAGED, original=None), rollback=True), "no saved files"),
        (replace(request(state=MANAGED, original=None, saved=SAVED | {"port": 1}), rollback=True), "another endpoint"),
        (replace(request(state=MANAGED, original=None, saved=SAVED | {"backends": []}), rollback=True), "is from when"),
    ],
)
def test_refusals(given: VipRequest, words: str) -> None:
    plan = plan_vip(given)
    assert plan.is_refused
    assert words in str(plan.findings)


def test_a_rollback_needs_no_holder_and_ends_a_run_that_changed_nothing() -> None:
    assert not plan_vip(replace(request("", state=BRIDGED, original=None, saved=SAVED), rollback=True)).is_refused
    assert plan_vip(replace(request(is_unfinished=True), rollback=True)).groups["kube_vip_finished"]
    assert not plan_vip(replace(request(), rollback=True)).groups


@pytest.mark.parametrize(
    ("serving", "listed", "levels"),
    [
        ([], [], []),
        (["cp1", "cp2"], [], ["warning"]),
        (["cp2"], [], ["warning"]),
        (["cp1"], [], ["fatal"]),
        (["cp2"], ["cp2"], ["fatal"]),
    ],
)
def test_a_removal_warns_and_keeps_the_last_machine(serving: list[str], listed: list[str], levels: list[str]) -> None:
    findings = list(foreign_vip.check_removal(serving, ["cp1"], listed, ["cp1"]))
    assert [finding.level for finding in findings] == levels
    assert all("adopt_vip=true" in finding.next_step for finding in findings)


def test_a_reboot_of_the_only_machine_needs_allow_downtime() -> None:
    cases = [(NAMES, False), (["cp1"], False), (["cp1"], True), (["cp2"], False)]
    found = [foreign_vip.check_reboot(serving, ["cp1"], allow_downtime=allowed) for serving, allowed in cases]
    assert [[one.level for one in findings] for findings in found] == [["warning"], ["fatal"], ["warning"], []]


@pytest.mark.parametrize(("endpoint", "is_found"), [(VIP, True), ("api.example.com", True), ("10.0.0.7", False)])
def test_adopt_reports_a_keepalived_that_serves_the_endpoint(endpoint: str, is_found: bool) -> None:
    plane = HandBuiltNode("cp1")
    plane.cluster["controlPlaneEndpoint"] = f"{endpoint}:8443"
    plane.top["foreign_vips"], plane.plane["endpoint_addresses"] = [VIP], [VIP] * endpoint.startswith("api")
    given = adoption_request(plane, HandBuiltNode("w1"))
    texts = (report.inventory_comment(given), "".join(report.path_lines(given, [])), "".join(report.vip_lines(given)))
    assert {"adopt_vip=true" in text for text in texts} == {is_found}


def test_site_has_nothing_to_record_on_an_adopted_control_plane_that_runs_workloads() -> None:
    given = adoption_request(HandBuiltNode("cp1"), HandBuiltNode("w1"))
    given.seed.cluster["nodes"]["cp1"]["is_tainted"] = False
    variables = {"cp1": adoption.host_variables(given, "cp1")}
    by_site = node_labels.parse_settings(
        "cp1", node_settings(["cp1"], variables, {"kube_control_plane": ["cp1"]})["cp1"]
    )
    by_adopt = node_labels.parse_settings("cp1", adoption.node_settings(given)["cp1"])
    node = {"metadata": {"resourceVersion": "1", "labels": {node_labels.workloads.LABEL: ""}}, "spec": {}}
    patch = node_labels.plan_patch(node, by_adopt)
    assert patch == node_labels.plan_patch(node, by_site)
    assert patch is not None
    assert (list(patch), sorted(patch["metadata"])) == (["metadata"], ["annotations", "resourceVersion"])


def test_a_dangerous_loss_needs_the_option() -> None:
    given = request(original=replace(ORIGINAL_FILES, hazards=["a script"]))
    assert [finding.level for finding in plan_vip(given).findings] == ["fatal"]
    assert [finding.level for finding in plan_vip(replace(given, accepts_losses=True)).findings] == ["warning"]
