# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The renewal timer's script on a control plane with real kubeadm, etcd and kube-apiserver."""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software import host_program
from tests.integration.servers import LOOPBACK
from tests.integration.survivor import needs_namespaces
from tests.integration.test_certificate_renewal import RENEWED, Plane

pytestmark = needs_namespaces

# Creates the API objects that kubeadm and a kubelet would, and controls whether another run holds the lock.
CLUSTER = """
import json, shutil, sys, time
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import RunIdentity
api = open_api({"kubeconfig": "/etc/kubernetes/super-admin.conf", "endpoints": [], "timeout": 60}, False)
alice = RunIdentity("alice@laptop:10:aaaa", "upgrade.yml")
ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": "2026-01-01T00:00:00Z"}
def make(path, kind, version, metadata, **more):
    api.create(path, {"apiVersion": version, "kind": kind, "metadata": metadata, **more})
def fill(cluster):
    shutil.copy("/etc/kubernetes/super-admin.conf", "/etc/kubernetes/kubelet.conf")
    rbac = "rbac.authorization.k8s.io"
    make(f"/apis/{rbac}/v1/clusterrolebindings", "ClusterRoleBinding", f"{rbac}/v1", {"name": "kubeadm:cluster-admins"},
         roleRef={"apiGroup": rbac, "kind": "ClusterRole", "name": "cluster-admin"},
         subjects=[{"apiGroup": rbac, "kind": "Group", "name": "kubeadm:cluster-admins"}])
    core = "/api/v1/namespaces/kube-system"
    make(f"{core}/configmaps", "ConfigMap", "v1", {"name": "kubeadm-config"}, data={"ClusterConfiguration": cluster})
    make("/api/v1/nodes", "Node", "v1", {"name": "cp1", "labels": {"node-role.kubernetes.io/control-plane": ""}},
         status={"conditions": [ready], "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
                 "nodeInfo": {"kubeletVersion": "v1.36.3"}})
    for name in ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"):
        metadata = {"name": f"{name}-cp1", "labels": {"component": name, "tier": "control-plane"},
                    "annotations": {"kubernetes.io/config.mirror": "x"}}
        make(f"{core}/pods", "Pod", "v1", metadata,
             spec={"nodeName": "cp1", "containers": [{"name": name, "image": "none"}]})
        api.patch(f"{core}/pods/{name}-cp1/status", {"status": {"conditions": [ready]}})
for attempt in range(120):
    try:
        api.get("/api/v1/namespaces/kube-system")
        # The API server creates its default roles after it has begun to serve.
        api.get("/apis/rbac.authorization.k8s.io/v1/clusterroles/cluster-admin")
        break
    except KubeadmError:
        time.sleep(0.5)
if sys.argv[1] == "fill":
    fill(sys.argv[2])
    assert run_lease.acquire_or_renew(api, alice).body
else:
    run_lease.release(api, alice)
print("{}")
"""
# Runs the script as systemd would, then lists the remaining processes.
TIMER = """
import json, subprocess, sys
done = subprocess.run([sys.executable, "-I", *sys.argv[1:]], capture_output=True, text=True)
pids = subprocess.run(["pgrep", "-x", "etcd|kube-apiserver"], capture_output=True, text=True).stdout.split()
print(json.dumps({"code": done.returncode, "out": done.stdout, "err": done.stderr, "pids": pids}))
"""


ADDRESS = "192.0.2.1"


def _both(port: int) -> str:
    return f"https://{LOOPBACK}:{port},https://{ADDRESS}:{port}"


class Timer(Plane):
    """A control plane with the timer's configuration."""

    def __init__(self, directory: Path, life: str) -> None:
        super().__init__(directory, life)
        self.program, self.config = directory / "certificates.pyz", directory / "renewal.json"
        self.metrics = directory / "metrics"
        self.metrics.mkdir()
        self.program.write_bytes(host_program.build_program("certificates.timer_main"))
        told = {
            "host": "cp1", "roles": ["control_plane", "etcd"], "address": ADDRESS, "balanced": False,
            "endpoints": [f"https://{LOOPBACK}:6443"], "allow_downtime": True, "wait_minutes": 0, "gate_seconds": 30,
            "metrics_dir": str(self.metrics),
        }  # fmt: skip
        self.config.write_text(json.dumps(told))
        # kubeadm does not accept a loopback address for a control plane.
        for name, old, new in (
            ("kube-apiserver", f"bind-address={LOOPBACK}", "bind-address=0.0.0.0"),
            ("etcd", f"listen-client-urls=https://{LOOPBACK}:2379", f"listen-client-urls={_both(2379)}"),
            ("etcd", f"listen-peer-urls=https://{LOOPBACK}:2380", f"listen-peer-urls={_both(2380)}"),
        ):
            path = self.home / "manifests" / f"{name}.yaml"
            assert old in path.read_text()
            path.write_text(path.read_text().replace(old, new))

    def run(self, *commands: dict[str, Any]) -> list[Any]:
        """Run with a dedicated address on the host."""
        prepare = f"ip address add {ADDRESS}/32 dev lo"
        return super().run({"argv": ["bash", "-c", prepare]}, *commands)[1:]

    def timer(self) -> dict[str, Any]:
        return {"argv": [sys.executable, "-c", TIMER, str(self.program), "--config", str(self.config)]}

    def cluster(self, what: str) -> dict[str, Any]:
        return {"argv": [sys.executable, "-c", CLUSTER, what, json.dumps(self.documents[1])]}

    def metric(self, name: str) -> float:
        text = (self.metrics / "quorum_kubeadm_certificate_renewal.prom").read_text()
        return float(text.partition(f"\nquorum_kubeadm_certificate_renewal_{name} ")[2].split()[0])


def test_waits_for_a_playbook_and_renews_under_the_lock(tmp_path: Path) -> None:
    plane = Timer(tmp_path, "720h")
    _filled, busy, _free, done, again, look = plane.run(
        plane.cluster("fill"), plane.timer(), plane.cluster("free"), plane.timer(), plane.timer()
    )
    assert busy["code"] == 0, busy["err"]
    assert (
        "Postponed, because another run is changing this cluster: alice@laptop (process 10), playbook upgrade.yml"
        in busy["out"]
    )
    assert done["code"] == 0, done["err"]
    assert done["out"].count("renew ") == RENEWED
    assert "the new certificates are served" in done["out"]
    assert not set(done["pids"]) & set(busy["pids"]), "both were started again"
    assert (again["code"], again["out"].partition(";")[0]) == (0, "No certificate is due")
    assert again["pids"] == done["pids"]
    assert look == {"same": [True, True, True], "open": [], "kept": False, "marker": False}
    assert plane.metric("last_run_failed") == 0
    assert plane.metric("first_end_timestamp_seconds") > time.time() + 300 * 86400
    assert "PRIVATE" not in json.dumps([busy, done, again])


@pytest.mark.parametrize("life", ["1s", "720h"])
def test_without_an_api_nothing_changes_and_the_playbook_is_named(tmp_path: Path, life: str) -> None:
    plane = Timer(tmp_path, life)
    (plane.home / "manifests" / "kube-apiserver.yaml").unlink()
    time.sleep(1.5)
    done, check = plane.run(plane.timer(), plane.module(check=True))[:2]
    assert (done["code"], done["out"]) == (1, "")
    assert "nothing was changed" in done["err"]
    assert "ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY" in done["err"]
    assert len(check["plan"]["renew"]) == RENEWED, "all of it is still to be done"
    assert plane.metric("last_run_failed") == 1
