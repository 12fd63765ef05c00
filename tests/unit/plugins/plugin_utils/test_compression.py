# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments with which Ansible's ssh connection copies a bundle's parts."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import connection_loader

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.compression import without_compression

PERSIST = "-o ControlMaster=auto -o ControlPersist=60s -o 'ProxyCommand=connect -C %h'"


def copies(folder: Path, **variables: str) -> list[list[str]]:
    """The arguments of sftp before, in and after `without_compression`."""
    sftp = folder / "sftp"
    sftp.write_text(f"#!/bin/sh\ncat >/dev/null\nprintf '%s|' \"$@\" >>{folder}/calls\necho >>{folder}/calls\n")
    sftp.chmod(0o755)
    connection = connection_loader.get("ssh", PlayContext())
    local = {"host": "127.0.0.1", "sftp_executable": str(sftp), "control_path_dir": str(folder)}
    connection.set_options(var_options={f"ansible_{name}": value for name, value in (local | variables).items()})
    connection.put_file(str(sftp), "/part")
    with without_compression(connection):
        connection.put_file(str(sftp), "/part")
    connection.put_file(str(sftp), "/part")
    return [line.split("|") for line in (folder / "calls").read_text().splitlines()]


@pytest.mark.parametrize("variables", [{}, {"control_path": "%(directory)s/%%C"}])
def test_the_copy_gets_an_uncompressed_connection_of_its_own(tmp_path: Path, variables: dict[str, str]) -> None:
    before, during, after = copies(tmp_path, ssh_args=f"-C {PERSIST}", **variables)
    assert after == before
    assert sorted(argument.partition("=")[0] for argument in set(before) - set(during)) == ["-C", "ControlPath"]
    assert [argument.partition("=")[0] for argument in set(during) - set(before)] == ["ControlPath"]


def test_an_uncompressed_connection_is_used_as_it_is(tmp_path: Path) -> None:
    before, during, after = copies(tmp_path, ssh_args=PERSIST)
    assert before == during == after
