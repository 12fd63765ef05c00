# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter stage_refusal: each stage accepts what works, and names what it would refuse later."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.filter.stage_refusal import stage_refusal
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.run_options import RULES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import known_names
from tests.unit.preflight_world import World

ROCKY = {"__kube_preflight_node": {"node": {"os": {"family": "RedHat", "name": "Rocky Linux 9"}}}}
MONITOR = {"group_names": ["kube_monitor"]}


def refusal(stage: str, variables: dict[str, Any], **known: Any) -> str:
    return stage_refusal({stage: ["cp1"]}, {"cp1": variables}, **known)


@pytest.mark.parametrize(
    ("stage", "variables"),
    [
        ("options", {"upgrade_batch": "25%", "migrate_batch": [1, 5], "verify_timeout": "0.5", "restart_pods": ""}),
        ("options", {"restart_pods": "etcd,kube-apiserver", "restart_kubelet": True, "verify_probe_pods": "no"}),
        ("node_settings", {"etcd_backup_keep": "many"}),
        ("backups", {}),
        ("backups", {"etcd_backup_keep": "7", "etcd_backup_pki_paths": "/a,/b"}),
        ("backups", {"etcd_backup_destinations": [{"name": "nfs", "type": "directory", "path": "/mnt/nfs"}]}),
        ("renewal_timer", {"kube_certificates_renewal_timer": True}),
        ("monitoring", {**ROCKY, "kube_monitor_exporter": "false"}),
        ("monitoring", {**MONITOR, "kube_monitor_receivers": {"page": {"webhook_configs": [{"url": "http://a"}]}}}),
    ],
)
def test_accepted(stage: str, variables: dict[str, Any]) -> None:
    assert refusal(stage, variables) == ""


@pytest.mark.parametrize(
    ("stage", "variables", "says"),
    [
        ("options", {"upgrade_batch": "two"}, "upgrade_batch is 'two'. Next: Set it to a number of nodes"),
        ("options", {"restart_pods": "apiserver"}, "kube-apiserver"),
        ("options", {"upgrade_worker_stable_seconds": "5s"}, "without a unit"),
        ("options", {"restart_kubelet": "maybe"}, "true or false"),
        ("options", {"verify_output": "yaml"}, "table or json"),
        ("node_settings", {"kubelet_extra_args": {"a": "b"}}, "kubelet_extra_args is not valid"),
        ("backups", {"etcd_backup_recipient": "age1abc"}, "recipient"),
        ("backups", {"etcd_backup_destinations": [{"name": "far", "type": "ssh", "host": "a"}]}, "user, key"),
        ("monitoring", {**ROCKY, **MONITOR, "kube_monitor_exporter": False}, "set kube_monitor_server: false"),
    ],
)
def test_refused(stage: str, variables: dict[str, Any], says: str) -> None:
    assert says in refusal(stage, variables)


def test_every_rule_is_for_an_option_that_a_playbook_documents() -> None:
    assert set(RULES) <= known_names()


def test_outputs_must_be_writable(tmp_path: Path) -> None:
    assert refusal("options", {"drill_directory": f"{tmp_path}/a/b", "verify_output_file": f"{tmp_path}/a"}) == ""
    for path in (tmp_path, tmp_path / "missing" / "verify.json"):
        assert "cannot be written" in refusal("options", {"verify_output_file": str(path)})


def test_the_renewal_timer_needs_the_lease() -> None:
    assert "only through cp2" in refusal("renewal_timer", {"kube_certificates_renewal_timer": "yes"}, api_via="cp2")
    assert refusal("renewal_timer", {"kube_certificates_renewal_timer": "no"}, api_via="cp2") == ""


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
    # The first removal is allowed. The second one would leave a cluster in which no member may fail.
    assert "etcd4: it cannot leave etcd" in etcd_refusal(4, leave="etcd3 etcd4")


def test_a_dead_member_blocks_a_join_unless_it_is_replaced() -> None:
    assert "remove the dead member first" in etcd_refusal(3, down="etcd3", join="etcd4")
    assert etcd_refusal(3, down="etcd3", join="etcd4", replaced="etcd3") == ""
    assert etcd_refusal(3, down="etcd3", join="etcd3", replaced="etcd3") == ""


def test_a_member_that_the_run_repairs_blocks_no_join() -> None:
    assert etcd_refusal(3, down="etcd3", join="etcd4", stopped="etcd3") == ""
    assert etcd_refusal(3, down="etcd3", join="etcd3 etcd4") == ""
