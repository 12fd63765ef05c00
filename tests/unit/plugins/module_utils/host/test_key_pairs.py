# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates and their keys after a power cut or a kill, and kubeadm on a private copy."""

from __future__ import annotations

import errno
import os
import tarfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import pki as backup_pki
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.files import CertificateFiles
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import chain, private_copy
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import host as renewal
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import key_pairs
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.key_pairs import NewFile, finish_switch, replace_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import staging
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from tests.integration.certificates import Authority
from tests.unit.doubles.power_cuts import PowerCuts

PAIR = ("ca.key", "ca.crt")


def put(root: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return root


def replace_pair(folder: Path, text: str = "new") -> None:
    replace_files({str(folder / name): NewFile.replacing(str(folder / name), text.encode(), 0o600) for name in PAIR})


def stop_before_the_files_return(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(key_pairs, "finish_switch", lambda _folder: None)
        replace_pair(folder)
    assert all((folder / name).is_symlink() for name in PAIR)


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return put(tmp_path / "etc/kubernetes/pki", dict.fromkeys(PAIR, "old"))


def test_pair_matches_after_a_cut_at_any_moment(folder: Path) -> None:
    (folder / "ca.key").chmod(0o640)
    cuts = PowerCuts(folder, lambda: replace_pair(folder))
    assert {tuple(map(disk.read, PAIR)) for disk in cuts.during} == {("old", "old"), ("new", "new")}
    assert {(*map(disk.read, PAIR), disk.exists(key_pairs.SWITCH)) for disk in cuts.after} == {("new", "new", False)}
    assert (folder / "ca.key").lstat().st_mode == 0o100640


def test_rotation_adds_and_deletes_files_together_with_a_key(tmp_path: Path, folder: Path) -> None:
    put(folder, {"ca-chain.crt": "old"})
    texts = {"ca.key": "new", "ca.crt": "new", "ca-signer.crt": "new", "ca-chain.crt": None}
    files = CertificateFiles(Host(str(tmp_path)), ())
    cuts = PowerCuts(folder, lambda: files.write_all({f"/etc/kubernetes/pki/{n}": text for n, text in texts.items()}))
    assert {tuple(map(disk.read, texts)) for disk in cuts.during} == {("old", "old", None, "old"), (*texts.values(),)}
    assert sorted(os.listdir(folder)) == ["ca-signer.crt", "ca.crt", "ca.key"]


def test_failure_leaves_the_old_pair(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    symlink = os.symlink

    def full(target: str, path: str) -> None:
        if target.endswith("ca.crt"):
            raise OSError(errno.ENOSPC, "No space left on device")
        symlink(target, path)

    monkeypatch.setattr(os, "symlink", full)
    with pytest.raises(OSError, match="No space"):
        replace_pair(folder)
    assert {path.name: (path.read_text(), path.is_symlink()) for path in folder.iterdir()} == dict.fromkeys(
        PAIR, ("old", False)
    )


@pytest.mark.parametrize(
    ("resume", "text"),
    [
        (lambda folder: finish_switch(str(folder)), "new"),
        (lambda folder: replace_pair(folder, "newer"), "newer"),
        (lambda folder: CertificateFiles(Host(str(folder.parents[2])), ()).write_all({}), "new"),
    ],
)
def test_next_change_removes_the_links(
    folder: Path, monkeypatch: pytest.MonkeyPatch, resume: Callable[[Path], None], text: str
) -> None:
    stop_before_the_files_return(folder, monkeypatch)
    resume(folder)
    assert {path.name: (path.read_text(), path.is_symlink()) for path in folder.iterdir()} == dict.fromkeys(
        PAIR, (text, False)
    )


def test_links_can_be_followed_by_other_users(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    umask = os.umask(0o077)
    try:
        stop_before_the_files_return(folder, monkeypatch)
    finally:
        os.umask(umask)
    assert {path.stat().st_mode & 0o777 for path in (folder / "ca.key").resolve().parents[:2]} == {0o755}


def test_operators_links_keep_their_targets(tmp_path: Path, folder: Path) -> None:
    for name in PAIR:
        (tmp_path / name).symlink_to(folder / name)
    replace_pair(tmp_path)
    assert [((tmp_path / name).is_symlink(), (folder / name).read_text()) for name in PAIR] == [(True, "new")] * 2


def test_backup_has_the_files_instead_of_the_links(
    tmp_path: Path, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    stop_before_the_files_return(folder, monkeypatch)
    backup_pki.archive([str(folder)], str(tmp_path / "pki.tar.gz"))
    with tarfile.open(tmp_path / "pki.tar.gz") as tar:
        found = {Path(member.name).name: (member.isfile(), member.size) for member in tar}
    assert found == {"pki": (False, 0), **dict.fromkeys(PAIR, (True, 3))}


class Kubeadm(KubeadmHost):
    """Writes into the directory that would be mounted. The integration tests run the real one."""

    def __init__(self, files: dict[str, str], code: int = 0) -> None:
        super().__init__()
        self.files, self.code, self.document = files, code, ""

    def kubeadm(self, argv: list[str], document: str, timeout: float) -> tuple[int, str]:
        copy = Path(argv[argv.index(private_copy.KUBERNETES_DIR) - 1])
        assert (copy / "pki/ca.key").read_text() == "old"
        self.document = document
        put(copy, self.files)
        return self.code, "printed"


@pytest.fixture
def live(tmp_path: Path, folder: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(private_copy, "KUBERNETES_DIR", str(folder.parent))
    monkeypatch.setattr(staging, "SCRATCH_DIR", str(tmp_path / "run"))
    return put(folder.parent, dict.fromkeys(RENEWED, "old"))


RENEWED = ("pki/etcd/peer.key", "pki/etcd/peer.crt", "admin.conf")


def test_renewal_survives_a_cut_at_any_moment(tmp_path: Path, live: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    untouched = (live / "pki/ca.crt").stat().st_ino
    monkeypatch.setattr(renewal, "KubeadmHost", lambda _lock: Kubeadm(dict.fromkeys(RENEWED, "new")))
    monkeypatch.setattr(renewal, "KUBELET_PKI", str(tmp_path / "kubelet"))
    host = renewal.RenewalHost(renewal.RenewalSettings((), "192.0.2.1", []), 1.0)
    cuts = PowerCuts(live, lambda: host.kubeadm(["certs", "renew", "all"]))
    for key, certificate, kubeconfig in {tuple(map(disk.read, RENEWED)) for disk in cuts.during}:
        assert key == certificate
        assert {key, kubeconfig} <= {"old", "new"}
    assert {disk.read(name) for disk in cuts.after for name in RENEWED} == {"new"}
    assert (live / "pki/ca.crt").stat().st_ino == untouched
    assert os.listdir(tmp_path / "run") == []


def test_failed_kubeadm_changes_nothing(live: Path) -> None:
    assert private_copy.run_on_copy(Kubeadm({"admin.conf": ""}, 1), ["kubeadm"], [], 1) == (1, "printed")
    assert (live / "admin.conf").read_text() == "old"


@pytest.mark.usefixtures("live")
def test_kubeadm_gets_no_other_certificates_directory() -> None:
    host = Kubeadm({})
    private_copy.run_on_copy(host, ["kubeadm"], [{"certificatesDir": "/etc/kubernetes/ssl"}], 1)
    assert '"/etc/kubernetes/pki"' in host.document


@pytest.mark.usefixtures("live")
def test_full_disk_is_explained(monkeypatch: pytest.MonkeyPatch) -> None:
    def full(_descriptor: int) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(CommandError, match="No space left"):
        private_copy.run_on_copy(Kubeadm({"admin.conf": "new"}), ["kubeadm"], [], 1)


def test_api_certificate_is_never_without_its_chain(
    tmp_path: Path, live: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ca = Authority(tmp_path / "ca")
    leaf = ca.issue("apiserver", "kube-apiserver").cert_pem
    monkeypatch.setattr(chain, "read_chain", lambda _host: ca.pair.cert_pem)
    host: Any = Kubeadm({"pki/apiserver.crt": leaf})
    cuts = PowerCuts(live, lambda: private_copy.run_on_copy(host, ["kubeadm"], [], 1))
    assert {disk.read("pki/apiserver.crt") for disk in cuts.during} == {None, leaf + ca.pair.cert_pem}


def test_empty_kubelet_certificate_counts_as_expired(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    put(tmp_path, {"kubelet.conf": "client-certificate: current.pem", "current.pem": ""})
    monkeypatch.setattr(renewal, "KUBELET_CONF", str(tmp_path / "kubelet.conf"))
    monkeypatch.setattr(renewal, "KUBELET_CERTIFICATE", str(tmp_path / "current.pem"))
    monkeypatch.setattr(renewal, "start_times", lambda _names: {})
    kubelet = renewal.RenewalHost(renewal.RenewalSettings(["worker"], "192.0.2.1", []), 1.0).facts().kubelet
    assert kubelet
    assert kubelet.expires == renewal.UNREADABLE_EXPIRY
