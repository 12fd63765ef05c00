# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset removes everything that this collection installed and nothing else, even if interrupted at any point."""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import (
    ApiError,
    CommandError,
    InputError,
    RefusedError,
    UnreachableError,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member_probe import MemberProbe
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.application_data import local_volumes
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.cluster import ResetDependencies
from ansible_collections.quorum.kubeadm.plugins.modules import node_reset as subject
from tests.unit.doubles.killed import Killed
from tests.unit.plugins.module_utils import firewall_samples
from tests.unit.plugins.module_utils.fake_host import ok, tree
from tests.unit.plugins.modules.support import run_module
from tests.unit.reset_world import POD, SHIM, VIP, ResetHost, blank, control_plane, files

pytestmark = pytest.mark.usefixtures("no_syncs")

OPTIONS: dict[str, Any] = {
    "name": "cp1", "confirm": "cp1", "force": False, "leaving": False, "delete_data": False, "vip": "", "cni_files": [],
    "etcd_endpoints": [], "api_endpoints": [], "ports": [6443], "grace_seconds": 0.0, "timeout": 10.0,
    "monitor_only": False,
}  # fmt: skip


@pytest.fixture(autouse=True)
def no_waiting(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("time.sleep", lambda _seconds: None)


def unreachable(_endpoints: Sequence[str]) -> Sample:
    raise UnreachableError("No etcd endpoint answers")


def dependencies(host: ResetHost, **given: Any) -> ResetDependencies:
    return ResetDependencies(
        **{"observe": unreachable, "has_node": lambda _urls, _name: False, "kill": host.kill, **given}
    )


def reset(
    host: ResetHost, *, check_mode: bool = False, asked: ResetDependencies | None = None, **options: Any
) -> dict[str, Any]:
    return subject.reset(host, {**OPTIONS, **options}, check_mode=check_mode, dependencies=asked or dependencies(host))


def test_a_control_plane_becomes_blank_and_what_others_have_stays(tmp_path: Path) -> None:
    bare = files(blank(tmp_path / "bare"))
    host = control_plane(tmp_path / "host")
    done = reset(host)
    assert done["changed"] is True
    assert done["leftovers"] == []
    kept = {"/people/ann/.kube/config", "/var/lib/etcd-removed"}
    assert files(host) == bare | kept
    assert [link["ifname"] for link in host.links] == ["lo", "eth0", "cni00"]
    assert host.tables == ["ip mine"]
    assert host.active == host.enabled == set()
    assert host.containers == []
    assert not host.lives(POD)
    assert not host.lives(SHIM)
    assert not host.exists("/etc/kubernetes")
    assert done["left_alone"] == [
        "/etc/cni/net.d/87-podman.conflist is not from a known pod network",
        "/people/ann/.kube/config has other clusters as well",
    ]
    (data,) = done["etcd_data"]
    assert host.read_text(f"{data}/wal/0") == "x"


def test_check_mode_returns_the_steps_and_changes_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("time.strftime", lambda *_args: "20260101T000000Z")
    host = control_plane(tmp_path)
    before = tree(tmp_path)
    planned = reset(host, check_mode=True)
    assert tree(tmp_path) == before
    assert host.changed() == []
    assert reset(host)["steps"] == planned["steps"]


def test_a_blank_host_is_left_as_it_is(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    reset(host)
    host.calls.clear()
    before = tree(tmp_path)
    again = reset(host)
    assert (again["changed"], again["steps"], again["leftovers"]) == (False, [], [])
    assert host.changed() == []
    assert tree(tmp_path) == before


def test_ports_that_were_opened_for_the_cluster_are_closed_and_those_of_the_user_stay(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    for path, text in (("ufw.conf", "ENABLED=yes\n"), ("user.rules", firewall_samples.UFW_RULES)):
        host.write(f"/etc/ufw/{path}", text)
    host.programs["ufw"] = ok()
    done = reset(host)
    assert done["leftovers"] == []
    assert "ufw delete allow from 10.0.0.12" in host.changed()
    rules = host.read_text("/etc/ufw/user.rules") or ""
    assert "--dport 22 -j ACCEPT" in rules
    assert "comment=" not in rules


def test_static_pods_and_services_go_in_an_order_in_which_nothing_comes_back(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    steps = reset(host)["steps"]

    def at(beginning: str) -> int:
        return next(number for number, step in enumerate(steps) if step.startswith(beginning))

    assert at("stop and disable kubelet") < at("remove the static pods") < at("stop 2 containers")
    assert at("stop 2 containers") < at("stop and disable containerd") < at("unmount") < at("remove /var/lib/kubelet")
    assert at("stop and disable keepalived") < at("remove the VIP")
    assert at("keep etcd's data") < at("remove /var/lib/kubelet")
    assert steps[-1] == f"remove {owned.LAST_FILE}"


class Death:
    """Interrupts the run before the n-th change."""

    def __init__(self, after: int) -> None:
        self.left = after

    def __call__(self, _what: str) -> None:
        self.left -= 1
        if self.left < 0:
            raise Killed


def mortal(monkeypatch: pytest.MonkeyPatch, death: Death) -> None:
    """Count file changes as interruption points too."""

    def counted(real: Any) -> Any:
        def call(*args: Any, **named: Any) -> Any:
            death("")
            return real(*args, **named)

        return call

    for module, name in ((os, "unlink"), (os, "rename"), (os, "rmdir"), (shutil, "rmtree")):
        monkeypatch.setattr(module, name, counted(getattr(module, name)))


@pytest.mark.slow
def test_a_run_that_is_killed_anywhere_is_finished_by_the_next(tmp_path: Path) -> None:
    whole = control_plane(tmp_path / "whole")
    reset(whole)
    wanted = files(whole)
    points = 0
    while True:
        host = control_plane(tmp_path / str(points))
        death = Death(points)
        host.die = death
        with pytest.MonkeyPatch.context() as patch:
            mortal(patch, death)
            try:
                reset(host)
            except Killed:
                pass
            else:
                break
        host.die = lambda _what: None
        done = reset(host)
        assert done["leftovers"] == [], points
        assert files(host) == wanted, points
        assert [link["ifname"] for link in host.links] == ["lo", "eth0", "cni00"], points
        assert host.active == host.enabled == set(), points
        shutil.rmtree(host.root)
        points += 1
    assert points > 50


@pytest.mark.parametrize("confirm", ["", "cp", "cp10", "CP1", "cp1 ", "all"])
def test_only_the_host_s_own_name_confirms(tmp_path: Path, confirm: str) -> None:
    host = control_plane(tmp_path)
    before = tree(tmp_path)
    with pytest.raises(RefusedError, match="not the name of this host"):
        reset(host, confirm=confirm, force=True)
    assert tree(tmp_path) == before
    assert host.calls == []


def refused(host: ResetHost, match: str, **options: Any) -> RefusedError:
    before = tree(Path(host.root))
    with pytest.raises(RefusedError, match=match) as caught:
        reset(host, **options)
    assert tree(Path(host.root)) == before
    assert host.changed() == []
    return caught.value


def test_another_node_behind_the_name_is_refused_by_force_too(tmp_path: Path) -> None:
    error = refused(control_plane(tmp_path), "not the host that was named", name="cp10", confirm="cp10", force=True)
    assert error.found == "Kubernetes or etcd knows it as cp1"


def test_kubernetes_that_is_not_ours_is_refused(tmp_path: Path) -> None:
    host = blank(tmp_path)
    host.write(f"{owned.PKI}/ca.crt", "x")
    host.write(owned.UNIT_FILES[owned.KUBELET], "[Unit]\n")
    refused(host, "was not set up by quorum.kubeadm", force=True)
    host.active.add(owned.KUBELET)
    refused(host, "was not set up by quorum.kubeadm", force=True)


def test_a_node_that_its_cluster_has_is_refused(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    asked: list[Any] = []

    def has_node(urls: Sequence[str], name: str) -> bool:
        asked.append((list(urls), name))
        return True

    living = dependencies(host, has_node=has_node)
    error = refused(host, "still a node of a running cluster", asked=living, api_endpoints=["https://192.0.2.22:6443"])
    assert asked == [(["https://192.0.2.22:6443"], "cp1")]
    assert "remove_node" in error.next_step
    assert reset(host, force=True, asked=living)["leftovers"] == []


def test_a_node_that_is_leaving_may_still_be_there_but_no_member(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    members = sample(("cp1", "192.0.2.21", True), ("cp2", "192.0.2.22", True))
    still = dependencies(host, has_node=lambda _urls, _name: True, observe=lambda _endpoints: members)
    refused(host, "still a member of a running etcd cluster", asked=still, leaving=True)
    gone = dependencies(host, has_node=lambda _urls, _name: True)
    assert reset(host, leaving=True, asked=gone)["leftovers"] == []


@pytest.mark.parametrize(
    ("answer", "allowed"),
    [
        (ApiError("no", status=401), False),
        (ApiError("no", status=503), False),
        (UnreachableError("nobody"), True),
        (InputError("no certificate"), True),
    ],
)
def test_what_the_api_answers_decides(tmp_path: Path, answer: Exception, allowed: bool) -> None:
    def has_node(_urls: Sequence[str], _name: str) -> bool:
        raise answer

    host = control_plane(tmp_path)
    if allowed:
        assert reset(host, asked=dependencies(host, has_node=has_node))["leftovers"] == []
    else:
        refused(host, "still a node of a running cluster", asked=dependencies(host, has_node=has_node))


def sample(*members: tuple[str, str, bool]) -> Sample:
    """Members are given as (name, address, whether it responds)."""
    listed = tuple(
        Member(id=f"a{number}", name=name, peer_urls=(f"https://{address}:2380",))
        for number, (name, address, _answers) in enumerate(members)
    )
    probes = {f"a{number}": MemberProbe(status={} if row[2] else None) for number, row in enumerate(members)}
    return Sample(listed, probes)


@pytest.mark.parametrize(
    ("members", "allowed"),
    [
        ([("cp1", "192.0.2.21", True), ("cp2", "192.0.2.22", True)], False),
        # The name is irrelevant: the member is identified by this host's peer URL.
        ([("other", "192.0.2.21", True), ("cp2", "192.0.2.22", True)], False),
        ([("cp1", "192.0.2.99", True), ("cp2", "192.0.2.22", True)], True),
        ([("cp1", "192.0.2.21", True)], True),
        ([("cp1", "192.0.2.21", True), ("cp2", "192.0.2.22", False)], True),
        ([("cp1", "192.0.2.21", False), ("cp2", "192.0.2.22", True), ("cp3", "192.0.2.23", False)], False),
    ],
)
def test_a_member_that_others_keep_is_refused(tmp_path: Path, members: Any, allowed: bool) -> None:
    host = control_plane(tmp_path)
    asked: list[str] = []

    def observe(endpoints: Sequence[str]) -> Sample:
        asked.extend(endpoints)
        return sample(*members)

    living = dependencies(host, observe=observe)
    if allowed:
        assert reset(host, asked=living)["leftovers"] == []
    else:
        error = refused(
            host, "still a member of a running etcd cluster", asked=living, etcd_endpoints=["https://192.0.2.23:2379"]
        )
        assert f"member {members[0][0]}, ID a0; " in error.found
        assert reset(host, force=True, asked=living)["leftovers"] == []
        assert asked == ["https://127.0.0.1:2379", "https://192.0.2.22:2379", "https://192.0.2.21:2379",
                         "https://192.0.2.23:2379"]  # fmt: skip


def test_an_etcd_that_cannot_be_asked_is_refused(tmp_path: Path) -> None:
    def observe(_endpoints: Sequence[str]) -> Sample:
        raise InputError("no certificates", found="[Errno 2] No such file")

    host = control_plane(tmp_path)
    refused(host, "Cannot check whether this host is a member", asked=dependencies(host, observe=observe))


def test_data_of_a_member_are_deleted_only_when_asked_for(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.write("/var/lib/etcd/member-removed-20250101T000000Z/wal/0", "old")
    host.write("/var/lib/etcd/mine", "x")
    done = reset(host, delete_data=True)
    assert done["etcd_data"] == []
    assert {name for name in files(host) if "/etcd" in name and name.startswith("/var/lib")} == {"/var/lib/etcd/mine"}


def test_etcd_s_data_stay_within_a_file_system_of_their_own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    real = os.rename

    def rename(source: str, target: str) -> None:
        if "/var/lib/etcd-removed-" in target:
            raise OSError(18, "Invalid cross-device link")
        real(source, target)

    monkeypatch.setattr(os, "rename", rename)
    done = reset(control_plane(tmp_path))
    (data,) = done["etcd_data"]
    assert data.startswith("/var/lib/etcd/member-removed-")


def test_an_etcd_of_somebody_else_is_not_touched(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    os.unlink(host.real(f"{owned.PKI}/etcd/server.crt"))
    host.active.add(owned.ETCD)
    host.enabled.add(owned.ETCD)
    done = reset(host, asked=dependencies(host, observe=lambda _endpoints: sample()))
    assert done["leftovers"] == []
    assert host.active == host.enabled == {owned.ETCD}
    assert host.exists("/var/lib/etcd/member/wal/0")


def test_a_load_balancer_of_somebody_else_is_not_touched(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    for path in (owned.UNIT_FILES[owned.HAPROXY], owned.UNIT_FILES[owned.KEEPALIVED]):
        host.write(path, "# mine\n    virtual_ipaddress {\n        192.0.2.100/32\n    }\n")
    assert reset(host)["leftovers"] == []
    assert host.active == host.enabled == {owned.HAPROXY, owned.KEEPALIVED}
    assert host.exists(owned.UNIT_FILES[owned.HAPROXY])
    assert VIP in str(host.links)


def test_a_runtime_that_others_use_goes_on(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.namespaces["moby"] = ["docker1"]
    done = reset(host)
    assert done["leftovers"] == []
    assert host.active == {owned.CONTAINERD}
    assert host.containers == []
    assert host.exists("/etc/containerd/config.toml")
    assert "containerd runs containers of other software (namespaces: moby)" in done["left_alone"]
    assert reset(host)["steps"] == []


def test_what_is_mounted_is_never_deleted(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.stubborn = {"umount"}
    with pytest.raises(CommandError, match="something is mounted in it") as caught:
        reset(host)
    assert caught.value.found == "/var/lib/kubelet/pods/p/volumes/v"
    assert host.exists("/var/lib/kubelet/pods/p/volumes/v/f")
    host.stubborn = set()
    assert reset(host)["leftovers"] == []


def test_where_the_machine_is_a_pod_itself_no_process_is_ended_by_its_cgroup(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.write("/proc/self/cgroup", "0::/kubepods.slice/pod1/machine\n")
    host.process(POD, "postgres", "/kubepods.slice/pod1/postgres")
    assert reset(host)["leftovers"] == []
    assert host.lives(POD)


def test_the_network_of_a_manifest_of_one_s_own_goes_when_it_is_named(tmp_path: Path) -> None:
    host = control_plane(tmp_path)
    host.write("/etc/cni/net.d/10-own.conf", '{"name": "own"}')
    host.write("/var/lib/cni/networks/own/10.244.0.9", "x")
    reset(host, cni_files=["10-own.conf"])
    assert not host.exists("/etc/cni/net.d/10-own.conf")
    assert not host.exists("/var/lib/cni/networks/own")
    assert host.exists("/etc/cni/net.d/87-podman.conflist")


def test_as_ansible_calls_it_a_wrong_name_is_refused(tmp_path: Path) -> None:
    result = run_module("node_reset", {"name": "node1", "confirm": "node10"}, check=True)
    assert result["failed"] is True
    assert result["error"]["where"] == "node1"


@pytest.mark.parametrize("delete_data", [False, True])
def test_application_data_is_kept_and_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, delete_data: bool
) -> None:
    host = control_plane(tmp_path)
    kept = {"/var/lib/rook/mon-a/keyring", "/opt/local-path-provisioner/pvc-1_shop_db/table"}
    kept.add("/var/lib/fluent-bit/containers.db")
    for path in kept:
        host.write(path, "data")
    run, disks = host.run, "/dev/sda \n/dev/sda1 ext4\n/dev/sdb ceph_bluestore\n/dev/mapper/ceph--1-osd--block--2 \n"
    monkeypatch.setattr(host, "run", lambda argv, **more: ok(disks) if argv[0] == "lsblk" else run(argv, **more))
    planned, done = reset(host, check_mode=True), reset(host, delete_data=delete_data)
    assert kept <= files(host)
    assert done["leftovers"] == []
    expected = {"/var/lib/rook", "/opt/local-path-provisioner", "/dev/sdb", "/dev/mapper/ceph--1-osd--block--2"}
    for result in (planned, done):
        named = {line.partition(": ")[0] for line in result["sensitive"]}
        assert {*expected, "/var/lib/fluent-bit"} <= named
        assert "/dev/sda1" not in named


def test_local_volumes_outside_the_default_directory_are_reported() -> None:
    pod = "/var/lib/kubelet/pods/1/volumes/kubernetes.io~local-volume"
    mountinfo = (
        f"5 1 8:1 /opt/local-path-provisioner/pvc-1 {pod}/pvc-1 rw - ext4 /dev/sda1 rw\n"
        f"6 1 8:17 /my\\040data/pvc-2 {pod}/pvc-2 rw shared:1 - xfs /dev/sdb1 rw\n"
    )
    assert local_volumes(mountinfo) == ["/my data/pvc-2 on /dev/sdb1: the data of the volume pvc-2"]
