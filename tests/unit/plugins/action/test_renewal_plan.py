# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""renewal_plan: how registered results are read, and what is printed."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.renewal_plan import plan_renewal
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.security.renewal_plan import (
    host_renewal,
    operation_plan,
)
from tests.unit.fake_renewal_host import FakeRenewalHost

STACKED = ["control_plane", "etcd"]


def seen() -> dict[str, Any]:
    plan = FakeRenewalHost().plan()
    return {
        "__renewal_look": {"skipped": True},
        "__kube_control_plane_renewal": {"plan": plan.as_dict(), "steps": plan.steps()},
        "__renewal_plane": {"control_plane": {"name": "cp1", "api": True}},
    }


def test_registered_results_are_parsed() -> None:
    host = host_renewal("cp1", STACKED, seen(), ("lb1",))
    assert host.api_ready
    assert host.all_steps[0].startswith("renew apiserver (expires on ")
    assert host.all_steps[-1] == "put back into service on lb1"


def test_unreachable_host_has_a_reason() -> None:
    host = host_renewal(
        "cp2", STACKED, {"__kube_control_plane_renewal": {"unreachable": True, "msg": "no route to host"}}
    )
    assert (host.plan, host.error) == (None, "no route to host")


def test_plan_is_printed_first() -> None:
    plan = plan_renewal([host_renewal("cp1", STACKED, seen())])
    assert "CERTIFICATES: WILL BE DONE NOW\n  cp1: renew apiserver" in operation_plan(plan, check_mode=False).text()
    assert "CERTIFICATES: WOULD BE DONE" in operation_plan(plan, check_mode=True).text()
    down = plan_renewal([host_renewal("cp1", STACKED, {**seen(), "__renewal_plane": {}})], api_error="silence")
    refused = operation_plan(down, check_mode=False)
    assert (refused.is_refused, refused.members()) == (True, [])
    assert refused.findings[0].found.startswith("no API server can be used")


def test_registers_can_have_other_names() -> None:
    registers = {"mine": seen()["__kube_control_plane_renewal"], "plane": {"control_plane": {"api": True}}}
    assert host_renewal("cp1", STACKED, registers, renewal_registers=["mine"], control_plane_register="plane").api_ready
