# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The scan after a reset recognizes secrets by content, and a report covers only the paths that it names."""

from __future__ import annotations

import gzip
from pathlib import Path

from tests.faults.security import credential_scan
from tests.faults.security.reset_keys import unlisted

KEY = b"-----BEGIN EC PRIVATE KEY-----\n" + b"A" * 64


def test_the_scan_finds_secrets_under_any_name(tmp_path: Path) -> None:
    files = {
        "a": KEY,
        "b": gzip.compress(KEY),
        "c": b"\0/registry/secrets/default/x",
        "d": b"hush",
        "e": b"text",
        "f": b"",
    }
    for name, content in files.items():
        (tmp_path / name).write_bytes(content)
    found = {Path(path).name: kind for path, kind in credential_scan.scan(str(tmp_path), ["hush"]).items()}
    assert found == {"a": "private key", "b": "private key", "c": "etcd data", "d": "known secret"}


def test_a_listed_directory_covers_only_its_own_files() -> None:
    found = ["/var/lib/etcd/db", "/var/lib/etcd-backup/key"]
    assert unlisted(found, "  cp1: /var/lib/etcd: etcd data") == ["/var/lib/etcd-backup/key"]
