# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""pod_network_node and pod_network_removal against an in-memory cluster, with a fake clock."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.node_switch import NodeSwitch
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.removal import remove_network
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import (
    AGENT_TAINT,
    CILIUM_CONFIG,
    DAEMONS,
    SERVED_LABEL,
)
from ansible_collections.quorum.kubeadm.plugins.modules import pod_network_node, pod_network_removal
from tests.unit.doubles.api import Answer, ApiRequest, FakeApi

Object = dict[str, Any]
POOL = "10.245.0.0/16"
OWNER = [{"kind": "DaemonSet", "name": "log", "uid": "d", "apiVersion": "apps/v1", "controller": True}]
NODE = "/api/v1/nodes/w1"
RESOURCES = [{"kind": kind, "name": f"{kind.lower()}s", "namespaced": False} for kind in ("Namespace", "ClusterRole")]


def daemon_set(provider: str) -> str:
    namespace, name = DAEMONS[provider]
    return f"/apis/apps/v1/namespaces/{namespace}/daemonsets/{name}"


class TwoNetworks(FakeApi):
    """Node w1 in a cluster with both networks. New pods use the one that the label named at the last agent start."""

    def __init__(self, *, switched: bool = False, second: bool = True) -> None:
        super().__init__({"/api/v1": {"resources": RESOURCES}})
        self.on(
            "GET /apis/cilium.io/*",
            {"resources": [{"kind": "CiliumNodeConfig", "name": "configs", "namespaced": True}]},
        )
        labels = {SERVED_LABEL: "true"} if switched else {}
        self.objects[NODE] = {"metadata": {"name": "w1", "resourceVersion": "1", "labels": labels}}
        self.serves = "cilium" if switched else "flannel"
        self.config = {"ipam": "cluster-pool", "cluster-pool-ipv4-cidr": POOL, "custom-cni-conf": str(second).lower()}
        self.objects[CILIUM_CONFIG] = {"data": self.config}
        self.count = 0
        for provider in ("flannel", "cilium"):
            self.objects[daemon_set(provider)] = {
                "metadata": {},
                "spec": {"selector": {"matchLabels": {"app": provider}}},
            }
            self.start(provider, DAEMONS[provider][0], host=True)
        self.on("DELETE *", {}).on("DELETE */pods/*", self._replace_pod)
        self.start("log", "logs")

    def start(self, app: str, space: str, *, host: bool = False) -> None:
        self.count += 1
        address = "10.0.0.41" if host else f"10.24{5 if self.serves == 'cilium' else 4}.1.{self.count}"
        meta = {"namespace": space, "name": f"{app}-{self.count}", "uid": str(self.count), "labels": {"app": app}}
        status = {"phase": "Running", "podIP": address, "conditions": [{"type": "Ready", "status": "True"}]}
        spec = {"nodeName": "w1", "hostNetwork": host}
        pod = {"metadata": {**meta, "ownerReferences": OWNER}, "spec": spec, "status": status}
        self.add(f"/api/v1/namespaces/{space}/pods", pod)

    @property
    def labels(self) -> Any:
        return self.objects[NODE]["metadata"]["labels"]

    @property
    def pods(self) -> dict[str, Object]:
        """By path, the newest last."""
        return {path: obj for path, obj in self.objects.items() if "/pods/" in path}

    @property
    def deleted(self) -> list[str]:
        return [request.path for request in self.sent("DELETE *")]

    def _replace_pod(self, request: ApiRequest) -> Answer:
        pod, answer = self.objects[request.path], self.serve(request)
        if request.path not in self.objects:
            app, space = pod["metadata"]["labels"]["app"], pod["metadata"]["namespace"]
            if app == "cilium":
                self.serves = "cilium" if self.labels else "flannel"
            self.start(app, space, host=pod["spec"]["hostNetwork"])
        return answer

    def switch(self, target: str) -> NodeSwitch:
        return NodeSwitch(self, "w1", target, POOL, 60.0, self.clock.now, self.clock.sleep)

    def address(self) -> str:
        (pod,) = self.list("/api/v1/pods", {"labelSelector": "app=log"})
        return str(pod["status"]["podIP"])


def test_the_agent_learns_of_the_label_and_the_pods_get_new_addresses() -> None:
    cluster = TwoNetworks()
    switch = cluster.switch("cilium")
    switch.switch_agents()
    assert (cluster.labels, cluster.address()[:7]) == ({SERVED_LABEL: "true"}, "10.244.")
    switch.move_pods()
    assert cluster.address().startswith("10.245.")
    assert switch.steps == [f"label w1: {SERVED_LABEL}=true", "restart cilium on w1", "delete logs/log-3"]
    again = cluster.switch("cilium")
    again.move_pods()
    assert again.steps == []


def test_on_the_way_back_flannel_starts_again_as_well() -> None:
    cluster = TwoNetworks(switched=True)
    switch = cluster.switch("flannel")
    switch.switch_agents()
    switch.move_pods()
    assert (cluster.labels, cluster.address()[:7]) == ({}, "10.244.")
    assert switch.steps[1:3] == ["restart cilium on w1", "restart flannel on w1"]


class BrokenAgent(TwoNetworks):
    """Cilium's agent does not become ready once `fails` is set."""

    fails = False

    def start(self, app: str, space: str, *, host: bool = False) -> None:
        super().start(app, space, host=host)
        if app == "cilium" and self.fails:
            list(self.pods.values())[-1]["status"]["conditions"] = []


@pytest.mark.parametrize(("was_ready", "waited"), [(True, 60), (False, 0)])
def test_a_rollback_needs_no_working_agent(was_ready: bool, waited: int) -> None:
    cluster = BrokenAgent(switched=True)
    cluster.fails = True
    if not was_ready:
        cluster.delete(next(path for path in cluster.pods if "cilium" in path))
    switch = cluster.switch("flannel")
    switch.switch_agents()
    assert cluster.clock.time == waited
    switch.move_pods()
    assert cluster.address().startswith("10.244.")
    with pytest.raises(CommandError, match="cilium's new pod is not ready"):
        cluster.switch("cilium").switch_agents()


def test_a_rollback_waits_for_the_old_agent_to_stop() -> None:
    """It would rename flannel's CNI configuration again."""
    cluster = TwoNetworks(switched=True)
    cluster.on("DELETE */pods/*", {})
    with pytest.raises(CommandError, match="cilium's old pod has not stopped"):
        cluster.switch("flannel").switch_agents()


def test_removing_cilium_removes_its_taint_and_no_other() -> None:
    cluster = TwoNetworks()
    node = cluster.objects[NODE]
    node["spec"] = {"taints": [{"key": AGENT_TAINT, "effect": "NoSchedule"}]}

    def another_client_taints_first(request: ApiRequest) -> None:
        if "taints" in str(request.body) and node["metadata"]["resourceVersion"] == "1":
            node["metadata"]["resourceVersion"] = "2"
            node["spec"]["taints"].append({"key": "gpu", "effect": "NoSchedule"})

    cluster.on(f"PATCH {NODE}", another_client_taints_first)
    assert remove_network(cluster, "cilium", [])[-1] == f"remove the taint {AGENT_TAINT} from w1"
    assert cluster.objects[NODE]["spec"]["taints"] == [{"key": "gpu", "effect": "NoSchedule"}]


def test_pods_that_nothing_would_start_again_are_left_to_the_user() -> None:
    cluster = TwoNetworks()
    for pod in cluster.pods.values():
        pod["metadata"]["ownerReferences"] = []
    with pytest.raises(RefusedError, match=r"logs/log-3 uses the previous.*a pod without a controller"):
        cluster.switch("cilium").move_pods()


def test_an_agent_that_does_not_take_over_is_not_waited_for_for_ever() -> None:
    cluster = TwoNetworks()
    with pytest.raises(CommandError, match=r"does not use cilium after 60 s. It stays cordoned.*log-"):
        cluster.switch("cilium").move_pods()
    assert cluster.clock.time == 60


def test_a_dry_run_waits_for_nothing() -> None:
    cluster = TwoNetworks()
    cluster.dry_run = True
    switch = cluster.switch("cilium")
    switch.switch_agents()
    switch.move_pods()
    assert cluster.clock.time == 0
    assert switch.steps[-1] == "delete logs/log-3"


def named(kind: str, name: str) -> Object:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}}


FLANNEL = [named("Namespace", "kube-flannel"), named("Gone", "x"), named("ClusterRole", "flannel")]


def test_a_network_goes_when_no_pod_uses_it_and_its_namespace_last() -> None:
    cluster = TwoNetworks(switched=True, second=False)
    steps = remove_network(cluster, "flannel", FLANNEL)
    assert cluster.deleted[1:] == ["/api/v1/clusterroles/flannel", "/api/v1/namespaces/kube-flannel"]
    assert steps[0] == "delete CiliumNodeConfig kube-system/cilium-default"
    assert cluster.labels == {}


@pytest.mark.parametrize(
    ("provider", "switched", "second", "found"),
    [
        ("flannel", False, False, "1 pods on w1"),
        ("flannel", True, True, "Cilium does not serve all nodes yet"),
        ("cilium", True, True, "1 pods on w1"),
    ],
)
def test_a_network_that_is_used_stays(provider: str, switched: bool, second: bool, found: str) -> None:
    cluster = TwoNetworks(switched=switched, second=second)
    with pytest.raises(RefusedError, match=f"Nothing was removed. Found: {found}"):
        remove_network(cluster, provider, FLANNEL)
    assert cluster.deleted == []


def test_the_addresses_in_a_restored_snapshot_keep_no_network_but_a_missing_cilium_does() -> None:
    assert remove_network(TwoNetworks(second=False), "flannel", FLANNEL, restored=True)
    with pytest.raises(RefusedError, match="Cilium does not serve all nodes yet"):
        remove_network(TwoNetworks(second=True), "flannel", FLANNEL, restored=True)


def test_the_only_network_is_never_removed() -> None:
    cluster = TwoNetworks(second=False)
    del cluster.objects[daemon_set("flannel")]
    with pytest.raises(RefusedError, match="no other pod network"):
        remove_network(cluster, "cilium", [])


def test_the_modules_pass_on_what_they_are_given(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = TwoNetworks()
    for module in (pod_network_node, pod_network_removal):
        monkeypatch.setattr(module, "open_api", lambda _params, dry_run: cluster)
    given = {"node": "w1", "provider": "cilium", "pool": POOL, "seconds": 1.0}
    assert pod_network_node.call({**given, "state": "switched"}, check_mode=False)["changed"]
    assert pod_network_node.call({**given, "state": "moved"}, check_mode=False)["steps"] == ["delete logs/log-3"]
    cluster.config["custom-cni-conf"] = "false"
    assert pod_network_removal.call(
        {"provider": "flannel", "objects": FLANNEL, "timeout": 30, "restored": False}, check_mode=False
    )["changed"]
