# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd service that runs the eviction guard on a control plane. Ansible is not needed on the host.

Its only argument is the time limit in seconds. The guard runs in a child process that cannot read admin.conf.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, suppress
from dataclasses import asdict
from datetime import timedelta
from typing import Any

from ..common.prometheus import gauge
from ..common.units import EVICTION_GUARD, EVICTION_GUARD_STATUS
from ..errors import KubeadmError
from ..host.atomic_write import new_file
from ..host.host import Host
from ..host.unprivileged import Unprivileged
from ..kube import guard_account, kubeconfig
from ..kube.client import KubeApi
from .eviction_guard_supervisor import GuardStatus, Supervisor
from .eviction_guard_worker import EvictionGuard, GuardAccess, GuardReport, LocalGuardHost, connect, describe

ADMIN_CONF = "/etc/kubernetes/admin.conf"
CONTROLLER_MANAGER_CONF = "/etc/kubernetes/controller-manager.conf"
ENABLED = f"/etc/systemd/system/multi-user.target.wants/{EVICTION_GUARD}.service"
# The directory exists only on monitored machines.
METRICS = "/var/lib/quorum-kubeadm-metrics/quorum_kubeadm_eviction_guard.prom"
# The first extension comes at most 24 s into an outage. The node controller gives up on a node after 40 s or more.
PAUSE_SECONDS = 5.0
# After this time without an answer from the child, the service exits and systemd restarts it.
CHECK_SECONDS = 300.0


class LocalAdministrator:
    """The kubeconfigs are read on every call, so that new certificates and addresses need no restart."""

    def access(self) -> GuardAccess:
        admin, local = kubeconfig.load(ADMIN_CONF), kubeconfig.load(CONTROLLER_MANAGER_CONF)
        return GuardAccess(admin.server, local.server, admin.ca_pem, admin.tls_server_name)

    def api(self) -> AbstractContextManager[KubeApi]:
        return connect(kubeconfig.load(ADMIN_CONF), kubeconfig.load(CONTROLLER_MANAGER_CONF).server)


def start_guard(limit: timedelta) -> Callable[[GuardAccess], GuardReport]:
    """Start the child process. Returns a function that runs one check in it."""
    host = LocalGuardHost(Host(), GuardAccess("", ""))
    guard = EvictionGuard(host, limit)

    def check(access: dict[str, Any]) -> dict[str, Any]:
        host.access = GuardAccess(**access)
        return asdict(guard.check(time.monotonic()))

    child = Unprivileged(check, CHECK_SECONDS)
    return lambda access: GuardReport(**child(asdict(access)))


def metrics(status: GuardStatus, now: float) -> str:
    """The time is rounded, so that the file rarely changes."""
    gauges = (
        ("extended_leases", "The number of workers whose Leases the guard is extending.", status.extended),
        ("failing", "Whether the guard cannot prevent evictions.", status.is_failing),
        ("check_timestamp_seconds", "The minute of the guard's last check.", now // 60 * 60),
    )
    return "".join(gauge(f"quorum_kubeadm_eviction_guard_{name}", text, [({}, value)]) for name, text, value in gauges)


def _publish(path: str, text: str) -> None:
    """A full disk must not stop the guard. Readers notice an outdated file."""
    if Host().read_text(path) != text:
        with suppress(OSError), new_file(path, 0o644, sync=False) as stream:
            stream.write(text.encode())


def _log(text: str) -> None:
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def _stop(*_signal: object) -> None:
    """Whatever removes the guard disables it first. A guard that still runs elsewhere creates the account again."""
    with suppress(OSError):
        os.unlink(METRICS)
    try:
        if not os.path.exists(ENABLED):
            with LocalAdministrator().api() as api:
                guard_account.delete_account(api)
    except KubeadmError as exc:
        _log(f"The service account was not deleted. {describe(exc)}")
    raise SystemExit(0)


def main() -> int:
    supervisor, logged = Supervisor(LocalAdministrator(), start_guard(timedelta(seconds=int(sys.argv[1])))), ""
    signal.signal(signal.SIGTERM, _stop)
    while True:
        status = supervisor.run_once(time.monotonic())
        _publish(EVICTION_GUARD_STATUS, json.dumps({**asdict(status), "monotonic": time.monotonic()}))
        _publish(METRICS, metrics(status, time.time()))
        if status.text != logged:
            _log(status.text)
            logged = status.text
        time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    raise SystemExit(main())
