# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains against an in-memory cluster with a fake clock: long waits and failures."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain import drain_node, find_blocked, set_cordon
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_obstacles import SEVERAL_BUDGETS_MESSAGE
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_plan import CORDON_ANNOTATION, DrainError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_policy import DrainOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response, SendError
from tests.unit.doubles.api import ApiRequest, FakeApi, reply

Object = dict[str, Any]
OWNER = [{"kind": "ReplicaSet", "name": "web", "uid": "o", "apiVersion": "apps/v1", "controller": True}]
NODE = "/api/v1/nodes/w1"
CONFLICT = reply(409, {"message": "the object has been modified"})
PDB = "This would violate the pod's disruption budget."


class DrainedCluster(FakeApi):
    """The pods on node w1. `refuse`: the eviction response, as status, message and cause, or None to accept."""

    def __init__(self, *pods: str, cordoned: bool = False, ours: bool = False) -> None:
        metadata = {"name": "w1", "resourceVersion": "1", "annotations": {CORDON_ANNOTATION: "true"} if ours else {}}
        node = {"metadata": metadata, "spec": {"unschedulable": True} if cordoned or ours else {}}
        super().__init__({NODE: node}, timeout=5)
        self.pods: dict[str, Object] = {}
        self.budgets: list[Object] = []
        self.refuse: Callable[[str], tuple[int, str, str] | None] = lambda _name: None
        self.ends_after = 1.0
        self.undeletable: set[str] = set()
        self.on("GET /api/v1/pods", self._list_pods).on("GET */poddisruptionbudgets", lambda _request: self.budgets)
        self.on("POST */shop/pods/*/eviction", self._leave).on("DELETE */shop/pods/*", self._leave)
        for name in pods:
            self.add_pod(name)

    def add_pod(self, name: str, **more: Any) -> None:
        spec = {"terminationGracePeriodSeconds": 30, **more.pop("spec", {})}
        meta: Object = {"namespace": "shop", "name": name, "uid": f"uid-{name}", "labels": {"app": "web"}}
        meta = {**meta, "ownerReferences": OWNER, **more}
        self.pods[name] = {"metadata": meta, "spec": spec, "status": {"phase": "Running"}}

    def end(self, name: str) -> None:
        self.pods[name]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
        self.clock.after(self.ends_after, lambda: self.pods.pop(name, None))

    def _list_pods(self, request: ApiRequest) -> list[Object]:
        assert request.query["fieldSelector"] == "spec.nodeName=w1"
        return list(self.pods.values())

    def _leave(self, request: ApiRequest) -> Response:
        name = request.path.split("/")[6]
        if name not in self.pods:
            return reply(404)
        options = request.body.get("deleteOptions", request.body)
        assert options["preconditions"]["uid"] == f"uid-{name}"
        refusal = self.refuse(name) if request.method == "POST" else None
        if request.method == "DELETE" and name in self.undeletable:
            refusal = 400, 'admission webhook "guard.example.org" denied the request: protected', ""
        if refusal:
            status, message, cause = refusal
            return reply(status, {"message": message, "details": {"causes": [{"reason": cause}]}})
        if not request.dry_run:
            self.end(name)
        return reply(201)

    def drain(self, dry_run: bool = False, **options: Any) -> Object:
        return drain_node(self.api(dry_run), "w1", DrainOptions(**options), self.clock)

    def api(self, dry_run: bool = False) -> FakeApi:
        self.dry_run = dry_run
        return self

    @property
    def asked(self) -> list[str]:
        return [f"{request} dry" if request.dry_run else str(request) for request in self.requests]

    @property
    def cordon(self) -> tuple[bool, bool]:
        node = self.objects[NODE]
        return bool(node["spec"].get("unschedulable")), CORDON_ANNOTATION in node["metadata"]["annotations"]


def test_all_are_asked_before_the_first_has_gone() -> None:
    cluster = DrainedCluster("a", "b", "c")
    cluster.ends_after = 20
    assert cluster.drain()["evicted"] == ["shop/a", "shop/b", "shop/c"]
    assert 20 <= cluster.clock.time < 25


def test_one_that_is_refused_does_not_hold_up_the_others() -> None:
    cluster = DrainedCluster("a", "b")
    cluster.refuse = lambda name: (429, PDB, "DisruptionBudget") if name == "a" and "b" in cluster.pods else None
    assert cluster.drain()["evicted"] == ["shop/a", "shop/b"]
    assert cluster.clock.time < 10


@pytest.mark.parametrize("status", [409, 429, 500, 503])
def test_answers_that_pass_are_asked_again(status: int) -> None:
    cluster = DrainedCluster("a")
    cluster.refuse = lambda _name: (status, "not now", "") if cluster.clock.time < 40 else None
    assert cluster.drain()["evicted"] == ["shop/a"]
    # The backoff grows to 2 s.
    assert cluster.asked.count("POST /api/v1/namespaces/shop/pods/a/eviction") < 30


def test_a_namespace_that_is_ending_takes_its_pods_along() -> None:
    cluster = DrainedCluster("a")
    cluster.refuse = lambda _name: (403, "namespace shop is being terminated", "NamespaceTerminating")
    assert find_blocked(cluster.api(dry_run=True), ["w1"], DrainOptions()) == []
    assert not cluster.drain(dry_run=True).get("blocked")
    cluster.clock.after(5, cluster.pods.clear)
    assert cluster.drain()["evicted"] == []


def test_given_up_after_the_time_and_not_before() -> None:
    cluster = DrainedCluster("a")
    cluster.refuse = lambda _name: (429, PDB, "DisruptionBudget")
    with pytest.raises(DrainError) as caught:
        cluster.drain(seconds=60)
    assert 60 <= cluster.clock.time < 63
    assert "for 60 s" in caught.value.what
    assert caught.value.done["steps"] == ["cordon w1", "uncordon w1"]
    assert cluster.cordon == (False, False)


@pytest.mark.parametrize("policy", ["fail", "wait"])
def test_two_budgets_that_appear_meanwhile_are_not_waited_for(policy: str) -> None:
    cluster = DrainedCluster("a")

    def refuse(_name: str) -> tuple[int, str, str]:
        cluster.budgets = [{"metadata": {"namespace": "shop", "name": one}, "spec": {"selector": {}}} for one in "xy"]
        return (
            500,
            f"This pod has {SEVERAL_BUDGETS_MESSAGE}, which the eviction subresource does not support",
            "",
        )

    cluster.refuse = refuse
    with pytest.raises(DrainError):
        cluster.drain(policy=policy)
    assert cluster.clock.time < 1


def test_forced_only_after_the_time() -> None:
    cluster = DrainedCluster("a", "b")
    cluster.refuse = lambda name: (429, PDB, "DisruptionBudget") if name == "a" else None
    result = cluster.drain(policy="force", seconds=60)
    assert [row["pod"] for row in result["forced"]] == ["shop/a"]
    assert result["evicted"] == ["shop/b"]
    assert 60 <= cluster.clock.time < 66


def test_an_error_that_does_not_pass_ends_it_and_the_cordon_with_it() -> None:
    cluster = DrainedCluster("a")
    cluster.refuse = lambda _name: (403, "pods/eviction is forbidden", "")
    with pytest.raises(ApiError) as caught:
        cluster.drain()
    assert (caught.value.status, caught.value.found) == (403, "pods/eviction is forbidden")
    assert cluster.cordon == (False, False)


def test_a_pod_that_never_ends_is_given_its_grace_and_a_minute() -> None:
    cluster = DrainedCluster()
    cluster.add_pod("a", spec={"terminationGracePeriodSeconds": 100}, finalizers=["example.org/keep"])
    cluster.ends_after = 10_000
    with pytest.raises(DrainError) as caught:
        cluster.drain(seconds=10)
    assert 160 <= cluster.clock.time < 165
    assert "example.org/keep" in caught.value.found
    assert cluster.cordon == (False, False)


def test_a_grace_period_that_was_asked_for_shortens_that() -> None:
    cluster = DrainedCluster()
    cluster.add_pod("a", spec={"terminationGracePeriodSeconds": 100})
    cluster.ends_after = 10_000
    with pytest.raises(DrainError):
        cluster.drain(seconds=10, grace=5)
    assert 65 <= cluster.clock.time < 70


def test_a_pod_that_was_just_being_placed_goes_too_and_one_that_ignores_the_cordon_is_not_chased() -> None:
    cluster = DrainedCluster("a")
    cluster.ends_after = 5

    def place() -> None:
        cluster.add_pod("late")
        cluster.add_pod("stubborn", spec={"tolerations": [{"operator": "Exists"}]})

    cluster.clock.after(1, place)
    assert cluster.drain()["evicted"] == ["shop/a", "shop/late"]
    assert list(cluster.pods) == ["stubborn"]


def test_another_writer_of_the_node_is_no_error() -> None:
    cluster = DrainedCluster("a")
    cluster.on(f"PATCH {NODE}", *[CONFLICT] * 3, None)
    assert cluster.drain()["steps"][0] == "cordon w1"
    cluster.on(f"PATCH {NODE}", *[CONFLICT] * 5, None)
    with pytest.raises(ApiError):
        set_cordon(cluster.api(), "w1", "uncordoned")


def test_a_refusal_takes_the_cordon_of_a_killed_run_away_but_nobody_elses() -> None:
    for ours, after in ((True, (False, False)), (False, (True, False))):
        cluster = DrainedCluster(cordoned=True, ours=ours)
        cluster.add_pod("alone", ownerReferences=[])
        with pytest.raises(DrainError):
            cluster.drain()
        assert cluster.cordon == after
        assert not [words for words in cluster.asked if words.startswith(("POST", "DELETE"))]


def test_a_cordon_that_cannot_be_taken_back_is_said() -> None:
    cluster = DrainedCluster("a")

    def refuse(_name: str) -> tuple[int, str, str]:
        cluster.on("PATCH *", SendError("connection refused"))
        return 403, "forbidden", ""

    cluster.refuse = refuse
    with pytest.raises(ApiError) as caught:
        cluster.drain()
    assert "w1 is still cordoned" in caught.value.next_step
    assert cluster.cordon == (True, True)


def test_a_killed_run_is_gone_on_with() -> None:
    cluster = DrainedCluster("a", ours=True)
    result = cluster.drain()
    assert (result["steps"], result["kept_cordoned"], cluster.cordon) == (["evict shop/a"], False, (True, True))


def test_an_api_that_goes_away_for_good_is_an_error() -> None:
    cluster = DrainedCluster("a")
    cluster.on("POST *", SendError("connection refused"))
    with pytest.raises(UnreachableError):
        cluster.drain()
    assert cluster.cordon == (False, False)


def test_check_mode_asks_once_and_only_in_dry_run() -> None:
    cluster = DrainedCluster("a", "b")
    cluster.refuse = lambda name: (429, PDB, "DisruptionBudget") if name == "a" else None
    result = cluster.drain(dry_run=True)
    assert result["steps"] == ["cordon w1", "evict shop/a", "evict shop/b"]
    assert (result["evicted"], [row["pod"] for row in result["blocked"]]) == (["shop/b"], ["shop/a"])
    assert cluster.clock.time == 0
    assert all(words.startswith("GET") or words.endswith("dry") for words in cluster.asked)
    assert (len(cluster.pods), cluster.cordon) == (2, (False, False))


def test_checked_names_what_would_hold_each_node() -> None:
    cluster = DrainedCluster("a", "b")
    cluster.add_pod("alone", ownerReferences=[])
    cluster.refuse = lambda name: (429, PDB, "DisruptionBudget") if name == "a" else None
    rows = find_blocked(cluster.api(dry_run=True), ["w1"], DrainOptions())
    assert [(row.node, row.pod) for row in rows] == [("w1", "shop/alone"), ("w1", "shop/a")]
    assert [row.pod for row in find_blocked(cluster.api(dry_run=True), ["w1"], DrainOptions(unmanaged="delete"))] == [
        "shop/a"
    ]
    with pytest.raises(RefusedError, match="does not have this node"):
        find_blocked(cluster.api(dry_run=True), ["w1", "w10"], DrainOptions())


def test_a_node_that_somebody_else_cordoned_is_kept() -> None:
    cluster = DrainedCluster(cordoned=True)
    assert set_cordon(cluster.api(), "w1", "uncordoned") == {"changed": False, "steps": [], "kept_cordoned": True}
    assert cluster.drain()["kept_cordoned"]
    assert cluster.cordon == (True, False)
