"""Mistakes that show only after a cluster is built: pod addresses, etcd's disk, and kubespray's variables."""

from __future__ import annotations

import itertools
import re
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.live_inputs import INPUTS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.disk_latency import sync_milliseconds
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network_probes import BackgroundProbes
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.host_queries import query_etcd_disk
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import kubespray
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.context import PreflightContext
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.fixed_settings import describe_fixed_settings
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import known_names
from tests.unit.preflight_world import CA, World, blank, existing

MASK = "node-cidr-mask-size-ipv4"
THEIRS = {
    "kube_network_plugin": "cilium",
    "kube_pods_subnet": "10.233.64.0/18",
    "kube_service_addresses": "10.233.0.0/18",
    "kube_proxy_mode": "ipvs",
    "cluster_name": "cluster.local",
    "container_manager": "containerd",
    "metallb_enabled": False,
    "https_proxy": "http://user:hunter2@proxy.example.com",
}


@pytest.mark.parametrize(
    ("mask", "cluster", "host", "warned"),
    [
        (24, {}, {}, 0),
        (24, {"maxPods": 253}, {}, 0),
        (24, {"maxPods": 254}, {}, 5),
        (26, {}, {}, 5),
        (26, {"maxPods": 0}, {}, 5),
        (26, {"maxPods": 61}, {}, 0),
        (24, {}, {"kubelet_config": {"maxPods": 500}}, 1),
        (24, {}, {"kubelet_extra_args": ["--max-pods=500"]}, 1),
        (24, {"maxPods": 500}, {"kubelet_extra_args": "--max-pods 50"}, 4),
    ],
)
def test_max_pods_must_fit_the_subnet(mask: int, cluster: dict[str, int], host: dict[str, Any], warned: int) -> None:
    world = existing()
    world.rules |= {"controller_manager_args": {MASK: mask}, "kubelet_config": cluster}
    world.hosts["w1"] |= host
    assert [finding.level for finding in world.findings("max-pods")] == ["warning"] * warned


def test_a_kubelet_must_not_listen_only_on_an_address_that_its_node_lacks() -> None:
    world = existing()
    own = world.hosts["w1"].get("kube_node_ip") or world.hosts["w1"]["ansible_host"]
    for address in (own, "::", "127.0.0.1"):
        world.hosts["w1"]["kubelet_config"] = {"address": address}
        assert not world.findings("kubelet")
    world.hosts["w1"]["kubelet_config"] = {"address": "192.0.2.9"}
    finding = world.only_finding("kubelet")
    assert (finding.level, finding.next_step) == ("fatal", f"Set address in its kubelet_config to {own}")


def test_calico_does_not_use_the_subnet_of_a_node() -> None:
    world = blank()
    world.cluster["kube_cni"] = "calico"
    world.rules["controller_manager_args"] = {MASK: 26}
    assert not world.findings("max-pods")


@pytest.mark.parametrize("prefix", [22, 23, 24, 25])
def test_following_the_advice_for_a_small_pod_cidr_leaves_no_finding(prefix: int) -> None:
    world = blank()
    world.cluster["kube_pod_cidr"] = f"10.244.0.0/{prefix}"
    step = world.only_finding("network-size").next_step
    assert "kube_pod_cidr to a /21 or larger" in step
    advice = {name: int(value) for name, value in re.findall(r"\{([\w-]+): (\d+)\}", step)}
    world.rules["controller_manager_args"] = {MASK: advice.pop(MASK)}
    world.rules["kubelet_config"] = advice
    assert not world.findings("network-size") + world.findings("max-pods")


@pytest.mark.parametrize(("milliseconds", "warned"), [(None, []), (10.0, []), (35.2, [("cp2", "warning")])])
def test_a_slow_etcd_disk_is_a_warning(milliseconds: float | None, warned: list[tuple[str, str]]) -> None:
    world = blank()
    world.nodes["cp2"]["etcd_sync_ms"] = milliseconds
    assert [(finding.host, finding.level) for finding in world.findings("etcd-disk")] == warned


def test_the_disk_test_stops_after_a_second_and_leaves_nothing(tmp_path: Path) -> None:
    clock = itertools.count(step=0.25)
    assert sync_milliseconds(str(tmp_path / "var/lib/etcd"), lambda: next(clock)) == 250
    assert next(clock) == 2
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("trace", ["", "etc/kubernetes/kubelet.conf", "etc/etcd/etcd.env", "var/lib/etcd/member"])
def test_only_a_fresh_machine_is_measured(tmp_path: Path, trace: str) -> None:
    (tmp_path / trace).mkdir(parents=True, exist_ok=True)
    background = BackgroundProbes()
    query_etcd_disk(background, Host(str(tmp_path)))
    assert list(background.results()) == ([] if trace else ["disk"])


def kubespray_findings(world: World, **ours: str) -> list[tuple[str, str]]:
    world.cluster |= ours
    for host in world.hosts.values():
        host["kubespray"] = kubespray.untranslated(THEIRS, ours)
    assert "hunter2" not in str(world.hosts)
    return [(finding.level, finding.next_step.partition(". ")[0]) for finding in world.findings("kubespray")]


def test_a_new_cluster_is_refused_until_the_fixed_settings_are_translated() -> None:
    warnings = [
        ("warning", "Use kube_source_proxy instead"),
        ("warning", "Use mode in kube_control_plane_kube_proxy_config instead"),
    ]
    assert kubespray_findings(blank()) == [
        ("fatal", "Set kube_cni to cilium"),
        ("fatal", "Set kube_pod_cidr to 10.233.64.0/18"),
        ("fatal", "Set kube_service_cidr to 10.233.0.0/18"),
        *warnings,
    ]
    ours = {"kube_cni": "flannel", "kube_pod_cidr": "10.233.64.0/18", "kube_service_cidr": "10.233.0.0/18"}
    assert kubespray_findings(blank(), **ours) == warnings


def test_a_running_restored_or_half_built_cluster_is_never_refused_or_told_to_change_its_cidr() -> None:
    restored, half_built = blank(), blank()
    restored.rules |= {"restores": "cp1", "restore_ca": CA}
    half_built.kubernetes("cp1").update(ca_pem=CA, marker={"action": "init"})
    for world in (existing(), restored, half_built):
        findings = kubespray_findings(world)
        assert [level for level, _step in findings] == ["warning"] * 5
        assert "kube_pod_cidr" not in str(findings)


def test_generic_names_alone_are_not_kubesprays() -> None:
    assert kubespray.recognized(["cluster_name", "http_proxy"]) == []
    assert kubespray.recognized(["cluster_name", "kube_proxy_mode", "x"]) == ["cluster_name", "kube_proxy_mode"]


def test_every_equivalent_exists_and_no_kubespray_name_is_ours() -> None:
    equivalents = {*kubespray.FIXED.values(), *(entry.name for entry in kubespray.OTHERS.values() if entry.name)}
    assert equivalents <= known_names()
    assert not kubespray.NAMES & known_names()


def test_the_plan_lists_every_fixed_cluster_wide_setting() -> None:
    world = blank()
    result = world.ask()
    networks = [{"kube_cni": "cilium", "kube_cni_cilium_pod_cidr": "10.245.0.0/16"}, {"kube_cni_flannel_port": "8475"}]
    context = PreflightContext(result.inputs, {}, result.plan)
    texts = [describe_fixed_settings(context, world.cluster | network) for network in networks]
    listed = {line.split()[0] for text in texts for line in text.splitlines()}
    assert all(listed.intersection(entry.variables) for entry in INPUTS if entry.fixed)
    text = texts[0]
    assert "10.244.0.0/16 (a /24 each for up to 256 nodes)" in text
