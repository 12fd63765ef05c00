# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Times the runs that change nothing, on a running cluster: `site` and `status` in two checkouts, and `--check`."""

from __future__ import annotations

import re
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bench.cluster import WORK, idle_share, timed
from bench.goals import Goal
from bench.stats import median
from bench.store import Results
from bench.tables import Run, failures, figure_row, source_line, table
from lab.errors import LabError
from lab.settings import CHECKOUT
from lab.shell import output, say
from tests.lanes import KUBE_VERSION
from tests.run import children_seconds

SITE, OLDER = "site", "older "
COMPARED = (SITE, "status")
TIMES = {"wall": "wall time", "controller_seconds": "controller CPU time"}
# The rolling playbooks that apply to a default lab, with the options that they require.
CHECKS = {
    "upgrade": ("-e", f"kube_version={KUBE_VERSION}"),
    "rolling_restart": (),
    "upgrade_containerd": (),
    "reboot": (),
    "renew_certificates": (),
    "rotate_ca": (),
    "rotate_encryption_key": (),
}
# The others run only in the first round, to keep the benchmark short.
REPEATED = ("upgrade", "rolling_restart", "reboot")
RELEASE_SHARE, CHECK_SHARE = 1.0, 1.5
# A running cluster keeps the machine from ever becoming idle, so the runs only record how idle it was.
IDLE_SAMPLE_SECONDS = 0.5
# Matches the summary of the progress callback and the recap of Ansible's default callback.
CHANGED = re.compile(r"Finished: .*; changed |: ok=\d+ +changed=[1-9]")


@dataclass(frozen=True)
class Checkout:
    """A checkout with its own environment from `make venv`. Runs use its ansible.cfg, as a user's do."""

    path: Path
    inventory: Path
    sockets: str
    prefix: str = ""

    def run(self, kind: str, playbook: str, *arguments: str) -> dict[str, Any]:
        kind = self.prefix + kind
        log = WORK / "reruns" / f"{kind.replace(' ', '-')}.log"
        program = self.path / ".venv/bin/ansible-playbook"
        argv = [str(program), f"playbooks/{playbook}.yml", "-i", str(self.inventory), *arguments]
        environment = {"ANSIBLE_NOCOLOR": "1", "ANSIBLE_SSH_CONTROL_PATH_DIR": self.sockets}
        used = children_seconds()
        measured = timed(argv, log, environment, cwd=self.path, idle=idle_share(IDLE_SAMPLE_SECONDS))
        say(f"reruns: {kind} took {measured.wall:.1f} s, status {measured.status}")
        run = {"kind": kind, **measured.result(), "controller_seconds": round(children_seconds() - used, 2)}
        if CHANGED.search(log.read_text(encoding="utf-8", errors="replace")):
            run |= {"failed": True, "error": "the run changed something"}
        return run

    def settle(self) -> None:
        """Each version writes its own receipts. This run also opens the SSH connections that the others reuse."""
        run = self.run("settling", "site")
        if "status" in run:
            raise LabError(f"site failed in {self.path}, so there is nothing to measure:\n" + "\n".join(run["tail"]))


def interleave(old: Checkout, new: Checkout, times: int, results: Results) -> None:
    """The checkouts take turns at going first, so that drift in the host's speed affects both equally."""
    settled = None
    try:
        for number in range(times):
            for checkout in (new, old) if number % 2 else (old, new):
                if checkout != settled:
                    settled = checkout
                    checkout.settle()
                for playbook in COMPARED:
                    results.add({"number": number, **checkout.run(playbook, playbook)})
    finally:
        # The cluster must end up as this checkout configures it.
        if settled != new:
            new.settle()


def compare(old_path: Path, inventory: Path, times: int) -> None:
    for path in (old_path / ".venv/bin/ansible-playbook", inventory):
        if not path.exists():
            raise LabError(f"{path} does not exist. Run `make venv` in the older checkout, and `make lab` in this one")
    results = Results("reruns", f"python3 -m bench reruns --old CHECKOUT --times {times}")
    results.data["old"] = output(["git", "-C", str(old_path), "rev-parse", "--short=8", "HEAD"]).strip()
    # Each checkout has its own SSH connections, because their options may differ.
    with tempfile.TemporaryDirectory(prefix="bench-") as ours, tempfile.TemporaryDirectory(prefix="bench-") as theirs:
        old = Checkout(old_path.resolve(), inventory.resolve(), theirs, OLDER)
        new = Checkout(CHECKOUT, inventory.resolve(), ours)
        interleave(old, new, times, results)
        for number in range(times):
            for playbook in REPEATED if number else CHECKS:
                results.add({"number": number, **new.run(playbook, playbook, "--check", *CHECKS[playbook])})


def share(part: float | None, whole: float | None) -> float | None:
    return round(part / whole, 2) if part and whole else None


def reruns_section(data: Run) -> list[str]:
    """The section that compares the median times."""
    good = [run for run in data["runs"] if not run["failed"]]
    labels: dict[str, str] = {}
    for name in COMPARED:
        labels |= {OLDER + name: f"{name} at {data['old']}", name: name}
    labels |= {name: f"{name} --check" for name in CHECKS}
    medians = {
        kind: {key: median([run[key] for run in good if run["kind"] == kind]) for key in (*TIMES, "cpu_seconds")}
        for kind in labels
    }

    def compared(title: str, most: float, kind: str, other: str, key: str) -> list[object]:
        return figure_row(Goal(title, most), share(medians[kind][key], medians[other][key]))

    figures = [
        compared(f"{name}, {text} / {data['old']}", RELEASE_SHARE, name, OLDER + name, key)
        for name in COMPARED
        for key, text in TIMES.items()
    ]
    figures += [compared(f"{labels[name]} / site", CHECK_SHARE, name, SITE, "wall") for name in CHECKS]
    rows = [[label, *medians[kind].values()] for kind, label in labels.items()]
    return [
        "## Runs that change nothing",
        "",
        *source_line(data),
        "Medians of interleaved runs on one cluster, with open SSH connections. The controller's CPU time is that of "
        "Ansible and its child processes. The host's also includes the lab's machines.",
        "",
        *table(["run", "wall s", "controller CPU s", "host CPU s"], rows),
        *table(["figure", "measured", "goal", "met"], figures),
        *failures(data),
    ]
