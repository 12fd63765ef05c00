# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Injects faults into a cluster while clients use it, and records what the clients see."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from lab import faults, inventory, nodes, podman
from lab.errors import LabError
from lab.settings import CHECKOUT
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import watched
from tests.e2e.workload import Workload
from tests.faults.support.killing import KilledRun

LOGS = Path(CHECKOUT, ".build", "logs")
BACKUPS = "/var/backups/kubernetes"
# The delay between losing a machine and running the command, which is refused until the machine's Lease is old enough
# to consider it dead.
UNSEEN_SECONDS = 60.0


@dataclass
class FaultCase:
    """The result of one case.

    asked, failed: the numbers of requests to the workload.
    gap, share: the API's longest gap and its failure rate.
    end: the final state of an undisturbed upgrade, which the other cases are compared against.
    """

    case: str
    problem: str = ""
    seconds: float = 0.0
    gap: float = 0.0
    share: float = 0.0
    acknowledged: int = 0
    asked: int = 0
    failed: int = 0
    told: str = ""
    end: dict[str, Any] = field(default_factory=dict)


def slug(name: str) -> str:
    """Turn a case name into part of a file name."""
    return re.sub("[^a-z0-9]+", "-", name.lower()).strip("-")


def save_text(name: str, text: str) -> None:
    """Save output to .build/logs for later inspection."""
    LOGS.mkdir(parents=True, exist_ok=True)
    (LOGS / f"{name}.log").write_text(text, encoding="utf-8")


def save_output(name: str, run: Run | KilledRun) -> None:
    """Save a run's output to .build/logs, with the duration of each task."""
    save_text(name, run.text)
    if isinstance(run, Run):
        (LOGS / f"{name}.json").write_text(json.dumps(run.budget, indent=1), encoding="utf-8")


def containers(site: Site) -> dict[str, list[object]]:
    """The containers of all pods on workers, with restart count and start time."""
    listed = json.loads(site.kubectl("get", "pods", "-A", "-o", "json"))["items"]
    return {
        f"{pod['metadata']['namespace']}/{pod['metadata']['name']}": [
            [one["name"], one["restartCount"], one["state"].get("running", {}).get("startedAt")]
            for one in pod["status"].get("containerStatuses", [])
        ]
        for pod in listed
        if pod["spec"].get("nodeName", "").startswith("w")
        # verify's own pods are being deleted.
        and not pod["metadata"]["namespace"].startswith("quorum-verify-")
    }


def case_of(
    site: Site, workload: Workload, name: str, action: Callable[[Workload], str], *, limits: bool = True
) -> FaultCase:
    """Run the action while a client uses the cluster. The action returns its problem, or "".

    With `limits`, API gaps over the limits count as problems. Cases that kill machines turn this off, so that only lost
    writes count.
    """
    began = time.monotonic()
    with watched(site, workload, slug(name)) as seen:
        problem = action(workload)
    seconds = round(time.monotonic() - began, 1)
    problems = seen.problems if limits else seen.lost
    return FaultCase(
        name, "; ".join(filter(None, [problem, *problems])), seconds, seen.api["longest_gap"],
        seen.api["failed_share"], seen.api["ledger"]["acknowledged"], seen.shop["asked"], len(seen.shop["failed"]),
    )  # fmt: skip


def provide_machines(site: Site, *, reuse: bool) -> None:
    """Create fresh machines, or give those that the previous campaign has kept this campaign's CPU limit."""
    if not reuse:
        site.cluster.recreate()
        return
    if (found := sorted(podman.containers(site.settings))) != sorted(site.cluster.names):
        raise LabError(
            f"The lab has the machines {found}, but this campaign needs {site.cluster.names}.", "Omit --reuse"
        )
    nodes.limit_cpus(site.settings, site.cluster.names)
    nodes.set_cpu_weight()


def lose(site: Site, name: str) -> None:
    """Destroy a machine. By the time the cluster considers it dead, a fresh one has its name and address."""
    faults.kill(site.settings, [name])
    time.sleep(UNSEEN_SECONDS)
    nodes.recreate(site.settings, [name])
    inventory.write(site.settings, site.inventory)


def newest_backup(site: Site, hosts: Sequence[str], ending: str) -> tuple[str, str]:
    """The first of these hosts that has backups, and its newest file with this suffix."""
    for host in hosts:
        if path := site.on(host, "sh", "-c", f"ls -t {BACKUPS}/*.{ending} 2>/dev/null | head -n 1"):
            return host, path
    raise LabError(f"There is no {BACKUPS}/*.{ending} on {', '.join(hosts)}.")
