# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VM nodes: when KVM is used, what is refused, and which of the lab's overrides a VM gets."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest
import yaml

from lab import inventory, nodes, podman, qemu, settings, uml, umlkernel, vm, vmimage, vmvars
from lab.errors import LabError
from lab.network import VM_MAC_PREFIX
from lab.podman import Container
from lab.settings import CHECKOUT, Settings

TEMPLATE = vm.Template("runner", Path("/image"), vmimage.UML, "KEY")
# These variables describe the lab as a whole. They are not workarounds for containers.
NOT_OVERRIDES = {"ansible_ssh_common_args", "kube_source"}


@pytest.fixture
def lab(tmp_path: Path) -> Settings:
    return settings.load({"XDG_CACHE_HOME": str(tmp_path)})


@pytest.fixture
def commands(monkeypatch: pytest.MonkeyPatch) -> list[list[str]]:
    """The commands for podman. Every node boots at once."""
    asked: list[list[str]] = []

    def run(command: list[str], **_more: Any) -> CompletedProcess[str]:
        asked.append(command)
        return CompletedProcess(command, 0)

    monkeypatch.setattr(nodes, "run", run)
    monkeypatch.setattr(nodes, "containers", lambda _settings: {})
    monkeypatch.setattr(nodes, "_wait_until_booted", lambda *_: None)
    monkeypatch.setattr(nodes, "allow_reboots", lambda *_: None)
    monkeypatch.setattr(nodes.nodeimage, "ensure", lambda *_: "image")
    monkeypatch.setattr(nodes.sshkey, "ensure", lambda *_: Path("/key"))
    monkeypatch.setattr(nodes.network, "ensure", lambda *_: "net")
    monkeypatch.setattr(nodes.network, "keep_inside", lambda *_: None)
    monkeypatch.setattr(vm, "template", lambda *_: TEMPLATE)
    return asked


def machine(lab: Settings, name: str, kind: str = "") -> Container:
    return Container(lab.node(name), name, "running", "", 0, vm=kind)


@pytest.mark.parametrize(
    ("flags", "ioctl_works", "expected"),
    [("fpu vmx sse", True, True), ("fpu svm", True, True), ("fpu svm_lock", True, False), ("fpu vmx", False, False)],
)
def test_kvm_needs_the_cpu_flag_and_a_working_device(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, flags: str, ioctl_works: bool, expected: bool
) -> None:
    (tmp_path / "cpuinfo").write_text(f"model\t: 1\nflags\t\t: {flags}\n")
    (tmp_path / "kvm").touch()
    if ioctl_works:
        monkeypatch.setattr(qemu.fcntl, "ioctl", lambda device, *_: qemu.os.dup(device.fileno()))
    assert qemu.has_kvm(tmp_path / "kvm", tmp_path / "cpuinfo") == expected


@pytest.mark.parametrize("hypervisor", [vmimage.KVM, vmimage.UML])
def test_a_vm_has_the_mac_prefix_that_the_firewall_confines(lab: Settings, hypervisor: str) -> None:
    words = vm.container_arguments(lab, lab.node("w3"), replace(TEMPLATE, hypervisor=hypervisor))
    assert f",mac={VM_MAC_PREFIX}:c7:00:2b" in " ".join(words)
    assert ("/dev/kvm" in words) == (hypervisor == vmimage.KVM)


def test_the_first_control_plane_and_worker_do_not_share_a_cpu(lab: Settings) -> None:
    assert [uml.host_cpu(lab.node(name), {4, 6}) for name in ("cp1", "w1")] == [4, 6]
    assert uml.host_cpu(lab.node("w3"), {2}) == 2


def test_an_option_that_the_kernel_has_dropped_is_noticed() -> None:
    wanted = "# Packet filter\nCONFIG_NF_TABLES=m\nCONFIG_NF_TABLES_IPV4=y\n"
    actual = "CONFIG_NF_TABLES=m\n# CONFIG_NF_TABLES_IPV4 is not set\n"
    assert umlkernel.ignored_options(wanted, actual) == ["CONFIG_NF_TABLES_IPV4=y"]


def test_selinux_needs_a_vm(lab: Settings, commands: list[list[str]]) -> None:
    with pytest.raises(LabError, match="needs a kernel of its own"):
        nodes.up(lab, ["w1"], vmimage.SELINUX)
    assert commands == []
    assert "lsm=yama,selinux" in vm.kernel_arguments(lab, lab.node("w1"), replace(TEMPLATE, suite=vmimage.SELINUX))


def test_a_lab_without_vms_builds_nothing_for_them(
    lab: Settings, commands: list[list[str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(vm, "template", lambda *_: pytest.fail("only VMs need these images"))
    nodes.up(lab, ["w1"])
    assert commands[-1][-1] == "image"


def test_a_vm_stays_a_vm_until_it_is_removed(lab: Settings, commands: list[list[str]]) -> None:
    nodes.up(lab, ["w3"], vms=["w3"])
    (lab.vm_directory("w3") / "disk.qcow2").touch()
    commands.clear()
    nodes.recreate(lab, ["w1", "w3"])
    started = {command[command.index("--hostname") + 1]: command for command in commands if "--detach" in command}
    assert [name for name, command in started.items() if "quorum.vm=uml" in command] == ["w3"]
    assert not list(lab.vm_directory("w3").iterdir())
    argv = podman.exec_argv(lab, "w3", ["echo", "a b"])
    assert (argv[0], *argv[-2:]) == ("ssh", "lab@10.199.0.43", "sudo echo 'a b'")
    nodes.remove(lab, ["w3"])
    assert podman.exec_argv(lab, "w3", ["true"])[0] == "podman"


@pytest.mark.usefixtures("commands")
def test_down_removes_the_disk_of_a_vm_whose_container_is_gone(lab: Settings, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(nodes.network, "remove", lambda _settings: None)
    monkeypatch.setattr(nodes, "set_cpu_weight", lambda: None)
    own, of_another_lab = lab.vm_directory("w1"), lab.vm_directory("second-w1")
    for disk in (own, of_another_lab):
        disk.mkdir(parents=True)
    nodes.down(lab)
    assert (own.exists(), of_another_lab.exists()) == (False, True)


def test_an_existing_container_is_not_replaced_with_a_vm(lab: Settings) -> None:
    with pytest.raises(LabError, match="recreate --vm w1"):
        nodes.virtual_nodes(["w1"], ["w1"], {"w1": machine(lab, "w1")})


@pytest.mark.parametrize(
    ("change", "suite", "says"),
    [({}, "rocky9", "--suite rocky9"), ({"monitored": True}, "trixie", "--monitors"),
     ({"machines": "delivered"}, "trixie", "--machines delivered")],
)  # fmt: skip
def test_unsupported_options_are_refused_before_a_node_is_removed(
    lab: Settings, commands: list[list[str]], change: dict[str, Any], suite: str, says: str
) -> None:
    with pytest.raises(LabError, match=says):
        nodes.recreate(replace(lab, **change), ["w3"], suite, ["w3"])
    assert commands == []


def test_every_container_override_is_undone_with_the_default_of_the_collection() -> None:
    overrides = yaml.safe_load((inventory.GROUP_VARS / "all.yml").read_text())
    defaults = {}
    for path in CHECKOUT.glob("roles/*/defaults/main.yml"):
        defaults |= yaml.safe_load(path.read_text()) or {}
    assert {name: defaults[name] for name in set(overrides) - NOT_OVERRIDES} == vmvars.PER_HOST | vmvars.CLUSTER_WIDE


def rendered(lab: Settings, *machines: Container) -> dict[str, Any]:
    content = inventory.inventory(lab, [one.node for one in machines], Path("/key"), machines=machines)
    found: dict[str, Any] = yaml.safe_load(inventory.render(content))["all"]
    return found


def test_beside_containers_only_the_vm_gets_the_defaults(lab: Settings) -> None:
    found = rendered(lab, machine(lab, "w1"), machine(lab, "w3", vmimage.UML))
    hosts = found["children"]["kube_node"]["hosts"]
    assert (vmvars.LOGIN | vmvars.PER_HOST | vmvars.ONE_CPU).items() <= hosts["w3"].items()
    assert found["vars"]["kube_preflight_min_cpus_control_plane"] == 1
    assert "--fail-swap-on=true" in hosts["w3"]["kubelet_extra_args"]
    assert not set(vmvars.CLUSTER_WIDE) & set(hosts["w3"])
    assert not set(vmvars.PER_HOST) & set(hosts["w1"])


def test_a_lab_of_kvm_machines_has_no_override_at_all(lab: Settings) -> None:
    found = rendered(lab, machine(lab, "cp1", vmimage.KVM), machine(lab, "pub1"))
    host = found["children"]["kube_control_plane"]["hosts"]["cp1"]
    assert (vmvars.PER_HOST | vmvars.CLUSTER_WIDE).items() <= host.items()
    assert "kubelet_extra_args" not in host
