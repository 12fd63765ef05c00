# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the etcd leader and the VIP holder, and waits until a cluster is healthy.

These checks run while gaps are measured, so they start as few processes as possible.
"""

from __future__ import annotations

import json
import time

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.access import open_access
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.channel import Channel, ProbeRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import node_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from bench.cluster import BenchCluster
from lab import faults
from lab.errors import LabError
from lab.podman import inside
from lab.settings import IPV6
from lab.shell import output, wait_for

HEALTHY_SECONDS, POLL_SECONDS = 240.0, 2.0
# Counts HAProxy's backends that are up.
BACKENDS = "echo 'show stat' | socat - UNIX-CONNECT:/run/haproxy/admin.sock | grep -c '^kube_api,[^,]*,.*,UP,'"
PKI = "/etc/kubernetes/pki/etcd"
ETCD_STATUS = (
    f"etcdctl --endpoints=https://127.0.0.1:2379 --cacert={PKI}/ca.crt --cert={PKI}/healthcheck-client.crt "
    f"--key={PKI}/healthcheck-client.key endpoint status --cluster -w json"
)


def vip_holder(cluster: BenchCluster) -> str:
    holders = cluster.vip_holders(cluster.groups["lb"])
    if len(holders) != 1:
        raise LabError(f"The VIP is on {holders or 'no node'} instead of one node.")
    return holders[0]


def etcd_leader(cluster: BenchCluster) -> str:
    """The control plane that runs the etcd leader."""
    planes = cluster.groups["control_plane"]
    names = {https_url(cluster.settings.node(name).address, 2379): name for name in planes}
    for row in json.loads(inside(cluster.settings, planes[0], ETCD_STATUS)):
        if row["Status"].get("leader") == row["Status"]["header"]["member_id"]:
            return names[row["Endpoint"]]
    raise LabError("etcd has no leader.")


def etcd_follower(cluster: BenchCluster) -> str:
    leader = etcd_leader(cluster)
    return next(name for name in cluster.groups["control_plane"] if name != leader)


def _serves(cluster: BenchCluster, name: str) -> bool:
    address = cluster.settings.node(name).address
    address = cluster.settings.ipv6(address) if cluster.settings.family == IPV6 else address
    access = open_access(str(cluster.kubeconfig), https_url(address, 6443))
    channel = Channel(access.server, access.user, 5.0, kept=False)
    if not channel.send(ProbeRequest("GET", "/readyz")).ok:
        return False
    node = channel.send(ProbeRequest("GET", node_path(name)))
    return node.ok and is_ready(json.loads(node.body))


def first_problem(cluster: BenchCluster) -> str:
    """Why the cluster is not healthy, or "". The cheapest checks come first."""
    planes, balancers = cluster.groups["control_plane"], cluster.groups.get("lb", [])
    for name in planes:
        if not _serves(cluster, name):
            return f"{name} is not ready"
    for name in [cluster.proxy_node] if cluster.proxy_node else balancers:
        # HAProxy also prints a line for the backend itself.
        if inside(cluster.settings, name, BACKENDS, check=False) != str(len(planes) + 1):
            return f"not all backends of {name} are up"
    return "" if not balancers or len(cluster.vip_holders(balancers)) == 1 else "the VIP is not on exactly one node"


def wait_healthy(cluster: BenchCluster) -> None:
    """Wait until the cluster is healthy twice in a row."""

    def is_stable() -> bool:
        if first_problem(cluster):
            return False
        time.sleep(POLL_SECONDS)
        return not first_problem(cluster)

    try:
        wait_for("the cluster", is_stable, HEALTHY_SECONDS, pause=POLL_SECONDS)
    except LabError as exc:
        raise LabError(f"The cluster did not become healthy: {first_problem(cluster) or 'it is unstable'}.") from exc


def heal(cluster: BenchCluster) -> None:
    """Start or resume all nodes that are not running."""
    for name in cluster.names:
        container = cluster.settings.container(name)
        state = output(["podman", "inspect", "--format", "{{.State.Status}}", container])
        if state == "paused":
            faults.thaw(cluster.settings, [name])
        elif state != "running":
            faults.start(cluster.settings, [name])
