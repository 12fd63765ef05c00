# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control planes' metrics for add-ons and Velero's schedules."""

from __future__ import annotations

import subprocess
import sys
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import Condition
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import LABEL, RECORDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import (
    APPLYING,
    KEY,
    AddonRecord,
    ObjectRef,
    config_map,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import addon_main, velero
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.addon_status import (
    FILE,
    FINISHED,
    READABLE,
    addon_metrics,
    read_checks,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.cron import next_run
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software import host_program
from tests.unit.doubles.api import FakeApi, reply

Object = dict[str, Any]


def api(answers: dict[str, Any]) -> FakeApi:
    """An API that has these objects or lists, by path. Other lists are empty, unless their kind is a custom one."""
    fake = FakeApi().on("GET /apis/*.io/*", reply(404)).read_only()
    for path, answer in answers.items():
        fake.on(f"GET {path}", answer)
    return fake


def workload(name: str, status: Object, **spec: int) -> Object:
    return {"metadata": {"name": name, "namespace": "n", "labels": {LABEL: "own"}}, "spec": spec, "status": status}


def at(text: str) -> float:
    return datetime.fromisoformat(f"{text}+00:00").timestamp()


def test_workloads_are_found_by_their_label_and_missed_by_their_record() -> None:
    refs = tuple(ObjectRef("apps/v1", "Deployment", "n", name) for name in ("ready", "deleted"))
    found = api(
        {
            RECORDS: [config_map(AddonRecord("own", "1", objects=(*refs, ObjectRef("v1", "Service", "n", "s"))))],
            "/apis/apps/v1/deployments": [workload("ready", {"readyReplicas": 2}, replicas=2)],
            "/apis/apps/v1/statefulsets": [
                workload("short", {"readyReplicas": 1}, replicas=2),
                workload("off", {}, replicas=0),
            ],
        }
    )
    assert read_checks(found) == {
        ("own", FINISHED): True,
        ("own", "Deployment n/ready is ready"): True,
        ("own", "Deployment n/deleted is ready"): False,
        ("own", "StatefulSet n/short is ready"): False,
        ("own", "StatefulSet n/off is ready"): False,
    }


@pytest.mark.parametrize(
    ("ready", "wanted", "down", "passed"), [(2, 3, 0, False), (2, 3, 1, True), (0, 1, 1, False), (0, 0, 0, True)]
)
def test_a_daemonset_may_lack_the_pods_of_nodes_that_are_down(ready: int, wanted: int, down: int, passed: bool) -> None:
    nodes = [{"status": {"conditions": [{"type": "Ready", "status": one}]}} for one in ["True", *["Unknown"] * down]]
    daemons = [workload("d", {"numberReady": ready, "desiredNumberScheduled": wanted})]
    found = read_checks(api({"/apis/apps/v1/daemonsets": daemons, "/api/v1/nodes": nodes}))
    assert found == {("own", "DaemonSet n/d is ready"): passed}


def test_one_broken_addon_hides_no_other() -> None:
    good = Condition("good", "/apis/x/v1/y", "state == 'ok'")
    health = (good, replace(good, name="bad", expect="state == 'x'"), replace(good, name="error", expect="length(z)"))
    damaged = {**config_map(AddonRecord("a", "1")), "data": {KEY: "{"}}
    records = [damaged, config_map(AddonRecord("b", "1", state=APPLYING, health=health))]
    assert read_checks(api({RECORDS: records, good.path: {"state": "ok"}})) == {
        ("a", READABLE): False,
        ("b", FINISHED): False,
        ("b", "good"): True,
        ("b", "bad"): False,
        ("b", "error"): False,
    }


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("0 2 * * *", "2026-03-05T02:00"),
        ("*/20 * * * *", "2026-03-04T10:20"),
        ("5 1/6 * * *", "2026-03-04T13:05"),
        ("0 9 * * SAT,sun", "2026-03-07T09:00"),
        ("0 9 20 * fri", "2026-03-06T09:00"),
        ("0 0 29 feb ?", "2028-02-29T00:00"),
        ("@weekly", "2026-03-08T00:00"),
        ("@every 1h30m", "2026-03-04T11:30"),
        ("CRON_TZ=Asia/Tokyo 0 2 * * 1-5", "2026-03-04T17:00"),
    ],
)
def test_the_next_run_after_a_wednesday_morning(expression: str, expected: str) -> None:
    assert next_run(expression, at("2026-03-04T10:00")) == at(expected)


@pytest.mark.parametrize("expression", ["", "daily", "60 * * * *", "*/0 * * * *", "0 0 30 2 *", "TZ=No/Where @daily"])
def test_an_invalid_schedule_has_no_next_run(expression: str) -> None:
    with pytest.raises(ValueError, match=r"five fields|out of range|never runs|time zone"):
        next_run(expression, 0.0)


def schedule(expression: str, **spec: bool) -> Object:
    metadata = {"name": "s", "namespace": "velero", "creationTimestamp": "2026-03-01T12:00:00Z"}
    return {"metadata": metadata, "spec": {"schedule": expression, **spec}}


def backup(day: int, phase: str = "Completed", owner: str = "s") -> Object:
    metadata = {"namespace": "velero", "labels": {velero.SCHEDULE_LABEL: owner}}
    return {"metadata": metadata, "status": {"phase": phase, "completionTimestamp": f"2026-03-0{day}T02:10:00Z"}}


@pytest.mark.parametrize(
    ("expression", "backups", "deadline"),
    [
        pytest.param("0 2 * * *", [], "2026-03-02T08:00", id="never succeeded"),
        pytest.param("0 2 * * *", [backup(3), backup(2)], "2026-03-04T08:00", id="daily"),
        pytest.param("@hourly", [backup(3)], "2026-03-03T04:00", id="hourly"),
        pytest.param(
            "0 2 * * *", [backup(2, "PartiallyFailed"), backup(3, owner="x")], "2026-03-02T08:00", id="others"
        ),
        pytest.param("daily", [], "2026-03-01T12:00", id="invalid"),
    ],
)
def test_the_deadline_follows_the_last_success(expression: str, backups: list[Object], deadline: str) -> None:
    answers = {f"{velero.API}/schedules": [schedule(expression)], f"{velero.API}/backups": backups}
    found = velero.read_schedules(api(answers))
    line = f'quorum_kubeadm_velero_deadline_timestamp_seconds{{namespace="velero",name="s"}} {at(deadline):.0f}\n'
    assert line in addon_metrics({}, found, 1.0)


def test_paused_schedules_and_clusters_without_velero_have_no_deadline() -> None:
    paused = {f"{velero.API}/schedules": [schedule("@daily", paused=True)], f"{velero.API}/backups": []}
    assert velero.read_schedules(api(paused)) == velero.read_schedules(api({})) == []


def test_a_failed_check_withdraws_the_last_results(tmp_path: Path) -> None:
    (tmp_path / FILE).write_text("old 1\n")
    words = [f"--kubeconfig={tmp_path}/missing", "--server=https://127.0.0.1", f"--directory={tmp_path}"]
    assert addon_main.main(words) == 1
    samples = [line for line in (tmp_path / FILE).read_text().splitlines() if not line.startswith("#")]
    assert samples == ["quorum_kubeadm_addons_checked_timestamp_seconds 0"]


def test_the_program_evaluates_conditions_without_installed_packages(tmp_path: Path) -> None:
    program = tmp_path / "program.pyz"
    program.write_bytes(host_program.build_program("monitoring.addon_main"))
    code = (
        f"import sys; sys.path.insert(0, {str(program)!r}); from {host_program.DOTTED}.monitoring import addon_main;"
        f"from {host_program.DOTTED}.addons.expressions import search; print(search('a[1]', {{'a': [1, 2]}}))"
    )
    assert subprocess.run([sys.executable, "-I", "-S", "-c", code], capture_output=True, check=True).stdout == b"2\n"
    assert not host_program.library_files(host_program.dependencies("monitoring.host_main"))
