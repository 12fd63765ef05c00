"""Prometheus scrapes every component, and its alerts reach Alertmanager."""

from __future__ import annotations

import json
from collections.abc import Callable
from subprocess import CompletedProcess

import pytest
import yaml
from testinfra.host import Host

from lab.shell import wait_for
from tests.monitoring.monitor import Monitor
from tests.monitoring.rules import ALERTS

FILES = "/etc/quorum-kubeadm/monitoring"
METRICS = "/var/lib/quorum-kubeadm-metrics"
SERVICES = ("quorum-kubeadm-prometheus", "quorum-kubeadm-alertmanager", "quorum-kubeadm-node-exporter")
# Prometheus scrapes every 15 seconds, and resends an alert after a minute.
PATIENCE_SECONDS = 300
# For each job, a metric that the rules use and the number of its targets.
JOBS = {
    "kube-api": ("apiserver_request_total", 2),
    "kube-vip": ("kubernetes_healthcheck", 1),
    "kube-controller-manager": ("leader_election_master_status", 2),
    "kube-scheduler": ("leader_election_master_status", 2),
    "kube-kubelet": ("kubelet_running_pods", 3),
    "kube-etcd": ("etcd_server_has_leader", 2),
    "kube-haproxy": ("haproxy_server_status", 1),
    "kube-machines": ("quorum_kubeadm_certificate_lifetime_seconds", 4),
}


class SshNodes:
    """Runs the monitor's queries over testinfra's connections."""

    def __init__(self, hosts: dict[str, Host]) -> None:
        self.hosts = hosts

    def on(self, node: str, *argv: str) -> str:
        return str(self.hosts[node].check_output(" ".join(["%s"] * len(argv)), *argv))


@pytest.fixture(scope="module")
def monitor(hosts: dict[str, Host]) -> Monitor:
    # The timer would write the hosts' metrics only later.
    for host in hosts.values():
        host.check_output("systemctl start quorum-kubeadm-host-metrics.service")
    return Monitor(SshNodes(hosts), "lb1")


def target(host: Host, job: str) -> str:
    """The first target of a job."""
    listed = yaml.safe_load(host.file(f"{FILES}/targets/{job}.yml").content_string)
    return str(listed[0]["targets"][0])


def test_the_services_replace_those_of_the_packages(hosts: dict[str, Host]) -> None:
    for name in SERVICES:
        assert hosts["lb1"].service(name).is_running
        assert hosts["lb1"].service(name).is_enabled
    for name in ("prometheus", "prometheus-alertmanager", "prometheus-node-exporter"):
        assert hosts["lb1"].run(f"systemctl is-enabled {name}").stdout.strip() == "masked"


def test_prometheus_and_alertmanager_listen_only_on_loopback(hosts: dict[str, Host]) -> None:
    sockets = hosts["lb1"].check_output("ss -Hltn '( sport = :9090 or sport = :9093 or sport = :9094 )'")
    assert {line.split()[3] for line in sockets.splitlines()} == {"127.0.0.1:9090", "127.0.0.1:9093"}


@pytest.mark.parametrize("job", JOBS)
def test_prometheus_has_samples_from_every_target(monitor: Monitor, job: str) -> None:
    metric, targets = JOBS[job]
    query = f'count by (instance) ({metric}{{job="{job}"}})'
    wait_for(f"{metric} from {targets} targets", lambda: monitor.count(query) == targets, PATIENCE_SECONDS, pause=1)
    assert monitor.count(f'up{{job="{job}"}}') == targets


def test_every_rule_is_loaded_and_alerts_reach_alertmanager(monitor: Monitor) -> None:
    wait_for("The alert Watchdog", lambda: "Watchdog" in monitor.received(), PATIENCE_SECONDS, pause=1)
    rules = [rule for group in monitor.get(9090, "/api/v1/rules")["data"]["groups"] for rule in group["rules"]]
    assert {rule["name"] for rule in rules if rule["type"] == "alerting"} == {alert.name for alert in ALERTS}
    assert not [rule["lastError"] for rule in rules if rule.get("lastError")]


def test_the_host_metrics_report_no_certificate_problem(hosts: dict[str, Host], monitor: Monitor) -> None:
    lines = hosts["cp1"].file(f"{METRICS}/quorum_kubeadm_certificates.prom").content_string.splitlines()
    assert not [line for line in lines if line.startswith("quorum_kubeadm_certificate_s") and line.endswith(" 0")]
    assert monitor.count("node_textfile_scrape_error == 1") == 0


def test_only_the_group_reads_the_secrets(hosts: dict[str, Host]) -> None:
    for name in ("client.pem", "alertmanager.yml"):
        file = hosts["lb1"].file(f"{FILES}/{name}")
        assert (file.user, file.group, file.mode) == ("root", "kube-monitor", 0o640)


def test_a_prometheus_that_is_managed_elsewhere_gets_only_the_files(
    hosts: dict[str, Host], play: Callable[..., CompletedProcess[str]]
) -> None:
    """This test removes the services, so it comes last."""
    lb1 = hosts["lb1"]
    units = [f"/etc/systemd/system/{name}.service" for name in SERVICES]
    lb1.check_output(f"systemctl disable --now {' '.join(SERVICES)} && rm -r {FILES} {' '.join(units)}")
    lb1.check_output("systemctl daemon-reload")
    run = play("monitoring", "-e", json.dumps({"kube_monitor_server": False, "kube_monitor_exporter": False}))
    assert run.returncode == 0, run.stdout + run.stderr
    assert not [unit for unit in units if lb1.file(unit).exists]
    lb1.check_output(f"promtool check config {FILES}/prometheus.yml")
    credentials = f"--cacert {FILES}/ca.crt --cert {FILES}/client.pem --key {FILES}/client.pem"
    scraped = lb1.check_output(f"curl -fsS -m 60 {credentials} https://{target(lb1, 'kube-api')}/metrics")
    assert "\napiserver_request_total" in scraped
