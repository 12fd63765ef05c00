"""A failed check is explained by what differs on its host, and the printed step undoes that."""

from __future__ import annotations

import json
import time
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Playbook, Shell, read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import REPLACED
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.host_filters import parse_iptables
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import iptables
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import Chain
from ansible_collections.quorum.kubeadm.plugins.module_utils.repair.files import copy_files, restore_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.known_errors import LogSource, repair_for
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.comparison_scope import comparison_scope
from tests.unit.compared_cluster import NUMBERS, RUNTIME_CONFIG, Cluster, failure
from tests.unit.doubles.processes import write

CONFIG, FLAGS = "/etc/containerd/config.toml", "/var/lib/kubelet/kubeadm-flags.env"
DROP_IN = "/etc/systemd/system/containerd.service.d/proxy.conf"
NOT_READY = failure("nodes", "w2", "not Ready")
CUT_OFF = [failure("pod network", f"{a} -> {b}") for a in NUMBERS for b in NUMBERS if (a == "w2") != (b == "w2")]
MONTH = 30 * 86400


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster.create(tmp_path)


@pytest.mark.parametrize("host", NUMBERS)
def test_healthy_hosts_do_not_differ_and_an_unknown_cause_is_called_so(cluster: Cluster, host: str) -> None:
    (row,) = cluster.explain(failure("nodes", host))
    assert cluster.comparison.deviations == []
    assert row["next_step"] == "The cause is unknown. Restart it"


@pytest.mark.parametrize(
    ("path", "old", "new"),
    [
        ("/etc/kubernetes/kubelet.conf", "192.0.2.100", "old.example.com"),
        (FLAGS, "192.0.2.5", "192.0.2.55"),
        (FLAGS, '"--', '"--network-plugin=cni --'),
        (FLAGS, "--node-ip=192.0.2.5", ""),
        ("/etc/hosts", "192.0.2.1 cp1", "192.0.2.9 cp1 # it's $(old) & [gone].*"),
        ("/etc/hosts", "127.0.1.1 w2\n", ""),
        ("/var/lib/kubelet/config.d/99-test.conf", "", "maxPods: -1"),
    ],
)
def test_the_printed_command_undoes_an_edit(cluster: Cluster, path: str, old: str, new: str) -> None:
    cluster.nodes["w2"].edit(path, old, new)
    edited = cluster.nodes["w2"].read_text(path)
    (row,) = cluster.explain(failure("api access", "w2"))
    assert f"Likely cause: {path} on w2" in row["found"]
    cluster.nodes["w2"].follow(row)
    cluster.explain(NOT_READY)
    assert cluster.comparison.deviations == []
    if new or path == FLAGS:
        cluster.nodes["w2"].follow(row, alternative=1)
        assert cluster.nodes["w2"].read_text(path) == edited


def test_a_file_of_the_inventory_is_restored_and_its_old_content_is_kept(cluster: Cluster) -> None:
    node = cluster.nodes["w2"]
    node.edit(CONFIG, "overlayfs", "btrfs")
    (row,) = cluster.explain(NOT_READY)
    assert "has `snapshotter = 'btrfs'` instead of `snapshotter = 'overlayfs'`" in row["found"]
    assert read_step(row).actions == (Playbook("repair_node", nodes="w2", repair_files=CONFIG),)
    for _run in range(2):
        restore_files(node, [CONFIG], [])
    assert node.read_text(CONFIG) == RUNTIME_CONFIG
    assert node.commands[-1] == "systemctl restart containerd"
    assert ["btrfs" in path.read_text() for path in Path(node.real(REPLACED)).iterdir()] == [True]


def test_nothing_is_written_unless_every_file_has_a_source(cluster: Cluster) -> None:
    node = cluster.nodes["w2"]
    write(node, CONFIG, "edited")
    with pytest.raises(RefusedError, match="no record"):
        restore_files(node, [CONFIG, "/etc/hosts"], [])
    with pytest.raises(RefusedError, match="does not have the file"):
        copy_files(node, {CONFIG: b"new", "/etc/kubernetes/pki/ca.crt": b""})
    with pytest.raises(RefusedError, match="damaged"):
        copy_files(node, {CONFIG: b"new", "/etc/kubernetes/pki/sa.key": bytes(9)})
    assert node.read_text(CONFIG) == "edited"


def test_an_old_difference_is_a_cause_only_if_an_error_quotes_it(cluster: Cluster) -> None:
    cluster.age = MONTH
    cluster.nodes["w2"].edit(CONFIG, "overlayfs", "btrfs")
    (row,) = cluster.explain(NOT_READY)
    assert row["found"] == "not Ready"
    assert "btrfs" in row["differences"][0]
    assert not any(isinstance(action, Playbook) for action in read_step(row).actions)
    assert "Likely cause" in cluster.explain(replace(NOT_READY, evidence=('no snapshotter "btrfs"',)))[0]["found"]


def test_a_difference_that_a_working_host_shares_or_that_is_unrelated_is_not_shown(cluster: Cluster) -> None:
    cluster.nodes["w2"].edit(CONFIG, "overlayfs", "btrfs")
    assert "btrfs" not in str(cluster.explain(*CUT_OFF))
    cluster.nodes["w1"].edit(CONFIG, "overlayfs", "btrfs")
    assert "btrfs" not in str(cluster.explain(NOT_READY))


def test_a_known_error_keeps_its_repair_despite_a_recent_edit(cluster: Cluster) -> None:
    cluster.nodes["w2"].edit(CONFIG, "overlayfs", "btrfs")
    damaged = failure("services", "w2", "containerd is failed", "panic: freepages: failed to get all reachable pages")
    (row,) = cluster.explain(damaged)
    assert (row["found"], row["next_step"]) == (damaged.found, damaged.next_step)


def test_a_kubelet_setting_is_compared_as_diff_does(cluster: Cluster) -> None:
    kubelet = {"running": {"kind": "a", "resolvConf": "/run/removed.conf"}, "stored": {"kind": "a"}}
    cluster.registered["w2"] = {
        "__drift": {"drift": {"differences": [], "newer_files": [], "problems": {}, "kubelet": kubelet}}
    }
    (row,) = cluster.explain(failure("probe pods", "w2", "ContainerCreating", "open /run/removed.conf: no such file"))
    assert "differs from the inventory in resolvConf" in row["found"]
    assert row["next_step"].endswith("-e nodes=w2 -e repair_files=/var/lib/kubelet/config.yaml")


@pytest.mark.parametrize(("error", "is_cause"), [("dial 192.0.2.5:6443", False), ("invalid healthzBindAddress", True)])
def test_a_hosts_own_address_in_an_error_does_not_quote_a_setting(cluster: Cluster, error: str, is_cause: bool) -> None:
    kubelet = {"running": {"kind": "a", "healthzBindAddress": "192.0.2.5"}, "stored": {"kind": "a"}}
    write(cluster.nodes["w2"], "/var/lib/kubelet/config.yaml", "kind: KubeletConfiguration")
    cluster.age = MONTH
    cluster.registered["w2"] = {
        "__drift": {"drift": {"differences": [], "newer_files": [], "problems": {}, "kubelet": kubelet}}
    }
    (row,) = cluster.explain(failure("probe pods", "w2", "ContainerCreating", error))
    assert ("Likely cause" in row["found"]) == is_cause


@pytest.mark.parametrize(
    ("rule", "check", "is_cause"),
    [
        ("udp --dport 8472", "pod network", True),
        ("udp --dport 8472", "probe pods", False),
        ("udp --dport 8472", "etcd", False),
        ("tcp --dport 2380", "etcd", True),
    ],
)
def test_a_closed_port_explains_only_what_needs_it(cluster: Cluster, rule: str, check: str, is_cause: bool) -> None:
    chains = iptables.parse_chains(f"*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p {rule} -j DROP\nCOMMIT\n", "iptables")
    cluster.nodes["cp1"].facts = {"firewall": {"chains": [chain.as_dict() for chain in chains]}}
    (row,) = cluster.explain(failure(check, "cp1"))
    assert ("Likely cause" in row["found"]) == is_cause
    assert "blocks" in str(row)


def test_a_forward_chain_is_named_once_and_its_step_keeps_the_users_rules(cluster: Cluster) -> None:
    chain = Chain("nftables", "inet oncall forward", "forward", accepts=False)
    cluster.nodes["w2"].facts = {"firewall": {"chains": [chain.as_dict()]}}
    first, *others = cluster.explain(*CUT_OFF)
    assert "`inet oncall forward` on w2 drops forwarded packets" in first["found"]
    assert "nft insert rule inet oncall forward ip saddr 10.244.0.0/16 accept" in first["next_step"]
    assert {row["blocked_by"] for row in others} == {"pod network (cp1 -> w2)"}


@pytest.mark.parametrize(
    ("output", "named"),
    [
        (
            {"ip rule": "100:\tfrom all to 10.0.0.0/8 lookup 52", "ip route show": "default dev wg0"},
            "routing rule pref 100 from all to 10.0.0.0/8 lookup 52",
        ),
        ({"ip neighbor": "192.0.2.1 lladdr 02:00:00:00:00:01 PERMANENT"}, "static neighbor 192.0.2.1"),
        ({"tc qdisc": "qdisc tbf 8001: dev ens5 root rate 1Kbit"}, "queueing discipline ens5"),
        (
            {"iptables-nft-save": "*raw\n[0:0] -A OUTPUT -j DROP\n[7:70] -A OUTPUT -p udp --dport 8472 -j DROP"},
            "iptables-nft -t raw -A OUTPUT -p udp --dport 8472 -j DROP",
        ),
        (
            {
                "nft list": "table inet t",
                "nft --handle": "chain c {\ntcp dport 25 drop # handle 2\nudp dport 8472 drop # handle 3",
            },
            "inet t c udp dport 8472 drop",
        ),
    ],
)
def test_live_network_state_is_listed_without_a_command(cluster: Cluster, output: dict[str, str], named: str) -> None:
    cluster.nodes["w2"].outputs |= output
    row = cluster.explain(*CUT_OFF)[0]
    assert [named in line for line in row["differences"]] == [True]
    assert row["next_step"] == "The cause is unknown. Restart it"


def test_routes_and_sysctls(cluster: Cluster) -> None:
    node = cluster.nodes["w2"]
    node.routes += ["198.51.100.0/24 dev docker0", "blackhole 10.244.1.0/25"]
    assert read_step(cluster.explain(*CUT_OFF)[0]).alternatives == tuple(
        (Shell(f"ip route {verb} blackhole 10.244.1.0/25", "w2"),) for verb in ("delete", "replace")
    )
    node.routes = [route for route in node.routes if "10.244.1." not in route]
    assert "the route 10.244.1.0/24 on w2 is missing" in cluster.explain(*CUT_OFF)[0]["found"]
    write(node, "/proc/sys/net/ipv4/conf/flannel.1/forwarding", "0")
    assert "net.ipv4.conf.flannel/1.forwarding on w2 is `0`" in str(cluster.explain(*CUT_OFF)[0])


def test_tuning_and_a_vpn_are_listed_but_not_blamed(cluster: Cluster) -> None:
    for name, node in cluster.nodes.items():
        write(node, "/proc/sys/net/core/somaxconn", "65535" if name == "w2" else "4096")
    cluster.nodes["w2"].outputs |= {"ip rule": "5270:\tfrom all lookup 52", "ip route show": "198.51.100.7 dev vpn0"}
    first = cluster.explain(*CUT_OFF)[0]
    assert first["next_step"].startswith("The cause is unknown")
    assert len(first["differences"]) == 2


def test_the_same_edit_on_several_hosts_is_one_row_and_one_run(cluster: Cluster) -> None:
    for name in ("w1", "w2"):
        cluster.nodes[name].edit(CONFIG, "overlayfs", "btrfs")
    first, second = cluster.explain(failure("nodes", "w1", "not Ready"), NOT_READY)
    assert read_step(first).actions == (Playbook("repair_node", nodes="w1,w2", repair_files=CONFIG),)
    assert second["blocked_by"] == "nodes (w1)"


def test_a_file_comes_before_the_route_that_follows_from_it(cluster: Cluster) -> None:
    write(cluster.nodes["w2"], "/etc/cni/net.d/05-other.conflist", '{"ipam": {}}')
    cluster.nodes["w2"].routes.append("10.244.250.0/24 dev cni1")
    cluster.age = MONTH
    assert "Likely cause: /etc/cni/net.d/05-other.conflist" in cluster.explain(*CUT_OFF)[0]["found"]


def test_a_comment_in_a_rule_stays_text() -> None:
    (rule,) = parse_iptables("iptables", '*filter\n[1:1] -A INPUT -m comment --comment "$(id)" -j DROP')
    assert rule["text"] == "iptables -t filter -A INPUT -m comment --comment '$(id)' -j DROP"


def test_no_secret_leaves_a_host(cluster: Cluster) -> None:
    node = cluster.nodes["w2"]
    write(node, DROP_IN, '[Service]\nEnvironment="HTTPS_PROXY=http://bob:hunter2@proxy:3128" "LICENSE=hunter2"\n')
    write(node, "/etc/default/kubelet", "HSM=hunter2\n")
    write(node, "/etc/keepalived/keepalived.conf", "authentication {\n auth_pass hunter2\n}\n")
    write(node, "/etc/kubernetes/pki/sa.key", "hunter2")
    node.edit(CONFIG, "version = 3", "[registry.auth]\npassword = 'hunter2'")
    node.edit(FLAGS, '"--', '"--bootstrap-token=hunter2 --')
    assert "HTTPS_PROXY" in str(cluster.explain(NOT_READY))
    assert "hunter2" not in json.dumps(node.compared([], 0).profile)


def test_an_init_container_in_a_crash_loop_gives_evidence_and_no_restart(cluster: Cluster) -> None:
    node = cluster.nodes["w2"]
    for run in (3, 4):
        write(
            node,
            f"/var/log/pods/kube-system_calico-node-a_1/install-cni/{run}.log",
            f"{format_time(time.time())} stderr F odd state {run}\n",
        )
    write(node, "/var/log/dpkg.log", time.strftime("%Y-%m-%d %H:%M:%S upgrade runc:amd64 1.1 1.2\n"))
    cluster.age = MONTH
    (row,) = cluster.explain(failure("system pods", "w2", "calico-node: CrashLoopBackOff"))
    assert row["evidence"] == ["odd state 4"]
    assert "a restart will not help, because it has already restarted with the same error" in row["next_step"]
    assert [change.partition(": ")[2] for change in row["changes"]] == ["packages on w2: runc 1.2"]


def test_an_error_that_healthy_hosts_also_log_is_no_evidence(cluster: Cluster) -> None:
    for number, node in enumerate(cluster.nodes.values()):
        node.outputs["journalctl"] = f"error: housekeeping took {number} s"
    cluster.nodes["w2"].outputs["journalctl"] += "\nerror: odd state"
    assert cluster.explain(NOT_READY)[0]["evidence"] == ["error: odd state"]


def test_a_failure_on_every_node_is_one_row_without_a_restart(cluster: Cluster) -> None:
    del cluster.nodes["w2"]
    first, *others = cluster.explain(*(failure("kube-proxy", name) for name in NUMBERS))
    assert "a restart will not help, because it fails on every node" in first["next_step"]
    assert all("blocked_by" in row for row in others)


def test_a_restart_that_follows_a_correction_is_still_recommended(cluster: Cluster) -> None:
    del cluster.nodes["w2"]
    error = "unknown service runtime.v1.RuntimeService"
    steps = {name: repair_for([error], LogSource("kubelet", name)) for name in NUMBERS}
    rows = [replace(failure("services", name, "kubelet is activating", error), next_step=steps[name]) for name in steps]
    first = cluster.explain(*rows)[0]
    assert first["next_step"].endswith(steps[first["subject"]])


def test_a_comparison_reads_a_few_hosts_of_a_thousand_and_none_without_need() -> None:
    roles = {"cp1": ["control_plane"], **{f"w{number}": ["worker"] for number in range(1000)}}
    rows = [failure("nodes", f"w{number}").result() for number in range(500)]
    assert len(comparison_scope(rows, roles, with_warnings=True)["hosts"]) == 12
    assert not comparison_scope([failure("hosts", "w1").result()], roles, with_warnings=True)
