# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what goes back into service when the maintenance of a machine is refused or fails. Pure.

Only this run's steps are undone. An earlier run may have left the machine half changed, and its cordon says so.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import NextStep, Shell

# The registered result of a task. It is empty if the run has not reached the task.
Result = Mapping[str, Any]


@dataclass(frozen=True)
class AbortPlan:
    """The inputs of playbooks/tasks/service/abort.yml."""

    # keepalived and HAProxy run their own health checks, so neither of these sends clients to a broken machine.
    starts_keepalived: bool = False
    enables_api_server: bool = False
    # The node must pass a health check first.
    uncordons: bool = False
    has_rebooted: bool = False
    # Such a machine gets the VIP only if no other one serves it.
    is_half_changed: bool = False
    # Why the machine stays out of service, if that is already known.
    stays_out: str = ""


def has_run(result: Result) -> bool:
    return bool(result) and not result.get("skipped")


def has_failed(result: Result) -> bool:
    return bool(result.get("failed") or result.get("unreachable"))


def _failures(results: Iterable[Result]) -> Iterator[Result]:
    """The failed results, with a loop replaced by its failed items."""
    for result in results:
        items = [item for item in result.get("results") or () if isinstance(item, Mapping) and has_failed(item)]
        yield from items or ([result] if has_failed(result) else [])


def _cordon(node: str, drain: Result) -> tuple[bool, str]:
    """Whether to uncordon the node, or else why it stays cordoned."""
    steps = drain.get("steps")
    if not has_run(drain) or f"uncordon {node}" in (steps or ()):
        return False, ""
    if drain.get("unreachable"):
        return False, "the connection was lost during its drain"
    # An operator's cordon survives the uncordon, which only removes the label and the annotation of the drain.
    if f"cordon {node}" in (steps or ()) or drain.get("kept_cordoned"):
        return True, ""
    if drain.get("failed"):
        # Without steps, the API has failed, and the drain's own attempt to uncordon may have failed too.
        return steps is None, ""
    return False, "an earlier run has cordoned it, and may have changed it"


def plan_abort(
    node: str,
    *,
    drain: Result,
    backend: Result,
    vip: Result,
    changes: Sequence[Result],
    is_rebooting: bool = False,
    is_incomplete: bool = False,
) -> AbortPlan:
    """`drain`, `backend` and `vip` took the machine out of service. `changes` have changed it or waited for it."""
    failed = [result for result in changes if has_failed(result)]
    if is_incomplete or not all(result.get("intact") for result in failed):
        is_out = any(map(has_run, (drain, backend, vip)))
        reason = "its change did not finish" if is_out else ""
        return AbortPlan(starts_keepalived=has_run(vip), is_half_changed=True, stays_out=reason)
    uncordons, reason = _cordon(node, drain)
    return AbortPlan(
        has_run(vip), has_run(backend), uncordons, has_rebooted=is_rebooting and not failed, stays_out=reason
    )


@dataclass(frozen=True)
class AbortReport:
    is_in_service: bool
    # Empty if the run had taken nothing out of service.
    text: str


def _first_problem(result: Result) -> str:
    """Without its next step, which would compete with that of the error that has stopped the run."""
    failure = next(_failures([result]), None)
    if failure is None:
        return ""
    error = failure.get("error")
    text = (error.get("found") or error["what"]) if error else failure.get("msg")
    return str(text or "no reason was given").strip().partition("\n")[0].rstrip(".")


def _keepalived_problem(plan: AbortPlan, result: Result) -> str:
    if problem := _first_problem(result):
        return f"keepalived could not be started ({problem})"
    return "keepalived stays stopped" if plan.starts_keepalived and result.get("left_stopped") else ""


def _missed_balancers(backends: Sequence[Result]) -> str:
    """A load balancer that is down does not keep the machine out of service."""
    names = dict.fromkeys(_balancer_of(item) for item in _failures(backends))
    return f" {', '.join(names)} may still drain it, until the next run or a restart of HAProxy." if names else ""


def _balancer_of(item: Result) -> str:
    """The host of a loop item. The second loop runs over pairs of a result of the first and an API server."""
    value = item.get(item.get("ansible_loop_var", ""), "A load balancer")
    return value if isinstance(value, str) else _balancer_of(value[0])


def report_abort(
    host: str, plan: AbortPlan, *, keepalived: Result, backends: Sequence[Result], health: Result, uncordon: Result
) -> AbortReport:
    """Describe where the machine stands, given the results of the plan's steps."""
    stopped = _keepalived_problem(plan, keepalived)
    problems = [reason for reason in (plan.stays_out, stopped) if reason]
    if problem := _first_problem(health):
        problems.append(f"it stays cordoned, because it is not healthy ({problem})")
    if problem := _first_problem(uncordon):
        problems.append(f"it could not be uncordoned ({problem})")
    if not problems:
        return AbortReport(True, _undone(host, plan, uncordon) + _missed_balancers(backends))
    text = f"{host} is not back in service: {'; '.join(problems)}. The next run continues with it."
    text += _missed_balancers(backends)
    if stopped:
        text = NextStep(text, " To let it take the VIP now, run ", Shell("systemctl start keepalived", host), " there.")
    elif plan.is_half_changed and keepalived.get("changed"):
        text += " keepalived runs again, because no other load balancer served the VIP."
    return AbortReport(False, text)


def _undone(host: str, plan: AbortPlan, uncordon: Result) -> str:
    steps = {
        "keepalived is running": plan.starts_keepalived,
        "its API server is enabled in HAProxy": plan.enables_api_server,
        "it keeps only your own cordon" if uncordon.get("kept_cordoned") else "it is uncordoned": plan.uncordons,
    }
    done = [step for step, applies in steps.items() if applies]
    return f"{host} is back in service: {', '.join(done)}." if done else ""


def original_error(host: str, failure: Result, results: Sequence[Result]) -> dict[str, Any]:
    """The result with which to fail again after a rescue.

    `failure` is empty if a host was unreachable, which one of `results` may show, or if another machine has failed.
    """
    lost = [result for result in _failures(results) if result.get("unreachable")]
    error = next(_failures([failure]), failure)
    if error:
        kept = ("msg", "error", "rc", "stderr", "stdout", "module_stderr", "module_stdout", "censored")
        return {"msg": error.get("reason") or "", **{key: error[key] for key in kept if key in error}}
    if lost:
        return {"msg": f"A host became unreachable during the maintenance of {host}: {lost[0].get('msg')}"}
    return {"msg": f"The maintenance of {host} has stopped because of the error above"}
