# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How kubeadm is run on a node, with simulated binaries."""

from __future__ import annotations

from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization

from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from tests.integration.certificates import Authority


def test_configuration_is_passed_in_memory(tmp_path: Path) -> None:
    script = tmp_path / "kubeadm"
    script.write_text('#!/bin/sh\nfor last; do :; done\ncat "$last"\ncat "$last" >/dev/null\necho "args: $*"\n')
    script.chmod(0o755)
    code, printed = KubeadmHost().kubeadm([str(script), "join"], '{"a": 1}\n', 10)
    assert code == 0
    assert '{"a": 1}' in printed
    assert "--config /proc/self/fd/" in printed
    assert [path.name for path in tmp_path.iterdir()] == ["kubeadm"]


def test_output_has_no_colors(tmp_path: Path) -> None:
    script = tmp_path / "kubeadm"
    script.write_text("#!/bin/sh\nprintf '\\033[0;37mCGROUPS\\033[0m: \\033[0;32menabled\\033[0m\\n'\n")
    script.chmod(0o755)
    assert KubeadmHost().kubeadm([str(script)], "", 10) == (0, "CGROUPS: enabled\n")


def test_missing_and_slow_programs_are_reported(tmp_path: Path) -> None:
    assert KubeadmHost().kubeadm([str(tmp_path / "kubeadm")], "", 5)[0] == 127
    slow = tmp_path / "slow"
    slow.write_text("#!/bin/sh\nexec sleep 30\n")
    slow.chmod(0o755)
    code, printed = KubeadmHost().kubeadm([str(slow)], "", 0.3)
    assert code == 124
    assert "not finished after" in printed


def test_file_is_private_from_the_start_and_replaced_atomically(tmp_path: Path) -> None:
    path = tmp_path / "new" / "marker.json"
    host = KubeadmHost()
    host.write(str(path), "one", 0o600)
    assert (host.read(str(path)), path.stat().st_mode & 0o777) == ("one", 0o600)
    host.write(str(path), "two", 0o600)
    assert host.read(str(path)) == "two"
    assert [one.name for one in path.parent.iterdir()] == ["marker.json"]
    host.remove(str(path))
    host.remove(str(path))
    assert not host.exists(str(path))


def test_mode_is_changed_once(tmp_path: Path) -> None:
    path = tmp_path / "config.yaml"
    path.write_text("")
    path.chmod(0o644)
    assert KubeadmHost().chmod(str(path), 0o600) is True
    assert path.stat().st_mode & 0o777 == 0o600
    assert KubeadmHost().chmod(str(path), 0o600) is False


def test_key_matches_only_its_certificate(tmp_path: Path) -> None:
    one, other = Authority(tmp_path / "one").pair, Authority(tmp_path / "other").pair
    host = KubeadmHost()
    assert host.is_key_pair(one.cert_pem, one.key_pem)
    assert not host.is_key_pair(one.cert_pem, other.key_pem)
    assert not host.is_key_pair(one.cert_pem, "")
    key = serialization.load_pem_private_key(one.key_pem.encode(), None)
    locked = key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.BestAvailableEncryption(b"word"),
    )
    assert not host.is_key_pair(one.cert_pem, locked.decode())


@pytest.mark.system
def test_group_can_read_and_others_cannot(tmp_path: Path) -> None:
    path = tmp_path / "server.key"
    path.write_text("")
    path.chmod(0o600)
    host = KubeadmHost()
    assert host.group_id("daemon") is not None
    host.set_permission(str(path), host.group_id("daemon"), 0o640)
    assert host.access(str(path)) == (host.group_id("daemon"), 0o640)
    assert host.group_id("no-such-group-at-all") is None
