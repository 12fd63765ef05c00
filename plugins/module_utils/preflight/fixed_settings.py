# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of a new cluster's plan that lists the settings which cannot be changed later. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..cluster.input_differences import ON_CONTROL_PLANES, ON_MACHINES
from ..common.text_tables import aligned
from ..pod_network.flannel import DEFAULT_PORT, DEVICES, VXLAN
from ..pod_network.settings import FLANNEL, parse_pod_network
from ..site.etcd_plan import EXTERNAL
from .context import PreflightContext
from .families import node_prefixes

TITLE = "These settings cannot be changed later:"
ENCRYPTION = "kube_control_plane_encryption_at_rest"


def _pod_cidr(context: PreflightContext) -> str:
    sizes = {pods: node_prefixes(context, pods.version)[1] for pods in context.inputs.pod_networks}
    return "; ".join(
        f"{pods} (a /{prefix} each for up to {2 ** (prefix - pods.prefixlen)} nodes)" for pods, prefix in sizes.items()
    )


def _is_encrypted(variables: Mapping[str, Any]) -> bool:
    return str(variables.get(ENCRYPTION, True)).lower() in ("true", "yes", "on", "1")


def describe_fixed_settings(context: PreflightContext, variables: Mapping[str, Any]) -> str:
    """variables: the cluster's, and those that the inventory sets for its first control plane. They are valid."""
    network = parse_pod_network(variables)
    provider = f"{network.provider} ({network.transport})" if network.transport else network.provider
    if network.provider == FLANNEL:
        backend = variables.get("kube_cni_flannel_backend", VXLAN)
        provider += "" if backend in DEVICES else f" ({backend})"
        provider += ": needs an add-on to enforce NetworkPolicies, and can be migrated only to Cilium"
    has_custom_port = network.provider == FLANNEL and network.flannel_port != str(DEFAULT_PORT)
    is_external = context.plan.etcd.topology == EXTERNAL or variables.get("kube_control_plane_etcd_external")
    settings = {
        "kube_cni": provider,
        "kube_cni_flannel_port": network.flannel_port if has_custom_port else "",
        "kube_proxy": str(network.kube_proxy).lower(),
        "kube_pod_cidr": _pod_cidr(context),
        "kube_cni_cilium_pod_cidr": network.pool,
        "kube_service_cidr": ", ".join(map(str, context.inputs.service_networks)),
        "kube_dns_domain": variables.get("kube_dns_domain"),
        "kube_cluster_name": variables.get("kube_cluster_name"),
        "kube_api_bind_port": context.inputs.bind_port,
        "etcd": ON_MACHINES if is_external else ON_CONTROL_PLANES,
        # It can be enabled later, but never disabled.
        ENCRYPTION: "true" if _is_encrypted(variables) else "",
    }
    return "\n".join([TITLE, *aligned([(f"  {name}", str(value)) for name, value in settings.items() if value])])
