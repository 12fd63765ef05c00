# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject faults, and check that verify names each cause and passes again after its next step."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    CONTROLLER,
    Manual,
    NextAction,
    Playbook,
    Shell,
    Wait,
    read_step,
)
from lab import faults as lab_faults
from tests.e2e.observer import ADMIN_CONF
from tests.e2e.support import Site
from tests.faults.diagnosis import awkward, diagnosis_outage
from tests.faults.diagnosis.awkward_cluster import await_no_probes
from tests.faults.diagnosis.diagnosis_faults import CASES, Fault, Script
from tests.faults.operations import operations
from tests.faults.support import cases, numbered_steps
from tests.faults.support.numbered_steps import NumberedStep
from tests.faults.support.steps import Failed, Passed, problem_of

Row = Mapping[str, Any]
MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1", "w2")
VERIFY = "playbooks/verify.yml"
# The kubelet's back-off lasts up to five minutes.
RECOVERY_SECONDS = 330
SETUP = f"One load balancer, three control planes and two workers. {awkward.SETUP}"


def causes_of(rows: Sequence[Row], status: str) -> list[Row]:
    return [row for row in rows if row["status"] == status and "blocked_by" not in row]


def rows_about(fault: Fault, rows: Sequence[Row]) -> list[Row]:
    check, words = fault.cause
    return [row for row in causes_of(rows, fault.status) if check in ("", row["check"]) and words in _text(row)]


def misdiagnosis(faults: Sequence[Fault], rows: Sequence[Row]) -> str:
    """The first failure must be the first cause, and no cause may be missing or blocked."""
    failures = causes_of(rows, "fail")
    for fault in faults:
        if not rows_about(fault, failures[:1] if fault is faults[0] and fault.status == "fail" else rows):
            return f"expected {fault.cause}, found {[_text(row) for row in failures[:3]]}"
    return ""


def _text(row: Row) -> str:
    return " ".join([row["check"], row["subject"], row["found"], *row.get("evidence", ())])


def run_scripts(site: Site, scripts: Sequence[Script]) -> None:
    for hosts, script in scripts:
        for host in hosts.split(","):
            site.on(host, "sh", "-c", script)


def needs_person(action: NextAction) -> bool:
    return isinstance(action, Manual) or (isinstance(action, Shell) and " edit " in action.command)


def perform(site: Site, action: NextAction, subject: str) -> str:
    """Returns the problem, or ""."""
    if isinstance(action, Playbook):
        return site.play(f"playbooks/{action.name}.yml", *action.arguments()).problem()
    if isinstance(action, Shell):
        host = site.admin if action.host == CONTROLLER else action.host or subject
        command, reboots, _rest = action.command.partition(" && systemctl reboot")
        site.on(host, "env", f"KUBECONFIG={ADMIN_CONF}", "sh", "-c", command)
        if reboots:
            # The command would not return from a container that reboots.
            lab_faults.kill(site.settings, [host])
            lab_faults.start(site.settings, [host])
        return ""
    return "" if isinstance(action, Wait) else f"the campaign cannot {action}"


def follow(site: Site, fault: Fault, rows: Sequence[Row], undone: set[Fault]) -> str:
    """Follow the recommended alternative of each of the fault's rows. Returns the problem, or ""."""
    steps = {read_step(row): row["subject"] for row in rows_about(fault, rows)}
    by_hand = [step for step in steps if not step.actions or any(map(needs_person, step.actions))]
    if not all(fault.manual in step for step in by_hand):
        return f"a next step does not say '{fault.manual}': {list(steps)}"
    for step, subject in steps.items():
        for action in step.actions or [Manual(step)]:
            if not needs_person(action):
                if problem := perform(site, action, subject):
                    return problem
            elif fault.manual and fault not in undone:
                run_scripts(site, fault.undo)
                undone.add(fault)
    return ""


def recovered(site: Site, faults: Sequence[Fault] = (), seconds: int = RECOVERY_SECONDS) -> str:
    """verify gives some checks little time, so it is repeated."""
    problem = ""
    for _attempt in polling.attempts(seconds, 0):
        run = site.play(VERIFY, "-e", "verify_timeout=60")
        left = [_text(row) for fault in faults for row in rows_about(fault, run.verify.get("rows", []))]
        problem = problem_of(run) or "".join(left[:1])
        if not problem:
            break
    return problem


def describe(faults: Sequence[Fault], rows: Sequence[Row]) -> str:
    """What repaired each fault, for the results."""
    repairs = []
    for fault in faults:
        actions = read_step(rows_about(fault, rows)[0]).actions
        playbooks = [f"`{action.name}`" for action in actions if isinstance(action, Playbook)]
        repair = (
            " and ".join([*playbooks, *(["manual work"] if not actions or any(map(needs_person, actions)) else [])])
            or "a command"
        )
        repairs.append(f"`{rows_about(fault, rows)[0]['check']}`, repaired by {repair}")
    return "; ".join(repairs)


def report_of(site: Site, faults: Sequence[Fault]) -> list[Row]:
    run = site.play(VERIFY, "-e", f"verify_timeout={max(fault.timeout for fault in faults)}")
    return list(run.verify.get("rows", []))


def try_faults(site: Site, faults: Sequence[Fault], check: Callable[[Sequence[Row]], str] = lambda _rows: "") -> str:
    undone: set[Fault] = set()
    await_no_probes(site)
    for fault in faults:
        run_scripts(site, fault.inject)
    try:
        time.sleep(max(fault.seconds for fault in faults))
        rows = report_of(site, faults)
        problem = check(rows) or misdiagnosis(faults, rows)
        for fault in faults:
            problem = problem or follow(site, fault, rows, undone)
        problem = problem or recovered(site, faults)
    finally:
        run_scripts(site, [script for fault in reversed(faults) if fault not in undone for script in fault.undo])
    return Failed(problem, "") if problem else Passed(describe(faults, rows))


def install(site: Site) -> str:
    return cases.install(site) or problem_of(site.play(VERIFY))


def outage(site: Site) -> str:
    result = diagnosis_outage.work_in_an_outage(site)
    return recovered(site) or result


def title(faults: Sequence[Fault]) -> str:
    name = ", and ".join(fault.name for fault in faults)
    return f"{name} ({faults[0].report})" if len(faults) == 1 and faults[0].report else name


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    site.minutes, site.variables = operations.MINUTES, {"etcd_quota_mib": 64}
    steps = [(title(faults), partial(try_faults, site, faults)) for faults in CASES]
    steps += [
        ("`status` is no slower than a `site` that changes nothing", partial(diagnosis_outage.status_is_fast, site)),
        ("`status` and `support_bundle` without the API and with a dead machine", partial(outage, site)),
    ]
    return run_steps(site, [*awkward.steps(site), *steps], only, reuse=reuse)


def run_steps(
    site: Site,
    steps: numbered_steps.Steps,
    only: Collection[int],
    *,
    reuse: bool,
    first: Callable[[Site], str] = install,
) -> Iterator[NumberedStep]:
    """A wrong diagnosis does not stop the campaign, but a cluster that stays broken does."""
    steps = [("a healthy cluster passes", partial(first, site)), *steps]
    selected = {*only, *([] if reuse or not only else [1])}
    for number, step in enumerate(steps, 1):
        for result in numbered_steps.run(site, {number: [step]}, selected):
            yield result
            if result.problem and (number == 1 or recovered(site)):
                return
