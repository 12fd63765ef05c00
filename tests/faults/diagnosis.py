# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults, and check that verify names each cause and passes again after the repair."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    CONTROLLER,
    NextAction,
    Playbook,
    Shell,
    read_step,
)
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults import numbered_steps, operations, report_rows
from tests.faults.diagnosis_faults import FAULTS, Fault, Script
from tests.faults.numbered_steps import NumberedStep
from tests.faults.steps import Failed, Passed, problem_of

Row = Mapping[str, Any]
MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1", "w2")
VERIFY = "playbooks/verify.yml"
# The kubelet's back-off and its pressure conditions both last five minutes.
RECOVERY_SECONDS = 420


def causes_of(rows: Sequence[Row], status: str) -> list[Row]:
    return [row for row in rows if row["status"] == status and "blocked_by" not in row]


def misdiagnosis(fault: Fault, rows: Sequence[Row]) -> str:
    """The first failure must be the first cause, and no cause may be missing or blocked."""
    reported = causes_of(rows, fault.status)
    for number, (check, words) in enumerate(fault.causes):
        candidates = reported[:1] if number == 0 and fault.status == "fail" else reported
        if not any(row["check"] == check and words in _text(row) for row in candidates):
            return f"expected {check} ({words}), found {[_text(row) for row in reported[:3]]}"
    return ""


def _text(row: Row) -> str:
    return " ".join([row["check"], row["subject"], row["found"], *row.get("evidence", ())])


def run_scripts(site: Site, scripts: Sequence[Script]) -> None:
    for hosts, script in scripts:
        for host in hosts.split(","):
            site.on(host, "sh", "-c", script)


def follow(site: Site, action: NextAction, subject: str) -> str:
    """Returns the problem, or ""."""
    if isinstance(action, Playbook):
        return site.play(f"playbooks/{action.name}.yml", *action.arguments()).problem()
    if not isinstance(action, Shell):
        return f"the next step needs a person: {action}"
    host = site.admin if action.host == CONTROLLER else action.host or subject
    site.on(host, "env", f"KUBECONFIG={ADMIN_CONF}", "sh", "-c", action.command)
    return ""


def recovered(site: Site) -> str:
    """verify gives some checks little time, so it is repeated."""
    deadline = time.monotonic() + RECOVERY_SECONDS
    problem = "verify has not run"
    while problem and time.monotonic() < deadline:
        problem = problem_of(site.play(VERIFY))
    return problem


def try_fault(site: Site, fault: Fault) -> str:
    run_scripts(site, fault.inject)
    try:
        time.sleep(fault.seconds)
        reported = site.play(VERIFY, "-e", "verify_timeout=60").verify.get("rows", [])
        problem = misdiagnosis(fault, reported)
        if fault.is_followed and not problem:
            cause = causes_of(reported, fault.status)[0]
            problem = "".join(follow(site, action, cause["subject"]) for action in read_step(cause).actions)
            problem = problem or recovered(site)
    finally:
        run_scripts(site, fault.undo)
    note = "repaired by its next step" if fault.is_followed else "undone by the campaign"
    problem = problem or ("" if fault.is_followed else recovered(site))
    return Failed(problem, "") if problem else Passed(note)


def install(site: Site) -> str:
    site.cluster.recreate()
    return problem_of(site.play("site.yml")) or problem_of(site.play(VERIFY))


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """A wrong diagnosis does not stop the campaign, but a cluster that stays broken does."""
    site.minutes, site.variables = operations.MINUTES, {"etcd_quota_mib": 64}
    steps = [("a healthy cluster passes", partial(install, site))]
    steps += [(fault.name, partial(try_fault, site, fault)) for fault in FAULTS]
    for number, step in enumerate(steps, 1):
        for result in numbered_steps.run(site, {number: [step]}, {1, *only} if only else ()):
            yield result
            if result.problem and (number == 1 or recovered(site)):
                return


def section(data: report_rows.Run) -> list[str]:
    """The campaign's section of results/details.md."""
    faults = [row for row in data["runs"] if row["number"] > 1]
    score = f"{sum(not row['problem'] for row in faults)} of {len(FAULTS)} faults and combinations passed."
    return numbered_steps.section(
        "Diagnosis", f"One load balancer, three control planes and two workers. {score}", data
    )
