# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node returns to service only when the DaemonSet pods that worked before work again."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.daemon_sets import ANNOTATION, STABLE_SECONDS
from ansible_collections.quorum.kubeadm.plugins.modules import kube_drain
from tests.unit.doubles.api import FakeApi

NODES, PODS = "/api/v1/nodes", "/api/v1/namespaces/kube-system/pods"
DAEMON_SETS = "/apis/apps/v1/namespaces/kube-system/daemonsets"
TIMEOUT = 60


def node(name: str) -> dict[str, Any]:
    status = {"conditions": [{"type": "Ready", "status": "True"}]}
    return {"metadata": {"name": name, "resourceVersion": "1"}, "spec": {}, "status": status}


def run_pod(api: FakeApi, name: str, container: str, *, ready: bool = True, recovered_at: str = "") -> None:
    """Give this DaemonSet a pod on w1."""
    counts = {"observedGeneration": 1, "desiredNumberScheduled": 2, "currentNumberScheduled": 2}
    api.add(DAEMON_SETS, {"metadata": {"name": name, "uid": name, "generation": 1}, "status": counts})
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": name, "uid": name, "controller": True}
    metadata = {"namespace": "kube-system", "name": f"{name}-x", "uid": f"{name}-x", "ownerReferences": [owner]}
    state = {"running": {}} if ready else {"waiting": {"reason": "CrashLoopBackOff"}}
    status = {
        "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": recovered_at}],
        "containerStatuses": [{"containerID": container, "state": state, "restartCount": len(recovered_at)}],
    }
    api.add(PODS, {"metadata": metadata, "spec": {"nodeName": "w1"}, "status": status})


def call(api: FakeApi, state: str, **options: Any) -> None:
    defaults = {name: spec.get("default") for name, spec in kube_drain.SPEC.items()}
    given = {"node": "w1", "state": state, "record_daemon_sets": True, "daemon_set_seconds": TIMEOUT, **options}
    kube_drain.run(api, defaults | given, api.clock)


def is_cordoned(api: FakeApi) -> bool:
    return bool(api.objects[f"{NODES}/w1"]["spec"].get("unschedulable"))


@pytest.fixture(params=["drained", "cordoned"])
def api(request: pytest.FixtureRequest) -> FakeApi:
    """w1 is out of service. Before that, kube-proxy worked, one agent was broken, and one was crashing now and then."""
    api = FakeApi().add(NODES, node("w1"), node("w2"))
    run_pod(api, "kube-proxy", "first")
    run_pod(api, "broken", "first", ready=False)
    run_pod(api, "flapping", "first", recovered_at="2025-12-31T23:59:58Z")
    call(api, request.param)
    run_pod(api, "flapping", "first", ready=False)
    return api


def test_undisturbed_pods_cost_no_time_and_those_that_were_broken_do_not_count(api: FakeApi) -> None:
    call(api, "uncordoned")
    assert (api.clock.time, is_cordoned(api)) == (0, False)
    assert ANNOTATION not in api.objects[f"{NODES}/w1"]["metadata"]["annotations"]


def test_a_pod_that_does_not_recover_keeps_the_node_cordoned_also_in_the_next_run(api: FakeApi) -> None:
    run_pod(api, "kube-proxy", "second", ready=False)
    for _run in range(2):
        with pytest.raises(RefusedError) as refused:
            call(api, "uncordoned")
        assert refused.value.found == "kube-system/kube-proxy is not Ready (CrashLoopBackOff)"
        assert "kubectl -n kube-system describe pod kube-proxy-x" in refused.value.next_step
        assert is_cordoned(api)
        call(api, "drained")


def test_removing_the_annotation_is_the_way_out(api: FakeApi) -> None:
    run_pod(api, "kube-proxy", "second", ready=False)
    del api.objects[f"{NODES}/w1"]["metadata"]["annotations"][ANNOTATION]
    call(api, "uncordoned")
    assert not is_cordoned(api)


def test_a_record_is_stale_once_an_operator_has_uncordoned_the_node(api: FakeApi) -> None:
    run_pod(api, "kube-proxy", "second", ready=False)
    api.objects[f"{NODES}/w1"]["spec"] = {}
    call(api, "drained")
    call(api, "uncordoned")
    assert not is_cordoned(api)


def test_the_status_from_before_a_reboot_is_not_trusted(api: FakeApi) -> None:
    api.clock.after(20, lambda: run_pod(api, "kube-proxy", "second"))
    call(api, "uncordoned", rebooted=True)
    assert (api.clock.time, is_cordoned(api)) == (20 + STABLE_SECONDS, False)


def test_a_pod_that_is_ready_between_crashes_has_not_recovered(api: FakeApi) -> None:
    run_pod(api, "kube-proxy", "second")
    api.clock.on_sleep = lambda: run_pod(api, "kube-proxy", f"crash-{api.clock.time // 5}")
    with pytest.raises(RefusedError, match="has not stayed Ready"):
        call(api, "uncordoned")


def test_a_missing_pod_is_awaited_only_while_its_daemon_set_lacks_one(api: FakeApi) -> None:
    del api.objects[f"{PODS}/kube-proxy-x"]
    status = api.objects[f"{DAEMON_SETS}/kube-proxy"]["status"]
    status["currentNumberScheduled"] = 1
    with pytest.raises(RefusedError, match="describe daemonset kube-proxy"):
        call(api, "uncordoned")
    status["desiredNumberScheduled"] = 1
    call(api, "uncordoned")
    assert not is_cordoned(api)


def test_the_only_node_that_takes_pods_is_uncordoned_for_the_wait(api: FakeApi) -> None:
    api.objects[f"{NODES}/w2"]["spec"]["taints"] = [{"key": "control-plane", "effect": "NoSchedule"}]
    run_pod(api, "kube-proxy", "second", ready=False)
    with pytest.raises(RefusedError):
        call(api, "uncordoned")
    assert is_cordoned(api)
    api.clock.on_sleep = lambda: run_pod(api, "kube-proxy", "second", ready=not is_cordoned(api))
    call(api, "uncordoned")
    assert not is_cordoned(api)
