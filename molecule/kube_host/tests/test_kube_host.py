"""Kernel settings apply now and after a reboot, the required tools are installed, and the hostname is set."""

from __future__ import annotations

import pytest
from testinfra.host import Host

testinfra_hosts = ["ssh://cp1", "ssh://w1"]
SYSCTLS = {
    "net.ipv4.ip_forward": 1,
    "net.bridge.bridge-nf-call-iptables": 1,
    "fs.inotify.max_user_instances": 8192,
    "kernel.panic": 10,
    "vm.dirty_background_bytes": 67108864,
    "net.ipv4.tcp_keepalive_time": 600,
}


@pytest.mark.parametrize("name", SYSCTLS)
def test_kernel_setting_holds_now_and_after_a_reboot(host: Host, name: str) -> None:
    kept = host.file("/etc/sysctl.d/99-zz-quorum-kubeadm.conf")
    assert f"{name} = {SYSCTLS[name]}" in kept.content_string
    assert host.sysctl(name) == SYSCTLS[name]


def test_kernel_modules_are_loaded_at_boot(host: Host) -> None:
    names = host.file("/etc/modules-load.d/quorum-kubeadm.conf").content_string.split()
    assert {"overlay", "br_netfilter"} <= set(names)


def test_only_a_boot_discards_the_network_state_of_pods(host: Host) -> None:
    stale = ["flannel/b38e9560", "networks/cbr0/10.244.1.2", "networks/cbr0/fd00:10:244::2"]
    kept = ["networks/cbr0/last_reserved_ip.0", "networks/other/10.0.0.2"]
    host.check_output(f"for name in {' '.join(stale + kept)}; do install -D /dev/null /var/lib/cni/$name; done")

    def left_by(option: str) -> list[str]:
        host.check_output(f"systemd-tmpfiles --remove {option} quorum-kubeadm.conf")
        return [name for name in stale + kept if host.file(f"/var/lib/cni/{name}").exists]

    assert left_by("") == stale + kept
    assert left_by("--boot") == kept


def test_only_root_can_write_the_files(host: Host) -> None:
    for path in ("/etc/sysctl.d/99-zz-quorum-kubeadm.conf", "/etc/modules-load.d/quorum-kubeadm.conf"):
        found = host.file(path)
        assert (found.user, found.group, found.mode) == ("root", "root", 0o644)


@pytest.mark.parametrize("command", ["conntrack", "ethtool", "socat", "nft", "iptables"])
def test_tools_that_kubeadm_and_kube_proxy_call(host: Host, command: str) -> None:
    assert host.exists(command)


def test_machine_has_its_inventory_name(host: Host) -> None:
    assert host.check_output("hostname") == host.backend.get_hostname()
