"""The support bundle of a simulated cluster of 1,000 hosts, in which every log is longer than its share."""

from __future__ import annotations

from dataclasses import asdict
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import Row
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.overview import describe_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.support import cluster_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import (
    CUT,
    BundlePart,
    fit,
    is_cut,
    total_bytes,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import STATUS_REPORT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.support import support_archive, support_shares
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.archive import assemble
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.omissions import cut_lines, left_out_lines
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.shares import host_shares
from tests.unit.doubles.api import ApiRequest, FakeApi, Handler
from tests.unit.plugins.modules.test_support_info import MIB, NOW, SPAN, STATUS
from tests.unit.plugins.modules.test_support_info import request as make_request

LIMIT = 50 * MIB
PLANES = ("cp1", "cp2", "cp3")
LINE = "word " * 29 + "last\n"


def status_of(hosts: int, failing: int) -> dict[str, Any]:
    """The last workers fail."""
    workers = [f"w{number}" for number in range(1, hosts - 4)]
    roles = {name: ["control_plane", "etcd"] for name in PLANES} | {"lb1": ["lb"], "lb2": ["lb"]}
    roles |= {name: ["worker"] for name in workers}
    return STATUS | {
        "hosts": [asdict(describe_host(name, own, {}, {}, {})) for name, own in roles.items()],
        "problems": [Row("kubelet", name, "fail", "stopped").result() for name in workers[::-1][:failing]],
    }


def host_part(name: str, share: int) -> BundlePart:
    logs = ["kubelet", "containerd", "kernel", "kube-proxy", "flannel"]
    logs += ["kube-apiserver", "etcd", "kube-scheduler", "kube-controller-manager"] if name in PLANES else []
    files = {f"state/{number}.txt": LINE * 15 for number in range(22)}
    return BundlePart(fit(files | dict.fromkeys((f"{log}.log" for log in logs), LINE * 20000), share))


def paged(key: str, entries: list[dict[str, Any]]) -> Handler:
    def page(request: ApiRequest) -> dict[str, Any]:
        start = int(request.query.get("continue", 0))
        end = start + int(request.query["limit"])
        metadata = {"continue": str(end) if end < len(entries) else ""}
        return {key: entries[start:end], "columnDefinitions": [{"name": "Name"}], "metadata": metadata}

    return page


def event(reason: str, age: int) -> dict[str, Any]:
    return {"lastTimestamp": format_time(NOW - age), "reason": reason, "message": LINE[:100]}


def bundle(status: dict[str, Any]) -> dict[str, str]:
    system_events, row = [event("System", 900)] * 2000, {"cells": [LINE.strip()]}
    api = FakeApi().on("GET /api/v1/events", paged("items", [event("Busy", 60)] * 25000 + system_events))
    api.on("GET */kube-system/events", paged("items", system_events))
    for path, count in (("/api/v1/pods", 30000), ("*/kube-system/pods", 1000), ("/api/v1/nodes", 998)):
        api.on(f"GET {path}", paged("rows", [row] * count))
    parts = {f"hosts/{name}": host_part(name, share) for name, share in host_shares(status, (), LIMIT).items()}
    cluster, secrets = cluster_files.collect_cluster(api, SPAN, ["kube-system"])
    return assemble({"cluster": cluster, **parts}, status, secrets, "", LIMIT)


@pytest.mark.slow
@pytest.mark.parametrize("failing", [5, 300])
def test_a_bundle_of_1000_hosts_is_useful(failing: int) -> None:
    files = bundle(status_of(1000, failing))
    assert 0.8 * LIMIT < total_bytes(files) < LIMIT
    for name in PLANES:
        assert files[f"hosts/{name}/kube-apiserver.log"].count(LINE) > 2500
    for number in range(991, 996):
        assert files[f"hosts/w{number}/kubelet.log"].count(LINE) > 1000
    assert files["hosts/w1/state/0.txt"] == LINE * 15
    assert files["cluster/namespaces/kube-system/events.txt"].count("System") == 2000
    assert files["cluster/namespaces/kube-system/pods.txt"].count(LINE) == 1000
    assert files["cluster/nodes.txt"].count(LINE) == 998
    of_api, of_hosts = cut_lines(files)
    assert of_api == "Shortened: cluster/events.txt, cluster/pods.txt."
    assert "files of cp1, cp2, cp3" in of_hosts


def test_a_mass_failure_hides_no_other_one_and_the_omitted_hosts_are_counted() -> None:
    status = status_of(1000, 300)
    status["problems"] += [Row("disks", "w500", "fail", "full").result(), Row("clocks", "w600", "warn", "").result()]
    shares = host_shares(status, (), LIMIT)
    assert {"w500", "w600", "lb1", "w1"} < set(shares)
    failing, others = left_out_lines([host["name"] for host in status["hosts"] if host["name"] not in shares], status)
    assert f"{309 - len(shares)} workers with a failure (w696, " in failing
    assert "691 workers without a failure (w3, " in others


def test_unreachable_hosts_take_no_room_from_a_node_that_is_not_ready() -> None:
    status = status_of(1000, 300)
    status["hosts"][504]["ready"] = False
    dead = {row["subject"] for row in status["problems"]}
    shares = host_shares(status, dead, LIMIT)
    assert dead.isdisjoint(shares)
    assert shares["cp1"] > shares["w500"] > shares["w1"]
    assert host_shares(status, [host["name"] for host in status["hosts"]], LIMIT) == {}


@pytest.mark.parametrize(("hosts", "mib"), [(7, 1), (7, 50), (80, 50), (1000, 500)])
def test_all_hosts_are_collected_if_there_is_room(hosts: int, mib: int) -> None:
    shares = host_shares(status_of(hosts, 1), (), mib * MIB)
    assert len(shares) == hosts
    assert sum(shares.values()) < mib * MIB


def test_the_newest_events_are_kept_and_each_limit_is_stated(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster_files, "MOST_OBJECTS", 2)
    monkeypatch.setattr(cluster_files, "MOST_EVENTS_READ", 5)
    api = FakeApi().on("GET /api/v1/events", [event(f"Age{age}", age) for age in (9000, 9000, 3, 1, 2, 4)])
    text = cluster_files.collect_cluster(api, SPAN, [])[0].files["events.txt"]
    assert [line.split()[2] for line in text.splitlines()] == ["Age2", "Age1", "newest", "first"]
    assert is_cut(text)


def test_a_table_that_is_cut_keeps_its_header() -> None:
    assert fit({"pods": "NAMESPACE  NAME\n" + LINE * 9}, 300) == {"pods": f"{CUT}NAMESPACE  NAME\n{LINE}"}


def test_the_run_and_the_summary_page_say_what_is_missing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    status = status_of(1000, 5)
    hostvars: dict[str, Any] = {host["name"]: {} for host in status["hosts"]}
    variables = {STATUS_REPORT: {"status": status}, "hostvars": hostvars, "ansible_play_hosts_all": list(hostvars)}
    options = {"request": make_request(tmp_path, max_mib=50), "api": {"endpoints": []}, "endpoints": []}
    step = Mock(_task=Mock(check_mode=False), _collect_cluster=Mock(return_value={"part": BundlePart().pack()}))
    monkeypatch.setattr(support_archive, "host_part", lambda _name, _hostvars: BundlePart({"a.log": CUT + LINE}))

    support_archive.Step.plan(step, options | support_shares.Step.plan(step, options, variables), variables)

    _path, left_out, cut, advice, _review = step.messages.display.call_args.args[0].splitlines()
    assert left_out.startswith("Left out to keep the size limit: 980 workers without a failure (w11, ")
    assert left_out in step._write.call_args.args[2]["index.html"]
    assert cut.startswith("Cut to the newest lines: 20 files of cp1, ")
    assert "support_max_mib" in advice
