# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pod network: its variables, the Cilium chart values, the Calico manifest and the preflight checks."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.settings import POD_NETWORKS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import Node
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network import calico, cilium, settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.pod_network import check_pod_network, summary
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import pod_networks, versions
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import ExpectedCluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.nodes import check_nodes
from tests.consistency.repo import defaults

CLUSTER = {"kube_vip": "10.0.0.100", "kube_api_port": 6443, "kube_pod_cidr": "10.244.0.0/16", "kube_version": "1.36.3"}


def network(**values: Any) -> settings.PodNetwork:
    return settings.parse_pod_network({**CLUSTER, "kube_cni": "cilium", "kube_proxy": False, **values})


def test_the_defaults_are_those_of_the_role() -> None:
    role = defaults("kube_cni")
    assert {name: default for name, (_reader, default) in settings.OWN.items()} == {
        name: role[name] for name in settings.OWN
    }


def test_every_way_to_transport_packets_has_a_release_and_its_ports() -> None:
    for provider, release in pod_networks.RELEASES.items():
        assert set(release.files) == set(POD_NETWORKS[provider][1])


def test_cilium_stands_in_for_kube_proxy_and_asks_the_vip() -> None:
    values = cilium.chart_values(network())
    assert values["kubeProxyReplacement"] is True
    assert (values["k8sServiceHost"], values["k8sServicePort"]) == ("10.0.0.100", 6443)
    assert (values["routingMode"], values["tunnelProtocol"]) == ("tunnel", "vxlan")
    assert cilium.chart_values(network(kube_proxy=True))["kubeProxyReplacement"] is False


def test_native_routing_needs_no_tunnel() -> None:
    values = cilium.chart_values(network(kube_cni_cilium_routing="native"))
    assert "tunnelProtocol" not in values
    assert values["ipv4NativeRoutingCIDR"] == "10.244.0.0/16"


@pytest.mark.parametrize(("nodes", "replicas", "budget"), [(1, 1, False), (2, 2, True), (500, 2, True)])
def test_the_operator_runs_as_often_as_the_nodes_allow(nodes: int, replicas: int, budget: bool) -> None:
    operator = cilium.chart_values(network(kube_cni_nodes=nodes))["operator"]
    assert (operator["replicas"], operator["podDisruptionBudget"]["enabled"]) == (replicas, budget)


def test_with_a_network_of_its_own_cilium_uses_another_port_than_flannel() -> None:
    values = cilium.chart_values(network(kube_cni_cilium_pod_cidr="10.245.0.0/16"))
    pools = {"clusterPoolIPv4PodCIDRList": ["10.245.0.0/16"]}
    assert values["ipam"] == {"mode": "cluster-pool", "operator": pools}
    assert values["tunnelPort"] == 8473
    assert "tunnelPort" not in cilium.chart_values(network())


def test_beside_flannel_cilium_serves_nobody_whatever_the_user_wants() -> None:
    given = {"policyEnforcementMode": "always", "operator": {"replicas": 3}}
    second = cilium.chart_values(network(kube_cni_is_second=True, kube_cni_cilium_values=given))
    assert (second["cni"]["customConf"], second["policyEnforcementMode"]) == (True, "never")
    assert second["operator"]["unmanagedPodWatcher"] == {"restart": False}
    assert second["operator"]["replicas"] == 3
    assert cilium.chart_values(network(kube_cni_cilium_values=given))["policyEnforcementMode"] == "always"


def test_values_of_the_user_are_merged_and_shown() -> None:
    given = network(
        kube_cni_cilium_values={"operator": {"replicas": 3}, "bpf": {"masquerade": True}, "ipsec": {"key": "geheim"}}
    )
    operator = cilium.chart_values(given)["operator"]
    assert operator["replicas"] == 3
    assert operator["podDisruptionBudget"]["enabled"] is True
    assert cilium.added_values(given) == [
        "operator.replicas: 3 instead of 2",
        "bpf.masquerade: true",
        "ipsec.key: (hidden)",
    ]


def test_a_value_that_a_variable_decides_is_refused() -> None:
    with pytest.raises(InputError, match=r"routingMode, hubble\.enabled.*kube_cni_cilium_routing"):
        cilium.chart_values(network(kube_cni_cilium_values={"routingMode": "native", "hubble": {"enabled": True}}))


def test_images_are_pinned_except_from_a_bundle() -> None:
    assert "image" not in cilium.chart_values(network())
    bundled = cilium.chart_values(network(kube_source="bundle"))
    assert bundled["image"]["useDigest"] is bundled["operator"]["image"]["useDigest"] is False
    assert bundled["operator"]["replicas"] == 2
    assert all("@sha256:" in ref for ref in pod_networks.images_to_pull("calico"))
    sources = pod_networks.images_to_bundle("cilium")
    assert sources["quay.io/cilium/cilium:v1.20.5"].startswith("quay.io/cilium/cilium@sha256:")
    assert len(sources) == 3
    assert not pod_networks.images_to_pull("flannel")
    assert not any("flannel" in ref for ref in versions.images("1.36.3", control_plane=True, flannel=False))


def daemon(*containers: dict[str, Any]) -> dict[str, Any]:
    spec = {"template": {"spec": {"containers": list(containers)}}}
    return {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "calico-node"}, "spec": spec}


NODE = {
    "name": "calico-node",
    "image": "quay.io/calico/node:v3.32.1",
    "env": [{"name": "CALICO_IPV4POOL_IPIP", "value": "Always"}, {"name": "WAIT", "value": "true"}],
}


@pytest.mark.parametrize(("backend", "wrapped"), [("vxlan", "Always"), ("bgp", "Never")])
def test_calicos_manifest_is_fitted_to_the_cluster(backend: str, wrapped: str) -> None:
    published = [daemon(NODE)]
    endpoint, fitted = calico.fit_manifest(published, network(kube_cni="calico", kube_cni_calico_backend=backend))
    assert endpoint["data"] == {"KUBERNETES_SERVICE_HOST": "10.0.0.100", "KUBERNETES_SERVICE_PORT": "6443"}
    (container,) = fitted["spec"]["template"]["spec"]["containers"]
    environment = {entry["name"]: entry["value"] for entry in container["env"]}
    assert environment["CALICO_IPV4POOL_CIDR"] == "10.244.0.0/16"
    assert (environment["CALICO_IPV4POOL_VXLAN"], environment["CALICO_IPV4POOL_IPIP"]) == (wrapped, "Never")
    assert environment["WAIT"] == "true"
    assert len(environment) == len(container["env"])
    assert container["image"].startswith("quay.io/calico/node:v3.32.1@sha256:")
    assert published == [daemon(NODE)]


def test_another_manifest_is_not_taken_for_calicos() -> None:
    with pytest.raises(InputError, match="not Calico's manifest"):
        calico.fit_manifest([daemon({"name": "other", "image": "x"})], network(kube_cni="calico"))


def found(objects: list[dict[str, Any]] | None = None, *, new: bool = True, **values: Any) -> list[Finding]:
    raw = {
        "values": {**CLUSTER, "kube_cni": "manifest", "kube_cni_manifest": "/n.yml", **values},
        "objects": objects or [],
    }
    return list(check_pod_network(raw, new=new))


POOL = {"name": "CALICO_IPV4POOL_CIDR", "value": "192.168.0.0/16"}
FLANNEL = {
    "kind": "ConfigMap",
    "metadata": {"name": "kube-flannel-cfg"},
    "data": {"net-conf.json": '{"Network": "10.32.0.0/16"}'},
}


@pytest.mark.parametrize(
    ("obj", "pool"),
    [(daemon({"name": "n", "env": [POOL]}), "192.168.0.0/16"), (FLANNEL, "10.32.0.0/16")],
    ids=["calico", "flannel"],
)
def test_a_manifest_with_other_addresses_than_the_cluster_is_refused(obj: dict[str, Any], pool: str) -> None:
    objects = [obj, daemon({"name": "n"})]
    (finding,) = found(objects)
    assert finding.level == FATAL
    assert f"addresses from {pool}, but kube_pod_cidr is 10.244.0.0/16" in finding.found
    assert [one.level for one in found(objects, new=False)] == [WARNING]
    assert not found(objects, kube_pod_cidr=pool)


def test_a_manifest_that_starts_nothing_and_images_that_no_bundle_has() -> None:
    assert "does not run anything" in found([{"kind": "Namespace", "metadata": {"name": "n"}}])[0].found
    (finding,) = found([daemon({"name": "n", "image": "example.com/n:1"})], kube_source="bundle")
    assert "example.com/n:1" in finding.found
    assert not found([daemon({"name": "n", "image": "example.com/n:1"})])


@pytest.mark.parametrize(
    ("provider", "fatal"), [("flannel", 1), ("calico", 1), ("cilium", 0), ("manifest", 0), ("none", 0)]
)
def test_services_need_kube_proxy_or_a_pod_network_that_serves_them(provider: str, fatal: int) -> None:
    assert len(found(kube_cni=provider, kube_proxy=False)) == fatal
    assert not found(kube_cni=provider, kube_proxy=True)


def test_what_cannot_be_made_stops_the_run() -> None:
    problem = {"what": "The Ansible host cannot download cilium", "where": "https://x", "found": "", "next": "Bring it"}
    (finding,) = check_pod_network(
        {"values": {"kube_cni": "cilium", "kube_proxy": False}, "problem": problem}, new=True
    )
    assert (finding.level, finding.found) == (FATAL, "The Ansible host cannot download cilium: https://x")
    assert finding.next_step == "Bring it"


@pytest.mark.parametrize(("wanted", "status"), [(True, "fail"), (False, "warn")])
def test_nodes_without_a_pod_network_are_a_warning_if_none_is_wanted(wanted: bool, status: str) -> None:
    reason = "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady"
    node = Node("cp1", ready=False, version="v1.36.3", reason=reason)
    rows = check_nodes([node], ExpectedCluster("1.36.3", ("cp1",), pod_network=wanted))
    assert [row.status for row in rows] == [status]
    other = Node("cp1", ready=False, version="v1.36.3", reason="PLEG is not healthy")
    rows = check_nodes([other], ExpectedCluster("1.36.3", ("cp1",), pod_network=wanted))
    assert [row.status for row in rows] == ["fail"]


def test_a_reset_unmounts_what_pod_networks_have_mounted() -> None:
    """Otherwise their directories would be mistaken for user data."""
    assert all(map(owned.is_mount, ("/run/cilium/cgroupv2", "/run/calico/cgroup")))
    assert not owned.is_mount("/run/cilium")


def test_the_plan_names_the_pod_network_and_the_users_values() -> None:
    values = {"kube_cni": "cilium", "kube_proxy": False, "kube_cni_cilium_values": {"bpf": {"masquerade": True}}}
    assert summary({"values": values}).splitlines() == [
        "Pod network: cilium 1.20.5, vxlan, in place of kube-proxy. Your values:",
        "  bpf.masquerade: true",
    ]
    assert summary({"values": {"kube_cni": "flannel"}}) == ""
