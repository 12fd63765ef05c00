# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Like the kubelet, every reader of the manifest directory ignores hidden files, such as .kubelet-keep."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import etcd_files, ownership
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import STATIC_PODS
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.node_files import read_unmanaged
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.second_manifests import read_pods
from tests.unit.plugins.module_utils.fake_host import FakeHost

POD = "kind: Pod\nmetadata:\n  name: {name}\nspec:\n  volumes:\n  - hostPath:\n      path: /etc/{name}.conf\n"


@pytest.fixture
def host(tmp_path: Path) -> FakeHost:
    made = FakeHost(tmp_path)
    made.write(f"{STATIC_PODS}/.kubelet-keep", "")
    made.write(f"{STATIC_PODS}/.old.yaml", POD.format(name="old"))
    made.write(f"{STATIC_PODS}/proxy.yaml", POD.format(name="proxy"))
    return made


def test_they_are_not_other_pods_of_an_etcd_member(host: FakeHost, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(etcd_files, "_find_member", lambda _host: (etcd_files.POD, 7))
    host.write("/proc/7/cmdline", "etcd\0--name=a\0")
    host.write(f"{STATIC_PODS}/etcd.yaml", POD.format(name="etcd"))
    assert etcd_files.read_member(host)["other_pods"] == ["proxy.yaml"]


def test_they_define_no_pod_and_are_no_drift(host: FakeHost) -> None:
    assert list(read_pods(host)) == [f"{STATIC_PODS}/proxy.yaml"]
    assert [path for path in read_unmanaged(host) if path.startswith(STATIC_PODS)] == [f"{STATIC_PODS}/proxy.yaml"]


def test_they_keep_no_file_in_use(host: FakeHost) -> None:
    assert ownership.in_use(host, ["/etc/old.conf", "/etc/proxy.conf"]) == {"/etc/proxy.conf"}
