# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The section of results/details.md about alerts."""

from __future__ import annotations

from collections.abc import Iterator

from bench.tables import source_line, table
from tests.faults.monitoring.alert_faults import CLOCK, FAULTS
from tests.faults.monitoring.alerts import FACTOR, LONGEST, LOOKING_BACK, waiting_times
from tests.faults.monitoring.queries import VERSIONS
from tests.faults.reports.report_rows import Run, numbered, verdict
from tests.monitoring.monitor import seconds
from tests.monitoring.rules import ALERTS

WAITS = {alert.name: alert.lasting for alert in ALERTS}


def waits(name: str) -> str:
    """The alert's normal `for` duration and the one used here. The clock alert fires before any fault is injected."""
    lasting, here = WAITS[name], waiting_times()[name]
    return lasting if name == CLOCK or seconds(lasting) == here else f"{lasting}, here {here} s"


def _caused(run: Run) -> Iterator[list[object]]:
    """One line per alert of a fault. Details of the fault itself go on the first line."""
    end = [f"{run['ended']:.0f}" if run["ended"] else "", ", ".join(run["also"])]
    result = verdict(run["problem"], f"left out: {run['left_out']}" if run["left_out"] else "passed")
    fired = sorted(run["fired"].items(), key=lambda one: one[1]) or [("", None)]
    for number, (name, took) in enumerate(fired):
        first = number == 0
        yield [run["name"] if first else "", name, waits(name) if name else "", "" if took is None else f"{took:.0f}",
               *(end if first else ["", ""]), result if first else ""]  # fmt: skip


def alerts(data: Run) -> list[str]:
    """Faults and their alerts, and planned work that must not fire any."""
    runs = numbered(data)
    quiet = [
        [run["name"], f"{run['seconds']:.0f}", verdict(run["problem"], _good(run))] for run in runs if not run["fault"]
    ]
    missing = [[f"`{name}`", why] for run in runs for name, why in run["missing"].items() if why]
    caused = [line for run in runs if run["fault"] for line in _caused(run)]
    left = [fault.name for fault in FAULTS if all(run["name"] != fault.name for run in runs)]
    head = ["fault", "alert", "waits", "s", "well again after s", "other alerts", "result"]
    return [
        "## Alerts",
        "",
        *source_line(data),
        "2 load balancers, which watch the cluster with Debian's Prometheus and Alertmanager, 3 control planes, 2 "
        "workers. In the first table no alert may fire, and every query of rules and dashboard has samples. "
        f"{CLOCK} does not count where nothing keeps the clock of the lab's computer right.",
        "",
        *table(["what", "s", "result"], quiet),
        *(["Without samples as long as all is well:", "", *table(["query", "because"], missing)] if missing else []),
        "Then each fault is caused, and mended when its alerts have fired. `s` counts from the fault until "
        f"Alertmanager has the alert. Alerts that wait for longer than {LONGEST // 60} minutes wait here for {FACTOR} "
        f"times less. {', '.join(sorted(LOOKING_BACK))} have rates over several minutes: here they are over one, and "
        "the alert waits for as many times less. Such an alert goes on for a while when all is well. So `well again` "
        "waits for it only if the fault is its own, and the next fault begins meanwhile; at the end every alert has to "
        "have ended. Hosts write their own metrics every five minutes, and here right after the fault. `other alerts` "
        "are all that fired in Prometheus, also those that Alertmanager holds back because they follow from another.",
        "",
        *(table(head, caused) if caused else []),
        *([f"Not caused yet: {'; '.join(left)}."] if left else []),
    ]


def queries(data: Run) -> list[str]:
    """The queries on each release."""
    found = {run["name"]: verdict(run["problem"], _good(run)) for run in data["runs"]}
    return [
        "## Metrics of each release",
        "",
        *source_line(data),
        "2 load balancers, which watch, 1 control plane, 1 worker. Every panel has data, and every series of the rules "
        "has samples, except those that only a fault brings.",
        "",
        *table(["Kubernetes", "result"], [[version, found.get(version, "not run yet")] for version in VERSIONS]),
    ]


def _good(run: Run) -> str:
    """The result text for a row that passed."""
    if not run["asked"]:
        return "no alert"
    return f"{run['asked'] - len(run['missing'])} of {run['asked']} kinds of series have samples"
