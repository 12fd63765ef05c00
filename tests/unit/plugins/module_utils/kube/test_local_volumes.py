# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which volumes are tied to a node, and the confirmation required to remove that node."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.local_volumes import pinned_to, read_ceph_osds
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import RemovalPlan
from tests.unit.removal_world import Removal, fatal

HOST, ZONE, LVM = "kubernetes.io/hostname", "topology.ebs.csi.aws.com/zone", "topology.topolvm.io/node"
NODES = {
    "w1": {HOST: "w1", ZONE: "a", LVM: "w1", "example.org/disk-set": "17"},
    "w10": {HOST: "w10", ZONE: "b", LVM: "w10"},
    "w2": {HOST: "w2.example.org", ZONE: "b"},
}
VOLUME = {"name": "pv-1", "claim": "shop/db", "capacity": "8Gi", "source": "local /mnt/db", "nodes": ["w1"]}


@pytest.mark.parametrize(
    ("source", "required", "removed", "holders"),
    [
        ("local", {HOST: ["w1"]}, ["w1"], ["w1"]),
        ("local", {HOST: ["w10"]}, ["w1"], []),
        ("hostPath", {HOST: ["w2.example.org"]}, ["w1", "w2"], ["w2"]),
        ("local", {ZONE: ["a"]}, ["w1"], ["w1"]),
        ("csi", {LVM: ["w1"]}, ["w1"], ["w1"]),
        ("csi", {LVM: ["w1"], ZONE: ["a"]}, ["w1"], ["w1"]),
        ("csi", {"example.org/disk-set": ["17"]}, ["w1"], ["w1"]),
        pytest.param("csi", {ZONE: ["a"]}, ["w1"], [], id="a network disk and the last node of its zone"),
        pytest.param("csi", {LVM: ["w1", "w10"]}, ["w1"], [], id="a replica stays"),
        pytest.param("csi", {LVM: ["w1", "w10"]}, ["w1", "w10"], ["w1", "w10"], id="all replicas leave"),
        pytest.param("csi", {LVM: ["w3"]}, ["w3"], ["w3"], id="the Node is already deleted"),
        pytest.param("local", {HOST: ["w3"]}, ["w1"], [], id="another deleted Node"),
        ("nfs", {}, ["w1"], []),
    ],
)
def test_volumes_that_are_tied_to_the_removed_nodes(
    source: str, required: dict[str, list[str]], removed: list[str], holders: list[str]
) -> None:
    rules = [{"key": key, "operator": "In", "values": values} for key, values in required.items()]
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": rules}]}} if rules else None
    assert pinned_to({"spec": {source: {}, "nodeAffinity": affinity}}, NODES, removed) == holders


def plan(world: Removal, name: str = "w1", **more: Any) -> RemovalPlan:
    return world.ask(name, cluster={**world.cluster(), "local_volumes": [VOLUME]}, **more)


@pytest.mark.parametrize(
    ("dead", "more"),
    [(False, {}), (True, {}), (False, {"replacement": "w1", "replace_working": True})],
    ids=["alive", "dead", "rebuilt"],
)
def test_a_removal_lists_them_and_needs_confirmation(dead: bool, more: dict[str, Any]) -> None:
    world = Removal().lose("w1") if dead else Removal()
    (found,) = fatal(plan(world, **more))
    assert "shop/db (pv-1, 8Gi, local /mnt/db)" in found
    confirmed = plan(world, confirm_local_volumes=True, **more)
    assert not confirmed.is_fatal
    assert found in [finding.found for finding in confirmed.findings]


def test_no_confirmation_if_the_node_stays() -> None:
    assert not plan(Removal(), replacement="w1").findings
    assert not [finding for finding in plan(Removal(), "w2").findings if finding.check == "local-volumes"]


def osd(node: str, *, ready: bool = True) -> dict[str, Any]:
    return {
        "metadata": {"namespace": "rook-ceph", "name": f"osd-{node}"},
        "spec": {"template": {"spec": {"nodeSelector": {HOST: node}}}},
        "status": {"readyReplicas": 1} if ready else {},
    }


def ceph_finding(world: Removal, names: list[str], osds: list[dict[str, Any]], **options: Any) -> Any:
    ceph = read_ceph_osds(lambda *_query: osds, {}, names)
    planned = world.ask(*names, cluster={**world.cluster(), **ceph}, **options)
    return next(finding for finding in planned.findings if finding.check == "ceph")


@pytest.mark.parametrize("dead", [False, True])
def test_one_storage_node_can_leave_while_the_others_are_up(dead: bool) -> None:
    world = Removal().lose("w1") if dead else Removal()
    finding = ceph_finding(world, ["w1"], [osd("w1", ready=not dead), osd("w2"), osd("w3")])
    assert finding.level == WARNING
    assert finding.found == "it holds 1 Ceph OSD: rook-ceph/osd-w1. Its disks are not erased"


@pytest.mark.parametrize(
    ("names", "others", "reason"),
    [
        (["w1"], [], "no other node has an OSD"),
        (["w1"], [osd("w2", ready=False), osd("w2"), osd("w3")], "OSDs are down on w2"),
        (["w1", "w10"], [osd("w10"), osd("w3")], "this run also removes w10"),
    ],
)
def test_the_last_copy_in_ceph_needs_confirmation_unless_its_node_is_dead(
    names: list[str], others: list[dict[str, Any]], reason: str
) -> None:
    osds = [osd("w1"), *others]
    refusal = ceph_finding(Removal(), names, osds)
    assert refusal.level == FATAL
    assert refusal.found.endswith(f"the last copy of some data, because {reason}")
    confirmed = ceph_finding(Removal(), names, osds, confirm_local_volumes=True)
    for finding in (confirmed, ceph_finding(Removal().lose(*names), names, osds)):
        assert (finding.level, finding.found) == (WARNING, refusal.found)


def test_an_osd_belongs_to_the_node_with_its_hostname_label() -> None:
    nodes = {"w1": {HOST: "host1"}}
    found = read_ceph_osds(lambda *_query: [osd("host1"), osd("deleted", ready=False)], nodes, ["w1"])
    assert found == {"ceph_osds": {"w1": ["rook-ceph/osd-host1"]}, "ceph_nodes": {"w1": True, "deleted": False}}
