# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A running control plane node: the files that kubeadm 1.36.3 wrote for the preflight_world inventory."""

from __future__ import annotations

import copy
from functools import cache
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import running_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import (
    ControlPlaneSettings,
    parse_settings,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network_probes import BackgroundProbes
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import config
from tests.unit.doubles.api import FakeApi

FOLDER = Path(__file__).parent / "kubeadm_files"
FILES = {
    **{
        f"/etc/kubernetes/manifests/{name}.yaml": name
        for name in ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
    },
    "/etc/kubernetes/pki/apiserver.crt": "apiserver.crt",
    "/var/lib/kubelet/config.yaml": "kubelet-config",
}
ETCD = (
    "kind: Pod\nspec:\n  containers:\n  - command:\n    - etcd\n    - --snapshot-count=10000\n"
    "    image: registry.k8s.io/etcd:3.6.16-0\n"
)
FLANNEL = '{"Network": "10.244.0.0/16", "EnableNFTables": false, "Backend": {"Type": "vxlan"}}'
# The inputs from the preflight_world inventory, combined with the role defaults.
INPUTS: dict[str, Any] = {
    "version": "1.36.3",
    "vip": "10.0.0.100",
    "api_port": 6443,
    "pod_cidr": "10.244.0.0/16",
    "service_cidr": "10.96.0.0/12",
    "cert_sans": ["10.0.0.100", "localhost", "127.0.0.1"],
    "etcd_image_tag": "3.6.16-0",
    "audit": {"max_age_days": 30, "max_backups": 10, "max_size_mb": 100},
}
OTHERS = {
    "join_endpoint": "10.0.0.100:6443",
    "local_endpoint": "",
    "external_etcd": False,
    "pod_network": ["flannel", "vxlan"],
    "pod_pool": "",
    "flannel_port": "",
}


class ControlPlane(Host):
    """A host with these files."""

    def __init__(self, address: str) -> None:
        super().__init__()
        self._address = address

    def read_text(self, path: str, limit: int = -1) -> str | None:
        if path.endswith("/etcd.yaml"):
            return ETCD
        name = FILES.get(path)
        return (FOLDER / name).read_text().replace("10.0.0.21", self._address) if name else None


class NoProbes(BackgroundProbes):
    """Sends no probes."""

    def start(self, key: str, probe: Any, default: Any, seconds: float) -> None:
        """Do nothing, because the test supplies the result."""


def stored_config_maps() -> FakeApi:
    """An API with the cluster's ConfigMaps."""
    api = FakeApi()
    for path, key in running_host.STORED.values():
        name = path.rpartition("/")[2]
        if name not in ("cilium-config", "calico-config"):
            text = FLANNEL if name == "flannel" else (FOLDER / name).read_text()
            api.objects.setdefault(path, {"data": {}})["data"][key] = text
    return api


@cache
def _running(address: str) -> dict[str, Any]:
    found = running_host.read_running(ControlPlane(address), NoProbes())
    completed = running_host.add_stored(found, {running_host.PROBE: running_host.read_stored(stored_config_maps())})
    assert completed
    return completed


def running(address: str = "10.0.0.21") -> dict[str, Any]:
    """node_info's `running`."""
    return copy.deepcopy(_running(address))


def desired(address: str = "10.0.0.21", bind_port: int = 6443, **inputs: Any) -> dict[str, Any]:
    """node_info's `desired`. inputs: fields of ClusterInputs, and the other settings."""
    others = {name: inputs.pop(name, value) for name, value in OTHERS.items()}
    node = config.node_inputs({"name": "cp1", "address": address, "bind_port": bind_port})
    return {"documents": config.init_documents(config.cluster_inputs({**INPUTS, **inputs}), node), **others}


def settings(change: Any = lambda _running: None, **inputs: Any) -> ControlPlaneSettings:
    """change: modifies the running settings. inputs: the current inventory values, and other keys of node_info."""
    found = running()
    change(found)
    node = {name: inputs.pop(name, None) for name in ("component_files", "etcd")}
    parsed = parse_settings({**node, "running": found, "desired": desired(**inputs)})
    assert parsed
    return parsed
