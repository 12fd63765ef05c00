# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd_member against real etcd clusters: joins, removals and sweeps, each predicted by check mode.

etcd accepts a membership change only after its members have been connected for 5 s, so each cluster is reused for
several steps.
"""

from __future__ import annotations

import json
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.operations import read_prefix
from tests.integration.etcd_cluster import EtcdCluster, Make, eventually
from tests.integration.etcd_joins import QUICK, Process, change
from tests.integration.support import ROOT, _environment

NAMES = ("cp1", "cp2", "cp3")
FAST = {"sample_seconds": 0.5}
SWEEP = {**FAST, "orphan_seconds": 3, "wait_seconds": 30}


def predictable(result: dict[str, Any]) -> dict[str, Any]:
    """The part of the result that check mode must predict.

    It cannot know the ID of a member that does not exist yet.
    """
    assert not result.get("failed"), result
    members = [{**member, "id": None} for member in result["members"]]
    keys = ("changed", "steps", "arithmetic", "safety_warnings", "diff")
    return {**{key: result[key] for key in keys}, "members": members}


def same(cluster: EtcdCluster, state: str, unit: Process | None = None, **args: Any) -> dict[str, Any]:
    """Run in check mode, which must change nothing, then for real, which must do what check mode predicted."""
    before = listed(cluster)
    predicted = change(cluster, state, unit, check_mode=True, **args)
    assert listed(cluster) == before
    done = change(cluster, state, unit, **args)
    assert predictable(done) == predictable(predicted)
    return done


def listed(cluster: EtcdCluster, through: str = "cp1") -> list[tuple[str, str, bool]]:
    raw = cluster.api(through).members()["members"]
    return sorted((one.get("name", ""), one["peerURLs"][0], bool(one.get("isLearner"))) for one in raw)


def names(cluster: EtcdCluster, through: str = "cp1") -> list[str]:
    return [name for name, _url, _learner in listed(cluster, through)]


def keys(cluster: EtcdCluster, through: str = "cp1") -> list[str]:
    return sorted(read_prefix(cluster.api(through), "quorum.kubeadm/"))


def leader(cluster: EtcdCluster) -> str:
    seen = eventually(cluster.info, lambda result: result["etcd"]["leader"] is not None)["etcd"]["members"]
    return str(next(member["name"] for member in seen if member["leader"]))


def member_id(cluster: EtcdCluster, name: str) -> str:
    (found,) = [one["id"] for one in cluster.info()["etcd"]["members"] if one["name"] == name]
    return str(found)


@contextmanager
def running_join(cluster: EtcdCluster, name: str, **more: Any) -> Iterator[subprocess.Popen[str]]:
    """A join from another host, running in a separate process, whose etcd never comes up."""
    args = {
        "endpoints": cluster.others(name),
        "state": "promoted",
        "name": name,
        "peer_urls": [cluster.members[name].peer_url],
        **cluster.files(),
        **more,
    }
    process = subprocess.Popen(
        [sys.executable, "-m", "tests.integration.etcd_joins"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        cwd=ROOT, env={**_environment(), "PYTHONPATH": f"{ROOT}:{ROOT}/.build/collections"},
    )  # fmt: skip
    try:
        assert process.stdin is not None
        process.stdin.write(json.dumps(args) + "\n")
        process.stdin.flush()
        eventually(lambda: "" in names(cluster), lambda there: there)
        yield process
    finally:
        process.kill()
        process.wait()


def test_it_grows_is_finished_by_a_second_run_and_shrinks_again(make: Make) -> None:
    cluster = make(*NAMES)
    cluster.plan("cp4")
    unit = Process(cluster, "cp4")
    # Refused before anything starts, because the host has data from an earlier member.
    (cluster.directory / "cp4" / "member").mkdir(parents=True)
    with pytest.raises(RefusedError, match="has etcd data that belongs to no member of this cluster"):
        change(cluster, "promoted", unit, name="cp4")
    unit.archive_data("")
    assert names(cluster) == list(NAMES)

    grown = same(cluster, "promoted", unit, name="cp4")
    assert [step.split('"')[0].strip() for step in grown["steps"]] == [
        "add the learner",
        "start etcd on",
        "promote the learner",
    ]
    assert grown["arithmetic"] == "4 of 4 voters healthy, quorum 3, tolerance 1"
    assert grown["safety_warnings"] == ["4 voters tolerate 1 failures, the same as 3"]
    assert set(unit.initial.split(",")) == {f"{name}={one.peer_url}" for name, one in cluster.members.items()}
    assert grown["diff"]["after"].splitlines()[-1] == f"cp4 {cluster.members['cp4'].peer_url} voter"
    assert keys(cluster) == [], "claim and record are gone with the join"
    assert predictable(change(cluster, "promoted", unit, name="cp4"))["changed"] is False

    # The process died after the promotion, before it removed the marker file.
    unit.marker = True
    assert same(cluster, "promoted", unit, name="cp4")["steps"] == ['remove the initial cluster file of "cp4"']
    assert unit.marker is False

    # The leader hands over first. Going from 4 to 3 members still tolerates one failure, so no confirmation is needed.
    first = leader(cluster)
    staying = next(name for name in cluster.members if name != first)
    check = cluster.member("absent", check=True, through=staying, name=first, **FAST)
    shrunk = cluster.member("absent", through=staying, name=first, **FAST)
    assert predictable(shrunk) == predictable(check)
    assert [step.split()[0] for step in shrunk["steps"]] == ["transfer", "remove"]
    assert first not in names(cluster, staying)
    again = cluster.member("absent", through=staying, name=first, **FAST)
    assert predictable(again)["changed"] is False
    assert [member["id"] for member in again["members"]] == [member["id"] for member in shrunk["members"]]

    # Going from 3 to 2 members tolerates no failure.
    gone = next(name for name in sorted(cluster.members) if name not in (first, leader(cluster), staying))
    refused = cluster.member("absent", through=staying, name=gone, **FAST)
    assert refused["failed"]
    assert (
        "after its removal 2 of 2 voters are healthy, 2 are needed, leaving no failure tolerance"
        in refused["error"]["found"]
    )
    assert gone in names(cluster, staying)
    done = cluster.member("absent", through=staying, name=gone, confirm_no_tolerance=True, **FAST)
    assert not done.get("failed"), done
    assert f'"{gone}" is healthy' in done["safety_warnings"]
    assert len(names(cluster, staying)) == 2


def test_a_dead_member_is_replaced_by_its_id_and_without_a_quorum_nothing_moves(make: Make) -> None:
    cluster = make(*NAMES)
    dead = member_id(cluster, "cp3")
    cluster.members["cp3"].kill()
    cluster.plan("cp4")
    eventually(cluster.info, lambda seen: seen["etcd"]["healthy_voters"] == 2 and seen["etcd"]["leader"])
    # The last step of the plan is refused, so the learner is not added either.
    with pytest.raises(RefusedError, match="2 of 4 voters are healthy, 3 are needed"):
        change(cluster, "promoted", Process(cluster, "cp4"), name="cp4")
    check = cluster.member("absent", check=True, member_id=dead, **FAST)
    assert names(cluster) == list(NAMES)
    done = cluster.member("absent", member_id=dead, **FAST)
    assert predictable(done) == predictable(check)
    assert done["steps"] == [f'remove the member "cp3" with the ID {dead}']
    assert done["arithmetic"] == "2 of 2 voters healthy, quorum 2, tolerance 0"
    assert any("no other member may fail until one is added" in text for text in done["safety_warnings"])
    cluster.members.pop("cp3")
    replaced = same(cluster, "promoted", Process(cluster, "cp4"), name="cp4")
    assert replaced["arithmetic"] == "3 of 3 voters healthy, quorum 2, tolerance 1"

    cluster.members["cp4"].kill()
    cluster.members["cp2"].kill()
    for args in ({"state": "absent", "name": "cp4"}, {"state": "orphans_removed"}):
        refused = eventually(lambda: cluster.member(**args, **FAST, timeout=1), lambda seen: seen.get("failed", False))  # noqa: B023 - called in this turn of the loop
        assert "start the failed members first" in str(refused["error"]), refused


def test_a_learner_that_does_not_come_up_is_removed_and_the_voters_are_not_touched(make: Make) -> None:
    cluster = make(*NAMES)
    started = {name: one.server.process.pid for name, one in cluster.members.items() if one.server}
    cluster.plan("cp4")
    unit = Process(cluster, "cp4", delay=999)
    with pytest.raises(KubeadmError, match='"cp4" did not join') as caught:
        change(cluster, "promoted", unit, name="cp4", wait_seconds=8)
    assert "the learner was removed and the voters were not affected (3 of 3 voters healthy)" in caught.value.found
    assert names(cluster) == list(NAMES)
    assert keys(cluster) == []
    assert unit.calls[-1].startswith("discard ")
    with pytest.raises(KubeadmError, match="the disk is broken"):
        change(cluster, "promoted", Process(cluster, "cp4", broken="the disk is broken"), name="cp4")
    assert names(cluster) == list(NAMES)

    # The member starts and then freezes, so it never catches up.
    change(cluster, "present", Process(cluster, "cp4"), name="cp4")
    cluster.members["cp4"].freeze()
    with pytest.raises(KubeadmError, match="its lag is unknown") as caught:
        change(cluster, "promoted", None, name="cp4", wait_seconds=3)
    assert "the learner was removed and the voters were not affected (3 of 3 voters healthy)" in caught.value.found
    assert names(cluster) == list(NAMES)
    cluster.members["cp4"].kill()
    assert {
        name: one.server.process.pid for name, one in cluster.members.items() if one.server and name != "cp4"
    } == started
    # A plain second run converges.
    unit = Process(cluster, "cp4")
    unit.archive_data("")
    assert change(cluster, "promoted", unit, name="cp4")["changed"]


def test_killed_joins_are_finished_by_the_next_call(make: Make) -> None:
    cluster = make(*NAMES)
    cluster.plan("cp4")
    with running_join(cluster, "cp4", host="here", orphan_seconds=60) as process:
        assert len(keys(cluster)) >= 1
        process.send_signal(signal.SIGKILL)
    # The claim lasts for another minute, but a run on the same host takes it over immediately.
    assert [key.split("/")[1] for key in keys(cluster)][:1] == ["joins"]
    unit = Process(cluster, "cp4")
    began = time.monotonic()
    done = same(cluster, "promoted", unit, name="cp4")
    assert [step.split()[0] for step in done["steps"]] == ["start", "promote"]
    assert time.monotonic() - began < 20
    assert keys(cluster) == []
    # Another join, killed after its learner started. If etcd has already promoted it, that counts as success.
    cluster.plan("cp5")
    assert same(cluster, "present", Process(cluster, "cp5"), name="cp5")["steps"][-1] == 'start etcd on "cp5"'
    unit = Process(cluster, "cp5", marker=True)
    assert [step.split()[0] for step in same(cluster, "promoted", unit, name="cp5")["steps"]] == ["promote"]
    assert names(cluster) == ["cp1", "cp2", "cp3", "cp4", "cp5"]
    assert unit.marker is False


def test_a_running_join_survives_a_sweep_and_a_killed_one_does_not(make: Make) -> None:
    """The race: another host sweeps with a short timeout while a join has added its learner but not started it."""
    cluster = make(*NAMES)
    cluster.plan("cp4")
    with running_join(cluster, "cp4", orphan_seconds=3, wait_seconds=90) as process:
        swept = cluster.member("orphans_removed", **SWEEP)
        assert predictable(swept)["changed"] is False
        assert any("its join is running and renews its lock" in text for text in swept["safety_warnings"]), swept
        assert "" in names(cluster)
        # Removing it by ID is refused as well.
        unnamed = member_id(cluster, "")
        refused = cluster.member("absent", member_id=unnamed, **FAST)
        assert "its join is in progress" in refused["error"]["found"]
        assert process.poll() is None
        process.send_signal(signal.SIGKILL)
    # A final renewal or a leader election can extend the dead join's lease, so it may be reported as alive for a while.
    check = eventually(lambda: cluster.member("orphans_removed", check=True, **SWEEP), lambda seen: seen["changed"])
    assert "" in names(cluster)
    began = time.monotonic()
    swept = cluster.member("orphans_removed", **SWEEP)
    assert time.monotonic() - began < 20
    assert predictable(swept) == predictable(check)
    assert swept["steps"] == [
        f"remove the learner {unnamed} ({cluster.members['cp4'].peer_url}) with the ID {unnamed}, "
        "which never started and whose join was abandoned"
    ]
    assert names(cluster) == list(NAMES)
    assert keys(cluster) == []
    assert predictable(cluster.member("orphans_removed", **SWEEP))["changed"] is False

    # The other side of the race: the member starts while it is being watched, and its join succeeds.
    unit = Process(cluster, "cp4", delay=4)
    results: list[dict[str, Any]] = []
    joining = threading.Thread(target=lambda: results.append(change(cluster, "promoted", unit, name="cp4")))
    joining.start()
    eventually(lambda: "" in names(cluster), lambda there: there)
    while joining.is_alive():
        assert change(cluster, "orphans_removed", orphan_seconds=1)["steps"] == []
    joining.join()
    assert results[0]["arithmetic"] == "4 of 4 voters healthy, quorum 3, tolerance 1"


def test_a_learner_that_nobody_recorded_is_watched_before_it_is_swept(make: Make) -> None:
    """kubeadm's joins leave learners like this, with no claim and no record."""
    cluster = make(*NAMES)
    cluster.add_learner("cp4")
    kept = cluster.member("orphans_removed", joining=["cp4"], **SWEEP)
    assert predictable(kept)["changed"] is False
    assert any("a join is running on its host" in text for text in kept["safety_warnings"])
    assert keys(cluster) == []
    check = cluster.member("orphans_removed", check=True, **SWEEP)
    assert keys(cluster) == [], "check mode writes nothing"
    began = time.monotonic()
    swept = cluster.member("orphans_removed", **SWEEP)
    assert time.monotonic() - began > 2.5, "as long as the lease"
    assert predictable(swept) == predictable(check)
    assert names(cluster) == list(NAMES)

    # A learner that has started is never an orphan.
    cluster.add_learner("cp5")
    cluster.members.pop("cp4")
    cluster.start("cp5")
    eventually(lambda: "cp5" in names(cluster), lambda there: there)
    cluster.members["cp5"].kill()
    assert predictable(cluster.member("orphans_removed", **SWEEP))["changed"] is False
    gone = cluster.member("absent", name="cp5", **FAST)
    assert [step.split()[1:3] for step in gone["steps"]] == [["the", "learner"]]
    assert QUICK["orphan_seconds"] == SWEEP["orphan_seconds"]
