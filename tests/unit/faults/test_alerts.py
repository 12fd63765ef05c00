"""Each alert has a fault that triggers it.

The campaign measures until the alert fires, and always repairs the fault.
"""

from __future__ import annotations

import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from lab import settings
from lab.errors import LabError
from tests.e2e.support import Run, Site
from tests.faults.monitoring import alerts
from tests.faults.monitoring.alert_faults import (
    CLOCK,
    FAULTS,
    HOST_LOAD,
    WATCHDOG,
    WITH_ADDONS,
    WITH_PROXIES,
    AlertFault,
)
from tests.monitoring.rules import ALERTS

SCRIPTS = {
    f"{fault.name}, {part}, {machines}": script
    for fault in FAULTS
    for part in ("before", "cause", "fix")
    for machines, script in getattr(fault, part).items()
}


def test_every_alert_is_caused_once() -> None:
    caused = Counter(
        [WATCHDOG, CLOCK, *HOST_LOAD, *WITH_ADDONS, *WITH_PROXIES, *(name for fault in FAULTS for name in fault.alerts)]
    )
    assert caused == Counter(alert.name for alert in ALERTS)


def test_every_fault_is_mended_where_it_was_caused() -> None:
    for fault in FAULTS:
        caused = {name for machines in fault.cause for name in machines.split()}
        assert caused <= {name for machines in fault.fix for name in machines.split()}, fault.name
        assert caused or fault.power, fault.name
        assert caused | set(fault.power) <= set(alerts.MACHINES), fault.name


@pytest.mark.parametrize("name", SCRIPTS)
def test_the_shell_can_read_it(name: str) -> None:
    subprocess.run(["sh", "-n"], input=SCRIPTS[name], text=True, check=True)


class FakeMonitor:
    """Healthy until a fault is injected. The fault's alert then fires immediately or never."""

    def __init__(self, *, fires: bool) -> None:
        self.fires = fires
        self.firing = {WATCHDOG}

    def alerts(self) -> list[dict[str, Any]]:
        return [{"labels": {"alertname": name}, "state": "firing", "annotations": {}} for name in sorted(self.firing)]

    def received(self) -> set[str]:
        return self.firing

    def targets_down(self) -> list[str]:
        return []

    def fired(self, _seconds: float) -> set[str]:
        return {*self.firing, "ApiErrors"}

    def use_rules(self, _document: object) -> None:
        pass


FAULT = AlertFault("a machine is away", ("MachineDown",), {"w1 w2": "cause"}, {"w1 w2": "fix"}, told_by="w1")


def campaign(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, *, fires: bool = True
) -> tuple[alerts.AlertCampaign, list[str]]:
    made = alerts.AlertCampaign(Site(settings.load({"XDG_CACHE_HOME": str(tmp_path)}), alerts.MACHINES, tmp_path))
    monitor = FakeMonitor(fires=fires)
    done: list[str] = []

    def shell(script: str, name: str) -> str:
        word = script.rsplit(maxsplit=1)[-1]
        done.append(f"{name} {word.partition('.')[0]}")
        if word == "cause" and fires:
            monitor.firing = {WATCHDOG, "MachineDown"}
        if word == "fix":
            monitor.firing = {WATCHDOG}
        return ""

    monkeypatch.setattr(made, "monitor", monitor)
    monkeypatch.setattr(made, "shell", shell)
    monkeypatch.setattr(made, "install", lambda _version: "")
    for name in ("POLL_SECONDS", "LATE_SECONDS", "WELL_SECONDS"):
        monkeypatch.setattr(alerts, name, 0.0)
    monkeypatch.setattr(alerts, "waiting_times", lambda: {"MachineDown": 30 if fires else 0, "ApiErrors": 0})
    return made, done


def test_a_fault_is_measured_and_mended(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    made, done = campaign(monkeypatch, tmp_path)
    result = made.fault(FAULT)
    assert (result, result.note) == (
        "",
        "MachineDown (5m, here 30 s) after 0 s; healthy after 0 s; also fired: ApiErrors",
    )
    metrics = "w1 quorum-kubeadm-host-metrics"
    assert [sorted(done[:2]), done[2], sorted(done[3:5]), done[5]] == [
        ["w1 cause", "w2 cause"], metrics, ["w1 fix", "w2 fix"], metrics,
    ]  # fmt: skip


def test_an_alert_that_does_not_fire_is_a_problem_and_the_fault_is_mended(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    made, done = campaign(monkeypatch, tmp_path, fires=False)
    assert made.fault(FAULT) == "MachineDown did not fire"
    assert "w1 fix" in done


def test_a_cluster_that_stays_unwell_ends_the_campaign(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    made, _done = campaign(monkeypatch, tmp_path)
    monkeypatch.setattr(made.monitor, "targets_down", lambda: ["kube-api cp1: refused"])
    monkeypatch.setattr(made, "settle", str)
    rows = list(made.rows({7, 8}))
    assert [row.number for row in rows] == [1, 7]
    assert "kube-api cp1: refused" in rows[1].problem
    with pytest.raises(LabError):
        made.wait_well()


def test_no_fault_is_caused_without_a_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    made, done = campaign(monkeypatch, tmp_path)
    monkeypatch.setattr(made, "settle", lambda: "no samples")
    assert [(row.number, row.problem) for row in made.rows(())] == [(1, "no samples")]
    assert done == []


def test_a_kept_cluster_replaces_no_row(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    made, _done = campaign(monkeypatch, tmp_path)
    monkeypatch.setattr(made, "queries", str)
    monkeypatch.setattr(made, "settle", str)
    assert [row.number for row in made.rows({2}, reuse=True)] == [2]
    monkeypatch.setattr(made, "settle", lambda: "no samples")
    with pytest.raises(LabError, match="kept is not healthy: no samples"):
        made.rows({2}, reuse=True)


def test_selected_steps_get_a_cluster_and_continue_after_a_failure(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    made, _done = campaign(monkeypatch, tmp_path)
    monkeypatch.setattr(made, "settle", str)
    monkeypatch.setattr(made, "queries", lambda: "no samples")
    assert [(row.number, row.problem) for row in made.rows({2, 6})] == [(1, ""), (2, "no samples"), (6, "")]


def test_after_the_faults_only_features_that_are_off_may_lack_samples(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    made, _done = campaign(monkeypatch, tmp_path)
    lacking = ["thanos", "_addon", "_velero_", "local_proxy_"]
    monkeypatch.setattr(made.monitor, "count", lambda query: not any(word in query for word in lacking), raising=False)
    assert made.late_queries() == ""
    lacking.append("static_pod_stopped")
    assert "never seen: quorum_kubeadm_static_pod_stopped" in made.late_queries()


def test_a_long_wait_is_named_with_the_one_here() -> None:
    assert alerts.waits("MachineDown") == "5m"
    assert alerts.waits("BackupFailed") == "1h, here 180 s"
    assert alerts.waits("EtcdSlowDisk") == "10m, here 120 s"


def test_a_fault_does_not_wait_for_the_rates_of_others() -> None:
    def found(**states: str) -> list[dict[str, Any]]:
        return [{"labels": {"alertname": name}, "state": state} for name, state in states.items()]

    with_rates = ["ApiErrors", "EtcdSlowDisk", "MonitoringBroken", "ThanosBroken", "ThanosUploadsFailing"]
    with_rates += ["ApiSlow", "EtcdLeaderChanges", "EtcdProposalsFailing", "EtcdSlowNetwork", "PodStartupSlow"]
    assert sorted(alerts.LOOKING_BACK) == sorted(with_rates)
    going_on = found(EtcdSlowDisk="firing", DiskFull="pending")
    assert alerts.disturbing(going_on, ["VipTwice"]) == set()
    assert alerts.disturbing(going_on, ["EtcdSlowDisk"]) == {"EtcdSlowDisk"}
    assert alerts.disturbing(going_on, ["DiskFull"]) == {"DiskFull"}, "it would fire too early"
    assert alerts.disturbing(found(DiskFull="firing"), ["VipTwice"]) == {"DiskFull"}, "it ends when its fault does"


def test_a_fault_begins_while_a_rate_of_an_earlier_one_ends(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    made, _done = campaign(monkeypatch, tmp_path)
    monkeypatch.setattr(made.monitor, "firing", {WATCHDOG, "ApiErrors"})
    result = made.fault(FAULT)
    assert (result, "ApiErrors" in result.note) == ("", False), "it belongs to the earlier fault"


def test_in_the_end_every_alert_has_ended(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    made, _done = campaign(monkeypatch, tmp_path)
    monkeypatch.setattr(made, "play", lambda *_words: Run(0, "", {}, {"ok": True}))
    assert made.verify() == ""
    monkeypatch.setattr(made.monitor, "firing", {WATCHDOG, "ApiErrors"})
    with pytest.raises(LabError, match="ApiErrors"):
        made.verify()
