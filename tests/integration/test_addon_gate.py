# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The gates and removal conditions of rook-ceph.yml against a real API server, with a stand-in for Rook."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.quorum.kubeadm.plugins.action.addon_gate import check
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import gates, record
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.compatibility import parse_range
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import parse_condition, unmet
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import RECORDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from tests.integration.stand_ins import SteppedClock, create, custom_kind, set_ready
from tests.integration.support import COLLECTIONS, ROOT
from tests.integration.test_kube_drain import DrainTestNode, prepared  # noqa: F401 - a fixture

FILE = yaml.safe_load((ROOT / "playbooks" / "addons" / "rook-ceph.yml").read_text())
RECORD = record.AddonRecord(
    FILE["name"],
    FILE["version"],
    kubernetes=parse_range(FILE["kubernetes"], "kubernetes"),
    gates=tuple(parse_condition(raw, "gates") for raw in FILE["gates"]),
    removable=tuple(parse_condition(raw, "removable") for raw in FILE["removable"]),
)
DEPLOYMENTS = "/apis/apps/v1/namespaces/rook-ceph/deployments"
CLUSTERS = "/apis/ceph.rook.io/v1/namespaces/rook-ceph/cephclusters"
DEGRADED = {"PG_DEGRADED": {"message": "Degraded data redundancy"}}


class Rook:
    """An installed Rook with one OSD on `host.node`. `other` is a second node."""

    def __init__(self, host: DrainTestNode, cleanup: ExitStack) -> None:
        self.host, self.api, self.node, self.other = host, host.api, host.node, f"{host.node}0"
        self.time = SteppedClock()
        self.reported: list[str] = []
        for name in (self.node, self.other):
            set_ready(self.api, name)
        create(self.api, cleanup, RECORDS, record.config_map(RECORD))
        body = {"apiVersion": "ceph.rook.io/v1", "kind": "CephCluster", "metadata": {"name": "rook-ceph"}}
        self.ceph = create(self.api, cleanup, CLUSTERS, body)
        for name, app in (("rook-ceph-operator", "rook-ceph-operator"), ("rook-ceph-osd-0", "rook-ceph-osd")):
            labels = {"app": app}
            pod = {"containers": [{"name": "c", "image": "x"}], "nodeSelector": {"kubernetes.io/hostname": self.node}}
            spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
            create(self.api, cleanup, DEPLOYMENTS, {"metadata": {"name": name, "labels": labels}, "spec": spec})
            self.ready(name, 1)
        self.health("HEALTH_OK")

    def ready(self, deployment: str, replicas: int) -> None:
        self.host.status(DEPLOYMENTS, deployment, {"replicas": 1, "readyReplicas": replicas})

    def health(self, health: str, details: dict[str, Any] | None = None, age: float = 0) -> None:
        checked = (datetime.now(UTC) - timedelta(seconds=age)).strftime("%Y-%m-%dT%H:%M:%SZ")
        self.api.patch(self.ceph, {"status": {"ceph": None}})
        self.api.patch(self.ceph, {"status": {"ceph": {"health": health, "details": details, "lastChecked": checked}}})

    def interrupt(self) -> None:
        """Leave the storage node drained. Like the real OSD, this one starts when the node is uncordoned."""
        self.host.drain()
        self.ready("rook-ceph-osd-0", 0)
        self.time.controller = lambda: self.ready("rook-ceph-osd-0", int(not self.host.seen()[0]))

    def wait(self, *nodes: str, seconds: float = 600, **options: Any) -> list[str]:
        addons, request = gates.gated(record.read_records(self.api), ()), gates.GateRequest(nodes, seconds, **options)
        return gates.wait_for_gates(
            self.api, addons, request, self.time.clock, lambda closed: self.reported.extend(map(str, closed))
        )

    def check(self, **options: Any) -> dict[str, Any]:
        return check(self.api, {"nodes": [], "skip": [], "wait_seconds": 60, **options})


@pytest.fixture(scope="module")
def api(kubeconfig: Path) -> Iterator[KubeApi]:
    client = open_api({"kubeconfig": str(kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)
    client.create("/api/v1/namespaces", {"metadata": {"name": "rook-ceph"}})
    with custom_kind(client, "ceph.rook.io/v1", "CephCluster", "cephclusters"):
        yield client


@pytest.fixture
def rook(api: KubeApi, prepared: DrainTestNode) -> Iterator[Rook]:  # noqa: F811 - the imported fixture
    with ExitStack() as cleanup:
        yield Rook(prepared, cleanup)


def test_a_drain_waits_until_ceph_has_healed(rook: Rook) -> None:
    assert (rook.wait(rook.node), rook.time.time) == ([], 0)
    rook.health("HEALTH_WARN", DEGRADED)
    rook.time.controller = lambda: rook.time.time >= 20 and rook.health("HEALTH_OK")
    assert (rook.wait(rook.node), rook.time.time) == ([], 20)
    assert "add-on rook-ceph: expected: Ceph is healthy; found: HEALTH_WARN, Degraded data redundancy" in rook.reported


def test_the_timeout_says_what_is_unmet_and_what_to_do(rook: Rook) -> None:
    rook.health("HEALTH_WARN", DEGRADED)
    with pytest.raises(RefusedError) as caught:
        rook.wait(rook.node, seconds=12)
    for words in (
        f"It is not safe to drain {rook.node} now, after waiting 12 s",
        "Degraded data redundancy",
        "describe cephcluster",
        "-e addon_gate_seconds=SECONDS",
        "-e addon_gates_skip=rook-ceph",
    ):
        assert words in str(caught.value)
    assert (rook.time.time, rook.host.seen()) == (12, (False, False))


def test_a_harmless_warning_opens_the_gate_but_a_stale_status_does_not(rook: Rook) -> None:
    rook.health("HEALTH_WARN", {"RECENT_CRASH": {"message": "1 daemon has recently crashed"}})
    assert rook.check()["closed"] == []
    rook.ready("rook-ceph-operator", 0)
    assert [one["found"] for one in rook.check()["closed"]] == ["expected: Rook's operator is running"]
    rook.ready("rook-ceph-operator", 1)
    rook.health("HEALTH_OK", age=130)
    (stale,) = rook.check()["closed"]
    assert "Rook has checked Ceph" in stale["found"]


def test_a_resumed_run_continues_with_the_node_that_it_had_drained(rook: Rook) -> None:
    rook.interrupt()
    assert rook.check()["closed"]
    assert (rook.wait(rook.node, resume=True), rook.time.time, rook.host.seen()) == ([], 0, (True, True))


@pytest.mark.parametrize("in_batch", [False, True])
def test_a_resumed_run_returns_that_node_before_it_takes_another_one(rook: Rook, in_batch: bool) -> None:
    rook.interrupt()
    assert rook.wait(rook.other, *[rook.node] * in_batch, resume=True) == [f"uncordon {rook.node}"]
    assert (rook.time.time, rook.host.seen()) == (gates.POLL_SECONDS, (False, False))


def test_a_node_that_cannot_return_is_named_after_a_short_wait(rook: Rook) -> None:
    rook.interrupt()
    set_ready(rook.api, rook.node, ready=False)
    with pytest.raises(RefusedError, match=f"An interrupted run left {rook.node} out of service"):
        rook.wait(rook.other, resume=True)
    assert (rook.time.time, rook.host.seen()) == (gates.STRANDED_SECONDS, (True, True))


def test_a_second_storage_node_is_not_removed_along_with_the_first(rook: Rook) -> None:
    rook.interrupt()
    with pytest.raises(RefusedError, match=r"after waiting 130 s.*rook-ceph-osd-0"):
        rook.wait(rook.other, seconds=130, leaving=[rook.node, rook.other])
    assert rook.host.seen() == (True, True)


def test_a_dead_node_is_never_held_back_and_its_osds_are_named(rook: Rook) -> None:
    rook.health("HEALTH_ERR")
    set_ready(rook.api, rook.node, ready=False)
    assert (rook.wait(rook.node), rook.time.time) == ([], 0)
    assert rook.check(nodes=[rook.node])["gated"] == []
    cluster = rook.host.run("cluster_info", volumes_of=[rook.node, rook.other])["cluster"]
    assert cluster["ceph_osds"] == {rook.node: ["rook-ceph/rook-ceph-osd-0"]}
    assert cluster["ceph_nodes"] == {rook.node: True}


def test_skipping_is_reported_and_a_wrong_name_is_refused(rook: Rook) -> None:
    rook.health("HEALTH_ERR")
    skipped = rook.check(skip=["rook-ceph"])
    assert (skipped["gated"], skipped["closed"]) == ([], [])
    assert [one["found"] for one in skipped["findings"]] == ["drains do not wait for add-on rook-ceph"]
    assert skipped["installed"][0]["kubernetes"]["newest"] == FILE["kubernetes"]["newest"]
    with pytest.raises(InputError, match=r"addon_gates_skip.*rook\b.*rook-ceph"):
        rook.check(skip=["rook"])


def test_a_partly_removed_addon_has_no_gates(rook: Rook) -> None:
    rook.api.apply(record.config_map(replace(RECORD, state=record.REMOVING)))
    rook.api.delete(rook.ceph)
    assert rook.check() == {"installed": [], "gated": [], "closed": [], "findings": []}


def test_rook_is_removable_only_without_volumes_and_without_its_cluster(rook: Rook) -> None:
    csi = {"driver": "rook-ceph.rbd.csi.ceph.com", "volumeHandle": "1"}
    spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "csi": csi}
    volume = "/api/v1/persistentvolumes/in-ceph"
    rook.api.create("/api/v1/persistentvolumes", {"metadata": {"name": "in-ceph"}, "spec": spec})
    assert [one.found for one in unmet(rook.api, RECORD.removable)] == ["in-ceph", "rook-ceph"]
    rook.api.patch(volume, {"metadata": {"finalizers": None}})
    rook.api.delete(volume)
    assert [one.found for one in unmet(rook.api, RECORD.removable)] == ["rook-ceph"]
    rook.api.delete(rook.ceph)
    assert unmet(rook.api, RECORD.removable) == []


def test_the_task_files_stop_a_whole_batch(rook: Rook, kubeconfig: Path, tmp_path: Path) -> None:
    rook.health("HEALTH_WARN", DEGRADED)
    files = [str(ROOT / "playbooks" / "tasks" / f"{name}.yml") for name in ("addons/check_gates", "addons/gates")]
    tasks = [*({"ansible.builtin.import_tasks": file} for file in files), {"ansible.builtin.debug": {"msg": "DRAIN"}}]
    variables = {"__kube_api_kubeconfig": str(kubeconfig), "__cluster": {"api_urls": []}, "kube_api_via": "localhost"}
    playbook = tmp_path / "play.json"
    playbook.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "vars": variables, "tasks": tasks}]))
    program = str(Path(sys.executable).parent / "ansible-playbook")
    command = [program, "-i", f"{rook.node},{rook.other}", str(playbook), "-e", "addon_gate_seconds=1"]
    environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS)}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300, check=False)
    output = " ".join((done.stdout + done.stderr).split())
    assert done.returncode != 0, output
    assert f"Waiting to drain {rook.node}, {rook.other}: add-on rook-ceph: expected: Ceph is healthy" in output
    assert "It is not safe to drain" in output
    assert "DRAIN" not in output
