# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recovering real etcd clusters from stored alarms until they accept writes again."""

from __future__ import annotations

import time
from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.http_client import probe
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import ApiError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd import operations as changes
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.join_locks import JoinEntry
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.membership_run import MembershipRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.orphan_cleanup import OrphanWatch
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.component_health import health_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import health_error
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.etcdutl import SnapshotTools
from tests.integration.etcd_cluster import EtcdCluster, Make, eventually
from tests.integration.servers import LOOPBACK, free_port, program
from tests.integration.support import run_module
from tests.integration.test_etcd_restore import ask, member, restored, revive, start_all, well

NAMES = ("e1", "e2", "e3")
SMALL_QUOTA = ("--quota-backend-bytes", str(1 << 20))
ALARMS = ("NOSPACE", "CORRUPT")


def raise_alarm(cluster: EtcdCluster, alarm: str, identity: str = "") -> None:
    """Raise NOSPACE by rewriting one key until etcd refuses, or CORRUPT the way a member would."""
    if alarm == "NOSPACE":
        with pytest.raises(ApiError, match="database space exceeded"):
            for _number in range(200):
                cluster.put("e1", "/registry/one", 16384)
    else:
        activate(cluster, alarm, identity)


def activate(cluster: EtcdCluster, alarm: str, identity: str = "") -> None:
    """Activate an alarm without its underlying cause."""
    owner = identity or cluster.info()["etcd"]["members"][0]["id"]
    request = {"action": "ACTIVATE", "memberID": str(int(owner, 16)), "alarm": alarm}
    cluster.api("e1").call("maintenance/alarm", request)


def saved(cluster: EtcdCluster, path: Path) -> Path:
    """A snapshot taken by the user with etcdctl. It uses the largest database, the only one certain to be full."""
    largest = max(cluster.members, key=lambda name: int(cluster.api(name).status()["dbSize"]))
    tools = SnapshotTools(Host(), str(program("etcd", "etcdctl")), str(program("etcd", "etcdutl")), 60)
    tools.save(cluster.members[largest].url, cluster.files(), str(path))
    return path


@pytest.mark.parametrize("alarm", ALARMS)
def test_a_snapshot_with_an_alarm_passes_its_drill(make: Make, tmp_path: Path, alarm: str) -> None:
    cluster = make("e1", flags=SMALL_QUOTA)
    raise_alarm(cluster, alarm)
    tools = {name: str(program("etcd", name)) for name in ("etcd", "etcdctl", "etcdutl")}
    asked = {"verify": "drill", "minimum_free_bytes": 0, "wait_seconds": 30, **tools}
    path = saved(cluster, tmp_path / "one.db")
    assert well(run_module("etcd_snapshot", {"state": "verified", "path": str(path), **asked}))["drill"]["revision"]
    if alarm == "NOSPACE":
        where = {"endpoints": [cluster.members["e1"].url], **cluster.files()}
        taken = well(run_module("etcd_snapshot", {"path": str(tmp_path / "backups" / "two.db"), **where, **asked}))
        assert taken["same_as_member"], "a backup is possible while etcd accepts no writes"


@pytest.mark.parametrize("alarm", ALARMS)
def test_survivors_data_with_an_alarm_become_a_cluster_that_accepts_writes(make: Make, alarm: str) -> None:
    cluster = make(*NAMES, flags=SMALL_QUOTA)
    raise_alarm(cluster, alarm)
    cluster.stop()
    data = cluster.directory / "e1"
    well(ask("prepared", data, **member(cluster)))
    well(ask("activated", data))
    revive(cluster).put("e1", "/registry/two", 16384)
    assert cluster.info()["etcd"]["findings"] == []


@pytest.mark.parametrize("alarm", ALARMS)
def test_a_restored_snapshot_with_an_alarm_accepts_writes_after_what_the_playbooks_do(
    make: Make, tmp_path: Path, alarm: str
) -> None:
    cluster = make(*NAMES, flags=SMALL_QUOTA)
    raise_alarm(cluster, alarm)
    path = saved(cluster, tmp_path / "one.db")
    for name, asked in restored(cluster, path).items():
        well(ask("prepared", cluster.directory / name, **asked))
    cluster.stop()
    for name in NAMES:
        well(ask("activated", cluster.directory / name))
    start_all(cluster)
    with pytest.raises(ApiError):
        cluster.put("e1", "/registry/two", 16384)
    # The same call as in playbooks/tasks/restore/free_etcd_space.yml.
    well(cluster.maintain("disarm", alarm="CORRUPT"))
    well(cluster.maintain("auto", allow_downtime=True))
    cluster.put("e1", "/registry/two", 16384)
    assert cluster.info()["etcd"]["findings"] == []


def test_a_member_that_is_only_nearly_full_is_freed_too(make: Make) -> None:
    """Otherwise the member would keep the warning that recommends this very run."""
    cluster = make("e1")
    for _number in range(100):
        cluster.put("e1", "/registry/one", 16384)
    cluster.stop()
    start_all(cluster)
    size = int(cluster.api("e1").status()["dbSize"])
    cluster.stop()
    cluster.flags = ("--quota-backend-bytes", str(int(size / 0.85)))
    start_all(cluster)
    assert [finding["level"] for finding in cluster.info()["etcd"]["findings"]] == ["warning"]
    activate(cluster, "NOSPACE")
    well(cluster.maintain("auto", allow_downtime=True))
    assert cluster.info()["etcd"]["findings"] == []


def test_an_etcd_without_space_is_healthy_for_the_api_servers_that_wait_for_it(make: Make) -> None:
    url = f"http://{LOOPBACK}:{free_port()}"
    cluster = make("e1", flags=(*SMALL_QUOTA, "--listen-metrics-urls", url))
    raise_alarm(cluster, "NOSPACE")
    assert probe(f"{url}/health", 5)[0] == 503
    assert health_error(health_url("etcd", f"    - --listen-metrics-urls={url}\n")) == ""
    raise_alarm(cluster, "CORRUPT")
    assert "503" in health_error(health_url("etcd", f"    - --listen-metrics-urls={url}\n"))


def test_corrupt_of_member_0_is_of_the_whole_cluster(make: Make) -> None:
    cluster = make("e1")
    cluster.put("e1", "/registry/one", 10)
    cluster.put("e1", "/registry/one", 10)
    raise_alarm(cluster, "CORRUPT", identity="0")
    assert "of the whole cluster" in cluster.info()["etcd"]["findings"][0]["found"]
    gate = cluster.gate("add_learner", "e2", peer_url="https://192.0.2.12:2380")
    for result in (gate, cluster.maintain("compact")):
        assert "the whole cluster has an active CORRUPT alarm" in result["error"]["found"]
    assert well(cluster.maintain("disarm"))["steps"] == ["disarm CORRUPT of the whole cluster"]
    cluster.put("e1", "/registry/one", 10)


def test_a_disabled_quota_is_never_full(make: Make) -> None:
    cluster = make("e1", flags=("--quota-backend-bytes", "-1"))
    assert cluster.info()["etcd"]["findings"] == []
    activate(cluster, "NOSPACE")
    assert well(cluster.maintain("auto"))["steps"] == ['disarm NOSPACE of "e1"']


def test_a_new_leader_renews_no_lease(make: Make) -> None:
    """A new leader resets every lease to its full TTL, which could be mistaken for a live join."""
    cluster = make(*NAMES)
    api = cluster.api("e1")
    entry = JoinEntry("join", lease=changes.grant_lease(api, 60))
    runner = SimpleNamespace(clock=time.monotonic, call_any_member=lambda call: call(api))
    watch = OrphanWatch(cast(MembershipRunner, runner), (), check_mode=True)
    time.sleep(3)
    assert not watch.is_renewed(entry)
    before = changes.lease_seconds(api, entry.lease)
    well(cluster.maintain("move_leader"))
    after = eventually(lambda: changes.lease_seconds(api, entry.lease), lambda seen: seen[2] > before[2])
    assert after[0] > before[0]
    assert not watch.is_renewed(entry)
