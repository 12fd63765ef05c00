# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read-only projects, and inventories that Ansible has read only in part."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import controller_paths, inventory_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig


@pytest.fixture(name="project")
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A read-only directory. Permissions alone would not stop root."""
    project, access = tmp_path / "project", os.access
    (project / ".kube").mkdir(parents=True)
    monkeypatch.setattr(
        os,
        "access",
        lambda path, mode: access(path, mode) and not (mode & os.W_OK and Path(path).is_relative_to(project)),
    )
    return project


def test_records_leave_a_read_only_project(project: Path, tmp_path: Path) -> None:
    assert controller_paths.record_directory(str(tmp_path), ".drills", "/h", "prod") == f"{tmp_path}/.drills"
    for inventory in (str(project), ""):
        assert (
            controller_paths.record_directory(inventory, ".drills", "/h", "prod")
            == "/h/quorum-kubeadm/records/prod/drills"
        )


def test_a_read_only_project_gets_the_temporary_kubeconfig_unless_it_brings_one(project: Path, tmp_path: Path) -> None:
    assert run_kubeconfig.unless_read_only(f"{tmp_path}/.kube/config") == f"{tmp_path}/.kube/config"
    default = project / ".kube" / "config"
    assert run_kubeconfig.unless_read_only(str(default)) == run_kubeconfig.path()
    default.touch(0o400)
    assert run_kubeconfig.unless_read_only(str(default)) == str(default)


@pytest.fixture(name="inventory")
def _inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED", "false")
    monkeypatch.setattr(inventory_files.constants, "INVENTORY_ANY_UNPARSED_IS_FAILED", False)
    files = {
        "hosts.yml": "kube_control_plane:\n  hosts: {cp1: {}}\n",
        "groups": "[kube_node:children]\nfrom_the_cloud\n",
        "cloud.yml": "plugin: example.cloud.machines\n",
        "script": "#!/bin/sh\nexit 1\n",
        "later.yml": "---\n# No machines yet.\n",
        "README.md": "# Notes: [see\n",
        "ca.pem": "-----BEGIN CERTIFICATE-----\n",
        ".hidden": "[",
        "group_vars/all.yml": "kube_vip: 192.0.2.10\n",
    }
    (tmp_path / "group_vars").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    return tmp_path


def test_an_ordinary_inventory_directory_passes(inventory: Path) -> None:
    inventory_files.check_inventory_files([str(inventory), "cp9,"], ["from_the_cloud"], DataLoader())


@pytest.mark.parametrize(
    ("name", "text"), [("workers.yml", "kube_node:\n\thosts:\n\t\tw1:\n"), ("workers", "[kube_node]\nw1\n[gpu\nw2\n")]
)
def test_a_broken_file_is_named(inventory: Path, name: str, text: str) -> None:
    (inventory / name).write_text(text)
    with pytest.raises(InputError, match="machines may be missing") as caught:
        inventory_files.check_inventory_files([str(inventory)], ["from_the_cloud"], DataLoader())
    assert caught.value.where == str(inventory / name)


def test_a_mistyped_second_source_is_named(inventory: Path) -> None:
    with pytest.raises(InputError, match=f"Where: {inventory}/wrokers.yml"):
        inventory_files.check_inventory_files([f"{inventory}/hosts.yml", f"{inventory}/wrokers.yml"], [], DataLoader())
