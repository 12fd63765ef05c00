# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Times the runs that change nothing, on a running cluster: `site` here and in an older checkout, and `--check`."""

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

OLD_SITE, SITE = "older site", "site"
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
# The measurements page quotes these. The others run only in the first round, to keep the benchmark short.
REPEATED = ("upgrade", "rolling_restart", "reboot")
SITE_SHARE, CHECK_SHARE = 0.8, 1.5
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

    def run(self, kind: str, playbook: str, *arguments: str) -> dict[str, Any]:
        log = WORK / "reruns" / f"{kind.replace(' ', '-')}.log"
        program = self.path / ".venv/bin/ansible-playbook"
        argv = [str(program), f"playbooks/{playbook}.yml", "-i", str(self.inventory), *arguments]
        environment = {"ANSIBLE_NOCOLOR": "1", "ANSIBLE_SSH_CONTROL_PATH_DIR": self.sockets}
        measured = timed(argv, log, environment, cwd=self.path, idle=idle_share(IDLE_SAMPLE_SECONDS))
        say(f"reruns: {kind} took {measured.wall:.1f} s, status {measured.status}")
        run = {"kind": kind, **measured.result()}
        if CHANGED.search(log.read_text(encoding="utf-8", errors="replace")):
            run |= {"failed": True, "error": "the run changed something"}
        return run

    def settle(self) -> None:
        """Each version writes its own receipts. This run also opens the SSH connections that the others reuse."""
        run = self.run("settling", "site")
        if "status" in run:
            raise LabError(f"site failed in {self.path}, so there is nothing to measure:\n" + "\n".join(run["tail"]))


def compare(old_path: Path, inventory: Path, times: int) -> None:
    """Measure the older checkout first, so that the cluster ends up as this one configures it."""
    for path in (old_path / ".venv/bin/ansible-playbook", inventory):
        if not path.exists():
            raise LabError(f"{path} does not exist. Run `make venv` in the older checkout, and `make lab` in this one")
    results = Results("reruns", f"python3 -m bench reruns --old CHECKOUT --times {times}")
    results.data["old"] = output(["git", "-C", str(old_path), "rev-parse", "--short=8", "HEAD"]).strip()
    with tempfile.TemporaryDirectory(prefix="bench-") as sockets:
        old, new = (Checkout(path.resolve(), inventory.resolve(), sockets) for path in (old_path, CHECKOUT))
        try:
            old.settle()
            for number in range(times):
                results.add({"number": number, **old.run(OLD_SITE, "site")})
        finally:
            new.settle()
        for number in range(times):
            results.add({"number": number, **new.run(SITE, "site")})
            for playbook in REPEATED if number else CHECKS:
                results.add({"number": number, **new.run(playbook, playbook, "--check", *CHECKS[playbook])})


def share(part: float | None, whole: float | None) -> float | None:
    return round(part / whole, 2) if part and whole else None


def reruns_section(data: Run) -> list[str]:
    """The section that compares the median times."""
    good = [run for run in data["runs"] if not run["failed"]]
    labels = {OLD_SITE: f"site at {data['old']}", SITE: SITE} | {name: f"{name} --check" for name in CHECKS}
    walls = {kind: median([run["wall"] for run in good if run["kind"] == kind]) for kind in labels}
    cpu = {kind: median([run["cpu_seconds"] for run in good if run["kind"] == kind]) for kind in labels}
    figures = [figure_row(Goal(f"site / {labels[OLD_SITE]}", SITE_SHARE), share(walls[SITE], walls[OLD_SITE]))]
    figures += [
        figure_row(Goal(f"{labels[name]} / site", CHECK_SHARE), share(walls[name], walls[SITE])) for name in CHECKS
    ]
    return [
        "## Runs that change nothing",
        "",
        *source_line(data),
        "Medians on one cluster, with open SSH connections. The CPU time includes the lab's machines.",
        "",
        *table(["run", "wall s", "CPU s"], [[label, walls[kind], cpu[kind]] for kind, label in labels.items()]),
        *table(["figure", "measured", "goal", "met"], figures),
        *failures(data),
    ]
