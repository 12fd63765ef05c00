"""The defragmentation timer acts only when it is safe, worthwhile, and holds the run lock."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import NoReturn

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import Clock
from ansible_collections.quorum.kubeadm.plugins.module_utils.defrag.api_servers import ApiServers
from ansible_collections.quorum.kubeadm.plugins.module_utils.defrag.run import NOTHING, defragment_if_worthwhile
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import SendError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.workloads import CONTROL_PLANE_LABEL
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import build_program
from tests.unit.doubles.api import ENDPOINT, FakeApi, reply
from tests.unit.plugins.module_utils.etcd.test_etcd_maintenance_plan import Etcd


@dataclass
class ScriptedLease:
    holder: str = ""
    lost_after: int = 100
    on_acquire: Callable[[], None] = lambda: None
    calls: list[str] = field(default_factory=list)

    def acquire(self) -> str:
        self.calls.append("acquire")
        self.on_acquire()
        return self.holder

    def require(self) -> None:
        if self.calls.count("require") == self.lost_after:
            raise RefusedError("The lock is lost")
        self.calls.append("require")

    def release(self) -> None:
        self.calls.append("release")


def cluster() -> FakeApi:
    api = FakeApi().on("GET /readyz", reply(200))
    for number in (1, 2, 3):
        metadata = {"name": f"cp{number}", "labels": {CONTROL_PLANE_LABEL: ""}}
        status = {"addresses": [{"type": "InternalIP", "address": f"192.0.2.{number}"}]}
        api.add("/api/v1/nodes", {"metadata": metadata, "status": status})
    return api


def servers(api: FakeApi) -> ApiServers:
    return ApiServers(
        lambda urls: KubeApi(api, urls, timeout=0), [ENDPOINT], 6443, Clock(api.clock.now, api.clock.sleep)
    )


def run(etcd: Etcd, lock: ScriptedLease, api: FakeApi | None = None) -> list[str]:
    return defragment_if_worthwhile(etcd.world(), etcd.look, lock, servers(api or cluster()))


def test_nothing_starts_while_an_api_server_is_down() -> None:
    etcd, api = Etcd(), cluster().on("*", SendError("connection refused"), endpoint="*.2:6443")
    assert run(etcd, ScriptedLease(), api) == ["Skipped, because the API server is not ready on cp2"]
    assert not etcd.done


def test_the_next_member_waits_until_the_api_servers_have_stayed_ready() -> None:
    etcd, api, steps_done = Etcd(), cluster(), []
    api.on("GET /readyz", lambda _request: reply(500) if 2 < api.clock.time < 40 else None, endpoint="*.2:6443")
    api.clock.after(48, lambda: steps_done.append(len(etcd.done)))
    run(etcd, ScriptedLease(), api)
    assert steps_done == [1]
    assert list(etcd.sizes.values()) == [[50, 50]] * 3


def test_an_api_server_that_does_not_recover_stops_the_run() -> None:
    etcd, lock = Etcd(), ScriptedLease()
    with pytest.raises(RefusedError, match="not ready on cp2"):
        run(etcd, lock, cluster().on("GET /readyz", None, reply(500), endpoint="*.2:6443"))
    assert (len(etcd.done), lock.calls[-1]) == (1, "release")


def test_members_take_turns_with_the_leader_last() -> None:
    etcd, lock = Etcd(), ScriptedLease()
    assert [line.split()[0] for line in run(etcd, lock)[:4]] == ["defragment", "defragment", "transfer", "defragment"]
    assert list(etcd.sizes.values()) == [[50, 50]] * 3
    assert lock.calls == ["acquire", *["require"] * 4, "release"]


@pytest.mark.parametrize(
    "etcd",
    [
        Etcd(size=99, used=1),
        Etcd(used=141),
        Etcd(dead=(3,)),
        Etcd(1),
        Etcd(2),
        Etcd(alarms=((2, "NOSPACE"),)),
        Etcd(learner=4),
    ],
    ids=["small", "mostly used", "member down", "one member", "two members", "alarm", "learner"],
)
def test_nothing_happens_unless_it_is_safe_and_worthwhile(etcd: Etcd) -> None:
    lock = ScriptedLease()
    (line,) = run(etcd, lock)
    assert line.startswith(("Skipped", NOTHING))
    assert (etcd.done, lock.calls) == ([], ["release"])


def test_another_run_comes_first() -> None:
    etcd = Etcd()
    assert "upgrade by alice" in run(etcd, ScriptedLease("upgrade by alice"))[0]
    assert not etcd.done


def test_a_silent_local_member_does_not_fail_the_unit() -> None:
    def silent() -> NoReturn:
        raise UnreachableError("No etcd endpoint answers", found="timed out")

    lines = defragment_if_worthwhile(
        replace(Etcd().world(), observe=silent), silent, ScriptedLease(), servers(cluster())
    )
    assert lines == ["Skipped: No etcd endpoint answers: timed out"]


def test_the_plan_is_made_again_under_the_lock() -> None:
    etcd = Etcd()
    assert run(etcd, ScriptedLease(on_acquire=lambda: etcd.dead.add(3)))[0].startswith("Skipped")
    assert not etcd.done


def test_a_lost_lock_stops_before_the_next_member() -> None:
    etcd, lock = Etcd(), ScriptedLease(lost_after=1)
    with pytest.raises(RefusedError, match="lost"):
        run(etcd, lock)
    assert (len(etcd.done), lock.calls[-1]) == (1, "release")


def test_the_tool_starts_without_the_collection(tmp_path: Path) -> None:
    (tmp_path / "defrag.pyz").write_bytes(build_program("defrag.main"))
    usage = subprocess.check_output([sys.executable, "-IS", str(tmp_path / "defrag.pyz"), "--help"], text=True)
    assert "the VIP first" in usage
