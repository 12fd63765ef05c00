# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the steps of a reset on the host. Missing items are not errors, so an interrupted run can be repeated.

Each removal is on disk before the next step, so a power cut brings back no part of a node whose other parts are gone.
"""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import signal
from collections.abc import Callable, Sequence

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError
from ..firewall import host as firewall
from ..host.atomic_write import move, remove, sync_files, sync_path, write_file
from ..host.host import Host
from ..host.systemd import DesiredUnit, apply_units, plan_units, read_units
from . import network as net
from . import owned, services
from .links import FOLLOWED, is_link
from .plan import ResetStep
from .scan import iptables_saves, pod_processes, shim_processes
from .sensitive import NOTED_DIRS

BATCH_SIZE = 100
PAUSE = 0.2
KILL_SECONDS = 5.0
UNMOUNT_SECONDS = 15.0
# How long iptables waits while another process changes rules.
LOCK_SECONDS = "10"
AGAIN = NextStep("Fix this, ", THEN_RERUN, ": it resumes where it stopped")


class ResetRunner:
    """grace: seconds that pods get to shut down gracefully."""

    def __init__(
        self, host: Host, networks: Sequence[str], *, grace: float, timeout: float, kill: Callable[[int, int], None]
    ) -> None:
        self._host = host
        self._networks = networks
        self._grace = grace
        self._timeout = timeout
        self._kill = kill

    def run_step(self, step: ResetStep) -> None:
        try:
            getattr(self, f"_{step.kind}")(step.items)
        except OSError as exc:
            raise CommandError(
                f"Cannot reset this host: a step failed ({step.text})",
                where=str(exc.filename or ""),
                found=exc.strerror or str(exc),
                next_step=AGAIN,
            ) from exc

    def _run_checked(self, argv: list[str], what: str) -> None:
        result = self._host.run(argv, timeout=self._timeout)
        if result.code:
            raise CommandError(
                what,
                where=" ".join(argv),
                found=result.text[-1000:],
                next_step=AGAIN,
            )

    def _units(self, names: Sequence[str]) -> None:
        wishes = [DesiredUnit(name, enabled=False, state="stopped") for name in names]
        plan = plan_units(wishes, read_units(self._host, list(names)), reload=False, expected=set())
        apply_units(self._host, plan.early, self._timeout)

    def _pods(self, _items: Sequence[str]) -> None:
        self._end_processes(pod_processes, signal.SIGTERM, self._grace)
        self._end_processes(pod_processes, signal.SIGKILL, KILL_SECONDS)
        ctr = ["ctr", "-n", owned.NAMESPACE]
        for noun, words in (("tasks", ["rm", "-f"]), ("containers", ["rm"])):
            found = self._host.run([*ctr, noun, "ls", "-q"]).out.split()
            for first in range(0, len(found), BATCH_SIZE):
                self._host.run([*ctr, noun, *words, *found[first : first + BATCH_SIZE]], timeout=self._timeout)

    def _shims(self, _items: Sequence[str]) -> None:
        self._end_processes(pod_processes, signal.SIGKILL, KILL_SECONDS)
        self._end_processes(shim_processes, signal.SIGKILL, KILL_SECONDS)

    def _end_processes(self, find: Callable[[Host], list[int]], how: int, seconds: float) -> None:
        """Signal these processes, and wait up to this many seconds for them to exit."""
        pids = find(self._host)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                self._kill(pid, how)
        if pids:
            polling.wait(lambda: find(self._host), seconds, PAUSE)

    def _vip(self, items: Sequence[str]) -> None:
        for item in items:
            address, device = item.split()
            self._host.run(["ip", "addr", "del", address, "dev", device])

    def _archive_etcd(self, items: Sequence[str]) -> None:
        """Move the data out of the etcd directory, which kubeadm requires to be empty. On a mount point, rename it."""
        data, stamp = items
        folder = os.path.dirname(data)
        try:
            move(self._host.real(data), self._host.real(f"{folder}-removed-{stamp}"))
        except OSError as exc:
            if exc.errno != errno.EXDEV:
                raise
            move(self._host.real(data), self._host.real(f"{data}-removed-{stamp}"))

    def _netns(self, names: Sequence[str]) -> None:
        for name in names:
            self._host.run(["ip", "netns", "delete", name])

    def _mounts(self, paths: Sequence[str]) -> None:
        for path in paths:
            if self._host.run(["umount", "--", path], timeout=UNMOUNT_SECONDS).code:
                # An unreachable file server blocks a normal unmount, so leave it to the kernel.
                self._host.run(["umount", "--lazy", "--", path], timeout=UNMOUNT_SECONDS)

    def _filters(self, commands: Sequence[str]) -> None:
        """A filter that stays would drop the host's packets once its maps are removed, so a failure stops the reset."""
        for command in commands:
            # The interface of a pod may have disappeared with its namespace.
            if command.split()[4] in net.device_names(self._host.read_text("/proc/net/dev") or ""):
                self._run_checked(command.split(), "Cannot detach a filter of Cilium")

    def _routes(self, commands: Sequence[str]) -> None:
        """A route may be gone by now. The check for leftovers finds those that are not."""
        for command in commands:
            self._host.run(command.split())

    def _ip_sets(self, names: Sequence[str]) -> None:
        """The kernel releases the sets of deleted rules with a delay."""
        for name in names:
            for _attempt in polling.attempts_with_pauses([5 * PAUSE]):
                if not self._host.run(["ipset", "destroy", name]).code:
                    break

    def _rules(self, tools: Sequence[str]) -> None:
        texts = iptables_saves(self._host)
        for tool in tools:
            payload, _chains = net.removal_rules(texts.get(tool, ""), self._networks)
            if payload:
                path = f"{owned.SCRATCH}/{tool}.rules"
                os.makedirs(self._host.real(owned.SCRATCH), mode=0o700, exist_ok=True)
                write_file(self._host.real(path), payload)
                self._run_checked(
                    [f"{tool}-restore", "--noflush", "-w", LOCK_SECONDS, path], "iptables did not remove the chains"
                )
                os.unlink(self._host.real(path))

    def _nft(self, tables: Sequence[str]) -> None:
        for table in tables:
            self._run_checked(["nft", "delete", "table", *table.split()], "nftables did not delete a table")

    def _firewall(self, _steps: Sequence[str]) -> None:
        """Remove this collection's rules. The user's rules stay, so SSH keeps working."""
        firewall.apply_plan(self._host, firewall.make_plan(self._host, []))

    def _ipvs(self, _services: Sequence[str]) -> None:
        self._run_checked(["ipvsadm", "--clear"], "Cannot clear IPVS: install ipvsadm, or restart the machine")

    def _links(self, names: Sequence[str]) -> None:
        for name in names:
            # This deletes the other end of a pair as well, so the second call may fail.
            self._host.run(["ip", "link", "delete", name])

    def _note_backups(self, directories: Sequence[str]) -> None:
        os.makedirs(os.path.dirname(self._host.real(NOTED_DIRS)), mode=0o755, exist_ok=True)
        write_file(self._host.real(NOTED_DIRS), "".join(f"{path}\n" for path in directories), 0o600)

    def _reload_sshd(self, names: Sequence[str]) -> None:
        """Open sessions survive a reload. If it fails, sshd only keeps a rule for an account that is deleted next."""
        running = {unit.name for unit in read_units(self._host, list(names)).values() if unit.is_running}
        for name in sorted(running):
            self._host.run(["systemctl", "reload", "--", name], timeout=self._timeout)

    def _accounts(self, names: Sequence[str]) -> None:
        for name in names:
            # The next system account will reuse the user ID, and must not inherit the backups.
            for path in filter(self._host.exists, services.ACCOUNT_DATA[name]):
                self._run_checked(
                    ["chown", "-hR", "root:root", "--", path], "Cannot change the owner of an account's files to root"
                )
            self._run_checked(["userdel", "--force", name], f"Cannot delete the account {name}")

    def _forget_units(self, names: Sequence[str]) -> None:
        self._run_checked(["systemctl", "daemon-reload"], "systemd could not reload its units")
        failed = [name for name, unit in read_units(self._host, list(names)).items() if unit.active == "failed"]
        if failed:
            self._host.run(["systemctl", "reset-failed", "--", *failed])

    def _files(self, paths: Sequence[str]) -> None:
        for path in paths:
            remove(self._host.real(path))

    def _trees(self, paths: Sequence[str]) -> None:
        for path in paths:
            self._remove(path)

    def _remove(self, path: str) -> None:
        """Remove a directory recursively. Refuses if something is mounted in it: that may be the user's data."""
        if is_link(self._host, path) and path not in FOLLOWED:
            self._files([path])
            return
        target = self._host.resolve(path)
        mounts = net.mounted(self._host.read_text("/proc/self/mountinfo") or "")
        below = [at for at in mounts if at.startswith(f"{target}/")]
        if below:
            raise CommandError(
                "Cannot remove a directory, because something is mounted in it",
                where=path,
                found=", ".join(below[:5]),
                next_step=NextStep(f"Unmount {below[0]}, ", THEN_RERUN, ": it resumes where it stopped"),
            )
        real = self._host.real(target)
        if not os.path.isdir(real):
            self._files([path])
            return
        for name in os.listdir(real):
            child = os.path.join(real, name)
            if os.path.isdir(child) and not os.path.islink(child):
                shutil.rmtree(child)
            else:
                os.unlink(child)
        sync_path(real)
        self._empty_dirs([path])

    def _empty_dirs(self, paths: Sequence[str]) -> None:
        """rmdir fails on links, mount points and non-empty directories, so those are kept."""
        for path in paths:
            with contextlib.suppress(OSError):
                os.rmdir(self._host.real(path))
        sync_files(map(self._host.real, paths))

    def _reload(self, _items: Sequence[str]) -> None:
        self._forget_units(list(owned.UNIT_FILES))
