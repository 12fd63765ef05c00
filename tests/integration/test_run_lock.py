# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run lock with a real API. Each lock process behaves as if it ran on its own controller."""

from __future__ import annotations

import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError, RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import READ_SECONDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lock as run_lock
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import LockHolder
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import lock_process
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import state as run_state
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from tests.integration.servers import LOOPBACK, Cluster, client_context, free_port, start_cluster, start_etcd
from tests.integration.support import COLLECTIONS

PAIRS = 30


@dataclass
class Controllers:
    """Runs that hold or request the lock of one cluster."""

    cluster: Cluster
    kubeconfig: Path
    path: Path
    runs: list[subprocess.Popen[bytes]] = field(default_factory=list)

    def state(self, name: str) -> str:
        return str(self.path / name / "state")

    def begin(self, name: str) -> dict[str, Any]:
        """Start a run that acquires the lock. Returns the output of its lock process."""
        os.makedirs(self.state(name))
        run = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(120)"])
        self.runs.append(run)
        return lock_process.start(
            {
                "run": f"alice@{name}:{run.pid}:aaaa",
                "playbook": "site.yml",
                "since": "2026-01-01T00:00:00Z",
                "cluster": self.cluster.url,
                "kubeconfig": str(self.kubeconfig),
                "endpoints": [self.cluster.url],
                "locks": str(self.path / name / "locks"),
                "state": self.state(name),
                "watched": run.pid,
                "started": run_state.process_start_time(run.pid),
            }
        )

    def kill_runs(self) -> None:
        for run in self.runs:
            run.kill()
            run.wait()
        self.runs.clear()

    def holder(self) -> LockHolder | None:
        params = {"kubeconfig": str(self.kubeconfig), "endpoints": [], "timeout": 5}
        return run_lease.read_holder(open_api(params, dry_run=True))

    def token(self) -> int:
        lease = self.cluster.kubectl_json("-n", "kube-system", "get", "lease", "quorum-kubeadm")
        return int(lease["spec"]["leaseTransitions"])

    def is_free(self, seconds: float) -> bool:
        until = time.monotonic() + seconds
        while self.holder() and time.monotonic() < until:
            time.sleep(0.1)
        return self.holder() is None


@pytest.fixture(name="controllers")
def _controllers(cluster: Cluster, tmp_path: Path) -> Iterator[Controllers]:
    # Use a separate file, because every kubectl call rewrites the cluster's kubeconfig.
    made = Controllers(cluster, cluster.kubeconfig("run-lock.conf"), tmp_path)
    yield made
    made.kill_runs()
    assert made.is_free(run_lock.LEASE_SECONDS + 5)


def test_of_two_runs_started_together_exactly_one_goes_on(controllers: Controllers) -> None:
    token = 0
    for number in range(PAIRS):
        names = [f"{side}{number}" for side in ("left", "right")]
        began = time.monotonic()
        with ThreadPoolExecutor(2) as pool:
            answers = list(pool.map(controllers.begin, names))
        assert time.monotonic() - began < 5
        (winner,) = [answer for answer in answers if "error" not in answer]
        (loser,) = [answer for answer in answers if "error" in answer]
        assert (winner["level"], winner["warning"]) == ("lease", "")
        who, _colon, process = winner["run"].rpartition(":")[0].partition(":")
        assert f"{who} (process {process}), playbook site.yml, since 20" in loser["error"]["found"]
        assert winner["token"] > token
        token = winner["token"]
        controllers.kill_runs()
        assert controllers.is_free(2), "a killed run gives it back"
    assert controllers.token() == token


def test_a_holder_of_which_nothing_is_left_is_taken_over_when_its_lease_ends(controllers: Controllers) -> None:
    first = controllers.begin("first")
    os.kill(first["pid"], signal.SIGKILL)
    controllers.runs[0].kill()
    refused = controllers.begin("second")
    assert "unless it is renewed" in refused["error"]["found"]
    assert controllers.is_free(run_lock.LEASE_SECONDS + 1)
    second = controllers.begin("third")
    assert (second["level"], second["token"]) == ("lease", first["token"] + 1)


def test_a_stale_holders_next_change_is_refused(controllers: Controllers) -> None:
    """The lock process is frozen until the Lease expires, as on a suspended controller, and another run proceeds."""
    first = controllers.begin("first")
    os.kill(first["pid"], signal.SIGSTOP)
    assert run_state.require_held(controllers.state("first"))
    assert controllers.is_free(run_lock.LEASE_SECONDS + 1)
    second = controllers.begin("second")
    assert "error" not in second
    os.kill(first["pid"], signal.SIGCONT)
    began = time.monotonic()
    with pytest.raises(RefusedError, match=r"has lost the cluster lock.*held by alice@second"):
        run_state.require_held(controllers.state("first"))
    assert time.monotonic() - began < 5
    assert run_state.require_held(controllers.state("second"))
    time.sleep(run_lock.RENEW_SECONDS + 1)
    held = run_state.read(controllers.state("second"))
    assert held
    assert (held["lost"], held["confirmed"] > second["confirmed"]) == ("", True)


def test_what_kubectl_shows_of_it(controllers: Controllers) -> None:
    held = controllers.begin("first")
    lease = controllers.cluster.kubectl_json("-n", "kube-system", "get", "lease", "quorum-kubeadm")
    assert lease["spec"]["holderIdentity"] == held["run"]
    assert lease["spec"]["leaseDurationSeconds"] == 30
    assert lease["metadata"]["annotations"]["quorum.kubeadm/playbook"] == "site.yml"
    assert lease["spec"]["acquireTime"][:10] == time.strftime("%Y-%m-%d", time.gmtime())


def refuse(controllers: Controllers, home: Path, endpoints: list[str]) -> None:
    """Take the lock, then find a problem and fail, as any playbook might."""
    lock = {"kubeconfig": str(controllers.kubeconfig), "endpoints": endpoints}
    tasks = [
        {"quorum.kubeadm.run_lock": lock, "register": "taken"},
        {"ansible.builtin.fail": {"msg": "refused at level {{ taken.level }}"}},
    ]
    playbook = home / "refused.yml"
    playbook.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    own = {**os.environ, "ANSIBLE_HOME": str(home), "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS)}
    program = Path(sys.executable).parent / "ansible-playbook"
    done = subprocess.run([str(program), str(playbook)], env=own, capture_output=True, text=True, check=False)
    assert "refused at level lease" in done.stdout, done.stdout + done.stderr


def test_a_refused_run_releases_the_lease_although_other_endpoints_are_dead(
    controllers: Controllers, tmp_path: Path
) -> None:
    """A run is often refused because the VIP or a control plane is down. Each dead endpoint costs a timeout."""
    with ExitStack() as stack:
        silent = [stack.enter_context(socket.create_server((LOOPBACK, 0))) for _number in range(2)]
        dead = [f"https://{LOOPBACK}:{one.getsockname()[1]}" for one in silent]
        refuse(controllers, tmp_path, [*dead, controllers.cluster.url])
        assert controllers.is_free(2)


def test_a_user_without_a_role_is_told_from_an_api_server_without_etcd(tmp_path: Path) -> None:
    with ExitStack() as stack:
        etcd = start_etcd(tmp_path)
        stack.callback(etcd.server.stop)
        etcd_context = client_context(etcd.ca, etcd.client)
        etcd.server.wait(etcd_context, "/health")
        (tmp_path / "api").mkdir()
        cluster = start_cluster(tmp_path / "api", etcd)
        stack.callback(cluster.server.stop)
        cluster.server.wait(client_context(cluster.authority.pair, cluster.admin), "/readyz")
        user = cluster.kubeconfig("alice.conf", client=cluster.authority.issue("alice", "alice"))
        api = open_api({"kubeconfig": str(user), "endpoints": [], "timeout": 0}, dry_run=True)
        with pytest.raises(ApiError, match="403 Forbidden"):
            run_lease.read_holder(api)
        admin = open_api({"kubeconfig": str(cluster.kubeconfig("admin.conf")), "endpoints": [], "timeout": 0}, True)
        run_lease.require_etcd(admin)

        # A second voter that never starts takes the quorum away.
        connection = http.client.HTTPSConnection(LOOPBACK, urlsplit(etcd.url).port, timeout=30, context=etcd_context)
        stack.callback(connection.close)
        peer = {"peerURLs": [f"https://{LOOPBACK}:{free_port()}"]}
        connection.request("POST", "/v3/cluster/member/add", json.dumps(peer))
        assert connection.getresponse().status == 200
        # The server repeats the result of its last check for a second.
        time.sleep(2)
        began = time.monotonic()
        with pytest.raises(UnreachableError, match="No API server can read from etcd"):
            run_lease.require_etcd(admin)
        checked = time.monotonic()
        assert checked - began < READ_SECONDS
        assert "not a cluster administrator" in run_kubeconfig.problem(str(user), [cluster.url])
        assert run_kubeconfig.problem(str(cluster.kubeconfig("admin.conf")), [cluster.url]) == ""
        assert time.monotonic() - checked < run_kubeconfig.CHECK_SECONDS, "the credentials' check needs no etcd"
        cluster.server.process.kill()
        stack.callback(cluster.server.again().stop)

        def other_problem() -> str:
            with pytest.raises(UnreachableError) as raised:
                run_lease.read_holder(api)
            return "" if "RBAC rules from etcd" in raised.value.found else raised.value.found

        assert polling.wait(other_problem, 120) == ""
