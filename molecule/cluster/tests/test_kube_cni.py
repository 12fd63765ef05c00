"""flannel runs on every node, and pods get addresses from the pod network that other nodes can reach."""

from __future__ import annotations

import json

import pytest
from testinfra.host import Host

from tests.consistency.repo import defaults
from tests.e2e.observer import Observer

testinfra_hosts = ["ssh://cp1", "ssh://w1"]
POD_NETWORK = ".".join(defaults("kube")["kube_pod_cidr"].split(".")[:2]) + "."


@pytest.fixture(scope="module")
def dns_addresses(api: Observer) -> list[str]:
    """The CoreDNS pod IPs. The pods start only when the pod network is ready, some time after it was applied."""
    api.wait_for_deployment("kube-system", "coredns")
    pods = api.core.list_namespaced_pod("kube-system", label_selector="k8s-app=kube-dns").items
    assert pods
    return [pod.status.pod_ip for pod in pods]


def test_flannel_runs_on_every_node(api: Observer) -> None:
    everything = api.apps.list_daemon_set_for_all_namespaces().items
    (found,) = [item.metadata for item in everything if "flannel" in item.metadata.name]
    # A flannel pod that starts before its node has a pod CIDR restarts with back-off.
    api.wait_for_daemon_set(found.namespace, found.name)
    status = api.apps.read_namespaced_daemon_set(found.name, found.namespace).status
    assert status.number_ready == status.desired_number_scheduled == 3


def test_flannel_connects_to_the_vip(host: Host, api: Observer) -> None:
    """The Service IP would make flannel depend on kube-proxy, which starts at the same time on a new node."""
    vip = api.server.removeprefix("https://")
    connections = [line for line in host.check_output("ss -Htnp state established").splitlines() if "flanneld" in line]
    assert [line for line in connections if f" {vip} " in f"{line} "], connections


def test_the_node_has_a_cni_configuration_and_a_pod_subnet(host: Host) -> None:
    (name,) = [path for path in host.check_output("ls /etc/cni/net.d").split() if path.endswith(".conflist")]
    plugins = json.loads(host.file(f"/etc/cni/net.d/{name}").content_string)["plugins"]
    assert [plugin["type"] for plugin in plugins] == ["flannel", "portmap"]
    assert f"FLANNEL_SUBNET={POD_NETWORK}" in host.file("/run/flannel/subnet.env").content_string
    assert host.interface("flannel.1").exists, "the vxlan device"


def test_pod_addresses_are_in_the_pod_network(dns_addresses: list[str]) -> None:
    assert all(address.startswith(POD_NETWORK) for address in dns_addresses)


def test_every_node_reaches_a_pod_on_another_node(host: Host, dns_addresses: list[str]) -> None:
    for address in dns_addresses:
        assert host.check_output(f"curl -fsS -m 5 http://{address}:8181/ready") == "OK"


def test_a_custom_manifest_is_applied(api: Observer) -> None:
    assert api.core.read_namespaced_config_map("own-network", "own-network").data == {"applied": "by-kube_cni"}
