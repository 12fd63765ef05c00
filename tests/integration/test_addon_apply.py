# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-ons are installed, updated and pruned on a real API server."""

from __future__ import annotations

import base64
import itertools
import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import ObjectRef
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, KubeadmError, RefusedError
from tests.integration.addon_cluster import Object, World
from tests.unit.doubles.killed import Killed

DEFAULT = "storageclass.kubernetes.io/is-default-class"
PASSWORD, OLD_PASSWORD = 'n3w "pass" word/&ü', "0ld-password-value"


@pytest.fixture
def world(kubeconfig: Path) -> Iterator[World]:
    made = World(kubeconfig)
    yield made
    made.clean_up()


def release(world: World, version: int) -> RenderedAddon:
    """Version 2 changes the Deployment, renames the ConfigMap and the pool, and drops the DaemonSet."""
    first = [world.crd(), world.obj("ConfigMap", f"settings-{version}"), world.workload(env=str(version))]
    agent = [world.workload("DaemonSet", "agent")] if version == 1 else []
    return world.addon([*first, *agent], [world.obj("Pool", f"pool-{version}")], version=f"1.{version}.0")


def state(world: World) -> str:
    record = world.record()
    return record.state if record else "absent"


def test_a_step_starts_when_the_one_before_is_ready(world: World) -> None:
    seen = []

    def slowly() -> None:
        seen.append((state(world), world.find(world.obj("Pool", "pool-1"))))
        if len(seen) > 2:
            world.roll_out()

    world.meanwhile = slowly
    result = world.site(release(world, 1))
    assert (result["changed"], result["changed_addons"]) == (True, [world.name])
    assert seen[:3] == [("applying", None)] * 3
    assert world.find(world.obj("Pool", "pool-1"))
    assert world.record() == release(world, 1).record


def test_a_field_that_becomes_empty_converges_in_one_run(world: World) -> None:
    def with_affinity(affinity: Object) -> RenderedAddon:
        workload = world.workload()
        workload["spec"]["template"]["spec"]["affinity"] = affinity
        return world.addon([workload])

    term = {"matchExpressions": [{"key": "zone", "operator": "Exists"}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    world.site(with_affinity({"nodeAffinity": required}))
    assert world.site(with_affinity({}))["changed"]
    assert not world.site(with_affinity({}))["changed"]


def test_a_second_run_only_reads_even_if_pods_are_down(world: World) -> None:
    health = (Condition("it is up", f"/api/v1/namespaces/{world.name}/configmaps/up", "@"),)
    addon = release(world, 1)
    world.site(addon)
    world.edit(world.workload(), {"status": {"availableReplicas": 0, "readyReplicas": 0}}, part="/status")
    world.meanwhile = lambda: pytest.fail("nothing is waited for")
    result = world.site(addon)
    assert result == {"changed": False, "changed_addons": [], "plan": [f"{world.name} 1.1.0: up to date"], "diff": []}
    # The API server adds defaults inside a CRD's list of versions, so that one may need a dry run.
    assert all(one.method == "GET" or "customresourcedefinitions" in one.target for one in world.requests)
    assert world.writes == []
    result = world.site(replace(addon, rules=replace(addon.rules, health=health)))
    assert (result["changed"], result["changed_addons"]) == (True, [])
    assert world.writes == [f"PATCH configmaps/quorum-addon-{world.name}"]


def test_check_mode_predicts_the_real_run(world: World) -> None:
    for version in (1, 2):
        checked = world.site(release(world, version), check=True)
        assert world.writes == []
        real = world.site(release(world, version))
        assert {**checked, "diff": len(checked["diff"])} == {**real, "diff": len(real["diff"])}
    name = world.name
    assert checked["plan"] == [
        f"{name} 1.1.0 -> 1.2.0: 2 to create, 1 to change, 3 to prune",
        f"  create  ConfigMap {name}/settings-2",
        f"  change  Deployment {name}/controller",
        f"  create  Pool {name}/pool-2",
        f"  prune   Pool {name}/pool-1",
        f"  prune   DaemonSet {name}/agent",
        f"  prune   ConfigMap {name}/settings-1",
    ]
    assert world.writes[-4:-1] == ["DELETE pools/pool-1", "DELETE daemonsets/agent", "DELETE configmaps/settings-1"]
    values = [
        checked["diff"][1][side]["spec"]["template"]["spec"]["containers"][0]["env"] for side in ("before", "after")
    ]
    assert [env[0]["value"] for env in values] == ["1", "2"]


def test_drift_and_dropped_fields_are_corrected(world: World) -> None:
    settings = world.obj("ConfigMap", "settings", data={"a": "1", "b": "2"})
    world.site(world.addon([settings, world.workload(replicas=2)]))
    world.edit(world.workload(), {"spec": {"replicas": 0}}, "kubectl", "/scale")
    result = world.site(world.addon([{**settings, "data": {"a": "1"}}, world.workload(replicas=2)]))
    assert result["plan"][0].endswith("2 to change")
    assert world.get(settings)["data"] == {"a": "1"}
    assert world.get(world.workload())["spec"]["replicas"] == 2


def test_fields_that_controllers_own_are_left_to_them(world: World) -> None:
    secret = world.obj("Secret", "certificate", data={"tls.crt": ""}, stringData={"mode": "auto"})
    role = world.obj(
        "ClusterRole", world.name, aggregationRule={"clusterRoleSelectors": [{"matchLabels": {"a": "b"}}]}, rules=[]
    )
    addon = world.addon([secret, role, world.webhook(), world.workload(replicas=2)])
    world.site(addon)
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
    world.edit(secret, {"data": {"tls.crt": "Q0VSVA=="}})
    world.edit(role, {"rules": rules})
    world.edit(world.webhook(), {"webhooks": [{"name": "pools.example.org", "clientConfig": {"caBundle": "Q0E="}}]})
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "controller"}
    world.create(world.obj("HorizontalPodAutoscaler", "web", spec={"scaleTargetRef": target, "maxReplicas": 5}))
    world.edit(world.workload(), {"spec": {"replicas": 5}}, "kube-controller-manager", "/scale")
    assert world.site(addon)["plan"] == [f"{world.name} 1.0.0: up to date"]
    noted = [{**obj, "metadata": {**obj["metadata"], "annotations": {"a": "b"}}} for obj in addon.objects[1:]]
    assert world.site(world.addon(noted))["plan"][0].endswith("4 to change")
    assert world.get(secret)["data"]["tls.crt"] == "Q0VSVA=="
    assert world.get(role)["rules"] == rules
    assert world.get(world.webhook())["webhooks"][0]["clientConfig"]["caBundle"] == "Q0E="
    assert world.get(world.workload())["spec"]["replicas"] == 5


def test_what_can_hold_data_or_is_no_longer_ours_is_not_pruned(world: World) -> None:
    kept = [world.crd(), world.obj("Namespace", f"{world.name}-more"), world.claim(), world.obj("Pool", "data")]
    adopted, moved = world.obj("ConfigMap", "adopted"), world.obj("ConfigMap", "moved")
    world.site(world.addon([*kept[:3], adopted, moved], kept[3:], keep=("Pool",)))
    world.edit(adopted, {"metadata": {"labels": {LABEL: None}}}, "kubectl")
    after = (world.addon([]), world.addon([moved], name="heir"))
    world.site(*after)
    assert not [write for write in world.writes if write.startswith("DELETE")]
    assert world.get(moved)["metadata"]["labels"][LABEL] == "heir"
    assert not world.site(*after)["changed"]
    record = world.record()
    assert record
    assert record.objects[1:] == tuple(map(ObjectRef.of, kept))
    assert record.keep == ("Pool",)


def test_a_namespace_on_a_cluster_scoped_object_does_not_make_it_another_object(world: World) -> None:
    rule = world.obj("Rule", "one")
    world.site(world.addon([world.crd("Rule", "Cluster")], [rule]))
    world.site(world.addon([world.crd("Rule", "Cluster")], [{**rule, "metadata": {"name": "one"}}]))
    assert world.writes == [f"PATCH configmaps/quorum-addon-{world.name}"]


@pytest.mark.parametrize(("killed", "then"), [(1, 1), (2, 2), (2, 1)], ids=["install", "upgrade", "rollback"])
def test_a_run_killed_at_any_write_is_finished_by_the_next(kubeconfig: Path, killed: int, then: int) -> None:
    for survives in itertools.count(1):
        world = World(kubeconfig)
        if killed == 2:
            world.site(release(world, 1))
        world.survives = survives
        try:
            world.site(release(world, killed))
        except Killed:
            assert state(world) == "applying"
        else:
            world.clean_up()
            break
        world.survives = None
        wanted, other = release(world, then), release(world, 3 - then)
        assert world.site(wanted)["changed_addons"] == [world.name]
        assert world.record() == wanted.record
        assert {ObjectRef.of(obj) for obj in (*wanted.objects, *other.objects) if world.find(obj)} == set(
            wanted.record.objects
        )
        assert not world.site(wanted)["changed"]
        world.clean_up()
    assert survives > 6


def test_objects_wait_for_a_webhook_and_for_a_kind_that_a_controller_creates(world: World) -> None:
    first = [world.crd(), world.webhook()]
    world.site(world.addon(first))
    world.until(world.webhook_blocks)
    ignore = {"webhooks": [{"name": "pools.example.org", "failurePolicy": "Ignore"}]}

    def controller() -> None:
        if world.now >= 100 and not world.find(world.crd("Rule")):
            world.edit(world.webhook(), ignore)
            world.create(world.crd("Rule"))

    world.now, world.meanwhile = 0, controller
    world.site(
        world.addon(first, [world.obj("Pool", "main"), world.obj("ConfigMap", "template")], [world.obj("Rule", "one")]),
        seconds=5000,
    )
    assert world.find(world.obj("Rule", "one"))
    assert world.writes[1:4] == ["PATCH pools/main", "PATCH configmaps/template", "PATCH pools/main"]
    assert "failed calling webhook" in world.output[1]


def test_a_webhook_without_pods_fails_only_a_run_that_needs_it(world: World) -> None:
    """This is the state after a restore."""

    def addon(size: int) -> RenderedAddon:
        return world.addon([world.crd()], [world.obj("Pool", "main", spec={"size": size})], [world.webhook()])

    world.site(addon(1))
    world.until(world.webhook_blocks)
    assert not world.site(addon(1))["changed"]
    (diff,) = world.site(addon(2), check=True)["diff"]
    assert (diff["before"]["spec"], diff["after"]["spec"]) == ({"size": 1}, {"size": 2})
    with pytest.raises(KubeadmError, match=r"after 30 s \(addon_wait_seconds\).*step 2.*failed calling webhook"):
        world.site(addon(2), seconds=30)


def pod(world: World, app: str, status: Object, node: str = "") -> None:
    if not world.find(world.obj("ServiceAccount", "default")):
        world.create(world.obj("ServiceAccount", "default"))
    spec = {"containers": [{"name": "main", "image": "a"}], "nodeName": node, "terminationGracePeriodSeconds": 0}
    made = world.obj("Pod", f"{app}-{node or 'x'}", {"labels": {"app": app}}, spec=spec)
    if not world.find(made):
        world.create(made)
        world.edit(made, {"status": status}, part="/status")


def test_a_timeout_names_the_problem_of_the_pod_and_prunes_nothing(world: World) -> None:
    world.site(release(world, 1))
    waiting = {"waiting": {"reason": "ImagePullBackOff", "message": "no such host"}}
    container = {"name": "main", "image": "a", "imageID": "", "ready": False, "restartCount": 0, "state": waiting}
    world.meanwhile = lambda: pod(world, "controller", {"containerStatuses": [container]})
    for _run in range(2):
        with pytest.raises(
            KubeadmError, match="pod controller-x: container main: ImagePullBackOff: no such host"
        ) as raised:
            world.site(release(world, 2), seconds=40)
    assert f"kubectl -n {world.name} describe pod controller-x" in raised.value.next_step
    assert world.find(world.obj("ConfigMap", "settings-1"))
    record = world.record()
    assert record
    assert (record.state, record.version) == ("applying", "1.1.0")


@pytest.mark.parametrize(("ready", "passes"), [("Unknown", True), ("False", False)])
def test_a_daemon_set_is_not_awaited_on_a_node_that_is_down(world: World, ready: str, passes: bool) -> None:
    node = world.obj("Node", world.name, status={"conditions": [{"type": "Ready", "status": ready}]})
    agent = world.workload("DaemonSet", "agent")
    world.create(node)

    def controller() -> None:
        pod(world, "agent", {"phase": "Pending"}, world.name)
        counts = {"desiredNumberScheduled": 3, "updatedNumberScheduled": 3, "numberReady": 2, "numberAvailable": 2}
        world.edit(agent, {"status": {"observedGeneration": 1, **counts}}, part="/status")

    world.meanwhile = controller
    if passes:
        world.site(world.addon([agent]), seconds=30)
    else:
        with pytest.raises(KubeadmError, match="3 of 3 pods updated, 2 available"):
            world.site(world.addon([agent]), seconds=30)
    assert state(world) == ("applied" if passes else "applying")


def test_a_job_is_awaited_and_does_not_run_again_after_it_has_expired(world: World) -> None:
    job = world.workload("Job", "setup", ttlSecondsAfterFinished=0)
    world.meanwhile = lambda: None
    with pytest.raises(KubeadmError, match=f"Job {world.name}/setup: not complete"):
        world.site(world.addon([job]), seconds=20)
    world.meanwhile = lambda: None if world.admin.delete(world.path(job)) else pytest.fail("it has already expired")
    world.site(world.addon([job]))
    assert not world.site(world.addon([job]))["changed"]
    assert world.site(world.addon([job], version="1.0.1"), check=True)["plan"][0].endswith("1 to create")


def test_conditions_and_health_are_awaited(world: World) -> None:
    path = f"/api/v1/namespaces/{world.name}/configmaps/status"
    addon = world.addon(
        [],
        [world.obj("ConfigMap", "second")],
        health=(Condition("it is fine", path, "data.s == 'ok'", "data.s", "Look"),),
    )
    addon = replace(
        addon, steps=(replace(addon.steps[0], wait=(Condition("it has started", path, "@"),)), addon.steps[1])
    )
    with pytest.raises(KubeadmError, match=r"step 1\. Found: expected: it has started"):
        world.site(addon, seconds=20)
    assert not world.find(world.obj("ConfigMap", "second"))
    world.create(world.obj("ConfigMap", "status", data={"s": "degraded"}))
    with pytest.raises(KubeadmError, match=r"not healthy.*found: degraded\. Next: Look"):
        world.site(addon, seconds=20)
    world.meanwhile = lambda: world.edit(world.obj("ConfigMap", "status"), {"data": {"s": "ok"}})
    world.site(addon)
    assert state(world) == "applied"


def test_refusals_come_before_any_change(world: World) -> None:
    shared, first = world.obj("ConfigMap", "shared"), world.addon([world.obj("ConfigMap", "new")], name="first")
    world.site(world.addon([shared, world.workload()], version="1.18.2"))
    helm = {"annotations": {"meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": world.name}}
    world.create(world.helm_revision("web"))
    world.create(world.obj("ConfigMap", "helms", helm))
    selected = world.workload(
        selector={"matchLabels": {"app": "controller"}, "matchExpressions": [{"key": "app", "operator": "Exists"}]}
    )
    cases = {
        f"belongs to the Helm release {world.name}/web": world.addon([world.obj("ConfigMap", "helms")]),
        f"shared belongs to the add-on {world.name}": world.addon([shared], name="other"),
        "new belongs to the add-on": world.addon([world.obj("ConfigMap", "new")]),
        "1.18.2 is installed.*file for 1.19 first": world.addon([], version="1.20.0", sequential=True),
        f"immutable field.*kubectl -n {world.name} delete deployment.apps controller": world.addon([selected]),
    }
    for message, addon in cases.items():
        with pytest.raises(RefusedError, match=message):
            world.site(first, addon)
        assert world.writes == []
    for message, obj in {
        "does not know the kind Pool": world.obj("Pool", "a"),
        "not declared in schema": {**shared, "typo": 1},
    }.items():
        with pytest.raises(ApiError, match=message):
            world.site(world.addon([world.obj("ConfigMap", "new"), obj]))
        assert world.writes == []
    assert world.site(world.addon([], version="1.19.0", sequential=True))["changed"]


def test_an_installation_without_a_record_is_taken_over_as_it_is(world: World) -> None:
    addon = world.addon([world.workload(), world.obj("ConfigMap", "settings")])
    versions = [world.admin.apply(obj)["metadata"]["resourceVersion"] for obj in addon.objects]
    assert world.site(addon)["changed_addons"] == []
    assert [world.get(obj)["metadata"]["resourceVersion"] for obj in addon.objects] == versions
    assert world.record() == addon.record


def test_two_addons_share_a_namespace(world: World) -> None:
    first, second = world.addon([]), world.addon([], name="second")
    second.objects[0]["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] = "privileged"
    world.site(first, second)
    assert not world.site(first, second)["changed"]
    assert "pod-security.kubernetes.io/enforce" in world.get(first.objects[0])["metadata"]["labels"]


def test_there_is_never_a_second_default_class(world: World) -> None:
    def storage(name: str) -> Object:
        return world.obj("StorageClass", name, {"annotations": {DEFAULT: "true"}}, provisioner="example.org/x")

    def defaults() -> list[str]:
        classes = world.admin.list("/apis/storage.k8s.io/v1/storageclasses")
        return [one["metadata"]["name"] for one in classes if DEFAULT in one["metadata"].get("annotations", {})]

    addons = (world.addon([storage("ours")]), world.addon([storage("second")], name="second"))
    world.create(storage("users"))
    world.site(*addons)
    assert defaults() == ["users"]
    assert "WARNING StorageClass ours is not the default, because users already is" in "".join(world.output)
    assert not world.site(*addons)["changed"]
    world.edit(storage("users"), {"metadata": {"annotations": None}})
    world.site(*addons)
    assert defaults() == ["ours"]
    world.site(world.addon([storage("renamed")]), addons[1])
    assert defaults() == ["renamed"]


def test_secrets_appear_in_no_result_diff_or_error(world: World) -> None:
    def addon(password: str, **spec: Any) -> RenderedAddon:
        encoded = base64.b64encode(f"user:{password}".encode()).decode()
        objects = [world.obj("Secret", "login", stringData={"password": password, "other": "from-the-chart"})]
        objects += [
            world.obj("ConfigMap", "login", data={"basic": encoded}),
            world.workload(env=f"--pass={password}", **spec),
        ]
        return world.addon(objects, secrets=(password,))

    seen: list[Any] = [world.site(addon(OLD_PASSWORD)), world.site(addon(PASSWORD), check=True), world.output]
    assert len(seen[1]["diff"]) == 3
    with pytest.raises(ApiError, match=r"Unsupported value.*\(secret\)") as raised:
        world.site(addon(PASSWORD, strategy={"type": PASSWORD}))
    seen += [raised.value.result(), world.site(world.addon([]))]
    text = json.dumps(seen, ensure_ascii=False)
    encoded = [
        base64.b64encode(f"{user}{one}".encode()).decode()[8:20]
        for user in ("", "user:")
        for one in (PASSWORD, OLD_PASSWORD)
    ]
    assert [word for word in ("n3w", "word/", "0ld-pass", "from-the-chart", *encoded) if word in text] == []
