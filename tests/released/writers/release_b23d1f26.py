# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The imports resolve only in a checkout of that release.
# mypy: ignore-errors
"""Lets release b23d1f26 (0.4.0) write the formats that it introduced or extended."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from sample_file import write_missing
from tests.unit.plugins.module_utils.test_adopt_services import GuideWorker

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import plan as adoption_plan
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import paths
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import static_pod_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.patches import Patches
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile import host as restored_host
from ansible_collections.quorum.kubeadm.plugins.modules import static_pods_hold
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.adoption import inventory_file
from tests.unit import hand_built, rotation_world
from tests.unit.doubles.api import FakeApi
from tests.unit.plugins.module_utils import test_daemon_sets
from tests.unit.plugins.module_utils.fake_host import FakeHost
from tests.unit.plugins.modules.test_static_pods import OLD


def adopted_inventory(folder: Path) -> None:
    plane, worker = hand_built.HandBuiltNode("cp1"), hand_built.HandBuiltNode("w1")
    plane.add_flags(hand_built.API, "--event-ttl=2h")
    worker.kubelet_config |= {"maxPods": 90}
    request = hand_built.request(plane, worker)
    (folder / "controller").mkdir()
    text = inventory_file.render(adoption_plan.inventory_of(request, {}))
    inventory_file.write(folder / "controller" / inventory_file.NAME, text, [])


def adoption(folder: Path) -> None:
    """A worker whose adoption has started. Its record has more fields than that of b1871e9f."""
    with mock.patch("os.uname", return_value=SimpleNamespace(nodename="w1")):
        GuideWorker(folder / "w1").reach("started")


def kept_values(folder: Path) -> None:
    """A patch of an adopted control plane, and the value that stays out of the inventory."""
    manifest = "spec:\n  containers:\n  - name: kms\n    command:\n    - --token=example\n"
    files = {"kube-apiserver000+strategic.json": '{"token": "${kept:kms:--token}"}'}
    Patches(FakeHost(folder / "cp1"), [{"patches": {"files": files}}], {"kube-apiserver": manifest}).store()


def _stop_pods(root: Path, *, temporary: bool) -> FakeHost:
    """Run the module static_pods_hold. The pods have no processes."""
    host = FakeHost(root)
    for name, text in OLD.items():
        host.write(f"{paths.STATIC_PODS}/{name}.yaml", text)
    folders = {"MANIFESTS": host.real(paths.STATIC_PODS), "SAVED_MANIFESTS": host.real(paths.STATIC_PODS_KEPT)}
    with (
        mock.patch.multiple(static_pod_host, **folders),
        mock.patch.object(static_pod_host.StaticPodHost, "is_running", return_value=False),
        mock.patch.object(static_pods_hold, "Host", return_value=host),
    ):
        options = {"state": "stopped", "components": list(OLD), "temporary": temporary, "timeout": 1}
        static_pods_hold.execute(options, effects=True)
    return host


def stopped_pods(folder: Path) -> None:
    """cp1 has stopped its pods for a restart, and cp2 is fenced."""
    _stop_pods(folder / "cp1", temporary=True)
    _stop_pods(folder / "cp2", temporary=False)


def restore(folder: Path) -> None:
    """A control plane that restore_etcd has stopped."""
    host = _stop_pods(folder / "cp1", temporary=False)
    options = {"snapshot": "/backups/etcd.db", "snapshot_host": "", "lost_nodes": ["cp3"], "confirm": "kubernetes"}
    restored_host.write_record(host, restored_host.writer(host, effects=True), "restore_etcd", options)


def leak(folder: Path) -> dict:
    """A leaked admin.conf is shut out, and the rotation has not started."""
    world = rotation_world.World(folder)
    world.shut_out(mode="leak")
    return world.api.objects


def drained_node(_folder: Path) -> dict:
    """A cordoned Node, with the DaemonSet pods that worked before."""
    api = FakeApi().add(test_daemon_sets.NODES, test_daemon_sets.node("w1"), test_daemon_sets.node("w2"))
    test_daemon_sets.run_pod(api, "kube-proxy", "first")
    test_daemon_sets.call(api, "drained")
    return {path: obj for path, obj in api.objects.items() if path.startswith(test_daemon_sets.NODES)}


if __name__ == "__main__":
    write_missing("b23d1f26", adopted_inventory, adoption, kept_values, stopped_pods, restore, leak, drained_node)
