# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files for secrets, with and without os.memfd_create."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import memory_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import tls_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from tests.unit.plugins.module_utils.kube.test_https import CERT, PLAIN, config

PLUGINS = Path(__file__).parents[5] / "plugins"


@pytest.fixture(params=["this Python", "no memfd_create"])
def any_python(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    if request.param == "no memfd_create":
        monkeypatch.delattr(os, "memfd_create", raising=False)


@pytest.mark.usefixtures("any_python")
def test_the_file_has_no_name_and_is_closed_afterwards() -> None:
    before = os.listdir("/proc/self/fd")
    with memory_file.private_path("secret") as path:
        assert [Path(path).read_text(encoding="utf-8") for _ in range(2)] == ["secret", "secret"]
        assert os.stat(path).st_nlink == 0
    assert os.listdir("/proc/self/fd") == before


@pytest.mark.usefixtures("any_python")
def test_openssl_and_a_child_process_can_read_it() -> None:
    tls_context(config())
    assert KubeadmHost().is_key_pair(CERT, PLAIN)
    assert KubeadmHost().kubeadm(["sh", "-c", 'cat "$1"'], "token: abc", 30) == (0, "token: abc")


def test_macos_gets_a_private_file_that_is_removed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(memory_file, "has_memory_files", lambda: False)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    with memory_file.private_path("secret") as path:
        assert (Path(path).parent, os.stat(path).st_mode & 0o777) == (tmp_path, 0o600)
    tls_context(config())
    assert not list(tmp_path.iterdir())


def test_no_other_plugin_calls_memfd_create() -> None:
    """The relay is a standalone program, with its own fallback."""
    callers = {path.name for path in PLUGINS.rglob("*.py") if "memfd_create" in path.read_text(encoding="utf-8")}
    assert callers == {"memory_file.py", "lock_relay.py"}
