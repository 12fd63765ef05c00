# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""certificate_report: one table for all hosts, the list of problems below it, and the exit code."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.certificate import (
    CertificateStatus,
    parse_certificate,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health import verify_report
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.security import certificate_report as subject
from tests.unit.doubles.clock import datetime_at
from tests.unit.healthy_certificates import NOW, at, changed, cluster, host
from tests.unit.plugins.action.test_verify_report import args as verify_args
from tests.unit.plugins.action.test_verify_report import registered as verify_registered
from tests.unit.plugins.action.test_verify_report import run as run_verify


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subject, "datetime", datetime_at(NOW.timestamp))
    monkeypatch.setattr(verify_report, "datetime", datetime_at(NOW.timestamp))


def registered(
    certificates: Sequence[CertificateStatus], register: str = "__kube_certificates_info"
) -> dict[str, dict[str, Any]]:
    """The results that the hosts registered."""
    names = dict.fromkeys(one.host for one in certificates)
    return {
        name: {register: {"certificates": [one.result() for one in certificates if one.host == name]}} for name in names
    }


def run(
    monkeypatch: pytest.MonkeyPatch, hostvars: dict[str, Any], check: bool = False, **given: Any
) -> tuple[dict[str, Any], str]:
    """The action's result and its output."""
    printed: list[str] = []
    task = MagicMock(args=given, async_val=0, check_mode=check, diff=False)
    action = subject.Step(task, MagicMock(), MagicMock(), MagicMock(), MagicMock(), MagicMock())
    monkeypatch.setattr(action, "_display", MagicMock(display=printed.append))
    values = {"ansible_play_hosts_all": list(hostvars), "hostvars": hostvars}
    return action.run(task_vars=values), "\n".join(printed)


def line(printed: str, name: str, on: str) -> str:
    """Return the rows of the first table, which lists all certificates."""
    table = printed[: printed.find("STATUS", 10)]
    (found,) = [text for text in table.splitlines() if text.split()[1:3] == [name, on]]
    return " ".join(found.split())


def test_registered_result_is_parsed() -> None:
    for one in cluster():
        assert parse_certificate(json.loads(json.dumps(one.result()))) == one


@pytest.mark.parametrize("check", [False, True])
def test_healthy_cluster(monkeypatch: pytest.MonkeyPatch, check: bool) -> None:
    result, printed = run(monkeypatch, registered(cluster()), check)
    assert not result.get("failed")
    assert (result["changed"], result["counts"]) == (False, {"ok": 0, "warn": 0, "fail": 0})
    assert line(printed, "apiserver", "cp1") == "ok apiserver cp1 2027-08-20 12:00 265 d ca 6443 same"
    assert line(printed, "ca", "w1") == "ok ca w1 2036-08-17 12:00 3550 d itself -"
    assert line(printed, "scheduler-serving", "cp2").endswith("itself 10259 memory")
    assert printed.count("STATUS") == 1
    number = len(cluster())
    verdict = f"certificates: passed ({number} certificates on 4 hosts, 0 warnings, 0 failed)"
    assert printed.splitlines()[-1] == verdict
    # No certificate is listed twice.
    assert len(printed.splitlines()) == number + 2


def test_names_of_served_certificates(monkeypatch: pytest.MonkeyPatch) -> None:
    certificates = changed(cluster(), "cp1", "apiserver", sans=("cp1", "192.0.2.21", "192.0.2.10"))
    _result, printed = run(monkeypatch, registered(certificates))
    assert "        valid for cp1, 192.0.2.21, 192.0.2.10" in printed


def test_failures_fail_the_play_and_are_last(monkeypatch: pytest.MonkeyPatch) -> None:
    certificates = changed(cluster(), "cp2", "etcd-peer", not_after=at(3))
    certificates = changed(
        changed(certificates, "cp1", "admin.conf", not_after=at(20)), "cp2", "admin.conf", not_after=at(20)
    )
    result, printed = run(monkeypatch, registered(certificates))
    assert result["failed"]
    assert result["msg"].endswith("1 warnings, 1 failed): etcd-peer")
    assert line(printed, "etcd-peer", "cp2").startswith("FAIL etcd-peer cp2 2026-12-01 12:00 3 d etcd-ca 2380 same")
    assert line(printed, "etcd-peer", "cp1").startswith("ok")
    assert line(printed, "admin.conf", "cp1").startswith("WARN")
    # A problem that affects two hosts is reported in a single row.
    below = printed.rpartition("STATUS")[2]
    assert "cp1, cp2" in below
    assert below.index("admin.conf") < below.index("etcd-peer")
    assert below.count("-> run ansible-playbook quorum.kubeadm.renew_certificates -i INVENTORY") == 2


def test_limits_of_the_task(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = registered(changed(cluster(), "cp1", "apiserver", not_after=at(50)))
    assert run(monkeypatch, hosts, warn_days=60)[0]["counts"]["warn"] == 1
    assert run(monkeypatch, hosts, warn_days=60, fail_days=55)[0]["failed"]
    assert not run(monkeypatch, hosts)[0].get("failed")


@pytest.mark.parametrize(
    ("result", "found"),
    [
        ({"unreachable": True, "msg": "no route to host"}, "unreachable: no route to host"),
        ({"failed": False, "msg": "no Python"}, "no Python"),
        ({}, "was not checked"),
    ],
)
def test_host_without_a_result_fails(monkeypatch: pytest.MonkeyPatch, result: dict[str, Any], found: str) -> None:
    hosts = registered(cluster()) | {"w2": {"__kube_certificates_info": result}}
    got, printed = run(monkeypatch, hosts)
    assert got["failed"]
    assert found in printed
    assert "Check w2: power" in printed


def test_failed_metrics_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = registered(cluster())
    error = {"what": "The directory does not exist", "where": "/var/lib/x", "found": "nothing", "next": "make it"}
    hosts["w1"]["__kube_certificates_metrics"] = {"msg": "x", "error": error}
    hosts["cp1"]["__kube_certificates_metrics"] = {"changed": True}
    got, printed = run(monkeypatch, hosts)
    assert got["failed"]
    assert "metrics  w1" in printed
    assert "The directory does not exist: nothing (/var/lib/x)" in printed


@pytest.mark.parametrize("sign", ["unreachable", "exception", "module_stderr"])
def test_metrics_of_an_unreachable_host(monkeypatch: pytest.MonkeyPatch, sign: str) -> None:
    hosts = registered(cluster())
    hosts["w1"]["__kube_certificates_metrics"] = {"msg": "lost", sign: "x"}
    got, printed = run(monkeypatch, hosts)
    assert got["msg"].endswith(": metrics")
    assert "lost" in printed


def test_hosts_outside_the_limit_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    got, printed = run(monkeypatch, registered(host("cp1")), hosts=["cp1", "cp2", "w1"])
    assert not got.get("failed")
    assert "note: not checked, because this run was limited: cp2, w1" in printed


@pytest.mark.slow
def test_many_workers_are_summarized(monkeypatch: pytest.MonkeyPatch) -> None:
    many = [one for number in range(1, 1001) for one in host(f"w{number}", "worker")]
    many = changed(changed(many, "w7", "kubelet-client", not_after=at(3)), "w500", "ca", not_after=at(3500))
    got, printed = run(monkeypatch, registered([*host("cp1"), *many]))
    assert got["failed"]
    assert len(printed.splitlines()) < 50
    assert "cp1 and 999 more" in printed
    assert line(printed, "kubelet-client", "w7").startswith("FAIL")
    # The certificate that expires first is listed first.
    assert "w500 and 1000 more" in printed


def test_json_has_every_certificate(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    path = tmp_path / "certificates.json"
    certificates = changed(cluster(), "cp1", "etcd-server", served="other", served_serial="beef")
    got, printed = run(monkeypatch, registered(certificates), output="json", output_file=str(path))
    document = json.loads(printed)["certificates"]
    assert json.loads(path.read_text())["certificates"] == document
    assert (document["ok"], document["counts"]) == (False, {"ok": 0, "warn": 0, "fail": 1})
    assert len(document["certificates"]) == len(certificates)
    by_status = {(one["host"], one["name"]): one["status"] for one in document["certificates"]}
    assert [key for key, status in by_status.items() if status != "ok"] == [("cp1", "etcd-server")]
    (server,) = [one for one in document["certificates"] if (one["host"], one["name"]) == ("cp1", "etcd-server")]
    assert (server["served"], server["served_serial"], server["seconds_left"]) == ("other", "beef", 265 * 86400)
    assert got["failed"]
    assert list(tmp_path.iterdir()) == [path]


def verified(
    monkeypatch: pytest.MonkeyPatch, certificates: Sequence[CertificateStatus], **more: Any
) -> tuple[dict[str, Any], str]:
    hosts = verify_registered()
    for name, values in registered(certificates, "__kube_verify_node").items():
        hosts[name]["__kube_verify_node"] |= values["__kube_verify_node"]
    return run_verify(monkeypatch, verify_args(output="json", **more), hosts)


def rows(printed: str) -> list[dict[str, str]]:
    return [row for row in json.loads(printed)["verify"]["rows"] if row["check"] == "certificates"]


def test_verify_names_the_next_certificate_to_expire(monkeypatch: pytest.MonkeyPatch) -> None:
    certificates = changed([*host("cp1"), *host("w1", "worker")], "w1", "kubelet-client", not_after=at(100))
    result, printed = verified(monkeypatch, certificates)
    assert not result.get("failed")
    assert rows(printed) == [{
        "check": "certificates", "subject": "cp1, w1", "status": "ok", "next_step": "",
        "found": f"{len(certificates)} checked, kubelet-client on w1 expires first, in 100 d",
    }]  # fmt: skip


def test_verify_fails_shortly_before_the_expiry(monkeypatch: pytest.MonkeyPatch) -> None:
    certificates = changed(host("cp1"), "cp1", "apiserver", not_after=at(6))
    result, printed = verified(monkeypatch, certificates)
    assert result["failed"]
    assert [(row["status"], row["found"].split(" on ")[0]) for row in rows(printed)] == [
        ("fail", "apiserver: expires in 6 days")
    ]
    assert not verified(monkeypatch, certificates, certificate_fail_days=5)[0].get("failed")


def test_verify_without_results_has_no_rows(monkeypatch: pytest.MonkeyPatch) -> None:
    result, printed = run_verify(monkeypatch, verify_args(output="json"), verify_registered())
    assert not result.get("failed")
    assert rows(printed) == []


def test_expiry_of_the_ca_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    certificates = [replace(one, signer_not_after=at(90)) if one.name == "etcd-peer" else one for one in host("cp1")]
    _result, printed = verified(monkeypatch, certificates)
    assert "etcd-peer on cp1 expires first, in 90 d" in rows(printed)[0]["found"]


def test_expiry_is_checked_at_the_current_time(monkeypatch: pytest.MonkeyPatch) -> None:
    """The certificates may have been read earlier."""
    later = NOW + timedelta(days=260)
    monkeypatch.setattr(subject, "datetime", datetime_at(later.timestamp))
    got, printed = run(monkeypatch, registered(host("w1", "worker")))
    assert got["failed"]
    assert line(printed, "kubelet-client", "w1").startswith("FAIL")
