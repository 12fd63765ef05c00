# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight on freshly provisioned machines, with facts read from the files of such a machine."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import delivered as subject
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import World, blank, existing

RESOLVED, NETWORK_MANAGER = subject.RESOLVED_CONF, subject.NETWORK_MANAGER_CONF
HOLD = "import fcntl, sys; f = open(sys.argv[1], 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print(flush=True); input()"


def facts(root: Path, *, resolved: bool = False, **files: str) -> dict[str, Any]:
    """Return the facts of a machine with these files. files: keyed by path, without the leading slash."""
    host = FakeHost(root)
    for path, text in {"etc/ssl/certs/ca-certificates.crt": "x", **files}.items():
        host.write(f"/{path}", text)
    return subject.read_delivered(host, resolved=resolved)


def world_with(found: dict[str, Any], world: World | None = None) -> World:
    world = world or blank()
    world.cluster["kube_source"] = "public"
    world.nodes["w1"]["delivered"] = found
    return world


@pytest.mark.parametrize(
    ("etc", "resolved", "found"),
    [
        ("nameserver 127.0.0.1\n", None, "name server 127.0.0.1"),
        ("nameserver 10.0.0.2\nnameserver ::1\n", None, "name server 10.0.0.2, ::1"),
        ("search example.com\n", None, "lists no name server"),
        ("nameserver 10.0.0.2\n", None, ""),
        # This is the address of systemd-resolved itself, so the kubelet reads the other resolv.conf.
        ("nameserver 127.0.0.53\n", "nameserver 10.0.0.2\n", ""),
        ("nameserver 127.0.0.53\n", "nameserver 127.0.0.1\n", RESOLVED),
    ],
)
def test_name_servers_that_pods_cannot_reach(tmp_path: Path, etc: str, resolved: str | None, found: str) -> None:
    files = {"etc/resolv.conf": etc, **({RESOLVED[1:]: resolved} if resolved else {})}
    world = world_with(facts(tmp_path, resolved=bool(resolved), **files))
    assert found in world.only_finding("resolver").found if found else not world.findings("resolver")
    world.rules["kubelet_config"] = {"resolvConf": "/etc/kubernetes/resolv.conf"}
    assert "does not exist" in world.only_finding("resolver").found
    world.hosts["w1"]["user_files"] = ["/etc/kubernetes/resolv.conf"]
    assert not world.findings("resolver")


def test_the_advice_names_a_file_with_usable_servers_and_a_running_node_is_only_told(tmp_path: Path) -> None:
    files = {"etc/resolv.conf": "nameserver 127.0.0.1\n", NETWORK_MANAGER[1:]: "nameserver 10.0.0.2\n"}
    finding = world_with(facts(tmp_path, **files), existing()).only_finding("resolver", "warning")
    assert f"for this host only: kubelet_config: {{resolvConf: {NETWORK_MANAGER}}}" in finding.next_step


def test_whoever_uses_the_package_manager_is_named(tmp_path: Path) -> None:
    assert facts(tmp_path)["package_lock"] is None
    lock = FakeHost(tmp_path).write("/var/lib/dpkg/lock-frontend", "")
    assert facts(tmp_path)["package_lock"] is None
    with subprocess.Popen([sys.executable, "-c", HOLD, lock], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout
        holder.stdout.readline()
        FakeHost(tmp_path).write(f"/proc/{holder.pid}/comm", "unattended-upgr\n")
        found = facts(tmp_path)
        holder.communicate(b"\n")
    assert found["package_lock"] == {"pid": holder.pid, "process": "unattended-upgr"}
    world = world_with(found)
    assert f"unattended-upgr (process {holder.pid})" in world.only_finding("packages", "warning").found
    world.cluster["kube_source"] = "bundle"
    assert not world.findings("packages"), "nothing is installed"
    assert not world_with(found, existing()).findings("packages"), "it has all packages"


def test_without_ca_certificates_nothing_can_be_downloaded(tmp_path: Path) -> None:
    found = {**facts(tmp_path), "ca_certificates": False}
    assert "apt-get install --yes ca-certificates" in world_with(found).only_finding("ca").next_step
    assert not world_with(found, existing()).findings("ca")


def test_flags_of_the_kubelet_that_have_no_effect_are_told(tmp_path: Path) -> None:
    flags = 'KUBELET_EXTRA_ARGS="--v=4"\n'
    found = facts(tmp_path, **{"etc/sysconfig/kubelet": flags, "etc/default/kubelet": "KUBELET_EXTRA_ARGS=\n"})
    for world in (blank(), existing()):
        finding = world_with(found, world).only_finding("kubelet", "warning")
        assert "flags in /etc/sysconfig/kubelet will have no effect: --v=4" in finding.found
    own = {**found, "kubelet_args": {"/etc/default/kubelet": "--v=4"}}
    assert "/etc/default/kubelet" in world_with(own).only_finding("kubelet", "warning").found
    assert not world_with(own, existing()).findings("kubelet"), "written by this collection"


def test_a_machine_with_two_names_and_no_address(tmp_path: Path) -> None:
    """The inventory was written for another tool, with a DNS name for SSH and the internal address in `ip`."""
    world = world_with(facts(tmp_path, **{"etc/resolv.conf": "nameserver 10.0.0.2\n"}))
    world.hosts["w1"].update(ansible_host="w1.example.com", other_addresses=["ip"])
    finding = world.only_finding("input")
    assert "kube_node_ip is not set, and ansible_host is 'w1.example.com'" in finding.found
    assert 'kube_node_ip: "{{ ip }}"' in finding.next_step
