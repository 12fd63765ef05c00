# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize kubespray's common variables, which no role reads, and name their equivalents. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ..cluster.setting_values import same_networks
from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, NextStep, SetVariable, UnsetVariable
from ..common.validators import show

CHECK = "kubespray"
API_ARGS = "kube_control_plane_api_server_args"
MANAGER_ARGS = "kube_control_plane_controller_manager_args"
PROXY_CONFIG = "kube_control_plane_kube_proxy_config"
# These values ask for nothing.
OFF = ("", "false", "no", "none", "[]", "{}")


@dataclass(frozen=True)
class Equivalent:
    # This collection's variable, "" if it has none.
    name: str = ""
    # The key or list entry in that variable.
    entry: str = ""
    # The value that describes what this collection does anyway.
    default: str = ""
    advice: str = ""


# These cannot be changed later. They have the same values in both tools, apart from some network plugins.
FIXED = {
    "kube_network_plugin": "kube_cni",
    "kube_pods_subnet": "kube_pod_cidr",
    "kube_service_addresses": "kube_service_cidr",
    "kube_apiserver_port": "kube_api_bind_port",
    "dns_domain": "kube_dns_domain",
    "cluster_name": "kube_dns_domain",
}
PLUGINS = {"flannel": "flannel", "cilium": "cilium", "calico": "calico", "cni": "none", "none": "none"}
DUAL_STACK = Equivalent(
    advice=NextStep(
        SetVariable("kube_pod_cidr").saying("For dual-stack, list both families in kube_pod_cidr"),
        " and ",
        SetVariable("kube_service_cidr").saying("kube_service_cidr"),
    )
)
OTHERS = {
    "apiserver_loadbalancer_domain_name": Equivalent("kube_control_plane_endpoint"),
    "auto_renew_certificates": Equivalent("kube_certificates_renewal_timer"),
    "cert_manager_enabled": Equivalent("kube_addons", "cert-manager"),
    "container_manager": Equivalent(default="containerd", advice="Only containerd is supported"),
    "containerd_registries_mirrors": Equivalent("containerd_registry_mirrors"),
    "enable_dual_stack_networks": DUAL_STACK,
    "enable_nodelocaldns": Equivalent(advice="There is no node-local DNS cache"),
    "etcd_deployment_type": Equivalent(default="kubeadm", advice="For dedicated machines, use the etcd group"),
    "event_ttl_duration": Equivalent(API_ARGS, "event-ttl", default="1h0m0s"),
    "flannel_backend_type": Equivalent("kube_cni_flannel_backend", default="vxlan"),
    "flannel_vxlan_port": Equivalent("kube_cni_flannel_port", default="8472"),
    "gateway_api_enabled": Equivalent("kube_addons", "gateway-api"),
    "http_proxy": Equivalent("kube_source_proxy"),
    "https_proxy": Equivalent("kube_source_proxy"),
    "ingress_nginx_enabled": Equivalent("kube_addons", "traefik"),
    "ipv6_stack": DUAL_STACK,
    "kube_apiserver_node_port_range": Equivalent(API_ARGS, "service-node-port-range", default="30000-32767"),
    "kube_encrypt_secret_data": Equivalent("kube_control_plane_encryption_at_rest", default="true"),
    "kube_image_repo": Equivalent("kube_image_repository", default="registry.k8s.io"),
    "kube_kubeadm_apiserver_extra_args": Equivalent(API_ARGS),
    "kube_kubeadm_controller_extra_args": Equivalent(MANAGER_ARGS),
    "kube_kubeadm_scheduler_extra_args": Equivalent("kube_control_plane_scheduler_args"),
    "kube_network_node_prefix": Equivalent(MANAGER_ARGS, "node-cidr-mask-size-ipv4", default="24"),
    "kube_oidc_auth": Equivalent("kube_control_plane_authentication"),
    "kube_proxy_mode": Equivalent(PROXY_CONFIG, "mode", default="iptables"),
    "kube_proxy_remove": Equivalent("kube_proxy"),
    "kube_proxy_strict_arp": Equivalent(PROXY_CONFIG, "ipvs"),
    "kube_vip_address": Equivalent("kube_vip"),
    "kubelet_config_extra_args": Equivalent("kubelet_config"),
    "kubelet_custom_flags": Equivalent("kubelet_extra_args"),
    "kubelet_max_pods": Equivalent("kubelet_config", "maxPods", default="110"),
    "kubelet_rotate_server_certificates": Equivalent("kube_kubelet_serving_certificates"),
    "kubernetes_audit": Equivalent("kube_control_plane_audit", default="true"),
    "loadbalancer_apiserver": Equivalent("kube_vip"),
    "local_path_provisioner_enabled": Equivalent("kube_addons", "local-path"),
    "metallb_enabled": Equivalent("kube_addons", "metallb"),
    "metrics_server_enabled": Equivalent("kube_addons", "metrics-server"),
    "node_labels": Equivalent("kube_node_labels"),
    "node_taints": Equivalent("kube_node_taints"),
    "supplementary_addresses_in_ssl_keys": Equivalent("kube_control_plane_cert_sans"),
    "upstream_dns_servers": Equivalent("kubelet_config", "resolvConf"),
}
NAMES = frozenset((*FIXED, *OTHERS))
# Other roles use these names too.
GENERIC = frozenset(("cluster_name", "dns_domain", "http_proxy", "https_proxy", "node_labels", "node_taints"))


def recognized(names: Iterable[str]) -> list[str]:
    """kubespray's variables among these. Generic names count only next to one that is clearly kubespray's."""
    present = NAMES.intersection(names)
    if "dns_domain" in present:
        present -= {"cluster_name"}
    return sorted(present) if present - GENERIC else []


def untranslated(theirs: Mapping[str, Any], ours: Mapping[str, Any]) -> dict[str, str]:
    """The variables that ask for something and whose equivalent the inventory does not set.

    Only the values of FIXED are returned, because the others may contain passwords.
    """
    pending = {name: str(theirs[name]) for name in FIXED if name in theirs and FIXED[name] not in ours}
    for name, equivalent in OTHERS.items():
        is_set = equivalent.name in ours and equivalent.entry in str(ours[equivalent.name])
        if name in theirs and not is_set and str(theirs[name]).lower() not in (*OFF, equivalent.default):
            pending[name] = ""
    return pending


def _fixed_finding(name: str, value: str, cluster: Mapping[str, Any], *, creates: bool) -> Iterator[Finding]:
    ours = FIXED[name]
    wanted = PLUGINS.get(value, "manifest") if ours == "kube_cni" else value
    used = str(cluster.get(ours))
    if wanted == used or (ours.endswith("_cidr") and same_networks(wanted, used)):
        return
    found = f"kubespray's {name} is {show(value)}, but it is ignored: {ours} is {used}"
    remove = UnsetVariable(name).saying(f"remove {name}")
    if creates:
        step = NextStep(SetVariable(ours, wanted), OR, f". To keep {used}, ", remove)
        yield fatal("", CHECK, f"{found}, which cannot be changed later", step)
    else:
        yield warning("", CHECK, found, NextStep("The cluster already exists, so ", remove))


def _other_finding(name: str) -> Finding:
    equivalent = OTHERS[name]
    place = f"{equivalent.entry} in {equivalent.name}" if equivalent.entry else equivalent.name
    return warning("", CHECK, f"kubespray's {name} is ignored", equivalent.advice or f"Use {place} instead")


def check_variables(
    hosts: Iterable[Mapping[str, str]], cluster: Mapping[str, Any], *, creates: bool
) -> Iterator[Finding]:
    """hosts: the result of `untranslated` for each host. Only a run that creates the cluster can be refused."""
    for name, value in sorted({item for pending in hosts for item in pending.items()}):
        if name in FIXED:
            yield from _fixed_finding(name, value, cluster, creates=creates)
        else:
            yield _other_finding(name)
