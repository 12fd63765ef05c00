# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A controller in WSL, whose project is on a Windows drive: everything there has the mode 0777."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.action import kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import ignored_configuration
from tests.unit.admin_kubeconfigs import admin_conf, key_and_certificate


def test_a_kubeconfig_that_stays_readable_is_reported_but_changes_only_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def write_without_modes(path: str, content: bytes) -> None:
        Path(path).write_bytes(content)
        Path(path).chmod(0o777)

    monkeypatch.setattr(kubeconfig, "write_private", write_without_modes)
    admin = admin_conf(key_and_certificate()[1], "192.0.2.20")
    results = [kubeconfig.store(str(tmp_path / "config"), admin, check_mode=False) for _run in range(2)]
    assert [result["changed"] for result in results] == [True, False]
    assert all("ignores the mode 0600" in result["warnings"][0] for result in results)


def test_an_ignored_configuration_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("ANSIBLE_CONFIG", raising=False)
    (tmp_path / "ansible.cfg").touch()
    assert ignored_configuration(tmp_path) == ""
    tmp_path.chmod(0o777)
    assert f"Ansible ignores {tmp_path}/ansible.cfg" in ignored_configuration(tmp_path)
