# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember which hosts are down, so that a run waits for each of them once instead of in every task.

Only a host that has never answered in this playbook counts as down, and only for a minute. A machine that reboots or
drops one connection is therefore always tried again. The records are files in Ansible's per-run temporary directory,
which all workers share.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import new_file
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import ssh_probe
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PLAYBOOK_OPTIONS

DOWN_SECONDS = 60.0
# These probe each host before its first task. In other playbooks, that would cost healthy hosts a round trip.
EXPECT_DOWN_HOSTS = ("recover_quorum", "remove_node", "replace_node", "restore_etcd")
# The options of the SSH connection plugin that select the machine.
ROUTE = ("host", "port", "ssh_common_args", "ssh_extra_args")


def running_playbook(task_vars: Mapping[str, Any]) -> str:
    """Empty if a role or a module is used outside the collection's playbooks."""
    return str((task_vars.get(PLAYBOOK_OPTIONS) or {}).get("playbook") or "")


@dataclass(frozen=True)
class SshRecord:
    """What this run knows about one host: the file `up` once it has answered, or `down` with SSH's error."""

    up: Path
    down: Path

    @classmethod
    def of(cls, playbook: str, host: str, options: Mapping[str, Any]) -> SshRecord:
        """Each playbook starts without records, because a wrapper may create machines between two of them."""
        identity = "\n".join([playbook, host, *(str(options.get(name) or "") for name in ROUTE)])
        name = f"quorum-kubeadm-host-{hashlib.sha256(identity.encode()).hexdigest()[:32]}"
        return cls(*(Path(constants.DEFAULT_LOCAL_TMP, f"{name}.{state}") for state in ("up", "down")))

    def error(self) -> str:
        """Why the host counts as down, or ""."""
        with contextlib.suppress(FileNotFoundError):
            if not self.up.exists() and 0 <= time.time() - os.path.getmtime(self.down) < DOWN_SECONDS:
                return self.down.read_text(encoding="utf-8")
        return ""

    def note(self, error: str) -> None:
        """Record the outcome of a connection. error: empty if the host has answered."""
        # Without the record, the next task only waits again.
        with contextlib.suppress(OSError):
            if not error:
                self.up.touch()
            elif ssh_probe.is_silence(error):
                with new_file(str(self.down), sync=False) as stream:
                    stream.write(error.encode(errors="replace"))

    def logs_in_as_root(self, connection: Any) -> bool:
        """The user may come from SSH's own configuration, so only the host knows. An unclear answer counts as root."""
        known = self.up.with_suffix(".root")
        if connection.get_option("remote_user") == "root" or known.exists():
            return True
        if re.search(rb"^uid=[1-9]", connection.exec_command("id", sudoable=False)[1], re.MULTILINE):
            return False
        with contextlib.suppress(OSError):
            known.touch()
        return True

    def probe(self, options: Mapping[str, Any], factor: int) -> None:
        """Probe the host, unless its state is known."""
        if not (self.up.exists() or self.error()):
            self.note(ssh_probe.probe(options, factor))


@contextlib.contextmanager
def connecting(connection: Any, playbook: str, host: str, factor: int, *, always: bool) -> Iterator[SshRecord]:
    """Wrap a module call over SSH. It fails at once if the host is down, with the error that Ansible would raise.

    always: connect anyway, because the task waits for the host to come up.
    """
    record = SshRecord.of(playbook, host, {name: connection.get_option(name) for name in ROUTE})
    if not always:
        if playbook in EXPECT_DOWN_HOSTS:
            record.probe(connection.get_options(), factor)
        if error := record.error():
            raise AnsibleConnectionFailure(error)
    try:
        yield record
    except AnsibleConnectionFailure as exc:
        record.note(str(exc))
        raise
    record.note("")
