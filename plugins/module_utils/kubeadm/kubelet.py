# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether this host's kubelet needs a restart, and restart, stop or start it."""

from __future__ import annotations

import os
import time

from ..common.next_steps import THEN_RERUN, Manual, NextStep, Shell
from ..errors import CommandError
from ..host.host import Host
from ..host.kubelet_dropins import UNIT_DROP_IN
from ..host.kubelet_facts import FOLDER
from ..host.systemd import LOG_LINES, Unit, read_units
from .run import redact

UNIT = "kubelet.service"
KUBELET = "/usr/bin/kubelet"
# Files that the kubelet reads only when it starts.
STARTUP_FILES = (
    KUBELET,
    "/var/lib/kubelet/config.yaml",
    "/var/lib/kubelet/kubeadm-flags.env",
    "/etc/default/kubelet",
    "/etc/sysconfig/kubelet",
    "/etc/systemd/system/kubelet.service",
    "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf",
    UNIT_DROP_IN,
    # Writing or removing a drop-in file changes the directory's modification time.
    FOLDER,
)
RESTART_SECONDS = 90.0
# A Node stays Ready for a while after its kubelet has failed: 50 s by default. This leaves room for longer settings.
RECENT_SECONDS = 300.0


class KubeletService:
    def __init__(self, host: Host | None = None) -> None:
        self.host = host or Host()

    def restart_reason(self) -> str:
        """Why the kubelet needs a restart, or "" if it is running with the files on disk."""
        unit = read_units(self.host, [UNIT])[UNIT]
        if not unit.is_running:
            return f"it is {unit.active}"
        if unit.reload_needed:
            return "its unit changed"
        return self._binary_changed(unit) or next(
            (f"{path} changed" for path in STARTUP_FILES if self._is_newer(unit, path)), ""
        )

    def recent_start(self) -> float:
        """When the kubelet started, in epoch seconds. 0.0 if the Node's status cannot be from before that."""
        age = read_units(self.host, [UNIT])[UNIT].age()
        return time.time() - age if age is not None and age < RECENT_SECONDS else 0.0

    def _binary_changed(self, unit: Unit) -> str:
        """Detect a replaced binary through /proc. The mtime is useless, since packaged files keep their build time."""
        try:
            runs = os.readlink(f"/proc/{unit.main_pid}/exe")
        except OSError:
            return "its process was not found"
        return f"{KUBELET} changed" if runs.endswith(" (deleted)") else ""

    def _is_newer(self, unit: Unit, path: str) -> bool:
        try:
            return unit.is_older_than(os.stat(self.host.real(path)).st_mtime_ns)
        except FileNotFoundError:
            return False

    def restart(self) -> None:
        """Restart the kubelet. Pods keep running."""
        self._run("restarted", ["systemctl", "daemon-reload"], ["systemctl", "restart", UNIT])

    def stop(self) -> None:
        """Stop the kubelet. Pods keep running."""
        self._run("stopped", ["systemctl", "stop", UNIT])

    def start(self) -> None:
        self._run("started", ["systemctl", "start", UNIT])

    def _run(self, what: str, *commands: list[str]) -> None:
        for command in commands:
            result = self.host.run(command, timeout=RESTART_SECONDS)
            if result.code:
                raise CommandError(
                    f"The kubelet could not be {what}",
                    where=" ".join(command),
                    found=f"{result.text.strip()[-500:]}\n{self.recent_log()}",
                    next_step=NextStep(
                        Manual("Fix the problem in its log"), " (", Shell("journalctl -u kubelet"), "), ", THEN_RERUN
                    ),
                )

    def recent_log(self) -> str:
        return redact(self.host.journal("kubelet", LOG_LINES))
