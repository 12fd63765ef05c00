# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every kind of entry in an unpacked layer is compared and restored, and nothing outside the layer is touched."""

from __future__ import annotations

import io
import os
import stat
import tarfile
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.software.image_layers import (
    damaged_entries,
    is_readable,
    repair_entries,
)

# CAP_NET_BIND_SERVICE, as in the image of CoreDNS.
CAPABILITY = bytes.fromhex("0100000200040000000000000000000000000000")


def archive(path: Path, entries: list[tuple[str, dict[str, Any]]]) -> str:
    with tarfile.open(path, "w:gz", format=tarfile.PAX_FORMAT) as tar:
        for name, fields in entries:
            entry = tarfile.TarInfo(name)
            for key, value in {"uid": os.getuid(), "gid": os.getgid(), "mode": 0o755, **fields}.items():
                setattr(entry, key, value)
            tar.addfile(entry, io.BytesIO(b"x" * entry.size))
    return str(path)


def repair(blob: str, folder: Path) -> list[str]:
    names = damaged_entries(blob, str(folder))
    repair_entries(blob, str(folder), names)
    assert damaged_entries(blob, str(folder)) == []
    return names


def test_files_directories_and_links(tmp_path: Path) -> None:
    entries = [
        ("./", {"type": tarfile.DIRTYPE}),
        ("./tmp", {"type": tarfile.DIRTYPE, "mode": 0o1777}),
        ("bin/etcd", {"size": 3}),
        ("bin/etcd", {"size": 5}),
        ("bin/etcd-3", {"type": tarfile.LNKTYPE, "linkname": "bin/etcd"}),
        ("bin/sh", {"type": tarfile.SYMTYPE, "linkname": "/bin/dash"}),
    ]
    blob, folder = archive(tmp_path / "blob", entries), tmp_path / "fs"
    assert repair(blob, folder) == ["/tmp", "/bin/etcd", "/bin/etcd-3", "/bin/sh"]
    assert stat.S_IMODE((folder / "tmp").stat().st_mode) == 0o1777
    (folder / "bin/etcd").write_bytes(bytes(5))
    assert repair(blob, folder) == ["/bin/etcd", "/bin/etcd-3"]
    assert (folder / "bin/etcd-3").read_bytes() == b"xxxxx"


def test_no_entry_leads_out_of_the_layer(tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    entries = [
        ("link", {"type": tarfile.SYMTYPE, "linkname": str(outside)}),
        ("link/file", {"size": 1}),
        ("../outside/other", {"size": 1}),
    ]
    repair(archive(tmp_path / "blob", entries), tmp_path / "fs")
    assert list(outside.iterdir()) == []


def test_a_missing_or_unknown_archive_cannot_be_compared(tmp_path: Path) -> None:
    assert not is_readable(str(tmp_path / "blob"))
    (tmp_path / "blob").write_bytes(b"\x28\xb5\x2f\xfd" * 200)
    assert not is_readable(str(tmp_path / "blob"))


@pytest.mark.system
def test_owners_capabilities_and_whiteouts(tmp_path: Path) -> None:
    headers = {"SCHILY.xattr.security.capability": CAPABILITY.decode()}
    entries = [("coredns", {"size": 1, "uid": 65532, "pax_headers": headers}), (".wh.old", {}), (".wh..wh..opq", {})]
    folder = tmp_path / "fs"
    assert repair(archive(tmp_path / "blob", entries), folder) == ["/coredns", "/.wh.old"]
    assert (folder / "coredns").stat().st_uid == 65532
    assert os.getxattr(folder / "coredns", "security.capability") == CAPABILITY
    assert (folder / "old").is_char_device()
