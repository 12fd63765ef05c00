# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which host calls the API, reads etcd, or takes a backup."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    PREFLIGHT_FACTS,
    SITE_PLAN,
    VERIFY_FACTS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.common.api_host import choose_api_host
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health.verify_plan import etcd_host, running_version
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.recovery.backup_plan import backup_hosts

MEMBER = {"node": {"kubernetes": {"admin_conf": True, "kubelet_version": "1.36.3"}}}
FRESH = {"node": {"kubernetes": {"admin_conf": False}}}
DOWN = {"unreachable": True}
STACKED = {"control_planes": ["cp1", "cp2"], "etcd_hosts": ["cp1", "cp2"], "external_etcd": False}
EXTERNAL = {"control_planes": ["cp1", "cp2"], "etcd_hosts": ["etcd1", "etcd2"], "external_etcd": True}


@pytest.mark.parametrize(
    ("results", "chosen"),
    [([MEMBER, MEMBER], "cp1"), ([FRESH, MEMBER], "cp2"), ([DOWN, FRESH], "cp2"), ([DOWN, DOWN], "localhost")],
)
def test_a_member_that_responds_calls_the_api(results: list[dict[str, Any]], chosen: str) -> None:
    assert choose_api_host(dict(zip(("cp1", "cp2"), results))) == chosen


def test_the_latest_facts_decide_which_member_reads_etcd() -> None:
    hostvars = {"cp1": {PREFLIGHT_FACTS: MEMBER, VERIFY_FACTS: DOWN}, "cp2": {PREFLIGHT_FACTS: MEMBER}}
    assert etcd_host(["cp1", "cp2"], {"hostvars": hostvars, "ansible_play_hosts_all": ["cp1", "cp2"]}) == "cp2"
    assert etcd_host(["cp1"], {"hostvars": hostvars, "ansible_play_hosts_all": ["cp1"]}) == ""
    assert running_version(["cp1", "cp2"], hostvars) == "1.36.3"


def test_during_an_upgrade_the_running_version_is_the_newest() -> None:
    versions = {"cp1": "1.36.9", "cp2": "1.36.10", "cp3": None}
    hostvars = {
        name: {VERIFY_FACTS: {"node": {"kubernetes": {"kubelet_version": versions[name]}}}} for name in versions
    }
    assert running_version(list(versions), hostvars) == "1.36.10"
    assert running_version(["cp3"], hostvars) == ""


def test_a_limited_run_reads_etcd_where_the_nodes_have_joined() -> None:
    variables = {"hostvars": {"cp1": {}, "cp2": {}}, "ansible_play_hosts_all": ["w3"]}
    assert etcd_host(["cp1", "cp2"], variables) == "cp1"
    assert etcd_host(["cp1", "cp2"], {**variables, SITE_PLAN: {"plan": {"seed": "cp2"}}}) == "cp2"


def test_a_follower_that_responds_takes_the_backup() -> None:
    assert backup_hosts(STACKED, ["cp1", "cp2"], ["cp2"]) == ["cp2"]
    assert backup_hosts(STACKED, ["cp1"], ["cp2"]) == ["cp1"]
    assert backup_hosts(EXTERNAL, ["cp1", "cp2", "etcd1", "etcd2"], []) == ["etcd1", "cp1", "cp2"]


def test_a_backup_without_a_member_is_refused() -> None:
    with pytest.raises(RefusedError, match="none of etcd1, etcd2 responds"):
        backup_hosts(EXTERNAL, ["cp1"], [])
