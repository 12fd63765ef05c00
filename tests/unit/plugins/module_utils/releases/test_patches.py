# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Versions that the user chooses, and what `status`, preflight and upgrade_containerd make of them."""

from __future__ import annotations

from datetime import date, timedelta
from typing import Any
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.version import parse_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest_run import ManifestRun
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.upgrade import (
    NetworkUpgrade,
    plan_flannel_version,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases import advisories, version_skew, versions
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import (
    VARIABLES,
    chosen_release,
    supported_series,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.download_list import files_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.updates import find_update
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.updates import find_updates, updates_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import ContainerdUpgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection
from tests.unit.preflight_world import blank, existing, external
from tests.unit.upgrade_world import planned

TODAY = date(2027, 1, 3)


@pytest.mark.parametrize("text", ["1.5.4", "v1.5.4", " 1.5.4\n"])
def test_a_chosen_version_is_downloaded_with_upstreams_checksum_file(text: str) -> None:
    (row,) = (
        row for row in files_of("1.37.3", "arm64", ["worker"], chosen={"runc": text}) if row["component"] == "runc"
    )
    base = "https://github.com/opencontainers/runc/releases/download/v1.5.4/"
    assert (row["urls"], row["sums_urls"]) == ([base + "runc.arm64"], [base + "runc.sha256sum"])


@pytest.mark.parametrize("chosen", [{"runc": 1.5}, {"runc": "2.0.0"}, {"etcd": "3.5.23"}, {"etcd": "3.4.40"}])
def test_an_unusable_version_is_refused_with_its_variable(chosen: dict[str, Any]) -> None:
    with pytest.raises(InputError) as refusal:
        chosen_release("1.37.3", chosen)
    assert refusal.value.where == VARIABLES[next(iter(chosen))]


@pytest.mark.parametrize("flaw", advisories.VULNERABILITIES, ids=lambda flaw: flaw.name)
def test_no_pinned_version_has_a_known_vulnerability(flaw: advisories.Vulnerability) -> None:
    pins = {getattr(release, flaw.component) for release in versions.RELEASES.values()}
    pins |= set(versions.CONTAINERD_STEPS.values()) if flaw.component == "containerd" else set()
    assert [pin for pin in pins if flaw.affects(parse_version(pin))] == []


@pytest.mark.parametrize("component", VARIABLES)
def test_the_advisories_know_every_pin_and_every_advised_patch_is_free_of_known_flaws(component: str) -> None:
    for release in versions.RELEASES.values():
        pinned = parse_version(getattr(release, component))
        assert (advisories.newest_patch(component, pinned.series) or parse_version("0.0.0")) >= pinned
    flaws = [flaw for flaw in advisories.VULNERABILITIES if flaw.component == component]
    for series in supported_series(component):
        newest = advisories.newest_patch(component, series)
        assert newest
        assert not any(flaw.affects(newest) for flaw in flaws)


@pytest.mark.parametrize(
    ("component", "version", "reason", "target", "is_urgent"),
    [
        ("runc", "1.5.2", "is behind 1.5.4", "1.5.4", False),
        ("runc", "1.4.2", "is behind 1.4.5", "1.5.4", False),
        ("runc", "1.1.12", "a container can escape), and reached its end of life", "1.5.4", True),
        ("etcd", "3.6.5", "has CVE-2026-73500", "3.6.18", True),
        ("etcd", "3.6.14", "is behind 3.6.18", "3.6.18", False),
        ("containerd", "1.7.36", "reached its end of life on 2026-09-30", "2.3.9", True),
        ("containerd", "2.3.1", "has CVE-2026-53488", "2.3.9", True),
        ("Kubernetes", "1.34.13", "reached its end of life on 2026-10-27", "1.35.12", True),
        ("Kubernetes", "1.35.12", "reaches its end of life on 2027-02-28", "1.36.8", False),
        ("Kubernetes", "1.37.2", "is behind 1.37.3", "1.37.3", False),
    ],
)
def test_what_is_behind(component: str, version: str, reason: str, target: str, is_urgent: bool) -> None:
    update = find_update(component, parse_version(version), TODAY)
    assert update
    assert reason in update.found
    assert (str(update.target), update.is_urgent) == (target, is_urgent)


@pytest.mark.parametrize(
    ("component", "version"), [("runc", "1.5.9"), ("runc", "1.9.0"), ("Kubernetes", "1.37.3"), ("Kubernetes", "1.38.0")]
)
def test_a_version_at_or_beyond_the_table_is_not_behind(component: str, version: str) -> None:
    assert find_update(component, parse_version(version), TODAY) is None


def node(**found: str) -> dict[str, Any]:
    current = {"kubelet_version": "1.37.3", "containerd_version": "2.4.3", "runc_version": "1.5.4"}
    return {"kubernetes": {"kubelet_conf": {"server": "https://127.0.0.1:7445"}, **current, **found}}


def status(nodes: dict[str, Any], etcd: str = "3.7.5", today: date = TODAY, **options: Any) -> str:
    members = {"members": [{"name": "cp1", "version": etcd}]}
    updates = find_updates(nodes, members, today, **{"external_etcd": False, "has_etcd_tag": False, **options})
    return " ".join(" ".join(updates_text(updates)).split())


def test_status_names_the_hosts_and_the_command() -> None:
    others = {"lb1": {"kubernetes": {"runc_version": "1.1.0"}}, "w3": None}
    assert status({"w1": node(runc_version="1.5.2"), "w2": node(runc_version="1.5.5"), **others}).endswith(
        ": runc 1.5.2 is behind 1.5.4 (w1) -> Set kube_runc_version to 1.5.5, then run "
        "ansible-playbook quorum.kubeadm.upgrade_containerd -i INVENTORY"
    )


def test_status_names_the_playbook_of_the_etcd_topology() -> None:
    assert "URGENT: etcd 3.7.0 has CVE" in status({"cp1": node()}, "3.7.0")
    assert "upgrade_etcd -i INVENTORY -e kube_version=1.37.3" in status({"cp1": node()}, "3.7.3", external_etcd=True)
    assert "Remove kube_control_plane_etcd_image_tag" in status({"cp1": node()}, "3.7.3", has_etcd_tag=True)


def test_status_names_upgrade_cni_for_flannel() -> None:
    assert status({"w1": node()}, flannel="0.28.4").endswith("quorum.kubeadm.upgrade_cni -i INVENTORY")


def test_status_says_how_old_its_table_is() -> None:
    assert status({"w1": node()}, today=advisories.TABLE_DATE).endswith("(0 days old): none")
    old = status({"w1": node()}, today=advisories.TABLE_DATE + timedelta(days=1000))
    assert "(1000 days old)" in old
    assert "Kubernetes 1.37.3 reached its end of life" in old
    assert old.endswith("Update the collection.")


def runtime_plan(containerd: str, runc: str | None, **options: Any) -> OperationPlan:
    facts = {"node": {"kubernetes": {"containerd_version": containerd, "runc_version": runc}}}
    cluster = {"nodes": [{"name": "w1", "kubelet_version": "1.37.3", "ready": True}]}
    given = Inspection({"w1": ["worker"]}, {"w1": facts}, {"cluster": cluster})
    return planned(given, ContainerdUpgrade("1.37.3", {"containerd": "2.4.3", "runc": "1.5.4"}, **options))


@pytest.mark.parametrize(
    ("containerd", "runc", "typed", "installed"),
    [
        ("2.4.3", "1.5.4", (), None),
        ("2.4.3", "1.5.2", (), ["containerd", "runc"]),
        ("2.4.3", None, (), None),
        ("2.4.4", "1.5.5", (), None),
        ("2.4.4", "1.5.2", (), ["runc"]),
        ("2.4.2", "1.6.1", (), ["containerd"]),
        ("2.4.4", "1.5.5", ("runc",), ["runc"]),
        ("2.4.4", "1.5.4", ("containerd",), ["containerd", "runc"]),
        ("2.5.0", "1.5.4", ("containerd",), None),
    ],
)
def test_upgrade_containerd_goes_back_only_to_a_typed_version(
    containerd: str, runc: str | None, typed: tuple[str, ...], installed: list[str] | None
) -> None:
    plan = runtime_plan(containerd, runc, typed=typed)
    assert (list(plan.inputs["w1"]["versions"]) if plan.values["todo"] else None) == installed


def test_the_plan_says_what_it_keeps_and_what_it_rolls_back() -> None:
    findings = runtime_plan("2.4.4", "1.5.5", typed=("runc",)).findings
    assert [finding.found for finding in findings if finding.check in ("containerd", "runc")] == [
        "containerd stays at 2.4.4, which is newer than 2.4.3",
        "runc is rolled back from 1.5.5 to 1.5.4",
    ]


def test_a_new_cluster_is_warned_of_an_end_of_life_and_a_vulnerability() -> None:
    world = blank()
    world.cluster |= {"kube_version": "1.34.13", "kube_etcd_version": "3.6.5"}
    steps = {finding.next_step for finding in world.findings("version")}
    assert steps == {f"Set kube_version to {versions.DEFAULT_VERSION}", "Set kube_etcd_version to 3.6.18"}


def test_preflight_refuses_an_invalid_version_and_one_that_the_tag_would_override() -> None:
    world = blank()
    world.cluster["kube_runc_version"] = "latest"
    assert "kube_runc_version is latest" in world.only_finding("input").found
    world = blank()
    world.cluster |= {"kube_etcd_version": "3.6.18", "kube_control_plane_etcd_image_tag": "3.6.16-0"}
    assert world.only_finding("input").next_step == "Remove kube_control_plane_etcd_image_tag from the inventory"


def test_a_new_node_that_would_miss_a_patch_is_named() -> None:
    world = blank().running("cp1", "cp2", "cp3", "w1")
    world.kubernetes("w1")["runc_version"] = "1.5.9"
    finding = world.only_finding("version", "warning")
    assert (finding.host, finding.next_step) == ("w2", "Set kube_runc_version to 1.5.9")
    world.cluster["kube_runc_version"] = "1.5.9"
    assert world.findings("version") == []
    world.kubernetes("w1")["runc_version"] = "1.5.2"
    assert "this run leaves runc at 1.5.2" in world.only_finding("version", "warning").found


def test_a_new_control_plane_that_would_miss_a_patch_of_etcd_is_named() -> None:
    world = blank().running("cp1", "cp2")
    world.kubernetes("cp1")["manifests"]["etcd"] = "registry.k8s.io/etcd:3.6.99-0"
    finding = world.only_finding("version", "warning")
    assert (finding.host, finding.next_step) == ("cp3", "Set kube_etcd_version to 3.6.99")


def test_site_leaves_a_newer_external_etcd_to_upgrade_etcd() -> None:
    world = external()
    assert world.findings("etcd-version") == []
    world.cluster["kube_etcd_version"] = "3.6.99"
    findings = world.findings("etcd-version")
    assert [finding.level for finding in findings] == ["fatal"] * 3
    assert "upgrade_etcd" in findings[0].next_step


@pytest.mark.parametrize(
    ("system", "kernel", "containerd", "is_warned"),
    [
        ({"id": "ubuntu", "version": "26.04"}, "7.0.0-14-generic", "2.4.2", True),
        ({"id": "ubuntu", "version": "24.04"}, "6.17.0-9-generic", "2.2.10", True),
        ({"id": "ubuntu", "version": "26.04"}, "7.0.0-14-generic", "2.4.3", False),
        ({"id": "ubuntu", "version": "24.04"}, "6.8.0-50-generic", "2.4.2", False),
        ({"id": "debian", "version": "13"}, "7.0.0", "2.4.2", False),
    ],
)
def test_ubuntus_newer_kernels_need_a_newer_apparmor_profile(
    system: dict[str, str], kernel: str, containerd: str, is_warned: bool
) -> None:
    for world in (blank(), existing()):
        world.cluster["kube_containerd_version"] = containerd
        world.kubernetes("w1")["containerd_version"] = containerd
        world.nodes["w1"]["os"] |= {**system, "kernel": kernel}
        assert [finding.host for finding in world.findings("apparmor")] == ["w1"] * is_warned


def test_the_advice_for_versions_beyond_the_table_names_no_pre_release() -> None:
    newest = versions.supported()[-1]
    assert "rc" not in versions.suggested_version(newest)
    with pytest.raises(InputError, match="Update the collection"):
        versions.release_for("1.99.0")
    is_preview = parse_version(versions.RELEASES[newest].newest_patch).is_preview
    assert bool(version_skew.preview(parse_version(f"{newest}.0"))) is is_preview


def test_upgrade_cni_goes_back_only_to_a_typed_version() -> None:
    running = NetworkUpgrade("flannel", "0.28.9")
    assert "replaced with 0.28.11" in plan_flannel_version(running, "0.28.11", is_chosen=True, is_typed=False).text()
    assert "replaced with 0.28.4" in plan_flannel_version(running, "0.28.4", is_chosen=True, is_typed=True).text()
    with pytest.raises(RefusedError, match=r"kube_flannel_version to 0\.28\.9"):
        plan_flannel_version(running, "0.28.4", is_chosen=False, is_typed=False)
    with pytest.raises(InputError, match="kube_cni_flannel_image"):
        plan_flannel_version(running, "", is_chosen=True, is_typed=False)


@pytest.mark.parametrize(
    ("running", "keep_tags", "applied"),
    [
        ("mirror:5000/flannel:v2", True, "mirror:5000/flannel:v2"),
        ("mirror:5000/flannel:v2", False, "mirror:5000/flannel:v1"),
        ("mirror:5001/flannel:v2", True, "mirror:5000/flannel:v1"),
    ],
)
def test_a_manifest_can_keep_the_running_tag(running: str, keep_tags: bool, applied: str) -> None:
    def daemon_set(image: str) -> dict[str, Any]:
        spec = {"template": {"spec": {"containers": [{"name": "agent", "image": image}]}}}
        return {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "flannel"}, "spec": spec}

    api = MagicMock(**{"find.return_value": daemon_set(running), "apply.side_effect": lambda obj: obj})
    result = ManifestRun(api, [daemon_set("mirror:5000/flannel:v1")], 0, keep_tags=keep_tags).apply_all()
    api.apply.assert_called_once_with(daemon_set(applied))
    assert ("warnings" in result, result["changed"]) == (applied == running, applied != running)
