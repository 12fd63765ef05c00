# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the campaigns of the release set that are due, on a frozen copy of HEAD. Run it again to resume.

The exit status is 0 if all have passed, 1 if any has failed, and 3 if none has failed but some are still due.
"""

from __future__ import annotations

import argparse
import math
import signal
import sys
import time
from collections.abc import Sequence
from functools import partial

from lab import nodes
from lab.cache import lock
from lab.errors import LabError
from lab.releases import RELINKED
from lab.shell import run, say, step
from tests.faults.__main__ import campaign_lab
from tests.faults.release.frozen import FrozenCopy
from tests.faults.release.runner import Runner
from tests.faults.release.schedule import Schedule, Status, listing, next_job
from tests.faults.release.selection import JOBS, shard
from tests.faults.reports import report
from tests.faults.reports.provenance import Repository
from tests.faults.runs.anywhere import SEED
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

STILL_DUE = 3


def parse_shard(text: str) -> tuple[int, int]:
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise ValueError(text)
    return number, count


def parse_arguments(argv: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m tests.faults.release", description=__doc__)
    parser.add_argument("campaigns", nargs="*", metavar="CAMPAIGN", help="only these campaigns of the set")
    parser.add_argument("--list", action="store_true", help="show what is due and how long it takes, and run nothing")
    parser.add_argument(
        "--minutes", type=float, default=math.inf, help="start only the jobs that are expected to end within this time"
    )
    parser.add_argument("--retry", action="store_true", help="also repeat what has failed on the same code")
    parser.add_argument(
        "--shard", type=parse_shard, default=(1, 1), metavar="N/COUNT", help="only the share of one of COUNT machines"
    )
    args = parser.parse_args(argv)
    if unknown := sorted(set(args.campaigns) - {job.campaign for job in JOBS}):
        parser.error(f"not in the release set: {', '.join(unknown)}. Use --list to see it")
    if not args.minutes > 0:
        parser.error("--minutes must be positive")
    return args


def build(copy: FrozenCopy) -> None:
    """Build the software first, so that it counts toward no job's duration."""
    versions = [f"--kube-version={version}" for version in (KUBE_VERSION, KUBE_VERSION_BEFORE, RELINKED)]
    log = copy.logs / "build.log"
    with step(f"The lab's software, see {log}"):
        if copy.run(["-m", "lab", "artifacts", "--node-image", *versions], log):
            raise LabError("The lab's software could not be built.", f"Read {log}")


def publish(repository: Repository) -> None:
    """A new process writes the pages, because the checkout may have gained campaigns since this one started."""
    done = run([sys.executable, "-m", "tests.faults", "--report"], cwd=repository.path, check=False)
    if done.returncode:
        say(f"The results are stored, but `python3 -m tests.faults --report` failed:\n{done.stderr}")


def run_due(repository: Repository, due: Sequence[Status], minutes: float) -> None:
    if not next_job(due, minutes):
        say(f"No job that is due fits into {minutes:g} minutes." if due else "No job is due.")
        return
    if changed := repository.uncommitted():
        raise LabError(
            f"The release set tests HEAD, but these files differ from it: {', '.join(changed[:5])}.",
            "Commit or stash them",
        )
    began, copy = time.monotonic(), FrozenCopy(repository)
    copy.stop_leftovers()
    copy.create()
    build(copy)
    runner = Runner(copy, SEED, partial(nodes.down, campaign_lab()), partial(publish, repository))
    runner.run(due, minutes - (time.monotonic() - began) / 60)


def exit_status(statuses: Sequence[Status]) -> int:
    if any(not status.has_passed and not status.is_due for status in statuses):
        return 1
    return STILL_DUE if any(status.is_due for status in statuses) else 0


def main(argv: Sequence[str] | None = None) -> int:
    args, repository = parse_arguments(argv), Repository()
    jobs = [job for job in shard(JOBS, *args.shard) if not args.campaigns or job.campaign in args.campaigns]
    schedule = Schedule(repository, report.RESULTS, args.retry)
    if args.list:
        print(listing([schedule.status(job) for job in jobs]))
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with lock(campaign_lab().cache / "locks" / "release-set.lock", "The release set"):
            run_due(repository, [status for status in map(schedule.status, jobs) if status.is_due], args.minutes)
    except LabError as error:
        say(f"error: {error}")
        return 1
    except KeyboardInterrupt:
        say("Interrupted. The same command resumes with the job that was running.")
        return 128 + signal.SIGINT
    statuses = [Schedule(repository, report.RESULTS).status(job) for job in jobs]
    print(listing(statuses))
    return exit_status(statuses)


if __name__ == "__main__":
    sys.exit(main())
