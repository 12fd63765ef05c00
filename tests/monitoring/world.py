"""Synthetic samples of a healthy cluster, and the changes to them that make each alert fire.

Values are minute by minute, as promtool's tests have them: `50x90` stays the same for 90 minutes, `0+1x90` rises.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Iterator

PLANES, BALANCERS, WORKERS = ("cp1", "cp2", "cp3"), ("lb1", "lb2"), ("w1",)
LEADER = "leader_election_master_status"
BACKUP, CERTIFICATE = "quorum_kubeadm_etcd_backup", "quorum_kubeadm_certificate"
DAY = 86400
World = dict[str, str]


def of(metric: str, job: str, instance: str, **labels: str) -> str:
    """A series as Prometheus names it."""
    every = {"job": job, "instance": instance, "cluster": "c", **labels}
    return f"{metric}{{{','.join(f'{key}={json.dumps(value)}' for key, value in every.items())}}}"


def up(job: str, instance: str) -> str:
    return of("up", job, instance)


def server(balancer: str, name: str) -> str:
    return of("haproxy_server_status", "kube-haproxy", balancer, proxy="kube_api", server=name, state="UP")


def disk(metric: str, host: str) -> str:
    return of(f"node_filesystem_{metric}_bytes", "kube-machines", host, mountpoint="/", fstype="ext4")


def vip(host: str) -> str:
    return of("node_network_address_info", "kube-machines", host, address="192.0.2.9", device="eth0")


def backup(metric: str, **labels: str) -> str:
    return of(f"{BACKUP}_{metric}", "kube-machines", "cp1", kind="etcd", **labels)


def certificate(metric: str, name: str = "apiserver") -> str:
    return of(f"{CERTIFICATE}_{metric}", "kube-machines", "cp1", name=name, kind="leaf", path=f"/pki/{name}.crt")


def addon(metric: str, host: str, **labels: str) -> str:
    return of(f"quorum_kubeadm_{metric}", "kube-machines", host, **labels)


def checked(host: str) -> str:
    return addon("addons_checked_timestamp_seconds", host)


def addon_check(host: str) -> str:
    return addon("addon_check_passed", host, name="traefik", check="DaemonSet traefik/traefik is ready")


def deadline(host: str) -> str:
    return addon("velero_deadline_timestamp_seconds", host, namespace="velero", name="daily")


def thanos(metric: str, program: str, **labels: str) -> str:
    return of(metric, "kube-thanos", "lb1", program=program, **labels)


def proxy(host: str, known: str = "3x90", used: str = "3x90") -> World:
    return {addon("local_proxy_servers", host): known, addon("local_proxy_servers_up", host): used}


VIP = of("up", "kube-vip", "192.0.2.9", address="192.0.2.9")
ERRORS, REQUESTS = (of("apiserver_request_total", "kube-api", "cp1", code=code) for code in ("500", "200"))
WRITES = [
    of("etcd_disk_wal_fsync_duration_seconds_bucket", "kube-etcd", "cp1", le=bound)
    for bound in ("0.008", "0.256", "+Inf")
]
SPACE = of("etcd_mvcc_db_total_size_in_bytes", "kube-etcd", "cp1")
UPLOADS_FAILED = thanos("thanos_shipper_dir_sync_failures_total", "sidecar")
UNREADY = of("node_collector_unhealthy_nodes_in_zone", "kube-controller-manager", "cp1", zone="a")


def histogram(metric: str, job: str, host: str, buckets: dict[str, str], **labels: str) -> World:
    return {of(f"{metric}_seconds_bucket", job, host, le=bound, **labels): values for bound, values in buckets.items()}


def latency(host: str, fast: str = "0+100x90", verb: str = "PUT", **labels: str) -> World:
    """Of 100 requests a minute, those that are not fast take over a second."""
    buckets = {"0.025": fast, "1": fast, "5": "0+100x90", "+Inf": "0+100x90"}
    return histogram("apiserver_request_duration", "kube-api", host, buckets, verb=verb, **labels)


def round_trips(host: str, fast: str = "0+4x90") -> World:
    buckets = {"0.0016": fast, "0.1024": fast, "0.2048": "0+4x90", "+Inf": "0+4x90"}
    return histogram("etcd_network_peer_round_trip_time", "kube-etcd", host, buckets, To="a1")


def pod_starts(fast: str = "0+10x90", total: str = "0+10x90") -> World:
    buckets = {"2": fast, "30": fast, "60": total, "+Inf": total}
    return histogram("kubelet_pod_start_sli_duration", "kube-kubelet", "w1", buckets)


def elections(host: str) -> str:
    return of("etcd_server_leader_changes_seen_total", "kube-etcd", host)


def failed_proposals(host: str) -> str:
    return of("etcd_server_proposals_failed_total", "kube-etcd", host)


def etcd_start(host: str) -> str:
    return of("process_start_time_seconds", "kube-etcd", host)


def cpu(host: str, mode: str = "idle") -> str:
    return of("node_cpu_seconds_total", "kube-machines", host, cpu="0", mode=mode)


def memory(metric: str, host: str) -> str:
    return of(f"node_memory_Mem{metric}_bytes", "kube-machines", host)


def normal_load() -> World:
    world = pod_starts() | latency("cp1", verb="LIST")
    for number, name in enumerate((*BALANCERS, *PLANES, *WORKERS)):
        world[cpu(name)] = f"0+{58 - 5 * number}x90"
        world |= {memory("Available", name): f"{85 - 9 * number}x90", memory("Total", name): "100x90"}
    for name in PLANES:
        world |= latency(name) | round_trips(name)
        world |= {elections(name): "1x90", failed_proposals(name): "0x90", etcd_start(name): "0x90"}
    for job, size in {"kube-api": 12, "kube-etcd": 4, "kube-controller-manager": 2, "kube-scheduler": 1}.items():
        world[of("process_cpu_seconds_total", job, "cp1")] = f"0+{size}x90"
        world[of("process_resident_memory_bytes", job, "cp1")] = f"{size * 50 * 2**20}x90"
    return world


def healthy() -> World:
    """Return 90 minutes of samples from a healthy cluster, one per minute, starting at time 0."""
    world = dict.fromkeys([VIP, vip("lb1")], "1x90") | normal_load()
    for name in (*PLANES, *BALANCERS, *WORKERS):
        world |= {up("kube-machines", name): "1x90", disk("avail", name): "50x90", disk("size", name): "100x90"}
        world[of("node_timex_offset_seconds", "kube-machines", name)] = "0.001x90"
        world[of("node_timex_sync_status", "kube-machines", name)] = "1x90"
    for name in PLANES:
        for job in ("kube-api", "kube-etcd", "kube-controller-manager", "kube-scheduler"):
            world[up(job, name)] = "1x90"
        for job in ("kube-controller-manager", "kube-scheduler"):
            world[of(LEADER, job, name, name=job)] = "1x90" if name == "cp1" else "0x90"
        world[of("etcd_server_has_leader", "kube-etcd", name)] = "1x90"
        world[of("etcd_server_is_learner", "kube-etcd", name)] = "0x90"
        world |= {server(balancer, name): "1x90" for balancer in BALANCERS}
    world |= {up("kube-kubelet", name): "1x90" for name in (*PLANES, *WORKERS)}
    world |= {up("kube-haproxy", name): "1x90" for name in BALANCERS}
    world |= {ERRORS: "0+1x90", REQUESTS: "0+1000x90", SPACE: "10x90", UNREADY: "0x90"}
    world |= dict.fromkeys(WRITES, "0+100x90")
    world[of("etcd_server_quota_backend_bytes", "kube-etcd", "cp1")] = "100x90"
    world[of("node_collector_zone_size", "kube-controller-manager", "cp1", zone="a")] = "4x90"
    world |= {backup("newest_timestamp_seconds"): "1+60x90", backup("last_run_timestamp_seconds"): "1+60x90"}
    world |= {backup("old_after_seconds"): "3600x90", backup("last_run_failed"): "0x90"}
    world |= {certificate("not_after_seconds"): f"{300 * DAY}x90", certificate("lifetime_seconds"): f"{365 * DAY}x90"}
    # It lives for a day, and the kubelet renews it.
    short = "kubelet-client"
    world |= {
        certificate("not_after_seconds", short): f"{DAY}x90",
        certificate("lifetime_seconds", short): f"{DAY}x90",
    }
    world |= {certificate("served_is_file"): "1x90", certificate("sound"): "1x90"}
    for name in PLANES:
        world |= {checked(name): "1+60x90", addon_check(name): "1x90", deadline(name): f"{DAY}x90"}
    world |= {thanos("up", program): "1x90" for program in ("sidecar", "query", "store", "compact")}
    world |= {thanos("thanos_compact_halted", "compact"): "0x90", UPLOADS_FAILED: "0x90"}
    return world


def rolling_upgrade() -> World:
    """Each control plane in turn is out of service for four minutes, with all that runs on it but the machine."""
    world = healthy()
    for number, name in enumerate(PLANES):
        before = 10 + 10 * number
        away = f"1x{before} 0x3 1x{85 - before}"
        gone = f"1x{before} _x4 1x{85 - before}"
        for job in ("kube-api", "kube-etcd", "kube-controller-manager", "kube-scheduler", "kube-kubelet"):
            world[up(job, name)] = away
        world |= {server(balancer, name): away for balancer in BALANCERS}
        world[of("etcd_server_has_leader", "kube-etcd", name)] = gone
    return world


def counter(increments: Iterable[int], resets: Collection[int] = ()) -> str:
    """The values of a counter with these increments per minute, whose process restarts in the minutes `resets`."""
    total, values = 0, []
    for minute, increment in enumerate(increments):
        total = increment + (0 if minute in resets else total)
        values.append(str(total))
    return " ".join(values)


def rolling_restarts() -> World:
    """Three rounds over the control planes, as in a CA rotation, with a restart every four minutes.

    This is the worst case: each member leads when its turn comes, and each handover disturbs all of them.
    """
    handovers, timeline = range(10, 46, 4), range(91)

    def disturbed(normal: int, during: int) -> str:
        return counter(during if minute in handovers else normal for minute in timeline)

    world = healthy() | pod_starts(fast=disturbed(10, 0))
    for number, name in enumerate(PLANES):
        restarts = [minute + 1 for minute in handovers[number :: len(PLANES)]]
        world[etcd_start(name)] = counter(minute in restarts for minute in timeline)
        world[elections(name)] = counter((minute in (*handovers, *restarts) for minute in timeline), restarts)
        world |= {failed_proposals(name): disturbed(0, 20), cpu(name): disturbed(30, 0)}
        world |= latency(name, fast=disturbed(100, 50)) | round_trips(name, fast=disturbed(4, 0))
    return world


def off(*series: str) -> World:
    return dict.fromkeys(series, "0x90")


LOST = "_x90"
TWO_LOST = {of("etcd_server_has_leader", "kube-etcd", name): LOST for name in ("cp1", "cp2")}
ONE_LOST = {of("etcd_server_has_leader", "kube-etcd", "cp1"): LOST, up("kube-etcd", "cp1"): "0x90"}
LEADERS = [of(LEADER, "kube-scheduler", name, name="kube-scheduler") for name in PLANES]


def guard(metric: str, name: str) -> str:
    return of(f"quorum_kubeadm_eviction_guard_{metric}", "kube-machines", name)


def rotation_since(days: int) -> World:
    """A CA rotation that started this long before the world does."""
    metric = "quorum_kubeadm_ca_rotation_started_timestamp_seconds"
    return {of(metric, "kube-machines", name): f"{-days * 86400}x90" for name in PLANES}


# For each alert, the series that differ from a healthy cluster.
CASES: dict[str, World] = {
    "ApiUnavailable": off(VIP),
    "ApiRedundancyLost": off(up("kube-api", "cp1"), up("kube-api", "cp2")),
    "ApiServerDown": off(up("kube-api", "cp1")),
    "ApiServerOutOfService": off(server("lb1", "cp1"), server("lb2", "cp1")),
    "ApiErrors": {ERRORS: "0+100x90"},
    "ApiSlow": latency("cp1", fast="0+95x90"),
    "VipMissing": {VIP: "0x90", vip("lb1"): LOST},
    "VipTwice": {vip("lb2"): "1x90"},
    "EvictionGuardActive": {guard("extended_leases", name): "2x90" for name in PLANES},
    "EvictionGuardFailing": {guard("failing", "cp1"): "1x90"},
    "LoadBalancerDown": off(up("kube-haproxy", "lb1")),
    "LocalProxyBroken": proxy("w1", "0x90", "0x90") | proxy("cp1", used="2x90"),
    "EtcdQuorumLost": TWO_LOST,
    "EtcdNoToleranceLeft": ONE_LOST,
    "EtcdMemberDown": ONE_LOST,
    "EtcdSpace": {SPACE: "85x90"},
    "EtcdAlmostFull": {SPACE: "96x90"},
    "EtcdSlowDisk": {WRITES[0]: "0x90"},
    "EtcdLeaderChanges": dict.fromkeys(map(elections, PLANES), "1x15 2x3 3x3 4x3 5x62"),
    "EtcdProposalsFailing": {failed_proposals("cp1"): "0+3x90"},
    "EtcdSlowNetwork": round_trips("cp1", fast="0x90"),
    "NobodyLeads": off(*LEADERS),
    "ControllerDown": off(up("kube-scheduler", "cp2")),
    "MachineDown": off(up("kube-machines", "w1")),
    "KubeletDown": off(up("kube-kubelet", "w1")),
    "NodesNotReady": {UNREADY: "1x90"},
    "ManyNodesNotReady": {UNREADY: "2x90"},
    "PodStartupSlow": pod_starts(fast="0+3x90"),
    "CpuSaturated": {cpu("w1"): "0+3x90"},
    "MemoryLow": {memory("Available", "w1"): "8x90"},
    # The kubelet evicts a pod whenever less than 10 % are left.
    "DiskFull": {disk("avail", "cp1"): " ".join(["12 11 9"] * 31)},
    "ClockWrong": {of("node_timex_offset_seconds", "kube-machines", "w1"): "-0.7x90"},
    "AddonUnhealthy": off(*map(addon_check, PLANES)),
    "VeleroBackupStale": dict.fromkeys(map(deadline, PLANES), "60x90"),
    "BackupTooOld": {backup("newest_timestamp_seconds"): "1x90", backup("old_after_seconds"): "600x90"},
    "BackupFailed": {backup("copy_failed", destination="nas"): "1x90"},
    "CertificateEnds": {certificate("not_after_seconds"): f"{20 * DAY}x90"},
    "CertificateEndsSoon": {certificate("not_after_seconds"): f"{6 * DAY}x90"},
    "CertificateWrong": off(certificate("served_is_file")),
    "RenewalFailed": {
        of("quorum_kubeadm_unit_failed", "kube-machines", "cp1", unit="quorum-kubeadm-certificates.service"): "1x90"
    },
    "OperationUnfinished": {
        of("quorum_kubeadm_operation_started_timestamp_seconds", "kube-machines", "cp1", action="join"): "60x90"
    },
    "CaRotationUnfinished": rotation_since(days=7),
    "MonitoringBroken": {of("prometheus_rule_evaluation_failures_total", "kube-monitor", "lb1"): "0+1x90"},
    "ThanosBroken": off(thanos("up", "store")),
    "ThanosUploadsFailing": {UPLOADS_FAILED: "0+2x90"},
    "Watchdog": {},
}


# Moments, as seconds since 1970. In a world they begin at 0.
MOMENT = re.compile(r"\w+_(timestamp|not_after|mtime)_seconds")


def minutes(values: str) -> list[float | None]:
    """The value of each minute; None without one."""
    found: list[float | None] = []
    for part in values.split():
        start, _times, times = part.partition("x")
        first, _plus, step = start.partition("+")
        if first == "_":
            found += [None] * int(times)
        else:
            found += [float(first) + float(step or 0) * number for number in range(int(times or 0) + 1)]
    return found


def open_metrics(world: World, end: float) -> str:
    """The same as promtool imports it into a database, so that the last minute is at this time."""

    def lines() -> Iterator[str]:
        for series, values in sorted(world.items()):
            points = minutes(values)
            begin = end - 60 * (len(points) - 1)
            offset = begin if MOMENT.match(series) else 0
            for number, value in enumerate(points):
                if value is not None:
                    yield f"{series} {value + offset} {begin + 60 * number:.0f}"
        yield "# EOF"

    return "\n".join(lines()) + "\n"
