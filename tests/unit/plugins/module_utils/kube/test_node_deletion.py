# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deleting a node through an in-memory API: the deleted objects, their order, and refusals."""

from __future__ import annotations

from datetime import datetime, timezone
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import volume_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_deletion import delete_node
from tests.unit.doubles.api import FakeApi, reply

NODES = "/api/v1/nodes"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
ATTACHMENTS = "/apis/storage.k8s.io/v1/volumeattachments"
NOW = datetime(2026, 1, 1, 12, 0, 0, tzinfo=timezone.utc)
Object = dict[str, Any]


class ApiWithNodes(FakeApi):
    """Nodes w1 and w10, each with a Lease and a pod."""

    def __init__(self, ready: bool = True, cordoned: bool = False, renewed: str = "11:59:55") -> None:
        super().__init__()
        self.start_time = NOW
        self.on(f"GET {ATTACHMENTS}", lambda _request: self.detach())
        for name in ("w1", "w10"):
            status = {"conditions": [{"type": "Ready", "status": "True" if ready else "Unknown"}]}
            self.objects[f"{NODES}/{name}"] = {
                "metadata": {"name": name, "uid": f"node-{name}"},
                "spec": {"unschedulable": True} if cordoned else {},
                "status": status,
            }
            self.objects[f"{LEASES}/{name}"] = {
                "metadata": {"name": name, "uid": f"lease-{name}"},
                "spec": {"renewTime": f"2026-01-01T{renewed}.000000Z"},
            }
            pod = {"metadata": {"namespace": "shop", "name": f"db-{name}", "uid": f"pod-{name}"}}
            self.objects[f"/api/v1/namespaces/shop/pods/db-{name}"] = {**pod, "spec": {"nodeName": name}}

    @property
    def deleted(self) -> list[tuple[str, Object]]:
        return [(request.path, request.body) for request in self.sent("DELETE *")]

    @property
    def log(self) -> list[str]:
        return [f"{request.method} {request.path.rpartition('/')[2]}" for request in self.writes]

    @property
    def attachments(self) -> list[Object]:
        return [obj for path, obj in self.objects.items() if path.startswith(ATTACHMENTS)]

    def attach(self, node: str) -> None:
        source = {"persistentVolumeName": f"pv-{node}"}
        self.add(ATTACHMENTS, {"metadata": {"name": f"csi-{node}"}, "spec": {"nodeName": node, "source": source}})

    def detach(self) -> None:
        """Detach immediately, as Kubernetes does once no pod uses the volume and the node is out of service."""
        for attachment in self.attachments:
            node = attachment["spec"]["nodeName"]
            taints = self.objects.get(f"{NODES}/{node}", {"spec": {}})["spec"].get("taints") or []
            in_use = f"/api/v1/namespaces/shop/pods/db-{node}" in self.objects
            if not in_use and any(taint["key"] == "node.kubernetes.io/out-of-service" for taint in taints):
                del self.objects[f"{ATTACHMENTS}/{attachment['metadata']['name']}"]

    def forget(self, name: str, *, dry_run: bool = False, **words: Any) -> Object:
        self.dry_run = dry_run
        return delete_node(self, name, **{"drained": False, "dead": False, **words})


def test_a_drained_node_and_its_lease_the_very_ones_that_were_seen() -> None:
    api = ApiWithNodes(cordoned=True)
    result = api.forget("w1", drained=True)
    assert result["steps"] == ["delete the Node w1", "delete the Lease w1"]
    assert (result["changed"], result["forced"], result["left"]) == (True, [], ["shop/db-w1"])
    assert [(path, body["preconditions"]["uid"]) for path, body in api.deleted] == [
        (f"{NODES}/w1", "node-w1"),
        (f"{LEASES}/w1", "lease-w1"),
    ]
    assert f"{NODES}/w10" in api.objects
    again = api.forget("w1", drained=True)
    assert (again["changed"], again["steps"], again["diff"]["before"]) == (False, [], "")


def test_a_dead_nodes_pods_are_deleted_by_force() -> None:
    api = ApiWithNodes(ready=False)
    result = api.forget("w1", dead=True)
    assert result["steps"][-1] == "delete the pod shop/db-w1 by force"
    path, body = api.deleted[-1]
    assert (path, body["gracePeriodSeconds"]) == ("/api/v1/namespaces/shop/pods/db-w1", 0)
    assert body["preconditions"] == {"uid": "pod-w1"}
    assert "/api/v1/namespaces/shop/pods/db-w10" in api.objects


def test_the_volumes_of_a_dead_machine_are_detached_before_its_node_goes() -> None:
    """If the Node is deleted first, Kubernetes takes 6 minutes to detach its volumes."""
    api = ApiWithNodes(ready=False)
    api.objects[f"{NODES}/w1"]["spec"]["taints"] = [{"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]
    api.attach("w1")
    api.attach("w10")
    predicted = api.forget("w1", dry_run=True, dead=True)
    api.requests.clear()
    result = api.forget("w1", dead=True)
    assert result == predicted
    assert api.log == ["PATCH w1", "DELETE db-w1", "DELETE w1", "DELETE w1"]
    assert [entry["spec"]["nodeName"] for entry in api.attachments] == ["w10"]
    assert "warnings" not in result


def test_a_driver_that_does_not_detach_is_waited_for_a_bounded_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(volume_release, "DETACH_SECONDS", 0.0)
    api = ApiWithNodes(ready=False)
    api.attach("w1")
    monkeypatch.setattr(api, "detach", lambda: None)
    result = api.forget("w1", dead=True)
    assert "not detached in time: pv-w1" in result["warnings"][0]
    assert f"{NODES}/w1" not in api.objects


def test_a_drained_node_keeps_its_taints() -> None:
    """Its kubelet has unmounted everything."""
    api = ApiWithNodes(cordoned=True)
    api.attach("w1")
    api.forget("w1", drained=True)
    assert api.log == ["DELETE w1", "DELETE w1"]


def test_check_mode_tells_the_same_and_deletes_nothing() -> None:
    api = ApiWithNodes(ready=False)
    before = dict(api.objects)
    predicted = api.forget("w1", dry_run=True, dead=True)
    assert api.objects == before
    assert all(body["dryRun"] == ["All"] for _path, body in api.deleted)
    assert predicted == api.forget("w1", dead=True)


@pytest.mark.parametrize(
    ("api", "drained", "dead"),
    [
        (ApiWithNodes(), False, False),
        (ApiWithNodes(), False, True),  # reported as dead, but it is running
        (ApiWithNodes(), True, False),  # uncordoned in the meantime
        (ApiWithNodes(cordoned=True), False, False),
        (ApiWithNodes(cordoned=True), True, True),
        (ApiWithNodes(ready=False), False, False),
    ],
)
def test_refused_and_nothing_deleted(api: ApiWithNodes, drained: bool, dead: bool) -> None:
    with pytest.raises(RefusedError, match="Nothing was deleted"):
        api.forget("w1", drained=drained, dead=dead)
    assert api.deleted == []


def test_ready_with_an_old_lease_is_dead() -> None:
    assert ApiWithNodes(renewed="11:59:00").forget("w1", dead=True)["changed"]


@pytest.mark.parametrize(
    ("lease", "renewals", "wait", "dead"),
    [
        ("old by and by", [], 60, True),
        ("renewed", [20], 60, False),
        ("young to the end", [], 30, False),
        ("missing", [], 60, True),
        ("missing", [], 30, False),
        ("missing", [5], 60, False),
    ],
)
def test_a_lease_shows_after_a_while_whether_the_machine_is_dead(
    monkeypatch: pytest.MonkeyPatch, lease: str, renewals: list[int], wait: int, dead: bool
) -> None:
    api = ApiWithNodes()
    path = f"{LEASES}/w1"
    if lease == "missing":
        del api.objects[path]

    def renew() -> None:
        spec = {"renewTime": api.time.strftime("%Y-%m-%dT%H:%M:%S.000000Z")}
        api.objects[path] = {"metadata": {"name": "w1", "uid": "lease-w1"}, "spec": spec}

    for seconds in renewals:
        api.clock.after(seconds, renew)
    monkeypatch.setattr("time.sleep", api.clock.sleep)
    if dead:
        assert "delete the Node w1" in api.forget("w1", dead=True, wait=wait)["steps"]
    else:
        with pytest.raises(RefusedError, match="Nothing was deleted"):
            api.forget("w1", dead=True, wait=wait)
        assert api.deleted == []


def test_a_lease_and_pods_without_their_node_go_too() -> None:
    api = ApiWithNodes()
    del api.objects[f"{NODES}/w1"]
    assert api.forget("w1", dead=True)["steps"] == ["delete the Lease w1", "delete the pod shop/db-w1 by force"]


def test_a_node_that_is_another_one_by_now_is_not_deleted() -> None:
    api = ApiWithNodes(ready=False)
    api.on(f"DELETE {NODES}/w1", reply(409, {"message": "the UID in the precondition"}))
    before = set(api.objects)
    with pytest.raises(ApiError, match="409"):
        api.forget("w1", dead=True)
    assert set(api.objects) == before


@pytest.mark.parametrize("name", ["", "w1/status", "../pods", "w*", "W1"])
def test_what_is_no_name_deletes_nothing(name: str) -> None:
    api = ApiWithNodes(ready=False)
    with pytest.raises(InputError):
        api.forget(name, dead=True)
    assert api.deleted == []
