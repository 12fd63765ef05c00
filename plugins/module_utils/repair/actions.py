# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the light repairs on a host. Each can be repeated."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterable
from contextlib import suppress

from ..common import light_repair as repairs
from ..common.light_repair import LightRepair
from ..common.next_steps import OR, OWN_NAME, NextStep, Playbook
from ..errors import CommandError
from ..host.atomic_write import remove
from ..host.daemons import UNITS, read_daemons
from ..host.damaged_files import disposable, read_damaged
from ..host.host import Host
from ..host.old_logs import JOURNALS, is_on, rotated_logs
from ..host.pod_addresses import leaked_reservations
from ..host.processes import send_signal
from ..host.systemd import read_units
from .manifest import rewrite_manifest

# systemd waits 90 s before it kills a daemon that ignores SIGTERM.
COMMAND_SECONDS = 180.0


def run_command(host: Host, *command: str) -> None:
    result = host.run(list(command), timeout=COMMAND_SECONDS)
    if result.code:
        raise CommandError(
            "The repair failed",
            where=" ".join(command),
            found=result.text[-500:] or f"exit status {result.code}",
            next_step=NextStep(
                "Find the cause with ", Playbook("verify"), OR, ", or run ", Playbook("reboot", nodes=OWN_NAME)
            ),
        )


def _delete(paths: Iterable[str]) -> None:
    for path in paths:
        with suppress(FileNotFoundError):
            os.unlink(path)


def _delete_logs(host: Host, mount: str) -> None:
    """Logs on another file system stay, because deleting them would not help."""
    _delete(rotated_logs(host, mount))
    if is_on(host.real(JOURNALS), host.real(mount)):
        run_command(host, "journalctl", f"--vacuum-size={repairs.JOURNAL_SIZE}")


def _start(host: Host, unit: str) -> None:
    # systemd refuses to start a unit that has failed too often.
    host.run(["systemctl", "reset-failed", unit])
    run_command(host, "systemctl", "start", unit)


def _discard_files(host: Host, _target: str) -> None:
    for path in disposable(read_damaged(host.read_text)):
        remove(host.real(path))
    run_command(host, "systemctl", "try-restart", "kubelet")


def _signal(host: Host, daemon: str, number: signal.Signals) -> None:
    unit = f"{daemon}.service"
    main_pids = {daemon: read_units(host, [unit])[unit].main_pid} if daemon in UNITS else {}
    send_signal(read_daemons(host, main_pids).get(daemon, ()), number)


ACTIONS: dict[str, Callable[[Host, str], None]] = {
    repairs.DELETE_LOGS: _delete_logs,
    repairs.ENABLE_SYSCTL: lambda host, name: run_command(host, "sysctl", "-w", f"{name}=1"),
    repairs.RESUME: lambda host, daemon: _signal(host, daemon, signal.SIGCONT),
    repairs.DISCARD_FILES: _discard_files,
    repairs.START: _start,
    repairs.RESTART: lambda host, unit: run_command(host, "systemctl", "restart", unit),
    # The kubelet starts its container again, which needs no API.
    repairs.RESTART_AGENT: lambda host, daemon: _signal(host, daemon, signal.SIGKILL),
    repairs.WRITE_MANIFEST: rewrite_manifest,
    repairs.RELEASE_ADDRESSES: lambda host, _target: _delete(map(host.real, leaked_reservations(host))),
}


def carry_out(host: Host, repair: LightRepair) -> None:
    ACTIONS[repair.action](host, repair.target)
