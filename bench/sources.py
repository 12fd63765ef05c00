# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the three software sources: wall time, downloads per host, and overlap of image imports with other work."""

from __future__ import annotations

import tempfile
from dataclasses import asdict
from pathlib import Path

from bench.store import Results
from lab.debian import SUITES
from lab.settings import Settings
from tests.e2e.support import Site
from tests.faults.install.sources import MACHINES, SourceCampaign

ORDER = ("bundle", "public", "mirror")


def compare(settings: Settings, times: int) -> None:
    """Install from every source on fresh nodes. Each round starts with a different source."""
    results = Results("sources", f"python3 -m bench sources --source-times {times}")
    with tempfile.TemporaryDirectory() as work:
        campaign = SourceCampaign(Site(settings, MACHINES, Path(work)))
        bundle = campaign.make_bundle()
        for number in range(times):
            at = number % len(ORDER)
            for source in (*ORDER[at:], *ORDER[:at]):
                outcome = asdict(campaign.install_through(SUITES[0], source, bundle))
                error = {"error": outcome["problem"]} if outcome["problem"] else {}
                results.add({"kind": source, "number": number, **outcome, "failed": bool(error), **error})
