# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock process: its locking against a fake API, and its behavior as a real process."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock import lease as run_lease
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lock import TRUST_SECONDS, RunIdentity
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import controller_lock, lock_process
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock import state as run_state
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock.lock_process import LockJob, LockProcess
from tests.unit.doubles.api import reply
from tests.unit.lease_api import LeaseApi
from tests.unit.lease_server import DENIED

CLUSTER = "https://192.0.2.100:6443"
BOB = RunIdentity("bob@ci:20:bbbb", "upgrade.yml")


class Controller:
    """A controller, a run on it, and the API that its lock process uses."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.api = LeaseApi()
        self.seconds = 100.0
        self.state = path / "state"
        self.state.mkdir()
        self.kubeconfig = path / "admin.conf"

    def job(self, name: str = "alice@laptop:10:aaaa", **changes: Any) -> dict[str, Any]:
        return {
            "run": name,
            "playbook": "site.yml",
            "since": "2026-01-01T00:00:00Z",
            "cluster": CLUSTER,
            "kubeconfig": str(self.kubeconfig),
            "endpoints": [CLUSTER],
            "locks": str(self.path / "locks"),
            "state": str(self.state),
            "watched": os.getpid(),
            "started": run_state.process_start_time(os.getpid()),
            **changes,
        }

    def keeper(self, **changes: Any) -> LockProcess:
        return LockProcess(LockJob(**self.job(**changes)), lambda: self.api, clock=lambda: self.seconds)

    def begin(self) -> None:
        """Simulate cluster creation by writing its kubeconfig on the controller."""
        self.kubeconfig.touch()

    def wait(self, seconds: float) -> None:
        self.seconds += seconds
        self.api.clock.sleep(seconds)

    def require(self) -> dict[str, Any] | None:
        return run_state.require_held(str(self.state), clock=lambda: self.seconds, sleep=self.wait)


@pytest.fixture(name="world")
def _world(tmp_path: Path) -> Controller:
    return Controller(tmp_path)


def test_with_an_api_the_lock_is_a_lease_and_needs_two_requests(world: Controller) -> None:
    world.begin()
    held = world.keeper().acquire()
    assert (held["level"], held["token"], held["warning"], len(world.api.requests)) == ("lease", 1, "", 2)
    required = world.require()
    assert required
    assert (required["run"], required["confirmed"]) == ("alice@laptop:10:aaaa", 100.0)
    assert run_lease.read_holder(world.api)
    assert os.stat(world.state / "held.json").st_mode & 0o777 == 0o600


def test_a_recovery_does_not_wait_for_the_lease_if_no_api_server_has_etcd(world: Controller) -> None:
    world.begin()
    run_lease.acquire_or_renew(world.api, BOB)
    world.api.requests.clear()
    world.api.on(f"GET {run_lease.ETCD_CHECK}", reply(500))
    keeper = world.keeper(expects_outage=True)
    held = keeper.acquire()
    assert (held["level"], len(world.api.requests)) == ("controller", 1)
    assert "No API server can read from etcd" in held["warning"]
    with pytest.raises(RefusedError, match="bob@ci"):
        keeper.renew()


def test_only_a_run_that_may_hold_the_lease_waits_at_its_exit(world: Controller) -> None:
    world.begin()
    world.api.on(f"GET {run_lease.ETCD_CHECK}", reply(500))
    keeper = world.keeper(expects_outage=True)
    keeper.acquire()
    assert 0 < keeper.seconds_to_exit() < 1
    world.api.on(f"POST {run_lease.COLLECTION}", reply(504))
    keeper.renew()
    assert keeper.seconds_to_exit() == lock_process.EXIT_GRACE_SECONDS


@pytest.mark.parametrize("status", [200, 404, 429])
def test_a_recovery_is_refused_by_the_lease_unless_etcd_is_reported_down(world: Controller, status: int) -> None:
    world.begin()
    run_lease.acquire_or_renew(world.api, BOB)
    world.api.on(f"GET {run_lease.ETCD_CHECK}", reply(status))
    with pytest.raises(RefusedError, match="bob@ci"):
        world.keeper(expects_outage=True).acquire()


def test_the_lease_of_another_run_refuses_it_and_leaves_no_state(world: Controller) -> None:
    world.begin()
    run_lease.acquire_or_renew(world.api, BOB)
    with pytest.raises(RefusedError, match=r"bob@ci \(process 20\), playbook upgrade.yml.* until .*killed") as caught:
        world.keeper().acquire()
    assert caught.value.where == f"Lease kube-system/quorum-kubeadm, {CLUSTER}"
    assert world.require() is None


@pytest.mark.parametrize("status", [401, 403])
@pytest.mark.parametrize(("repairs", "is_admin_conf"), [(False, False), (False, True), (True, False)])
def test_a_rejected_credential_stops_the_run(
    world: Controller, status: int, repairs: bool, is_admin_conf: bool
) -> None:
    world.begin()
    world.api.on("* /apis/*", DENIED if status == 403 else reply(401))
    keeper = world.keeper(repairs_credentials=repairs, run_kubeconfig=str(world.kubeconfig) * is_admin_conf)
    with pytest.raises(RefusedError, match=f"rejects this run's credentials.*status {status}"):
        keeper.acquire()
    assert world.require() is None


def test_an_expired_admin_conf_does_not_stop_its_renewal(world: Controller) -> None:
    world.begin()
    world.api.on("*", reply(401))
    held = world.keeper(repairs_credentials=True, run_kubeconfig=str(world.kubeconfig)).acquire()
    assert (held["level"], "only valid on this Ansible host" in held["warning"]) == ("controller", True)


def test_an_api_server_without_etcd_is_an_outage_until_it_rejects_only_this_run(world: Controller) -> None:
    world.begin()
    world.api.on("*", DENIED)
    keeper = world.keeper()
    assert "The kubeconfig is not the cause" in keeper.acquire()["warning"]
    world.wait(TRUST_SECONDS)
    keeper.renew()
    assert world.require()
    world.api.on("GET /version", {})
    world.wait(TRUST_SECONDS)
    keeper.renew()
    with pytest.raises(RefusedError, match="lost the cluster lock"):
        world.require()


def gone(host: str = "") -> str:
    """Return the ID of a run whose process has exited."""
    ended = subprocess.Popen([sys.executable, "-c", ""])
    ended.wait()
    return f"carol@{host or socket.gethostname()}:{ended.pid}:cccc"


def lock(world: Controller, run: str) -> int:
    """Hold the kernel lock as another lock process would."""
    descriptor = controller_lock.acquire(str(world.path / "locks"), CLUSTER, {"run": run, "playbook": "reset.yml"})
    assert isinstance(descriptor, int)
    return descriptor


def test_runs_of_all_clusters_are_listed_until_they_end(world: Controller) -> None:
    directory = str(world.path / "locks")
    first, second = lock(world, "first"), controller_lock.acquire(directory, "https://192.0.2.1:6443", {"run": "other"})
    assert isinstance(second, int)
    assert sorted(controller_lock.running(directory)) == ["first", "other"]
    os.close(first)
    assert controller_lock.running(directory) == ["other"]
    os.close(second)


def test_the_lock_process_of_an_ended_run_is_waited_for(world: Controller) -> None:
    descriptor = lock(world, gone())
    with ThreadPoolExecutor() as pool:
        taken = pool.submit(world.keeper().acquire)
        time.sleep(2 * lock_process.POLL_SECONDS)
        assert not taken.done()
        os.close(descriptor)
        assert taken.result(10)["level"] == "controller"


@pytest.mark.parametrize("host", ["", "elsewhere"])
def test_the_wait_is_short_and_only_on_the_same_controller(
    world: Controller, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lock_process, "EXIT_GRACE_SECONDS", -lock_process.RETRY_SECONDS + (0.5 if not host else 100.0))
    descriptor = lock(world, gone(host))
    began = time.monotonic()
    with pytest.raises(RefusedError, match="carol@"):
        world.keeper().acquire()
    assert time.monotonic() - began < 5
    os.close(descriptor)


def test_lock_files_are_replaced_by_the_lease_once_there_is_an_api(world: Controller) -> None:
    keeper = world.keeper()
    assert keeper.acquire()["level"] == "controller"
    world.wait(TRUST_SECONDS)
    keeper.renew()
    assert keeper.seconds_until_renewal() == lock_process.RETRY_SECONDS
    required = world.require()
    assert required
    assert (required["level"], len(world.api.requests)) == ("controller", 0)
    world.begin()
    keeper.renew()
    assert keeper.seconds_until_renewal() == 10
    required = world.require()
    assert required
    assert (required["level"], required["token"]) == ("lease", 1)


def test_an_unreachable_api_is_recorded_and_retried(world: Controller) -> None:
    world.begin()
    world.api.down = True
    keeper = world.keeper()
    held = keeper.acquire()
    assert held["level"] == "controller"
    assert (
        "Until the API responds, the lock is only valid on this Ansible host. No API endpoint answered"
        in held["warning"]
    )
    world.api.down = False
    keeper.renew()
    assert keeper.seconds_until_renewal() == 10


def test_a_run_loses_the_lock_if_the_new_api_has_another_holder(world: Controller) -> None:
    keeper = world.keeper()
    keeper.acquire()
    world.begin()
    run_lease.acquire_or_renew(world.api, BOB)
    with pytest.raises(RefusedError, match="bob@ci"):
        keeper.renew()


def test_a_task_waits_while_the_api_is_unreachable(world: Controller) -> None:
    world.begin()
    keeper = world.keeper()
    keeper.acquire()
    world.api.down = True
    world.wait(TRUST_SECONDS - 0.1)
    keeper.renew()
    assert keeper.seconds_until_renewal() == lock_process.RETRY_SECONDS
    assert world.require()
    world.wait(0.1)
    began = world.seconds

    def until_it_is_back(seconds: float) -> None:
        world.wait(seconds)
        if world.seconds - began > 20:
            world.api.down = False
            keeper.renew()

    assert run_state.require_held(str(world.state), clock=lambda: world.seconds, sleep=until_it_is_back)
    assert 20 < world.seconds - began < 21


def test_a_task_is_refused_if_the_lock_is_not_renewed_in_time(world: Controller) -> None:
    world.begin()
    world.keeper().acquire()
    world.wait(TRUST_SECONDS)
    with pytest.raises(
        RefusedError, match=r"confirmed 85 s ago, and no API server renews it.* run the same playbook again"
    ):
        world.require()


def test_the_next_change_of_a_former_holder_is_refused(world: Controller) -> None:
    world.begin()
    keeper = world.keeper()
    keeper.acquire()
    world.wait(31)
    assert run_lease.acquire_or_renew(world.api, BOB).outcome == "taken over"
    with pytest.raises(RefusedError) as caught:
        keeper.renew()
    keeper.end(caught.value.found)
    began = world.seconds
    with pytest.raises(RefusedError, match=r"has lost the cluster lock.*held by bob@ci \(process 20\)"):
        world.require()
    assert world.seconds == began
    assert world.api.lease
    assert world.api.lease["spec"]["holderIdentity"] == BOB.id


def test_lock_files_replace_the_api_and_then_the_lease_is_acquired_again(world: Controller) -> None:
    """This happens after restoring a snapshot that contains another run's old Lease."""
    world.begin()
    keeper = world.keeper()
    keeper.acquire()
    taken = world.api.lease
    assert taken
    older = {**taken, "spec": {**taken["spec"], "holderIdentity": "x:1:y"}}
    run_state.note_lock_files(str(world.state))
    world.api.down = True
    world.wait(300)
    keeper.renew()
    assert keeper.seconds_until_renewal() == lock_process.RETRY_SECONDS
    required = world.require()
    assert required
    assert required["level"] == "claims"
    world.api.down, world.api.lease = False, older
    keeper.renew()
    assert keeper.seconds_until_renewal() == 10
    required = world.require()
    assert required
    assert (required["level"], required["token"]) == ("lease", 2)
    assert not run_state.has_lock_files(str(world.state)), "from now on only the Lease counts"


def test_a_restore_between_two_renewals_does_not_lose_the_lock(world: Controller) -> None:
    world.begin()
    keeper = world.keeper()
    keeper.acquire()
    run_state.note_lock_files(str(world.state))
    keeper.renew()
    world.api.lease = None
    keeper.renew()
    assert run_lease.acquire_or_renew(world.api, BOB).outcome == "refused"
    world.api.lease = None
    with pytest.raises(RefusedError, match="taken or deleted"):
        keeper.renew()


def test_a_run_that_takes_the_lease_of_a_restored_cluster_first_keeps_it(world: Controller) -> None:
    world.begin()
    keeper = world.keeper()
    keeper.acquire()
    run_state.note_lock_files(str(world.state))
    world.api.lease = None
    run_lease.acquire_or_renew(world.api, BOB)
    with pytest.raises(RefusedError, match="lost the cluster lock"):
        keeper.renew()


def test_the_end_releases_the_lease_and_stops_remaining_processes(world: Controller) -> None:
    world.begin()
    keeper = world.keeper()
    keeper.acquire()
    world.api.down = True
    keeper.end("the run has ended", sleep=lambda _seconds: setattr(world.api, "down", False))
    assert run_lease.acquire_or_renew(world.api, BOB).outcome == "acquired"
    with pytest.raises(RefusedError, match="the run has ended"):
        world.require()


@pytest.fixture(name="sleeper")
def _sleeper() -> Iterator[subprocess.Popen[bytes]]:
    process = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"])
    yield process
    process.kill()
    process.wait()


def begins(world: Controller, watched: subprocess.Popen[bytes], **changes: Any) -> dict[str, Any]:
    """Start a real lock process and return its output."""
    return lock_process.start(
        world.job(watched=watched.pid, started=run_state.process_start_time(watched.pid), **changes)
    )


def soon(done: Callable[[], bool], seconds: float = 5) -> bool:
    until = time.monotonic() + seconds
    while not done() and time.monotonic() < until:
        time.sleep(0.02)
    return done()


def free(world: Controller) -> bool:
    return controller_lock.read_holder(str(world.path / "locks"), CLUSTER) is None


def test_the_process_keeps_no_files_of_ansible_open(world: Controller, sleeper: subprocess.Popen[bytes]) -> None:
    held = begins(world, sleeper)
    keeper = held["pid"]
    assert os.getsid(keeper) == keeper != os.getsid(0)
    assert soon(lambda: {os.readlink(f"/proc/{keeper}/fd/{number}") for number in (1, 2)} == {"/dev/null"})
    command = Path(f"/proc/{keeper}/cmdline").read_text()
    assert "alice" not in command
    assert not free(world)
    refused = begins(world, sleeper, name="carol@laptop:11:cccc")
    assert refused["error"]["found"] == "alice@laptop (process 10), playbook site.yml, since 2026-01-01T00:00:00Z"
    assert begins(world, sleeper, name="carol@laptop:11:cccc", cluster="another")["level"] == "controller"


@pytest.mark.parametrize("reaped", [True, False])
def test_a_killed_run_releases_the_lock_at_once(
    world: Controller, sleeper: subprocess.Popen[bytes], reaped: bool
) -> None:
    begins(world, sleeper)
    sleeper.kill()
    if reaped:
        sleeper.wait()
    assert soon(lambda: free(world), 2)
    with pytest.raises(RefusedError, match="the run has ended"):
        world.require()


@pytest.mark.slow
def test_it_ends_with_its_run_even_during_a_hanging_request(
    world: Controller, sleeper: subprocess.Popen[bytes]
) -> None:
    world.kubeconfig.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "a",
        "clusters": [{"name": "a", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "a", "user": {"token": "none"}}],
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
    }))  # fmt: skip
    with socket.create_server(("127.0.0.1", 0)) as free_port:
        port = free_port.getsockname()[1]
    assert begins(world, sleeper, endpoints=[f"https://127.0.0.1:{port}"] * 8)["level"] == "controller"
    with socket.create_server(("127.0.0.1", port)) as deaf:
        deaf.settimeout(3 * lock_process.RETRY_SECONDS)
        asked, _address = deaf.accept()
        sleeper.kill()
        with asked:
            # This is how long the next run waits for the lock.
            assert soon(lambda: free(world), lock_process.EXIT_GRACE_SECONDS + lock_process.RETRY_SECONDS)
    with pytest.raises(RefusedError, match="the run has ended"):
        world.require()


def test_a_killed_lock_process_stops_its_run(world: Controller, sleeper: subprocess.Popen[bytes]) -> None:
    held = begins(world, sleeper)
    os.kill(held["pid"], signal.SIGKILL)
    assert soon(lambda: free(world))
    world.seconds = held["confirmed"] + TRUST_SECONDS
    with pytest.raises(RefusedError, match="the process that renews it has exited"):
        world.require()


def test_it_ends_on_request(world: Controller, sleeper: subprocess.Popen[bytes]) -> None:
    os.kill(begins(world, sleeper)["pid"], signal.SIGTERM)
    assert soon(lambda: free(world))


def test_a_reused_process_id_is_not_the_run(world: Controller, sleeper: subprocess.Popen[bytes]) -> None:
    lock_process.start(world.job(watched=sleeper.pid, started="1"))
    assert soon(lambda: free(world))


@pytest.mark.slow
def test_only_one_of_two_concurrent_runs_gets_the_lock(world: Controller, sleeper: subprocess.Popen[bytes]) -> None:
    for number in range(10):
        names = [f"alice@laptop:{number}:{side}" for side in "ab"]
        states = [world.path / f"state-{number}-{side}" for side in "ab"]
        for state in states:
            state.mkdir()
        with ThreadPoolExecutor(2) as pool:
            answers = list(pool.map(lambda n, s: begins(world, sleeper, name=n, state=str(s)), names, states))
        (winner,) = [answer for answer in answers if "error" not in answer]
        (loser,) = [answer for answer in answers if "error" in answer]
        assert f"process {number}" in loser["error"]["found"]
        os.kill(winner["pid"], signal.SIGTERM)
        assert soon(lambda: free(world))


def test_a_lock_process_that_cannot_start_is_an_error(world: Controller, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lock_process, "START", "raise SystemExit(1)")
    assert "failed to start" in lock_process.start(world.job())["error"]["what"]
