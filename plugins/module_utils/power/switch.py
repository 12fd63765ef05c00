# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reboot or power off this machine."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep, Shell
from ..errors import CommandError
from ..host.host import Host
from ..host.processes import static_pod_pids
from ..host.systemd import read_units
from .errors import IntactError
from .os_packages import package_manager
from .reboot_needed import reboot_reasons
from .record import REQUESTED, read_boot, read_record, write_record

UNIT = "quorum-kubeadm-power"
# The module needs this long to return its result.
DELAY_SECONDS = 2
RESUME_UNIT = "quorum-kubeadm-resume-api-server"
# The API server starts again if the machine is still up after this long.
RESUME_SECONDS = 300
API_MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
# The kubelet reads its manifests every 20 s, and gives a pod 30 s to stop.
KUBELET_SECONDS, API_STOP_SECONDS, POLL_SECONDS = 55.0, 30.0, 0.1
Processes = Callable[[str], "list[int]"]


def _run_later(host: Host, unit: str, seconds: int, command: list[str]) -> None:
    # An earlier attempt may have left the units behind.
    host.run(["systemctl", "stop", f"{unit}.timer"])
    host.run(["systemctl", "reset-failed", f"{unit}.timer", f"{unit}.service"])
    timer = [f"--unit={unit}", f"--on-active={seconds}", "--timer-property=AccuracySec=100ms"]
    answer = host.run(["systemd-run", "--quiet", *timer, *command])
    if answer.code:
        raise CommandError(
            f"Cannot schedule {' '.join(command)}",
            where="systemd-run",
            found=answer.text,
            next_step=NextStep("Check ", Shell("systemctl status"), " on the machine, ", THEN_RERUN),
        )


def _is_manifest_hidden(host: Host) -> bool:
    mount_point = host.resolve(API_MANIFEST).replace(" ", r"\040")
    return f" {mount_point} " in (host.read_text("/proc/self/mountinfo") or "")


def _hide_manifest(host: Host) -> bool:
    """Cover the manifest with a mount. Unlike a moved file, it is back after any boot, and the timer comes first."""
    _run_later(host, RESUME_UNIT, RESUME_SECONDS, ["umount", API_MANIFEST])
    return _is_manifest_hidden(host) or not host.run(["mount", "--bind", "/dev/null", API_MANIFEST]).code


def resume_api_server(host: Host) -> None:
    if _is_manifest_hidden(host) and not host.run(["umount", API_MANIFEST]).code:
        host.run(["systemctl", "stop", f"{RESUME_UNIT}.timer"])


def stop_api_server(host: Host, running: Processes, clock: polling.Clock = polling.SYSTEM_CLOCK) -> None:
    """Stop the API server until the next boot, while its etcd still runs. systemd would stop both at the same time."""
    if not host.exists(API_MANIFEST):
        return
    if _hide_manifest(host):
        # A signal from here would make the kubelet restart it, and a second one would cut its requests short.
        polling.wait(lambda: running("kube-apiserver"), KUBELET_SECONDS, POLL_SECONDS, clock)
    # A kubelet that is down, or that has never reached an API server, does not stop static pods.
    if pids := set(running("kube-apiserver")):
        host.run(["sh", "-c", f"kill -TERM {' '.join(map(str, sorted(pids)))}"])
        polling.wait(lambda: pids.intersection(running("kube-apiserver")), API_STOP_SECONDS, POLL_SECONDS, clock)


def schedule(host: Host, verb: str) -> None:
    """Run `systemctl reboot` or `poweroff` shortly. It goes through logind, so the kubelet can stop its pods first."""
    stop_api_server(host, partial(static_pod_pids, host))
    try:
        _run_later(host, UNIT, DELAY_SECONDS, ["systemctl", verb])
    except CommandError as exc:
        resume_api_server(host)
        raise IntactError.of(exc) from exc


def check_accepted(host: Host) -> None:
    """Fail if systemd has refused the scheduled command."""
    if read_units(host, [UNIT])[f"{UNIT}.service"].active == "failed":
        resume_api_server(host)
        raise IntactError(
            "The machine refused to shut down",
            where=f"{UNIT}.service",
            found=host.journal(UNIT, 8).strip(),
            next_step=NextStep("Find the cause with ", Shell("systemd-inhibit --list"), ", ", THEN_RERUN),
        )


def reboot(host: Host, *, only_if_needed: bool, check_mode: bool) -> bool:
    """Request a reboot, unless the one that this run asked for has happened. Returns whether it did."""
    record, boot = read_record(host), read_boot(host)
    if record.has_rebooted(boot):
        return False
    if only_if_needed and record.stage != REQUESTED and not reboot_reasons(host, package_manager(host))[0]:
        return False
    if not check_mode:
        write_record(host, replace(record, stage=REQUESTED, boot=boot, time=time.time()))
        schedule(host, "reboot")
    return True
