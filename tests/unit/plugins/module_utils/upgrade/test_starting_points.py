# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that take a cluster of Kubernetes 1.32 or 1.33, with etcd 3.5 and containerd 1.7, to a current release."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_fields import field_problems
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import version_skew as skew
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import versions
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import containerd, order, removed_features
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import (
    ContainerdUpgrade,
    KubernetesUpgrade,
    NodeOperation,
    RollingRestart,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.order import UpgradeTarget
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import UpgradeRequest, plan_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection
from tests.unit.upgrade_world import PLANES, UpgradeCase, etcd, findings_of, plane, planned

UPGRADE_CONTAINERD = "ansible-playbook quorum.kubeadm.upgrade_containerd -i INVENTORY"


def test_each_release_can_be_upgraded_to_the_next_with_its_own_components() -> None:
    for old, new in pairwise(versions.RELEASES[series] for series in versions.supported()):
        assert skew.etcd_upgrade(parse_version(old.etcd), parse_version(new.etcd)).allowed
        assert skew.containerd_upgrade(parse_version(old.containerd), parse_version(new.containerd)).allowed
        assert skew.containerd_with_kubernetes(parse_version(old.containerd), parse_version(new.newest_patch)).allowed


@pytest.mark.parametrize(
    ("kube", "step"),
    [
        (
            "1.33.4",
            "Install etcd 3.5.33 first: ansible-playbook quorum.kubeadm.upgrade -i INVENTORY -e kube_version=1.33.4, "
            "then run the same playbook again",
        ),
        ("1.34.1", "Set kube_control_plane_etcd_image_tag: 3.5.32 -> 3.6.14, one upgrade each"),
    ],
)
def test_kubeadms_etcd_needs_a_patch_before_the_next_minor_version(kube: str, step: str) -> None:
    nodes = tuple(plane(name, kube, "3.5.21") for name in PLANES)
    members = etcd(PLANES, leader="cp1", version="3.5.21")
    found = findings_of(UpgradeCase(nodes, UpgradeTarget.of("1.34.4", False), members))
    assert {(one.check, one.next_step) for one in found} == {("etcd-version", step)}


@pytest.mark.parametrize(
    ("stored", "works", "fails", "words"),
    [
        ({"etcd": {"local": {"extraArgs": {"enable-v2": "true"}}}}, "1.33.13", "1.34.4", "--enable-v2"),
        ({"apiServer": {"extraArgs": {"cloud-provider": "external"}}}, "1.32.13", "1.33.13", "--cloud-provider"),
        ({"featureGates": {"EtcdLearnerMode": True}}, "1.32.13", "1.33.13", "EtcdLearnerMode"),
    ],
)
def test_a_removed_setting_stops_only_the_upgrade_that_removes_it(
    stored: dict[str, Any], works: str, fails: str, words: str
) -> None:
    assert removed_features.find_in_configuration(stored, parse_version(works)) == []
    (found,) = removed_features.find_in_configuration(stored, parse_version(fails))
    assert found.level == FATAL
    assert words in found.found


@pytest.mark.parametrize("series", versions.supported()[1:6])
def test_an_api_that_is_no_longer_served_may_stay_in_the_runtime_config(series: str) -> None:
    stored = {"apiServer": {"extraArgs": {"runtime-config": "authentication.k8s.io/v1beta1=true"}}}
    assert [one.level for one in removed_features.find_in_configuration(stored, parse_version(f"{series}.0"))] == [
        WARNING
    ]


def test_a_kubelet_field_of_a_later_release_is_reported() -> None:
    config = {"mergeDefaultEvictionSettings": True}
    assert [problem.level for problem in field_problems("config", config, (1, 32))] == ["warning"]
    assert list(field_problems("config", config, (1, 33))) == []


@pytest.mark.parametrize(
    ("running", "target", "path"),
    [
        ("1.7.24", "2.3.7", ()),
        ("2.3.7", "2.4.2", ()),
        ("2.4.0", "2.4.2", ()),
        ("1.7.24", "2.4.2", ("2.3.7", "2.4.2")),
        ("1.7.24", "2.2.10", ("2.3.7",)),
        ("1.6.20", "2.3.7", ("1.7.x", "2.3.7")),
        ("2.0.5", "2.4.2", ("2.1.9", "2.2.10", "2.3.7", "2.4.2")),
    ],
)
def test_containerd_goes_to_the_next_minor_or_long_term_release(
    running: str, target: str, path: tuple[str, ...]
) -> None:
    verdict = skew.containerd_upgrade(parse_version(running), parse_version(target))
    assert (verdict.allowed, verdict.path) == (not path, path)


@pytest.mark.parametrize(("installed", "expected"), [("1.7.24", True), ("2.3.7", False), ("2.4.2", False)])
def test_a_newer_minor_version_of_containerd_is_kept(installed: str, expected: bool) -> None:
    assert containerd.needs_upgrade(parse_version(installed), parse_version("2.3.7")) is expected


@pytest.mark.parametrize(
    ("runtime", "expected"), [("containerd://1.7.24~ds1", True), ("containerd://2.3.7", False), ("", False)]
)
def test_a_node_whose_new_containerd_has_not_started_is_not_done(runtime: str, expected: bool) -> None:
    assert containerd.needs_upgrade(parse_version("2.3.7"), parse_version("2.3.7"), runtime) is expected


def findings(running: str, operation: NodeOperation, installed: str | None, *lost: str) -> list[Finding]:
    """The containerd findings of the plan for one worker."""
    node = {"kubernetes": {"containerd_version": installed}, "upgrade": {"containerd_lost_settings": list(lost)}}
    cluster = {"nodes": [{"name": "w1", "kubelet_version": running, "ready": True}]}
    given = Inspection({"w1": ["worker"]}, {"w1": {"node": node}}, {"cluster": cluster})
    return [finding for finding in planned(given, operation).findings if finding.check == containerd.CHECK]


def runtime_findings(kube: str, installed: str | None, *lost: str, **options: Any) -> list[Finding]:
    return findings(kube, ContainerdUpgrade(kube, nodes=("w1",), **options), installed, *lost)


def test_an_upgrade_needs_the_containerd_of_the_target() -> None:
    (found,) = findings("1.33.4", KubernetesUpgrade("1.34.4"), "1.7.24")
    assert found.found == "containerd 1.7.24 is too old for Kubernetes 1.34.4, which needs 1.7.28 or newer"
    assert (found.level, found.next_step) == (FATAL, f"Upgrade containerd first: {UPGRADE_CONTAINERD}")
    (found,) = findings("1.35.4", KubernetesUpgrade("1.36.3"), "1.7.28")
    assert found.next_step.endswith(f"-e kube_containerd_version=2.3.7, then {UPGRADE_CONTAINERD}")


def test_a_patch_release_and_a_restart_accept_any_containerd() -> None:
    assert findings("1.34.1", KubernetesUpgrade("1.34.4"), "1.7.24", "root") == []
    assert findings("1.34.4", RollingRestart("1.34.4", ("w1",)), "1.7.24") == []
    assert findings("1.33.4", KubernetesUpgrade("1.34.4"), "1.7.28") == []


@pytest.mark.parametrize("outdated", [True, False])
def test_upgrade_containerd_ignores_an_outdated_etcd(outdated: bool) -> None:
    images = {name: f"registry.k8s.io/{name}:v1.32.3" for name in order.SERVERS} | {
        "etcd": "registry.k8s.io/etcd:3.5.16-0"
    }
    node = order.NodeToUpgrade("cp1", order.CONTROL_PLANE, "1.32.3", images, "1.32.3", ready=True, restart=outdated)
    state = order.state_of(node, order.UpgradeTarget("1.32.3", "3.5.32", order.RUNTIME))
    assert state == (order.TODO if outdated else order.DONE)
    assert order.state_of(node, order.UpgradeTarget("1.32.3", "3.5.32")) == order.TODO
    operation = ContainerdUpgrade("1.32.3", nodes=["cp1"] * outdated)
    snapshot = UpgradeCase([node], order.UpgradeTarget("1.32.3", "3.5.32"), Cluster(())).snapshot()
    steps = plan_upgrade(snapshot, UpgradeRequest(operation, etcd_tag="3.5.32")).values["steps"]
    assert [step["does"] for step in steps][1:-1] == [order.RUNTIME] * outdated
    assert bool(steps) is outdated


def test_upgrade_containerd_skips_no_step() -> None:
    assert runtime_findings("1.33.4", "1.7.24") == []
    assert runtime_findings("1.34.4", "1.7.24", chosen={"containerd": "2.3.7"}) == []
    (found,) = runtime_findings("1.34.4", "1.7.24")
    assert (found.level, found.next_step) == (
        FATAL,
        f"Upgrade 2.3.7 -> 2.4.2: {UPGRADE_CONTAINERD} -e kube_containerd_version=2.3.7, then {UPGRADE_CONTAINERD}",
    )
    assert [one.level for one in runtime_findings("1.34.4", None)] == [WARNING]


def test_upgrade_containerd_names_the_settings_that_it_would_lose() -> None:
    lost = ("cri.registry.mirrors", "root", containerd.OOM_SETTING)
    found = runtime_findings("1.33.4", "1.7.24", *lost, restricts_oom_score=("w1",))
    assert [(one.level, one.found.rpartition("would lose ")[2]) for one in found] == [(FATAL, one) for one in lost[:2]]
    assert "containerd_registry_mirrors" in found[0].next_step
    assert "conf.d" in found[1].next_step


def test_the_chosen_containerd_is_downloaded() -> None:
    rows = files_of("1.34.4", "amd64", ("worker",), chosen={"containerd": "2.3.7"})
    (row,) = (row for row in rows if row["component"] == "containerd")
    assert (row["version"], row["urls"][0].rpartition("/")[2]) == ("2.3.7", "containerd-2.3.7-linux-amd64.tar.gz")


@pytest.mark.parametrize("chosen", ["1.7.28", "2.0.5", "9.0.0", "latest"])
def test_a_containerd_that_the_collection_cannot_configure_is_refused(chosen: str) -> None:
    with pytest.raises(InputError, match="kube_containerd_version"):
        files_of("1.34.4", "amd64", ("worker",), chosen={"containerd": chosen})
