# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No failure makes verify blame or undo what an operator has made different on purpose."""

from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Shell, read_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.explanation import explain_rows
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.symptoms import OF_CHECK
from tests.unit.compared_cluster import NUMBERS, PLANES, Cluster, failure
from tests.unit.doubles.processes import write

ERROR = "containerd: io.containerd.runc.v2 runtimes: lookup a: dial tcp 192.0.2.1:10250 on ens5: timeout"
CONFIG, GPU = "/etc/containerd/config.toml", "/etc/containerd/conf.d/99-nvidia.toml"
HOUR = 3600


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    made = Cluster.create(tmp_path)
    for name, peer in made.nodes.items():
        write(peer, "/proc/sys/net/ipv4/conf/all/rp_filter", "1" if name == "w2" else "2")
    node = made.nodes["w2"]
    node.routes[0] = "default via 192.0.2.253 dev ens5"
    node.routes += ["10.50.0.0/24 dev ens9 proto kernel", "10.0.0.0/8 via 192.0.2.9 dev ens5"]
    node.outputs |= {
        "iptables-nft-save": "*filter\n:INPUT DROP [47:99]\n[5:50] -A INPUT -i eth1 -p tcp --dport 10250 -j DROP",
        "ip rule": "100:\tfrom all lookup 52",
        "ip route show": "default dev wg0",
        "ip neighbor": "192.0.2.1 lladdr 02:00:00:00:00:01 PERMANENT",
        "tc qdisc": "qdisc tbf 8001: dev ens5 root rate 1Gbit",
    }
    write(node, GPU, '[runtimes.nvidia]\nruntime_type = "io.containerd.runc.v2"\n')
    write(node, "/etc/cni/net.d/00-multus.conf", '{"type": "multus"}')
    write(node, "/usr/local/bin/runc", "binary")
    Path(node.real("/usr/local/bin/containerd-shim-runc-v2")).symlink_to("/usr/bin/containerd-shim-runc-v2")
    return made


@pytest.mark.parametrize(("host", "age"), [("w1", 0), ("cp1", 0), ("w2", 5 * HOUR)])
def test_no_failed_check_gets_a_command_for_them(cluster: Cluster, host: str, age: float) -> None:
    cluster.age = age
    cluster.explain(failure("nodes", host))
    assert len(cluster.comparison.deviations) == 12
    for check in OF_CHECK:
        (row,) = explain_rows([failure(check, host, ERROR).result()], cluster.comparison, NUMBERS, with_warnings=True)
        assert row["found"] == ERROR
        assert row["next_step"].endswith("Restart it")


def test_two_faults_stay_two(cluster: Cluster) -> None:
    rows = cluster.explain(failure("etcd", "cp1", "unhealthy"), failure("service", "w1"))
    assert [row.get("blocked_by") for row in rows] == [None, None]


def test_an_unexplained_failure_comes_before_the_proofs(cluster: Cluster) -> None:
    rows = cluster.explain(failure("add-on proofs", "traefik"), failure("probe pods", "w1"))
    assert [row["check"] for row in rows] == ["probe pods", "add-on proofs"]


def test_a_new_drop_in_is_a_cause_only_if_its_daemon_fails_or_an_error_names_it(tmp_path: Path) -> None:
    plain, not_ready = Cluster.create(tmp_path), failure("nodes", "w2", "not Ready")
    write(plain.nodes["w2"], GPU, "version = 9")
    rows = (not_ready, replace(not_ready, evidence=(f"cannot load {GPU}",)), failure("containerd", "w2"))
    assert [GPU in plain.explain(row)[0]["next_step"] for row in rows] == [False, True, True]


@pytest.mark.parametrize(("onset", "is_cause"), [(HOUR - 60, True), (60, False), (2 * HOUR, False)])
def test_an_edit_must_come_just_before_the_failure(tmp_path: Path, onset: float, is_cause: bool) -> None:
    plain = Cluster.create(tmp_path)
    plain.age, plain.objects = HOUR, {"deviations": [], "changes": [], "errors": {}, "onsets": {"w2": onset}}
    plain.nodes["w2"].edit(CONFIG, "overlayfs", "btrfs")
    assert (CONFIG in plain.explain(failure("nodes", "w2"))[0]["next_step"]) == is_cause


@pytest.mark.parametrize(("server", "is_cause"), [("192.0.2.77", True), ("127.0.0.1", False), ("192.0.2.100", False)])
def test_a_wrong_server_that_all_schedulers_share(tmp_path: Path, server: str, is_cause: bool) -> None:
    plain, path = Cluster.create(tmp_path), "/etc/kubernetes/scheduler.conf"
    for name in PLANES:
        write(plain.nodes[name], "/etc/kubernetes/manifests/kube-apiserver.yaml", "- --secure-port=6443\n")
        write(plain.nodes[name], path, f"    server: https://{server}:6443\n")
    plain.age = 5 * HOUR
    (row,) = plain.explain(failure("scheduling", "kube-scheduler", f"dial tcp {server}:6443: refused"))
    assert (f"{path} on cp1, cp2, cp3" in row["found"]) == is_cause
    repaired = [action.host for action in read_step(row).actions if isinstance(action, Shell)]
    assert repaired == (PLANES if is_cause else [])
