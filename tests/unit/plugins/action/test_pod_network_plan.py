# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""pod_network_plan: its output and its errors."""

from __future__ import annotations

from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.network.pod_network_plan import (
    SPEC,
    cpu_findings,
    migration_plan,
    upgrade_plan,
)

NODE = {"switched": False, "cordoned": False, "inside": 0, "outside": 2}
RUNNING = {
    "versions": {"flannel": "0.28.4"},
    "pool": "",
    "is_second": False,
    "policies": 3,
    "nodes": {"cp1": NODE, "w1": NODE},
}
VARIABLES = {"kube_cni": "cilium", "kube_proxy": True, "kube_cni_cilium_pod_cidr": "10.245.0.0/16"}
BLOCKED = {"node": "w1", "pod": "shop/web", "found": "its budget allows no disruption", "next": "Add a replica"}


def migrate(**given: Any) -> OperationPlan:
    options = {name: option.get("default") for name, option in SPEC.items()}
    options |= {"running": RUNNING, "variables": VARIABLES, "control_planes": ["cp1"], "workers": ["w1"], **given}
    return migration_plan(options, {"hostvars": {"cp1": {}, "w1": {}}})


def test_the_plan_is_printed_with_what_is_worth_knowing() -> None:
    plan = migrate()
    assert plan.values["nodes"] == ("w1", "cp1")
    assert plan.values["node_config"]["kind"] == "CiliumNodeConfig"
    assert any("does not enforce the 3 NetworkPolicies" in finding.found for finding in plan.findings)
    assert "w1: drain, Cilium serves its pods" in " ".join(plan.text().split())


def test_a_pod_that_cannot_leave_stops_it_unless_it_may_be_waited_for() -> None:
    plan = migrate(drains=[BLOCKED])
    assert plan.is_refused
    assert "shop/web: its budget allows no disruption. Next: Add a replica" in failure_text(plan.findings)
    assert (plan.text(), plan.members()) == ("", [])
    assert migrate(drains=[BLOCKED], policy="wait").members()


def test_an_upgrade_says_both_versions() -> None:
    plan = upgrade_plan({"running": {"versions": {"cilium": "1.19.6"}}, "variables": {"kube_cni": "cilium"}}, {})
    assert (plan.values["provider"], plan.values["running"]) == ("cilium", "1.19.6")
    assert "Cilium 1.19.6 will be upgraded to" in plan.text()


def test_a_node_that_cannot_run_the_new_images_stops_it() -> None:
    hostvars = {name: {"__kube_preflight_node": {"node": {"cpu_level": level}}} for name, level in (("a", 1), ("b", 2))}
    task_vars = {"hostvars": {**hostvars, "c": {}}, "ansible_play_hosts_all": ["a", "b", "c"]}
    (finding,) = cpu_findings({"variables": {"kube_cni": "calico"}}, task_vars)
    assert (finding.host, finding.level) == ("a", "fatal")
