# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Group names that other tools use, and misspelled group names."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import (
    check_group_names,
    meant_group,
    no_hosts_error,
)


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("control_plane", "kube_control_plane"),
        ("kube-master", "kube_control_plane"),
        ("masters", "kube_control_plane"),
        ("kube_control_plan", "kube_control_plane"),
        ("kube_nodes", "kube_node"),
        ("workers", "kube_node"),
        ("k8s_workers", "kube_node"),
        ("loadbalancers", "kube_lb"),
        ("etcds", "etcd"),
        ("k8s_cluster", ""),
        ("calico_rr", ""),
        ("bastion", ""),
        ("monitoring", ""),
        ("gpu", ""),
    ],
)
def test_what_a_name_stands_for(name: str, meant: str) -> None:
    assert meant_group(name) == meant


def test_a_group_is_misnamed_if_nobody_else_has_its_hosts() -> None:
    groups = {"all": ["cp1", "w1", "x1"], "kube_control_plane": ["cp1"], "masters": ["cp1"], "workers": ["w1"]}
    (finding,) = check_group_names(groups)
    assert (finding.level, finding.found) == (
        "fatal",
        "workers: did you mean kube_node? It has w1.",
    )


def test_control_planes_are_looked_for_in_any_group() -> None:
    groups = {"kube-master": ["cp1"], "etcd": ["cp1"], "kube_node": ["w1"], "workers": ["w1"]}
    assert [finding.found for finding in check_group_names(groups)] == [
        "kube-master: did you mean kube_control_plane? It has cp1."
    ]


def test_a_similar_group_of_other_machines_stops_nothing() -> None:
    groups = {"kube_control_plane": ["cp1"], "kube_node": ["w1"], "workers": ["celery1"]}
    assert [finding.level for finding in check_group_names(groups)] == ["warning"]


INVENTORY = {"all": ["cp1", "w1", "x1"], "kube_control_plane": ["cp1"], "kube_node": ["w1"], "other": ["x1"]}


@pytest.mark.parametrize(
    ("names", "groups", "given", "found", "next_step"),
    [
        (["kube_node"], {"all": []}, {}, "no inventory", "-i INVENTORY"),
        (["kube_node"], {}, {"unreadable": "hosts is in UTF-16-LE"}, "UTF-16", "as UTF-8"),
        (["kube_node"], INVENTORY, {"limit": "x1"}, "--limit x1 excludes all hosts of kube_node", "w1"),
        (["cp1", "w1"], INVENTORY, {"limit": "x1"}, "--limit x1 excludes all hosts of cp1, w1", "cp1, w1"),
        (["localhost"], INVENTORY, {"limit": "cp1"}, "--limit cp1 excludes the Ansible host", "without --limit"),
        (["kube_lb"], INVENTORY, {}, "No host is in kube_lb", "kube_lb"),
        (["kube_lb"], {"all": ["a"], "balancers": [], "lbs": ["a"]}, {}, "lbs: did you mean kube_lb?", "Rename"),
        (["cp9"], INVENTORY, {}, "cp9 is not in the inventory", "Correct the name"),
        ([], INVENTORY, {"reason": "no machine has only etcd"}, "no machine has only etcd", ""),
    ],
)
def test_why_there_is_no_host(
    names: list[str], groups: dict[str, list[str]], given: dict[str, str], found: str, next_step: str
) -> None:
    error = no_hosts_error(names, groups, **given)
    assert found in error.found
    assert next_step in error.next_step
