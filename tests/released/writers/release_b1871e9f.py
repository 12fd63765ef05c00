# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The imports resolve only in a checkout of that release.
# mypy: ignore-errors
"""Lets release b1871e9f write the formats that it introduced."""

from __future__ import annotations

import contextlib
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import yaml
from sample_file import write_missing

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import network_record, record
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan as adoption_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.services import UNIT_FLAGS
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.steps import NodeSteps
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import enable_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.host import EndpointHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import write_file
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import component_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.move import host as move_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.move.rewrite import Move
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.reboot_order import RebootRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.rotation.cluster import publish_progress
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.adoption import inventory_file
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import PENDING_FILE
from tests.unit import addon_world, hand_built, rotation_world
from tests.unit.plugins.action.test_user_kubeconfig import Cluster
from tests.unit.plugins.module_utils import test_endpoint_plan, test_endpoint_step
from tests.unit.plugins.module_utils.fake_host import FakeHost, ok
from tests.unit.plugins.modules import test_machine_info_machine_step_machine_wait as power

READY = {
    "name": "It is ready",
    "path": "/apis/apps/v1/namespaces/web/deployments/web",
    "expect": "status.readyReplicas",
}
CONTAINERD_DUMP = """version = 3
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc.options]
SystemdCgroup = true
"""


def addon_records(folder: Path) -> dict:
    """The records of an add-on with a gate, and of a pod network."""
    path = addon_world.addon_file(
        folder,
        namespace="web",
        objects=[addon_world.workload()],
        kubernetes={"oldest": "1.35", "newest": "1.37"},
        health=[READY],
        gates=[{**READY, "hint": "Wait for web"}],
    )
    (addon,) = addon_world.render(path)
    stored = [record.config_map(addon.record)]
    objects = [addon_world.thing("ConfigMap", name, namespace="kube-system") for name in ("cilium-config", "hubble")]
    api = SimpleNamespace(find=lambda _path: None, apply=stored.append, dry_run=False)
    with mock.patch.object(network_record, "ManifestRun") as run, mock.patch.object(network_record, "delete_all"):
        run().apply_all.return_value = {"changed": True, "diff": []}
        network_record.apply_network(api, "cilium", "1.19.0", objects, 0)
    return {f"{record.RECORDS}/{config_map['metadata']['name']}": config_map for config_map in stored}


def _hand_built_worker(root: Path) -> FakeHost:
    pids = {"kubelet.service": 11, "containerd.service": 12}

    def systemctl(argv: list[str]):
        unit = argv[-1]
        return ok(
            f"/etc/systemd/system/{unit}" if "FragmentPath" in argv else f"Id={unit}\nMainPID={pids.get(unit, 0)}\n"
        )

    host = FakeHost(root, {"systemctl": systemctl, "/usr/bin/containerd": ok(CONTAINERD_DUMP)})
    versions = {
        "kubelet": hand_built.VERSION,
        "kubeadm": hand_built.VERSION,
        "containerd": hand_built.RELEASE.containerd,
    }
    for name, version in versions.items():
        host.write(f"/usr/bin/{name}", f"#!/bin/sh\necho {name} v{version}\n").chmod(0o755)
    for unit in pids:
        host.write(f"/etc/systemd/system/{unit}", "[Service]\n")
    host.write("/proc/11/cmdline", "\0".join(["/usr/bin/kubelet", *UNIT_FLAGS]))
    host.write("/proc/12/cmdline", "/usr/bin/containerd")
    host.write("/etc/containerd/config.toml", CONTAINERD_DUMP)
    host.write("/etc/kubernetes/kubelet.conf", "server: https://10.0.0.21:6443\n")
    host.write("/var/lib/kubelet/config.yaml", hand_built.as_yaml(hand_built.HandBuiltNode("w1").stored_kubelet))
    host.write("/var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS=""\n')
    return host


def adoption(folder: Path) -> None:
    """A worker whose adoption has started."""
    data = {"kubelet": hand_built.as_yaml(hand_built.HandBuiltNode("w1").stored_kubelet)}
    api = SimpleNamespace(find=lambda _path: {"data": data})
    steps = NodeSteps(_hand_built_worker(folder / "w1"), lambda: api, [])
    with mock.patch("os.uname", return_value=SimpleNamespace(nodename="w1")):
        steps.reach("started", effects=True)


def adopted_inventory(folder: Path) -> None:
    request = hand_built.request(hand_built.HandBuiltNode("cp1"), hand_built.HandBuiltNode("w1"))
    (folder / "controller").mkdir()
    text = inventory_file.render(adoption_plan.inventory_of(request, {}))
    inventory_file.write(folder / "controller" / inventory_file.NAME, text, [])


def ca_rotation(folder: Path) -> dict:
    """A rotation of all CAs, killed on the second control plane after it has saved and replaced its certificates."""
    world = rotation_world.World(folder)
    world.machines["cp2"].write_manifest = mock.Mock(side_effect=rotation_world.KilledError)
    with contextlib.suppress(rotation_world.KilledError):
        world.run()
    cluster = Cluster(folder)
    before = set(cluster.objects)
    publish_progress(KubeApi(cluster, ["https://192.0.2.10:6443"], timeout=0), world.machines["cp1"].steps.record())
    return {path: obj for path, obj in cluster.objects.items() if path not in before}


def endpoint_change(folder: Path) -> None:
    """The records of a change of the VIP: on w1 while its kubelet restarts, and on w2 after the switch."""
    values = test_endpoint_plan.plan(test_endpoint_plan.cluster()).values
    switching = test_endpoint_step.Node(folder / "w1")
    EndpointHost(switching, 0).record(values["first_record"])
    switching.conf.write_text(test_endpoint_step.KUBECONFIG.replace(test_endpoint_step.OLD, test_endpoint_plan.OLD))
    switching.run = mock.Mock(side_effect=KeyboardInterrupt)
    with contextlib.suppress(KeyboardInterrupt):
        EndpointHost(switching, 0).switch_kubelet(test_endpoint_plan.NEW)
    EndpointHost(FakeHost(folder / "w2"), 0).record(values["last_record"])


def move(folder: Path) -> None:
    """A node that is moving from 10.0.0.2 to 10.0.0.121, after its pods were recreated."""
    with mock.patch.object(move_host, "RECORD", f"{folder}/w1{move_host.RECORD}"):
        host = move_host.MoveHost(move_host.MoveSettings("w1", [], [], 0))
        host.record(Move(("10.0.0.2",), ("10.0.0.121",)), recreated=True, effects=True)


def reboot(folder: Path) -> None:
    """A reboot of all machines: cp2 is done, cp3 has been told to reboot, and the others are queued."""
    for name in ("cp1", "cp2", "cp3", "w1"):
        host = power.machine(folder / name)
        stages = {"cp2": ("queued", "started", "done"), "cp3": ("queued", "started")}.get(name, ("queued",))
        for stage in stages:
            power.step(host, "record", stage=stage, selection=RebootRequest().selection)
        if name == "cp3":
            power.step(host, "reboot")


def shutdown(folder: Path) -> None:
    power.step(power.machine(folder / "w1"), "record", stage="shutdown")


def after_tasks(folder: Path) -> None:
    """The marker, with the content that the release's task file gives it."""
    tasks = yaml.safe_load(Path("playbooks/tasks/roll_before.yml").read_text())
    (file,) = tasks[1]["quorum.kubeadm.host_config"]["files"]
    target = Path(f"{folder}/w1{PENDING_FILE}")
    target.parent.mkdir(parents=True)
    write_file(str(target), file["content"], 0o644)


def enabling_encryption(folder: Path) -> None:
    """The marker of enable_encryption, killed before it restarts the API server."""
    root = folder / "cp1"
    host = enable_host.EnablingHost(
        mock.Mock(), path=f"{root}{enable_host.ENCRYPTION_CONFIG}", marker=f"{root}{enable_host.ENCRYPTION_MARKER}"
    )
    host.mode = lambda: enable_host.PLAINTEXT
    host._restart = mock.Mock(side_effect=KeyboardInterrupt)
    with contextlib.suppress(KeyboardInterrupt):
        host.decrypt(None)


def component_files_update(folder: Path) -> None:
    """A control plane whose audit policy was replaced, before its API server has started with it."""
    host, path = FakeHost(folder / "cp1"), f"{component_files.directory('kube-apiserver')}/policy.yaml"
    host.write(path, "level: Metadata\n")
    component_files.ComponentFileUpdate(host, {path: b"level: Request\n"}).apply()


def user_credential(folder: Path) -> dict:
    cluster = Cluster(folder)
    before = set(cluster.objects)
    cluster.issue(namespace="shop")
    return {path: obj for path, obj in cluster.objects.items() if path not in before}


if __name__ == "__main__":
    write_missing(
        "b1871e9f",
        *(addon_records, adoption, adopted_inventory, ca_rotation, endpoint_change, move, reboot, shutdown),
        *(after_tasks, enabling_encryption, component_files_update, user_credential),
    )
