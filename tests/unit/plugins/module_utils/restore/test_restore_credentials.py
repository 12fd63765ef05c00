# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the hosts' credentials will work after a restore."""

from __future__ import annotations

import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation import leak
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import expiry_of, same_ca
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore import credentials
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.host import expired_certificates, open_database
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation.keyring import new_admin_group
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.backup_files import extended_cas
from tests.unit.plugins.module_utils.self_signed import self_signed
from tests.unit.released_backup import PKI, write_snapshot


def test_the_temporary_group_is_found_in_a_real_binding(tmp_path: Path) -> None:
    with open_database(str(write_snapshot(tmp_path))) as database:
        assert credentials.temporary_admin_group(database) == ""
        assert database.value(b"/registry/clusterrolebindings/kubeadm:") == b""
        binding = database.value(f"/registry/clusterrolebindings/{leak.ADMINS}".encode())
    group = new_admin_group()
    usual, temporary = (b"k8s.io\x1a%c%s" % (len(name), name.encode()) for name in (leak.ADMINS, group))
    assert binding.count(usual) == 1
    shut_out: Any = SimpleNamespace(value=lambda _key: binding.replace(usual, temporary))
    assert credentials.temporary_admin_group(shut_out) == group


def test_only_certificates_that_a_start_needs_count(tmp_path: Path) -> None:
    pki = tmp_path / "etc/kubernetes/pki"
    (pki / "etcd").mkdir(parents=True)
    for name, days in (("ca", 9), ("etcd/peer", 1), ("front-proxy-client", 1)):
        self_signed(pki / f"{name}.crt", days)
    (tmp_path / "var/lib/kubelet/pki").mkdir(parents=True)
    self_signed(tmp_path / "var/lib/kubelet/pki/kubelet.crt", 1)
    (pki / "apiserver.crt").write_text("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
    assert expired_certificates(Host(str(tmp_path)), time.time() + 2 * 86400) == ["etcd-peer"]


@pytest.mark.parametrize(
    ("name", "is_rotating", "command"),
    [
        ("etcd-peer", False, Playbook("renew_certificates")),
        ("etcd-peer", True, Playbook("rotate_ca", rotate_mode="extend")),
        ("etcd-ca", False, Playbook("rotate_ca", rotate_mode="extend")),
    ],
)
def test_an_expiry_names_the_playbook_that_works(name: str, is_rotating: bool, command: Playbook) -> None:
    (problem,) = credentials.expiry_problems({"cp1": [], "cp2": [name]}, is_rotating=is_rotating)
    assert "expired on cp2 (" in problem
    assert alternatives_of(problem) == ((command,),)


def test_expired_cas_of_an_archive_are_reissued_with_their_keys() -> None:
    expiry = datetime.fromtimestamp(expiry_of(PKI["pki/ca.crt"]), UTC)
    assert extended_cas(PKI, expiry - timedelta(days=1)) == {}
    extended = extended_cas(PKI, expiry + timedelta(days=1))
    assert sorted(extended) == ["pki/ca.crt", "pki/etcd/ca.crt", "pki/front-proxy-ca.crt"]
    for name, certificate in extended.items():
        assert same_ca(certificate, PKI[name])
        assert expiry_of(certificate) > (expiry + timedelta(days=3000)).timestamp()
