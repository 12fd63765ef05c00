# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Single benchmark runs of site.yml and baseline.sh, and snapshots of the processes on the lab's machines."""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bench.ssh_log import counting_environment
from bench.stats import parse_processes
from lab import inventory, nodes, sshkey
from lab.debian import SUITES
from lab.podman import exec_argv, inside
from lab.releases import release
from lab.settings import CHECKOUT, Settings
from lab.shell import output, parallel, say
from tests.lanes import KUBE_VERSION

WORK = CHECKOUT / ".build" / "bench"
TIMEOUT = 3600
ERROR_LINE = re.compile(r"FATAL |fatal: |\[ERROR\]|error: |\S+ failed on ")
KINDS = {"lb": "lb", "cp": "control_plane", "w": "worker", "etcd": "etcd"}
WATCHED = (
    "containerd", "kubelet", "haproxy", "keepalived", "etcd", "kube-apiserver", "kube-controller-manager",
    "kube-scheduler", "kube-proxy", "coredns", "flanneld",
)  # fmt: skip
# A process that starts a command appears twice between fork and exec, which can take seconds on a busy machine. Such
# forks are omitted, except for the workers of HAProxy and keepalived. Two samples also omit `kubelet --version`.
PROCESSES_SCRIPT = """
import os, sys, time
PF_FORKNOEXEC = 0x40
def stat(pid):
    fields = open(f"/proc/{pid}/stat").read().rpartition(")")[2].split()
    return fields[1], int(fields[6]) & PF_FORKNOEXEC, fields[19]
def look():
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            name = os.path.basename(os.readlink(f"/proc/{pid}/exe"))
            parent, is_fork, start = stat(pid)
            if is_fork and (name not in ("haproxy", "keepalived") or stat(parent)[1]):
                continue
        except OSError:
            continue
        if name in sys.argv[1:]:
            yield name, pid, start
seen = set(look())
time.sleep(0.5)
for found in sorted(seen & set(look())):
    print(*found)
"""


@dataclass(frozen=True)
class MeasuredRun:
    """One run of a program: duration in seconds, exit status and last lines of output.

    cpu_seconds covers the whole host, so it includes the controller and every machine of the lab.
    """

    wall: float
    status: int
    tail: list[str]
    idle_before: float
    cpu_seconds: float = 0.0

    def result(self) -> dict[str, Any]:
        found: dict[str, Any] = {"wall": self.wall, "idle_before": self.idle_before, "failed": self.status != 0}
        found["cpu_seconds"] = self.cpu_seconds
        return found | ({"status": self.status, "tail": self.tail} if self.status else {})


def cpu_ticks() -> tuple[int, int]:
    """This machine's idle and total CPU time since it booted."""
    times = [int(word) for word in Path("/proc/stat").read_text(encoding="ascii").split("\n", 1)[0].split()[1:]]
    return times[3] + times[4], sum(times)


def busy_seconds() -> float:
    idle, total = cpu_ticks()
    return (total - idle) / os.sysconf("SC_CLK_TCK")


def idle_share(seconds: float) -> float:
    """Sample this machine's CPU for a few seconds and return the idle fraction."""
    idle, total = cpu_ticks()
    time.sleep(seconds)
    idle_after, total_after = cpu_ticks()
    return round((idle_after - idle) / max(1, total_after - total), 2)


def wait_quiet(most: float = 30.0) -> float:
    """Wait until the machine is nearly idle. Returns the idle fraction."""
    deadline = time.monotonic() + most
    while (idle := idle_share(3.0)) < 0.9 and time.monotonic() < deadline:
        continue
    return idle


def timed(
    argv: Sequence[str | Path], log: Path, env: Mapping[str, str], cwd: Path = CHECKOUT, idle: float | None = None
) -> MeasuredRun:
    """Run a program, write its output to a file, and measure the time.

    idle: the idle fraction, if the caller has measured it. Otherwise this waits until the machine is nearly idle.
    """
    log.parent.mkdir(parents=True, exist_ok=True)
    idle = wait_quiet() if idle is None else idle
    began, busy = time.monotonic(), busy_seconds()
    with log.open("w", encoding="utf-8") as handle:
        try:
            status = subprocess.run(
                [str(word) for word in argv], cwd=cwd, env={**os.environ, **env}, stdin=subprocess.DEVNULL,
                stdout=handle, stderr=subprocess.STDOUT, timeout=TIMEOUT, check=False,
            ).returncode  # fmt: skip
        except subprocess.TimeoutExpired:
            status = 124
    wall, cpu = round(time.monotonic() - began, 1), round(busy_seconds() - busy)
    return MeasuredRun(wall, status, error_lines(log.read_text(encoding="utf-8", errors="replace")), idle, cpu)


def error_lines(text: str) -> list[str]:
    """The error lines, followed by the last lines of output."""
    lines = [line.rstrip() for line in text.splitlines() if line.strip()]
    return [line for line in lines if ERROR_LINE.match(line)][:5] + lines[-20:]


class BenchCluster:
    """A lab with the given nodes, and the commands that benchmarks run against it."""

    def __init__(self, settings: Settings, names: Sequence[str], label: str) -> None:
        self.settings = settings
        self.names = list(names)
        self.work = WORK / settings.name
        self.label = label
        # If set, clients run in this node's network namespace and use its local proxy instead of the VIP.
        self.proxy_node = ""
        self._count = 0

    @property
    def groups(self) -> dict[str, list[str]]:
        """The nodes by role."""
        found: dict[str, list[str]] = {}
        for node in map(self.settings.node, self.names):
            found.setdefault(KINDS[node.role], []).append(node.name)
        return found

    @property
    def kubeconfig(self) -> Path:
        """The path for the administrator's kubeconfig."""
        return self.work / "inventory" / ".kube" / "config"

    def recreate(self, suite: str = SUITES[0]) -> None:
        """Recreate the lab with fresh nodes."""
        nodes.down(self.settings)
        nodes.up(self.settings, self.names, suite)
        inventory.write(self.settings, self.work / "inventory")
        self.kubeconfig.parent.mkdir(mode=0o700, exist_ok=True)
        self.kubeconfig.unlink(missing_ok=True)

    def vip_holders(self, names: Sequence[str]) -> list[str]:
        """The nodes that currently hold the VIP."""
        script = f"ip -o address show to {self.settings.vip}"
        return [name for name in names if inside(self.settings, name, script, check=False)]

    def vip_answers(self, port: int, timeout: float) -> bool:
        """Whether HAProxy accepts a connection at the VIP."""
        try:
            with socket.create_connection((self.settings.vip, port), timeout=timeout):
                return True
        except OSError:
            return False

    def _log(self, what: str) -> Path:
        self._count += 1
        return self.work / "logs" / f"{self.label}-{self._count:02d}-{what}.log"

    def site(self, *arguments: str) -> tuple[MeasuredRun, dict[str, Any]]:
        """Run site.yml. Also returns the report of the ssh_calls callback."""
        return self.play("site", "site.yml", *arguments)

    def play(self, what: str, book: str, *arguments: str, wait: bool = True) -> tuple[MeasuredRun, dict[str, Any]]:
        """Run a playbook, with `wait` once the host is idle. Also returns the report of the ssh_calls callback."""
        report = self.work / "budget.json"
        report.unlink(missing_ok=True)
        playbook = Path(sys.executable).parent / "ansible-playbook"
        env = {
            "LAB_NAME": self.settings.name,
            "ANSIBLE_STDOUT_CALLBACK": "default",
            **counting_environment(report),
            "ANSIBLE_NOCOLOR": "1",
        }
        say(f"{self.label}: {what} ...")
        # Each run needs new SSH connections, because the nodes may have been recreated.
        with tempfile.TemporaryDirectory(prefix="bench-") as sockets:
            env["ANSIBLE_SSH_CONTROL_PATH_DIR"] = sockets
            argv: list[str | Path] = [playbook, book, "-i", self.work / "inventory", *arguments]
            measured = timed(argv, self._log(what), env, idle=None if wait else idle_share(1.0))
        say(f"{self.label}: {what} took {measured.wall:.1f} s, status {measured.status}")
        found: dict[str, Any] = json.loads(report.read_text(encoding="utf-8")) if report.exists() else {}
        return measured, found

    def machines(self) -> Path:
        """Write the list of nodes for baseline.sh and upgrade.sh."""
        machines = self.work / "machines"
        lines = [
            f"{KINDS[node.role]} {node.name} {node.address} {node.zone}" for node in map(self.settings.node, self.names)
        ]
        machines.write_text("\n".join(lines) + "\n", encoding="utf-8")
        return machines

    def upgrade_script(self) -> tuple[MeasuredRun, dict[str, float]]:
        """Run upgrade.sh. Also returns when each phase finished, in seconds from the start."""
        versions = release(KUBE_VERSION)
        env = {
            "SSH_KEY": str(sshkey.ensure(self.settings)),
            "KUBE_VERSION": versions.kubernetes,
            "ETCD_VERSION": versions.etcd,
        }
        log = self._log("upgrade-script")
        say(f"{self.label}: upgrade.sh ...")
        measured = timed([CHECKOUT / "bench" / "upgrade.sh", self.machines()], log, env)
        say(f"{self.label}: upgrade.sh took {measured.wall:.1f} s, status {measured.status}")
        return measured, parse_phases(log.read_text(encoding="utf-8", errors="replace"))

    def baseline(self) -> tuple[MeasuredRun, dict[str, float]]:
        """Run baseline.sh. Also returns when each phase finished, in seconds from the start."""
        versions = release(KUBE_VERSION)
        env = {
            "VIP": self.settings.vip,
            "SSH_KEY": str(sshkey.ensure(self.settings)),
            "KUBE_VERSION": versions.kubernetes,
            "ETCD_VERSION": versions.etcd,
            "PAUSE_VERSION": versions.pause,
            "FLANNEL_VERSION": versions.flannel,
            "AGNHOST_VERSION": versions.agnhost,
        }
        say(f"{self.label}: baseline ...")
        log = self._log("baseline")
        measured = timed([CHECKOUT / "bench" / "baseline.sh", self.machines(), self.kubeconfig], log, env)
        say(f"{self.label}: baseline took {measured.wall:.1f} s, status {measured.status}")
        return measured, parse_phases(log.read_text(encoding="utf-8", errors="replace"))

    def processes(self) -> dict[str, dict[str, list[tuple[int, int]]]]:
        """All processes that must not be restarted, with their start times, by node."""
        found = parallel(self._processes_of, self.names)
        return dict(zip(self.names, found, strict=True))

    def _processes_of(self, name: str) -> dict[str, list[tuple[int, int]]]:
        argv = exec_argv(self.settings, name, ["python3", "-c", PROCESSES_SCRIPT, *WATCHED])
        return parse_processes(output(argv))


def parse_phases(text: str) -> dict[str, float]:
    """Parse lines of `phase SECONDS NAME`."""
    words = [line.split(maxsplit=2) for line in text.splitlines() if line.startswith("phase ")]
    return {name: float(seconds) for _, seconds, name in words}
