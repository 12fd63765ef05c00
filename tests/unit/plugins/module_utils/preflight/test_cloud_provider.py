# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that wait for a cloud controller manager: preflight, the order of add-ons, and verify."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import UNINITIALIZED, read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.kubelet import check_cloud_provider
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import cloud
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_manifests import ProbeSpec
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.probe_pods import ProbePods
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import catalog
from tests.unit.plugins.module_utils.verify.test_verify_cluster import NODES, api_with, checks, settle
from tests.unit.preflight_world import World

TAINTED = [{**node, "spec": {"taints": [{"key": UNINITIALIZED, "effect": "NoSchedule"}]}} for node in NODES]


def test_verify_names_the_taint_and_starts_no_probe() -> None:
    api = api_with(TAINTED)
    outcome, time = settle(checks(api, ProbePods(lambda: api, ProbeSpec("probe", "image")))[0].run_checks)
    (row,) = [row for row in outcome.rows if row.status != "ok"]
    assert (row.check, row.subject, row.status) == ("cloud provider", "cp1, cp2, w1", "warn")
    assert UNINITIALIZED in row.found
    assert "were not tested" in row.found
    assert sum(time.slept) == pytest.approx(20, abs=1)


def test_verify_waits_for_a_controller_that_has_just_started() -> None:
    outcome, _time = settle(lambda elapsed: checks(api_with(TAINTED if elapsed < 5 else NODES))[0].run_checks(elapsed))
    assert {row.status for row in outcome.rows} == {"ok"}


def test_one_tainted_node_does_not_keep_dns_from_being_tested() -> None:
    nodes, pods = [read_node(NODES[0]), read_node(TAINTED[2])], [{"spec": {"nodeName": "cp1"}}]
    assert not cloud.blocks_dns(nodes, pods)
    assert [row.subject for row in cloud.check_cloud_provider(nodes, pods)] == ["w1"]


@pytest.mark.parametrize(
    "variables", [{"kubelet_cloud_provider": "external"}, {"kubelet_extra_args": "--cloud-provider=external"}]
)
def test_preflight_warns_unless_an_add_on_provides_the_controller(variables: dict[str, Any]) -> None:
    world = World()
    world.hosts["w1"] |= variables
    finding = world.only_finding("cloud-provider", "warning")
    assert finding.found.startswith("w1 will stay tainted")
    assert not list(check_cloud_provider({"w1": variables}, {"addons": [{"provides": ["cloud-provider"]}]}))


def test_the_controller_and_what_it_requires_are_installed_first() -> None:
    entries = [
        {"name": "shop", "objects": []},
        {"name": "credentials", "objects": []},
        {"name": "ccm", "objects": [], "provides": ["cloud-provider"], "requires": ["credentials"]},
    ]
    assert [release.name for release, _request in catalog.chosen(entries)] == ["credentials", "ccm", "shop"]
