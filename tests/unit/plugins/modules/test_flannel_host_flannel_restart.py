# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The switch of flannel's backend: its plan, the restart through the API, and a node's steps."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import backend_restart as restart
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_host import SUBNET_FILE, BackendHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_plan import plan_switch
from tests.unit.doubles.api import FakeApi
from tests.unit.doubles.clock import FakeClock

Object = dict[str, Any]
READY = {"conditions": [{"type": "Ready", "status": "True"}]}


@pytest.mark.parametrize(
    ("target", "stored", "device", "has_record", "expected"),
    [
        ("wireguard", "vxlan", "flannel.1", False, "switches from vxlan to wireguard"),
        ("vxlan", "wireguard", "flannel-wg", False, "switches from wireguard to vxlan"),
        ("vxlan", "vxlan", "flannel.1", True, "finishes its switch to vxlan"),
        ("wireguard", "wireguard", "flannel-v6.1", False, "finishes its switch to wireguard"),
        ("wireguard", "wireguard", "flannel-wg", False, None),
        ("host-gw", "host-gw", "flannel.1", False, None),
    ],
)
def test_plan(target: str, stored: str, device: str, has_record: bool, expected: str | None) -> None:
    switch = plan_switch(target, [stored], ["eth0", device], nodes=2, has_record=has_record)
    assert (switch is None) if expected is None else (switch and expected in switch.lines()[0])


def flannel_pod(node: str, uid: str) -> Object:
    metadata = {"name": f"flannel-{uid}", "uid": uid, "labels": {"app": "flannel"}}
    return {"metadata": metadata, "spec": {"nodeName": node}, "status": READY}


def node(name: str, backend: str) -> Object:
    return {"metadata": {"name": name, "annotations": {restart.BACKEND: backend}}, "status": READY}


def cluster(backend: str) -> FakeApi:
    api = FakeApi().add(restart.NODES, node("cp1", backend), node("w1", backend))
    return api.add(restart.PODS, flannel_pod("cp1", "1"), flannel_pod("w1", "2"))


def test_a_node_that_would_be_left_behind_is_refused() -> None:
    api = cluster("vxlan").read_only()
    restart.check_restart(api, ["cp1", "w1", "not-joined"])
    with pytest.raises(RefusedError, match="not in the inventory"):
        restart.check_restart(api, ["cp1"])
    api.objects[f"{restart.NODES}/w1"]["status"] = {}
    with pytest.raises(RefusedError, match="not Ready"):
        restart.check_restart(api, ["cp1", "w1"])


def with_webhook(api: FakeApi, **fields: Any) -> FakeApi:
    rule = {"apiGroups": [""], "operations": ["CREATE"], "resources": ["pods"]}
    hook = {"name": "pods.example.com", "clientConfig": {"service": {"namespace": "a", "name": "b"}}, "rules": [rule]}
    api.on("GET */validatingwebhookconfigurations", [{"metadata": {"name": "policy"}, "webhooks": [hook | fields]}])
    api.on("GET */mutatingwebhookconfigurations", [])
    return api.on("GET /api/v1/namespaces", [{"metadata": {"name": "kube-flannel", "labels": {"system": "true"}}}])


def test_a_webhook_matters_only_if_it_needs_the_tunnel_that_it_would_keep_down() -> None:
    restart.check_restart(with_webhook(cluster("vxlan")), ["cp1", "w1"])
    exempting = {"matchExpressions": [{"key": "system", "operator": "DoesNotExist"}]}
    restart.check_restart(with_webhook(cluster("wireguard"), namespaceSelector=exempting), ["cp1", "w1"])
    with pytest.raises(RefusedError, match="kubectl patch validatingwebhookconfiguration policy"):
        restart.check_restart(with_webhook(cluster("wireguard")), ["cp1", "w1"])


@pytest.mark.parametrize(
    ("backend", "uid", "passes"), [("wireguard", "4", True), ("vxlan", "4", False), ("wireguard", "2", False)]
)
def test_the_restart_waits_for_a_new_pod_and_the_new_backend(backend: str, uid: str, passes: bool) -> None:
    api = cluster("vxlan").on("GET /api/v1/nodes", [node("cp1", "wireguard"), node("w1", backend)])
    api.on("GET */pods", None, [flannel_pod("cp1", "3"), flannel_pod("w1", uid)])
    clock = Clock(api.clock.now, api.clock.sleep)
    if passes:
        restart.restart_all(api, "wireguard", 60, clock)
    else:
        with pytest.raises(CommandError, match="w1"):
            restart.restart_all(api, "wireguard", 60, clock)
    assert len(api.sent("DELETE */pods/*")) == 2


class Node(Host):
    """Has both devices. The pod at veth2 has a network namespace that `ip netns` does not list."""

    def __init__(self, root: Path, written: int = 1420) -> None:
        super().__init__(str(root))
        ports = [{"ifname": f"veth{n}", "master": "cni0", "link_netnsid": n, "link_index": 2} for n in (1, 2)]
        own: list[Object] = [{"ifname": "cni0"}, {"ifname": "flannel.1"}, {"ifname": "flannel-wg", "mtu": 1420}, *ports]
        pod: list[Object] = [{"ifname": "eth0", "ifindex": 2}, {"ifname": "net1", "ifindex": 3}]
        self.links = {"": [{"mtu": 1450, **one} for one in own], "cni-1": [{"mtu": 1450, **one} for one in pod]}
        self.failures = 0
        Path(self.real(SUBNET_FILE)).parent.mkdir(parents=True)
        Path(self.real(SUBNET_FILE)).write_text(f"FLANNEL_MTU={written}\n")

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        links = self.links[argv[argv.index("-netns") + 1] if "-netns" in argv else ""]
        if "-json" in argv:
            return Result(0, json.dumps([{"name": "cni-1", "id": 1}] if "list" in argv else links), "")
        if self.failures:
            self.failures -= 1
            return Result(1, "", "Cannot find device")
        link = next(one for one in links if one["ifname"] in argv)
        if "delete" in argv:
            links.remove(link)
        else:
            link["mtu"] = int(argv[-1])
        return Result(0, "", "")

    def mtus(self) -> dict[str, int]:
        return {link["ifname"]: link["mtu"] for links in self.links.values() for link in links}


def switch(host: Node, *, check_mode: bool = False) -> BackendHost:
    clock = FakeClock()
    steps = BackendHost(host, "wireguard", check_mode, Clock(clock.now, clock.sleep))
    steps.begin()
    steps.adjust_mtu(60)
    steps.finish()
    return steps


@pytest.mark.parametrize("failures", [0, 1])
def test_a_node_changes_both_ends_of_a_pod_and_deletes_the_old_device(tmp_path: Path, failures: int) -> None:
    host = Node(tmp_path)
    host.failures = failures
    (warning,) = switch(host).warnings
    assert "veth2" in warning
    assert host.mtus() == {"cni0": 1420, "flannel-wg": 1420, "veth1": 1420, "eth0": 1420, "veth2": 1450, "net1": 1450}
    assert not read_unfinished(host)
    assert not [step for step in switch(host).steps if step.startswith("ip ")]


def test_check_mode_changes_nothing(tmp_path: Path) -> None:
    host = Node(tmp_path)
    before = host.mtus()
    assert "ip link delete flannel.1" in switch(host, check_mode=True).steps
    assert (host.mtus(), read_unfinished(host)) == (before, {})


@pytest.mark.parametrize(("written", "failures"), [(1450, 0), (1420, 100)])
def test_a_failure_keeps_the_old_device_and_the_record(tmp_path: Path, written: int, failures: int) -> None:
    host = Node(tmp_path, written)
    host.failures = failures
    with pytest.raises(CommandError):
        switch(host)
    assert "flannel.1" in host.mtus()
    assert "flannel-backend" in read_unfinished(host)
