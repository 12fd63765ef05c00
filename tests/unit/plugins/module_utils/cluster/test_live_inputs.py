# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every input that affects a running cluster, compared with what kubeadm generated from the same inventory."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import live_inputs as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import setting_values
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import ControlPlaneSettings
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import without_secrets
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING, Finding
from tests.unit.running_cluster import INPUTS, settings

ROLLING = "Apply it: ansible-playbook quorum.kubeadm.rolling_restart -i INVENTORY"
BACK = "Set it back"
AUDIT = INPUTS["audit"]
MOVE_ENDPOINT = "quorum.kubeadm.change_endpoint"


def find(given: ControlPlaneSettings, playbook: str = subject.SITE) -> list[Finding]:
    return list(subject.find_differences("cp1", given, playbook))


def runs(provider: str, stored: dict[str, str]) -> Callable[[dict[str, Any]], None]:
    """Make the cluster run this pod network instead of flannel."""

    def change(running: dict[str, Any]) -> None:
        running["stored"] |= {"flannel": None, provider: stored}

    return change


def file_differs(name: str, change: str, words: str) -> tuple[dict[str, Any], str, str, str]:
    path = f"/etc/kubernetes/component-files/kube-apiserver/{name}"
    return {"component_files": {"changes": {path: change}}}, WARNING, f"{path} {words}", ROLLING


# For each variable: the new inventory value, the severity in `site`, the finding and the next step.
CHANGED: dict[str, tuple[dict[str, Any], str, str, str]] = {
    "kube_pod_cidr": (
        {"pod_cidr": "10.32.0.0/16"},
        FATAL,
        "kube_pod_cidr is 10.32.0.0/16, but the running cluster has 10.244.0.0/16",
        BACK,
    ),
    "kube_service_cidr": (
        {"service_cidr": "10.112.0.0/12"},
        FATAL,
        "kube_service_cidr is 10.112.0.0/12, but the running cluster has 10.96.0.0/12",
        BACK,
    ),
    "kube_dns_domain": (
        {"dns_domain": "k8s.example"},
        FATAL,
        "kube_dns_domain is k8s.example, but the running cluster has cluster.local",
        BACK,
    ),
    "kube_cluster_name": (
        {"cluster_name": "prod"},
        FATAL,
        "kube_cluster_name is prod, but the running cluster has kubernetes",
        "another cluster?",
    ),
    "kube_vip": (
        {"vip": "10.0.0.101"},
        FATAL,
        "(kube_vip and kube_api_port) is 10.0.0.101:6443, but the running cluster has 10.0.0.100:6443",
        MOVE_ENDPOINT,
    ),
    "kube_local_proxy": ({"local_endpoint": "127.0.0.1:7445"}, FATAL, "nodes use 10.0.0.100:6443", MOVE_ENDPOINT),
    "kube_local_proxy_port": ({"local_endpoint": "127.0.0.1:7000"}, FATAL, "proxies at 127.0.0.1:7000", MOVE_ENDPOINT),
    "kube_api_port": ({"api_port": 8443}, FATAL, "is 10.0.0.100:8443", MOVE_ENDPOINT),
    "kube_api_bind_port": ({"bind_port": 7443}, FATAL, "kube_api_bind_port is 7443", BACK),
    "kube_control_plane_endpoint": (
        {"endpoint": "k8s.example.com:6443"},
        FATAL,
        "kube_control_plane_endpoint is k8s.example.com:6443, but the running cluster has 10.0.0.100:6443",
        MOVE_ENDPOINT,
    ),
    "kube_node_ip": ({"address": "10.0.0.29"}, FATAL, "kube_node_ip is 10.0.0.29", BACK),
    "etcd": (
        {"external_etcd": True},
        FATAL,
        "the inventory has etcd on dedicated machines, the running cluster has it on the control plane nodes",
        BACK,
    ),
    "kube_control_plane_etcd_external": (
        {"etcd_external": {"endpoints": ["https://10.0.0.61:2379"]}},
        FATAL,
        "the inventory has etcd on dedicated machines",
        BACK,
    ),
    "kube_control_plane_encryption_at_rest": (
        {"encryption_at_rest": False},
        FATAL,
        "kube_control_plane_encryption_at_rest is false, but the running cluster has true",
        BACK,
    ),
    "kube_cni": (
        {"pod_network": ["manifest", ""]},
        FATAL,
        "kube_cni is manifest, but the running cluster has flannel",
        BACK,
    ),
    "kube_cni_flannel_backend": ({"pod_network": ["flannel", "host-gw"]}, FATAL, "is host-gw, but", BACK),
    "kube_cni_flannel_backend, to WireGuard": (
        {"pod_network": ["flannel", "wireguard"]},
        FATAL,
        "is wireguard, but the running cluster has vxlan",
        "quorum.kubeadm.upgrade_cni",
    ),
    "kube_cni_flannel_port": ({"flannel_port": 8475}, FATAL, "is 8475, but the running cluster has 8472", BACK),
    "kube_cni_cilium_routing": (
        {"change": runs("cilium", {"routing-mode": "tunnel"}), "pod_network": ["cilium", "native"]},
        FATAL,
        "kube_cni_cilium_routing is native, but the running cluster has vxlan",
        BACK,
    ),
    "kube_cni_calico_backend": (
        {"change": runs("calico", {"calico_backend": "bird"}), "pod_network": ["calico", "vxlan"]},
        FATAL,
        "kube_cni_calico_backend is vxlan, but the running cluster has bgp",
        BACK,
    ),
    "kube_cni_cilium_pod_cidr": (
        {
            "change": runs("cilium", {"ipam": "cluster-pool", "cluster-pool-ipv4-cidr": "10.245.0.0/16"}),
            "pod_network": ["cilium", "vxlan"],
        },
        FATAL,
        "kube_cni_cilium_pod_cidr is not set, but the running cluster has 10.245.0.0/16",
        BACK,
    ),
    "kube_proxy": ({"proxy_disabled": True}, FATAL, "kube_proxy is false, but the running cluster has true", BACK),
    "kube_control_plane_cert_sans": (
        {"cert_sans": [*INPUTS["cert_sans"], "k8s.example.com", "10.0.0.9"]},
        WARNING,
        "the API server's certificate is not valid for 10.0.0.9, k8s.example.com",
        "ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY",
    ),
    "kube_control_plane_api_server_args": (
        {"api_server_args": {"event-ttl": "24h"}},
        WARNING,
        "kube-apiserver's flag --event-ttl: the inventory has 24h, the running cluster nothing",
        ROLLING,
    ),
    "kube_control_plane_audit": (
        {"audit": {**AUDIT, "max_age_days": 60}},
        WARNING,
        "kube-apiserver's flag --audit-log-maxage: the inventory has 60, the running cluster 30",
        ROLLING,
    ),
    "kube_control_plane_toleration_seconds": (
        {"toleration_seconds": 90},
        WARNING,
        "flag --default-unreachable-toleration-seconds: the inventory has 90, the running cluster nothing",
        ROLLING,
    ),
    "kube_control_plane_files": file_differs("ca.crt", "extra", "is not in the inventory"),
    "kube_control_plane_audit_policy": file_differs("audit-policy.yaml", "missing", "is missing"),
    "kube_control_plane_authentication": file_differs("authentication.yaml", "changed", "differs from the inventory"),
    "kube_control_plane_authorization": file_differs("authorization.yaml", "missing", "is missing"),
    "kube_control_plane_admission": file_differs("admission.yaml", "missing", "is missing"),
    "kube_control_plane_pod_security": file_differs("admission.yaml", "changed", "differs from the inventory"),
    "kube_control_plane_volumes": (
        {"volumes": {"kube-scheduler": [{"name": "kms", "hostPath": "/a", "mountPath": "/b", "readOnly": True}]}},
        WARNING,
        "kube-scheduler's volume kms: the inventory has /a at /b (read-only, any type), the running cluster nothing",
        ROLLING,
    ),
    "kube_control_plane_etcd_args": (
        {"etcd_args": {"quota-backend-bytes": "4294967296"}},
        WARNING,
        "etcd's flag --quota-backend-bytes: the inventory has 4294967296, the running cluster nothing",
        ROLLING,
    ),
    "kube_control_plane_controller_manager_args": (
        {"controller_manager_args": {"node-monitor-grace-period": "20s"}},
        WARNING,
        "flag --node-monitor-grace-period: the inventory has 20s, the running cluster nothing",
        ROLLING,
    ),
    "kube_control_plane_scheduler_args": (
        {"scheduler_args": {"profiling": True}},
        WARNING,
        "kube-scheduler's flag --profiling: the inventory has true, the running cluster false",
        ROLLING,
    ),
    "kube_control_plane_coredns": (
        {"coredns": False},
        WARNING,
        "kube_control_plane_coredns is false, but the running cluster has true",
        "kubectl -n kube-system edit configmap kubeadm-config",
    ),
    "kube_control_plane_kubelet_config": (
        {"kubelet": {"maxPods": 200, "evictionHard": {"memory.available": "500Mi"}}},
        WARNING,
        "the kubelets' evictionHard.memory.available: the inventory has 500Mi, the running cluster nothing; the "
        "kubelets' maxPods: the inventory has 200, the running cluster nothing",
        ROLLING,
    ),
    "kube_kubelet_serving_certificates": (
        {"kubelet": {"serverTLSBootstrap": True}},
        WARNING,
        "the kubelets' serverTLSBootstrap: the inventory has true, the running cluster nothing",
        ROLLING,
    ),
    "kube_image_repository": (
        {"image_repository": "registry.example.com/k8s"},
        WARNING,
        "kube_image_repository is registry.example.com/k8s, but the running cluster has registry.k8s.io",
        ROLLING,
    ),
    "kube_control_plane_kube_proxy_config": (
        {"kube_proxy": {"mode": "nftables"}},
        WARNING,
        "kube-proxy's mode: the inventory has nftables, the running cluster ''",
        "Apply it: ansible-playbook quorum.kubeadm.site",
    ),
}


def test_every_input_has_a_case() -> None:
    compared = {
        name for one in subject.INPUTS if one.compare is not subject.differences.no_difference for name in one.variables
    }
    assert {name.partition(",")[0] for name in CHANGED} == compared


def test_nothing_differs_after_a_run_with_the_same_inventory() -> None:
    assert find(settings()) == []


@pytest.mark.parametrize("variable", CHANGED)
def test_a_changed_input_is_found_with_both_values_and_the_way(variable: str) -> None:
    inputs, level, found, step = CHANGED[variable]
    playbook = subject.UPGRADE if "quorum.kubeadm.site" in step else subject.SITE
    (finding,) = find(settings(**inputs), playbook)
    assert (finding.host, finding.level) == ("cp1", level)
    assert found in finding.found
    assert step in finding.next_step


@pytest.mark.parametrize("variable", CHANGED)
@pytest.mark.parametrize("playbook", [subject.ROLLING_RESTART, subject.UPGRADE])
def test_the_playbooks_that_bring_changed_flags_say_nothing_of_them(variable: str, playbook: str) -> None:
    inputs, level, _found, step = CHANGED[variable]
    found = find(settings(**inputs), playbook)
    assert [one.level for one in found] == ([] if step == ROLLING else [level])


# The same inventory values, written differently.
SAME: dict[str, dict[str, Any]] = {
    "networks with spaces": {"pod_cidr": " 10.244.0.0/16 ", "dns_domain": "Cluster.local"},
    "ports as text": {"api_port": "6443", "bind_port": "6443"},
    "names in another order": {"cert_sans": ["127.0.0.1", "LOCALHOST", "10.0.0.100"]},
    "a name that kubeadm adds": {"cert_sans": ["kubernetes.default.svc.cluster.local", "10.96.0.1"]},
    "numbers as text": {"audit": {name: str(value) for name, value in AUDIT.items()}},
    "what kubeadm sets anyway": {"kubelet": {"staticPodPath": "/etc/kubernetes/manifests", "healthzPort": 10248}},
    "a default of kube-proxy": {"kube_proxy": {"mode": "", "conntrack": {"maxPerCore": None}}},
    "a flag that kubeadm sets with this value": {"api_server_args": {"authorization-mode": "Node,RBAC"}},
    "the flag of an own issuer": {"api_server_args": {"allow-privileged": True}},
}


@pytest.mark.parametrize("name", SAME)
def test_the_same_in_another_spelling_is_no_difference(name: str) -> None:
    assert find(settings(**SAME[name])) == find(settings(**SAME[name]), subject.UPGRADE) == []


NAME = "k8s.example.com"


def named(running: dict[str, Any]) -> None:
    """The cluster was created with a DNS name, or was given one later."""
    running["certificate_names"].append(NAME)


def test_a_name_in_the_certificate_is_only_a_warning() -> None:
    """Nothing breaks, but the kubelets and cluster-info keep the address until change_endpoint runs."""
    sans = [*INPUTS["cert_sans"], NAME]
    (finding,) = find(settings(named, endpoint=f"{NAME}:6443", cert_sans=sans))
    assert (finding.level, MOVE_ENDPOINT in finding.next_step) == (WARNING, True)
    assert "is k8s.example.com:8443" in find(settings(named, endpoint=f"{NAME}:8443", cert_sans=sans))[0].found


def test_behind_a_name_the_address_counts_as_well() -> None:
    """Otherwise the load balancers would move to the new address, and the name would point to nothing."""
    given = settings(named, endpoint=f"{NAME}:6443")
    assert find(replace(given, desired=replace(given.desired, vip="10.0.0.100")))[0].level == WARNING
    finding = find(replace(given, desired=replace(given.desired, vip="10.0.0.101")))[0]
    assert (finding.level, MOVE_ENDPOINT in finding.next_step) == (FATAL, True)
    assert "kube_vip is 10.0.0.101, but the running cluster has another address" in finding.found


# Each pair is the running configuration and an equivalent as the user would write it.
KUBELETS: list[tuple[dict[str, Any], dict[str, Any]]] = [
    ({"shutdownGracePeriod": "1m30s"}, {"shutdownGracePeriod": "90s"}),
    ({"maxPods": 200}, {"maxPods": "200"}),
    ({"allowedUnsafeSysctls": ["a", "b"]}, {"allowedUnsafeSysctls": ["b", "a"]}),
    ({"failSwapOn": False}, {"failSwapOn": False}),
    ({"featureGates": {"A": True}}, {"featureGates": {"A": True}}),
]


@pytest.mark.parametrize(("runs", "wanted"), KUBELETS)
def test_a_kubelets_setting_in_another_spelling_is_no_difference(runs: Any, wanted: Any) -> None:
    assert find(settings(lambda running: running["kubelet"].update(runs), kubelet=wanted)) == []


def test_a_zero_that_is_a_value_is_a_difference_when_it_is_missing() -> None:
    """failSwapOn defaults to true, so false must be set explicitly."""
    (finding,) = find(settings(kubelet={"failSwapOn": False}))
    assert "failSwapOn: the inventory has false, the running cluster nothing" in finding.found


@pytest.mark.parametrize(
    ("running", "desired", "found"),
    [
        ("cilium", "flannel", "kube_cni is flannel, but the running cluster has cilium"),
        ("calico", "cilium", "kube_cni is cilium, but the running cluster has calico"),
        # The contents of a custom manifest are unknown, and with `none` a pod network may have been installed later.
        ("cilium", "manifest", ""),
        ("calico", "none", ""),
    ],
)
def test_another_pod_network_than_the_running_one_is_refused(running: str, desired: str, found: str) -> None:
    findings = find(settings(runs(running, {"routing-mode": "tunnel"}), pod_network=[desired, "vxlan"]))
    assert [(one.level, one.found) for one in findings] == ([(FATAL, found)] if found else [])


def test_an_adopted_cluster_keeps_its_flannel() -> None:
    assert find(settings(pod_network=["none", ""])) == []


def test_from_flannel_to_cilium_there_is_a_way_that_only_one_playbook_goes() -> None:
    given = settings(pod_network=["cilium", "vxlan"])
    (finding,) = find(given)
    assert (finding.level, finding.found) == (FATAL, "kube_cni is cilium, but the running cluster has flannel")
    assert "Apply it: ansible-playbook quorum.kubeadm.migrate_cni -i INVENTORY" in finding.next_step
    assert find(given, subject.MIGRATE) == []


def test_cilium_does_not_change_whose_addresses_pods_get() -> None:
    change = runs("cilium", {"ipam": "kubernetes", "routing-mode": "tunnel"})
    (finding,) = find(settings(change, pod_network=["cilium", "vxlan"], pod_pool="10.245.0.0/16"))
    assert finding.found == "kube_cni_cilium_pod_cidr is 10.245.0.0/16, but the running cluster has none"
    # The pool is set before a migration, so that firewalls allow its traffic.
    assert find(settings(pod_pool="10.245.0.0/16")) == []


def flag_of_an_earlier_inventory(running: dict[str, Any]) -> None:
    running["static_pods"]["kube-apiserver"]["args"].append("--event-ttl=24h")
    running["stored"]["cluster"]["apiServer"]["extraArgs"].append({"name": "event-ttl", "value": "24h"})


def kubelet_of_an_earlier_inventory(running: dict[str, Any]) -> None:
    running["kubelet"]["maxPods"] = 200


@pytest.mark.parametrize(
    ("change", "found"),
    [
        (flag_of_an_earlier_inventory, "--event-ttl: the inventory has nothing, the running cluster 24h"),
        (kubelet_of_an_earlier_inventory, "maxPods: the inventory has nothing, the running cluster 200"),
    ],
)
def test_what_left_the_inventory_still_runs(change: Callable[[dict[str, Any]], None], found: str) -> None:
    (finding,) = find(settings(change))
    assert found in finding.found
    assert ROLLING in finding.next_step


def without_api(running: dict[str, Any]) -> None:
    running["stored"] = None


@pytest.mark.parametrize("variable", ["kube_pod_cidr", "kube_service_cidr", "kube_dns_domain", "kube_cluster_name"])
def test_the_files_are_enough_while_no_api_server_responds(variable: str) -> None:
    inputs, _level, found, _step = CHANGED[variable]
    assert find(settings(without_api)) == []
    assert [one.found for one in find(settings(without_api, **inputs))] == [found]


def unreadable(running: dict[str, Any]) -> None:
    running.update(stored=None, kubelet=None, certificate_names=[])
    running["static_pods"] = {name: {"image": "", "args": None} for name in running["static_pods"]}


def test_what_is_unknown_is_no_difference() -> None:
    assert find(settings(unreadable, pod_cidr="10.32.0.0/16", api_server_args={"v": 4})) == []


def test_a_flag_of_the_users_own_stands_for_the_input_that_it_replaces() -> None:
    def own_issuer(running: dict[str, Any]) -> None:
        args = running["static_pods"]["kube-controller-manager"]["args"]
        args[args.index("--cluster-cidr=10.244.0.0/16")] = "--cluster-cidr=10.0.0.0/8"

    assert find(settings(own_issuer, controller_manager_args={"cluster-cidr": "10.0.0.0/8"})) == []


def test_no_secret_is_told() -> None:
    given = {"documents": "x", "apiServer": {"extraArgs": [{"name": "my-token", "value": "geheim"}]}}
    assert "geheim" not in str(without_secrets(given))
    assert "geheim" not in str(without_secrets({"staticPodURLHeader": {"Authorization": ["geheim"]}}))


def test_many_differences_are_counted() -> None:
    (finding,) = find(settings(api_server_args={f"x{number}": 1 for number in range(9)}))
    assert finding.found.endswith("; 5 more")


def test_settings_that_cannot_be_made_stop_the_run() -> None:
    given = settings()
    problem = type(given.desired)(problem="kube_version 9 is unknown")
    (finding,) = find(ControlPlaneSettings(given.running, problem))
    assert finding.level == FATAL
    assert "kube_version 9 is unknown" in finding.found


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("10.96.0.0/12,fd00::/112", "10.96.0.0/12, FD00::/112", True),
        ("10.96.0.0/12,fd00::/112", "fd00::/112,10.96.0.0/12", False),
        ("10.96.0.0/12", "10.96.0.0/13", False),
        ("nonsense", "NONSENSE", True),
    ],
)
def test_networks(one: str, other: str, same: bool) -> None:
    assert setting_values.same_networks(one, other) is same


@pytest.mark.parametrize("key", ["Port", "port"])
def test_a_custom_flannel_port_must_stay_in_the_inventory(key: str) -> None:
    def change(running: dict[str, Any]) -> None:
        running["stored"]["flannel"] = {"Backend": {"Type": "vxlan", key: 8475}}

    assert find(settings(change, flannel_port=8475)) == []
    (finding,) = find(settings(change))
    assert "kube_cni_flannel_port is 8472, but the running cluster has 8475" in finding.found
    assert find(settings(flannel_port=8472)) == []
