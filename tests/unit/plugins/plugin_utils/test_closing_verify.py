"""The failures that a playbook's closing verify reports as warnings."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import make_layout
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.unfinished import find_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import ReadyzResponse, check_api_servers
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.closing import (
    ClosingRun,
    due_after_site,
    excuse_due,
    excuse_unfinished,
    excuse_unmanaged,
)
from tests.unit.preflight_world import MACHINES, World, blank_node, external

HOSTS = ("cp1", "cp2", "cp3", "w1")
OLD = Row("nodes", "w1", "fail", "runs v1.35.4, expected v1.36.3")
DOWN = Row("etcd", "cp2", "fail", "unhealthy: connection refused")
UNSTARTED = Row("etcd", "54fca76d", "fail", "never started (peer https://192.0.2.23:2380)")
UNJOINED = Row("nodes", "cp3", "fail", "not in the cluster")
TOKEN = Row("tokens", "abcdef", "fail", "bootstrap token left over from a run of this collection")


def failures(rows: list[Row], run: ClosingRun, **records: str) -> list[Row]:
    unfinished = find_unfinished({host: {"kubernetes": {"unfinished": {name: ""}}} for host, name in records.items()})
    results = excuse_unfinished([row.result() for row in rows], run, unfinished)
    return [row for row, result in zip(rows, results, strict=True) if result["status"] == "fail"]


def test_another_version_is_a_warning_unless_the_run_has_installed_it() -> None:
    assert failures([OLD, DOWN], ClosingRun("reboot", HOSTS)) == [DOWN]
    assert failures([OLD], ClosingRun("site", HOSTS, joined=["w1"])) == [OLD]


@pytest.mark.parametrize("playbook", ["verify", "upgrade", "drill"])
def test_these_playbooks_excuse_nothing(playbook: str) -> None:
    assert failures([OLD, UNJOINED], ClosingRun(playbook, ["w1"])) == [OLD, UNJOINED]


def test_an_unfinished_join_fails_only_a_run_that_should_have_finished_it() -> None:
    rows = [UNSTARTED, UNJOINED, TOKEN, DOWN]
    assert failures(rows, ClosingRun("remove_node", HOSTS)) == [DOWN]
    assert failures(rows, ClosingRun("add_nodes", ["w1"], joined=["w1"])) == [TOKEN, DOWN]
    assert failures(rows, ClosingRun("site", HOSTS)) == rows
    assert failures([UNSTARTED, TOKEN], ClosingRun("remove_node", HOSTS)) == [UNSTARTED, TOKEN]


def test_a_record_excuses_its_host_only_if_the_operation_takes_it_out_of_service() -> None:
    assert failures([DOWN, TOKEN], ClosingRun("remove_node", HOSTS), cp2="renewal") == [TOKEN]
    assert failures([DOWN], ClosingRun("remove_node", HOSTS), cp1="renewal") == [DOWN]
    assert failures([DOWN], ClosingRun("remove_node", HOSTS), cp2="ca-rotation") == [DOWN]
    assert failures([DOWN], ClosingRun("renew_certificates", HOSTS), cp2="renewal") == [DOWN]


@pytest.mark.parametrize(
    ("playbook", "has_balancers", "statuses"),
    [
        ("adopt", False, ["warn", "warn", "fail"]),
        ("upgrade", False, ["warn", "fail", "fail"]),
        ("site", True, ["fail", "fail", "fail"]),
        ("drill", False, ["fail", "fail", "fail"]),
    ],
)
def test_what_a_playbook_does_not_manage_is_a_warning(playbook: str, has_balancers: bool, statuses: list[str]) -> None:
    ready, silent = ReadyzResponse("cp1", "https://cp1", 200, ""), ReadyzResponse("VIP", "https://lb", 0, "timed out")
    rows = [check_api_servers([ready], silent)[-1], Row("certificates", "cp1", "fail", "expires in 3 days"), DOWN]
    excused = excuse_unmanaged([row.result() for row in rows], playbook, has_balancers=has_balancers)
    assert [row["status"] for row in excused] == statuses


@pytest.mark.parametrize(
    ("url", "error"), [("https://k8scp:6443", "Name or service not known"), ("https://127.0.0.1:8443", "refused")]
)
@pytest.mark.parametrize(("own_status", "status"), [(200, "warn"), (0, "fail")])
def test_an_endpoint_may_work_only_on_the_nodes(url: str, error: str, own_status: int, status: str) -> None:
    servers = [ReadyzResponse("cp1", "https://cp1", own_status, "")]
    assert check_api_servers(servers, ReadyzResponse("VIP", url, 0, error))[-1].status == status


def due(playbook: str, world: World) -> list[str]:
    groups = {
        group: [name for name, host in world.hosts.items() if role in host["groups"]]
        for role, group in GROUP_NAMES.items()
    }
    layout = make_layout(groups, world.hosts.__getitem__, {"vip": world.cluster["kube_vip"]})
    return sorted(due_after_site(playbook, world.ask().plan.as_dict(), layout.as_dict()))


def test_scale_etcd_leaves_the_machines_that_are_still_off_for_later() -> None:
    world = external().etcd_runs("etcd3")
    world.nodes["etcd1"] = blank_node("etcd1", world.hosts["etcd1"]["ansible_host"])
    world.unreachable("etcd2", "w2", "cp1")
    assert due("scale_etcd", world) == ["etcd2", "w2"], "the API server of cp1 responds"
    assert due("site", world) == []


def test_scale_etcd_excuses_no_member_and_nothing_in_a_complete_cluster() -> None:
    world = external()
    world.unreachable("etcd2", "w2")
    assert due("scale_etcd", world) == []
    world.add("etcd4", "etcd", "10.0.0.64")
    assert due("scale_etcd", world) == ["w2"]


def test_each_due_machine_gets_one_warning_with_its_command() -> None:
    rows = excuse_due([DOWN.result(), UNJOINED.result()], ["cp3", "etcd1"], MACHINES)
    assert [(row["subject"], row["status"]) for row in rows] == [("cp2", "fail"), ("cp3", "warn"), ("etcd1", "warn")]
    assert "replace_node -i INVENTORY -e nodes=cp3" in rows[1]["next_step"]
    assert "scale_etcd" in rows[2]["next_step"]
