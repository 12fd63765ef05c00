# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster settings from the inventory, in the form that preflight compares with the running cluster."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import ETCD, PLANES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.setting_documents import without_secrets
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import host_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.validators import truth as read_truth
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import config
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import component_settings

# The variable of the kube_cni role that selects each pod network's transport.
TRANSPORTS = {
    "flannel": "kube_cni_flannel_backend",
    "cilium": "kube_cni_cilium_routing",
    "calico": "kube_cni_calico_backend",
}


def _pod_network(variables: Mapping[str, Any], template: Callable[[Any], Any]) -> dict[str, Any]:
    if "kube_cni" not in variables:
        return {}
    name = plain(template(variables["kube_cni"]))
    transport = plain(template(variables.get(TRANSPORTS[name], "vxlan"))) if name in TRANSPORTS else ""
    return {
        "pod_network": [name, transport],
        "pod_pool": plain(template(variables.get("kube_cni_cilium_pod_cidr", ""))),
        "flannel_port": plain(template(variables.get("kube_cni_flannel_port", ""))),
    }


def read(name: str, variables: Mapping[str, Any], template: Callable[[Any], Any]) -> dict[str, Any]:
    """The value of this variable without secrets. Empty if it is not set, and on hosts that are not control planes.

    It is rendered from the templates that a real change would use, so an error here predicts an error there.
    """
    groups = variables.get("groups") or {}
    control_planes = groups.get(PLANES) or []
    if name not in variables or (control_planes and variables["inventory_hostname"] not in control_planes):
        return {}
    try:
        desired: dict[str, Any] = _pod_network(variables, template) | plain(template(variables[name]))
    except AnsibleError as exc:
        return component_settings.rejected(exc) or {"problem": " ".join(str(exc).split())[:300]}
    if not desired["documents"]:
        return {}
    external_etcd = any(host not in control_planes for host in groups.get(ETCD) or [])
    desired = component_settings.checked(
        {"external_etcd": external_etcd, **desired}, lambda variable: template(variables.get(variable, ""))
    )
    return {**desired, "documents": [without_secrets(document) for document in desired["documents"]]}


def from_cluster(cluster: Mapping[str, Any]) -> dict[str, Any]:
    """The settings that follow from the kube role's variables alone. Empty if one of them is invalid."""
    names = {
        "version": "kube_version",
        "vip": "kube_vip",
        "api_port": "kube_api_port",
        "pod_cidr": "kube_pod_cidr",
        "service_cidr": "kube_service_cidr",
        "cluster_name": "kube_cluster_name",
        "dns_domain": "kube_dns_domain",
    }
    try:
        given = {field: cluster[variable] for field, variable in names.items()}
        given["proxy_disabled"] = not read_truth(cluster.get("kube_proxy", True))
        has_proxies = read_truth(cluster.get("kube_local_proxy", False))
        local = host_port(local_proxy.ADDRESS, cluster["kube_local_proxy_port"]) if has_proxies else ""
        document = config.cluster_configuration(config.cluster_inputs({**given, "endpoint": local, "cert_sans": []}))
    except (KubeadmError, KeyError, ValueError):
        return {}
    # The endpoint comes from a variable of the control plane role.
    del document["controlPlaneEndpoint"]
    return {"documents": [document], "local_endpoint": local, "vip": str(given["vip"])}
