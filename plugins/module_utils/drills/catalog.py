# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The available drills, each with its failure, the role of its target host, and its recovery."""

from __future__ import annotations

from dataclasses import dataclass

from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, WORKER
from ..kubeadm.static_pods import API, COMPONENTS

# A worker or a control plane.
NODE = "node"
INGRESS, PARTITION = "ingress", "partition"
MIN_SECONDS, MAX_SECONDS = 10, 300


@dataclass(frozen=True)
class KilledService:
    """A service that is killed and stays stopped.

    `whole` kills every process of the unit. It is off for containerd, whose other processes are the containers.
    """

    unit: str
    whole: bool = False


@dataclass(frozen=True)
class Drill:
    name: str
    role: str  # role of the target host
    failure: str
    end: str
    seconds: int  # how long the failure lasts
    killed_pods: tuple[str, ...] = ()
    pods_stay_stopped: bool = False
    services: tuple[KilledService, ...] = ()
    drained: bool = False
    # Whether all pods are cut off from the network and killed, so that clients see a power loss.
    kills_all_pods: bool = False
    partitioned: bool = False

    @property
    def stops_etcd(self) -> bool:
        """Whether the drill stops or isolates a stacked etcd member."""
        return self.pods_stay_stopped or self.kills_all_pods or self.partitioned


DRILLS = {
    drill.name: drill
    for drill in (
        Drill(
            "api_server",
            CONTROL_PLANE,
            "kube-apiserver is killed, and the kubelet restarts it",
            "if the API server is still down, the kubelet is restarted to start it immediately",
            20,
            killed_pods=(API,),
        ),
        Drill(
            "control_plane",
            CONTROL_PLANE,
            "the API server, controller manager, scheduler and any stacked etcd member are killed and kept down",
            "their manifests are restored, starting with etcd",
            60,
            killed_pods=COMPONENTS,
            pods_stay_stopped=True,
        ),
        Drill(
            "load_balancer",
            LOAD_BALANCER,
            "HAProxy is killed on the host that holds the VIP and kept down",
            "HAProxy is started",
            30,
            services=(KilledService("haproxy.service", whole=True),),
        ),
        Drill(
            "worker_drained",
            WORKER,
            "the node is cordoned, and its pods are evicted within their disruption budgets",
            "the node is uncordoned; evicted pods stay on their new nodes",
            60,
            drained=True,
        ),
        Drill(
            "worker_lost",
            WORKER,
            "the kubelet is killed and kept down; the containers keep running",
            "the kubelet is started",
            70,
            # containerd keeps running. It reads the containers' output, and without it they would block when they log.
            services=(KilledService("kubelet.service"),),
        ),
        Drill(
            INGRESS,
            NODE,
            "the node that holds the ingress address stops forwarding, and its kubelet, containerd and all pods are "
            "killed and kept down",
            "forwarding resumes, and containerd and the kubelet are started and restart the pods",
            70,
            services=(KilledService("kubelet.service"), KilledService("containerd.service")),
            kills_all_pods=True,
        ),
        Drill(
            PARTITION,
            CONTROL_PLANE,
            "the host keeps running, but drops its traffic to and from the cluster's other machines",
            "the drill's nftables table is deleted",
            60,
            partitioned=True,
        ),
    )
}
