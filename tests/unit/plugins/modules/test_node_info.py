"""node_info as Ansible runs it, on the machine that runs the tests."""

from __future__ import annotations

import json
import os
import platform
import socket
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.host import network_probes, receipts
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts import host_queries
from ansible_collections.quorum.kubeadm.plugins.module_utils.node_facts.collect import collect
from ansible_collections.quorum.kubeadm.plugins.modules import node_info as subject
from tests.unit.plugins.modules.support import run_module

KEYS = {
    "hostname", "machine_id", "product_uuid", "boot_id", "container", "python", "time", "os", "cpu_count", "delivered",
    "memory_mib", "swap", "cgroup", "init", "disks", "addresses", "default_route", "macs", "listening", "packages",
    "ipv6_route", "origin", "firewall", "packet_filter", "backups", "component_files",
    "kernel", "units", "kubernetes", "arp", "vrrp", "receipts", "etcd", "upgrade",
    "cgroup_controllers", "cpu_level", "missing_commands", "running", "health", "etcd_sync_ms",
}  # fmt: skip
KUBERNETES = {
    "key_marks", "proxied_pods", "second_manifests",
    "kubelet_version", "kubeadm_version", "containerd_version", "runc_version",
    "ca_pem", "etcd_ca_pem", "kubelet_conf", "admin_conf",
    "front_proxy_ca_pem", "endpoint_addresses",
    "bootstrap_conf", "manifests", "marker", "endpoint_change", "etcd_data", "etcd_initial", "etcd_start",
    "etcd_servers", "pods_dir", "ca_rotation", "unfinished", "stopped_pods", "api", "busy",
    "node_name", "node_ip", "node_ip_overridden", "kubelet_edits", "kubelet", "damaged",
}  # fmt: skip


def test_one_call_tells_everything() -> None:
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        server.listen()
        port = server.getsockname()[1]
        result = run_module(
            "node_info",
            {
                "packages": ["no-such-package"],
                "disk_paths": ["/var/lib/etcd/deep/down"],
                "watch_ports": [port],
                "api_urls": ["https://127.0.0.1:1"],
                "arp_probe": {"address": "203.0.113.77"},
                "vrrp_listen_seconds": 0.1,
            },
            check=True,
        )
    assert not result["failed"], result.get("msg")
    assert result["changed"] is False
    node = result["node"]
    assert set(node) == KEYS
    assert set(node["kubernetes"]) == KUBERNETES
    assert node["hostname"] == os.uname().nodename
    assert node["python"] == platform.python_version()
    assert node["os"]["arch"] == os.uname().machine
    assert node["cpu_count"] >= 1
    assert node["memory_mib"] > 100
    assert node["packages"] == {"no-such-package": None}
    assert node["disks"]["/var/lib/etcd/deep/down"]["total_bytes"] > 0
    assert [row["port"] for row in node["listening"]] == [port]
    assert node["kubernetes"]["api"]["https://127.0.0.1:1"]["status"] is None
    assert node["arp"]["answered"] is False
    # A running lab has its own VRRP routers.
    assert [router for router in node["vrrp"] if "203.0.113.77" in router["vip"]] == []
    services = {"containerd", "kubelet", "haproxy", "keepalived", "etcd", "quorum-kubeadm-eviction-guard"}
    assert set(node["units"]) == services
    assert {"active", "enabled", "main_pid", "started_at"} == set(node["units"]["kubelet"])
    assert node["kernel"]["features"]["overlay"] in (True, False)


def test_a_host_adds_the_servers_that_it_uses(tmp_path: Path) -> None:
    host, listed = Host(str(tmp_path)), ["https://192.0.2.31:6443"]
    haproxy = {"local_port": 7445, "backends": {"cp1": "192.0.2.31:6443", "cp2": "[2001:db8::2]:6443", "cp3": "a:b"}}
    (tmp_path / "etc/kubernetes").mkdir(parents=True)
    (tmp_path / "etc/kubernetes/kubelet.conf").write_text("    server: https://api.example\n")
    own = ["https://api.example:443", "https://127.0.0.1:7445", "https://[2001:db8::2]:6443"]
    assert host_queries.with_own_servers(listed, host, haproxy) == [*listed, *own]
    assert host_queries.with_own_servers([], host, haproxy) == []
    assert host_queries.with_own_servers(listed, Host(str(tmp_path / "fresh")), None) == listed


def test_without_questions_all_keys_are_there() -> None:
    node = run_module("node_info", {})["node"]
    assert set(node) == KEYS
    assert (node["arp"], node["vrrp"], node["listening"], node["packages"], node["disks"]) == (None, [], [], {}, {})
    assert node["kubernetes"]["api"] == {}
    assert node["upgrade"] is None


def test_what_an_upgrade_must_know() -> None:
    found = run_module("node_info", {"upgrade": True}, check=True)["node"]["upgrade"]
    assert set(found) == {"static_pods", "kubelet", "certificates", "disks", "containerd_lost_settings"}
    assert set(found["kubelet"]) == {"environment", "config", "config_present", "args", "running_version"}
    assert set(found["disks"]) == {"/var/lib/containerd", "/var/lib/kubelet", "/var/lib/etcd"}
    assert all(disk["inodes_total"] >= disk["inodes_free"] for disk in found["disks"].values())


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments",
    [
        {"disk_paths": ["relative"]},
        {"disk_paths": ["/a/../b"]},
        {"arp_probe": {"address": "192.0.2.1; reboot"}},
        {"arp_probe": {"address": "2001:db8::g"}},
        {"watch_ports": ["http"]},
        {"vrrp_listen_seconds": "long"},
    ],
)
def test_a_bad_input_is_refused(arguments: dict[str, object]) -> None:
    result = run_module("node_info", arguments)
    assert result["failed"]
    assert "Traceback" not in json.dumps(result)


def test_few_programs_are_started(tmp_path: Path) -> None:
    """Limit the number of spawned processes: one `ip` and one `systemctl` on a fresh host."""
    started: list[str] = []

    class Counting(Host):
        def start(self, argv: list[str]) -> subprocess.Popen[str] | None:
            started.append(argv[0])
            return super().start(argv)

    host = Counting(str(tmp_path))
    (tmp_path / "var/lib/dpkg").mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/status").write_text("")
    params = {
        "packages": ["haproxy"],
        "disk_paths": ["/var/lib"],
        "api_urls": [],
        "kernel_modules": [],
        "watch_ports": [6443],
        "arp_probe": None,
        "vrrp_listen_seconds": 0.0,
        "receipts": True,
        "etcd": False,
        "settled": "",
        "settle_seconds": 0.0,
        "upgrade": True,
    }
    collect(host, {name: option.get("default") for name, option in subject.SPEC.items()} | params, subject.READERS)
    assert sorted(started) == ["ip", "systemctl"]


@pytest.mark.parametrize(("settled", "listens"), [("kube_lb", False), ("kube_host", True), ("", True)])
def test_a_settled_host_does_not_look_for_strangers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, settled: str, listens: bool
) -> None:
    asked: list[str] = []
    monkeypatch.setattr(receipts, "proven", lambda *_: {"kube_lb": {"digest": "d", "inputs": "i"}})
    monkeypatch.setattr(network_probes, "listen_vrrp", lambda *_: asked.append("vrrp") or [])
    monkeypatch.setattr(host_queries, "query_arp", lambda *_: asked.append("arp"))
    params = {name: option.get("default") for name, option in subject.SPEC.items()}
    wanted = {"address": "192.0.2.1", "interface": None}
    given = {"receipts": True, "settled": settled, "vrrp_listen_seconds": 0.1, "arp_probe": wanted}
    node = collect(Host(str(tmp_path)), {**params, **given}, subject.READERS)
    assert sorted(asked) == (["arp", "vrrp"] if listens else [])
    assert (node["arp"], node["vrrp"]) == (None, [])


@pytest.mark.parametrize(
    ("files", "replaced", "version"),
    [("", "", "v1.36.3"), ("conf", "", None), ("conf", "cp2", "v1.36.3"), ("conf marker", "", "v1.36.3")],
)
def test_only_a_host_that_may_join_asks_for_the_version(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, files: str, replaced: str, version: str | None
) -> None:
    for name in files.split():
        (tmp_path / name).touch()
    monkeypatch.setattr(host_queries, "IN_SERVICE", (str(tmp_path / "conf"),))
    monkeypatch.setattr(host_queries, "MARKER", str(tmp_path / "marker"))
    monkeypatch.setattr(network_probes, "probe_api", lambda _url: {"status": 200})
    monkeypatch.setattr(network_probes, "probe_version", lambda _url: "v1.36.3")
    background, url = network_probes.BackgroundProbes(), "https://127.0.0.1:1"
    host_queries.query_servers(background, {"api_urls": [url], "etcd": False, "replaced": replaced})
    assert background.results()[f"api {url}"].get("version") == version
