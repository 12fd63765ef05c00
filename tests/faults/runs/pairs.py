# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Concurrent runs on one cluster: started together, or killed or frozen while holding the lock.

A node label shows which run made changes. Runs on one controller exclude each other with a file lock, and runs on
different controllers with the Lease. Two home directories simulate two controllers.
"""

from __future__ import annotations

import json
import os
import random
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lock as run_lock
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import LockHolder
from bench.ssh_log import counting_environment
from lab import nodes
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.faults.support.killing import start
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import StepAction, outcome, problem_of

CPUS = 1.0
PAIRS, KILLS, STALE = 30, 3, 3
# Limits in seconds: between the starts of the two runs, and until the losing run exits.
APART, LOSER = 0.5, 5.0
SEED = 7
LABEL = "quorum.test/by"
NODE = "w1"
MINUTES = 5
# The first task after the lock has been taken.
HOLDS = r"TASK .*Preflight \| Read the host's facts"
REFUSED = "Another run is changing this cluster, so nothing was changed"
LOST = "has lost the cluster lock"


@dataclass
class BackgroundRun:
    """A `site` run that labels the node with the run's name. `home` simulates its controller."""

    name: str
    home: Path
    log: Path
    budget: Path
    process: subprocess.Popen[bytes]
    began: float
    ended: float = 0.0

    @property
    def seconds(self) -> float:
        return self.ended - self.began

    def wait(self) -> int:
        """Wait for the run to exit."""
        status = self.process.wait(timeout=60 * MINUTES)
        self.ended = self.ended or time.monotonic()
        return status

    def told(self) -> str:
        return " ".join(self.log.read_text(encoding="utf-8", errors="replace").split())

    def cost(self) -> dict[str, Any]:
        """The hosts that the run acted on, according to the ssh_calls callback. Empty if the run was killed."""
        found = json.loads(self.budget.read_text(encoding="utf-8")) if self.budget.exists() else {}
        return {host: row for host, row in found.get("hosts", {}).items() if row["remote_calls"] or row["changed"]}

    def reaches(self, line: str) -> None:
        """Wait until the run prints a matching line."""
        wait_for(
            f"{self.name}: {line}", lambda: re.search(line, self.log.read_text(encoding="utf-8")) is not None, 60, 0.02
        )

    def lock_process(self) -> int:
        """The ID of the process that holds the run's lock."""
        (state,) = self.home.glob(f"tmp/ansible-local-{self.process.pid}*/quorum-kubeadm/held.json")
        return int(json.loads(state.read_text(encoding="utf-8"))["pid"])

    def signal(self, number: signal.Signals, *, keeper: bool) -> None:
        """Signal Ansible's process group and its lock process, which runs in a separate session."""
        pids = [self.lock_process()] if keeper else []
        os.killpg(self.process.pid, number)
        for pid in pids:
            os.kill(pid, number)


def pair_problems(loser: BackgroundRun, winner: BackgroundRun, statuses: Sequence[int], label: str) -> str:
    """The problems with a pair of runs, or "". `statuses` holds the exit codes of the loser and the winner."""
    named = f"(process {winner.process.pid}), playbook site.yml"
    wrong = [
        (statuses[0] == 0, f"both runs succeeded, {loser.name} should have been refused"),
        (statuses[1] != 0, f"{winner.name} failed: {winner.told()[-300:]}"),
        (REFUSED not in loser.told(), f"the loser does not say why it ended: {loser.told()[-300:]}"),
        (named not in loser.told(), "the loser does not name the holder"),
        (bool(loser.cost()), f"the loser made calls on {', '.join(loser.cost())}"),
        (loser.seconds > LOSER, f"the loser ended after {loser.seconds:.1f} s"),
        (label != winner.name, f"the label says {label}, not {winner.name}"),
    ]
    return "; ".join(text for bad, text in wrong if bad)


@dataclass
class ConcurrentRuns:
    site: Site
    random: random.Random = field(default_factory=lambda: random.Random(SEED))
    runs: list[BackgroundRun] = field(default_factory=list)

    def begin(self, name: str, controller: str) -> BackgroundRun:
        """Start a run that sets the label to its name."""
        folder = self.site.work / name
        folder.mkdir()
        home, budget, log = self.site.work / controller, folder / "budget.json", folder / "log"
        env = self.site.environment(folder) | counting_environment(budget) | {"ANSIBLE_HOME": str(home)}
        argv = self.site.command("site.yml", inventory=self.site.edit(lambda children: label(children, name)))
        with log.open("wb") as stream:
            process = start(argv, env, stream)
        self.runs.append(BackgroundRun(name, home, log, budget, process, time.monotonic()))
        return self.runs[-1]

    def label(self) -> str:
        node = self.site.get("node", NODE)
        return str(node["metadata"]["labels"].get(LABEL, ""))

    def holder(self) -> LockHolder | None:
        """The holder of the Lease, by the API server's clock."""
        params = {"kubeconfig": str(self.site.cluster.kubeconfig), "endpoints": [], "timeout": 5}
        return run_lease.read_holder(open_api(params, dry_run=True))

    def free_after(self, began: float) -> float:
        """Wait until the Lease is free. Returns the seconds since `began`."""
        wait_for("the Lease without a holder", lambda: self.holder() is None, run_lock.LEASE_SECONDS + 15, 0.1)
        return time.monotonic() - began

    def pair(self, number: int) -> tuple[float, str]:
        """Start two runs together. One must proceed, and the other must exit quickly without doing anything."""
        controllers = ("here", "here") if number % 2 else ("here", "there")
        apart = round(self.random.uniform(0, APART), 2)
        first = self.begin(f"first-{number}", controllers[0])
        time.sleep(apart)
        runs = (first, self.begin(f"second-{number}", controllers[1]))
        while all(run.process.poll() is None for run in runs):
            time.sleep(0.02)
        (loser, winner) = runs if runs[0].process.poll() is not None else runs[::-1]
        loser.ended = time.monotonic()
        statuses = loser.wait(), winner.wait()
        return loser.seconds, pair_problems(loser, winner, statuses, self.label())

    def holding(self, name: str, controller: str = "here") -> BackgroundRun:
        """Start a run and wait until it holds the lock but has not changed anything yet."""
        run = self.begin(name, controller)
        run.reaches(HOLDS)
        return run

    def killed(self, number: int, *, keeper: bool) -> tuple[float, str]:
        """Kill the run that holds the lock.

        Its lock process releases the Lease; if that dies too, the Lease expires.
        """
        run = self.holding(f"killed-{number}-{int(keeper)}")
        run.signal(signal.SIGKILL, keeper=keeper)
        began = time.monotonic()
        run.wait()
        free = self.free_after(began)
        following = self.begin(f"after-{number}-{int(keeper)}", "there")
        status = following.wait()
        limit = run_lock.LEASE_SECONDS + 2 if keeper else 2.0
        wrong = [
            (status != 0, f"the next run failed: {following.told()[-300:]}"),
            ((found := self.label()) != following.name, f"the label says {found}"),
            (free > limit, f"the lock was free only after {free:.1f} s"),
        ]
        return free, "; ".join(text for bad, text in wrong if bad)

    def stale(self, number: int) -> tuple[float, str]:
        """Freeze a run and its lock process until another run has made its change, then resume them."""
        run = self.holding(f"stale-{number}")
        run.signal(signal.SIGSTOP, keeper=True)
        try:
            self.free_after(time.monotonic())
            following = self.begin(f"acts-{number}", "there")
            status = following.wait()
        finally:
            run.signal(signal.SIGCONT, keeper=True)
        began = time.monotonic()
        stopped = run.wait()
        seconds = time.monotonic() - began
        wrong = [
            (status != 0, f"the other run failed: {following.told()[-300:]}"),
            (stopped == 0, "the stale run succeeded"),
            (LOST not in run.told(), f"the stale run does not say why it ended: {run.told()[-300:]}"),
            (any(row["changed"] for row in run.cost().values()), f"the stale run changed {run.cost()}"),
            ((found := self.label()) != following.name, f"the label says {found}"),
        ]
        return seconds, "; ".join(text for bad, text in wrong if bad)

    def prepare(self) -> str:
        """The limits of these steps hold for machines that cannot take every core."""
        settings = self.site.settings
        nodes.limit_cpus(replace(settings, cpus=settings.cpus or CPUS), self.site.cluster.names)
        nodes.set_cpu_weight()
        return problem_of(self.site.play("site.yml"))

    def repeat(self, work: Callable[[int], tuple[float, str]], times: int, measured: str) -> str:
        """`work` returns the seconds that it has measured, and its problem."""
        try:
            seconds, problems = zip(*map(work, range(1, times + 1)), strict=True)
        finally:
            for run in self.runs:
                if run.process.poll() is None:
                    run.signal(signal.SIGKILL, keeper=False)
        note = f"{times} times; {measured} after {min(seconds):.1f} to {max(seconds):.1f} s"
        return outcome(problems, note, is_recoverable=True)

    def steps(self) -> Steps:
        """These need a healthy cluster."""

        def killed(*, keeper: bool) -> StepAction:
            return partial(self.repeat, partial(self.killed, keeper=keeper), KILLS, "the lock was free")

        return (
            ("each machine is limited to one core, and `site` passes", self.prepare),
            (
                "two runs start together, on one or two controllers",
                partial(self.repeat, self.pair, PAIRS, "one exited"),
            ),
            ("the lock's holder is killed, and the next run acts", killed(keeper=False)),
            ("its lock process is killed too, and the next run acts", killed(keeper=True)),
            (
                "a run that was frozen past its Lease changes nothing",
                partial(self.repeat, self.stale, STALE, "it exited"),
            ),
        )


def label(children: Mapping[str, Any], value: str) -> None:
    """Set the node's label in the inventory."""
    children["kube_node"]["hosts"][NODE].setdefault("kube_node_labels", {})[LABEL] = value
