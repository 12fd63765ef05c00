"""One load balancer holds the VIP, only backends signed by the cluster CA are used, and the VIP fails over."""

from __future__ import annotations

import csv
import os
import time
from collections.abc import Callable
from pathlib import Path

import pytest
import testinfra
from testinfra.host import Host

from lab import settings as lab_settings
from tests.scenarios import scenario_lab

LAB = lab_settings.load({**os.environ, "LAB_NAME": scenario_lab("kube_lb")})
VIP = LAB.vip
NAMES = ("lb1", "lb2")


@pytest.fixture(scope="module")
def balancers() -> dict[str, Host]:
    config = str(Path(os.environ["SCENARIO_DIRECTORY"]) / "ssh_config")
    return {name: testinfra.get_host(f"ssh://{name}", ssh_config=config) for name in NAMES}


def holders(balancers: dict[str, Host]) -> list[str]:
    return [name for name, host in balancers.items() if f" {VIP}/" in host.check_output("ip -4 -o addr show dev eth0")]


def until(condition: Callable[[], bool], seconds: float) -> float:
    """Wait for the condition and return the elapsed seconds. Fails on timeout."""
    began = time.monotonic()
    while not condition():
        assert time.monotonic() - began < seconds, f"not within {seconds} s"
        time.sleep(0.2)
    return time.monotonic() - began


def admin(host: Host, command: str) -> str:
    return str(host.check_output("echo %s | socat -t 5 - UNIX-CONNECT:/run/haproxy/admin.sock", command))


def stats(host: Host) -> dict[str, dict[str, str]]:
    """HAProxy's statistics of each API server."""
    rows = csv.DictReader(admin(host, "show stat").splitlines())
    return {row["svname"]: row for row in rows if row["# pxname"] == "kube_api" and row["svname"].startswith("w")}


def servers(host: Host) -> dict[str, str]:
    """State of each API server, as HAProxy sees it."""
    return {name: row["status"].split()[0] for name, row in stats(host).items()}


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("service", ["haproxy", "keepalived"])
def test_services_run_and_come_back(balancers: dict[str, Host], name: str, service: str) -> None:
    assert balancers[name].service(service).is_running
    assert balancers[name].service(service).is_enabled


def test_exactly_one_machine_holds_the_vip(balancers: dict[str, Host]) -> None:
    until(lambda: len(holders(balancers)) == 1, 10)


@pytest.mark.parametrize("name", NAMES)
def test_a_server_of_a_foreign_ca_is_down(balancers: dict[str, Host], name: str) -> None:
    until(lambda: servers(balancers[name]) == {"w1": "UP", "w2": "DOWN"}, 15)


def test_the_vip_answers_with_the_clusters_certificate(balancers: dict[str, Host]) -> None:
    ask = f"curl -fsS -m 3 --cacert /etc/haproxy/kube-ca.crt https://{VIP}:6443/readyz"
    answers = [balancers["lb1"].check_output(ask) for _number in range(4)]
    assert answers == ["w1"] * 4, "w2 responds too, but its certificate is untrusted"


def test_a_dead_server_is_skipped_before_its_checks_have_failed(balancers: dict[str, Host]) -> None:
    host = balancers[holders(balancers)[0]]
    rule = f"INPUT --source {LAB.node('w2').address} --jump DROP"
    host.run_expect([0], f"iptables --insert {rule}")
    try:
        admin(host, "disable health kube_api_checks/w2")
        admin(host, "set server kube_api_checks/w2 health up")
        ask = f"curl -fsS -m 1.9 --cacert /etc/haproxy/kube-ca.crt https://{VIP}:6443/readyz"
        assert [host.check_output(ask) for _number in range(4)] == ["w1"] * 4
        assert int(stats(host)["w2"]["wredis"]) > 0, "HAProxy has never tried w2"
    finally:
        host.run_expect([0], f"iptables --delete {rule}")
        admin(host, "enable health kube_api_checks/w2")
    until(lambda: servers(host) == {"w1": "UP", "w2": "DOWN"}, 15)


def test_connections_to_a_failed_server_are_closed(balancers: dict[str, Host]) -> None:
    host = balancers[holders(balancers)[0]]
    host.run_expect([0], f"systemd-run --collect socat -u OPENSSL:{VIP}:6443,verify=0 STDOUT")
    until(lambda: stats(host)["w1"]["scur"] == "1", 15)
    # No other server works, so w1 keeps its connections until it is unfit for the fallback too.
    checks = ("kube_api_checks/w1", "kube_api_fallback/w1")
    try:
        for check in checks:
            assert stats(host)["w1"]["scur"] == "1"
            admin(host, f"disable health {check}; set server {check} health down")
            time.sleep(1)
        until(lambda: stats(host)["w1"]["scur"] == "0", 15)
    finally:
        admin(host, "; ".join(f"enable health {check}" for check in checks))
    until(lambda: servers(host)["w1"] == "UP", 15)


def test_haproxy_restarts_however_often_it_is_killed(balancers: dict[str, Host]) -> None:
    host = balancers["lb1"]
    assert host.check_output("systemctl show --value --property OOMScoreAdjust haproxy") == "-999"
    # By default, systemd gives up after five starts in ten seconds.
    for _kill in range(7):
        host.run_expect([0], "systemctl kill --signal KILL haproxy")
        until(lambda: host.run("/etc/keepalived/check-haproxy || /usr/libexec/keepalived/check-haproxy").rc == 0, 15)
    host.run_expect([0], "systemctl reload haproxy")
    until(lambda: len(holders(balancers)) == 1, 10)


@pytest.mark.parametrize("name", NAMES)
def test_the_configuration_is_valid_and_private(balancers: dict[str, Host], name: str) -> None:
    found = balancers[name].file("/etc/keepalived/keepalived.conf")
    assert (found.user, found.mode) == ("root", 0o600)
    assert "vrrp_version 3" in found.content_string
    assert balancers[name].run("haproxy -c -q -f /etc/haproxy/haproxy.cfg").rc == 0


def test_the_vip_moves_when_haproxy_stops_and_does_not_move_back(balancers: dict[str, Host]) -> None:
    (holder,) = holders(balancers)
    (other,) = set(NAMES) - {holder}
    balancers[holder].run_expect([0], "systemctl stop haproxy")
    try:
        until(lambda: holders(balancers) == [other], 15)
    finally:
        balancers[holder].run_expect([0], "systemctl start haproxy")
    time.sleep(3)
    assert holders(balancers) == [other], "preemption would cause a second, needless outage"
