"""What kubeadm and the pinned images need: from a host's files to the finding."""

from __future__ import annotations

import os
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import facts, kernel
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.kernel import modules_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.pod_network import check_cpu_levels
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import World, blank, existing

KVM64 = "fpu cx8 cmov sse sse2 lm pni cx16 x2apic hypervisor lahf_lm"
NEHALEM = f"{KVM64} ssse3 sse4_1 sse4_2 popcnt"
EL10 = "6.12.0-55.9.1.el10_0.x86_64"
CORE_MODULES = ("overlay", "vxlan", "nf_conntrack", "nf_tables")
OPTIONS = [name.partition("|")[0] for name in (*kernel.REQUIRED_OPTIONS, *kernel.CGROUP_V2_OPTIONS)]
IGNORED = "kube_ignore_preflight_errors"


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeHost:
    """A cloud image of Enterprise Linux 10."""
    monkeypatch.setattr(os, "uname", lambda: SimpleNamespace(release=EL10, nodename="w1"))
    host = FakeHost(tmp_path)
    host.write("/sys/fs/cgroup/cgroup.controllers", "cpuset cpu io memory pids\n")
    host.write(f"/boot/config-{EL10}", "".join(f"CONFIG_{name}=m\n" for name in (*OPTIONS, "NF_TABLES_IPV4")))
    for command in ("dnf", *facts.COMMANDS):
        host.write(f"/usr/bin/{command}", "")
    with_modules(host, EL10, *CORE_MODULES)
    return host


def with_modules(host: FakeHost, release: str, *names: str) -> None:
    host.write(f"/lib/modules/{release}/modules.dep", "".join(f"kernel/net/{name}.ko.xz:\n" for name in names))


def inspected(host: FakeHost, world: World | None = None, name: str = "w1", **cluster: Any) -> World:
    world = world or blank()
    world.cluster |= {"kube_source": "public", **cluster}
    world.nodes[name] |= {**facts.read_prerequisites(host), "kernel": kernel.read_kernel(host)}
    return world


def test_the_extra_modules_are_installed_for_the_running_kernel_and_newer_ones(host: FakeHost) -> None:
    newer = "6.12.0-124.8.1.el10_1.x86_64"
    for release in (newer, "6.12.0-55.el10.x86_64"):
        with_modules(host, release, *CORE_MODULES)
    host.write("/lib/modules/6.12.0-200.el10.x86_64/weak-updates/left", "")
    world = inspected(host)
    packages = [f"kernel-modules-extra-{release}" for release in (EL10, newer)]
    assert world.nodes["w1"]["kernel"]["missing_packages"] == packages
    assert not world.findings("kernel")
    with_modules(host, EL10, *CORE_MODULES, *kernel.EXTRA_MODULES)
    assert kernel.read_kernel(host)["missing_packages"] == []


@pytest.mark.parametrize(
    ("release", "packages"),
    [
        ("6.12.0-211.el10.aarch64+64k", ["kernel-64k-modules-extra-6.12.0-211.el10.aarch64"]),
        ("6.12.0-100.28.2.el10uek.x86_64", []),
        ("5.14.0-570.el9.x86_64", []),
        ("6.12.48+deb13-amd64", []),
    ],
)
def test_only_stock_kernels_have_that_package(host: FakeHost, release: str, packages: list[str]) -> None:
    with_modules(host, release, *CORE_MODULES)
    assert kernel.Kernel(host, release).missing_packages() == packages


@pytest.mark.parametrize("name", ["w1", "lb1"])
def test_with_a_bundle_the_command_is_printed(host: FakeHost, name: str) -> None:
    finding = inspected(host, name=name, kube_source="bundle").only_finding("kernel")
    assert "br_netfilter" in finding.found
    assert ("nft_compat, xt_addrtype" in finding.found) == (name == "w1")
    assert f"dnf install --assumeyes kernel-modules-extra-{EL10};" in finding.next_step


def test_missing_iptables_matches_stop_only_a_new_node_that_uses_them(host: FakeHost) -> None:
    with_modules(host, EL10, *CORE_MODULES, "br_netfilter")
    assert "xt_conntrack" in inspected(host, kube_source="bundle").only_finding("kernel").found
    assert inspected(host, existing(), kube_source="bundle").only_finding("kernel", "warning")
    assert inspected(host, kube_source="bundle", kube_cni="none").only_finding("kernel", "warning")


def test_a_container_cannot_tell_which_matches_its_kernel_loads(host: FakeHost) -> None:
    os.remove(host.real(f"/lib/modules/{EL10}/modules.dep"))
    assert kernel.Kernel(host).features().keys().isdisjoint(kernel.XTABLES)
    assert kernel.Kernel(host).missing_packages() == []


def test_a_raspberry_pi_gets_its_boot_parameter(host: FakeHost) -> None:
    host.write("/sys/fs/cgroup/cgroup.controllers", "cpuset cpu io pids\n")
    step = inspected(host).only_finding("cgroup").next_step
    assert "append cgroup_enable=memory to the line in /boot/firmware/cmdline.txt" in step
    assert inspected(host, existing()).only_finding("cgroup", "warning")
    assert inspected(host, **{IGNORED: ["all"]}).only_finding("cgroup", "warning")


def test_a_controller_that_only_kubeadm_wants_can_be_ignored(host: FakeHost) -> None:
    host.write("/sys/fs/cgroup/cgroup.controllers", "cpu io memory pids\n")
    host.write("/sys/fs/cgroup/init.scope/cgroup.procs", "1\n")
    assert inspected(host).only_finding("cgroup").found.endswith(": cpuset, freezer")
    assert not inspected(host, **{IGNORED: ["systemverification"]}).findings("cgroup")


def test_each_host_has_its_own_ignored_checks() -> None:
    world = blank()
    for name in ("w1", "w2"):
        world.nodes[name]["cgroup_controllers"] = ["cpu", "io", "memory", "pids"]
    world.hosts["w1"][IGNORED] = ["SystemVerification"]
    assert world.only_finding("cgroup").host == "w2"
    world.cluster[IGNORED], world.hosts["w1"][IGNORED] = ["all"], []
    assert world.only_finding("cgroup").host == "w1"


def test_the_controllers_of_cgroup_v1(tmp_path: Path) -> None:
    host = FakeHost(tmp_path)
    assert facts.read_cgroup_controllers(host) is None
    host.write("/proc/cgroups", "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpu\t2\t9\t1\nmemory\t0\t1\t0\n")
    assert facts.read_cgroup_controllers(host) == ["cpu"]


def test_the_kernel_configuration_matters_only_for_a_join(host: FakeHost) -> None:
    text = host.read_text(f"/boot/config-{EL10}") or ""
    text = text.replace("NETFILTER_XT_TARGET_REDIRECT", "IP_NF_TARGET_REDIRECT")
    host.write(f"/boot/config-{EL10}", text.replace("CONFIG_CGROUP_BPF=m", "# CONFIG_CGROUP_BPF is not set"))
    assert inspected(host).only_finding("kernel").found.endswith("built without CONFIG_CGROUP_BPF")
    assert not inspected(host, existing()).findings("kernel")
    assert not inspected(host, **{IGNORED: ["SystemVerification"]}).findings("kernel")


def test_kubeadm_must_find_the_kernel_configuration(host: FakeHost) -> None:
    os.remove(host.real(f"/boot/config-{EL10}"))
    assert "cannot read the configuration" in inspected(host).only_finding("kernel").found
    with_modules(host, EL10, *CORE_MODULES, "configs")
    assert not inspected(host).findings("kernel")


def test_an_old_kernel_is_only_a_warning_as_for_kubeadm() -> None:
    world = blank()
    world.nodes["w1"]["os"]["kernel"] = "4.19.0-27-amd64"
    assert world.only_finding("kernel", "warning")


def test_kubeadm_needs_its_commands(host: FakeHost) -> None:
    os.remove(host.real("/usr/bin/losetup"))
    assert "needs losetup," in inspected(host).only_finding("commands").found
    assert not inspected(host, **{IGNORED: ["FileExisting-losetup"]}).findings("commands")


@pytest.mark.parametrize(
    ("cpuinfo", "level"),
    [
        (f"flags\t\t: {KVM64}\nvmx flags\t: ept", 1),
        (f"flags\t\t: {NEHALEM} avx xsave", 2),
        (f"flags\t\t: {NEHALEM} abm avx avx2 bmi1 bmi2 f16c fma movbe xsave", 3),
        ("Features\t: fp asimd", None),
        ("vendor_id\t: User Mode Linux\nflags\t\t: fpu", None),
    ],
)
def test_cpu_level(cpuinfo: str, level: int | None) -> None:
    assert facts.parse_cpu_level(f"processor\t: 0\n{cpuinfo}\n") == level


def test_calico_needs_a_newer_cpu_than_kvm64(host: FakeHost) -> None:
    host.write("/proc/cpuinfo", f"flags\t\t: {KVM64}\n")
    assert "needs an x86-64-v2 CPU" in inspected(host, kube_cni="calico").only_finding("cpu-level").found
    assert inspected(host, existing(), kube_cni="calico").only_finding("cpu-level", "warning")
    assert not inspected(host).findings("cpu-level")
    assert not list(check_cpu_levels("calico", {"w1": 2, "w2": None}))


@pytest.mark.parametrize(
    ("check", "fact", "size", "rule", "name"),
    [
        ("cpu", "cpu_count", 1, "min_cpus_control_plane", "NumCPU"),
        ("memory", "memory_mib", 1500, "min_memory_control_plane", "Mem"),
    ],
)
def test_kubeadm_has_its_own_minimums(check: str, fact: str, size: int, rule: str, name: str) -> None:
    world = blank()
    world.nodes["cp2"][fact] = world.rules[rule] = size
    assert name in world.only_finding(check).next_step
    world.cluster[IGNORED] = [name]
    assert not world.findings(check)
    del world.rules[rule]
    assert world.only_finding(check, "warning")


def one_cpu(*names: str, **variables: Any) -> World:
    world = blank()
    for name in {"cp1", "cp2", "cp3", "w1", "w2"} - set(names):
        world.drop(name)
    for name in names:
        world.nodes[name]["cpu_count"] = 1
        world.hosts[name]["capacity"] = variables
    world.rules["min_cpus_control_plane"] = 1
    world.cluster[IGNORED] = ["NumCPU", "SystemVerification"]
    return world


def test_a_lone_control_plane_with_one_cpu_has_room_for_one_coredns_pod() -> None:
    finding = one_cpu("cp1").only_finding("cpu")
    assert finding.found.startswith("only 1 of 2 CoreDNS pods")
    assert finding.found.endswith("190m on cp1")
    assert finding.next_step.endswith("set kube_control_plane_coredns_replicas to 1")


@pytest.mark.parametrize(
    ("names", "variables", "level"),
    [
        ("cp1 w1", {}, ""),
        ("cp1", {"kube_control_plane_coredns_replicas": "1"}, ""),
        ("cp1", {"kube_control_plane_coredns": False}, ""),
        ("cp1", {"kube_control_plane_coredns_resources": {"requests": {"cpu": "50m"}}}, ""),
        ("cp1", {"kube_control_plane_coredns_resources": {"requests": {"cpu": None}}}, ""),
        ("cp1", {"kube_control_plane_coredns_replicas": "many", "kubelet_config": 7}, ""),
        ("cp1", {"kube_control_plane_coredns_resources": 7}, ""),
        ("cp1", {"kubelet_reserve_resources": False}, ""),
        ("cp1", {"kube_control_plane_etcd_external": {"endpoints": ["https://192.0.2.1:2379"]}}, ""),
        ("cp1", {"kube_control_plane_patches": {"etcd": {}}}, "warning"),
        ("cp1 w1", {"kube_control_plane_coredns_replicas": 9}, ""),
        ("cp1 w1", {"kube_control_plane_coredns_replicas": 10}, "fatal"),
        ("cp1 w1", {"kubelet_config": {"systemReserved": {"cpu": "850m"}}}, "fatal"),
        ("cp1 w1", {"kube_control_plane_kubelet_config": {"reservedSystemCPUs": "0"}}, "fatal"),
        ("cp1 w1", {"kube_node_taints": [{"key": "gpu", "effect": "NoSchedule"}]}, "warning"),
        ("cp1 w1", {"kube_node_taints": [{"key": "CriticalAddonsOnly", "effect": "NoExecute"}]}, ""),
    ],
)
def test_coredns_must_fit(names: str, variables: dict[str, Any], level: str) -> None:
    found = one_cpu(*names.split(), **variables).findings("cpu")
    assert [finding.level for finding in found] == ([level] if level else [])


def test_coredns_is_not_checked_in_a_running_or_partly_known_cluster() -> None:
    assert not one_cpu("cp1").running("cp1").findings("cpu")
    world = one_cpu("cp1", "w1")
    world.outside("w1")
    assert not world.findings("cpu")


@pytest.mark.parametrize(
    ("release", "package"),
    [
        ("5.15.0-1060-raspi", "linux-modules-extra-raspi"),
        ("5.15.0-130-generic", "linux-image-generic"),
        ("6.8.0-52-generic", "linux-image-generic-hwe-22.04"),
    ],
)
def test_ubuntu_also_gets_the_modules_of_later_kernels(release: str, package: str) -> None:
    facts = {"os": {"id": "ubuntu", "version": "22.04", "kernel": release}, "kernel": {"release": release}}
    assert f"-$(uname -r) {package};" in modules_step("w1", parse_node_info("w1", facts))
