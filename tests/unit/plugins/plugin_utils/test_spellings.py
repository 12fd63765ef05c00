# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Values whose meaning is clear are accepted, and valid ones are left as they are."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import given_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import RELEASES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.cluster_wide import comparable
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.node_settings import node_settings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.spellings import respelled
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.cluster_layout import clarified_inputs
from tests.unit.preflight_world import blank

NEWEST = RELEASES["1.36"].newest_patch
GPU = {"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}
BARE = {"key": "example.org/x", "effect": "NoExecute"}


@pytest.mark.parametrize(
    ("name", "written", "meant"),
    [
        ("kube_cni", "Calico", "calico"),
        ("kube_cni_flannel_backend", "host_gw", "host-gw"),
        ("etcd_encryption_algorithm", "rsa-2048", "RSA-2048"),
        ("etcd_backup_enabled", "Y", True),
        ("etcd_backup_interval_hours", "daily", 24),
        ("etcd_backup_interval_hours", "12h", 12),
        ("kube_pod_cidr", ["10.244.0.0/16", "fd00:10::/56"], "10.244.0.0/16,fd00:10::/56"),
        ("kube_control_plane_endpoint", "https://api.example.com:6443/", "api.example.com:6443"),
        ("kube_dns_domain", "cluster.local.", "cluster.local"),
        ("kube_image_repository", "example.com/k8s/", "example.com/k8s"),
        (
            "kubelet_config",
            {"maxPods": "200", "featureGates": {"A": "true"}, "kubeReserved": {"cpu": 1}, "providerID": "7"},
            {"maxPods": 200, "featureGates": {"A": True}, "kubeReserved": {"cpu": "1"}, "providerID": "7"},
        ),
    ],
)
def test_other_spellings_become_the_usual_one(name: str, written: Any, meant: Any) -> None:
    assert respelled({"a": {name: written}, "b": {name: meant}}, ["a", "b"]) == {"a": {name: meant}}
    assert role_arguments.read({name: meant})[1] == {}


@pytest.mark.parametrize(
    "variables",
    [
        {"kube_cni": "weave", "kube_host_swap": False, "etcd_backup_enabled": "yes"},
        {"kube_pod_cidr": "10.244.0.1/16, fd00:10::/56"},
        {"kube_control_plane_endpoint": "https://example.com/k8s/clusters/a"},
        {"kubelet_config": {"maxPods": "0200", "unknown": "1"}},
        {"kubelet_config": {"maxPods": "200", "staticPodURLHeader": {"Authorization": ["secret"]}}},
    ],
)
def test_valid_unclear_and_secret_values_are_left_alone(variables: dict[str, Any]) -> None:
    assert respelled({"a": variables}, ["a"]) == {}


@pytest.mark.parametrize(
    ("labels", "taints"),
    [
        (["pool=gpu", "spot="], ["dedicated=gpu:NoSchedule", "example.org/x:NoExecute"]),
        ("pool=gpu, spot=", "dedicated=gpu:NoSchedule, example.org/x=:noexecute"),
        ("[pool=gpu,spot=]", [{**GPU, "effect": "noschedule"}, BARE]),
    ],
)
def test_labels_and_taints_in_kubectls_spelling(labels: Any, taints: Any) -> None:
    variables = {"kube_node_labels": labels, "kube_node_taints": taints}
    world = blank()
    world.hosts["w1"] |= variables
    assert not world.findings("input")
    assert role_arguments.read(variables)[1] == {}
    expected = {"labels": {"pool": "gpu", "spot": ""}, "taints": [GPU, BARE]}
    assert node_settings(["w1"], {"w1": variables}) == {"w1": expected}


def test_a_version_may_start_with_v() -> None:
    world = blank()
    world.cluster["kube_version"] = "v1.37.3"
    assert not world.findings("input")
    assert comparable("kube_version", "v1.37.3") == comparable("kube_version", "1.37.3")
    hostvars: dict[str, Any] = {"cp1": {"kube_version": "v1.36.3"}, "w1": {}}
    groups = {"kube_control_plane": ["cp1"], "kube_node": ["w1"]}
    assert given_version(groups, hostvars.__getitem__, {}) == ("1.36.3", ["w1"])


@pytest.mark.parametrize(
    ("written", "advice"),
    [
        (1.36, f"to {NEWEST}"),
        ("v1.36", f"to {NEWEST}"),
        ("v1.36.2+k3s1", "to 1.36.2"),
        ("latest", "to three numbers, like "),
    ],
)
def test_an_incomplete_version_gets_one_finding_with_the_whole_one(written: Any, advice: str) -> None:
    world = blank()
    world.cluster["kube_version"] = written
    assert advice in world.only_finding("input").next_step


def ports(balancers: list[str], own: dict[str, Any], **options: Any) -> set[Any]:
    groups = {"kube_control_plane": ["cp1"], "kube_node": ["w1"], "kube_lb": balancers, "kube_monitor": ["m1"]}
    hostvars = dict.fromkeys(("cp1", "w1", "m1", *balancers), own)
    defaults = {"playbook": "site", "vip": "192.0.2.10", "endpoint": "", "api_port": 6443, "bind_port": 6443}
    found = clarified_inputs(defaults | options, {"groups": groups, "hostvars": hostvars})
    return {found.get(name, {}).get("kube_api_port") for name in hostvars}


def test_only_colocated_load_balancers_without_a_port_get_another() -> None:
    assert ports(["cp1"], {}) == {8443}
    assert ports(["cp1"], {}, endpoint="api.example.com:9443") == {9443}
    assert ports(["lb1"], {}) == {None}
    assert ports(["cp1"], {"kube_api_port": 6443}) == {None}
    for options in ({"api_port": 443}, {"bind_port": 6444}, {"vip": ""}, {"playbook": "adopt"}):
        assert ports(["cp1"], {}, **options) == {None}


@pytest.mark.parametrize("name", ["--allow-downgrades", "socat-", "a=1.0", "a b", "./a.deb", "containerd.io"])
def test_extra_packages_are_plain_names_of_other_software(name: str) -> None:
    assert role_arguments.read({"kube_host_extra_packages": "open-iscsi, g++, NetworkManager"})[1] == {}
    assert name in role_arguments.read({"kube_host_extra_packages": [name]})[1]["kube_host_extra_packages"]


def test_a_variable_in_another_case_is_not_ignored_silently() -> None:
    assert role_arguments.unknown(["KUBE_CNI", "kube_cni", "KUBECONFIG"]) == ["KUBE_CNI"]
    assert role_arguments.similar("KUBE_CNI") == "kube_cni"
