# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lost machine or stopped pods during an unfinished operation: each message names steps that are not refused."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    AddHost,
    Manual,
    NextAction,
    Playbook,
    RemoveHost,
    Rerun,
    alternatives_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import (
    ADOPTION,
    CA_ROTATION,
    OPERATIONS,
    VIP_TAKEOVER,
    Operation,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import Unfinished, require_permitted
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_facts import RecoverRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.recover_plan import plan_recovery
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import HostResults, check_stopped_pods
from tests.unit.plugins.module_utils.restore.test_recover_plan import NOW, alive, away
from tests.unit.plugins.module_utils.upgrade.test_upgrade_check import case
from tests.unit.preflight_world import PLANES, VIP, World
from tests.unit.upgrade_world import NEW, OLD, UpgradeCase, findings_of, plane

STOPPED = {"cause": "restart", "components": ["etcd", "kube-apiserver"], "operation": "static-pods"}


def ways(step: str) -> list[list[NextAction]]:
    """The alternatives of a next step, without the manual work."""
    return [[action for action in actions if not isinstance(action, Manual)] for actions in alternatives_of(step)]


def without(name: str, resume: NextAction) -> list[NextAction]:
    return [
        Playbook("remove_node", nodes=name),
        RemoveHost(name),
        resume,
        AddHost(name),
        Playbook("add_nodes", nodes=name),
    ]


def upgrade_ways(cluster: UpgradeCase, host: str) -> list[list[NextAction]]:
    (finding,) = [
        finding for finding in findings_of(cluster) if finding.host == host and finding.check in ("node", "unreachable")
    ]
    return ways(finding.next_step)


# These refuse remove_node too. Their own plans say how to continue without the machine.
OWN_WAY = (CA_ROTATION, ADOPTION, VIP_TAKEOVER)


@pytest.mark.parametrize("operation", [one for one in OPERATIONS if one not in OWN_WAY], ids=lambda one: one.name)
def test_replace_node_is_permitted_or_names_playbooks_that_are(operation: Operation) -> None:
    unfinished = [Unfinished(operation, {"cp2": ""})]
    if operation.allows("replace_node"):
        require_permitted("replace_node", unfinished, lost="cp3")
        return
    with pytest.raises(RefusedError) as refusal:
        require_permitted("replace_node", unfinished, lost="cp3")
    assert ways(refusal.value.next_step)[0] == without("cp3", operation.command("cp2"))
    require_permitted("remove_node", unfinished)


def test_an_upgrade_that_has_not_begun_lets_the_machine_be_replaced_at_the_running_version() -> None:
    replaced = [Playbook("replace_node", nodes="cp3", kube_version=OLD), Rerun()]
    assert upgrade_ways(case(unreachable={"cp3": "no route"}), "cp3")[1] == replaced
    assert upgrade_ways(case(plane("cp3", ready=False), reinstalled=("cp3",)), "cp3")[0] == replaced


@pytest.mark.parametrize(("host", "resume"), [("cp3", Rerun(allow_downtime=True)), ("w1", Rerun())])
def test_an_upgrade_with_mixed_versions_continues_without_the_machine(host: str, resume: Rerun) -> None:
    assert upgrade_ways(case(plane("cp1", NEW), unreachable={host: "no route"}), host)[1:] == [without(host, resume)]


def test_an_upgrade_with_mixed_versions_does_not_send_a_new_machine_to_site() -> None:
    assert upgrade_ways(case(plane("cp1", NEW), missing=("w3",)), "w3") == [without("w3", Rerun())[1:]]


def running() -> World:
    world = World()
    for name in (*PLANES, "w1", "w2"):
        world.node_of(name)
    world.answers(VIP, *(world.hosts[name]["ansible_host"] for name in PLANES))
    return world


@pytest.mark.parametrize("marker", ["upgrade", "renew", "rotate_ca"])
@pytest.mark.parametrize("host", ["cp2", "w1"])
def test_the_marker_of_a_restart_never_leads_to_a_join(host: str, marker: str) -> None:
    world = running()
    world.kubernetes(host).update(marker={"action": marker}, manifests={})
    assert world.ask().plan.hosts[host] == "keep"


@pytest.mark.parametrize("api_is_up", [True, False])
def test_site_and_verify_name_the_run_that_has_stopped_the_pods(api_is_up: bool) -> None:
    world = running()
    world.kubernetes("cp2").update(marker={"action": "upgrade"}, manifests={}, stopped_pods=STOPPED)
    for node in () if api_is_up else world.nodes.values():
        node["kubernetes"]["api"] = {}
    (finding,) = [finding for finding in world.ask().plan.findings if finding.level == FATAL]
    (row,) = check_stopped_pods(HostResults(world.nodes))
    assert (finding.host, row.subject, row.status) == ("cp2", "cp2", "fail")
    assert ways(finding.next_step)[0] == ways(row.next_step)[0] == [Playbook("rolling_restart")]


@pytest.mark.parametrize(
    ("answer", "levels"),
    [
        ({"version": "v1.36.3"}, []),
        ({"version": "v1.35.3"}, ["fatal"]),
        ({"status": 401}, ["warning"]),
        ({"status": None}, []),
    ],
)
def test_a_joining_worker_asks_the_control_planes_outside_the_run(answer: dict[str, object], levels: list[str]) -> None:
    world = running()
    for name in set(world.hosts) - {"cp1"}:
        world.hosts[name]["in_play"] = False
        del world.nodes[name]
    world.add("w3", "worker", "10.0.0.43")
    world.kubernetes("w3")["api"] = {"https://10.0.0.22:6443": {"status": 200, **answer}}
    assert sorted({finding.level for finding in world.findings("version")}) == levels


def test_a_recovery_ends_when_the_started_pods_have_brought_the_quorum_back() -> None:
    hosts = (alive("cp1", has_quorum=True), alive("cp2", has_quorum=True, was_restarted=True), away("cp3"))
    plan = plan_recovery(hosts, RecoverRequest(lost=("cp3",)), NOW)
    assert (plan.refusals, plan.steps, plan.confirmed) == ((), (), False)
    assert [ways(line) for line in plan.report[-2:]] == [
        [[Playbook("replace_node", nodes="cp3")]],
        [[Playbook("verify")]],
    ]
    lost = plan_recovery(
        (away("cp1"), replace(hosts[1], has_quorum=False), away("cp3")), RecoverRequest(lost=("cp1", "cp3")), NOW
    )
    assert lost.survivor == "cp2"


def test_a_recovery_does_not_expect_the_kubelet_to_start_fenced_pods() -> None:
    (refusal,) = plan_recovery((alive("cp1"), alive("cp2", is_held=True), away("cp3")), RecoverRequest(), NOW).refusals
    assert "systemctl" not in refusal
    assert "mv /var/lib/quorum-kubeadm/manifests/*.yaml /etc/kubernetes/manifests/" in refusal
