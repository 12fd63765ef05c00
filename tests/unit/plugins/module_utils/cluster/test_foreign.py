"""Detecting hosts that another tool set up from the files on them, and the messages that the user sees."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import foreign as subject
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import parse_node_info
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_origin
from tests.unit import other_clusters as other
from tests.unit.other_clusters import (
    CONTROL_PLANE,
    NODE,
    OURS,
    PREPARED,
    RUNNING,
    STOPPED,
    THEIRS,
    UNIT,
    WAITING,
    marker,
)
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.preflight_world import PLANES, World, blank, existing

GROUPS = {"control_plane": ["cp1"], "worker": ["w1"], "etcd": ["etcd1"], "lb": ["lb1"]}


def found(folder: Path, files: dict[str, str], name: str = "cp1", **units: dict[str, str]) -> list[Finding]:
    node = parse_node_info(name, other.facts(folder, files, **units))
    return subject.find_foreign({name: node}, GROUPS).findings("site")


def test_an_interrupted_adoption_must_be_finished_first(tmp_path: Path) -> None:
    files = {**NODE, **PREPARED, "/var/lib/quorum-kubeadm/adopted/unfinished": ""}
    (finding,) = found(tmp_path, files, "w1", kubelet=RUNNING)
    assert "quorum.kubeadm.adopt -i INVENTORY. To roll back, add -e adopt_rollback=true" in finding.next_step


@pytest.mark.parametrize("tool", other.TOOLS)
def test_a_control_plane_of_another_tool(tmp_path: Path, tool: str) -> None:
    (finding,) = found(tmp_path, {**CONTROL_PLANE, **other.TOOLS[tool]}, kubelet=RUNNING)
    assert finding.level == "fatal"
    assert f"was set up with {tool}, not with quorum.kubeadm" in finding.found
    assert "second pod network" in finding.found
    assert "docs/install.md#migrate" in finding.next_step
    assert ("backup_etcd also work" in finding.next_step) == (tool in ("kubeadm", "KubeOne"))


@pytest.mark.parametrize("tool", other.TOOLS)
def test_a_worker_that_is_still_in_another_cluster(tmp_path: Path, tool: str) -> None:
    (finding,) = found(tmp_path, {**NODE, **other.TOOLS[tool]}, "w1", kubelet=RUNNING)
    assert finding.host == "w1"
    assert "kubectl drain w1 --ignore-daemonsets --delete-emptydir-data" in finding.next_step
    assert "kubectl delete node w1" in finding.next_step


@pytest.mark.parametrize("tool", other.OWN_KUBELET)
def test_tools_with_a_kubelet_of_their_own(tmp_path: Path, tool: str) -> None:
    (finding,) = found(tmp_path, other.OWN_KUBELET[tool], "w1")
    assert f"with {tool}," in finding.found


def test_a_node_that_is_switched_off_is_still_theirs(tmp_path: Path) -> None:
    assert found(tmp_path, {**CONTROL_PLANE, **other.PACKAGES}, kubelet=STOPPED)


OWN: dict[str, tuple[dict[str, str], dict[str, dict[str, str]]]] = {
    "blank": ({}, {}),
    "control plane": ({**CONTROL_PLANE, **PREPARED}, {"kubelet": RUNNING}),
    "worker": ({**NODE, **PREPARED}, {"kubelet": RUNNING}),
    "prepared": (PREPARED, {"kubelet": RUNNING}),
    "killed init": ({**PREPARED, **marker("init"), "/etc/kubernetes/admin.conf": "server: x\n"}, {"kubelet": RUNNING}),
    "killed join": ({**PREPARED, **marker("join"), "/etc/kubernetes/bootstrap-kubelet.conf": ""}, {"kubelet": STOPPED}),
    "killed reset": (
        {**NODE, **other.PACKAGES, "/etc/sysctl.d/99-quorum-kubeadm.conf": "# ...; kept by quorum.kubeadm.\n"},
        {"kubelet": STOPPED},
    ),
    "with the CA of a lost cluster": (
        {"/etc/kubernetes/pki/ca.crt": other.CA, **other.PACKAGES},
        {"kubelet": WAITING},
    ),
    "with restored etcd data": ({"/var/lib/etcd/member/wal/0.wal": ""}, {}),
    "prepared by kubeadm's guide, not joined": (other.PACKAGES, {"kubelet": WAITING}),
    "with /etc/kubernetes from a backup": (CONTROL_PLANE, {}),
    "with admin.conf for kubectl": (
        {"/etc/kubernetes/admin.conf": "server: x\n", **other.PACKAGES},
        {"kubelet": WAITING},
    ),
    "made anew after kubespray": ({**NODE, **other.TOOLS["kubespray"], **PREPARED}, {"kubelet": RUNNING}),
}


@pytest.mark.parametrize("kind", OWN)
def test_hosts_of_this_collection_and_blank_ones(tmp_path: Path, kind: str) -> None:
    files, units = OWN[kind]
    for name in ("cp1", "w1"):
        assert not found(tmp_path / name, files, name, **units)


def test_facts_of_an_older_version_say_nothing(tmp_path: Path) -> None:
    raw = other.facts(tmp_path, {**CONTROL_PLANE, **other.PACKAGES}, kubelet=RUNNING)
    del raw["origin"]
    assert not subject.find_foreign({"cp1": parse_node_info("cp1", raw)}, GROUPS).hosts


def test_machines_of_an_etcd(tmp_path: Path) -> None:
    (service,) = found(tmp_path / "a", other.SERVICE_ETCD, "etcd1", etcd=RUNNING)
    assert "etcd.service is running, and its unit file is not from quorum.kubeadm" in service.found
    pod = {"/etc/kubernetes/manifests/etcd.yaml": other.POD.format(name="etcd")}
    assert found(tmp_path / "b", {**pod, **other.PACKAGES}, "etcd1", kubelet=RUNNING)
    assert not found(tmp_path / "c", {UNIT.format(name="etcd"): OURS}, "etcd1", etcd=RUNNING)
    assert not found(tmp_path / "d", {"/var/lib/etcd/member/wal/0.wal": ""}, "etcd1", etcd=STOPPED)
    assert not found(tmp_path / "e", other.SERVICE_ETCD, "lb1", etcd=RUNNING), "a load balancer has no cluster"


def resets(folder: Path, files: dict[str, str], **units: dict[str, str]) -> list[Finding]:
    return subject.check_reset({"w1": parse_node_info("w1", other.facts(folder, files, **units))}, ["w1", "gone"])


def test_the_question_of_the_reset_comes_first(tmp_path: Path) -> None:
    (finding,) = resets(tmp_path / "a", {**NODE, UNIT.format(name="kubelet"): THEIRS}, kubelet=RUNNING)
    assert "could not be reset" in finding.found
    config = {"/etc/kubernetes/kubelet.conf": "server: https://10.0.0.100:6443\nuser: system:node:w9\n"}
    assert not resets(tmp_path / "b", {**PREPARED, **config}, kubelet=RUNNING), "the plan asks who it is"
    assert not resets(tmp_path / "c", {**NODE, **PREPARED}, kubelet=RUNNING)
    assert not resets(tmp_path / "d", {})


def theirs(folder: Path, world: World, *names: str, tool: str = "kubeadm") -> World:
    for name in names:
        files = CONTROL_PLANE if name in PLANES else NODE
        new = other.facts(folder / name, {**files, **other.TOOLS[tool]}, kubelet=RUNNING)
        world.nodes[name] |= {"origin": new["origin"], "units": new["units"]}
    return world


def own(folder: Path, world: World, *names: str) -> World:
    for name in names:
        new = other.facts(folder / name, PREPARED, kubelet=RUNNING)
        world.nodes[name] |= {"origin": new["origin"], "units": new["units"]}
    return world


def test_site_says_only_that_the_cluster_is_not_ours(tmp_path: Path) -> None:
    """A different version or pod network must not lead to advice to upgrade or reset the cluster."""
    world = theirs(tmp_path, existing(), *PLANES, "w1", "w2")
    world.cluster["kube_version"] = "1.35.4"
    result = world.ask()
    assert {finding.check for finding in result.findings} == {"other-tool"}
    assert {finding.host for finding in result.fatal} == {*PLANES, "w1", "w2"}


def test_site_names_the_one_new_worker_that_is_still_in_another_cluster(tmp_path: Path) -> None:
    world = own(tmp_path / "own", existing(), *PLANES, "w1")
    world.kubernetes("w2").update(ca_pem="other", kubelet_conf={"server": "https://10.9.9.9:6443", "ca_pem": "other"})
    theirs(tmp_path, world, "w2")
    (finding,) = world.ask().fatal
    assert (finding.host, finding.check) == ("w2", "other-tool")
    # The reset playbook would refuse this host.
    assert "quorum.kubeadm.reset" not in finding.next_step
    assert "kubeadm reset --force" in finding.next_step


def test_a_new_cluster_does_not_begin_beside_a_foreign_worker(tmp_path: Path) -> None:
    world = blank()
    world.node_of("w1")
    (finding,) = theirs(tmp_path, world, "w1").ask().fatal
    assert finding.host == "w1"


def test_a_new_cluster_does_not_begin_beside_one_foreign_control_plane(tmp_path: Path) -> None:
    world = blank()
    world.node_of("cp3")
    world.answers("10.0.0.23")
    (finding,) = theirs(tmp_path, world, "cp3").ask().fatal
    assert finding.host == "cp3"
    assert "kubeadm reset --force" in finding.next_step, "the inventory is not one of that cluster"


def test_what_the_user_holds(tmp_path: Path) -> None:
    debian, rocky = FakeHost(tmp_path / "debian"), FakeHost(tmp_path / "rocky")
    debian.write("/var/lib/dpkg/status", "Package: containerd.io\nStatus: hold ok installed\nVersion: 2.2.1-1\n")
    rocky.write("/etc/dnf/plugins/versionlock.list", "# Added\ncontainerd.io-0:2.2.1-1.el9.*\n")
    for host in (debian, rocky):
        assert read_origin(host)["held_packages"] == []
        host.write("/usr/lib/systemd/system/containerd.service", "")
        assert read_origin(host)["held_packages"] == ["containerd.io"]


def test_a_cluster_of_this_collection_has_nothing_against_it(tmp_path: Path) -> None:
    assert not own(tmp_path, existing(), *PLANES, "w1", "w2").ask().fatal


@pytest.mark.parametrize(
    ("configuration", "count"),
    [
        (None, 0),
        ({"apiServer": {"extraArgs": [{"name": "shutdown-watch-termination-grace-period", "value": "5s"}]}}, 0),
        ({"apiServer": {"certSANs": []}, "controlPlaneEndpoint": "k8s:6443"}, 1),
        ({"clusterName": "kubernetes"}, 1),
    ],
)
def test_a_run_without_control_planes_asks_the_cluster(configuration: Any, count: int) -> None:
    assert len(subject.foreign_api(configuration)) == count
    world = existing()
    world.only("w1")
    world.configuration = configuration
    assert len(world.findings("other-tool")) == count
