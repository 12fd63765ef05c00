# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repair that an error in a log or a full disk gets, and above all the ones that it must not get."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.log_lines import last_errors
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, Shell, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import old_logs
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import HostResults, check_services
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.host_health import parse_health
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.known_errors import ALL, LogSource, repair_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.machines import check_disks
from tests.unit.plugins.module_utils.verify.test_verify_hosts import DISK, GIB, HEALTHY, health

MEMBERS = ("cp1", "cp2", "cp3")
DAMAGE = (
    "panic: freepages: failed to get all reachable pages (page 3: multiple references)",
    "panic: assertion failed: Page expected to be: 33, but self identifies as 68",
    "panic: invalid page type: 4: 10",
    "panic: invalid freelist page: 9, page type is leaf",
)
NO_SPACE = "no space left on device"
EXPIRED = "x509: certificate has expired or is not yet valid: current time 2027 is after 2026"


def playbooks(step: str | None) -> list[str]:
    actions = [action for actions in alternatives_of(step or "") for action in actions]
    return [action.name for action in actions if isinstance(action, Playbook)]


def crashing_unit(unit: str, host: str, line: str, members: Sequence[str] = MEMBERS) -> str:
    units = {name: {"active": "activating" if name == unit else "active"} for name in ("containerd", "kubelet", "etcd")}
    node = merge(HEALTHY, {"units": units, **health(logs={unit: last_errors(f"{line}\ngoroutine 1 [running]:")})})
    (row,) = check_services(HostResults({host: node}, (host,), etcd=(host,)), (host,), members)
    return row.next_step


@pytest.mark.parametrize("line", DAMAGE)
def test_a_damaged_database_gets_the_repair_of_its_daemon(line: str) -> None:
    runtime = crashing_unit("containerd", "w2", line)
    assert playbooks(runtime) == ["site"]
    assert "etcd" not in runtime
    assert "other etcd members are healthy" in crashing_unit("containerd", "cp1", line)
    assert [daemon for daemon in ALL if repair_for([line], LogSource(daemon, "cp1"))] == ["etcd", "containerd"]


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        (("cp1",), ["restore_etcd"]),
        (MEMBERS, ["replace_node", "recover_quorum"]),
        (("cp2",), ["replace_node", "recover_quorum"]),
        ((), ["replace_node", "recover_quorum"]),
    ],
)
def test_only_the_only_member_is_restored_from_a_backup(members: tuple[str, ...], expected: list[str]) -> None:
    assert playbooks(crashing_unit("etcd", "cp1", DAMAGE[0], members)) == expected


def test_the_command_moves_the_container_store_before_the_reboot(tmp_path: Path) -> None:
    (tmp_path / "io.containerd.metadata.v1.bolt").mkdir()
    (tmp_path / "lost+found").mkdir()
    actions = alternatives_of(crashing_unit("containerd", "w2", DAMAGE[0]))[0]
    move, delete = (action.command for action in actions if isinstance(action, Shell))

    def run(command: str) -> list[str]:
        script = f'systemctl() {{ echo "$*" io.*; }}; {command.replace("/var/lib/containerd", str(tmp_path))}'
        return subprocess.check_output(["/bin/sh", "-c", script], cwd=tmp_path, text=True).splitlines()

    assert run(move) == ["stop kubelet containerd io.containerd.metadata.v1.bolt", "reboot io.*"]
    run(delete)
    assert [path.name for path in tmp_path.iterdir()] == ["lost+found"]


@pytest.mark.parametrize(
    ("daemon", "line", "words"),
    [
        ("kubelet", f"inotify_add_watch /sys/fs/cgroup/kubepods: {NO_SPACE}", "sysctl -w fs.inotify.max_user_watches="),
        ("containerd", f"failed to watch cni conf dir /etc/cni/net.d: {NO_SPACE}", "max_user_watches="),
        ("kubelet", "inotify_init: too many open files", "sysctl -w fs.inotify.max_user_instances="),
        ("kube-proxy", "failed to create fsnotify watcher: too many open files", "max_user_instances="),
        ("containerd", f"write /var/lib/containerd/watch/data: {NO_SPACE}", "du -xh --max-depth=3 /var |"),
        ("etcd", f'"msg":"failed to create WAL","error":"{NO_SPACE}"', "Delete nothing by hand in /var/lib/etcd"),
        ("kubelet", "open /var/lib/kubelet/state: read-only file system", "Check the disk"),
        ("etcd", '"msg":"failed to open database","error":"invalid database"', "replace_node"),
        ("kubelet", EXPIRED, "renew_certificates"),
        ("flannel", f"ErrImagePull: failed to pull image: {EXPIRED}", "binaries and images"),
    ],
)
def test_an_error_gets_its_repair(daemon: str, line: str, words: str) -> None:
    step = repair_for([line], LogSource(daemon, "cp1", MEMBERS))
    assert words in str(step)
    assert "Delete old logs" not in str(step)


@pytest.mark.parametrize(
    ("daemon", "line"),
    [
        ("kubelet", f"mkdir /sys/fs/cgroup/memory/kubepods: {NO_SPACE}"),
        ("kubelet", f"unable to create session key: {NO_SPACE}"),
        ("cilium", f"update map cilium_lb4: {NO_SPACE}"),
        ("kubelet", "open /proc/sys/kernel/panic: read-only file system"),
        ("calico-node", "open /etc/calico/felix.cfg: read-only file system"),
        ("etcd", '"msg":"failed to open database","error":"open db: permission denied"'),
        ("etcd", '"msg":"failed to open database","error":"timeout"'),
        ("containerd", EXPIRED),
        ("kube-proxy", "Error: unknown flag: --x"),
        ("flannel", "open /run/flannel/subnet.env: permission denied"),
    ],
)
def test_the_same_words_from_another_daemon_or_call_get_no_repair(daemon: str, line: str) -> None:
    assert repair_for([line], LogSource(daemon, "cp1", MEMBERS)) is None


def test_external_etcd_has_no_manifest_to_restore() -> None:
    step = crashing_unit("etcd", "cp1", "Error: flag provided but not defined: -x")
    assert "systemctl restart etcd" in step
    assert "replace_node" not in step


@pytest.mark.parametrize(
    ("disk", "log_gib", "is_deleted"),
    [
        ({"total_bytes": 2000 * GIB, "free_bytes": 280 * GIB}, 3, False),
        ({"total_bytes": 2000 * GIB, "free_bytes": 280 * GIB}, 21, True),
        # This is below both nodefs.available (10 %) and imagefs.available (15 %).
        ({"total_bytes": 100 * GIB, "free_bytes": 9 * GIB}, 3, False),
        ({"total_bytes": 100 * GIB, "free_bytes": 9 * GIB}, 7, True),
        ({"free_bytes": 0}, 0, False),
        ({"free_bytes": 0}, 1, True),
        ({"inodes_free": 1000}, 9, False),
    ],
)
def test_logs_are_deleted_only_if_that_closes_the_gap(disk: dict[str, Any], log_gib: int, is_deleted: bool) -> None:
    disks = {path: {**DISK, **disk} for path in ("/var/lib/kubelet", "/var/lib/containerd", "/var/log")}
    (row,) = check_disks(parse_health("w1", merge(HEALTHY, health(disks=disks, old_log_bytes=log_gib * GIB))))
    assert bool(row.repair) is is_deleted
    assert playbooks(row.next_step) == (["repair_node"] if is_deleted else [])
    assert (f"old logs take {log_gib * 1024} MiB" in row.found) is is_deleted


@pytest.mark.parametrize(("kept_mib", "freed_mib"), [(0, 3), (4, 2), (200, 1)])
def test_only_what_can_be_deleted_is_measured(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kept_mib: int, freed_mib: int
) -> None:
    sizes = {"pods/a/b/0.log": 1, "pods/a/b/0.log.1.gz": 1, "journal/m/system.journal": 3, "journal/m/s@1.journal": 2}
    for name, mib in sizes.items():
        path = tmp_path / "var/log" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(b"x" * (mib << 20))
    monkeypatch.setattr(old_logs, "JOURNAL_MIB", kept_mib)
    assert old_logs.old_log_bytes(Host(str(tmp_path))) >> 20 == freed_mib
