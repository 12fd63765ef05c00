# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What goes back into service after a refused or failed maintenance."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance_abort import (
    AbortPlan,
    AbortReport,
    original_error,
    plan_abort,
    report_abort,
)

DONE, SKIPPED, FAILED = {"changed": True}, {"skipped": True}, {"failed": True, "msg": "It broke"}
LOST = {"unreachable": True, "msg": "No route to host"}
CORDONED = {"steps": ["cordon w1"], "kept_cordoned": False}


def planned(**given: Any) -> AbortPlan:
    return plan_abort("w1", **{"drain": {}, "backend": {}, "vip": {}, "changes": [], **given})


def reported(plan: AbortPlan, **given: Any) -> AbortReport:
    return report_abort("w1", plan, **{"keepalived": {}, "backends": [], "health": {}, "uncordon": {}, **given})


def test_a_refusal_before_the_first_step_undoes_and_prints_nothing() -> None:
    plan = planned(drain=SKIPPED, vip=SKIPPED, changes=[{}])
    assert (plan, reported(plan)) == (AbortPlan(), AbortReport(True, ""))


@pytest.mark.parametrize(
    ("drain", "uncordons", "stays_out"),
    [
        pytest.param(CORDONED, True, "", id="this run's cordon"),
        pytest.param({"steps": [], "kept_cordoned": True}, True, "", id="the operator's cordon"),
        pytest.param({"steps": ["evict a/b"], "kept_cordoned": False}, False, "an earlier run", id="an earlier cordon"),
        pytest.param({"steps": ["cordon w10"]}, False, "an earlier run", id="another node"),
        pytest.param({**FAILED, "steps": ["cordon w1", "uncordon w1"]}, False, "", id="blocked"),
        pytest.param({**FAILED, "steps": ["cordon w1"]}, True, "", id="blocked and still cordoned"),
        pytest.param({**FAILED, "steps": []}, False, "", id="refused before the cordon"),
        pytest.param(FAILED, True, "", id="the API has failed"),
        pytest.param(LOST, False, "the connection", id="unreachable"),
    ],
)
def test_only_this_runs_cordon_is_removed(drain: dict[str, Any], uncordons: bool, stays_out: str) -> None:
    plan = planned(drain=drain)
    assert (plan.uncordons, bool(plan.stays_out)) == (uncordons, bool(stays_out))
    assert plan.stays_out.startswith(stays_out)


@pytest.mark.parametrize("change", [DONE, SKIPPED, {**FAILED, "intact": True}])
def test_everything_returns_on_an_intact_machine(change: dict[str, Any]) -> None:
    plan = planned(drain=CORDONED, backend=LOST, vip=FAILED, changes=[change])
    assert plan == AbortPlan(starts_keepalived=True, enables_api_server=True, uncordons=True)


@pytest.mark.parametrize("given", [{"changes": [DONE, FAILED]}, {"changes": [LOST]}, {"is_incomplete": True}])
def test_a_half_changed_machine_stays_out(given: dict[str, Any]) -> None:
    plan = planned(drain=CORDONED, backend=DONE, **given)
    assert (plan.uncordons, plan.enables_api_server, plan.is_half_changed) == (False, False, True)
    assert not reported(plan).is_in_service


def test_a_refused_reboot_is_not_awaited() -> None:
    assert planned(changes=[DONE], is_rebooting=True).has_rebooted
    assert not planned(changes=[{**FAILED, "intact": True}], is_rebooting=True).has_rebooted


def test_the_report_says_what_became_of_a_half_changed_load_balancer() -> None:
    plan = planned(vip=DONE, changes=[FAILED])
    assert "no other load balancer served the VIP" in reported(plan, keepalived=DONE).text
    assert "systemctl start keepalived" in reported(plan, keepalived={"left_stopped": True}).text


@pytest.mark.parametrize("step", ["keepalived", "health", "uncordon"])
@pytest.mark.parametrize(
    "result", [LOST, {"failed": True, **RefusedError("No", found="No route to host\nlog").result()}]
)
def test_a_failed_step_is_reported(step: str, result: dict[str, Any]) -> None:
    report = reported(planned(drain=CORDONED, vip=DONE), **{step: result})
    assert not report.is_in_service
    assert "(No route to host)" in report.text


def test_a_dead_load_balancer_does_not_keep_a_control_plane_out() -> None:
    query = {"ansible_loop_var": "balancer", "balancer": "lb2"}
    enabling = {"ansible_loop_var": "item", "item": [query, "cp1"]}
    loops = [{"results": [DONE, query | LOST]}, {"results": [enabling | FAILED]}]
    report = reported(planned(backend=DONE), backends=loops)
    assert report.is_in_service
    assert ". lb2 may still drain it" in report.text


def test_the_original_error_keeps_its_text_and_its_next_step() -> None:
    error = RefusedError("It is not safe", next_step=NextStep("Run ", Shell("true"))).result()
    failure = {"failed": True, "invocation": {"module_args": {}}, **error}
    assert original_error("w1", failure, [LOST]) == error
    assert original_error("w1", {**FAILED, "results": [DONE, failure]}, []) == error


def test_an_unreachable_host_is_reported_with_its_reason() -> None:
    assert LOST["msg"] in original_error("w1", {}, [DONE, {"results": [LOST]}])["msg"]
    assert "the error above" in original_error("w1", {}, [DONE])["msg"]
