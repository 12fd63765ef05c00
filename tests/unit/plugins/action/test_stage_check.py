# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""stage_check: each stage accepts valid input and reports in advance what it would refuse later."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import failure_text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.later_stages import StageContext, check_stages
from tests.unit.preflight_world import World

ROCKY = {"__kube_preflight_node": {"node": {"os": {"family": "RedHat", "name": "Rocky Linux 9"}}}}
MONITOR = {"group_names": ["kube_monitor"]}


def stage_refusal(stages: dict[str, list[str]], hostvars: dict[str, Any], **known: Any) -> str:
    findings = check_stages(stages, StageContext(hostvars, **known))
    return failure_text(findings) if findings else ""


def refusal(stage: str, variables: dict[str, Any], **known: Any) -> str:
    return stage_refusal({stage: ["cp1"]}, {"cp1": variables}, **known)


@pytest.mark.parametrize(
    ("stage", "variables"),
    [
        ("node_settings", {"etcd_backup_keep": "many"}),
        ("backups", {}),
        ("backups", {"etcd_backup_keep": "7", "etcd_backup_pki_paths": "/a,/b"}),
        ("backups", {"etcd_backup_destinations": [{"name": "nfs", "type": "directory", "path": "/mnt/nfs"}]}),
        ("monitoring", {**ROCKY, "kube_monitor_exporter": "false"}),
        ("monitoring", {**MONITOR, "kube_monitor_receivers": {"page": {"webhook_configs": [{"url": "http://a"}]}}}),
    ],
)
def test_accepted(stage: str, variables: dict[str, Any]) -> None:
    assert refusal(stage, variables) == ""


@pytest.mark.parametrize(
    ("stage", "variables", "says"),
    [
        ("node_settings", {"kubelet_extra_args": {"a": "b"}}, "kubelet_extra_args is not valid"),
        ("backups", {"etcd_backup_recipient": "age1abc"}, "recipient"),
        ("backups", {"etcd_backup_destinations": [{"name": "far", "type": "ssh", "host": "a"}]}, "user, key"),
        ("monitoring", {**ROCKY, **MONITOR, "kube_monitor_exporter": False}, "set kube_monitor_server: false"),
    ],
)
def test_refused(stage: str, variables: dict[str, Any], says: str) -> None:
    assert says in refusal(stage, variables)


def test_a_monitor_outside_the_play_is_checked_too() -> None:
    assert "Rocky Linux 9" in refusal("monitoring", MONITOR, facts={"cp1": ROCKY["__kube_preflight_node"]})


def test_no_secret_is_shown() -> None:
    found = refusal("monitoring", {**MONITOR, "kube_monitor_receivers": {"page": "https://hooks/s3cret"}})
    found += refusal("backups", {"etcd_backup_destinations": [{"name": "a", "type": "s3", "secret_key": "s3cret"}]})
    assert found.count("nothing was changed") == 2
    assert "s3cret" not in found


def etcd_refusal(
    members: int, down: str = "", leave: str = "", join: str = "", replaced: str = "", stopped: str = ""
) -> str:
    world = World().with_etcd(6)
    rows = [world.member(f"etcd{number}", healthy=f"etcd{number}" not in down) for number in range(1, members + 1)]
    world.etcd_runs("etcd1", members=rows)
    for name in stopped.split():
        world.nodes[name]["units"] = {"etcd": {"active": "inactive", "enabled": "enabled"}}
    hostvars = {name: {"__kube_preflight_node": {"node": node}} for name, node in world.nodes.items()}
    plan = {
        "topology": "external",
        "node_ips": {name: host["ansible_host"] for name, host in world.hosts.items()},
        "etcd": {**dict.fromkeys(stopped.split(), "keep"), **dict.fromkeys(join.split(), "join")},
        "etcd_leave": leave.split(),
        "etcd_lost": {},
    }
    return stage_refusal({"etcd_members": ["etcd1", *stopped.split()]}, hostvars, plan=plan, replaced=replaced)


def test_membership_changes_are_checked_in_their_order() -> None:
    assert etcd_refusal(3, join="etcd4 etcd5") == ""
    assert etcd_refusal(5, leave="etcd4 etcd5") == ""
    # The first removal is allowed. The second would leave a cluster that cannot tolerate a member failure.
    assert "etcd4: it cannot leave etcd" in etcd_refusal(4, leave="etcd3 etcd4")


def test_a_dead_member_blocks_a_join_unless_it_is_replaced() -> None:
    assert "remove the dead member first" in etcd_refusal(3, down="etcd3", join="etcd4")
    assert etcd_refusal(3, down="etcd3", join="etcd4", replaced="etcd3") == ""
    assert etcd_refusal(3, down="etcd3", join="etcd3", replaced="etcd3") == ""


def test_a_member_that_the_run_repairs_blocks_no_join() -> None:
    assert etcd_refusal(3, down="etcd3", join="etcd4", stopped="etcd3") == ""
    assert etcd_refusal(3, down="etcd3", join="etcd3 etcd4") == ""
