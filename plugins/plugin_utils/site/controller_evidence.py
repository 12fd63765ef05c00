# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller can learn about the cluster itself, for a run of `site` that reads no control plane."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.api_responses import ApiAddresses
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import API_PORT, address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_host import read_stored
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import (
    desired_settings,
    run_kubeconfig,
)


def kubeconfig_ca(path: str) -> str:
    """The CA certificate in the controller's kubeconfig, "" if there is none."""
    try:
        return load(os.path.expanduser(path)).ca_pem
    except KubeadmError:
        return ""


def api_version(path: str, endpoints: list[str]) -> str:
    """The version of the running API, "" if it does not respond or its CA differs from the kubeconfig's."""
    try:
        api = open_api({"kubeconfig": os.path.expanduser(path), "endpoints": endpoints, "timeout": 3}, dry_run=True)
        return str(api.get("/version").get("gitVersion") or "")
    except (KubeadmError, OSError):
        return ""


def api_endpoints(cluster: Mapping[str, Any], hosts: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """The API at the VIP, if there is one, and at each control plane of the inventory."""
    addresses = {name: address_of(name, host) for name, host in hosts.items() if "control_plane" in host["groups"]}
    bind_port, vip_port = (cluster.get(name, API_PORT) for name in ("kube_api_bind_port", "kube_api_port"))
    return ApiAddresses(addresses, bind_port, str(cluster.get("kube_vip") or ""), vip_port).urls


def connect(cluster: Mapping[str, Any], endpoints: list[str]) -> KubeApi:
    """A client with the run's kubeconfig that changes nothing."""
    path = run_kubeconfig.in_use(str(cluster.get("kube_kubeconfig") or ""))
    return open_api({"kubeconfig": path, "endpoints": endpoints, "timeout": 3}, dry_run=True)


def read_stored_settings(cluster: Mapping[str, Any], endpoints: list[str]) -> dict[str, Any]:
    """kubeadm's stored configuration under `cluster`. Empty if the API does not respond."""
    try:
        return read_stored(connect(cluster, endpoints), ("cluster",))
    except (KubeadmError, OSError):
        return {}


def read_kubeconfig(
    cluster: Mapping[str, Any], hosts: Mapping[str, Mapping[str, Any]], nodes: Mapping[str, Any]
) -> dict[str, str]:
    """The CA and the API's version if the run has not read a control plane that has joined, as with --limit.

    The kubeconfig may be from an older cluster, so its CA is used only if the running API has the same. This is not
    checked if the controller cannot reach the API.
    """
    control_planes = [name for name, host in hosts.items() if "control_plane" in host["groups"]]
    path = run_kubeconfig.in_use(str(cluster.get("kube_kubeconfig") or ""))
    ca_pem = kubeconfig_ca(path)
    read = [kubernetes_of(nodes[name]) for name in control_planes if name in nodes]
    if not ca_pem or len(read) == len(control_planes) or any(facts.get("kubelet_conf") for facts in read):
        return {}
    if cluster.get("kube_api_via", "localhost") != "localhost":
        return {"ca_pem": ca_pem}
    version = api_version(path, api_endpoints(cluster, hosts))
    return {"ca_pem": ca_pem, "api_version": version} if version else {}


def read_without_control_planes(
    cluster: Mapping[str, Any], hosts: Mapping[str, Mapping[str, Any]], nodes: Mapping[str, Any]
) -> dict[str, Any]:
    """Inputs for preflight. Empty if a control plane has responded."""
    evidence: dict[str, Any] = dict(read_kubeconfig(cluster, hosts, nodes))
    if evidence.get("api_version") and (stored := read_stored_settings(cluster, api_endpoints(cluster, hosts))):
        evidence["settings"] = {"running": {"stored": stored}, "desired": desired_settings.from_cluster(cluster)}
        evidence["cluster_configuration"] = stored.get("cluster")
    return evidence
