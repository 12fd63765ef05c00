# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The eviction guard's program and its service account, against a real API server."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import endpoint_query, guard_account
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import APPLY, MERGE, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node_heartbeat import LEASES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import build_program
from tests.integration.addon_cluster import World
from tests.integration.servers import LOOPBACK, Cluster, free_port

ACCOUNT = f"/api/v1/namespaces/kube-system/serviceaccounts/{guard_account.NAME}"
WORKER, HEARTBEAT = "guarded-worker", "2026-01-01T00:00:00.000000Z"
# This runs the program with the paths of the test, and with short pauses.
LAUNCHER = """
import importlib, json, sys
folder, package, paths = sys.argv.pop(), sys.argv.pop(), json.loads(sys.argv.pop())
sys.path.insert(0, folder + "/guard.pyz")
main = importlib.import_module(package + ".kubeadm.eviction_guard_main")
importlib.import_module(package + ".kube.eviction_guard").WINDOW_SECONDS = 0.4
vars(main).update(paths, PAUSE_SECONDS=0.3)
main.main()
"""


class Service:
    """The guard's processes, started and stopped as systemd does."""

    def __init__(self, cluster: Cluster, folder: Path) -> None:
        self.cluster, self.folder = cluster, folder
        (folder / "guard.pyz").write_bytes(build_program("kubeadm.eviction_guard_main"))
        self.paths = {name: folder / name for name in ("ADMIN_CONF", "EVICTION_GUARD_STATUS", "METRICS", "ENABLED")}
        self.paths["CONTROLLER_MANAGER_CONF"] = cluster.kubeconfig("guard-local.conf", token="unused")
        self.paths["ENABLED"].touch()
        self.use_endpoint(cluster.url)
        self.start()

    def use_endpoint(self, url: str) -> None:
        self.cluster.kubeconfig("guard-admin.conf", server=url).replace(self.paths["ADMIN_CONF"])

    def start(self) -> None:
        self.paths["EVICTION_GUARD_STATUS"].unlink(missing_ok=True)
        package = guard_account.__name__.removesuffix(".kube.guard_account")
        arguments = ["3600", json.dumps(self.paths, default=str), package, str(self.folder)]
        self.process = subprocess.Popen(
            [sys.executable, "-I", "-S", "-c", LAUNCHER, *arguments], start_new_session=True
        )

    def stop(self) -> None:
        os.killpg(self.process.pid, signal.SIGTERM)
        assert self.process.wait(20) == 0

    def status(self) -> dict[str, Any]:
        assert self.process.poll() is None
        with suppress(FileNotFoundError):
            return dict(json.loads(self.paths["EVICTION_GUARD_STATUS"].read_text()))
        return {}


@pytest.fixture
def service(cluster: Cluster, tmp_path: Path) -> Iterator[Service]:
    started = Service(cluster, tmp_path)
    yield started
    if started.process.poll() is None:
        os.killpg(started.process.pid, signal.SIGKILL)
        started.process.wait()


def test_the_service_from_its_first_start_to_its_removal(service: Service, kubeconfig: Path) -> None:
    world = World(kubeconfig)
    api, lease = world.admin, f"{LEASES}/{WORKER}"
    world.until(lambda: service.status().get("text") == "The API endpoint responds.")
    pid = service.process.pid
    (child,) = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    assert "Uid:\t65534\t65534\t65534" in Path(f"/proc/{child}/status").read_text()

    # A restore of an older snapshot loses the account. The endpoint fails before the guard has noticed.
    api.create(LEASES, {"metadata": {"name": WORKER}, "spec": {"renewTime": HEARTBEAT}})
    guard_account.delete_account(api)
    service.use_endpoint(f"https://{LOOPBACK}:{free_port()}")
    world.until(lambda: service.status()["extended"] and api.find(endpoint_query.PATH))
    assert api.get(lease)["spec"]["renewTime"] > HEARTBEAT
    world.until(lambda: "_extended_leases 0" not in service.paths["METRICS"].read_text())
    assert "_failing 0\n" in service.paths["METRICS"].read_text()
    api.delete(lease)

    service.stop()
    assert api.find(ACCOUNT)
    assert not service.paths["METRICS"].exists()
    service.use_endpoint(service.cluster.url)
    service.start()
    world.until(service.status)
    service.paths["ENABLED"].unlink()
    service.stop()
    assert not api.find(ACCOUNT)
    assert guard_account.NAME not in str(api.list("/apis/rbac.authorization.k8s.io/v1/rolebindings"))
    api.delete(endpoint_query.PATH)


def test_the_token_can_do_nothing_else(cluster: Cluster, kubeconfig: Path) -> None:
    world = World(kubeconfig)
    guard_account.create_account(world.admin)
    path = cluster.kubeconfig("guard.conf", token=guard_account.request_token(world.admin))
    api = open_api({"kubeconfig": str(path), "endpoints": [], "timeout": 5}, dry_run=False)
    world.until(lambda: api.raw("GET", endpoint_query.PATH).status == 404)
    assert endpoint_query.send_query(api) == endpoint_query.send_query(api) == endpoint_query.open_query(api)
    endpoint_query.answer_query(api, lambda: False)
    assert not endpoint_query.open_query(api)

    other = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "kube-scheduler"}}
    responses = [
        api.raw("GET", "/api/v1/secrets"),
        api.raw("PATCH", "/api/v1/nodes/any", {}, content_type=MERGE),
        api.raw("DELETE", f"{LEASES}/any"),
        api.raw("POST", endpoint_query.COLLECTION, other),
        api.raw("PATCH", f"{endpoint_query.COLLECTION}/kube-scheduler", other, content_type=APPLY),
        api.raw("POST", f"{ACCOUNT}/token", {}),
    ]
    assert {response.status for response in responses} == {403}
    guard_account.delete_account(world.admin)
