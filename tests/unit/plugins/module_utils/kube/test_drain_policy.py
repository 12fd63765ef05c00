# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan and the drain agree under every policy, and the drain waits for storage pods."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain import find_blocked
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_findings import blocked
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_plan import CORDON_ANNOTATION, DrainError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.drain_policy import DrainOptions
from tests.unit.plugins.module_utils.kube.test_kube_drain import PDB, DrainedCluster
from tests.unit.upgrade_world import NEW, inspection, planned

POLICIES = ("fail", "wait", "force")
SHORT, LONG, RELEASED = 4, 20, 12
CEPH = [{"apiVersion": "ceph.rook.io/v1", "kind": "CephCluster", "name": "ceph", "uid": "c"}]
OTHER_OPERATOR = [{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "db", "uid": "d"}]
OSD = {"app": "rook-ceph-osd"}
SEVERAL = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."
DENIED = 'admission webhook "vm.example.org" denied the request: migrating'
# For each kind of pod: its labels, the owners of each of its budgets, and the response to an eviction request.
KINDS: dict[str, tuple[dict[str, str], list[Any], tuple[int, str] | None]] = {
    "free": ({}, [], None),
    "bare": ({}, [], None),
    "stuck": ({}, [], None),
    "budget": ({}, [[]], (429, PDB)),
    "bare-budget": ({}, [[]], (429, PDB)),
    "undeletable": ({}, [[]], (429, PDB)),
    "database": ({}, [OTHER_OPERATOR], (429, PDB)),
    "two-budgets": ({}, [[], []], (500, SEVERAL)),
    "denied-400": ({}, [], (400, DENIED)),
    "denied-429": ({}, [[]], (429, DENIED)),
    "error": ({}, [], (500, 'failed calling webhook "vm.example.org"')),
    "osd": (OSD, [CEPH], (429, PDB)),
    "osd-handover": (OSD, [CEPH, CEPH], (500, SEVERAL)),
    "osd-budget-just-deleted": (OSD, [], (429, PDB)),
    "osd-custom-budget": (OSD, [CEPH, []], (500, SEVERAL)),
    "mon": ({"app": "rook-ceph-mon"}, [[]], (429, PDB)),
    "ceph-daemon": ({}, [CEPH], (429, PDB)),
    "longhorn": ({"longhorn.io/component": "instance-manager"}, [[]], (429, PDB)),
}
WAITED_FOR = ("osd", "osd-handover", "osd-budget-just-deleted", "mon", "ceph-daemon", "longhorn")
STORAGE = (*WAITED_FOR, "osd-custom-budget")


def cluster_with(kinds: Sequence[str], released: Sequence[str] = ()) -> DrainedCluster:
    """Create one pod of each kind, named after the kind. Pods in `released` are unblocked during the long wait."""
    cluster = DrainedCluster()
    answers = {}
    for kind in kinds:
        labels, owners, answer = KINDS[kind]
        more: dict[str, Any] = {"ownerReferences": []} if kind.startswith("bare") else {}
        more |= {"deletionTimestamp": "2020-01-01T00:00:00Z"} if kind == "stuck" else {}
        cluster.add_pod(kind, labels={**labels, "kind": kind}, **more)
        cluster.budgets += [
            {
                "metadata": {"namespace": "shop", "name": f"{kind}-{number}", "ownerReferences": owner},
                "spec": {"selector": {"matchLabels": {"kind": kind}}},
                "status": {"expectedPods": 1, "desiredHealthy": 1, "currentHealthy": 1},
            }
            for number, owner in enumerate(owners)
        ]
        answers[kind] = (*answer, "") if answer else None
    cluster.undeletable = {"undeletable"}
    cluster.refuse = lambda name: None if name in released and cluster.clock.time >= RELEASED else answers[name]
    if "stuck" in released:
        cluster.clock.after(RELEASED, lambda: cluster.pods.pop("stuck"))
    return cluster


def options_for(policy: str, **more: Any) -> DrainOptions:
    return DrainOptions(policy, LONG if policy == "wait" else SHORT, wait_seconds=LONG, **more)


def plan(kinds: Sequence[str], options: DrainOptions) -> list[Finding]:
    cluster = cluster_with(kinds)
    rows = find_blocked(cluster.api(dry_run=True), ["w1"], options)
    assert (list(cluster.pods), cluster.clock.events) == (list(kinds), [])
    return blocked([row.as_dict() for row in rows], ["w1"], options.policy)


def drains(cluster: DrainedCluster, options: DrainOptions) -> bool:
    try:
        cluster.drain(**asdict(options))
    except KubeadmError:
        assert cluster.cordon == (False, False)
        return False
    assert not cluster.pods
    return True


def deleted(cluster: DrainedCluster) -> set[str]:
    return {words.rpartition("/")[2] for words in cluster.asked if words.startswith("DELETE")}


@settings(deadline=None)
@given(
    st.lists(st.sampled_from(list(KINDS)), unique=True, max_size=4),
    st.sampled_from(POLICIES),
    st.sampled_from(("fail", "delete")),
)
@example(["bare"], "force", "fail")
@example(["two-budgets"], "wait", "fail")
def test_the_plan_passes_exactly_if_the_drain_succeeds(kinds: list[str], policy: str, unmanaged: str) -> None:
    """Assumes only that the pods the plan waits for are released in time, and that nothing else changes."""
    assert_agreement(kinds, options_for(policy, unmanaged=unmanaged))


@pytest.mark.parametrize("policy", POLICIES)
def test_they_agree_about_each_kind_of_pod(policy: str) -> None:
    for kind in KINDS:
        assert_agreement([kind], options_for(policy))


def assert_agreement(kinds: list[str], options: DrainOptions) -> None:
    findings = plan(kinds, options)
    waited = [one for one in findings if one.level != FATAL and "deletes the pod" not in one.next_step]
    cluster = cluster_with(kinds, [one.found.partition(":")[0].removeprefix("shop/") for one in waited])
    assert drains(cluster, options) == all(one.level != FATAL for one in findings), findings
    assert not deleted(cluster) & {*STORAGE, "denied-400", "denied-429"}


@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize("kind", WAITED_FOR)
def test_storage_pods_are_waited_for_and_never_forced(kind: str, policy: str) -> None:
    options = options_for(policy, variable_prefix="drain_")
    (finding,) = plan([kind], options)
    assert finding.level != FATAL
    cluster = cluster_with([kind])
    with pytest.raises(DrainError, match=f"refused for {LONG} s") as caught:
        cluster.drain(**asdict(options))
    assert LONG <= cluster.clock.time < LONG + 3
    assert (list(cluster.pods), deleted(cluster)) == ([kind], set())
    for step in (finding.next_step, caught.value.next_step):
        assert "-e drain_wait_seconds=SECONDS" in step
        assert "force" not in step


def test_force_deletes_an_ordinary_pod_while_it_waits_for_storage() -> None:
    cluster = cluster_with(["budget", "osd"], released=["osd"])
    result = cluster.drain(**asdict(options_for("force")))
    assert ([row["pod"] for row in result["forced"]], result["evicted"]) == (["shop/budget"], ["shop/osd"])


def test_storage_does_not_extend_the_time_of_other_pods() -> None:
    cluster = cluster_with(["budget", "osd"])
    with pytest.raises(DrainError, match=f"refused for {SHORT} s") as caught:
        cluster.drain(**asdict(options_for("fail")))
    assert [row.pod for row in caught.value.blocked] == ["shop/budget"]


def test_force_is_suggested_only_for_a_budget_that_no_operator_manages() -> None:
    suggested = {kind for kind in KINDS for one in plan([kind], options_for("fail")) if "force" in one.next_step}
    assert suggested == {"budget", "undeletable"}


@pytest.mark.parametrize(
    ("prefix", "expected"),
    [
        ("upgrade_drain_", ["add -e upgrade_drain_unmanaged=delete", "add -e upgrade_drain_policy=wait"]),
        ("drain_", ["add -e drain_unmanaged=delete", "add -e drain_policy=force", "add -e drain_wait_seconds="]),
        (None, ["set unmanaged=delete", "set policy=wait", "set drain_wait_seconds="]),
    ],
)
def test_messages_name_what_the_user_types(prefix: str | None, expected: list[str]) -> None:
    steps = " ".join(one.next_step for one in plan(["bare", "budget", "osd"], DrainOptions(variable_prefix=prefix)))
    assert [text for text in expected if text not in steps] == []


def test_a_playbook_without_drain_options_names_none() -> None:
    assert not [one for one in plan(list(KINDS), DrainOptions(variable_prefix="")) if "=" in one.next_step]


def test_a_node_that_is_only_uncordoned_needs_no_drain() -> None:
    given = inspection(NEW, blocked_pods=[{"node": "w1", "pod": "shop/web", "found": "blocked", "next": "wait"}])
    given.api["cluster"]["nodes"][-1]["cordoned"] = True
    upgrade = planned(given)
    assert (upgrade.values["todo"], upgrade.is_refused) == (["w1"], False)


CONTROL_PLANE = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
GPU = {"key": "pool", "value": "gpu", "effect": "NoExecute"}
CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


def replicas_on_one_node(
    other: dict[str, Any], *tolerations: dict[str, str], allowed: int = 1, owners: Sequence[Any] = ()
) -> DrainedCluster:
    """Two ready replicas on w1 under one budget, and one other node."""
    cluster = DrainedCluster()
    cluster.objects["/api/v1/nodes/other"] = {"metadata": {"name": "other", **other.get("metadata", {})}, "spec": other}
    for name in ("a", "b"):
        cluster.add_pod(name, spec={"tolerations": list(tolerations)})
        cluster.pods[name]["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
    status = {"expectedPods": 2, "currentHealthy": 2, "desiredHealthy": 2 - allowed, "disruptionsAllowed": allowed}
    metadata = {"namespace": "shop", "name": "web", "ownerReferences": list(owners)}
    cluster.budgets = [{"metadata": metadata, "spec": {"selector": {"matchLabels": {"app": "web"}}}, "status": status}]
    return cluster


def findings_on(cluster: DrainedCluster, policy: str = "fail") -> list[Finding]:
    rows = find_blocked(cluster.api(dry_run=True), ["w1"], DrainOptions(policy))
    return blocked([row.as_dict() for row in rows], ["w1"], policy)


@pytest.mark.parametrize(
    ("other", "tolerations"),
    [
        ({"taints": [CONTROL_PLANE]}, []),
        ({"taints": [CONTROL_PLANE, GPU]}, [CONTROL_PLANE]),
        ({"taints": [GPU]}, [{**GPU, "value": "arm"}]),
        ({"taints": [GPU]}, [{**GPU, "effect": "NoSchedule"}]),
        ({"unschedulable": True, "taints": [CORDON]}, []),
    ],
)
def test_a_budget_that_the_drain_would_exhaust_stops_the_plan(other, tolerations):
    (finding,) = findings_on(replicas_on_one_node(other, *tolerations))
    assert finding.level == FATAL
    assert finding.found.endswith("2 are on w1, and no other node can run them")
    assert finding.next_step.startswith("Add or uncordon a worker, or let PDB shop/web allow 2 disruptions")


@pytest.mark.parametrize(
    "cluster",
    [
        replicas_on_one_node({}),
        replicas_on_one_node({"taints": [{**GPU, "effect": "PreferNoSchedule"}]}),
        replicas_on_one_node({"taints": [CONTROL_PLANE, GPU]}, CONTROL_PLANE, {"key": "pool", "operator": "Exists"}),
        replicas_on_one_node({"taints": [{"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]}),
        replicas_on_one_node(
            {"unschedulable": True, "taints": [CORDON], "metadata": {"annotations": {CORDON_ANNOTATION: "true"}}}
        ),
        replicas_on_one_node({"taints": [CONTROL_PLANE]}, CORDON),
        replicas_on_one_node({"taints": [CONTROL_PLANE]}, allowed=2),
        replicas_on_one_node({"taints": [CONTROL_PLANE]}, owners=OTHER_OPERATOR),
    ],
    ids=["worker", "preference", "tolerated", "rebooting", "our-cordon", "returns", "enough", "operator"],
)
def test_a_budget_that_may_suffice_is_not_reported(cluster):
    assert findings_on(cluster) == []


@pytest.mark.parametrize("policy", ["wait", "force"])
def test_other_policies_only_warn_of_an_exhausted_budget(policy):
    (finding,) = findings_on(replicas_on_one_node({"taints": [CONTROL_PLANE]}), policy)
    assert finding.level != FATAL
