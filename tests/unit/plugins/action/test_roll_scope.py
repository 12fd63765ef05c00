# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""roll_scope: which hosts a rolling change touches."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import component
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.kubeadm_checks import pending_addons
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.legacy.roll_scope import roll_scope
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.upgrade.upgrade_record import final_facts
from tests.unit.upgrade_world import NEW, OLD

NODES = ["cp1", "cp2", "w1"]


def facts(containerd: str) -> dict[str, Any]:
    return {"__kube_preflight_node": {"node": {"kubernetes": {"containerd_version": containerd}}}}


def scope(operation: str, **more: Any) -> dict[str, Any]:
    hostvars = {
        "cp1": {"__kube_preflight_node": {"unreachable": True}},
        "cp2": facts(component(NEW, "containerd")),
        "w1": facts("2.0.0"),
    }
    options = {
        "cluster": {"nodes": NODES, "etcd_hosts": ["cp1", "cp2"]},
        "operation": operation,
        "version": NEW,
        "nodes": [{"name": "w1"}, {"name": "stranger"}],
        "restart_nodes": None,
        "restart_pods": "",
        "containerd": "",
    }
    return roll_scope(options | more, hostvars)


def test_an_upgrade_queries_a_member_that_responds_and_checks_only_inventory_nodes() -> None:
    found = scope("upgrade", restart_nodes="w1")
    assert (found["etcd_host"], found["nodes"], found["restart"], found["settings_only"]) == ("cp2", ["w1"], [], False)


@pytest.mark.parametrize(
    ("named", "expected"),
    [(None, NODES), ("w1, cp2", ["w1", "cp2"]), ("[w1, cp2]", ["w1", "cp2"]), ("", [""]), ("[]", [""])],
)
def test_a_restart_covers_the_named_nodes(named: str | None, expected: list[str]) -> None:
    found = scope("restart", restart_nodes=named, restart_pods="etcd,")
    assert (found["restart"], found["restart_pods"], found["runs_kubeadm"]) == (expected, ["etcd"], True)


def test_a_containerd_upgrade_covers_only_outdated_nodes() -> None:
    found = scope("containerd")
    assert (found["restart"], found["settings_only"], found["runs_kubeadm"]) == (["w1"], True, False)


@pytest.mark.parametrize(
    ("version", "complete", "pending"), [(NEW, True, []), (NEW, False, ["kube-proxy"]), (OLD, True, ["kube-proxy"])]
)
def test_an_addon_is_pending_until_the_new_image_is_rolled_out(
    version: str, complete: bool, pending: list[str]
) -> None:
    addons = {"coredns": None, "kube-proxy": {"image": f"mirror:5000/kube-proxy:v{version}", "complete": complete}}
    assert pending_addons({"addons": addons}, ["coredns", "kube-proxy"], NEW) == pending
    assert pending_addons({"addons": addons}, [], NEW) == []


def test_the_record_reads_the_final_facts_of_the_given_nodes() -> None:
    hostvars = {"w1": {"__kube_verify_node": {"node": {"kubernetes": {"kubelet_version": NEW}}}}, "w2": {}}
    assert final_facts(["w1"], hostvars) == {"w1": {"kubelet_version": NEW}}
