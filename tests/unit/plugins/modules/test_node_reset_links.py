# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset of a host whose directories were moved to another disk with symbolic links."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset import owned
from tests.unit.plugins.module_utils.fake_host import tree
from tests.unit.plugins.modules.test_node_reset import reset
from tests.unit.reset_world import ResetHost, control_plane

MOUNTINFO = "/proc/self/mountinfo"


def move(host: ResetHost, path: str, target: str) -> None:
    """Move a directory and link to it. The kernel then lists its mounts below the target."""
    os.renames(host.real(path), host.real(target))
    os.makedirs(os.path.dirname(host.real(path)), exist_ok=True)
    os.symlink(host.real(target), host.real(path))
    host.write(MOUNTINFO, (host.read_text(MOUNTINFO) or "").replace(f" {path}/", f" {target}/"))


@pytest.fixture
def host(tmp_path: Path) -> ResetHost:
    made = control_plane(tmp_path)
    made.write(f"{owned.KUBELET_DIR}/pki/kubelet.key", "key")
    return made


@pytest.mark.parametrize("target", ["/data/kubelet", "/mnt/disk2"])
def test_the_target_is_unmounted_and_emptied_and_the_link_stays(host: ResetHost, target: str) -> None:
    move(host, owned.KUBELET_DIR, target)
    assert reset(host)["leftovers"] == []
    assert f"umount -- {target}/pods/p/volumes/v" in host.changed()
    assert os.listdir(host.real(target)) == []
    assert host.resolve(owned.KUBELET_DIR) == target
    assert reset(host)["changed"] is False


def test_linked_pod_logs_are_deleted_too(host: ResetHost) -> None:
    os.rename(host.real("/var/log/pods/p"), host.real(f"/var/log/pods/default_web-0_{'a' * 32}"))
    move(host, "/var/log/pods", "/data/logs")
    assert reset(host)["leftovers"] == []
    assert (host.resolve("/var/log/pods"), host.names("/data/logs")) == ("/data/logs", [])


@pytest.mark.parametrize("linked", [owned.KUBELET_DIR, "/var/lib", "/var"])
def test_a_volume_that_stays_mounted_keeps_its_data(host: ResetHost, linked: str) -> None:
    move(host, linked, "/data/moved")
    host.stubborn.add("umount")
    with pytest.raises(CommandError, match="something is mounted in it"):
        reset(host)
    assert host.exists(f"{owned.KUBELET_DIR}/pods/p/volumes/v/f")


def test_local_volumes_below_the_target_are_reported(host: ResetHost) -> None:
    mount = f"{owned.KUBELET_DIR}/pods/p/volumes/kubernetes.io~local-volume/pv-1"
    host.write(MOUNTINFO, f"{host.read_text(MOUNTINFO)}9 1 8:3 /db {mount} rw - ext4 /dev/sdc rw\n")
    move(host, owned.KUBELET_DIR, "/data/kubelet")
    assert "/db on /dev/sdc: the data of the volume pv-1" in reset(host, check_mode=True)["sensitive"]


def refuses(host: ResetHost, found: str) -> None:
    before = tree(Path(host.root))
    for check_mode in (True, False):
        with pytest.raises(RefusedError, match=f"not safe to empty.*{found}"):
            reset(host, check_mode=check_mode, force=True)
    assert (tree(Path(host.root)), host.changed()) == (before, [])


@pytest.mark.parametrize("other", ["postgres/base", "dump.sql"])
def test_a_target_that_is_shared_with_other_data_is_refused(host: ResetHost, other: str) -> None:
    move(host, owned.KUBELET_DIR, "/data")
    host.write(f"/data/{other}", "x")
    refuses(host, f"/data also contains {other.partition('/')[0]}")


def test_a_target_that_contains_etcd_is_refused_whatever_its_name(host: ResetHost) -> None:
    move(host, owned.KUBELET_DIR, "/data/kubelet")
    move(host, owned.ETCD_DIR, "/data/kubelet/etcd")
    refuses(host, "also contains /data/kubelet/etcd")


@pytest.mark.parametrize("target", ["/", "/etc", "/var/lib", "/people"])
def test_a_system_directory_is_refused(host: ResetHost, target: str) -> None:
    os.rename(host.real(owned.KUBELET_DIR), host.real("/old"))
    os.symlink(host.real(target), host.real(owned.KUBELET_DIR))
    refuses(host, f"{target} also contains")


@pytest.mark.parametrize("path", [owned.PKI, f"{owned.KUBELET_DIR}/pki"])
def test_other_links_are_not_followed_and_their_targets_are_reported(host: ResetHost, path: str) -> None:
    move(host, path, "/secure/pki")
    done = reset(host)
    assert host.names("/secure/pki")
    assert f"/secure/pki: may contain keys; only the link {path} is removed" in done["sensitive"]


def test_a_target_on_a_missing_disk_is_reported(host: ResetHost) -> None:
    move(host, owned.KUBELET_DIR, "/data/kubelet")
    os.rename(host.real("/data"), host.real("/unmounted"))
    assert any("Its disk may not be mounted" in line for line in reset(host)["sensitive"])
    assert os.path.islink(host.real(owned.KUBELET_DIR))


@pytest.mark.parametrize("delete_data", [False, True])
def test_a_linked_etcd_directory_is_emptied_and_the_link_stays(host: ResetHost, delete_data: bool) -> None:
    move(host, owned.ETCD_DIR, "/data/etcd")
    done = reset(host, delete_data=delete_data)
    assert (host.resolve(owned.ETCD_DIR), host.names("/data/etcd")) == ("/data/etcd", [])
    assert [host.read_text(f"{data}/wal/0") for data in done["etcd_data"]] == ([] if delete_data else ["x"])
