# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the Kubernetes conformance suite on clusters installed by `site` and on clusters upgraded by `upgrade`."""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import yaml

from lab import conformance, nodes, publishing
from lab.conformance import PROGRAM, Suite
from lab.errors import LabError
from lab.podman import containers, inside
from lab.shell import parallel, say
from tests.e2e.support import LOGS, Site
from tests.e2e.upgrading import GENTLY
from tests.faults.install.conformance_specs import (
    FAILED,
    NOT_RUN,
    PASSED,
    SpecResult,
    again,
    choose,
    count,
    describe,
    left_out,
    listing,
    pattern,
    read,
    read_printed,
)
from tests.faults.support import numbered_steps
from tests.faults.support.cases import save_text
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import Recoverable, outcome, problem_of
from tests.faults.upgrade import upgrades
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

# Some tests need two nodes that accept any pod.
WORKERS = ("w1", "w2")
STACKED = ("lb1", "cp1", "cp2", "cp3", *WORKERS)
EXTERNAL = (*STACKED, "etcd1", "etcd2", "etcd3")
# Some pods have a limit above one CPU, and the kernel rejects a limit higher than the machine's.
CPUS = 2.0
# The tests spend more time waiting for the cluster than computing.
TESTS_PER_PROCESSOR = 2
MINUTES = 240
# If more tests than this fail, running them in parallel is not the cause.
MOST_AGAIN = 50
IMPORT = "for archive in {}/*.tar; do ctr --namespace k8s.io images import --local $archive; done"
SETUP = (
    "1 or 2 load balancers, 3 control planes, 2 workers, and 3 machines for an external etcd. The suite is built from "
    "the source of the running version. Its tests run in parallel, and those that fail run again one at a time, "
    "because two cores carry the tests and all machines: `passed alone`."
)


@dataclass(frozen=True)
class ConformanceCluster:
    name: str
    machines: tuple[str, ...]
    # The playbooks that upgrade the cluster from the previous version.
    upgrades: tuple[str, ...] = ()


CLUSTERS = (
    ConformanceCluster("stacked etcd, `site`", STACKED),
    # Uses the same machines as the `upgrade` campaign, so that a cluster kept by it can be tested.
    ConformanceCluster("stacked etcd, `upgrade`", upgrades.MACHINES, ("upgrade",)),
    ConformanceCluster("external etcd, `site`", EXTERNAL),
    ConformanceCluster("external etcd, `upgrade_etcd` and `upgrade`", EXTERNAL, ("upgrade_etcd", "upgrade")),
)


class ConformanceCampaign:
    """The conformance campaign.

    focus: a regular expression that selects tests by name.
    keep: reuse the cluster kept by an earlier run, if it has the same machines as the first cluster.
    """

    def __init__(self, site: Site, focus: str, *, keep: bool) -> None:
        self.site = site
        self.focus = focus
        self.keep = keep

    def run(self, number: int, cluster: ConformanceCluster) -> str:
        suite = conformance.build(self.site.settings.cache, KUBE_VERSION)
        known = [str(test["codename"]) for test in yaml.safe_load(suite.print("--list-conformance-tests"))]
        names = choose(known, self.focus)
        if not names:
            raise LabError(f"No conformance test has a name that matches {self.focus!r}.")
        if problem := self.build(cluster):
            return Recoverable(problem, "")
        self.prepare(suite)
        omitted = left_out(names)
        wanted = sorted(set(names) - {one.name for one in omitted})
        ran = self.test(suite, wanted, f"conformance-{number}") if wanted else []
        failed = [one.name for one in ran if one.ending == FAILED and one.name in names and one.message != NOT_RUN]
        if 0 < len(failed) <= MOST_AGAIN:
            # Two CPUs may be too slow to run several tests at once, which is not the cluster's fault.
            ran = again(ran, self.test(suite, failed, f"conformance-{number}-again", processes=1))
        results = [*ran, *omitted]
        save_text(f"conformance-{number}-tests", text := listing(results))
        counts = count(results)
        say(f"{text}\n{cluster.name}: {', '.join(f'{many} {ending}' for ending, many in counts.items())}")
        others = [one for one in results if one.ending != PASSED]
        problem = f"{counts[FAILED]} failed" if counts[FAILED] else ""
        return outcome([problem], describe(counts[PASSED], others), is_recoverable=True)

    def build(self, cluster: ConformanceCluster) -> str:
        """Install and upgrade the cluster. Returns the problem, or ""."""
        self.site.cluster.names = list(cluster.machines)
        kept, self.keep = self.keep, False
        if kept and set(containers(self.site.settings)) == set(cluster.machines):
            nodes.limit_cpus(self.site.settings, cluster.machines)
            return ""
        self.site.cluster.recreate()
        self.site.version = KUBE_VERSION_BEFORE if cluster.upgrades else KUBE_VERSION
        if problem := problem_of(self.site.play("site.yml")):
            return f"site: {problem}"
        self.site.version = KUBE_VERSION
        for name in cluster.upgrades:
            if problem := self.site.play(name, *GENTLY).problem():
                return f"{name}: {problem}"
        return ""

    def prepare(self, suite: Suite) -> None:
        """Load the images onto the workers. Missing images are never pulled from outside the lab."""
        script = f"set -e; {IMPORT.format(f'{nodes.BUNDLES}/{suite.images.name}')}"
        parallel(lambda name: inside(self.site.settings, name, script, timeout=900), WORKERS)
        publishing.fence(self.site.settings, self.site.cluster.names)

    def test(self, suite: Suite, names: Sequence[str], log: str, processes: int = 0) -> list[SpecResult]:
        """Run the tests. `processes` is the parallelism, by default as much as this machine can handle."""
        processes = processes or TESTS_PER_PROCESSOR * len(os.sched_getaffinity(0))
        kubectl = self.site.settings.cache / "bundles" / KUBE_VERSION / "bin" / "kubectl"
        with tempfile.TemporaryDirectory(dir=self.site.work) as folder:
            # ginkgo stops at its own timeout and still writes its report.
            argv: list[str | Path] = [
                "timeout",
                "--kill-after=60",
                f"{MINUTES + 10}m",
                suite.programs / "ginkgo",
                f"--procs={processes}",
            ]
            argv += [f"--timeout={MINUTES}m", "--no-color", "-v", *(f"--focus={pattern(name)}" for name in names)]
            argv += [suite.programs / PROGRAM, "--", f"--kubeconfig={self.site.cluster.kubeconfig}"]
            argv += [f"--kubectl-path={kubectl}", "--provider=skeleton", "--disable-log-dump"]
            argv += [f"--report-dir={folder}", f"--e2e-output-dir={folder}"]
            LOGS.mkdir(parents=True, exist_ok=True)
            path = LOGS / f"{log}.log"
            say(f"{len(names)} tests, {processes} at a time; the suite writes to {path}")
            with path.open("w", encoding="utf-8") as output:
                # kubectl caches API discovery in the home directory.
                subprocess.run(
                    argv, cwd=folder, env={**os.environ, "HOME": folder}, stdin=subprocess.DEVNULL, stdout=output,
                    stderr=subprocess.STDOUT, check=False,
                )  # fmt: skip
            report = Path(folder, "junit_01.xml")
            if not report.exists():
                return read_printed(path.read_text(encoding="utf-8", errors="replace"), names)
            return read(report.read_text(encoding="utf-8"), names)


def rows(site: Site, only: Collection[int], *, focus: str, reuse: bool) -> Iterator[NumberedStep]:
    campaign = ConformanceCampaign(site, focus, keep=reuse)
    steps = [(cluster.name, partial(campaign.run, number, cluster)) for number, cluster in enumerate(CLUSTERS, 1)]
    return numbered_steps.run(site, {1: steps}, only)
