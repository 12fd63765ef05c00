# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""repair_node: which repairs it plans, and what they do on a host."""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import light_repair as repairs
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.light_repair import LightRepair
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import REPLACED
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.operations import OPERATIONS
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.pod_addresses import leaked_reservations
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import ROLL_GROUP, RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ApiNode, ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair import manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.actions import ACTIONS, carry_out
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.plan import VERIFIED_GROUP, plan_repairs
from tests.unit.doubles.processes import API_UID, run_container, run_namesakes, run_unit, write
from tests.unit.plugins.module_utils.verify.test_verify_hosts import DISK, HEALTHY, crashed, health

ROLES = {"cp1": ("control_plane", "etcd"), "w1": ("worker",), "w2": ("worker",), "lb1": ("load_balancer",)}
UNITS = {unit: {"active": "active"} for unit in ("containerd", "kubelet", "haproxy", "keepalived")}
HUNG = health(errors={"containerd": "does not respond"})
FULL = {**DISK, "free_bytes": 0}


def stopped(unit: str) -> dict[str, Any]:
    return {"units": {unit: {"active": "inactive"}}}


def plan(
    changes: Mapping[str, Any], *nodes: str, down: str = "", not_ready: str = "", has_api: bool = True
) -> OperationPlan:
    machines = tuple(
        Machine(
            name,
            roles,
            problem="no route" if name == down else "",
            node=ApiNode(name, ready=name != not_ready) if has_api and name != "lb1" else None,
        )
        for name, roles in ROLES.items()
    )
    reports = {name: merge({**HEALTHY, "units": UNITS}, changes.get(name, {})) for name in ROLES if name != down}
    snapshot = ClusterSnapshot(machines, datetime.now(UTC), etcd_hosts=("cp1",))
    return plan_repairs(snapshot, RollOptions(nodes=nodes or None), reports)


def planned(result: OperationPlan) -> dict[str, list[str]]:
    return {
        name: [str(LightRepair(**entry)) for entry in result.inputs[name]["repairs"]]
        for name in result.groups[ROLL_GROUP]
    }


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        (HUNG, ["restart containerd"]),
        (merge(HUNG, health(suspended={"containerd": 7})), ["resume containerd"]),
        (health(errors={"kube-proxy": "responds with 503"}), ["restart the container kube-proxy"]),
        (health(leaked_addresses=1), ["release the leaked pod addresses"]),
        (
            merge(stopped("kubelet"), {"kernel": {"sysctls": {"net.ipv4.ip_forward": "0"}}}),
            ["set net.ipv4.ip_forward to 1", "start kubelet"],
        ),
        (
            health(disks={"/var/log": FULL}, old_log_bytes=1 << 30),
            ["delete rotated container logs and the journal beyond 200M on /var"],
        ),
        (
            crashed("kube-scheduler", "Error: unknown flag: --x"),
            ["write the manifest of kube-scheduler from the cluster's configuration"],
        ),
    ],
)
def test_a_finding_of_verify_gets_its_repair(change: dict[str, Any], expected: list[str]) -> None:
    assert planned(plan({"cp1": change})) == {"cp1": expected}


@pytest.mark.parametrize(
    "change",
    [
        {},
        health(errors={"kube-proxy": "does not respond: Connection refused"}),
        health(disks={"/var/log": DISK, "/var/lib/etcd": {**FULL, "mount": "/var/lib/etcd"}}, old_log_bytes=1 << 30),
        health(disks={"/var/log": FULL}, old_log_bytes=1 << 20),
        {"units": {"kubelet": {"active": "inactive", "enabled": "disabled"}}},
        crashed("kube-apiserver", "Error: unknown flag: --x"),
        crashed("etcd", "panic: freepages: failed to get all"),
        crashed("kube-scheduler", "leaderelection lost"),
        {"units": {"kubelet": {"active": "activating"}}, **health(logs={"kubelet": ["running with swap on"]})},
    ],
)
def test_other_causes_are_left_to_verify(change: dict[str, Any]) -> None:
    result = plan({"cp1": change})
    assert result.members(check_mode=False) == []
    assert "No light repair applies to cp1, lb1, w1, w2" in result.text()


def test_a_stopped_external_etcd_member_is_not_started() -> None:
    snapshot = ClusterSnapshot((Machine("etcd1", ("etcd",)),), datetime.now(UTC), etcd_hosts=("etcd1",))
    assert planned(plan_repairs(snapshot, RollOptions(), {"etcd1": stopped("etcd")})) == {}


def test_load_balancers_go_first_and_only_a_restart_waits_for_its_node() -> None:
    result = plan({"w2": HUNG, "cp1": stopped("kubelet"), "lb1": stopped("haproxy")})
    assert [(name, result.inputs[name]["stops"]) for name in result.groups[ROLL_GROUP]] == [
        ("lb1", []),
        ("cp1", []),
        ("w2", ["kubelet"]),
    ]
    assert result.values["serial"] == [1, 1, 1]
    assert set(result.groups[VERIFIED_GROUP]) == {"lb1", "cp1", "w2"}


def test_it_works_without_the_api_and_with_a_dead_control_plane() -> None:
    result = plan({"w1": HUNG, "w2": HUNG}, down="cp1", has_api=False)
    assert not result.is_refused
    assert [result.inputs[name]["stops"] for name in ("w1", "w2")] == [[], []]


def test_only_the_selected_machines_change_and_they_must_respond() -> None:
    assert list(planned(plan({"w1": HUNG, "w2": HUNG}, "w2"))) == ["w2"]
    assert plan({}, "w2", down="w2").is_refused


def test_a_node_that_is_not_ready_for_no_known_reason_must_be_named() -> None:
    assert planned(plan({}, not_ready="w1")) == {}
    assert planned(plan({}, "w1", not_ready="w1")) == {"w1": ["restart containerd", "restart kubelet"]}


def test_operations_that_stop_services_on_purpose_refuse_it() -> None:
    refusing = {operation.name for operation in OPERATIONS if not operation.allows("repair_node")}
    assert refusing == {"restore", "adoption", "move"}


class RepairedHost(Host):
    """Commands succeed, unless `results` has one of their words."""

    def __init__(self, root: Path, **results: Result) -> None:
        super().__init__(str(root))
        self.results, self.commands = results, cast("list[str]", [])

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        self.commands.append(" ".join(argv))
        return next((self.results[word] for word in argv if word in self.results), Result(0, "", ""))

    def put(self, path: str, text: str = "", *, is_old: bool = True) -> Path:
        file = Path(self.real(path))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        if is_old:
            os.utime(file, (0, 0))
        return file


def test_every_repair_has_a_title_and_an_action() -> None:
    assert set(ACTIONS) == set(repairs.TITLES)


def test_only_rotated_logs_on_the_full_file_system_are_deleted(tmp_path: Path) -> None:
    host = RepairedHost(tmp_path)
    current, rotated = (host.put(f"/var/log/pods/shop_web_1/web/0.log{suffix}") for suffix in ("", ".20260101.gz"))
    other = host.put("/var/log/journal/system.journal")
    (tmp_path / "proc").symlink_to("/proc")
    carry_out(host, LightRepair(repairs.DELETE_LOGS, "/proc"))
    assert (rotated.exists(), host.commands) == (True, [])
    carry_out(host, LightRepair(repairs.DELETE_LOGS, "/var"))
    assert [file.exists() for file in (current, rotated, other)] == [True, False, True]
    assert host.commands == ["journalctl --vacuum-size=200M"]


def test_a_process_that_has_exited_is_no_error_but_a_unit_that_does_not_start_is(tmp_path: Path) -> None:
    host = RepairedHost(tmp_path, start=Result(1, "", "Unit kubelet.service is masked."))
    carry_out(host, LightRepair(repairs.RESUME, "flanneld"))
    with pytest.raises(CommandError) as error:
        carry_out(host, LightRepair(repairs.START, "kubelet"))
    assert "is masked" in error.value.found


@pytest.mark.parametrize(
    ("action", "daemon", "sent"),
    [
        (repairs.RESUME, "haproxy", [(20, signal.SIGCONT), (21, signal.SIGCONT)]),
        (repairs.RESUME, "etcd", [(30, signal.SIGCONT)]),
        (repairs.RESTART_AGENT, "kube-proxy", [(40, signal.SIGKILL)]),
    ],
)
def test_a_signal_spares_other_processes_of_the_same_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, action: str, daemon: str, sent: list[tuple[int, int]]
) -> None:
    host, signals = RepairedHost(tmp_path, show=Result(0, "Id=haproxy.service\nMainPID=20\n", "")), []
    monkeypatch.setattr(os, "kill", lambda pid, number: signals.append((pid, number)))
    run_namesakes(host, daemon)
    for pid in (20, 21):
        run_unit(host, pid, "haproxy")
    run_container(host, 30, "etcd")
    run_container(host, 40, "kube-proxy", pod="kube-proxy-x7k2p", uid=API_UID)
    carry_out(host, LightRepair(action, daemon))
    assert signals == sent


def with_reservations(root: Path, **results: Result) -> RepairedHost:
    listed = {"containers": Result(0, "running\n", ""), "sandboxes": Result(0, "ID CREATED\nstarting now\n", "")}
    host = RepairedHost(root, **{**listed, **results})
    host.put("/etc/cni/net.d/10-flannel.conflist", json.dumps({"name": "cbr0"}))
    host.put("/etc/cni/net.d/87-podman.conflist", json.dumps({"name": "podman"}))
    for name, owner in {"10.0.0.2": "running", "10.0.0.3": "starting", "fd00::4": "gone", "lock": ""}.items():
        host.put(f"/var/lib/cni/networks/cbr0/{name}", f"{owner}\r\neth0")
    host.put("/var/lib/cni/networks/cbr0/10.0.0.5", "new\r\neth0", is_old=False)
    host.put("/var/lib/cni/networks/podman/10.88.0.2", "other\r\neth0")
    return host


def test_only_old_reservations_of_unknown_containers_are_released(tmp_path: Path) -> None:
    host = with_reservations(tmp_path)
    carry_out(host, LightRepair(repairs.RELEASE_ADDRESSES))
    assert host.names("/var/lib/cni/networks/cbr0") == ["10.0.0.2", "10.0.0.3", "10.0.0.5", "lock"]
    assert host.names("/var/lib/cni/networks/podman") == ["10.88.0.2"]


@pytest.mark.parametrize("listing", ["containers", "sandboxes"])
@pytest.mark.parametrize("result", [Result(0, "", ""), Result(124, "running\n", "timed out")])
def test_nothing_counts_as_leaked_unless_the_runtime_lists_its_containers(
    tmp_path: Path, listing: str, result: Result
) -> None:
    assert leaked_reservations(with_reservations(tmp_path, **{listing: result})) == []


class GeneratingPods(StaticPodHost):
    """kubeadm's manifest is the configuration that it was given."""

    def __init__(self) -> None:
        self.files = {
            "kube-apiserver": "    - --advertise-address=192.0.2.11\n    image: r.test/kube-apiserver:v1.36.3\n",
            "kube-scheduler": "broken",
        }

    def manifests(self) -> dict[str, str]:
        return dict(self.files)

    def generate_manifests(self, kubeadm: str, documents: list[dict[str, Any]], timeout: float) -> dict[str, str]:
        return dict.fromkeys(self.files, json.dumps(documents))

    def write_manifest(self, component: str, text: str) -> None:
        self.files[component] = text

    def health_problem(self, component: str, manifest: str) -> str:
        return ""

    def differences(self, component: str, manifest: str) -> list[str]:
        return []


def test_a_manifest_gets_the_stored_settings_and_its_own_hosts_version(tmp_path: Path) -> None:
    host, pods = RepairedHost(tmp_path), GeneratingPods()
    write(host, f"{paths.STATIC_PODS}/kube-scheduler.yaml", "broken")
    api = pods.files["kube-apiserver"]
    stored = {"apiVersion": "v1beta4", "kubernetesVersion": "v1.37.3", "scheduler": {"extraArgs": []}}
    manifest.rewrite_manifest(host, "kube-scheduler", pods, lambda: stored)
    init, cluster = json.loads(pods.files["kube-scheduler"])
    assert init["localAPIEndpoint"] == {"advertiseAddress": "192.0.2.11"}
    assert cluster == {**stored, "kubernetesVersion": "v1.36.3"}
    assert pods.files["kube-apiserver"] == api
    assert [path.read_text() for path in Path(host.real(REPLACED)).iterdir()] == ["broken"]


@pytest.mark.parametrize(("component", "stored"), [("kube-controller-manager", {"a": 1}), ("kube-scheduler", {})])
def test_a_manifest_is_not_written_from_settings_that_may_be_wrong(
    tmp_path: Path, component: str, stored: dict[str, Any]
) -> None:
    host, pods = RepairedHost(tmp_path), GeneratingPods()
    host.put(paths.CA_ROTATION)
    with pytest.raises(RefusedError):
        manifest.rewrite_manifest(host, component, pods, lambda: stored)
    assert pods.files == GeneratingPods().files


@pytest.mark.parametrize("problem", ["", "it is not running"])
def test_a_named_api_server_manifest_is_written_without_an_api_but_only_if_it_is_down(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, problem: str
) -> None:
    host, pods = RepairedHost(tmp_path), GeneratingPods()
    before = pods.files["kube-apiserver"]
    monkeypatch.setattr(pods, "health_problem", lambda _component, text: problem if text == before else "")
    monkeypatch.setattr(manifest, "DOWN_SECONDS", 0)
    monkeypatch.setattr(manifest, "read_versions", lambda _host: {"kubeadm_version": "1.36.3"})
    config: list[dict[str, Any]] = [
        {"kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": "192.0.2.11"}},
        {"kind": "ClusterConfiguration", "kubernetesVersion": "v1.37.3"},
    ]

    def no_api() -> dict[str, Any]:
        raise CommandError("The API is down")

    if problem:
        manifest.rewrite_manifest(host, "kube-apiserver", pods, no_api, config)
        assert json.loads(pods.files["kube-apiserver"])[1]["kubernetesVersion"] == "v1.36.3"
    else:
        with pytest.raises(RefusedError, match="does not stop a working kube-apiserver"):
            manifest.rewrite_manifest(host, "kube-apiserver", pods, no_api, config)
        assert pods.files["kube-apiserver"] == before
