# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reboot or power off this machine."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace

from ..common import polling
from ..errors import CommandError
from ..host.host import Host
from ..host.systemd import read_units
from ..kubeadm.static_pod_host import processes
from .os_packages import package_manager
from .reboot_needed import reboot_reasons
from .record import REQUESTED, read_boot, read_record, write_record

UNIT = "quorum-kubeadm-power"
# The module needs this long to return its result.
DELAY_SECONDS = 2
API_STOP_SECONDS, POLL_SECONDS = 30.0, 0.1
Processes = Callable[[str], "list[int]"]


def stop_api_server(host: Host, running: Processes = processes, sleep: Callable[[float], None] = time.sleep) -> None:
    """Let the API server finish its requests while its etcd still runs. systemd would stop both at the same time."""
    if not host.exists("/etc/kubernetes/manifests/kube-apiserver.yaml"):
        return
    pids = set(running("kube-apiserver"))
    if pids:
        host.run(["sh", "-c", f"kill -TERM {' '.join(map(str, sorted(pids)))}"])
    for _attempt in polling.attempts_with_pauses([POLL_SECONDS] * int(API_STOP_SECONDS / POLL_SECONDS), sleep):
        if not pids & set(running("kube-apiserver")):
            return


def schedule(host: Host, verb: str) -> None:
    """Run `systemctl reboot` or `poweroff` shortly. It goes through logind, so the kubelet can stop its pods first."""
    stop_api_server(host)
    # An earlier attempt may have left the units behind.
    host.run(["systemctl", "stop", f"{UNIT}.timer"])
    host.run(["systemctl", "reset-failed", f"{UNIT}.timer", f"{UNIT}.service"])
    timer = [f"--unit={UNIT}", f"--on-active={DELAY_SECONDS}", "--timer-property=AccuracySec=100ms"]
    answer = host.run(["systemd-run", "--quiet", *timer, "systemctl", verb])
    if answer.code:
        raise CommandError(
            f"Cannot schedule systemctl {verb}",
            where="systemd-run",
            found=answer.text,
            next_step="Check `systemctl status` on the machine, then run the same playbook again",
        )


def check_accepted(host: Host) -> None:
    """Fail if systemd has refused the scheduled command."""
    if read_units(host, [UNIT])[f"{UNIT}.service"].active == "failed":
        raise CommandError(
            "The machine refused to shut down",
            where=f"{UNIT}.service",
            found=host.journal(UNIT, 8).strip(),
            next_step="Find the cause with `systemd-inhibit --list`, then run the same playbook again",
        )


def reboot(host: Host, *, only_if_needed: bool, effects: bool) -> bool:
    """Request a reboot, unless the one that this run asked for has happened. Returns whether it did."""
    record, boot = read_record(host), read_boot(host)
    if record.has_rebooted(boot):
        return False
    if only_if_needed and record.stage != REQUESTED and not reboot_reasons(host, package_manager(host))[0]:
        return False
    if effects:
        write_record(host, replace(record, stage=REQUESTED, boot=boot, time=time.time()))
        schedule(host, "reboot")
    return True
