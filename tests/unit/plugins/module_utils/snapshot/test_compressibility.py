# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a snapshot is worth compressing on its way."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.compressibility import is_compressible


@pytest.mark.parametrize(("plain", "encrypted", "expected"), [(9, 1, True), (1, 9, False), (0, 0, False)])
def test_the_whole_file_decides_and_not_its_start(tmp_path: Path, plain: int, encrypted: int, expected: bool) -> None:
    path = tmp_path / "snapshot.db"
    path.write_bytes(b"/registry/pods/x" * (plain << 16) + os.urandom(encrypted << 20))
    assert is_compressible(str(path)) is expected
