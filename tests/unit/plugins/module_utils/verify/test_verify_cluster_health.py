# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The diagnosis through the API: leaders, node conditions, system pods, admission, aggregated APIs and DNS."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import FIELD_MANAGER
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import causes
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import cluster_health as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import ExpectedCluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.control_plane import check_aggregated_apis
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.dns import check_forwarding
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.network_policies import (
    DAEMON_SETS,
    POLICIES,
    check_policies,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.repairs import AGENTS
from tests.unit.doubles.api import START, FakeApi, reply

Objects = dict[str, Any]
EXPECTED = ExpectedCluster("1.36.3", ("cp1",), ("w1",))
SYSTEM = "/api/v1/namespaces/kube-system/pods"
CRASHING = {"state": {"waiting": {"reason": "CrashLoopBackOff"}}}


def ago(seconds: int) -> str:
    return format_time(START - timedelta(seconds=seconds))


def node(name: str, spec: Objects | None = None, message: str = "", **conditions: str) -> Objects:
    listed = [
        {"type": kind, "status": value, "message": message} for kind, value in {"Ready": "True", **conditions}.items()
    ]
    return {f"/api/v1/nodes/{name}": {"metadata": {"name": name}, "spec": spec or {}, "status": {"conditions": listed}}}


def lease(component: str, age: int) -> Objects:
    spec = {"holderIdentity": "cp1_1234", "leaseDurationSeconds": 15, "renewTime": ago(age)}
    return {f"{subject.LEADER_LEASES}/{component}": {"metadata": {"name": component}, "spec": spec}}


def pod(name: str, labels: Mapping[str, str], *command: str, ready: bool = False, **container: Any) -> Objects:
    status = {
        "conditions": [{"type": "Ready", "status": str(ready)}],
        "containerStatuses": [{"name": name, "ready": ready, **container}],
    }
    spec = {"nodeName": "w1", "containers": [{"name": name, "command": command}]}
    metadata = {"name": name, "namespace": "kube-system", "labels": labels}
    return {f"{SYSTEM}/{name}": {"metadata": metadata, "spec": spec, "status": status}}


def restarted(count: int, age: int, reason: str = "Error") -> Objects:
    last = {"terminated": {"exitCode": 1, "reason": reason, "finishedAt": ago(age)}}
    return pod("kube-scheduler", {"tier": "control-plane"}, restartCount=count, lastState=last)


def api_service(status: str, reason: str) -> Objects:
    conditions = [{"type": "Available", "status": status, "reason": reason, "message": "details"}]
    spec = {"service": {"namespace": "default", "name": "gone"}}
    service = {"metadata": {"name": "v1.gone.test"}, "spec": spec, "status": {"conditions": conditions}}
    return {f"{subject.API_SERVICES}/v1.gone.test": service}


def terminating(age: int) -> Objects:
    status = {"phase": "Terminating", "conditions": [{"status": "True", "message": "finalizers remain"}]}
    return {"/api/v1/namespaces/old": {"metadata": {"name": "old", "deletionTimestamp": ago(age)}, "status": status}}


def webhook(resource: str, **more: Any) -> Objects:
    rule = {"apiGroups": ["*"], "operations": ["CREATE"], "resources": [resource]}
    hook = {
        "name": "policy.test",
        "clientConfig": {"service": {"namespace": "a", "name": "b"}},
        "rules": [rule],
        **more,
    }
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/policy"
    return {path: {"metadata": {"name": "policy"}, "webhooks": [hook]}}


HEALTHY = {
    **node("cp1", {"taints": [{"key": "node-role.kubernetes.io/control-plane"}]}),
    **node("w1", DiskPressure="False"),
    **lease("kube-scheduler", 2),
    **lease("kube-controller-manager", 2),
    **pod("coredns-1", {"k8s-app": "kube-dns"}, ready=True),
    subject.COREDNS: {"metadata": {"name": "coredns"}, "spec": {"replicas": 2}},
    "/api/v1/namespaces/default": {"metadata": {"name": "default"}, "status": {"phase": "Active"}},
}
BROKEN_PROXY = {
    "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy": {"status": {"numberReady": 1}},
    **pod("kube-proxy-1", {"k8s-app": "kube-proxy"}, state=CRASHING["state"]),
}
WEBHOOK_SERVICE = {"/api/v1/namespaces/a/services/b": {"metadata": {"name": "b"}, "spec": {}}}
BROKEN_DNS = pod("coredns-1", {"k8s-app": "kube-dns"}, state=CRASHING["state"])


def problems(change: Objects, expected: ExpectedCluster = EXPECTED, log: str = "Error: no") -> list[tuple[str, ...]]:
    api = FakeApi({**HEALTHY, **change}).read_only().on("GET */log", Response(200, "OK", log.encode(), {}))
    return [
        (row.check, row.status, f"{row.found} {' '.join(row.evidence)} -> {row.next_step}")
        for row in subject.check_cluster_health(api, expected)
        if row.status != "ok"
    ]


@pytest.mark.parametrize(
    ("change", "check", "status", "words"),
    [
        (lease("kube-scheduler", 60), "scheduling", "fail", "no leader for 60 s, so new pods stay Pending"),
        (lease("kube-controller-manager", 60), "controllers", "fail", "component=kube-controller-manager"),
        (restarted(9, 120), "restarts", "warn", "kube-scheduler has restarted 9 times, last 2 min ago"),
        (node("w1", DiskPressure="True"), "node conditions", "fail", "find what fills it"),
        (node("w1", MemoryPressure="True"), "node conditions", "fail", "--sort=-rss"),
        (node("w1", PIDPressure="True"), "node conditions", "fail", "--sort=-nlwp"),
        (node("w1", NetworkUnavailable="True"), "node conditions", "fail", "reboot -i INVENTORY -e nodes=w1"),
        (node("w1", KernelDeadlock="True"), "node conditions", "warn", "journalctl -k"),
        (node("w1", {"unschedulable": True}), "capacity", "fail", "kubectl uncordon w1"),
        (api_service("False", "ServiceNotFound"), "aggregated apis", "fail", "details -> Its Service is gone"),
        (
            api_service("False", "MissingEndpoints"),
            "aggregated apis",
            "fail",
            "Repair the pods of the Service default/",
        ),
        (terminating(700), "namespaces", "warn", "finalizers remain"),
        (webhook("pods"), "admission", "fail", "a/b does not exist, so it rejects pods"),
        ({**webhook("pods"), **WEBHOOK_SERVICE}, "admission", "fail", "a/b has no ready endpoint"),
        (webhook("deployments"), "admission", "fail", "kubectl patch validatingwebhookconfiguration policy"),
        (BROKEN_PROXY, "system pods", "fail", "kube-proxy: CrashLoopBackOff Error: no -> Restart it: kubectl"),
        (BROKEN_DNS, "coredns", "fail", "0 of 1 pods are ready: CrashLoopBackOff Error: no -> Restart it"),
        (pod("coredns-2", {"k8s-app": "kube-dns"}), "coredns", "warn", "1 of 2 pods are ready"),
    ],
)
def test_a_problem_of_the_cluster(change: Objects, check: str, status: str, words: str) -> None:
    ((found_check, found_status, text),) = problems(change)
    assert (found_check, found_status) == (check, status)
    assert words in text


@pytest.mark.parametrize(
    "change",
    [
        {},
        lease("kube-scheduler", 40),
        {
            **lease("kube-scheduler", 9999),
            **pod("s", {"tier": "control-plane"}, "kube-scheduler", "--leader-elect=false"),
        },
        restarted(2, 60),
        restarted(9, 7200),
        restarted(9, 60, "Unknown"),
        node("w1", EtcdIsVoter="True"),
        {**node("w1", {"unschedulable": True}), **node("w2")},
        node("outside", DiskPressure="True"),
        api_service("True", "Passed"),
        terminating(30),
        webhook("certificates"),
        {
            **webhook("pods"),
            "/api/v1/namespaces/a/services/b": {"spec": {"type": "ExternalName", "externalName": "a.test"}},
        },
        webhook("pods", failurePolicy="Ignore"),
        webhook("pods", namespaceSelector={"matchLabels": {"mesh": "on"}}),
        webhook("pods", objectSelector={"matchLabels": {"mesh": "on"}}),
        pod("shop", {"app": "shop"}, state=CRASHING["state"]),
        {**BROKEN_PROXY, **node("w1", Ready="Unknown")},
        {**BROKEN_PROXY, **pod("kube-proxy-2", {"k8s-app": "kube-proxy"}, ready=True)},
    ],
)
def test_no_false_alarm(change: Objects) -> None:
    assert problems(change) == []


def test_coredns_may_wait_for_the_users_own_pod_network() -> None:
    change = {**BROKEN_DNS, **node("w1", message="NetworkPluginNotReady", Ready="False")}
    assert problems(change, replace(EXPECTED, pod_network=False)) == []
    assert [check for check, *_rest in problems(change)] == ["coredns"]


def test_a_rejected_corefile_is_not_repaired_by_a_restart() -> None:
    ((_check, _status, text),) = problems(BROKEN_DNS, log="/etc/coredns/Corefile:3 - Error during parsing")
    assert "-> Correct its configuration with kubectl -n kube-system edit configmap coredns" in text


@pytest.mark.parametrize(("code", "status"), [(403, "warn"), (500, "fail")])
def test_an_incomplete_diagnosis_is_reported(code: int, status: str) -> None:
    api = FakeApi(HEALTHY).on("GET */apiservices", reply(code))
    row = subject.check_cluster_health(api, EXPECTED)[-1]
    assert (row.check, row.status) == ("api", status)


@pytest.mark.parametrize(
    ("error", "upstreams"),
    [
        ("example.test. A: read udp 10.244.0.2:4000->192.0.2.53:53: i/o timeout", ["192.0.2.53:53"]),
        ("1.2. HINFO: read udp [fd00::2]:4000->[fd00::53]:53: read: connection refused", ["[fd00::53]:53"]),
        ("example.test. A: dial tcp 192.0.2.53:53: connect: no route to host", ["192.0.2.53:53"]),
        ("1.2. HINFO: read udp 10.244.0.2:4000->192.0.2.53:53: i/o timeout", []),
        ("example.test. A: dns: overflow unpacking uint16", []),
    ],
)
def test_forwarding_errors_name_the_upstream_server(error: str, upstreams: list[str]) -> None:
    rows = check_forwarding(f"[INFO] ready\n[ERROR] plugin/errors: 2 {error}\n")
    assert [(row.subject, row.status) for row in rows] == [(upstream, "warn") for upstream in upstreams]


def daemon_sets(*agents: str) -> Objects:
    running = {"spec": {"template": {"spec": {"containers": [{"image": "agent"}]}}}, "status": {"numberReady": 2}}
    return {f"/apis/apps/v1/namespaces/{AGENTS[agent][0]}/daemonsets/{agent}": running for agent in agents}


DNS_SERVICE = {subject.DNS_SERVICE: {"metadata": {"name": "kube-dns"}}}
COMPLETE = {**daemon_sets("kube-proxy", "flannel"), **DNS_SERVICE}


@pytest.mark.parametrize(
    ("objects", "symptom", "words"),
    [
        ({**daemon_sets("flannel"), **DNS_SERVICE}, "service", "phase addon kube-proxy"),
        ({**daemon_sets("kube-proxy"), **DNS_SERVICE}, "probe pods", "quorum.kubeadm.site"),
        (daemon_sets("kube-proxy", "flannel"), "dns", "phase addon coredns"),
        ({**COMPLETE, **node("w1", message="NetworkPluginNotReady", Ready="False")}, "probe pods", "app=flannel"),
        ({**daemon_sets("cilium"), **DNS_SERVICE}, "service", "the symptom's own step"),
        (COMPLETE, "dns", "the symptom's own step"),
    ],
)
def test_a_missing_system_object_is_reported_only_with_its_symptom(objects: Objects, symptom: str, words: str) -> None:
    rows = [row.result() for row in subject.check_cluster_health(FakeApi({**HEALTHY, **objects}), EXPECTED)]
    assert causes.problems(causes.causes_first(rows)) == []
    rows.append(Row(symptom, "w1", "fail", "timeout", "the symptom's own step").result())
    (cause,) = causes.problems(causes.causes_first(rows))
    assert words in cause["next_step"]


def test_the_log_of_a_failing_init_container_is_read() -> None:
    ((path, agent),) = pod("kube-proxy-1", {"k8s-app": "kube-proxy"}, state={"waiting": {}}).items()
    done, crashing = {"name": "done", "ready": True}, {"name": "install", "ready": False, **CRASHING}
    agent["status"]["initContainerStatuses"] = [done, crashing, {"name": "later", "ready": False}]
    daemon_set = {"/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy": {"status": {"numberReady": 1}}}
    log = Response(200, "OK", b"Fatal glibc error: CPU does not support x86-64-v2", {})
    api = FakeApi({**HEALTHY, **daemon_set, path: agent}).on("GET */log", log)
    (row,) = [row for row in subject.check_cluster_health(api, EXPECTED) if row.subject == "w1" and row.evidence]
    assert "newer CPU type" in row.next_step
    assert [request.query["container"] for request in api.requests if request.path.endswith("/log")] == ["install"]


@pytest.mark.parametrize(("manager", "may_delete"), [("helm", True), (FIELD_MANAGER, False)])
def test_an_api_service_is_deleted_only_with_an_undo_and_never_from_an_addon(manager: str, may_delete: bool) -> None:
    api = {
        "metadata": {"name": "v1.a", "managedFields": [{"manager": manager}]},
        "spec": {"service": {"namespace": "a", "name": "b"}},
        "status": {"conditions": [{"type": "Available", "status": "False", "reason": "ServiceNotFound"}]},
    }
    (row,) = check_aggregated_apis([api])
    assert ("kubectl delete" in row.next_step, "kubectl create -f" in row.next_step) == (may_delete, may_delete)


@pytest.mark.parametrize(
    ("manager", "image", "warns"),
    [("helm", "nginx", True), (FIELD_MANAGER, "nginx", False), ("helm", "mirror/kube-network-policies:1", False)],
)
def test_policies_that_flannel_ignores(manager: str, image: str, warns: bool) -> None:
    policy = {"metadata": {"namespace": "shop", "name": "deny", "managedFields": [{"manager": manager}]}}
    agent = {
        "metadata": {"name": "a"},
        "status": {"numberReady": 1},
        "spec": {"template": {"spec": {"containers": [{"image": image}]}}},
    }
    api = FakeApi({f"{POLICIES}/deny": policy, f"{DAEMON_SETS}/a": agent})
    assert [row.status for row in check_policies(api, ["flannel"])] == ["warn"] * warns
    assert not list(check_policies(api, ["cilium"]))


@pytest.mark.parametrize(("mode", "runs", "warns"), [("ipvs", True, 1), ("ipvs", False, 0), ("nftables", True, 0)])
def test_only_a_running_kube_proxy_in_ipvs_mode_gets_a_warning(mode: str, runs: bool, warns: int) -> None:
    config = {"/api/v1/namespaces/kube-system/configmaps/kube-proxy": {"data": {"config.conf": f"mode: {mode}\n"}}}
    found = problems({**config, **(BROKEN_PROXY if runs else {})})
    assert [status for _check, status, text in found if "IPVS" in text] == ["warn"] * warns


def test_the_caller_gets_the_daemon_sets_that_were_read() -> None:
    flannel = {"metadata": {"name": "flannel"}, "status": {"numberReady": 2}}
    api = FakeApi({**HEALTHY, "/apis/apps/v1/namespaces/kube-flannel/daemonsets/flannel": flannel})
    daemon_sets: dict[str, Any] = {}
    subject.check_cluster_health(api, EXPECTED, daemon_sets=daemon_sets)
    assert daemon_sets["flannel"]["status"] == flannel["status"]
