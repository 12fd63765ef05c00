# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller process that takes and renews the run lock, and releases it when the run exits.

The run_lock action starts it in a separate session, so it survives if Ansible's whole process group is killed. It reads
its job from standard input, writes a one-line response, and then detaches.
"""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Wait
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import (
    ApiError,
    CommandError,
    KubeadmError,
    RefusedError,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import REJECTED, KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lock as run_lock
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import (
    CONTROLLER,
    LEASE,
    LOCK_FILES,
    LockHolder,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import controller_lock
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import state as run_state
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock.lock_client import LockClients, NoCredentialsError

# This is the retry delay while the Lease is not held or could not be renewed.
RETRY_SECONDS = 2.0
# Sleeps are kept short, because a long one would resume with its full remainder after a suspend.
MAX_SLEEP_SECONDS = 1.0
# The run is polled at this interval on systems without pidfd.
POLL_SECONDS = 0.2
HOUR = 3600.0
# This process outlives its run by at most this long. Without an API it cannot release the Lease anyway, and its flock
# would block the next run.
EXIT_GRACE_SECONDS = 5.0
# Releasing the Lease is attempted this many times.
RELEASE_ATTEMPTS = 5
PLUGINS = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# This bootstrap imports this exact file, because the interpreter may see another installation of the collection.
START = """
import sys, types
name, *parts = "ansible_collections", "quorum", "kubeadm", "plugins"
for part in [None, *parts]:
    name = f"{name}.{part}" if part else name
    sys.modules[name] = types.ModuleType(name)
    sys.modules[name].__path__ = [sys.argv[1]] if part == "plugins" else []
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import lock_process
lock_process.main()
"""
ENDED = "the run has ended"
WAIT_FOR_RUN = NextStep(Wait("that run has ended"), ". If it was killed, its lock expires at the time shown above")


@dataclass(frozen=True)
class LockJob:
    """The run that this process holds the lock for."""

    run: str
    playbook: str
    since: str
    cluster: str
    kubeconfig: str
    endpoints: list[str]
    locks: str
    state: str
    watched: int  # process ID of ansible-playbook
    started: str  # its start time, which guards against PID reuse
    run_kubeconfig: str = ""  # replaces `kubeconfig` while it exists
    # The hosts that relay the requests instead (see lock_relay). Their connection options may contain passwords.
    relays: list[dict[str, Any]] = field(default_factory=list, repr=False)
    repairs_credentials: bool = False  # see REPAIRS_CREDENTIALS
    expects_outage: bool = False  # see EXPECTS_OUTAGE

    def is_stopped_by(self, error: ApiError) -> bool:
        """A rejection is not an outage: the API is up, so another run may hold the Lease."""
        uses_admin_conf = bool(self.relays) or os.path.exists(self.run_kubeconfig)
        return error.status in REJECTED and not (self.repairs_credentials and uses_admin_conf)

    def has_credentials(self) -> bool:
        return bool(self.relays) or any(os.path.exists(path) for path in (self.run_kubeconfig, self.kubeconfig))


class LockProcess:
    """Holds the lock of one run."""

    def __init__(
        self, job: LockJob, open_client: Callable[[], KubeApi], clock: Callable[[], float] = run_state.now
    ) -> None:
        self._job = job
        self._run = run_lock.RunIdentity(job.run, job.playbook)
        self._open_client = open_client
        self._clock = clock
        self._place = ""
        self._level = CONTROLLER
        self._token = 0
        self._confirmed = clock()
        self._next = self._confirmed
        self._lost = ""
        self._write_lock = threading.Lock()
        # Set before the first write of the Lease, whose response may be lost.
        self._may_hold_lease = threading.Event()

    def acquire(self) -> dict[str, Any]:
        """Take the lock. Raises RefusedError, which names the holder, when another run has it. Returns the state."""
        job = self._job
        holder = {"run": job.run, "playbook": job.playbook, "since": job.since}
        for _attempt in polling.attempts(EXIT_GRACE_SECONDS + RETRY_SECONDS, POLL_SECONDS):
            other = controller_lock.acquire(job.locks, job.cluster, holder)
            # If the other run has exited, its lock process is about to exit too.
            if not (isinstance(other, LockHolder) and run_state.has_ended(other.run)):
                break
        if isinstance(other, LockHolder):
            raise run_lock.refused_error(
                other, f"this Ansible host, {job.cluster}", NextStep(Wait("that run has ended"))
            )
        self._place = controller_lock.directory_id(job.locks)
        warning = ""
        try:
            self._detect_outage()
            self._confirm()
        except RefusedError:
            raise
        except NoCredentialsError:
            # The cluster does not exist yet.
            self._confirmed = self._clock()
        except KubeadmError as exc:
            if isinstance(exc, ApiError) and job.is_stopped_by(exc):
                raise run_lock.rejected_error(exc) from exc
            self._confirmed = self._clock()
            warning = f"Until the API responds, the lock is only valid on this Ansible host. {exc}"
        return {**self._write(), "warning": warning}

    def seconds_until_renewal(self) -> float:
        return max(self._next - self._clock(), 0.0)

    def seconds_to_exit(self) -> float:
        """ansible-playbook waits for this process. Without a Lease to release, a request that hangs is abandoned."""
        return EXIT_GRACE_SECONDS if self._may_hold_lease.is_set() else POLL_SECONDS

    def renew(self) -> None:
        """Renew the lock, or take the Lease once an API responds. Raises RefusedError when the lock is lost."""
        try:
            self._confirm()
        except RefusedError:
            raise
        except KubeadmError as exc:
            has_lock_files = run_state.has_lock_files(self._job.state)
            is_rejected = isinstance(exc, ApiError) and self._job.is_stopped_by(exc)
            if (self._level == LEASE or is_rejected) and not has_lock_files:
                return
            # The flock is still held, and any other run that cannot reach the API will find the lock files.
            self._level, self._confirmed = LOCK_FILES if has_lock_files else CONTROLLER, self._clock()
        self._write()

    def stop(self, reason: str) -> None:
        """Make every task of this run that is still active stop before its next change."""
        with self._write_lock:
            self._lost = self._lost or reason
        self._write()

    def end(self, reason: str, sleep: Callable[[float], None] = time.sleep) -> None:
        """Stop the run's tasks first, then release the Lease. If the release fails, the Lease simply expires."""
        self.stop(reason)
        if not self._token:
            return
        for _attempt in polling.attempts_with_pauses([POLL_SECONDS] * (RELEASE_ATTEMPTS - 1), sleep):
            with contextlib.suppress(KubeadmError):
                run_lease.release(self._open_client(), self._run)
                return

    def _detect_outage(self) -> None:
        """Raises KubeadmError. The renewals still try to take the Lease, and stop the run if another one holds it."""
        if self._job.expects_outage and self._job.has_credentials():
            run_lease.require_etcd(self._open_client())

    def _confirm(self) -> None:
        """Confirm the lock, with the Lease if possible. Raises RefusedError when another run has it."""
        requested_at = self._clock()
        self._next = requested_at + RETRY_SECONDS
        if not self._job.has_credentials():
            self._confirmed = requested_at
            return
        # After an API outage, take the Lease afresh, because a restored database may contain an older one or none.
        # The lock files announce an outage, which can be so short that no renewal fails.
        is_uninterrupted = self._level == LEASE and not run_state.has_lock_files(self._job.state)
        token = self._token if is_uninterrupted else 0
        decision = run_lease.acquire_or_renew(self._open_client(), self._run, token, self._may_hold_lease.set)
        if decision.body is None:
            found = f"it is held by {decision.holder}" if decision.holder else "its Lease was taken or deleted"
            if decision.holder and not self._token:
                raise run_lock.refused_error(
                    decision.holder, f"{run_lease.LEASE_TEXT}, {self._job.cluster}", WAIT_FOR_RUN
                )
            raise run_lock.lost_error(self._job.cluster, found)
        if self._level != LEASE or decision.outcome != run_lock.RENEWED:
            run_state.forget_lock_files(self._job.state)
        self._level, self._token = LEASE, decision.token
        self._confirmed, self._next = requested_at, requested_at + run_lock.RENEW_SECONDS

    def _write(self) -> dict[str, Any]:
        with self._write_lock:
            held = {
                "run": self._job.run,
                "playbook": self._job.playbook,
                "cluster": self._job.cluster,
                "place": self._place,
                "level": self._level,
                "token": self._token,
                "confirmed": self._confirmed,
                "pid": os.getpid(),
                "started": run_state.process_start_time(os.getpid()),
                "watched": self._job.watched,
                "lost": self._lost,
            }
            run_state.write(self._job.state, held)
        return held


class RunWatch:
    """Waits until a process exits or this process receives SIGTERM."""

    def __init__(self, pid: int, started: str) -> None:
        self._pid, self._started = pid, started
        self.terminated = False
        self._wake, write = os.pipe()
        os.set_blocking(write, False)
        signal.set_wakeup_fd(write)
        signal.signal(signal.SIGTERM, self._terminate)
        try:
            self._process = os.pidfd_open(pid) if hasattr(os, "pidfd_open") else -1
        except OSError:
            self._process = -1

    def has_ended_within(self, seconds: float) -> bool:
        """Wait for at most this time. Returns whether the run has ended."""
        deadline = run_state.now() + seconds
        while not self._has_ended() and run_state.now() < deadline:
            watched = [self._wake, *([self._process] if self._process >= 0 else [])]
            pause = MAX_SLEEP_SECONDS if self._process >= 0 else POLL_SECONDS
            select.select(watched, [], [], max(min(deadline - run_state.now(), pause), 0))
        return self._has_ended()

    def _has_ended(self) -> bool:
        return self.terminated or not run_state.is_alive(self._pid, self._started)

    def _terminate(self, *_signal: object) -> None:
        self.terminated = True


def start(job: Mapping[str, Any]) -> dict[str, Any]:
    """Start the process. Returns the state of the lock, or the error when it could not be taken."""
    process = subprocess.Popen(
        [sys.executable, "-P", "-c", START, PLUGINS, sys.argv[0]],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        # Connection options may name files relative to the working directory.
        cwd=None if job.get("relays") else "/",
        # Ansible's connection plugins would otherwise print into the response.
        env={**os.environ, "ANSIBLE_VERBOSITY": "0", "ANSIBLE_DEBUG": "0", "ANSIBLE_LOCAL_TEMP": job["state"]},
        start_new_session=True,
    )
    if process.stdin is None or process.stdout is None:
        raise AssertionError("both are pipes")
    with process.stdout:
        with contextlib.suppress(BrokenPipeError), process.stdin:
            process.stdin.write(json.dumps(job).encode())
        line = process.stdout.readline()
    if not line:
        process.wait()
        error = CommandError(
            "The process that holds the run lock failed to start",
            where=f"this Ansible host, {sys.executable}",
            next_step="Check that the disk with the home directory is writable and not full",
        )
        return error.result()
    response: dict[str, Any] = json.loads(line)
    return response


def _send_response(response: Mapping[str, Any]) -> None:
    sys.stdout.write(json.dumps(response) + "\n")
    sys.stdout.flush()
    nothing = os.open(os.devnull, os.O_WRONLY)
    os.dup2(nothing, 1)
    os.close(nothing)


def _exit_after_run(holder: LockProcess, watch: RunWatch) -> None:
    """Exit soon after the run does, even if an API request is still waiting for a response."""
    while not watch.has_ended_within(HOUR):
        pass
    holder.stop(ENDED)
    signal.setitimer(signal.ITIMER_REAL, holder.seconds_to_exit())


def hold_until_run_ends(holder: LockProcess, watch: RunWatch) -> None:
    """Renew the lock until the run has ended, or until the lock is lost."""
    threading.Thread(target=_exit_after_run, args=(holder, watch), daemon=True).start()
    try:
        while not watch.has_ended_within(holder.seconds_until_renewal()):
            holder.renew()
    except RefusedError as exc:
        holder.end(exc.found)
        # Keep the flock until the run exits, because its last task may still be running.
        while not watch.has_ended_within(HOUR):
            pass
    holder.end(ENDED)


def client_opener(job: LockJob) -> Callable[[], KubeApi]:
    if not job.relays:
        return LockClients(job.kubeconfig, job.endpoints, job.run_kubeconfig).open
    # This imports Ansible, which takes longer than everything else in this process.
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import lock_relay  # noqa: PLC0415 - see above

    lock_relay.prepare_process(program=sys.argv[2])
    return lock_relay.RelayClients(job.relays, job.kubeconfig, job.endpoints).open


def main() -> None:
    os.umask(0o077)
    job = LockJob(**json.load(sys.stdin))
    watch = RunWatch(job.watched, job.started)
    holder = LockProcess(job, client_opener(job))
    try:
        _send_response(holder.acquire())
    except KubeadmError as exc:
        _send_response(exc.result())
        return
    hold_until_run_ends(holder, watch)
