# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The diagnosis of hosts: what is read there, and which rows follow from it."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.kubelet_settings import merge
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.log_lines import last_errors
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import health_probes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host, Result
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.checks import (
    HostResults,
    check_services,
    service_row,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.hosts import (
    diagnose_hosts,
    with_kubelet_log,
    with_registration_step,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.known_errors import LogSource
from tests.unit.doubles.processes import API_UID, run_container, run_namesakes, run_process, run_unit

GIB = 1 << 30
DISK = {"mount": "/var", "total_bytes": 50 * GIB, "free_bytes": 25 * GIB, "inodes_total": 10**6, "inodes_free": 10**5}
STATIC_PODS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
HEALTHY: dict[str, Any] = {
    "addresses": [
        {"interface": "eth0", "address": "192.0.2.11", "prefix": 24, "mtu": 1500},
        {"interface": "cni0", "address": "10.244.0.1", "prefix": 24, "mtu": 1450},
    ],
    "kernel": {"sysctls": {"net.ipv4.ip_forward": "1", "net.ipv6.conf.all.forwarding": "0"}},
    "units": {"kubelet": {"active": "active", "enabled": "enabled", "main_pid": 0}},
    "kubernetes": {
        "kubelet_conf": {"server": "https://192.0.2.10:6443"},
        "node_ip": "192.0.2.11",
        "manifests": dict.fromkeys(STATIC_PODS, "image"),
    },
    "health": {
        "disks": {"/var/lib/containerd": DISK, "/var/lib/kubelet": DISK},
        "containerd_root": "/var/lib/containerd",
        "memory_available_mib": 2000,
        "conntrack": [100, 131072],
        "kubelet_config": {},
        "suspended": {},
        "errors": {},
        "key_marks": {},
        "outdated_pods": {},
        "leaked_addresses": 0,
        "old_log_bytes": 0,
        "logs": {},
        "eviction_guard": None,
        "etcd_metrics": {"uptime": 7200.0, "leader_changes": 7, "fsyncs": {"0.128": 9950, "+Inf": 10000}},
    },
}


def health(**facts: Any) -> dict[str, Any]:
    return {"health": facts}


def disk(**facts: Any) -> dict[str, Any]:
    return health(disks={"/var/lib/containerd": facts, "/var/lib/kubelet": facts})


def crashed(component: str, line: str) -> dict[str, Any]:
    return health(errors={component: "is not running"}, logs={component: [line]})


def problems(change: Mapping[str, Any]) -> list[tuple[str, str, str]]:
    """The check, the severity and the text of each row that is not ok."""
    rows = diagnose_hosts(HostResults({"cp1": merge(HEALTHY, change), "cp2": None}), ["cp1"], ["cp1"])
    return [
        (row.check, "suspect" if row.suspect else row.status, f"{row.found} -> {row.next_step}")
        for row in rows
        if row.status != "ok"
    ]


@pytest.mark.parametrize(
    ("change", "check", "severity", "words"),
    [
        (disk(writable=False), "disks", "fail", "is not writable (file system /var)"),
        (disk(free_bytes=50 << 20), "disks", "fail", "free on /var -> On cp1, find what fills it"),
        (disk(inodes_free=0), "disks", "fail", "0 inodes free"),
        (disk(free_bytes=7 * GIB), "disks", "suspect", "evicts pods below 7.5 GiB (imagefs.available 15%)"),
        (disk(inodes_free=1000), "disks", "suspect", "(nodefs.inodesFree 5%)"),
        (
            merge(disk(free_bytes=2 * GIB), health(kubelet_config={"evictionHard": {"nodefs.available": "1Gi"}})),
            "disks",
            "warn",
            "/var is 96 % full",
        ),
        (health(memory_available_mib=40), "memory", "suspect", "only 40 MiB"),
        ({"swap": ["/swapfile"]}, "memory", "suspect", "swapoff -a"),
        ({"kernel": {"sysctls": {"net.ipv4.ip_forward": "0"}}}, "kernel", "fail", "sysctl -w net.ipv4.ip_forward=1"),
        ({"kernel": {"sysctls": {"net.bridge.bridge-nf-call-iptables": "0"}}}, "kernel", "fail", "nf-call-iptables=1"),
        ({"kubernetes": {"node_ip": "192.0.2.11,fd00::11"}}, "kernel", "fail", "net.ipv6.conf.all.forwarding is 0"),
        (health(conntrack=[131000, 131072]), "kernel", "suspect", "nf_conntrack_max=262144"),
        (health(leaked_addresses=200), "pod addresses", "suspect", "may get no address -> Release"),
        (health(suspended={"flanneld": 77}), "daemons", "fail", "kill -CONT 77"),
        (health(errors={"containerd": "does not respond"}), "containerd", "suspect", "systemctl restart containerd"),
        (health(errors={"kubelet": "does not respond"}), "kubelet", "suspect", "reboot -i INVENTORY -e nodes=cp1"),
        (
            health(errors={"kube-proxy": "responds with 503"}),
            "kube-proxy",
            "fail",
            "repair_node -i INVENTORY -e nodes=cp1",
        ),
        (
            health(errors={"kube-proxy": "does not respond: timed out"}),
            "kube-proxy",
            "suspect",
            'container.name"==kube-proxy',
        ),
        (health(errors={"api": "does not respond"}), "api access", "suspect", "firewall"),
        (crashed("etcd", "panic: freepages: failed to get all"), "etcd process", "suspect", "restore_etcd"),
        (crashed("etcd", "write: no space left on device"), "etcd process", "suspect", "find what fills it"),
        (crashed("kube-scheduler", "Error: unknown flag: --x"), "kube-scheduler", "suspect", "repair_node"),
        (crashed("kube-apiserver", "Error: unknown flag: --x"), "kube-apiserver", "suspect", "replace_anew=true"),
        (crashed("kube-apiserver", "bind: address already in use"), "kube-apiserver", "suspect", "ss -ltnp"),
        (
            crashed("kube-controller-manager", "?"),
            "kube-controller-manager",
            "suspect",
            "==kube-controller-manager-cp1,",
        ),
        (health(etcd_metrics={"fsyncs": {"0.128": 9000}}), "etcd speed", "warn", "10 % of its disk syncs"),
        (health(etcd_metrics={"leader_changes": 40}), "etcd speed", "warn", "40 leader changes in the 2.0 hours"),
    ],
)
def test_a_problem_of_a_host(change: dict[str, Any], check: str, severity: str, words: str) -> None:
    ((found_check, found_severity, text),) = problems(change)
    assert (found_check, found_severity) == (check, severity)
    assert words in text


@pytest.mark.parametrize(
    "change",
    [
        {},
        {"swap": ["/swapfile"], **health(kubelet_config={"failSwapOn": False})},
        disk(inodes_total=0, inodes_free=0),
        merge(disk(total_bytes=2000 * GIB), health(kubelet_config={"evictionHard": {"nodefs.available": "1Gi"}})),
        health(kubelet_config={"evictionHard": {"nodefs.available": "100%", "imagefs.available": "1e9"}}),
        health(leaked_addresses=3),
        health(conntrack=[0, 0], memory_available_mib=None),
        health(errors={"kube-proxy": "does not respond: Connection refused"}),
        health(etcd_metrics={"fsyncs": {"0.128": 5, "+Inf": 20}}),
        {"kubernetes": {"kubelet_conf": None}, "kernel": {"sysctls": {"net.ipv4.ip_forward": "0"}}},
    ],
)
def test_no_false_alarm(change: dict[str, Any]) -> None:
    assert problems(change) == []


def test_a_missing_manifest_fails_unless_an_operation_has_saved_it() -> None:
    kubernetes = {**HEALTHY["kubernetes"], "manifests": dict.fromkeys(STATIC_PODS[1:3], "image")}

    def failed(etcd_members: list[str], **more: Any) -> list[str]:
        hosts = HostResults({"cp1": {**HEALTHY, "kubernetes": {**kubernetes, **more}}})
        return [row.check for row in diagnose_hosts(hosts, ["cp1"], etcd_members) if row.status == "fail"]

    assert failed(["cp1"]) == ["etcd process", "kube-scheduler"]
    assert failed(["etcd1"]) == ["kube-scheduler"]
    assert failed(["etcd1"], stopped_pods={"components": ["kube-scheduler"]}) == []


@pytest.mark.parametrize(
    ("offset", "statuses"), [((-9.0, 9.0), []), ((5.0, 5.1), ["warn"]), ((-3600, -3599), ["fail"])]
)
def test_clocks(offset: tuple[float, float], statuses: list[str]) -> None:
    clocks = {"w1": (0.0, 0.1), "w2": offset, "w3": (0.0, 0.1)}
    rows = diagnose_hosts(HostResults(dict.fromkeys(clocks, HEALTHY), clocks=clocks), [], [])
    assert [row.status for row in rows if (row.check, row.subject) == ("clocks", "w2")] == statuses


def test_an_unusual_mtu_is_a_hint() -> None:
    small = {**HEALTHY, "addresses": [{**HEALTHY["addresses"][0], "mtu": 1300}]}
    rows = diagnose_hosts(HostResults({"w1": HEALTHY, "w2": small}), [], [])
    assert [(row.subject, row.status, row.suspect) for row in rows if row.check == "mtu"] == [("w2", "ok", True)]


@pytest.mark.parametrize(("state", "step"), [("activating", "swapoff -a"), ("inactive", "systemctl start kubelet")])
def test_a_crashing_service_gets_the_repair_for_its_error(state: str, step: str) -> None:
    units = {"kubelet": {"active": state}, "containerd": {"active": "active"}}
    node = merge(HEALTHY, {"units": units, **health(logs={"kubelet": ["running with swap on is not supported"]})})
    (row,) = check_services(HostResults({"w1": node}, ("w1",)))
    assert step in row.next_step
    assert bool(row.evidence) is (state == "activating")


@pytest.mark.parametrize(("registered", "playbook"), [((), "site"), (("cp2",), "replace_node")])
def test_the_services_of_a_wiped_machine_are_not_started(registered: tuple[str, ...], playbook: str) -> None:
    units = {"kubelet": {"active": "inactive"}, "containerd": {"active": "active"}}
    hosts = HostResults({"cp2": {"units": units, "kubernetes": {"kubelet_conf": None}}}, ("cp2",))
    (row,) = check_services(hosts, registered)
    assert row.next_step.split("quorum.kubeadm.")[1].startswith(playbook)
    assert "replace_node -i INVENTORY -e nodes=cp2" in row.next_step


def test_a_node_that_is_not_ready_gets_its_kubelets_errors() -> None:
    hosts = HostResults({"w1": merge(HEALTHY, health(logs={"kubelet": ["no route"]}))})
    row = {"check": "nodes", "subject": "w1", "status": "fail", "found": "not Ready"}
    assert with_kubelet_log(row, hosts)["evidence"] == ["no route"]
    assert "evidence" not in with_kubelet_log({**row, "status": "ok"}, hosts)


JOINED = {"kubelet_conf": {"server": "https://192.0.2.10:6443"}}


@pytest.mark.parametrize(
    ("kubernetes", "kubelet", "actions"),
    [
        (JOINED, "active", ["systemctl", "reboot", "site"]),
        (
            {**JOINED, "manifests": {"kube-apiserver": {}}},
            "active",
            ["systemctl", "kubectl", "kubectl", "reboot", "site"],
        ),
        (JOINED, "inactive", []),
        ({**JOINED, "marker": {"action": "join"}}, "active", []),
        ({}, "active", []),
    ],
)
def test_only_a_working_kubelet_without_a_node_is_registered_again(kubernetes, kubelet, actions):
    hosts = HostResults({"n1": {"kubernetes": kubernetes, "units": {"kubelet": {"active": kubelet}}}})
    row = {"check": "nodes", "subject": "n1", "status": "fail", "found": "not in the cluster", "next_step": "Join it"}
    step = read_step(with_registration_step(row, hosts))
    assert [one.name if isinstance(one, Playbook) else one.command.split()[0] for one in step.actions] == actions
    assert with_registration_step({**row, "found": "not Ready"}, hosts)["next_step"] == "Join it"


@pytest.mark.parametrize(
    ("log", "lines"),
    [
        ("I0101 10:00:00.1 1 a.go:1] fine\n", []),
        ("E0101 10:00:00.1  1 a.go:1] lost\nE0101 10:00:01.1  1 a.go:1] lost\n", ["lost"]),
        ("".join(f"Error: {number}\n" for number in range(5)), ["Error: 2", "Error: 3", "Error: 4"]),
        (
            "2026-01-01T10:00:00Z stderr F panic: freepages\n2026-01-01T10:00:00Z stderr F main.go:1",
            ["panic: freepages"],
        ),
        ('{"level":"fatal","ts":"1","msg":"m","stacktrace":"a\\nb"}', ['{"level":"fatal","msg":"m",}']),
        ("Error: \x1b[2Jx", ["Error: [2Jx"]),
    ],
)
def test_the_errors_of_a_log(log: str, lines: list[str]) -> None:
    assert last_errors(log) == lines


@pytest.mark.parametrize(
    "text",
    [
        "token hunter.2hunter2hunter22",
        "Authorization: Bearer hunter2",
        "https://user:hunter2@registry.test/v2",
        "https://store.test/blob?signature=hunter2",
        "--oidc-client-secret=hunter2",
        'err="bad flag --password=hunter2"',
        '{"password":"hunter2"}',
        "eyJhunter2.payload.signature",
    ],
)
def test_evidence_has_no_secrets(text: str) -> None:
    (line,) = last_errors(f"Error: {text}")
    assert "hunter" not in line


class QuietHost(Host):
    """Its containerd hangs."""

    def run(self, argv: list[str], timeout: float = 60.0) -> Result:
        if argv[0] == "ctr":
            return Result(124, "", f"timed out after {timeout:g} s")
        journal = 'E0101 1 1 a.go:1] "Error syncing pod" pod="shop/web"\nE0101 1 1 a.go:1] PLEG is not healthy\n'
        return Result(0, journal if argv[-1] == "kubelet" else "", "")


def test_what_is_read_on_a_host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    files = {
        "proc/meminfo": "MemAvailable:  204800 kB\n",
        "etc/kubernetes/manifests/kube-scheduler.yaml": "- --secure-port=oops\n",
        "etc/kubernetes/manifests/kube-controller-manager.yaml": "",
        "var/log/pods/kube-system_kube-scheduler-cp1_1/kube-scheduler/4.log": "T stderr F Error: invalid port\n",
    }
    for path, text in files.items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)
    monkeypatch.setattr(health_probes, "probe", lambda url, _seconds: (401 if "192.0.2.10" in url else 500, None))
    host = QuietHost(str(tmp_path))
    run_namesakes(host, "haproxy", state="T")
    run_unit(host, 7, "containerd", "T")
    cgroups = run_container(host, 8, "kube-controller-manager")
    run_container(host, 9, "kube-scheduler", state="Z")
    run_process(host, 10, ["vim"], cgroups, "T")
    run_container(host, 11, "kube-scheduler", pod="kube-scheduler-0", namespace="shop", uid=API_UID)
    units = {"containerd": {"active": "active", "enabled": "enabled", "main_pid": 7}}
    units["kubelet"] = {"active": "active", "enabled": "enabled", "main_pid": 0}
    facts = health_probes.read_health(host, HEALTHY | {"units": units})
    assert facts["errors"] == {
        "containerd": "does not respond: timed out after 10 s",
        "kube-controller-manager": "responds with 500 at https://127.0.0.1:10257/healthz",
        "kube-scheduler": "is not running",
    }
    assert facts["logs"]["kube-scheduler"] == ["Error: invalid port"]
    assert facts["logs"]["kubelet"] == ["PLEG is not healthy"]
    assert (facts["suspended"], facts["memory_available_mib"]) == ({"containerd": 7}, 200)
    assert facts.keys() == HEALTHY["health"].keys()


def test_etcd_metrics_are_parsed() -> None:
    text = (
        "# HELP etcd_server_leader_changes_seen_total The number of leader changes seen.\n"
        "etcd_server_leader_changes_seen_total 3\n"
        'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.128"} 90\n'
        'etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1.2e+06\n'
        "process_start_time_seconds 1e+03\n"
    )
    expected = {"uptime": 60.0, "leader_changes": 3, "fsyncs": {"0.128": 90, "+Inf": 1200000}}
    assert health_probes.parse_etcd_metrics(text, 1060.0) == expected


def test_damaged_binaries_and_images_lead_to_site() -> None:
    damaged = {"/usr/bin/kubectl": "empty", "registry.k8s.io/etcd:3.7.3-0": "damaged in /usr/local/bin/etcdutl"}
    ((check, status, text),) = problems(health(damaged_software=damaged))
    assert (check, status) == ("files", "fail")
    assert all(f"{name} is {found}" in text for name, found in damaged.items())
    assert "quorum.kubeadm.site" in text


def test_a_damaged_store_is_moved_within_its_actual_root() -> None:
    facts = {"health": {"containerd_root": "/data/my store", "logs": {"containerd": ["panic: freepages: failed"]}}}
    step = service_row(LogSource("containerd", "w1"), facts, "failed", has_joined=True).next_step
    assert "mv '/data/my store'/io.containerd.*" in step
    assert "/var/lib/containerd" not in step
