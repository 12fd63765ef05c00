"""Every alert fires when it should, a normal upgrade fires none, and Prometheus accepts the generated files."""

from __future__ import annotations

import json
import re
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import jobs as jb
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import NONE
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.host_main import proxy_servers
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.host_status import proxy_metrics
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring import panels
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.files import monitor_files
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.panels import PANELS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rules import RULES_FILE, rules
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pages.dashboard import console_page
from tests.monitoring import world as wd
from tests.monitoring.rules import ALERTS, RECORDED
from tests.monitoring.world import CASES, World, healthy, rolling_upgrade
from tests.promtool import promtool


def check(name: str, world: World, questions: list[tuple[str, int, int]]) -> dict[str, object]:
    """Build a promtool test. questions: the alert, the time in minutes, and how many instances should fire."""
    return {
        "name": name,
        "interval": "1m",
        "input_series": [{"series": series, "values": values} for series, values in world.items()],
        "promql_expr_test": [
            {
                "expr": f'count(ALERTS{{alertstate="firing",{which}}})',
                "eval_time": f"{minute}m",
                "exp_samples": [{"labels": "{}", "value": count}] if count else [],
            }
            for which, minute, count in questions
        ],
    }


def run(folder: Path, *words: str) -> str:
    done = subprocess.run([promtool(), *words], cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.system
def test_every_alert_fires_and_an_upgrade_fires_none(tmp_path: Path) -> None:
    (tmp_path / "rules.yml").write_text(json.dumps(rules()))
    quiet = 'alertname!="Watchdog"'
    late = {alert.name: 80 if alert.lasting == "1h" else 40 for alert in ALERTS}
    cases = [check(name, healthy() | world, [(f'alertname="{name}"', late[name], 1)]) for name, world in CASES.items()]
    cases.append(check("an upgrade", rolling_upgrade(), [(quiet, minute, 0) for minute in range(5, 60, 2)]))
    cases.append(check("rolling restarts", wd.rolling_restarts(), [(quiet, minute, 0) for minute in range(5, 90)]))
    cases.append(check("nothing happens", healthy(), [(quiet, minute, 0) for minute in (5, 89)]))
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": cases}))
    run(tmp_path, "test", "rules", "test.yml")


BRIEFLY, DOWN = "1x20 0x9 1x60", "0x90"
INFO = wd.thanos("grpc_client_handled_total", "query", grpc_method="Info", grpc_code="Unavailable")
# The series that differ from a healthy cluster, and the only alert that may fire.
EDGES: dict[str, tuple[World, str]] = {
    "an add-on is briefly unhealthy": (dict.fromkeys(map(wd.addon_check, wd.PLANES), BRIEFLY), ""),
    "one control plane disagrees": ({wd.addon_check("cp1"): DOWN}, ""),
    "a timer has stopped": ({wd.checked("cp1"): "1x90", wd.addon_check("cp1"): DOWN}, "MonitoringBroken"),
    "the other Prometheus is down": ({wd.addon("prometheus_ready", "lb2"): DOWN}, "MonitoringBroken"),
    "the other Prometheus restarts": ({wd.addon("prometheus_ready", "lb2"): BRIEFLY}, ""),
    "a backup is late by less than an hour": (dict.fromkeys(map(wd.deadline, wd.PLANES), f"60x50 {wd.DAY}x39"), ""),
    "a guard hangs": ({wd.guard("check_timestamp_seconds", "cp1"): "0+60x20 1200x69"}, "EvictionGuardFailing"),
    "a guard works": ({wd.guard("check_timestamp_seconds", "cp1"): "0+60x90"}, ""),
    "a guard fails briefly": ({wd.guard("failing", "cp1"): "0x20 1x3 0x66"}, ""),
    "a CA rotation has paused for six days": (wd.rotation_since(days=6), ""),
    "three elections": (dict.fromkeys(map(wd.elections, wd.PLANES), "1x15 2x3 3x3 4x66"), ""),
    "a restart hides no series of elections":
        ({wd.elections("cp1"): "0+1x90", wd.etcd_start("cp2"): "0x20 1x69"}, "EtcdLeaderChanges"),
    "watches and logs stay open":
        (wd.latency("cp1", DOWN, "WATCH") | wd.latency("cp1", DOWN, "GET", subresource="log"), ""),
    "no pod starts": (wd.pod_starts(DOWN, DOWN), ""),
    "one CronJob starts slowly": (wd.pod_starts(DOWN, "0+0.2x90"), ""),
    "a drain starts 100 pods slowly": (wd.pod_starts(DOWN, "0x20 0+20x5 100x63"), ""),
    "a CPU waits for a disk": ({wd.cpu("w1"): DOWN, wd.cpu("w1", "iowait"): "0+50x90"}, ""),
    "the compactor has halted": ({wd.thanos("thanos_compact_halted", "compact"): "1x90"}, "ThanosBroken"),
    "the compactor keeps failing": ({wd.thanos("thanos_compact_retries_total", "compact"): "0+1x90"}, "ThanosBroken"),
    "the store cannot list": ({wd.thanos("thanos_blocks_meta_sync_failures_total", "store"): "0+1x90"}, "ThanosBroken"),
    "the query cannot reach a sidecar": ({INFO: "0+12x90"}, "ThanosBroken"),
    "a monitor restarts": ({INFO: "0x20 0+12x5 60x63", wd.thanos("up", "store"): BRIEFLY}, ""),
    "the bucket is briefly down": ({wd.UPLOADS_FAILED: "0x20 0+2x10 20x58"}, ""),
}  # fmt: skip


@pytest.mark.system
def test_alerts_fire_only_for_lasting_problems(tmp_path: Path) -> None:
    (tmp_path / "rules.yml").write_text(json.dumps(rules()))
    cases = []
    for name, (world, alert) in EDGES.items():
        questions = [(f'alertname!~"Watchdog|{alert}"', minute, 0) for minute in range(5, 90, 3)]
        cases.append(check(name, healthy() | world, questions + ([(f'alertname="{alert}"', 40, 1)] if alert else [])))
    masked = {wd.checked("cp1"): "1x90", wd.addon_check("cp2"): DOWN, wd.addon_check("cp3"): DOWN}
    unready = wd.off(*(wd.server(balancer, name) for balancer in ("lb1", "lb2") for name in wd.PLANES))
    cases.append(check("no API server is ready", healthy() | unready, [('alertname="ApiUnavailable"', 40, 1)]))
    cases.append(check("a stopped timer hides nothing", healthy() | masked, [('alertname="AddonUnhealthy"', 40, 1)]))
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": cases}))
    run(tmp_path, "test", "rules", "test.yml")


@pytest.mark.system
def test_a_cluster_without_a_vip_fires_only_its_own_alerts(tmp_path: Path) -> None:
    (tmp_path / "rules.yml").write_text(json.dumps(rules()))
    apis = [wd.up("kube-api", name) for name in wd.PLANES]
    worlds = {
        "healthy": (wd.proxy("w1"), []),
        "one sample during a restart": (wd.proxy("w1", used="3x20 2x6 3x62"), []),
        "a removed control plane is left": (wd.proxy("w1", known="4x90"), ["LocalProxyBroken"]),
        "a control plane is down": (wd.proxy("w1", used="2x90") | wd.off(apis[0]), ["ApiServerDown"]),
        "all are down": (
            wd.proxy("w1", used=DOWN) | wd.off(*apis),
            ["ApiUnavailable", "ApiRedundancyLost", "ApiServerDown"],
        ),
    }
    base = {
        series: values for series, values in healthy().items() if not re.search("kube-vip|haproxy|address_info", series)
    }
    cases = []
    for name, (world, alerts) in worlds.items():
        others = [(f'alertname!~"{"|".join(["Watchdog", *alerts])}"', minute, 0) for minute in range(5, 45, 3)]
        cases.append(check(name, base | world, others + [(f'alertname="{alert}"', 40, 1) for alert in alerts[:1]]))
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": cases}))
    run(tmp_path, "test", "rules", "test.yml")


@pytest.mark.system
def test_availability_covers_only_the_observed_time(tmp_path: Path) -> None:
    (tmp_path / "rules.yml").write_text(json.dumps(rules()))
    api, member = wd.up("kube-api", "cp1"), wd.up("kube-etcd", "cp1")
    leader = wd.of("etcd_server_has_leader", "kube-etcd", "cp1")
    # 100 probes each, with the expected percentage and observed seconds.
    worlds = {
        "the VIP fails twice": ({wd.VIP: "1x49 0 0 1x47", api: "1x99"}, 98, 1500),
        "half of the samples are missing": ({wd.VIP: "1x24 stale _x49 0 1x23"}, 98, 750),
        "no VIP, and one API server is down": ({api: "0x99", wd.up("kube-api", "cp2"): "1x99"}, 100, 1500),
        "the VIP responds without quorum": ({wd.VIP: "1x99", member: "1x99", leader: "1x39 0x9 1x49"}, 90, 1500),
        "no VIP, and no quorum": ({api: "1x99", member: "1x99", leader: "1x39 0x9 1x49"}, 90, 1500),
    }
    queries = ("round(100 * quorum_kubeadm:api_availability_30d)", "round(quorum_kubeadm:api_observed_seconds_30d)")
    cases = []
    for name, (world, *values) in worlds.items():
        expected = [
            {"expr": query, "eval_time": "1485s", "exp_samples": [{"labels": '{cluster="c"}', "value": value}]}
            for query, value in zip(queries, values)
        ]
        cases.append(check(name, world, []) | {"interval": "15s", "promql_expr_test": expected})
    test = {"rule_files": ["rules.yml"], "evaluation_interval": "15s", "tests": cases}
    (tmp_path / "test.yml").write_text(json.dumps(test))
    run(tmp_path, "test", "rules", "test.yml")


def test_without_a_vip_there_is_no_target_or_panel_for_one() -> None:
    files = dict(monitor_files(jb.MonitoredCluster("c", "", {}, local_proxies=True), "cp1"))
    assert files["targets/kube-vip.yml"] == []
    assert 'job="kube-vip"' not in files["consoles/index.html"]
    assert "Broken local proxies" in files["consoles/index.html"]
    assert (
        "Broken local proxies"
        not in dict(monitor_files(jb.MonitoredCluster("c", "192.0.2.9", {}), "cp1"))["consoles/index.html"]
    )


def test_a_node_reports_a_stopped_proxy_and_other_hosts_report_nothing(tmp_path: Path) -> None:
    host = Host(str(tmp_path))
    assert proxy_metrics(proxy_servers(host)) == ""
    (tmp_path / "etc/haproxy").mkdir(parents=True)
    (tmp_path / "etc/haproxy/haproxy.cfg").write_text(
        "# Kept by quorum.kubeadm.\nfrontend kube_api_local\n    bind 127.0.0.1:7445\n"
    )
    assert "quorum_kubeadm_local_proxy_servers_up 0\n" in proxy_metrics(proxy_servers(host))


@pytest.mark.system
def test_promtool_accepts_the_file_as_it_is_shipped(tmp_path: Path) -> None:
    output = run(tmp_path, "check", "rules", str(RULES_FILE))
    assert f"SUCCESS: {len(ALERTS) + len(RECORDED)} rules found" in output


def test_panels_select_the_same_series_as_the_alerts() -> None:
    expressions = " ".join(alert.expression for alert in ALERTS)
    load = (panels.API_LATENCY, panels.PEER_ROUND_TRIP, panels.POD_STARTS, panels.MEMORY_USED)
    for fragment in (*load, panels.CERTIFICATE_YOUNG, panels.ETCD_USED, panels.DISKS, panels.ADDON_CHECKS):
        assert fragment in expressions


def test_the_dashboard_escapes_text_but_not_promql() -> None:
    page = console_page([panels.Panel("<script>", 'up{job="a"} > 0', none="<img>")])
    assert "<h2>&lt;script&gt;</h2>" in page
    assert "<img" not in page
    assert '`up{job="a"} > 0`' in page


def test_every_alert_has_its_case() -> None:
    assert [alert.name for alert in ALERTS] == list(CASES)


CLUSTER = jb.MonitoredCluster(
    "c",
    "192.0.2.9",
    jb.monitored_hosts(
        {"workers": ["w1"], "roles": {"cp1": ["control_plane", "etcd"], "lb1": ["load_balancer"]}},
        {"w1": "192.0.2.41", "cp1": "192.0.2.21", "lb1": "192.0.2.11", "mon": "192.0.2.5"},
        ["lb1", "mon"],
    ),
    api_port=8443,
)


@pytest.mark.system
@pytest.mark.parametrize("thanos", [(), ("sidecar", "query")])
def test_prometheus_accepts_the_files(tmp_path: Path, thanos: tuple[str, ...]) -> None:
    for name, content in monitor_files(replace(CLUSTER, thanos=thanos), "lb1"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(content if isinstance(content, str) else json.dumps(content))
    for name in ("client.pem", "ca.crt"):
        (tmp_path / name).touch()
    assert "SUCCESS" in run(tmp_path, "check", "config", "prometheus.yml")


def test_the_dashboard_has_the_next_step_of_each_alert() -> None:
    page = console_page()
    for alert in ALERTS:
        assert (f'"{alert.name}"' in page) == (alert.severity != NONE)
    assert "On {{ .Labels.instance }}: journalctl -u kubelet -n 50" in page
    assert "$labels" not in page


def test_what_runs_on_a_monitor_has_series_of_its_own() -> None:
    (config,) = (one for one in jb.scrape_configs(CLUSTER, "mon") if one["job_name"] == jb.MONITORS)
    labels = [one["labels"] for one in config["static_configs"]]
    assert [one["program"] for one in labels] == ["prometheus", "alertmanager"]
    assert {one["instance"] for one in labels} == {"mon"}


def test_a_machine_is_a_target_as_long_as_the_inventory_has_it() -> None:
    found = {
        job.name: {one["labels"]["instance"]: one["targets"] for one in jb.targets(job, CLUSTER)} for job in jb.JOBS
    }
    assert found["kube-machines"] == {
        "cp1": ["192.0.2.21:9100"], "lb1": ["192.0.2.11:9100"], "w1": ["192.0.2.41:9100"], "mon": ["192.0.2.5:9100"],
    }  # fmt: skip
    assert found["kube-vip"] == {"192.0.2.9": ["192.0.2.9:8443"]}
    assert found["kube-api"] == {"cp1": ["192.0.2.21:6443"]}
    assert set(found["kube-kubelet"]) == {"cp1", "w1"}
    assert found["kube-etcd"] == {"cp1": ["192.0.2.21:9356"]}


def test_only_what_is_used_is_kept_and_all_of_it() -> None:
    texts = [*RECORDED.values(), *(alert.expression for alert in ALERTS), *(panel.expression for panel in PANELS)]
    # Strip label values and the names of recording rules.
    plain = [re.sub(r'"[^"]*"|quorum_kubeadm:\w+', "", text) for text in texts]
    words = {word for text in plain for word in re.findall(r"[a-z]\w+(?=[{\s)\[]|$)", text)}
    limited = {metric for job in jb.JOBS for metric in job.metrics} - {"kubernetes_healthcheck", "kubelet_running_pods"}
    assert limited <= words
    prefixes = ("apiserver_", "etcd_", "haproxy_", "kubelet_", "leader_election_", "node_collector_")
    assert {word for word in words if word.startswith(prefixes)} <= limited
