# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of a drill with synthetic data, for screenshots."""

from __future__ import annotations

import time

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.report import DrillResult, document
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import DEFAULT_VERSION
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.drill_report import report_page

VERIFIED = "verify: passed (16 ok, 0 warnings, 0 failed)"
CHECKS = (
    ("verify", "cluster", VERIFIED),
    ("etcd", "members", "3 of 3 voters are healthy, 2 are needed"),
    ("control planes", "cluster", "3 of 3 healthy, 2 without cp2"),
)
PLAN = {
    "drill": "api_server",
    "host": "cp2",
    "roles": [],
    "expected": {"failure": 1.5, "end": 2.9},
    "drained": False,
    "failure": "kube-apiserver is killed",
    "end": "the kubelet restarts it",
    "checks": [
        {"status": "ok", "check": check, "subject": subject, "found": found} for check, subject, found in CHECKS
    ],
}
LONGEST_WAITS = {"baseline": 0.1, "failure": 0.6, "end": 0.2}
# The start and length of each outage in seconds, by the type of request.
GAPS = {
    "read/kept": [],
    "read/new": [[31.2, 0.4]],
    "readyz/kept": [],
    "readyz/new": [[31.0, 0.5]],
    "write/kept": [],
    "write/new": [[31.1, 0.6]],
}


def drill_report() -> str:
    measurement = {
        "wall": time.time(),
        "seconds": 65.0,
        "marks": {"baseline": 0.0, "failure": 30.0, "end": 50.0},
        "phases": {phase: {"gap": gap, "gap_of": "write/new", "pause": 0.1} for phase, gap in LONGEST_WAITS.items()},
        "gaps": GAPS,
        "events": [],
        "pods_started_after": None,
        "writes": {"acknowledged": 1300, "unknown": 0, "problems": []},
        "problem": "",
    }
    about = {"cluster": "example", "version": DEFAULT_VERSION, "by": "alice@controller"}
    result = DrillResult(PLAN, measurement, VERIFIED, verify_failed=False)
    return report_page(document(result, about, [], [])["drill"])
