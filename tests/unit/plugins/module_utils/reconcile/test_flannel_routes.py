# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A running flannel notices a restored subnet only if the Node's backend data changes with it."""

from __future__ import annotations

import json

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import node_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.flannel_routes import (
    ANNOTATIONS,
    announce_subnets,
)
from tests.unit.doubles.api import FakeApi, reply

IPV4, IPV6 = ANNOTATIONS
MAC = "12:c6:65:89:b4:e3"
VXLAN = f'{{"VNI":1,"VtepMAC":"{MAC}"}}'
SUBNETS = ["10.244.3.0/24", "fd00:3::/64"]


def node(name, annotations, subnets=SUBNETS, version="1"):
    metadata = {"name": name, "resourceVersion": version, "annotations": annotations}
    return {"metadata": metadata, "spec": {"podCIDRs": subnets}}


def cluster(*nodes):
    return FakeApi().add(node_path(), *nodes)


def stored(api, name="w1"):
    return api.objects[node_path(name)]["metadata"]["annotations"]


def test_the_data_of_both_families_changes_once_and_keeps_what_flannel_reads():
    api = cluster(node("w1", {IPV4: VXLAN, IPV6: VXLAN, "other": "{}"}), node("w2", {IPV4: '{"PublicKey":"a+b="}'}))
    assert announce_subnets(api) == (["announce the pod subnets of 2 nodes to flannel"], [])
    for family in ANNOTATIONS:
        text = stored(api)[family]
        assert json.loads(text) == {"PodCIDRs": SUBNETS, **json.loads(VXLAN)}
        assert text.strip('"}').split(':"')[1:] == [MAC]
    assert stored(api)["other"] == "{}"
    assert json.loads(stored(api, "w2")[IPV4])["PublicKey"] == "a+b="
    assert announce_subnets(api.read_only()) == ([], [])


def test_a_later_restore_announces_its_own_subnet():
    api = cluster(node("w1", {IPV4: VXLAN}))
    announce_subnets(api)
    api.objects[node_path("w1")]["spec"]["podCIDRs"] = ["10.244.4.0/24"]
    announce_subnets(api)
    assert stored(api)[IPV4] == f'{{"PodCIDRs":["10.244.4.0/24"],{VXLAN[1:]}'


def test_a_backend_without_data_gets_some():
    api = cluster(node("w1", {IPV4: "null"}))
    announce_subnets(api)
    assert json.loads(stored(api)[IPV4]) == {"PodCIDRs": SUBNETS}


def test_nodes_without_flannel_or_a_subnet_and_data_that_is_no_object_are_not_changed():
    api = cluster(node("w1", None), node("w2", {IPV4: VXLAN}, subnets=None), node("w3", {IPV4: '"extension"'}))
    assert announce_subnets(api.read_only()) == ([], [])


def test_the_data_of_a_flannel_that_has_just_started_is_kept():
    api = cluster(node("w1", {IPV4: '{"PublicKey":"new"}'}, version="2"))
    api.on(f"GET {node_path()}", [node("w1", {IPV4: '{"PublicKey":"old"}'})])
    api.on("PATCH *", lambda request: None if request.body["metadata"]["resourceVersion"] == "2" else reply(409))
    assert announce_subnets(api)[1] == []
    assert json.loads(stored(api)[IPV4]) == {"PodCIDRs": SUBNETS, "PublicKey": "new"}


def test_a_broken_webhook_is_a_note_and_costs_one_request():
    api = cluster(node("w1", {IPV4: VXLAN}), node("w2", {IPV4: VXLAN}))
    api.on("PATCH *", reply(500, {"message": "failed calling webhook"}))
    steps, (note,) = announce_subnets(api)
    assert (steps, len(api.writes)) == ([], 1)
    assert "failed calling webhook" in note
    assert "reconcile" in note
