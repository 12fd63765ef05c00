"""What status shows, and how it reaches the API."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.status.overview import (
    describe_host,
    host_table,
    screen,
    summarize,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import STATUS_BACKUP
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health.status_plan import choose_route
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.health.status_report import (
    backup_line,
    best_etcd_view,
    scheduled_backups,
)
from tests.unit.plugins.module_utils.backup.test_backup_status import IDLE, TAKER
from tests.unit.preflight_world import disk, existing

MEMBER = {"name": "cp1", "leader": True, "version": "3.6.16", "db_size": 30 << 20, "db_quota": 2048 << 20}
ETCD = {"members": [MEMBER], "voters": 3, "healthy_voters": 2}
URLS = ["https://vip", "https://cp1", "https://cp2"]


def test_a_host_shows_its_fullest_disk_and_its_etcd_member() -> None:
    health = {"disks": {"/etc": disk(60), "/var/lib/etcd": disk(7) | {"mount": "/var"}}, "memory_available_mib": 2048}
    node = existing().nodes["cp1"] | {"health": health}
    hosts = [
        describe_host("cp1", ["control_plane"], node, {"ready": True}, ETCD),
        describe_host("w1", ["worker"], None, {"ready": False, "kubelet_version": "v1.35.4"}, ETCD),
    ]
    assert host_table([asdict(host) for host in hosts])[1:] == [
        ["cp1", "control_plane", "Ready", "1.36.3", "2.4.2", "93% /var", "2.0 GiB", "30 MiB, leader"],
        ["w1", "worker", "unreachable, NotReady", "1.35.4", "-", "-", "-", "-"],
    ]


def test_the_summary_shows_mixed_versions_the_last_backup_and_unfinished_operations() -> None:
    world = existing()
    world.node_of("cp3", version="1.37.3")
    world.kubernetes("cp1")["unfinished"] = {"move": ""}
    summary = summarize([], world.nodes, ETCD, [], expiry="", backup="3 days old")
    assert summary["Versions"] == "Kubernetes 1.36.3 (2) and 1.37.3 (1), etcd 3.6.16"
    assert summary["etcd"] == "2 of 3 voters healthy, leader cp1, 30 of 2048 MiB"
    assert summary["Last backup"] == "3 days old"
    assert "is unfinished" in summary["Unfinished"]


def test_a_large_cluster_fits_on_a_screen_with_its_dead_host() -> None:
    hosts = [describe_host(f"w{number}", ["worker"], None if number == 700 else {}, {}, {}) for number in range(1000)]
    summary = summarize(hosts, {"cp1": None}, {}, [], expiry="", backup="")
    status = {"cluster": "prod", "time": "now", "collection_version": "1", "summary": summary}
    lines = screen(status | {"hosts": [asdict(host) for host in hosts]})
    assert len(lines) <= 24
    assert lines[-2].split()[:3] == ["w700", "worker", "unreachable"]
    assert lines[-1].startswith("988 more hosts")


def seen(*statuses: int | None) -> dict[str, Any]:
    return {"admin_conf": True, "api": {url: {"status": status} for url, status in zip(URLS, statuses)}}


def test_the_api_is_called_only_where_it_has_just_responded() -> None:
    route = choose_route({"cp1": seen(None, 500, None), "cp2": seen(200, None, 200)}, URLS, "config")
    assert (route["host"], route["endpoints"]) == ("cp2", ["https://vip", "https://cp2"])
    assert choose_route({"cp1": seen(None, 500, None)}, URLS, "config")["endpoints"] == ["https://cp1"]
    assert choose_route({"cp1": {}}, URLS, "config") == {"host": "localhost", "kubeconfig": "config", "endpoints": URLS}


def test_etcd_is_reported_as_its_majority_sees_it() -> None:
    nodes = {"cp1": {"etcd": {"msg": "refused"}}, "cp2": {"etcd": {"etcd": {"healthy_voters": 0}}}, "w1": None}
    assert best_etcd_view(nodes | {"cp3": {"etcd": {"etcd": ETCD}}}) == {"etcd": ETCD}


def test_only_scheduled_backups_can_be_overdue() -> None:
    hostvars = {
        "manual": {STATUS_BACKUP: {"timer_enabled_at": None}},
        "enabled": {STATUS_BACKUP: {"timer_enabled_at": 1.0}},
        "wanted": {STATUS_BACKUP: {"timer_enabled_at": None}, "etcd_backup_enabled": "true"},
        "worker": {STATUS_BACKUP: {"skipped": True}, "etcd_backup_enabled": True},
    }
    assert list(scheduled_backups(hostvars, hostvars)) == ["enabled", "wanted"]


def test_a_pki_backup_does_not_pass_for_a_snapshot() -> None:
    layout = {"backups": {"cp1": {"snapshot": False}, "e1": {"snapshot": True}, "e2": {"snapshot": True}}}
    hostvars = {name: {STATUS_BACKUP: {"status": asdict(status)}} for name, status in (("cp1", TAKER), ("e1", IDLE))}
    nodes = {"cp1": {"backups": {}}, "e1": {"backups": {}}, "e2": None}
    assert backup_line(layout, nodes, hostvars) == "none found; no timer is enabled; could not check e2"
