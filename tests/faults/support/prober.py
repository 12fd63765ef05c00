# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a step under the API prober."""

from __future__ import annotations

import math
import os
import time
from pathlib import Path

from bench.probing import ASKED, probing, report
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.support.steps import Failed, Passed, StepAction, outcome


def admin_conf(site: Site) -> Path:
    """A copy of a node's admin.conf, for a step in which the Ansible host's kubeconfig changes or is missing."""
    path = site.work / "prober.conf"
    site.save(path, site.admin, f"cat {ADMIN_CONF}")
    return path


def probed(
    site: Site,
    work: StepAction,
    rate: float,
    gap_seconds: float = math.inf,
    kubeconfig: Path | None = None,
    endpoint: str = "",
) -> str:
    """No acknowledged write may be lost, and no gap may exceed `gap_seconds`. endpoint: an address with a port."""
    out = site.cluster.work / "probes" / time.strftime("%m%d-%H%M%S")
    words = ["--kubeconfig", str(kubeconfig)] if kubeconfig else []
    words += ["--server", f"https://{endpoint}"] if endpoint else []
    with probing(site.cluster, out, rate, ASKED, words):
        result = work()
    seen = report(out)
    gap, ledger = seen["longest_gap"], seen["ledger"]
    problems = [result, *ledger["problems"], f"the API's longest gap is {gap} s" if gap > gap_seconds else ""]
    note = f"gap {gap} s at {rate:g} probes a second and a load of {os.getloadavg()[1]:.0f}"
    note += f"; {ledger['acknowledged']} writes acknowledged"
    note += f"; {result.note}" if isinstance(result, Passed | Failed) and result.note else ""
    return outcome(problems, note, is_recoverable=not result)
