# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of endpoint_info and endpoint_cluster for the cluster of preflight_world."""

from __future__ import annotations

from typing import Any

from tests.unit.preflight_world import BALANCERS, PLANES, VIP, WORKERS

NEW_VIP = "10.0.0.101"
OLD, NEW = f"{VIP}:6443", f"{NEW_VIP}:6443"
ADDRESSES = {"lb1": "10.0.0.11", "lb2": "10.0.0.12", "w1": "10.0.0.41", "w2": "10.0.0.42"}
ADDRESSES |= {name: f"10.0.0.{21 + number}" for number, name in enumerate(PLANES)}
ROLES = {
    **dict.fromkeys(PLANES, ("control_plane", "etcd")),
    **dict.fromkeys(WORKERS, ("worker",)),
    **dict.fromkeys(BALANCERS, ("load_balancer",)),
}


def host_state(name: str, vip: str = VIP, port: int = 6443, names: tuple[str, ...] = (VIP,)) -> dict[str, Any]:
    own = f"{ADDRESSES[name]}:6443"
    if name in BALANCERS:
        return {"balancer": {"vip": vip, "port": port, "vrid": int(vip.split(".")[3]), "interface": "eth0"}}
    if name in WORKERS:
        return {"kubeconfigs": {"kubelet.conf": f"{vip}:{port}"}}
    files = {"kubelet.conf": own, "scheduler.conf": own, "admin.conf": f"{vip}:{port}"}
    return {"kubeconfigs": files, "has_ca_key": True, "certificate_names": [*names, ADDRESSES[name]]}


def places(server: str = OLD, names: tuple[str, ...] = (VIP,)) -> dict[str, Any]:
    return {
        **dict.fromkeys(("stored", "cluster_info", "kube_proxy"), server),
        "stored_names": list(names),
        "pod_network": [server],
        "nodes": dict.fromkeys((*PLANES, *WORKERS), True),
    }
