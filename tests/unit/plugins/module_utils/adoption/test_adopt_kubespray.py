# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A kubespray node gets kubeadm's layout with all its settings, and a rollback restores its own."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import (
    equivalence,
    kubespray,
    layout,
    plan,
    report,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import MACHINE_FILES
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.static_pods import ALWAYS_ARCHIVED, ARCHIVED
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Result
from tests.unit.doubles.killed import Killed
from tests.unit.kubespray_node import (
    BIN,
    ETC,
    SCHEDULER_CONFIG,
    SCHEDULER_FILE,
    SSL,
    UNITS,
    KubesprayNode,
)

PKI, SECRET = f"{ETC}/pki", "hunter2"
ROLLBACK = ("reverting", "restored", "absent")


@pytest.fixture
def plane(tmp_path: Path) -> KubesprayNode:
    return KubesprayNode(tmp_path / "cp1", "cp1")


def reach(node: KubesprayNode, *states: str) -> None:
    for state in states:
        node.steps.reach(state, check_mode=False)


def files(node: KubesprayNode) -> dict[str, Any]:
    """Links by target, and files by mode and content, without caches and temporary files."""
    root = Path(node.host.root)
    paths = [path for path in root.rglob("*") if not path.name.startswith(".") and root / "run" not in path.parents]
    return {
        str(path): path.readlink() if path.is_symlink() else (path.stat().st_mode, path.read_bytes())
        for path in paths
        if path.is_symlink() or path.is_file()
    }


def test_the_defaults_are_carried_over(plane: KubesprayNode, monkeypatch: pytest.MonkeyPatch) -> None:
    # Nodes have no PyYAML.
    monkeypatch.setitem(sys.modules, "yaml", None)
    survey = plane.survey()
    assert (survey.refusals, survey.tool, survey.versions["containerd"]) == ([], "kubespray", "2.2.1")
    runc = {"runc": {"base_runtime_spec": "/etc/containerd/cri-base.json"}}
    assert survey.host_variables == {
        "kubelet_extra_args": ["--v=2", "--runtime-cgroups=/system.slice/containerd.service"],
        "kubelet_config": {
            "address": "10.0.0.21",
            "kubeReserved": {"cpu": "100m"},
            "protectKernelDefaults": True,
            "evictionHard": {
                "nodefs.available": "1Gi",
                **dict.fromkeys(("nodefs.inodesFree", "imagefs.available", "imagefs.inodesFree")),
            },
        },
        "containerd_config": {
            "debug": {"level": "info"},
            "plugins": {
                "io.containerd.cri.v1.runtime": {"enable_unprivileged_ports": False, "containerd": {"runtimes": runc}},
                "io.containerd.snapshotter.v1.overlayfs": {"mount_options": []},
            },
        },
    }
    kubelet = {name: survey.host_variables[f"kubelet_{name}"] for name in ("config", "extra_args")}
    equivalence.compare_kubelet(plane.host, plane.steps.connect, kubelet)
    expected = {
        "kube_control_plane_coredns": False,
        "kube_control_plane_kubelet_config": {"clusterDNS": ["169.254.25.10"]},
        "kube_control_plane_kube_proxy_config": {"mode": "ipvs"},
        "kube_control_plane_controller_manager_args": {"bind-address": "::", "allocate-node-cidrs": "false"},
        "kube_control_plane_scheduler_args": {"bind-address": "::", "config": kubespray.SCHEDULER_COPY},
        "kube_control_plane_files": {"kube-scheduler": {"kubescheduler-config.yaml": SCHEDULER_CONFIG}},
        "kube_control_plane_volumes": None,
        "kube_control_plane_etcd_image_tag": "3.5.32-0",
        "etcd_election_ms": 5000,
    }
    assert {name: survey.cluster_variables.get(name) for name in expected} == expected
    assert SSL not in str(survey.cluster_variables)


def test_ipvs_gets_a_warning_except_in_a_rollback(plane: KubesprayNode) -> None:
    surveys = {"cp1": plane.survey()}
    (finding,) = report.warnings(plan.AdoptionRequest(surveys))
    assert (finding.level, "IPVS" in finding.found) == ("warning", True)
    assert report.warnings(plan.AdoptionRequest(surveys, rollback=True)) == []


def test_the_path_moves_the_local_proxies_and_upgrades_etcd(plane: KubesprayNode, tmp_path: Path) -> None:
    request = plan.AdoptionRequest({"cp1": plane.survey(), "w1": KubesprayNode(tmp_path / "w1", "w1").survey()})
    assert plan.plan_adoption(request).refusals == []
    differences = "\n".join(report.difference_lines(request))
    for words in ("w1: HAProxy replaces the static pod", "quay.io/coreos"):
        assert words in differences
    assert "change_endpoint" not in differences
    path = "\n".join(report.path_lines(request, ["inventory"]))
    assert (
        path.index("change_endpoint") < path.index("add_nodes") < path.index("rolling_r") < path.index("Upgrade etcd")
    )


def separate_pki(node: KubesprayNode) -> None:
    Path(node.host.real(PKI)).unlink()
    node.host.write(f"{PKI}/ca.crt", "another")


REFUSED: dict[str, Callable[[KubesprayNode], object]] = {
    "contradicts kubeadm-config": lambda node: node.base.cluster.update(etcd={"external": {}}),
    "etcd.local.imageRepository": lambda node: node.base.cluster["etcd"]["local"].update(imageRepository="mirror"),
    "disable --now k8s-certs": lambda node: node.append(f"{UNITS}/timers.target.wants/k8s-certs-renew.timer", ""),
    "kubelet.env sets HTTPS_PROXY": lambda node: node.append(f"{ETC}/kubelet.env", f"HTTPS_PROXY={SECRET}\n"),
    "another serverTLSBootstrap": lambda node: node.append(f"{ETC}/kubelet-config.yaml", "serverTLSBootstrap: true\n"),
    "own.toml has a higher config version": lambda node: node.host.write(
        "/etc/containerd/conf.d/own.toml", "version = 4"
    ),
    "cannot parse the ConfigMap kube-proxy": lambda node: node.base.kube_proxy.update({"config.conf": f"a: [{SECRET}"}),
    "containerd cannot load": lambda node: node.host.programs.update(
        {f"{BIN}/containerd config": Result(1, "", "failed to load TOML")}
    ),
    "machine-controller": lambda node: [node.append(path, "") for path in MACHINE_FILES],
    "is not a link to it": separate_pki,
}


@pytest.mark.parametrize("words", REFUSED)
def test_other_settings_are_refused_by_name(plane: KubesprayNode, words: str) -> None:
    REFUSED[words](plane)
    survey = plane.survey()
    assert words in str(survey.refusals)
    assert SECRET not in str(survey.as_dict())


@pytest.mark.parametrize("path", [kubespray.KUBELET_FILE, "/var/lib/kubelet/config.yaml"])
def test_a_file_that_the_host_cannot_parse_is_refused_by_name(
    plane: KubesprayNode, monkeypatch: pytest.MonkeyPatch, path: str
) -> None:
    plane.append(path, "providerID: >-\n  folded\n")
    monkeypatch.setitem(sys.modules, "yaml", None)
    assert plane.survey().refusals == []
    plane.append(path, "maxPods: [\n")
    survey = plane.survey()
    ((found, step),) = survey.refusals
    assert found.startswith(f"it cannot parse {path}: line ")
    assert "Correct its syntax" in step
    assert found in [refusal.found for refusal in plan.plan_adoption(plan.AdoptionRequest({"cp1": survey})).refusals]


def test_backups_do_not_require_the_old_scheduler_file() -> None:
    found = {kubespray.NAME: {"files": {kubespray.SCHEDULER_FILE: SCHEDULER_CONFIG}}}
    for others in ([], ["/etc/audit.yaml"]):
        variables: dict[str, Any] = {
            "kube_control_plane_scheduler_args": {"config": kubespray.SCHEDULER_FILE},
            ARCHIVED: [*ALWAYS_ARCHIVED, *others, kubespray.SCHEDULER_FILE],
        }
        kubespray.carry_scheduler_config(variables, found)
        assert variables.get(ARCHIVED) == ([*ALWAYS_ARCHIVED, *others] if others else None)


def test_a_custom_resolver_file_reaches_new_nodes(plane: KubesprayNode) -> None:
    text = plane.host.read_text(kubespray.KUBELET_FILE) or ""
    plane.host.write(kubespray.KUBELET_FILE, text.replace("/run/systemd/resolve/resolv.conf", "/etc/pods.conf"))
    plane.host.write("/etc/pods.conf", "nameserver 192.0.2.53\n")
    assert "/etc/pods.conf" in [file["path"] for file in plane.survey().host_variables["kube_host_files"]]


def test_scheduler_extenders_stay_out_of_the_inventory(plane: KubesprayNode) -> None:
    plane.append(SCHEDULER_FILE, f"extenders:\n- tlsConfig: {{keyData: {SECRET}}}\n")
    survey = plane.survey()
    assert survey.cluster_variables["kube_control_plane_volumes"]["kube-scheduler"][0]["hostPath"] == SCHEDULER_FILE
    assert SECRET not in str(survey.as_dict())


def test_the_conversion_keeps_the_old_paths_working(plane: KubesprayNode) -> None:
    host, variables = plane.host, plane.survey().cluster_variables
    inode = Path(host.real(SSL)).stat().st_ino
    reach(plane, "started")
    # Running containers have mounted this inode.
    assert Path(host.real(PKI)).lstat().st_ino == Path(host.real(SSL)).stat().st_ino == inode
    assert Path(host.real(f"{BIN}/runc")).resolve() == Path(host.real("/usr/bin/runc"))
    assert not Path(host.real(f"{BIN}/crictl")).is_symlink()
    config = yaml.safe_load(host.read_text("/var/lib/kubelet/config.yaml") or "")
    assert config["authentication"]["x509"]["clientCAFile"] == f"{PKI}/ca.crt"
    assert config["resolvConf"] == "/run/systemd/resolve/resolv.conf"
    assert "--node-ip=10.0.0.21 --hostname-override=cp1" in str(host.read_text("/var/lib/kubelet/kubeadm-flags.env"))
    assert "LimitMEMLOCK=infinity" in str(host.read_text(kubespray.LIMITS_DROP_IN))
    assert host.read_text(kubespray.SCHEDULER_COPY) == SCHEDULER_CONFIG
    assert host.exists(kubespray.KUBELET_ENV)
    reach(plane, "taken")
    assert not host.exists(kubespray.KUBELET_ENV)
    resumed = plane.survey()
    assert (resumed.refusals, resumed.irreversible, resumed.cluster_variables) == ([], [], variables)


def test_a_rollback_restores_every_file(plane: KubesprayNode) -> None:
    before = files(plane)
    reach(plane, "started")
    for path in (f"{UNITS}/kubelet.service", layout.DROP_IN, "/etc/containerd/config.toml"):
        plane.host.write(path, "# Kept by quorum.kubeadm.\n")
    reach(plane, "started", "taken", "finished", "reverting", "restored", *ROLLBACK)
    assert files(plane) == before


def test_a_rollback_keeps_what_a_package_or_a_new_manifest_needs(plane: KubesprayNode) -> None:
    reach(plane, "started", "taken")
    plane.host.write("/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf", "ExecStart=/usr/bin/kubelet")
    plane.append(f"{ETC}/manifests/kube-scheduler.yaml", f"# {kubespray.SCHEDULER_COPY}\n")
    reach(plane, *ROLLBACK)
    assert plane.host.read_text(layout.DROP_IN) == ""
    assert plane.host.exists(kubespray.SCHEDULER_COPY)


def killed_at(number: int, node: KubesprayNode, states: tuple[str, ...]) -> bool:
    """Stop before this rename. Returns whether there were that many."""
    rename, remaining = os.rename, iter(range(number))

    def counted(source: str, target: str) -> None:
        if next(remaining, None) is None:
            raise Killed
        rename(source, target)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(os, "rename", counted)
        try:
            reach(node, *states)
        except Killed:
            return True
    return False


@pytest.mark.slow
@pytest.mark.parametrize("resumes", [True, False])
def test_an_interrupted_conversion_resumes_or_rolls_back(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, resumes: bool
) -> None:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    for number in range(100):
        node = KubesprayNode(tmp_path / str(number), "w1")
        before = files(node)
        if not killed_at(number, node, ("started",)):
            break
        if not node.host.exists("/var/lib/quorum-kubeadm/adopted/record.json"):
            continue
        if resumes:
            reach(node, "started", "taken")
            assert node.host.read_text(f"{SSL}/ca.crt") == node.host.read_text(f"{PKI}/ca.crt") == "ca.crt"
        assert node.survey().irreversible == []
        reach(node, *ROLLBACK)
        assert files(node) == before
    assert 20 < number < 99
