# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reservations of each machine, and the kubelet settings that preflight refuses."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import (
    NEW_CLUSTER_DEFAULTS,
    MachineSize,
    defaults_layer,
    parse_settings,
    reservations,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.kubelet import joining_defaults
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_stages
from tests.unit.preflight_world import World

CLUSTER = "kube_control_plane_kubelet_config"
JOINED = {"kubelet_conf": {"server": "https://192.0.2.1:6443"}}


def findings(worker: dict[str, Any], cluster: Any = None, state: str = "existing", **facts: Any) -> list[Finding]:
    node = {"__kube_preflight_node": {"node": {"cpu_count": 2, "memory_mib": 3900, "kubernetes": facts}}}
    hostvars = {"cp1": {"kube_version": "1.36.3", CLUSTER: cluster}, "w1": worker | node}
    context = StageContext(hostvars, groups={"kube_control_plane": ["cp1"]}, plan={"state": state})
    return check_stages({"node_settings": ["w1"]}, context)


@pytest.mark.parametrize(
    ("cpus", "mib", "cpu", "memory"),
    [
        (1, 950, "60m", "256Mi"),
        (2, 3900, "70m", "1024Mi"),
        (4, 15900, "80m", "2688Mi"),
        (64, 257000, "230m", "12032Mi"),
    ],
)
def test_reservations_follow_the_machine_but_not_a_kernel_update(cpus: int, mib: int, cpu: str, memory: str) -> None:
    assert (
        reservations(MachineSize(cpus, mib))
        == reservations(MachineSize(cpus, mib - 30))
        == {"cpu": cpu, "memory": memory}
    )


@pytest.mark.parametrize(
    ("given", "reserved", "shuts_down"),
    [
        ({}, ["cpu", "memory"], True),
        ({"reserve_resources": "no"}, [], True),
        ({"graceful_shutdown": False}, ["cpu", "memory"], False),
        ({"cluster_config": {"kubeReserved": {"memory": "1Gi"}, "shutdownGracePeriod": "0s"}}, ["cpu"], False),
        ({"config": {"systemReserved": {"memory": "1Gi"}, "reservedSystemCPUs": "0"}}, [], True),
        ({"extra_args": ["--system-reserved=cpu=1"]}, [], True),
        ({"extra_args": ["--config-dir=/etc/mine"]}, [], False),
    ],
)
def test_defaults_give_way_to_the_inventory(given: dict[str, Any], reserved: list[str], shuts_down: bool) -> None:
    layer = defaults_layer(parse_settings(given), MachineSize(2, 3900), NEW_CLUSTER_DEFAULTS)
    assert (list(layer.get("kubeReserved", ())), "shutdownGracePeriod" in layer) == (reserved, shuts_down)


def test_only_nodes_of_the_cluster_pass_on_its_defaults() -> None:
    record = {"kubelet": {"cluster_defaults": ["graceful_shutdown"]}}
    assert joining_defaults([{"kubernetes": JOINED}, {"kubernetes": record}], is_new=False) == []
    assert joining_defaults([{}, {"kubernetes": JOINED | record}], is_new=False) == ["graceful_shutdown"]
    assert joining_defaults([], is_new=True) == sorted(NEW_CLUSTER_DEFAULTS)


@pytest.mark.parametrize(
    "config",
    [
        '{"maxPods": 20}',
        {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "maxPods": 20},
        {"systemReserved": {"cpu": "0.5", "memory": "1.5Gi", "pid": "1e3"}, "cpuManagerPolicy": "static"},
        {"evictionHard": {"memory.available": "7.5%", "nodefs.available": None}},
        {"maxParallelImagePulls": 4, "serializeImagePulls": False, "logging": {"verbosity": 3}},
    ],
)
def test_accepted(config: Any) -> None:
    assert findings({"kubelet_config": config}) == []


@pytest.mark.parametrize(
    ("config", "says"),
    [
        ({"maxpods": 20}, "Did you mean maxPods?"),
        ({"max-pods": 20}, "Did you mean maxPods?"),
        ({"memorySwap": {"swapBehaviour": "NoSwap"}}, "Did you mean swapBehavior?"),
        ({"maxPods": "20"}, "without quotes"),
        ({"maxPods": True}, "whole number"),
        ({"maxPods": None}, "is empty"),
        ({"kubeReserved": {"cpu": 1}}, "as a string"),
        ({"kubeReserved": {"memory": "1GB"}}, "a quantity"),
        ({"kubeReserved": "cpu=1"}, "a mapping"),
        ({"allowedUnsafeSysctls": "net.*"}, "a list"),
        ({"shutdownGracePeriod": 30}, "a duration"),
        ({"defaultPodSysctls": {}}, "before Kubernetes 1.37"),
        ({"clusterDomain": "a.example"}, "kube_dns_domain"),
        ({"staticPodURLHeader": {"a": ["hunter2"]}}, "whole cluster"),
        ({"mergeDefaultEvictionSettings": True}, "would ignore"),
        ({"imageGCHighThresholdPercent": 70}, "to less than 70"),
        ({"imageMaximumGCAge": "1m"}, "more than 120s"),
        ({"maxParallelImagePulls": 4}, "serializeImagePulls: false"),
        ({"evictionSoft": {"memory.available": "1Gi"}}, "evictionSoftGracePeriod"),
        ({"enforceNodeAllocatable": ["pods", "kube-reserved"]}, "kubeReservedCgroup"),
        ({"cpuManagerPolicy": "static"}, "no CPU is reserved"),
        ({"shutdownGracePeriodCriticalPods": "1m"}, "at least 60s"),
        ({"systemReserved": {"memory": "8Gi"}}, "8292 MiB, but the machine has 3900 MiB"),
        ({"systemReserved": {"cpu": "3"}}, "the machine has 2"),
    ],
)
def test_refused(config: dict[str, Any], says: str) -> None:
    (finding,) = findings({"kubelet_config": config})
    assert (finding.host, finding.level) == ("w1", "fatal")
    assert says in f"{finding.found} {finding.next_step}"
    assert "hunter2" not in str(finding)


def test_layers_are_checked_together() -> None:
    high = {"kubelet_config": {"imageGCHighThresholdPercent": 70}}
    assert findings(high, {"imageGCLowThresholdPercent": 60}) == []
    assert findings(high | {"kubelet_extra_args": ["--image-gc-low-threshold=60"]}) == []
    static = {"kubelet_config": {"cpuManagerPolicy": "static"}}
    assert findings(static, state="new") == []
    assert findings(static, **JOINED, kubelet={"cluster_defaults": ["reserve_resources"]}) == []


@pytest.mark.parametrize("flag", ["--max-pods=9", "--max_pods 9", "--config-dir=/etc/mine"])
def test_a_flag_must_not_hide_a_field(flag: str) -> None:
    (finding,) = findings({"kubelet_config": {"maxPods": 20}, "kubelet_extra_args": [flag]})
    assert "in kubelet_extra_args would" in finding.found


@pytest.mark.parametrize(
    ("cluster", "state", "level"),
    [
        ({"maxpods": 20}, "new", "fatal"),
        ({"maxpods": 20}, "existing", "warning"),
        ({"kubeReserved": {"mem": "1Gi"}}, "existing", "fatal"),
    ],
)
def test_an_ignored_field_does_not_stop_a_running_cluster(cluster: dict[str, Any], state: str, level: str) -> None:
    (finding,) = findings({}, cluster, state)
    assert (finding.level, finding.found.startswith(CLUSTER)) == (level, True)


def test_graceful_shutdown_needs_logind() -> None:
    assert findings({}, **JOINED, kubelet={"logind": False, "cluster_defaults": ["graceful_shutdown"]}) == []
    assert findings({}, kubelet={"logind": False}) == []
    (finding,) = findings({}, state="new", kubelet={"logind": False})
    assert (finding.level, "D-Bus" in finding.found) == ("warning", True)


@pytest.mark.parametrize(
    ("name", "value", "says"),
    [
        ("kubelet_extra_args", ["--system-reserved=cpu=500m,memory=1Gi", "--v", 2, "--max-pods 9"], ""),
        ("kubelet_extra_args", "--v=2,--max-pods=9", ""),
        ("kubelet_extra_args", "--system-reserved=cpu=500m,memory=1Gi", "Found: 'memory'. Next: Write a list"),
        ("kubelet_extra_args", ["max-pods=9"], "only flags"),
        ("kubelet_extra_args", [{"--max-pods": 9}], "a mapping, not a string"),
        ("kubelet_extra_args", ["--v=2\n--max-pods=9"], "not one line"),
        ("kubelet_extra_args", ["--a='b"], "not closed"),
        ("kubelet_graceful_shutdown", "45s", "true, false or auto"),
        ("kube_host_sysctls", {"net.ipv4.tcp_rmem": "4096 87380", "vm.swappiness": 0}, ""),
        ("kube_host_sysctls", {"net.ipv4.tcp_syncookies": True}, "Write 1"),
        ("kube_host_sysctls", {"net.ipv4.tcp_rmem": [4096, 87380]}, '"4096 87380"'),
        ("kube_host_sysctls", {"vm.swappiness": None}, "Write a number"),
        ("kube_host_sysctls", {"net": {"core": 1}}, "full name"),
    ],
)
def test_forms_of_flags_and_sysctls(name: str, value: Any, says: str) -> None:
    error = role_arguments.read({name: value})[1].get(name, "")
    assert says in error
    assert bool(error) == bool(says)


def test_host_checks_use_the_settings_of_each_host() -> None:
    world = World()
    for name in ("cp1", "w1", "w2"):
        world.nodes[name]["swap"] = ["/dev/sda2"]
    world.hosts["w1"] |= {"kube_host_swap": "keep", "kubelet_config": {"failSwapOn": False, "evictionHard": 1}}
    world.hosts["w2"] |= {"kube_host_swap": "keep"}
    assert {finding.host: finding.level for finding in world.findings("swap")} == {"cp1": "warning", "w2": "fatal"}
