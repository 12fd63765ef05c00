# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that replace kubeadm's upgrade preflight."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import kubeadm_checks as subject
from tests.unit.upgrade_world import NEW, OLD, cluster_result

ROLES = Path(__file__).parents[5] / "roles"


def with_coredns(image: str) -> dict[str, Any]:
    cluster = cluster_result(OLD)
    cluster["addons"]["coredns"]["image"] = image
    return cluster


def test_kubeadm_runs_no_preflight_on_a_node_that_is_out_of_service() -> None:
    variables = yaml.safe_load((ROLES / "kube_control_plane/vars/main.yml").read_text())
    (plane,) = variables["__kube_control_plane_upgrade_documents"]
    (task,) = yaml.safe_load((ROLES / "kube_worker/tasks/upgrade.yml").read_text())
    (worker,) = task["quorum.kubeadm.kubeadm"]["config"]
    assert all("preflight" in part["skipPhases"] for part in (plane["apply"], plane["node"], worker["node"]))


@pytest.mark.parametrize(
    ("image", "problem"),
    [
        ("mirror:5000/coredns:v1.13.1", ""),
        ("mirror:5000/coredns:v1.14.2", ""),
        ("mirror:5000/coredns:v1.15.0", "is newer"),
        ("mirror:5000/coredns:latest", "has no version tag"),
        (f"mirror:5000/coredns@sha256:{'0' * 64}", "has no version tag"),
    ],
)
def test_coredns_is_migrated_only_from_an_older_release(image: str, problem: str) -> None:
    findings = list(subject.check_coredns(with_coredns(image), NEW))
    assert len(findings) == bool(problem)
    for finding in findings:
        assert finding.found.endswith(problem)
        assert "coredns=mirror:5000/coredns:v1.14.2." in finding.next_step


def test_a_coredns_that_the_user_manages_is_left_alone() -> None:
    cluster = {**with_coredns("coredns:latest"), "cluster_configuration": {"dns": {"disabled": True}}}
    assert subject.outdated_addons(cluster, NEW) == ("kube-proxy",)
    assert list(subject.check_coredns(cluster, NEW)) == []


@pytest.mark.parametrize(
    ("role", "kubelet", "ready", "refused"),
    [
        ("worker", "1.33.0", True, False),
        ("worker", "1.32.0", False, False),
        ("worker", "1.32.0", True, True),
        ("control_plane", OLD, True, True),
        ("control_plane", NEW, False, True),
        ("control_plane", NEW, True, False),
    ],
)
def test_nodes_outside_the_inventory(role: str, kubelet: str, ready: bool, refused: bool) -> None:
    cluster = {"nodes": [{"name": "x", "role": role, "kubelet_version": kubelet, "ready": ready}]}
    assert [one.host for one in subject.check_other_nodes(cluster, ["cp1"], NEW)] == (["x"] if refused else [])
    assert list(subject.check_other_nodes(cluster, ["x"], NEW)) == []


@pytest.mark.parametrize(("ready", "proxy", "warns"), [(False, OLD, True), (True, OLD, False), (False, NEW, False)])
def test_a_node_outside_the_inventory_that_can_stall_kube_proxy(ready: bool, proxy: str, warns: bool) -> None:
    cluster = {
        "nodes": [{"name": "x", "role": "worker", "kubelet_version": OLD, "ready": ready}],
        "addons": {"kube-proxy": {"image": f"registry.k8s.io/kube-proxy:v{proxy}"}},
    }
    findings = subject.check_other_nodes(cluster, ["cp1"], NEW)
    assert [(finding.host, finding.level) for finding in findings] == ([("x", "warning")] if warns else [])


def test_the_dry_run_has_the_new_images() -> None:
    objects = subject.updated_objects(cluster_result(OLD), NEW, ["kube-proxy"], stores_configuration=True)
    assert [one["metadata"]["name"] for one in objects] == ["kubeadm-config", "kubelet-config", "kube-proxy"]
    (container,) = objects[-1]["spec"]["template"]["spec"]["containers"]
    assert container == {"name": "kube-proxy", "image": f"registry.k8s.io/kube-proxy:v{NEW}"}
