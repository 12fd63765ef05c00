# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage the local etcd systemd service: first start, failure detection and data directory."""

from __future__ import annotations

import os
import socket
from urllib.parse import urlsplit

from ..common.next_steps import NextStep, Shell
from ..errors import CommandError, InputError
from ..host.atomic_write import make_folders, move, remove, write_file
from ..host.host import Host
from ..host.kubernetes import directory_state

LOG_LINES = 20
DIAL_SECONDS = 2.0
# After this many automatic restarts, the service is unlikely to recover without intervention.
MAX_RESTARTS = 3


def accepts_connections(url: str, seconds: float = DIAL_SECONDS) -> bool:
    """Whether a TCP connection to this URL succeeds."""
    parts = urlsplit(url)
    try:
        with socket.create_connection((parts.hostname or "", parts.port or 2380), seconds):
            return True
    except OSError:
        return False


class EtcdService:
    """A service that reads `initial_file` as its environment, if it exists, and keeps its data in `data_dir`."""

    def __init__(self, host: Host, unit: str, initial_file: str, data_dir: str) -> None:
        self._host = host
        self._unit = unit
        self._initial = initial_file
        self._data = data_dir.rstrip("/") + "/member"

    def has_data(self) -> bool:
        """etcd creates this directory when it starts for the first time."""
        return self._host.exists(self._data)

    def first_start_pending(self) -> bool:
        """The file exists from just before the first start until the member is healthy."""
        return self._host.exists(self._initial)

    def write_initial_cluster(self, initial_cluster: str) -> None:
        """Write the initial cluster file for a join. Member names come from etcd, which allows any character."""
        if not set(initial_cluster).isdisjoint('"\\$`\n'):
            raise InputError(
                "A member's name contains characters that are not allowed in an environment file",
                where=self._initial,
                found=repr(initial_cluster),
                next_step=NextStep(
                    "Check the members with `", Shell("etcdctl member list"), "`. This collection never uses such names"
                ),
            )
        self.write(f'ETCD_INITIAL_CLUSTER="{initial_cluster}"\nETCD_INITIAL_CLUSTER_STATE="existing"\n')

    def write(self, text: str) -> None:
        """Write the environment file for the first start, atomically."""
        path = self._host.real(self._initial)
        make_folders(os.path.dirname(path))
        write_file(path, text, 0o644)

    def start(self) -> None:
        """Start without blocking, so that systemd does not time out a member that is slow to catch up."""
        self._host.run(["systemctl", "reset-failed", self._unit])
        result = self._host.run(["systemctl", "start", "--no-block", self._unit])
        if result.code:
            raise CommandError(
                f"{self._unit} could not be started",
                where="systemctl start",
                found=result.text,
                next_step=NextStep("Run ", Shell(f"systemctl status {self._unit}")),
            )

    def failure(self) -> str:
        """Empty unless the service has failed or keeps restarting."""
        properties = self._host.run(["systemctl", "show", "--property=ActiveState,NRestarts", self._unit]).out
        values = dict(line.partition("=")[::2] for line in properties.split())
        state, restarts = values.get("ActiveState", ""), values.get("NRestarts", "")
        crash_looping = state != "active" and restarts.isdigit() and int(restarts) >= MAX_RESTARTS
        if state != "failed" and not crash_looping:
            return ""
        what = "has failed" if state == "failed" else f"has exited {restarts} times since it was started"
        return f"{self._unit} {what}; last log lines:\n{self.log()}"

    def remove_initial_file(self) -> None:
        """Only the first start needs the file."""
        if self.first_start_pending():
            remove(self._host.real(self._initial))

    def archive_data(self, member: str) -> None:
        """Stop the service and rename its data, which would block the next join. Nothing is deleted."""
        result = self._host.run(["systemctl", "stop", self._unit])
        if result.code:
            raise CommandError(
                f"{self._unit} could not be stopped",
                where="systemctl stop",
                found=result.text,
                next_step=NextStep("Run ", Shell(f"systemctl status {self._unit}")),
            )
        if self.has_data():
            move(self._host.real(self._data), self._host.real(f"{self._data}-removed-{member}"))
        self.remove_initial_file()

    def log(self) -> str:
        """The last lines of the service's log."""
        return self._host.journal(self._unit, LOG_LINES).strip()


class NewClusterService(EtcdService):
    """etcd's service on a host of a new cluster."""

    def has_data(self) -> bool:
        """Any file counts as data, even one that etcd did not write. Only archives of removed members are ignored."""
        return directory_state(self._host, os.path.dirname(self._data)) == "present"

    def read_initial_file(self) -> str | None:
        """Read the environment file left by an incomplete first start."""
        return self._host.read_text(self._initial)
