# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A certificate, key, manifest or password yields the same text, no matter how the file was saved."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.config import parse_destination
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.user_text import clean, pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_source import load_yaml
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import kubeconfig, manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.software import openpgp

PEM = "-----BEGIN CERTIFICATE-----\nMIIB\nAAAA\n-----END CERTIFICATE-----\n"
ENCODINGS = ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"]
KUBECONFIG = """\
apiVersion: v1
kind: Config
current-context: admin
contexts: [{name: admin, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://192.0.2.10:6443"}}]
users: [{name: u, user: {token: t}}]
"""


def saved(text: str, encoding: str, line_end: str = "\n") -> bytes:
    return text.replace("\n", line_end).encode(encoding)


def looked_up(data: bytes) -> str:
    """Return what Ansible's `file` lookup would return."""
    return data.decode("utf-8", "surrogateescape").rstrip()


@pytest.mark.parametrize("encoding", ENCODINGS)
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r", " \n", "\t\r\n", "\n  "])
@pytest.mark.parametrize("end", ["", "\n", "\n\n \t"])
def test_a_certificate(encoding: str, line_end: str, end: str) -> None:
    data = saved(PEM.strip() + end, encoding, line_end)
    assert pem(data) == PEM
    assert pem(looked_up(data)) == PEM


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_a_password_keeps_its_spaces(encoding: str) -> None:
    assert clean(looked_up(saved(" correct  horse\r\n", encoding))) == " correct  horse"
    assert clean(saved("pässwörd ", encoding)) == "pässwörd "


def test_an_empty_line_stays_only_where_it_ends_headers() -> None:
    assert pem(PEM.replace("AAAA", "  \nAAAA\n")) == PEM
    armored = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nAAAA\n-----END PGP PUBLIC KEY BLOCK-----\n"
    assert pem(armored) == armored
    assert "Comment: x\n\nAAAA" in pem(armored.replace("\n\n", "\nComment: x\n\n"))


def test_nothing_stays_nothing() -> None:
    assert pem("") == pem(" \n") == ""


def test_another_encoding_is_named_without_the_text() -> None:
    with pytest.raises(InputError) as caught:
        clean("hunter2 é".encode("latin-1"), "kube_source_ca")
    assert "UTF-8" in str(caught.value)
    assert caught.value.where == "kube_source_ca"
    assert "hunter2" not in str(caught.value)


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_a_manifest_and_a_kubeconfig(encoding: str, tmp_path: Path) -> None:
    text = "kind: ConfigMap\nmetadata:\n  name: a\ndata:\n  b: |\n    one\n    two\n"
    assert manifest.load_manifest(saved(text, encoding, "\r\n"), "m")[0]["data"] == {"b": "one\ntwo\n"}
    assert manifest.load_manifest(looked_up(saved('{"kind": "List"}\n', encoding)), "m") == [{"kind": "List"}]
    path = tmp_path / "config"
    path.write_bytes(saved(json.dumps(json.loads(_as_json(KUBECONFIG))), encoding, "\r\n"))
    assert kubeconfig.load(str(path)).server == "https://192.0.2.10:6443"


def _as_json(text: str) -> str:
    return json.dumps(load_yaml(text))


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_a_key_of_a_repository_is_found(encoding: str) -> None:
    """The key block is corrupt, so the error shows that it was found and parsed in every encoding."""
    text = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n!\n-----END PGP PUBLIC KEY BLOCK-----\n"
    with pytest.raises(InputError, match="it is corrupt"):
        openpgp.read_keys(looked_up(saved(text, encoding, "\r\n")), "key")


def test_a_destination_of_backups_from_an_ini_inventory() -> None:
    key = PEM.replace("CERTIFICATE", "OPENSSH PRIVATE KEY")
    raw = {"name": "b", "type": "ssh", "host": "192.0.2.9", "user": "backup", "port": "2222", "mounted": "no",
           "key": looked_up(saved(key, "utf-16", "\r\n")), "host_keys": ["ssh-ed25519 AAAA\r"]}  # fmt: skip
    found = parse_destination(raw, "config")
    assert (found.port, found.mounted, found.key, found.host_keys) == (2222, False, key, ("ssh-ed25519 AAAA",))
