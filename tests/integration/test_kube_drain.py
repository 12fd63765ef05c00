# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kube_drain against a real API server. There is no kubelet, so pods are just objects and the tests play its role."""

from __future__ import annotations

import itertools
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from unittest.mock import ANY

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from lab.shell import wait_for
from tests.integration.conftest import Run
from tests.integration.servers import Cluster

ANNOTATION = "quorum.kubeadm/cordoned"
NUMBERS = itertools.count(1)


class DrainTestNode:
    """A dedicated namespace and node for each test."""

    def __init__(self, cluster: Cluster, api: KubeApi, run: Run) -> None:
        number = next(NUMBERS)
        self.cluster, self.api, self.run = cluster, api, run
        self.node, self.namespace = f"drain{number}", f"drain-{number}"
        self.base = f"/api/v1/namespaces/{self.namespace}"
        api.create("/api/v1/namespaces", {"metadata": {"name": self.namespace}})
        # A controller would normally create it.
        api.create(f"{self.base}/serviceaccounts", {"metadata": {"name": "default"}})
        for name in (self.node, f"{self.node}0"):
            api.create("/api/v1/nodes", {"metadata": {"name": name}})

    def controller(self, kind: str, name: str) -> dict[str, Any]:
        """Create a controller to own pods."""
        labels = {"app": name}
        containers = [{"name": "c", "image": "example.org/x"}]
        template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
        metadata = {"name": name}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        made = self.api.create(self.of(f"{kind.lower()}s", "apps"), {"metadata": metadata, "spec": spec})
        uid = made["metadata"]["uid"]
        return {"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": uid, "controller": True}

    def pod(
        self,
        name: str,
        owner: dict[str, Any] | None,
        *,
        node: str = "",
        phase: str = "Running",
        grace: int = 0,
        ready: bool = True,
        **metadata: Any,
    ) -> str:
        """Create a pod on the node and return its namespace and name."""
        labels = {"app": owner["name"] if owner else name}
        meta = {"name": name, "labels": labels, **metadata}
        meta["ownerReferences"] = [owner] if owner else []
        spec = {
            "nodeName": node or self.node,
            "terminationGracePeriodSeconds": grace,
            "containers": [{"name": "c", "image": "example.org/x"}],
        }
        self.api.create(self.of("pods"), {"metadata": meta, "spec": spec})
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(ready)}]}
        self.status(self.of("pods"), name, status)
        return f"{self.namespace}/{name}"

    def of(self, plural: str, group: str = "") -> str:
        return f"/apis/{group}/v1/namespaces/{self.namespace}/{plural}" if group else f"{self.base}/{plural}"

    def status(self, path: str, name: str, status: dict[str, Any]) -> None:
        self.api.patch(f"{path}/{name}/status", {"status": status})

    def budget(self, name: str, app: str, allowed: int, healthy: int, desired: int, expected: int) -> str:
        """A PDB, with the status that its controller would set."""
        spec = {"minAvailable": desired, "selector": {"matchLabels": {"app": app}}}
        metadata = {"name": name}
        self.api.create(self.of("poddisruptionbudgets", "policy"), {"metadata": metadata, "spec": spec})
        self.allow(name, allowed, healthy, desired, expected)
        return f"{self.namespace}/{name}"

    def allow(self, name: str, allowed: int, healthy: int, desired: int, expected: int) -> None:
        numbers = {"disruptionsAllowed": allowed, "currentHealthy": healthy, "desiredHealthy": desired}
        status = {**numbers, "expectedPods": expected, "observedGeneration": 1, "disruptedPods": None}
        self.status(self.of("poddisruptionbudgets", "policy"), name, status)

    def kubectl(self, *args: str) -> str:
        return self.cluster.kubectl("-n", self.namespace, *args)

    def drain(self, **args: Any) -> dict[str, Any]:
        if args.get("state") == "checked":
            return self.run("kube_drain", **args)
        return self.run("kube_drain", node=self.node, **args)

    def pods(self) -> list[str]:
        return sorted(pod["metadata"]["name"] for pod in self.api.list(self.of("pods")))

    def seen(self) -> tuple[bool, bool]:
        """Whether the node is cordoned, and whether the collection cordoned it."""
        found = self.api.get(f"/api/v1/nodes/{self.node}")
        annotations = found["metadata"].get("annotations") or {}
        return bool(found["spec"].get("unschedulable")), ANNOTATION in annotations


@pytest.fixture
def prepared(cluster: Cluster, kubeconfig: Path, module: Run) -> Iterator[DrainTestNode]:
    api = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)
    made = DrainTestNode(cluster, api, module)
    yield made
    for name in (made.node, f"{made.node}0"):
        api.delete(f"/api/v1/nodes/{name}")


def later(seconds: float, action: Callable[[], object]) -> threading.Thread:
    def wait() -> None:
        time.sleep(seconds)
        action()

    thread = threading.Thread(target=wait)
    thread.start()
    return thread


def test_a_node_stays_cordoned_until_its_daemon_set_pod_is_ready_again(prepared: DrainTestNode) -> None:
    def set_ready(status: str) -> None:
        prepared.status(prepared.of("pods"), "net-1", {"conditions": [{"type": "Ready", "status": status}]})

    prepared.pod("net-1", prepared.controller("DaemonSet", "net"))
    prepared.drain(record_daemon_sets=True)
    set_ready("False")
    refused = prepared.drain(state="uncordoned", daemon_set_seconds=1)
    assert (refused["error"]["found"], prepared.seen()) == (f"{prepared.namespace}/net is not Ready", (True, True))
    set_ready("True")
    prepared.drain(state="uncordoned", daemon_set_seconds=1)
    assert prepared.seen() == (False, False)
    assert not prepared.api.get(f"/api/v1/nodes/{prepared.node}")["metadata"].get("annotations")


def test_drained_and_back_and_what_check_mode_said(prepared: DrainTestNode) -> None:
    app, daemons = prepared.controller("ReplicaSet", "web"), prepared.controller("DaemonSet", "net")
    first, second = prepared.pod("web-1", app), prepared.pod("web-2", app)
    prepared.pod("net-1", daemons)
    prepared.pod("etcd", None, annotations={"kubernetes.io/config.mirror": "x"})
    prepared.pod("job-1", None, phase="Succeeded")
    prepared.pod("web-3", app, node=f"{prepared.node}0")
    predicted = prepared.drain(check=True)
    assert prepared.seen() == (False, False)
    assert len(prepared.pods()) == 6
    real = prepared.drain()
    assert prepared.seen() == (True, True)
    assert prepared.pods() == ["etcd", "job-1", "net-1", "web-3"]
    assert real["steps"] == [f"cordon {prepared.node}", f"evict {first}", f"evict {second}"]
    assert {key: predicted[key] for key in predicted if key != "seconds"} == {
        key: real[key] for key in real if key != "seconds"
    }
    again = prepared.drain()
    assert (again["changed"], again["steps"], again["kept_cordoned"]) == (False, [], False)
    assert prepared.drain(state="uncordoned", check=True)["steps"] == [f"uncordon {prepared.node}"]
    assert prepared.drain(state="uncordoned")["changed"]
    assert prepared.seen() == (False, False)
    assert not prepared.drain(state="uncordoned")["changed"]


def test_what_an_administrator_cordoned_stays_cordoned(prepared: DrainTestNode) -> None:
    prepared.cluster.kubectl("cordon", prepared.node)
    prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    drained = prepared.drain()
    assert (drained["changed"], drained["kept_cordoned"], prepared.pods()) == (True, True, [])
    assert prepared.seen() == (True, False)
    back = prepared.drain(state="uncordoned")
    assert (back["changed"], back["kept_cordoned"]) == (False, True)
    assert not prepared.drain(state="cordoned")["changed"]
    assert prepared.seen() == (True, False)


def test_cordoned_only(prepared: DrainTestNode) -> None:
    prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    assert prepared.drain(state="cordoned", check=True)["steps"] == [f"cordon {prepared.node}"]
    assert prepared.seen() == (False, False)
    assert prepared.drain(state="cordoned")["changed"]
    assert not prepared.drain(state="cordoned")["changed"]
    assert (prepared.seen(), prepared.pods()) == ((True, True), ["web-1"])


def test_a_pdb_that_allows_nothing_is_named_and_the_node_is_uncordoned(prepared: DrainTestNode) -> None:
    pod = prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    other = prepared.pod("free-1", prepared.controller("ReplicaSet", "free"))
    pdb = prepared.budget("web", "web", allowed=0, healthy=2, desired=2, expected=2)
    result = prepared.drain(drain_seconds=2)
    assert result["failed"]
    for words in (prepared.node, pod, pdb, "allows 0 disruptions: 2 of 2 pods healthy, 2 needed", "never allows one"):
        assert words in result["msg"]
    assert "Add a replica" in result["error"]["next"]
    assert [row["pdb"] for row in result["blocked"]] == [pdb]
    assert result["evicted"] == [other]
    assert result["steps"] == [f"cordon {prepared.node}", f"evict {other}", f"uncordon {prepared.node}"]
    assert prepared.seen() == (False, False)
    assert prepared.pods() == ["web-1"]


def test_a_node_that_an_administrator_cordoned_is_not_uncordoned_by_a_failure(prepared: DrainTestNode) -> None:
    prepared.cluster.kubectl("cordon", prepared.node)
    prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    prepared.budget("web", "web", allowed=0, healthy=1, desired=1, expected=1)
    assert prepared.drain(drain_seconds=0)["failed"]
    assert prepared.seen() == (True, False)


def test_a_replica_that_is_not_ready_is_the_cause_and_is_said_with_numbers(prepared: DrainTestNode) -> None:
    pod = prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    pdb = prepared.budget("web", "web", allowed=0, healthy=2, desired=2, expected=3)
    checked = prepared.drain(state="checked", nodes=[f"{prepared.node}0", prepared.node])
    assert not checked["changed"]
    assert checked["blocked"] == [
        {
            "node": prepared.node,
            "pod": pod,
            "pdb": pdb,
            "found": f"PDB {pdb} allows 0 disruptions: 2 of 3 pods healthy, 2 needed; 1 not ready. "
            "With all pods ready it allows 1",
            "next": f"Repair the app's other pods, or wait for them: kubectl -n {prepared.namespace} get pods. "
            "To cordon the node and wait until the pod is released, set policy=wait",
            "next_actions": ANY,
            "reason": "budget",
            "storage": "",
        }
    ]
    assert (prepared.seen(), prepared.pods()) == ((False, False), ["web-1"])
    predicted = prepared.drain(check=True)
    assert predicted["blocked"] == checked["blocked"]
    assert (predicted["evicted"], f"evict {pod}" in predicted["steps"]) == ([], True)


def test_an_eviction_that_is_refused_for_a_while_succeeds(prepared: DrainTestNode) -> None:
    app = prepared.controller("ReplicaSet", "web")
    prepared.pod("web-1", app)
    prepared.pod("web-2", app)
    prepared.budget("web", "web", allowed=1, healthy=3, desired=2, expected=3)

    def allow() -> None:
        wait_for("the first pod's end", lambda: len(prepared.pods()) == 1, 60, 0.1)
        time.sleep(2)
        prepared.allow("web", allowed=1, healthy=3, desired=2, expected=3)

    thread = later(0, allow)
    result = prepared.drain(drain_seconds=30)
    thread.join()
    assert (len(result["evicted"]), result["blocked"], prepared.pods()) == (2, [], [])
    assert result["seconds"] >= 1


def test_wait_goes_on_after_drain_seconds(prepared: DrainTestNode) -> None:
    prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    prepared.budget("web", "web", allowed=0, healthy=1, desired=1, expected=2)
    assert prepared.drain(policy="wait", drain_wait_seconds=1)["failed"]
    thread = later(2, lambda: prepared.allow("web", allowed=1, healthy=2, desired=1, expected=2))
    assert prepared.drain(policy="wait", drain_seconds=0, drain_wait_seconds=30)["changed"]
    thread.join()


def test_force_deletes_against_the_pdb_and_says_so(prepared: DrainTestNode) -> None:
    pod = prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    pdb = prepared.budget("web", "web", allowed=0, healthy=1, desired=1, expected=1)
    result = prepared.drain(policy="force", drain_seconds=1)
    assert (prepared.pods(), result["evicted"], result["blocked"]) == ([], [], [])
    assert [(row["pod"], row["pdb"]) for row in result["forced"]] == [(pod, pdb)]
    assert result["steps"] == [f"cordon {prepared.node}", f"delete {pod} against its PDB {pdb}"]
    assert result["seconds"] >= 1


def test_two_pdbs_for_one_pod_are_refused_before_anything_changes(prepared: DrainTestNode) -> None:
    app = prepared.controller("ReplicaSet", "web")
    pod = prepared.pod("web-1", app)
    prepared.pod("free-1", prepared.controller("ReplicaSet", "free"))
    for name in ("one", "two"):
        prepared.budget(name, "web", allowed=1, healthy=2, desired=1, expected=2)
    (row,) = prepared.drain(state="checked", nodes=[prepared.node])["blocked"]
    result = prepared.drain()
    assert result["failed"]
    assert "more than one PDB" in result["msg"]
    assert [held["pod"] for held in result["blocked"]] == [pod] == [row["pod"]]
    assert row["found"] == result["blocked"][0]["found"]
    assert (prepared.seen(), prepared.pods()) == ((False, False), ["free-1", "web-1"])
    assert [held["pod"] for held in prepared.drain(policy="force", drain_seconds=0)["forced"]] == [pod]


@pytest.mark.parametrize("earlier", [False, True], ids=["fresh", "after a run that was killed"])
def test_a_pod_that_nothing_brings_back_is_refused_or_deleted(prepared: DrainTestNode, earlier: bool) -> None:
    if earlier:
        prepared.drain(state="cordoned")
    alone = prepared.pod("alone", None)
    gone = prepared.controller("DaemonSet", "gone")
    orphan = prepared.pod("gone-1", gone)
    prepared.kubectl("delete", "daemonset", "gone")
    prepared.pod("web-1", prepared.controller("ReplicaSet", "web"))
    checked = prepared.drain(state="checked", nodes=[prepared.node])["blocked"]
    for check in (True, False):
        result = prepared.drain(check=check)
        assert result["failed"]
        assert result["blocked"] == checked
        assert [row["pod"] for row in checked] == [alone, orphan]
    assert (prepared.seen(), prepared.pods()) == ((False, False), ["alone", "gone-1", "web-1"])
    assert len(prepared.drain(unmanaged="delete")["evicted"]) == 3
    assert prepared.pods() == []


def test_pods_on_their_way_out_are_waited_for_and_only_theirs(prepared: DrainTestNode) -> None:
    app = prepared.controller("ReplicaSet", "web")
    prepared.pod("web-1", app, grace=30)
    prepared.kubectl("delete", "pod", "web-1", "--wait=false")
    thread = later(2, lambda: prepared.kubectl("delete", "pod", "web-1", "--force", "--grace-period=0"))
    result = prepared.drain()
    thread.join()
    assert (result["evicted"], prepared.pods()) == ([], [])
    assert result["seconds"] >= 1


def test_an_evicted_pod_is_waited_for(prepared: DrainTestNode) -> None:
    pod = prepared.pod("web-1", prepared.controller("ReplicaSet", "web"), finalizers=["example.org/keep"])
    prepared.drain(check=True)
    thread = later(3, lambda: prepared.kubectl("patch", "pod", "web-1", "-p", '{"metadata":{"finalizers":null}}'))
    result = prepared.drain(grace_period=0)
    thread.join()
    assert (result["evicted"], result["seconds"] >= 2) == ([pod], True)


def test_a_node_that_is_not_there_is_said_and_nothing_else_touched(prepared: DrainTestNode) -> None:
    for args in ({"node": "drain"}, {"state": "checked", "nodes": [prepared.node, "drain"]}):
        result = prepared.run("kube_drain", **args)
        assert result["failed"]
        assert result["error"]["found"] == "drain"
    assert prepared.seen() == (False, False)
