# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An interrupted restart of static pods is committed or rolled back, and pods that must stay stopped do."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.restart import (
    SAVED_FILES as SAVED_CERTIFICATES,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import stopped_pods
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import read_unfinished
from ansible_collections.quorum.kubeadm.plugins.module_utils.interrupted.static_pods import recover
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import component_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.component_file_update import SAVED_FILES
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    RolledBackError,
    StaticPodRunner,
    marked,
    plan_static_pods,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods_recovery import StaticPodRecovery
from tests.unit.doubles.killed import Killed
from tests.unit.doubles.static_pods import FakeStaticPods

OLD = {name: f"old {name}" for name in COMPONENTS} | {ETCD: "image: registry.k8s.io/etcd:3.6.8-0\n"}
NEW = {name: f"new {name}" for name in COMPONENTS} | {ETCD: "image: registry.k8s.io/etcd:3.6.9-0\n"}
NEXT_MINOR = NEW | {ETCD: "image: registry.k8s.io/etcd:3.7.0-0\n"}
# Four manifests are each copied, removed and written.
CHANGES = 12
SAVED = {f"{paths.STATIC_PODS_KEPT}/{name}.yaml": OLD[name] for name in COMPONENTS}
UPGRADE = {paths.MARKER: '{"action": "upgrade", "started": 1}'}


def runner(pods: FakeStaticPods) -> StaticPodRunner:
    return StaticPodRunner(pods, 60, pods.clock.now, pods.clock.sleep)


def interrupted(changes: int, desired: dict[str, str], *ill: str) -> FakeStaticPods:
    pods = FakeStaticPods(OLD)
    pods.ill, pods.dies_after = set(ill), changes
    with pytest.raises(Killed):
        runner(pods).run(plan_static_pods(OLD, desired))
    return pods


def run_recovery(pods: FakeStaticPods) -> list[str]:
    def restart_kubelet() -> None:
        pods.log.append("restart the kubelet")
        pods.stuck.clear()

    return StaticPodRecovery(runner(pods), lambda: pods.log.append("restore files"), restart_kubelet).run()


@pytest.mark.parametrize("power_loss", [False, True])
@pytest.mark.parametrize("changes", range(1, CHANGES + 1))
def test_every_interruption_ends_with_running_pods_of_one_version(changes: int, power_loss: bool) -> None:
    pods = interrupted(changes, NEW)
    if power_loss:
        pods.running.clear()
    run_recovery(pods)
    assert pods.running == pods.files
    assert (set(pods.files), pods.aside) == (set(COMPONENTS), {})
    expected = NEW if changes == CHANGES else OLD
    assert all(pods.files[name] == expected[name] for name in COMPONENTS if name != ETCD)


@pytest.mark.parametrize("changes", range(1, 9))
def test_an_interrupted_recovery_is_repeated(changes: int) -> None:
    pods = interrupted(8, NEW)
    pods.dies_after = pods.effects + changes
    with pytest.raises(Killed):
        run_recovery(pods)
    run_recovery(pods)
    assert pods.running == OLD


def test_pods_start_without_quorum() -> None:
    pods = interrupted(8, NEW)
    pods.problems = {ETCD: "no leader", API: "503"}
    assert run_recovery(pods) == [f"start {name} from its saved manifest" for name in COMPONENTS]
    assert pods.running == OLD


def test_new_manifests_that_do_not_work_are_rolled_back_with_their_files_but_a_healthy_etcd_keeps_running() -> None:
    pods = interrupted(CHANGES, NEW, NEW[API])
    pods.log.clear()
    run_recovery(pods)
    assert pods.running == OLD | {ETCD: NEW[ETCD]}
    assert pods.log.index(f"end {API}") < pods.log.index("restore files") < pods.log.index(f"start {API}")
    assert f"end {ETCD}" not in pods.log


def test_an_etcd_of_a_newer_minor_version_is_never_replaced_by_the_saved_one() -> None:
    pods = interrupted(9, NEXT_MINOR)
    pods.problems = {ETCD: "no leader"}
    run_recovery(pods)
    assert pods.running == OLD | {ETCD: NEXT_MINOR[ETCD]}


@pytest.mark.parametrize(("ill", "etcd"), [(API, NEXT_MINOR[ETCD]), (ETCD, OLD[ETCD])])
def test_a_rollback_keeps_an_upgraded_etcd_only_if_it_works(ill: str, etcd: str) -> None:
    pods = FakeStaticPods(OLD)
    pods.ill = {NEXT_MINOR[ill]}
    with pytest.raises(RolledBackError):
        runner(pods).run(plan_static_pods(OLD, NEXT_MINOR))
    assert pods.running == OLD | {ETCD: etcd}


@pytest.mark.parametrize("stuck", [False, True])
def test_the_kubelet_is_restarted_only_if_it_does_not_start_the_pods(stuck: bool) -> None:
    pods = interrupted(8, NEW)
    pods.running.clear()
    pods.stuck = set(COMPONENTS) if stuck else set()
    run_recovery(pods)
    assert (pods.running, "restart the kubelet" in pods.log) == (OLD, stuck)


@pytest.mark.parametrize(("ill", "is_left"), [({NEW[API]}, False), ({NEW[API], OLD[API]}, True)])
def test_only_a_failed_rollback_leaves_the_marker(ill: set[str], is_left: bool) -> None:
    pods, markers = FakeStaticPods(OLD), []
    pods.ill = ill
    with pytest.raises(CommandError), marked(lambda: markers.append("upgrade"), markers.clear):
        runner(pods).run(plan_static_pods(OLD, NEW))
    assert bool(markers) is is_left


def host_with(root: Path, files: dict[str, str]) -> Host:
    host = Host(str(root))
    for path, text in {f"{paths.STATIC_PODS}/.kubelet-keep": "", **files}.items():
        Path(host.real(path)).parent.mkdir(parents=True, exist_ok=True)
        Path(host.real(path)).write_text(text)
    return host


def stopped(host: Host) -> stopped_pods.StoppedPods:
    return stopped_pods.read_stopped_pods(host, read_unfinished(host))


@pytest.mark.parametrize(
    ("files", "cause", "playbook"),
    [
        (SAVED | UPGRADE, "restart", "rolling_restart"),
        (SAVED | {paths.MARKER: '{"action": "renew"}'}, "restart", "renew_certificates"),
        ({f"{paths.STATIC_PODS_KEPT}/{API}.yaml": ""}, "restart", "rotate_encryption_key"),
        ({f"{paths.STATIC_PODS_KEPT}/{API}.yaml": "", paths.ENCRYPTION_MARKER: ""}, "restart", "enable_encryption"),
        (SAVED, "hold", "replace_node"),
        (SAVED | UPGRADE | {paths.STATIC_PODS_HOLD: "hold"}, "hold", "replace_node"),
        (SAVED | UPGRADE | {f"{stopped_pods.RESTORING}/snapshot.db": ""}, "hold", "replace_node"),
        (SAVED | UPGRADE | {paths.MOVE_RECORD: "{}"}, "move", "move_node"),
    ],
)
def test_only_the_pods_of_a_restart_are_started(
    tmp_path: Path, files: dict[str, str], cause: str, playbook: str
) -> None:
    host, pods = host_with(tmp_path, files), interrupted(8, NEW)
    assert stopped(host).cause == cause
    assert f"quorum.kubeadm.{playbook} " in stopped(host).next_step("cp2")
    assert bool(recover(host, runner(pods), check_mode=True)) is (cause == "restart")
    assert pods.files == {}
    recover(host, runner(pods), check_mode=False)
    assert pods.files == (OLD if cause == "restart" else {})


def test_a_drill_and_an_interrupted_reset_keep_their_pods_stopped(tmp_path: Path) -> None:
    assert stopped(host_with(tmp_path / "drill", SAVED | UPGRADE | {paths.DRILL_RECORD: "{}"})).cause == "drill"
    host = host_with(tmp_path / "reset", SAVED | UPGRADE)
    Path(host.real(paths.STATIC_PODS)).rename(tmp_path / "removed")
    assert stopped(host).cause == "hold"


def test_a_temporary_hold_does_not_lift_a_fence(tmp_path: Path) -> None:
    host = host_with(tmp_path, SAVED)
    for temporary, cause in ((True, "restart"), (False, "hold"), (True, "hold")):
        stopped_pods.record_hold(host, temporary=temporary)
        assert stopped(host).cause == cause


def test_the_saved_files_and_certificates_come_back_and_the_marker_stays(tmp_path: Path) -> None:
    policy, certificate = f"{component_files.directory(API)}/policy.yaml", "/etc/kubernetes/pki/apiserver.crt"
    journal = {
        SAVED_FILES: json.dumps(component_files.encode({policy: b"old policy"})),
        SAVED_CERTIFICATES: json.dumps({certificate: "old certificate"}),
    }
    host = host_with(tmp_path, SAVED | UPGRADE | journal | {policy: "new", certificate: "new"})
    recover(host, runner(interrupted(8, NEW)), check_mode=False)
    assert (host.read_text(policy), host.read_text(certificate)) == ("old policy", "old certificate")
    assert host.exists(paths.MARKER)


def test_a_new_manifest_that_has_never_run_is_not_kept() -> None:
    kubelet = FakeStaticPods({"kube-apiserver": "old"})
    kubelet.aside, kubelet.copies, kubelet.files = dict(kubelet.files), dict(kubelet.files), {"kube-apiserver": "new"}
    runner = StaticPodRunner(kubelet, 5.0, kubelet.clock.now, kubelet.clock.sleep)
    StaticPodRecovery(runner, lambda: None, lambda: None).run()
    assert kubelet.files == {"kube-apiserver": "old"}
