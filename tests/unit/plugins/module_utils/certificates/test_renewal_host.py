# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""File operations during a renewal. The integration tests cover everything else."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates import host as renewal_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.host import RenewalHost, RenewalSettings


def test_kubelet_certificate_is_moved_across_file_systems(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(renewal_host, "BACKUP_DIR", str(tmp_path / "kept"))
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        assert os.stat(folder).st_dev != os.stat(tmp_path).st_dev
        pem, current = Path(folder, "kubelet-client-1.pem"), Path(folder, "kubelet-client-current.pem")
        pem.write_text("a key")
        pem.chmod(0o600)
        current.symlink_to(pem)
        host = RenewalHost(RenewalSettings((), "192.0.2.1", []), 1.0)
        host.move_away(f"{folder}/kubelet-client-*")
        assert os.listdir(folder) == []
        (kept,) = host.backups()
        moved = Path(f"{kept}{pem}")
        assert (moved.read_text(), moved.stat().st_mode & 0o777) == ("a key", 0o600)
        assert os.readlink(f"{kept}{current}") == str(pem)
