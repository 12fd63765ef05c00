# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A newer pin of flannel or etcd changes no running cluster, and a bundle must have the images that are started."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import running_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.kept_versions import SiteVersions
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.versions import FLANNEL_IMAGE, release_for
from ansible_collections.quorum.kubeadm.plugins.module_utils.software.bundle_versions import check_images
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import KubernetesUpgrade, RollingRestart
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import UpgradeRequest, kept_etcd
from tests.unit import running_cluster
from tests.unit.plugins.module_utils.bundle_fixture import SOURCE, write_bundle
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import World, blank, existing, external
from tests.unit.upgrade_world import NEW, NEW_ETCD, inspection

PINS = release_for("1.36.3")
OLDER = {"flannel": "0.28.4", "etcd": "3.6.5"}


def older_cluster(flannel: str = FLANNEL_IMAGE + OLDER["flannel"]) -> World:
    """Only cp2 has read the stored settings."""
    api, world = running_cluster.stored_config_maps(), existing()
    api.objects[running_host.FLANNEL] = {"spec": {"template": {"spec": {"containers": [{"image": flannel}]}}}}
    stored = running_host.read_stored(api)
    stored["cluster"]["etcd"]["local"]["imageTag"] = "3.6.5-0"
    for name, found in (("cp1", None), ("cp2", stored)):
        world.nodes[name] |= {"running": {"stored": found}, "desired": running_cluster.desired()}
    return world


def test_a_running_cluster_keeps_its_versions() -> None:
    assert older_cluster().ask().versions == SiteVersions(kept=OLDER, images=OLDER)


def test_chosen_versions_do_not_change_the_images_of_a_joining_node() -> None:
    world = older_cluster()
    world.cluster |= {"kube_flannel_version": "0.28.9", "kube_etcd_version": "3.6.18"}
    assert world.ask().versions == SiteVersions(kept={"flannel": "0.28.4"}, images=OLDER)


def test_custom_images_are_left_to_the_user() -> None:
    world = older_cluster("registry.example.com/flannel:v0.28.4")
    world.cluster["kube_control_plane_etcd_image_tag"] = "3.6.5-0"
    assert world.ask().versions.images == {}


def test_a_new_cluster_gets_the_pins() -> None:
    assert blank().ask().versions == SiteVersions(images={"flannel": PINS.flannel, "etcd": PINS.etcd}, is_new=True)


def test_an_external_etcd_keeps_its_version_and_needs_no_image() -> None:
    world = external()
    for node in world.nodes.values():
        for member in (node.get("etcd") or {}).get("etcd", {}).get("members", ()):
            member["version"] = "3.6.5"
    assert world.ask().versions == SiteVersions(kept={"etcd": "3.6.5"})


@pytest.mark.parametrize(
    ("operation", "stored", "is_pinned", "kept"),
    [
        (RollingRestart, NEW_ETCD, True, NEW_ETCD),
        (RollingRestart, NEW_ETCD, False, ""),
        (RollingRestart, "3.6.1", True, ""),
        (KubernetesUpgrade, NEW_ETCD, True, ""),
    ],
    ids=["restart", "chosen", "outdated configuration", "upgrade"],
)
def test_only_an_upgrade_installs_a_newer_pin_of_etcd(operation: Any, stored: str, is_pinned: bool, kept: str) -> None:
    given = inspection(NEW)
    given.api["cluster"]["cluster_configuration"] = {"etcd": {"local": {"imageTag": f"{stored}-0"}}}
    request = UpgradeRequest(operation(NEW), etcd_version="3.6.99", is_etcd_pinned=is_pinned)
    assert kept_etcd(given.snapshot(), request) == kept


def check_old_bundle(folder: Path, images: dict[str, str], role: str = "control_plane", *, run: bool = False) -> None:
    """The bundle has the OLDER images, and does not list flannel among its versions."""
    host = FakeHost(folder)
    text = json.dumps(write_bundle(host)).replace("flannel:v1", "flannel:v0.28.4").replace("3.6.16", "3.6.5")
    host.write(f"{SOURCE}/manifest.json", text)
    check_images(host, {"source": SOURCE, "roles": [role], "images": images, "images_run": run})


def test_an_old_bundle_serves_its_cluster(tmp_path: Path) -> None:
    check_old_bundle(tmp_path, OLDER, run=True)
    check_old_bundle(tmp_path, {"flannel": "", "etcd": "3.6.14"}, "worker", run=True)


@pytest.mark.parametrize("run", [False, True])
def test_variables_are_advised_only_if_they_select_the_images(tmp_path: Path, run: bool) -> None:
    with pytest.raises(InputError, match=r"does not have flannel 0\.28\.11, etcd 3\.6\.14") as refusal:
        check_old_bundle(tmp_path, {"flannel": "0.28.11", "etcd": "3.6.14"}, run=run)
    step = refusal.value.next_step
    assert step.startswith("Create a bundle with -e kube_flannel_version=0.28.11 -e kube_etcd_version=3.6.14")
    assert step.endswith("Set kube_flannel_version to 0.28.4. Set kube_etcd_version to 3.6.5") is not run
