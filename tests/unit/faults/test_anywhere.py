# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the choice of kill points, and that the final state comparison detects a change in any part."""

from __future__ import annotations

import copy
import datetime
import ipaddress
import json
from collections.abc import Callable
from typing import Any
from unittest.mock import Mock

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from tests.faults.runs.anywhere import DRAWS, PLANS, KillCampaign, UndisturbedRun, draw_point, last_task, walls
from tests.faults.runs.final_state import (
    API_SERVER,
    CA,
    ETCD_CA,
    ETCD_MANIFEST,
    PKI,
    changed_identities,
    differences,
    final_state,
    tolerance,
    unsafe,
    unsettled,
)

NOW = datetime.datetime(2026, 1, 1, tzinfo=datetime.timezone.utc)
SERVER = f"{PKI}/apiserver.crt"


class SigningCA:
    """A CA that can sign certificates."""

    def __init__(self, name: str) -> None:
        self.name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.pem = self.sign(name)

    def sign(self, holder: str, address: str = "192.0.2.1") -> str:
        names = x509.SubjectAlternativeName([x509.DNSName(holder), x509.IPAddress(ipaddress.ip_address(address))])
        subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, holder)])
        builder = x509.CertificateBuilder(self.name, subject, self.key.public_key(), x509.random_serial_number())
        builder = builder.not_valid_before(NOW).not_valid_after(NOW + datetime.timedelta(days=9))
        made = builder.add_extension(names, critical=False).sign(self.key, hashes.SHA256())
        return made.public_bytes(serialization.Encoding.PEM).decode()


KUBE, ETCD, OTHER = SigningCA("kubernetes"), SigningCA("etcd-ca"), SigningCA("kubernetes")


def plane(name: str) -> dict[str, Any]:
    """A control plane, as machine_status.py reports it."""
    certificates = {CA: KUBE.pem, ETCD_CA: ETCD.pem, SERVER: KUBE.sign(name), f"{PKI}/etcd/peer.crt": ETCD.sign(name)}
    manifest = f"spec:\n    - --name={name}\n    - --initial-cluster={name}=x\n    - --initial-cluster-state=existing\n"
    return {
        "certificates": certificates,
        "configs": {API_SERVER: "server", ETCD_MANIFEST: manifest},
        "files": ["600 /etc/kubernetes/admin.conf"],
        "left": [],
        "busy": False,
        "services": {"kubelet": "active"},
        "data": True,
        "healthy": True,
        "members": members("cp1", "cp2", "cp3"),
        "claims": [],
        "serves": True,
        "backends": [],
        "vip": False,
    }


def members(*names: str, learner: str = "none") -> dict[str, Any]:
    rows = [{"ID": f"id-{name}", "name": name} | ({"isLearner": True} if name == learner else {}) for name in names]
    return {"header": {"cluster_id": "1"}, "members": rows}


def balancer() -> dict[str, Any]:
    there = {"certificates": {"/etc/haproxy/kube-ca.crt": KUBE.pem}, "configs": {"/etc/haproxy/haproxy.cfg": "x"}}
    # HAProxy listens on the port of the API servers.
    told = {"members": None, "data": False, "healthy": False, "serves": True, "vip": True, "backends": ["cp1 UP"]}
    return plane("lb1") | there | told


def whole() -> dict[str, Any]:
    return {**{name: plane(name) for name in ("cp1", "cp2", "cp3")}, "lb1": balancer()}


def api() -> dict[str, Any]:
    status = {
        "conditions": [{"type": "Ready", "status": "True"}],
        "nodeInfo": {"kubeletVersion": "v1.36.3"},
        "addresses": [{"address": "192.0.2.1"}],
    }
    items: list[dict[str, Any]] = [
        {"kind": "Node", "metadata": {"name": name}, "spec": {}, "status": copy.deepcopy(status)}
        for name in ("cp1", "cp2", "cp3")
    ]
    items += [lease("kube-node-lease", name, name) for name in ("cp1", "cp2", "cp3")]
    items.append(lease("kube-system", "quorum-kubeadm", ""))
    return {"items": items, "secrets": ["something"]}


def lease(namespace: str, name: str, holder: str) -> dict[str, Any]:
    return {"kind": "Lease", "metadata": {"namespace": namespace, "name": name}, "spec": {"holderIdentity": holder}}


Change = Callable[[dict[str, Any], dict[str, Any]], object]
CHANGES: dict[str, Change] = {
    "members": lambda statuses, api: set_all(statuses, "members", members("cp1", "cp2")),
    "members: lacks ['cp3 voter'], has ['cp3 learner']": lambda statuses, api: set_all(
        statuses, "members", members("cp1", "cp2", "cp3", learner="cp3")
    ),
    "never started voter": lambda statuses, api: set_all(statuses, "members", members("cp1", "cp2", "cp3", "")),
    "nodes cp1 ready": lambda statuses, api: api["items"][0]["status"].update(conditions=[]),
    "nodes cp1 cordoned": lambda statuses, api: api["items"][0]["spec"].update(unschedulable=True),
    "nodes cp2 cordoned": lambda statuses, api: api["items"][1]["metadata"].update(
        annotations={"quorum.kubeadm/cordoned": ""}
    ),
    "nodes cp1 taints": lambda statuses, api: api["items"][0]["spec"].update(
        taints=[{"key": "k", "effect": "NoExecute"}]
    ),
    "nodes cp1 labels": lambda statuses, api: api["items"][0]["metadata"].update(labels={"a": "b"}),
    "nodes cp1 version": lambda statuses, api: api["items"][0]["status"].update(nodeInfo={"kubeletVersion": "v1.35.4"}),
    "nodes cp1 addresses": lambda statuses, api: api["items"][0]["status"].update(addresses=[]),
    "nodes cp3": lambda statuses, api: api["items"].pop(2),
    "leases": lambda statuses, api: api["items"].append(lease("kube-node-lease", "cp4", "cp4")),
    "run lock": lambda statuses, api: api["items"][-1]["spec"].update(holderIdentity="somebody"),
    "secrets": lambda statuses, api: api["secrets"].append("bootstrap-token-abcdef"),
    "etcd's claims": lambda statuses, api: statuses["cp2"].update(claims=["quorum.kubeadm/joins/x"]),
    "VIP": lambda statuses, api: statuses["cp1"].update(vip=True),
    "machines cp1 certificates": lambda statuses, api: statuses["cp1"]["certificates"].update(
        {SERVER: KUBE.sign("cp1", "192.0.2.9")}
    ),
    "machines cp2 certificates": lambda statuses, api: statuses["cp2"]["certificates"].pop(SERVER),
    "machines cp1 configs": lambda statuses, api: statuses["cp1"]["configs"].update({API_SERVER: "another"}),
    "machines cp2 configs": lambda statuses, api: statuses["cp2"]["configs"].update({ETCD_MANIFEST: "another"}),
    "machines cp1 files": lambda statuses, api: statuses["cp1"].update(files=["644 /etc/kubernetes/admin.conf"]),
    "machines cp1 left": lambda statuses, api: statuses["cp1"].update(left=["/etc/kubernetes/quorum-kubeadm.json"]),
    "machines cp1 busy": lambda statuses, api: statuses["cp1"].update(busy=True),
    "machines cp1 services": lambda statuses, api: statuses["cp1"].update(services={"kubelet": "failed"}),
    "machines cp1 data": lambda statuses, api: statuses["cp1"].update(data=False),
    "machines cp1 API server": lambda statuses, api: statuses["cp1"].update(serves=False),
    "machines lb1 backends": lambda statuses, api: statuses["lb1"].update(backends=["cp1 UP", "cp2 DOWN"]),
}


def set_all(statuses: dict[str, Any], part: str, value: object) -> None:
    for name in ("cp1", "cp2", "cp3"):
        statuses[name][part] = value


@pytest.mark.parametrize("where", CHANGES)
def test_a_different_final_state_is_reported(where: str) -> None:
    want, statuses, told = final_state(whole(), api()), whole(), api()
    CHANGES[where](statuses, told)
    found = differences(json.loads(json.dumps(want.same)), json.loads(json.dumps(final_state(statuses, told).same)))
    assert len(found) == 1
    assert where in found[0]


def test_new_certificates_and_another_join_order_are_no_difference() -> None:
    statuses = whole()
    manifest = statuses["cp3"]["configs"][ETCD_MANIFEST]
    statuses["cp3"]["configs"][ETCD_MANIFEST] = manifest.replace("cp3=x", "cp1=x,cp3=x").replace("existing", "new")
    found = final_state(statuses, api())
    assert statuses["cp1"]["certificates"][SERVER] != whole()["cp1"]["certificates"][SERVER]
    assert differences(final_state(whole(), api()).same, found.same) == []
    assert found.wrong == []


def test_a_value_that_is_there_twice_is_a_difference() -> None:
    assert differences({"a": ["x"]}, {"a": ["x", "x"]}) == ["a: lacks [], has []"]


@pytest.mark.parametrize(("path", "words"), [(CA, "2 CAs"), (ETCD_CA, "2 CAs of etcd")])
def test_a_second_ca_is_reported(path: str, words: str) -> None:
    statuses = whole()
    statuses["cp2"]["certificates"][path] = OTHER.pem
    assert words in final_state(statuses, api()).wrong
    assert words in unsafe(statuses, 3, True)


def test_a_certificate_that_its_ca_has_not_signed_is_reported() -> None:
    statuses = whole()
    statuses["cp2"]["certificates"][SERVER] = OTHER.sign("cp2")
    assert final_state(statuses, api()).wrong == [f"cp2: {SERVER} is not signed by {CA}"]


def test_changes_on_other_machines_are_reported() -> None:
    statuses = whole()
    before = final_state(statuses, api()).kept
    statuses["cp1"]["certificates"][SERVER] = KUBE.sign("cp1")
    statuses["cp2"]["certificates"].pop(SERVER)
    statuses["cp3"]["members"] = statuses["cp2"]["members"] = members("cp1", "cp2", "cp3")
    set_all(statuses, "members", {**members("cp1", "cp2"), "members": [{"ID": "new", "name": "cp2"}]})
    now = final_state(statuses, api()).kept
    assert changed_identities(before, before, "cp2") == []
    assert changed_identities(before, now, "cp2") == [
        f"cp1: another {SERVER}",
        "cp1: no etcd member any more",
        "cp3: no etcd member any more",
    ]
    assert f"cp2: no {SERVER} any more" in changed_identities(before, now, "cp1")
    assert "cp2: another etcd member" in changed_identities(before, now, "cp1")


def test_members_and_api_servers_that_serve_are_counted() -> None:
    statuses = whole()
    assert str(tolerance(statuses)) == "etcd 3 of 3, 3 API servers"
    statuses["cp3"].update(healthy=False, members=None, serves=False)
    statuses["cp1"]["members"] = members("cp1", "cp2", "cp3", "", learner="")
    assert str(tolerance(statuses)) == "etcd 2 of 3, 1 learner, 2 API servers"


def test_an_unsafe_state_is_reported() -> None:
    statuses = whole()
    assert unsafe(statuses, 3, True) == []
    statuses["cp3"].update(healthy=False, serves=False)
    assert unsafe(statuses, 2, True) == []
    assert unsafe(statuses, 3, True) == ["2 API servers serve, 3 should"]
    statuses["cp2"].update(healthy=False)
    assert unsafe(statuses, 2, True) == ["etcd has 1 healthy of 3 voters"]
    assert unsafe(statuses, 2, False) == ["etcd has 1 healthy of 3 voters"]


def test_no_cluster_is_unsafe_only_where_there_was_one() -> None:
    statuses = whole()
    for look in statuses.values():
        look.update(members=None, healthy=False, serves=False)
    assert unsafe(statuses, 0, False) == []
    assert unsafe(statuses, 0, True) == ["etcd has 0 healthy of 0 voters"]


def test_two_learners_and_two_clusters_are_unsafe() -> None:
    statuses = whole()
    rows = members("cp1", "cp2", "cp3", "x", "y")
    rows["members"][3]["isLearner"] = rows["members"][4]["isLearner"] = True
    set_all(statuses, "members", rows)
    assert unsafe(statuses, 3, True) == ["etcd has 2 learners"]
    statuses = whole()
    statuses["cp3"]["members"] = {**members("cp1", "cp2", "cp3"), "header": {"cluster_id": "2"}}
    assert unsafe(statuses, 3, True) == ["2 clusters of etcd"]


SUBNET = "192.0.2"
WELL = {
    "nodes": {"cp1": {"ready": True}},
    "machines": {"lb1": {"backends": ["cp1 UP"], "busy": False, "certificates": {"ca.crt": f"CN=cp1: {SUBNET}.21"}}},
}
KNOWN = UndisturbedRun([0.1, 90.0, 0.1, 0.3, *[0.05] * 96], WELL)


def test_a_point_is_drawn_from_the_seed_and_its_number_alone() -> None:
    points = [draw_point(7, "site", number, KNOWN) for number in range(1, 200)]
    assert points == [draw_point(7, "site", number, KNOWN) for number in range(1, 200)]
    assert points != [draw_point(8, "site", number, KNOWN) for number in range(1, 200)]
    # Half of the points are drawn by time, and the second task takes most of it.
    long = [one for one in points if one.nth == 2]
    assert 60 < len(long) < 140
    assert min(one.seconds for one in long) < 10
    assert 80 < max(one.seconds for one in long) <= 90
    others = [one for one in points if one.nth != 2]
    assert max(one.seconds for one in others) <= 1.5
    assert 1 <= min(one.nth for one in others) < 10
    assert 90 < max(one.nth for one in others) <= 100


def test_at_least_sixty_points_are_planned() -> None:
    assert sum(len(plan.operations) for plan in PLANS.values()) >= 60


def test_an_unsettled_state_is_reported() -> None:
    sick = {"nodes": {"cp1": {"ready": False}}, "machines": {"lb1": {"backends": ["cp1 UP", "cp2 DOWN"], "busy": True}}}
    assert unsettled(sick) == ["cp1 is not Ready", "lb1: cp2 DOWN", "lb1 is busy"]


@pytest.mark.parametrize(
    ("kills", "problem"),
    [
        ([(False, [], ""), (True, [], "")], ""),
        ([(False, ["members differ"], "")], "members differ"),
        ([(False, [], "")] * DRAWS, "the run ended before its kill point, so nothing was tested"),
    ],
)
def test_only_a_point_that_was_not_reached_is_drawn_again(
    kills: list[tuple[bool, list[str], str]], problem: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    campaign, kill = KillCampaign(Mock(), PLANS["site"], 7), Mock(side_effect=kills)
    campaign.known["site"] = KNOWN
    monkeypatch.setattr(campaign, "kill", kill)
    assert campaign.at_random(1, PLANS["site"].operations[0]) == problem
    assert kill.call_count == len(kills)


def test_the_undisturbed_runs_are_one_of_each_kind() -> None:
    kinds = {name: [one.name for one in plan.first_of_each_kind()] for name, plan in PLANS.items()}
    assert kinds["site"] == ["site"]
    assert kinds["remove"] == ["remove w2", "add w2", "remove cp3", "add cp3"]
    assert kinds["replace"] == ["replace cp1", "replace w2", "replace lb2"]


def test_task_durations_are_in_the_order_of_the_tasks() -> None:
    text = "PLAY [x] ****\n\nTASK [a | A] *****\nok: [cp1]\n\nTASK [quorum.kubeadm.kubelet : b | B] ***\nTASK without\n"
    text += "TASK [a | A] *****\n"
    budget = {"tasks": [{"name": "quorum.kubeadm.kubelet : b | B", "wall": 3.5}, {"name": "a | A", "wall": 1.0}]}
    assert walls(text, budget) == [0.5, 3.5, 0.5]
    assert last_task(text) == "a | A"
    assert last_task(text.rpartition("TASK without")[0]) == "kubelet : b | B"
    assert last_task("PLAY [x] ***\n") == "none yet"
