# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One cluster gives the same common findings in every rolling playbook, through the steps that the playbooks run."""

from __future__ import annotations

import importlib
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation import rolling
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import step_modules
from tests.unit.power_world import machine_state
from tests.unit.upgrade_world import NEW, PLANES, balancer_result, cluster_result, images

RUNNING, NEXT = NEW, "1.37.3"
MEMBERS, BALANCERS, WORKERS = ("etcd1", "etcd2", "etcd3"), ("lb1", "lb2"), ("w1", "w2")
DOWN = {"unreachable": True, "msg": "no route to host"}
# The step of each playbook, with arguments for which it changes every machine that it can.
STEPS: dict[str, tuple[str, dict[str, Any]]] = {
    "upgrade": ("node_operation_plan", {"operation": "upgrade", "version": NEXT}),
    "rolling_restart": ("node_operation_plan", {"operation": "restart", "version": RUNNING}),
    "upgrade_containerd": ("node_operation_plan", {"operation": "containerd", "version": RUNNING}),
    "reboot": ("reboot_plan", {}),
    "upgrade_etcd": ("external_etcd_plan", {"version": NEXT}),
}
DRAINING = [playbook for playbook in STEPS if playbook != "upgrade_etcd"]
# The checks that a playbook adds for the same cause.
OWN_CHECKS = {"containerd", "health"}


@dataclass
class Cluster:
    """The results that tasks/inspect.yml registers for a healthy cluster with an external etcd."""

    api: dict[str, Any] = field(default_factory=lambda: {"cluster": cluster_result(RUNNING)})
    balancers: dict[str, Any] = field(default_factory=lambda: {name: balancer_result() for name in BALANCERS})
    blocked: list[dict[str, str]] = field(default_factory=list)
    # Inventory variables by host.
    variables: dict[str, dict[str, Any]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.roles = {name: ["control_plane"] for name in PLANES} | {name: ["worker"] for name in WORKERS}
        self.roles |= {name: ["etcd"] for name in MEMBERS} | {name: ["load_balancer"] for name in BALANCERS}
        nodes = self.api["cluster"]["nodes"]
        nodes.append({**nodes[-1], "name": "w2"})
        self.nodes = {node["name"]: node for node in nodes}
        self.hosts: dict[str, Any] = {name: {"node": {"kubernetes": {}}} for name in self.roles}
        containerd = component(RUNNING, "containerd").rpartition(".")[0] + ".0"
        for name in self.nodes:
            facts = {"kubelet_conf": {"server": "https://vip"}, "containerd_version": containerd}
            self.hosts[name]["node"]["kubernetes"] = facts | {
                "manifests": images(RUNNING, "") if name in PLANES else {}
            }
        for name in PLANES:
            self.nodes[name]["taints"] = [{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]
        version = component(RUNNING, "etcd")
        self.members = [
            {"id": name, "name": name, "healthy": True, "leader": name == "etcd1", "version": version}
            for name in MEMBERS
        ]

    def task_vars(self, playbook: str) -> dict[str, Any]:
        nodes = [name for name in self.roles if name in (*PLANES, *WORKERS)]
        in_play = list(self.roles) if playbook in ("reboot", "upgrade_etcd") else [*nodes, *BALANCERS]
        queries = [{"ansible_loop_var": "lb", "lb": name, **result} for name, result in self.balancers.items()]
        return {
            registers.LAYOUT: {
                "host_roles": self.roles,
                "nodes": nodes,
                "load_balancers": list(BALANCERS),
                "control_plane_urls": {name: f"https://{name}:6443" for name in PLANES},
                "etcd_hosts": [name for name in MEMBERS if name in self.roles],
                "vip_url": "https://192.0.2.100:6443",
            },
            registers.INSPECTED_API: self.api,
            registers.INSPECTED_ETCD: {"etcd": {"members": self.members}},
            registers.INSPECTED_BALANCERS: {"results": queries},
            registers.INSPECTED_DRAINS: {"blocked": self.blocked},
            "ansible_play_hosts_all": in_play,
            "hostvars": {
                name: {registers.PREFLIGHT_FACTS: result, registers.MACHINE_STATE: {"machine": machine_state(name)}}
                | self.variables.get(name, {})
                for name, result in self.hosts.items()
            },
        }

    def plan(self, playbook: str, **options: Any) -> OperationPlan:
        name, arguments = STEPS[playbook]
        module = importlib.import_module(step_modules()[name])
        step = object.__new__(module.Step)
        step._loader = DataLoader()
        step.option = lambda option, _task_vars: options.get(option)
        defaults = {key: option.get("default") for key, option in module.SPEC.items()}
        plan: OperationPlan = step.plan_operation(defaults | arguments, self.task_vars(playbook))
        return plan


def common(plan: OperationPlan) -> list[tuple[str, str, str, str]]:
    """Without the next steps, which a playbook may make more specific, and without the operation's name."""
    return [
        (finding.level, finding.host, finding.check, finding.found.partition(" during the ")[0])
        for finding in plan.findings
        if finding.check not in OWN_CHECKS
    ]


def only_worker(cluster: Cluster) -> None:
    cluster.api["cluster"]["nodes"].pop()
    del cluster.roles["w2"]


Fault = Callable[[Cluster], object]
FOR_ALL: dict[str, tuple[Fault, list[tuple[str, str, str]]]] = {
    "healthy": (lambda _cluster: None, []),
    "dead control plane": (lambda cluster: cluster.hosts.update(cp2=DOWN), [("fatal", "cp2", "unreachable")]),
    "dead load balancer": (lambda cluster: cluster.hosts.update(lb2=DOWN), [("fatal", "lb2", "unreachable")]),
    "control plane not Ready": (lambda cluster: cluster.nodes["cp3"].update(ready=False), [("fatal", "cp3", "ready")]),
    "API down": (
        lambda cluster: vars(cluster).update(api={"failed": True, "msg": "timed out"}),
        [("fatal", "", "api")],
    ),
    "silent API server": (
        lambda cluster: cluster.api["cluster"]["api_versions"]["https://cp1:6443"].update(version=""),
        [("fatal", "cp1", "api")],
    ),
    "silent HAProxy": (
        lambda cluster: cluster.balancers.update(lb1={"found": "no socket"}),
        [("fatal", "lb1", "haproxy")],
    ),
    "failing backend": (
        lambda cluster: cluster.balancers["lb2"]["servers"]["cp1"].update(up=False),
        [("fatal", "lb2", "haproxy")],
    ),
    "swapped address": (
        lambda cluster: cluster.hosts["w1"]["node"]["kubernetes"].update(node_name="w2"),
        [("fatal", "w1", "identity")],
    ),
}
FOR_DRAINS: dict[str, tuple[Fault, list[tuple[str, str, str]]]] = {
    "only worker": (only_worker, [("warning", "w1", "capacity")]),
    "dead worker": (lambda cluster: cluster.hosts.update(w2=DOWN), [("fatal", "w2", "unreachable")]),
    "worker not joined": (
        lambda cluster: cluster.nodes["w2"].update(name="other"),
        [("warning", "w1", "capacity"), ("fatal", "w2", "node")],
    ),
    "blocked eviction": (
        lambda cluster: cluster.blocked.append({"node": "w1", "pod": "shop/web", "found": "no budget", "next": "Wait"}),
        [("fatal", "w1", "drain")],
    ),
}


def assert_agreement(playbooks: list[str], fault: Fault, expected: list[tuple[str, str, str]]) -> None:
    cluster = Cluster()
    fault(cluster)
    findings = {playbook: common(cluster.plan(playbook)) for playbook in playbooks}
    assert [finding[:3] for finding in findings["reboot"]] == expected
    assert findings == dict.fromkeys(playbooks, findings["reboot"])


@pytest.mark.parametrize("fault", FOR_ALL)
def test_all_five_playbooks_agree(fault: str) -> None:
    assert_agreement(list(STEPS), *FOR_ALL[fault])


@pytest.mark.parametrize("fault", FOR_DRAINS)
def test_the_playbooks_that_drain_agree_and_upgrade_etcd_needs_no_worker(fault: str) -> None:
    assert_agreement(DRAINING, *FOR_DRAINS[fault])
    cluster = Cluster()
    FOR_DRAINS[fault][0](cluster)
    assert cluster.plan("upgrade_etcd").groups["kube_roll"] == ["etcd2", "etcd3", "etcd1"]
    assert not cluster.plan("upgrade_etcd").is_refused


@pytest.mark.parametrize("playbook", STEPS)
def test_a_lost_quorum_refuses_every_playbook(playbook: str) -> None:
    cluster = Cluster()
    for member in cluster.members[1:]:
        member["healthy"] = False
    assert ("fatal", "etcd") in {(finding.level, finding.check) for finding in cluster.plan(playbook).findings}


@pytest.mark.parametrize("playbook", STEPS)
def test_a_new_common_check_reaches_every_playbook(playbook: str, monkeypatch: pytest.MonkeyPatch) -> None:
    planted: list[Finding] = [fatal("", "planted", "a new common check", "Fix it")]
    monkeypatch.setattr(rolling, "common_findings", lambda *_arguments: planted)
    plan = Cluster().plan(playbook)
    assert (plan.findings, plan.members()) == (planted, [])


@pytest.mark.parametrize("playbook", STEPS)
def test_every_playbook_has_the_selection_the_canary_and_the_estimate(playbook: str) -> None:
    first, second, third = ("etcd2", "etcd3", "etcd1") if playbook == "upgrade_etcd" else PLANES
    plan = Cluster().plan(playbook, nodes=f"!{first}", roll_until=second)
    assert (list(plan.groups["kube_roll"]), plan.findings) == ([second], [])
    assert third in plan.values["later"]
    assert "Estimated duration: " in plan.text()
    assert [finding.check for finding in Cluster().plan(playbook, roll_until="typo").findings] == ["until"]


def test_upgrade_etcd_leaves_the_cordon_of_another_playbook_alone() -> None:
    cluster = Cluster()
    cluster.nodes["w1"].update(cordoned=True, unschedulable=True)
    plan = cluster.plan("upgrade_etcd")
    assert [finding[:3] for finding in common(plan)] == [("warning", "w1", "resume")]
    assert "w1" not in plan.groups["kube_roll"]


def test_a_small_etcd_needs_either_name_of_allow_downtime() -> None:
    cluster = Cluster()
    del cluster.members[1:], cluster.roles["etcd2"], cluster.roles["etcd3"]
    assert [finding[:3] for finding in common(cluster.plan("upgrade_etcd"))] == [("fatal", "etcd1", "gap")]
    assert not cluster.plan("upgrade_etcd", allow_downtime=True).is_refused
    cluster.variables["etcd1"] = {"etcd_allow_downtime": "yes"}
    assert not cluster.plan("upgrade_etcd").is_refused


def test_an_outdated_member_must_be_in_the_inventory_and_able_to_reach_the_target() -> None:
    cluster = Cluster()
    cluster.members.append({**cluster.members[1], "id": "9", "name": "etcd9"})
    cluster.members[2]["version"] = "3.4.30"
    refusals = [finding[1:3] for finding in common(cluster.plan("upgrade_etcd"))]
    assert refusals == [("etcd3", "etcd-version"), ("etcd9", "member")]
