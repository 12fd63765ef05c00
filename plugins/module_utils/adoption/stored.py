# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive inventory variables from the configuration that kubeadm stores in the cluster. Pure."""

from __future__ import annotations

import ipaddress
import math
from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from ..cluster.setting_documents import SECTIONS
from ..cluster.setting_values import flatten
from ..common.addresses import LOCAL_HOSTS, first
from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..common.unchecked import items, mapping
from ..common.urls import split_endpoint
from ..common.x509 import comparable_name
from ..common.yaml_source import load_yaml
from ..errors import InputError
from ..host.kubernetes import yaml_scalar
from ..kubeadm.config import cluster_dns
from ..kubeadm.lifetimes import CA, LEAF, parse_duration
from .survey import MIGRATE, Survey, non_empty

Document = dict[str, Any]
EDIT = Shell("kubectl -n kube-system edit configmap kubeadm-config", CONTROLLER)
LOCAL_PROXY = "reaches the API through a proxy on the node, which new workers would lack"
# The fields of a ClusterConfiguration that a variable sets, or whose effect is read from the manifests.
CARRIED = (
    "apiVersion", "kind", "kubernetesVersion", "clusterName", "controlPlaneEndpoint", "imageRepository",
    "encryptionAlgorithm", "networking.", "dns.disabled", "proxy.disabled", "etcd.local.imageTag",
    LEAF.field, CA.field, "dns.imageRepository", "dns.imageTag", "etcd.local.serverCertSANs", "etcd.local.peerCertSANs",
    "etcd.local.extraArgs", "etcd.local.extraEnvs", "apiServer.certSANs", "apiServer.timeoutForControlPlane",
    *(f"{part}.extra{kind}" for part in SECTIONS.values() for kind in ("Args", "Envs", "Volumes")),
)  # fmt: skip
# The fields that must have kubeadm's default.
FIXED = {
    "certificatesDir": "/etc/kubernetes/pki",
    "etcd.local.dataDir": "/var/lib/etcd",
}
# kubeadm's feature gates, and the values with which they leave no trace that the playbooks could not keep.
HARMLESS_GATES = {
    "ControlPlaneKubeletLocalMode": (True, False),
    "EtcdLearnerMode": (True, False),
    "NodeLocalCRISocket": (True, False),
    "PublicKeysECDSA": (True, False),
    "RootlessControlPlane": (False,),
    "WaitForAllControlPlaneComponents": (True, False),
}
UNSET: tuple[Any, ...] = (None, "", "0s", {}, [])
# kubeadm omits these fields, or writes null, unless they are set. So an empty value turns a default off.
MEANINGFUL_EMPTY = frozenset({
    "resolvConf", "enforceNodeAllocatable", "evictionHard", "tcpCloseWaitTimeout", "tcpEstablishedTimeout",
})  # fmt: skip
LOGGING = {
    "flushFrequency": 0,
    "verbosity": 0,
    "options": {"json": {"infoBufferSize": "0"}, "text": {"infoBufferSize": "0"}},
}
# kubeadm writes these if the operator sets nothing, apart from the values in UNSET.
KUBELET_DEFAULTS = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {
        "anonymous": {"enabled": False},
        "webhook": {"enabled": True},
        "x509": {"clientCAFile": "/etc/kubernetes/pki/ca.crt"},
    },
    "authorization": {"mode": "Webhook"},
    "cgroupDriver": "systemd",
    "healthzBindAddress": "127.0.0.1",
    "healthzPort": 10248,
    "logging": LOGGING,
    "rotateCertificates": True,
    "staticPodPath": "/etc/kubernetes/manifests",
}
KUBE_PROXY_DEFAULTS = {
    "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
    "kind": "KubeProxyConfiguration",
    "bindAddress": "0.0.0.0",  # noqa: S104 - compared with, not bound to
    "bindAddressHardFail": False,
    "clientConnection": {"burst": 0, "qps": 0, "kubeconfig": "/var/lib/kube-proxy/kubeconfig.conf"},
    "conntrack": {"tcpBeLiberal": False},
    "enableProfiling": False,
    "iptables": {"masqueradeAll": False},
    "ipvs": {"strictARP": False},
    "logging": LOGGING,
    "mode": "iptables",
    "nftables": {"masqueradeAll": False},
    "winkernel": {"enableDSR": False, "forwardHealthCheckVip": False},
}


class DocumentError(InputError):
    """A file or a ConfigMap is not YAML."""


def document_of(text: Any, source: str = "a configuration file") -> Document:
    """The YAML mapping, or {} if there is no text. Raises DocumentError, which names the source."""
    try:
        return dict(mapping(load_yaml(str(text or ""))))
    except ValueError as exc:
        raise DocumentError(
            "Cannot parse the node's configuration",
            where=source,
            found=str(exc),
            next_step="Correct its syntax",
        ) from exc


def cluster_document(data: Mapping[str, Any]) -> Document:
    """data: that of the ConfigMap kubeadm-config."""
    return document_of(data.get("ClusterConfiguration"), "the ConfigMap kubeadm-config")


def kubelet_document(stored: Mapping[str, Any]) -> Document:
    """stored: the data of kubeadm's ConfigMaps, by name."""
    return document_of(stored["kubelet-config"].get("kubelet"), "the ConfigMap kubelet-config")


def beyond(document: Mapping[str, Any], defaults: Mapping[str, Any]) -> Document:
    """The fields that are set to something other than their default."""
    found = {}
    for name, value in document.items():
        own = beyond(value, mapping(defaults.get(name))) if isinstance(value, Mapping) else value
        is_set = own not in UNSET or (name in MEANINGFUL_EMPTY and value is not None and value in UNSET)
        if is_set and own != defaults.get(name):
            found[name] = own
    return found


def _check_fields(survey: Survey, cluster: Mapping[str, Any]) -> None:
    # These have no effect: the cluster's own repository, and the image of a CoreDNS that kubeadm does not install.
    repository = {"imageRepository": cluster.get("imageRepository")}
    dns = mapping(cluster.get("dns"))
    unused = {"etcd": {"local": repository}, "dns": dns if dns.get("disabled") else repository}
    gates = mapping(cluster.get("featureGates"))
    harmless = {name: value for name, value in gates.items() if value in HARMLESS_GATES.get(name, ())}
    if harmless:
        survey.differs(f"kubeadm's feature gates {', '.join(sorted(harmless))} are dropped", "adopt")
    for path, value in flatten(beyond(cluster, unused | {"featureGates": harmless})).items():
        if path in FIXED and value != FIXED[path]:
            survey.refuse(f"kubeadm-config has {path}: {value}, but the playbooks need {FIXED[path]}", MIGRATE)
        elif path not in FIXED and not path.startswith(CARRIED):
            survey.refuse(
                f"kubeadm-config sets {path}, which no variable sets",
                NextStep("If it is not needed, remove it: ", EDIT),
            )


def _lifetimes(survey: Survey, cluster: Mapping[str, Any]) -> Document:
    variables = {}
    for lifetime in (one for one in (LEAF, CA) if cluster.get(one.field)):
        period = parse_duration(str(cluster[lifetime.field]))
        days = math.ceil(period / timedelta(days=1)) if period else 0
        if problem := lifetime.problem(days):
            found = f"kubeadm-config has {lifetime.field}: {cluster[lifetime.field]}, but {problem}"
            survey.refuse(found, NextStep("Change or remove the field, which affects only new certificates: ", EDIT))
        elif days != lifetime.default:
            variables[lifetime.variable] = days
    return variables


def _optional_fields(survey: Survey, cluster: Mapping[str, Any]) -> Document:
    dns, etcd = mapping(cluster.get("dns")), mapping(mapping(cluster.get("etcd")).get("local"))
    own_dns = {} if dns.get("disabled") else beyond(dns, {"imageRepository": cluster.get("imageRepository")})
    if "imageTag" in own_dns:
        survey.differs(f"CoreDNS is pinned to {own_dns['imageTag']}, and will follow Kubernetes", "upgrade")
    names = {str(name) for key in ("serverCertSANs", "peerCertSANs") for name in items(etcd.get(key))}
    # This gate takes precedence over encryptionAlgorithm.
    is_ecdsa = mapping(cluster.get("featureGates")).get("PublicKeysECDSA")
    return _lifetimes(survey, cluster) | non_empty({
        "kube_control_plane_coredns_repository": own_dns.get("imageRepository"),
        "kube_control_plane_etcd_cert_sans": sorted(names),
        "kube_control_plane_encryption_algorithm": "ECDSA-P256" if is_ecdsa else "",
    })  # fmt: skip


def _certificate_names(
    survey: Survey, cluster: Mapping[str, Any], plane: Mapping[str, Any], variables: Mapping[str, Any]
) -> list[str]:
    """The names beyond those that kubeadm and the role add. A certificate may have been extended by hand."""
    service = str(ipaddress.ip_network(first(variables["kube_service_cidr"]), strict=False)[1])
    kubernetes = ["kubernetes", "default", "svc", variables["kube_dns_domain"]]
    usual = {*LOCAL_HOSTS, service, variables["kube_vip"], *(".".join(kubernetes[:count]) for count in range(1, 5))}
    usual |= {survey.node, survey.cluster["advertise_address"]}
    served = set(map(comparable_name, plane["certificate_names"]))
    if not served >= {"localhost", "127.0.0.1"}:
        survey.differs("the API server's certificate is not valid for localhost and 127.0.0.1", "renew_certificates")
    configured = set(map(str, items(mapping(cluster.get("apiServer")).get("certSANs"))))
    return sorted({*(served - set(map(comparable_name, usual))), *(configured - {*LOCAL_HOSTS, variables["kube_vip"]})})


def _kube_proxy(survey: Survey, cluster: Mapping[str, Any], data: Mapping[str, Any], pod_cidr: str) -> Document:
    if mapping(cluster.get("proxy")).get("disabled") or not data:
        return {"kube_proxy": False}
    server = yaml_scalar(str(data.get("kubeconfig.conf", "")), "server") or ""
    if split_endpoint(server.removeprefix("https://"))[0] in LOCAL_HOSTS:
        survey.differs(f"kube-proxy {LOCAL_PROXY}", "change_endpoint")
    document = document_of(data.get("config.conf"), "the ConfigMap kube-proxy")
    config = beyond(document, {**KUBE_PROXY_DEFAULTS, "clusterCIDR": pod_cidr})
    return {"kube_proxy": True, **non_empty({"kube_control_plane_kube_proxy_config": config})}


def _kubelets(survey: Survey, stored: Mapping[str, Any], variables: Mapping[str, Any]) -> Document:
    own = {"clusterDNS": [cluster_dns(variables["kube_service_cidr"])], "clusterDomain": variables["kube_dns_domain"]}
    config = beyond(kubelet_document(stored), {**KUBELET_DEFAULTS, **own})
    # Each node has its own value, which survey_kubelet checks.
    config.pop("containerRuntimeEndpoint", None)
    if config.pop("staticPodURLHeader", None):
        step = NextStep("Remove it: ", Shell("kubectl -n kube-system edit configmap kubelet-config", CONTROLLER))
        survey.refuse("kubelet-config has staticPodURLHeader, which may be secret, so adopt does not copy it", step)
    return non_empty({"kube_control_plane_kubelet_config": config})


def survey_stored(survey: Survey, stored: Mapping[str, Any], plane: Mapping[str, Any]) -> None:
    """stored: the data of kubeadm's ConfigMaps, by name. plane: what was read on this control plane."""
    cluster = cluster_document(stored["kubeadm-config"])
    networking = mapping(cluster.get("networking"))
    _check_fields(survey, cluster)
    bind_port = survey.cluster["bind_port"]
    address, port = split_endpoint(str(cluster.get("controlPlaneEndpoint") or ""))
    variables: Document = {
        "kube_version": survey.versions["kubernetes"],
        "kube_cluster_name": cluster.get("clusterName", "kubernetes"),
        "kube_vip": address or survey.cluster["advertise_address"],
        "kube_api_port": int(port or bind_port),
        "kube_api_bind_port": bind_port,
        "kube_pod_cidr": networking.get("podSubnet", ""),
        "kube_service_cidr": networking.get("serviceSubnet", "10.96.0.0/12"),
        "kube_dns_domain": networking.get("dnsDomain", "cluster.local"),
        "kube_image_repository": cluster.get("imageRepository", "registry.k8s.io"),
        "kube_cni": "none",
        "kube_control_plane_coredns": not mapping(cluster.get("dns")).get("disabled"),
        "kube_control_plane_encryption_algorithm": cluster.get("encryptionAlgorithm", "RSA-2048"),
        "kube_control_plane_encryption_at_rest": False,
        "kube_control_plane_audit": {},
    }
    variables |= non_empty({"kube_control_plane_cert_sans": _certificate_names(survey, cluster, plane, variables)})
    variables |= _optional_fields(survey, cluster)
    variables |= _kube_proxy(survey, cluster, stored["kube-proxy"], variables["kube_pod_cidr"])
    variables |= _kubelets(survey, stored, variables)
    survey.cluster_variables |= variables
