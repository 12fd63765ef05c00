# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""verify, status and repair_node on a cluster with local proxies."""

from __future__ import annotations

import json
import socket
import threading
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import health_probes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ApiNode, ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.plan import plan_repairs
from ansible_collections.quorum.kubeadm.plugins.module_utils.status.overview import with_proxy_line
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import ReadyzResponse, check_api_servers
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.endpoint_name import check_endpoint_name
from tests.unit.plugins.action.test_verify_report import ACTIVE, BALANCER, ROW, args, run
from tests.unit.plugins.module_utils.verify.test_verify_hosts import HEALTHY

PLANES = {"cp1": "192.0.2.11", "cp2": "fd00:0::12"}
OLD = {"cp0": "192.0.2.9", "cp1": "192.0.2.11"}
LAYOUT = {"local_proxy_url": "https://127.0.0.1:7445", "local_proxies": ["w1", "w2"], "control_plane_addresses": PLANES}
NOT_READY = {**ROW, "subject": "w1", "status": "fail", "found": "not Ready: Kubelet stopped posting node status"}
Rows = list[dict[str, Any]]


def worker(
    file: dict[str, str] = PLANES, running: dict[str, str] | None = None, down: str = "", unit: str = "active"
) -> dict[str, Any]:
    lines = ["1", "# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_fqdn srv_port"]
    for name, address in (file if running is None else running).items():
        lines.append(f"3 kube_api 1 {name} {address.replace(':0:', ':')} {0 if name in down else 2} 0 - 6443")
    backends = {name: f"[{address}]:6443" if ":" in address else f"{address}:6443" for name, address in file.items()}
    return {
        **HEALTHY,
        "kubernetes": {"kubelet_conf": {"server": "https://127.0.0.1:7445"}},
        "units": {"containerd": ACTIVE, "kubelet": ACTIVE, "haproxy": {"active": unit, "enabled": "enabled"}},
        "origin": {"haproxy": {"local_port": 7445, "backends": backends}},
        "health": {**HEALTHY["health"], "haproxy_servers": "\n".join(lines) if unit == "active" else ""},
    }


def verify(monkeypatch: pytest.MonkeyPatch, nodes: dict[str, Any], *rows: Any, **options: Any) -> Rows:
    given = {"vip": "", "balancers": [], "workers": ["w1", "w2"], "layout": LAYOUT, "cluster": {"rows": list(rows)}}
    hostvars = {name: {"__kube_verify_node": {"node": node}} for name, node in {"w2": worker(), **nodes}.items()}
    _result, printed = run(monkeypatch, args(**given | options, output="json"), hostvars)
    found: Rows = json.loads(printed)["verify"]["rows"]
    return found


def problems(rows: Rows) -> list[tuple[str, str, str]]:
    return [(row["check"], row["status"], row.get("blocked_by", "")) for row in rows if row["status"] != "ok"]


def test_healthy_proxies_are_one_row_and_there_is_none_for_a_vip(monkeypatch: pytest.MonkeyPatch) -> None:
    rows = verify(monkeypatch, {"w1": worker()})
    assert problems(rows) == []
    assert [(row["subject"], row["found"]) for row in rows if row["check"] in ("local proxy", "vip")] == [
        ("w1, w2", "each sends to cp1, cp2")
    ]


@pytest.mark.parametrize(
    ("node", "found", "step"),
    [
        (worker(OLD), "lacks cp2 and still has cp0", "--limit w1,kube_control_plane"),
        (worker({**PLANES, "cp1": "192.0.2.99"}), "has the old address of cp1", "--limit w1,kube_control_plane"),
        (worker(running=OLD), "has not loaded its configuration", "systemctl reload haproxy"),
        (worker(running={}), "does not respond", "systemctl restart haproxy"),
        (worker(down="cp1 cp2"), "no API server in service", "firewalls"),
        (worker(unit="inactive"), "haproxy is inactive", "repair_node"),
        ({**worker(), "origin": {"haproxy": None}}, "not configured", "change_endpoint"),
    ],
)
def test_a_broken_proxy_is_the_cause_of_its_node(
    monkeypatch: pytest.MonkeyPatch, node: dict[str, Any], found: str, step: str
) -> None:
    rows = verify(monkeypatch, {"w1": node}, NOT_READY)
    assert problems(rows) == [("local proxy", "fail", ""), ("nodes", "fail", "local proxy (w1)")]
    assert found in rows[-2]["found"]
    assert step in rows[-2]["next_step"]


def test_a_dead_control_plane_is_one_warning_for_all_proxies(monkeypatch: pytest.MonkeyPatch) -> None:
    rows = verify(monkeypatch, {"w1": worker(down="cp2"), "w2": worker(down="cp2")})
    assert problems(rows) == [("local proxy", "warn", "")]


@pytest.mark.parametrize(("read_hosts", "expected"), [(["w2"], []), (["w1"], [("local proxy", "warn", "")])])
def test_the_end_of_a_playbook_ignores_old_facts_and_only_warns(
    monkeypatch: pytest.MonkeyPatch, read_hosts: list[str], expected: list[Any]
) -> None:
    assert problems(verify(monkeypatch, {"w1": worker(OLD)}, diagnosis="advisory", read_hosts=read_hosts)) == expected


def test_a_dead_vip_does_not_explain_a_node(monkeypatch: pytest.MonkeyPatch) -> None:
    api = check_api_servers([ReadyzResponse("cp1", "u", 200, "")], ReadyzResponse("VIP", "https://192.0.2.10", 0, "no"))
    nodes = {"w1": worker(), "lb1": {**BALANCER, "addresses": []}}
    rows = verify(monkeypatch, nodes, NOT_READY, *(row.result() for row in api), vip="192.0.2.10", balancers=["lb1"])
    assert problems(rows) == [("vip", "fail", ""), ("nodes", "fail", ""), ("api", "fail", "vip (192.0.2.10)")]
    assert rows[-3]["found"].endswith("only clients outside the cluster are affected")


@pytest.mark.parametrize(
    ("statuses", "expected"),
    [
        ({"192.0.2.11": 200, "192.0.2.12": 200}, ["ok"]),
        ({"203.0.113.1": 200}, ["ok"]),
        ({"192.0.2.11": 200}, ["warn"]),
        ({"192.0.2.11": 200, "192.0.2.12": 200, "192.0.2.9": 0}, ["warn"]),
        ({"192.0.2.11": 0, "192.0.2.12": 0}, ["fail", "fail"]),
        ({}, ["warn"]),
    ],
)
def test_every_address_of_the_endpoint_name_counts(statuses: dict[str, int], expected: list[str]) -> None:
    responses = {address: ReadyzResponse("api", address, status, "") for address, status in statuses.items()}
    rows = check_endpoint_name("api.example.com", responses, {"cp1": "192.0.2.11", "cp2": "192.0.2.12"})
    assert [row.status for row in rows] == expected


def test_status_shows_the_proxies_in_place_of_a_missing_vip() -> None:
    summary, rows = {"VIP": "v", "Last backup": "b"}, [{**ROW, "check": "local proxy", "status": "fail"}]
    assert with_proxy_line(summary, rows, has_vip=False) == {"Proxies": "problems on cp1", "Last backup": "b"}
    assert list(with_proxy_line(summary, rows, has_vip=True)) == ["VIP", "Proxies", "Last backup"]


def test_repair_node_starts_a_stopped_proxy_and_restarts_nothing_for_a_stale_one() -> None:
    reports = {"w1": worker(unit="inactive"), "w2": worker(OLD)}
    machines = tuple(Machine(name, ("worker",), report=node, node=ApiNode(name)) for name, node in reports.items())
    snapshot = ClusterSnapshot(
        machines, datetime.now(timezone.utc), control_plane_addresses=PLANES, local_proxies=("w1", "w2")
    )
    plan = plan_repairs(snapshot, RollOptions(nodes=("w1", "w2")), reports)
    assert {name: inputs["repairs"] for name, inputs in plan.inputs.items()} == {
        "w1": [{"action": "start", "target": "haproxy"}]
    }
    assert "--limit w2,kube_control_plane" in str(plan.lines[-1])


def test_the_servers_are_read_from_the_admin_socket(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # The path of a socket must be short.
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(health_probes, "HAPROXY_SOCKET", "admin.sock")
    assert health_probes.read_proxy_servers(Host()) == ""
    with socket.socket(socket.AF_UNIX) as server:
        server.bind("admin.sock")
        server.listen()

        def echo() -> None:
            with server.accept()[0] as client:
                client.sendall(client.recv(100))

        threading.Thread(target=echo, daemon=True).start()
        assert health_probes.read_proxy_servers(Host()) == "show servers state kube_api\n"
