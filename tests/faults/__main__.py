# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make faults`: runs the fault campaigns and writes every result, failures included, to RESULTS.md in this folder."""

from __future__ import annotations

import argparse
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any

from bench.cluster import WORK
from lab import nodes
from lab import settings as lab_settings
from lab.podman import containers
from lab.shell import say
from tests.faults.catalog import CAMPAIGNS
from tests.faults.reports import report
from tests.faults.reports.provenance import Repository
from tests.faults.reports.storing import record
from tests.faults.runs.anywhere import SEED
from tests.faults.support.numbered_steps import span

LAB = "qfaults"


def forget_inventories(settings: lab_settings.Settings) -> None:
    """A new cluster must not inherit the add-ons, addresses and settings that an earlier one has left in files."""
    work, made = WORK / settings.name, lab_settings.CHECKOUT / ".build" / "lab" / settings.name
    for inventory in (work / "inventory", *work.glob("*/inventory"), made):
        shutil.rmtree(inventory, ignore_errors=True)


def rows_of(name: str, settings: lab_settings.Settings, args: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Run the selected steps. Only the first part may continue on a lab that exists."""
    for position, (part, only) in enumerate(CAMPAIGNS[name].select(args.points)):
        if part.machines and position:
            nodes.down(settings)
        has_lab = bool(part.machines and containers(settings))
        if part.machines and not has_lab:
            forget_inventories(settings)
        options = {"reuse": args.keep and has_lab, "seed": args.seed, "focus": args.focus}
        with tempfile.TemporaryDirectory() as work:
            for row in map(asdict, part.run(settings, Path(work), only, options)):
                say(f"{name}: {row}")
                yield row


def run(name: str, settings: lab_settings.Settings, args: argparse.Namespace) -> bool:
    """Run a campaign and store each result immediately. Returns whether all passed."""
    try:
        rows = rows_of(name, settings, args)
        if args.focus:
            return not [row for row in rows if row["problem"]]
        return record(name, rows, args.points, args.seed, Repository())
    finally:
        if not args.keep and any(part.machines for part in CAMPAIGNS[name].parts):
            nodes.down(settings)


def campaign_lab() -> lab_settings.Settings:
    return lab_settings.load({**os.environ, "LAB_NAME": os.environ.get("FAULTS_LAB_NAME", LAB)})


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.faults", description=__doc__)
    parser.add_argument("campaigns", nargs="*", metavar="CAMPAIGN", help=f"one of {', '.join(CAMPAIGNS)}; default: all")
    parser.add_argument(
        "--points",
        type=span,
        default=(),
        metavar="FIRST-LAST,...",
        help="run only these steps; the results of the others stay",
    )
    parser.add_argument(
        "--seed", type=int, default=SEED, help="killed-runs, model, power-cuts, soak: the seed (default: %(default)s)"
    )
    parser.add_argument("--keep", action="store_true", help="keep the lab, so that later steps can continue on it")
    parser.add_argument(
        "--focus",
        default="",
        metavar="REGEX",
        help="conformance: run only the tests whose names match, and do not store the results",
    )
    parser.add_argument("--report", action="store_true", help="only rewrite the pages from the stored results")
    args = parser.parse_args()
    if args.report:
        report.write()
        return 0
    names = args.campaigns or list(CAMPAIGNS)
    if unknown := sorted(set(names) - set(CAMPAIGNS)):
        parser.error(f"no such campaign: {', '.join(unknown)}")
    # A terminated campaign still removes its lab.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    passed = [run(name, campaign_lab(), args) for name in names]
    return int(not all(passed))


if __name__ == "__main__":
    sys.exit(main())
