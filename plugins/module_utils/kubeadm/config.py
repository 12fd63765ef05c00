# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build kubeadm's configuration documents (kubeadm.k8s.io/v1beta4), without secrets.

The kubeadm module adds the tokens and the certificate key on the node, so these documents are safe to display, compare
and log.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any

from ..common import kubelet_labels
from ..common.addresses import first, is_address
from ..common.flag_values import invalid, render_flags
from ..common.next_steps import SetVariable
from ..common.urls import host_port
from ..errors import InputError
from . import lifetimes, patches, shutdown_delay, tolerations

Document = dict[str, Any]

API_VERSION = "kubeadm.k8s.io/v1beta4"
CRI_SOCKET = "unix:///run/containerd/containerd.sock"
AUDIT_POLICY = "/etc/kubernetes/audit/policy.yaml"
AUDIT_LOG_DIR = "/var/log/kubernetes/audit"
WATCH_GRACE = "3s"
ENCRYPTION_CONFIG = "/etc/kubernetes/encryption/config.yaml"
ETCD_METRICS = "http://127.0.0.1:2381"
AUDIT_RETENTION = {"max_age_days": 30, "max_backups": 10, "max_size_mb": 100}
CERTIFICATE_NAME = re.compile(r"(?:\*\.)?[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)*", re.ASCII)
API_ARGS, TOLERATION = "kube_control_plane_api_server_args", "kube_control_plane_toleration_seconds"


@dataclass(frozen=True)
class ClusterInputs:
    """Cluster-wide settings. Versions have no "v" prefix."""

    version: str
    vip: str
    api_port: int
    pod_cidr: str
    service_cidr: str
    cert_sans: list[str]
    cluster_name: str = "kubernetes"
    dns_domain: str = "cluster.local"
    coredns: bool = True
    image_repository: str = "registry.k8s.io"
    etcd_image_tag: str = ""
    etcd_data_dir: str = "/var/lib/etcd"
    etcd_external: Mapping[str, Any] = field(default_factory=dict)
    encryption_algorithm: str = "ECDSA-P256"
    audit: Mapping[str, Any] = field(default_factory=dict)
    encryption_at_rest: bool = True
    api_server_args: Mapping[str, Any] = field(default_factory=dict)
    controller_manager_args: Mapping[str, Any] = field(default_factory=dict)
    scheduler_args: Mapping[str, Any] = field(default_factory=dict)
    kubelet: Mapping[str, Any] = field(default_factory=dict)
    kube_proxy: Mapping[str, Any] = field(default_factory=dict)
    # Host and port at which clients reach the API, "" for the VIP. kubeadm puts the host into the certificates.
    endpoint: str = ""
    proxy_disabled: bool = False
    # The results of components.build and stacked_flags.
    volumes: Mapping[str, list[Document]] = field(default_factory=dict)
    file_flags: Mapping[str, str] = field(default_factory=dict)
    etcd_args: Mapping[str, str] = field(default_factory=dict)
    # 0 selects the default, which depends on whether these documents create a cluster.
    toleration_seconds: int = 0
    new_cluster: bool = False
    certificate_days: int = lifetimes.LEAF.default
    ca_days: int = lifetimes.CA.default
    # "" for image_repository.
    coredns_repository: str = ""
    etcd_cert_sans: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class NodeInputs:
    """Settings of one node. `taints` None means kubeadm's default: control planes are tainted, workers are not."""

    name: str
    # For dual-stack, one address per IP family, separated by a comma. The API server and etcd use the first.
    address: str
    bind_port: int = 6443
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: list[Mapping[str, str]] | None = None
    ignore_preflight_errors: list[str] = field(default_factory=list)
    patches_dir: str = ""
    # The value of kube_control_plane_patches. It takes precedence over `patches_dir`.
    patches: Mapping[str, Any] = field(default_factory=dict)


def _parse(kind: type[Any], values: Mapping[str, Any]) -> Any:
    known = {item.name for item in fields(kind)}
    unknown = sorted(set(values) - known)
    if unknown:
        raise InputError(
            f"Unknown inputs for {kind.__name__}",
            where="kubeadm configuration",
            found=", ".join(unknown),
            next_step=f"Use only {', '.join(sorted(known))}",
        )
    try:
        return kind(**values)
    except TypeError as exc:
        raise InputError(
            f"Inputs are missing for {kind.__name__}",
            where="kubeadm configuration",
            found=str(exc),
            next_step="Set the missing inputs",
        ) from exc


def cluster_inputs(values: Mapping[str, Any]) -> ClusterInputs:
    """Parse the cluster settings. Raises InputError for unknown or missing names."""
    parsed: ClusterInputs = _parse(ClusterInputs, values)
    return parsed


def node_inputs(values: Mapping[str, Any]) -> NodeInputs:
    """Parse the node settings. Raises InputError for unknown or missing names."""
    parsed: NodeInputs = _parse(NodeInputs, values)
    return parsed


def _args(values: Mapping[str, Any]) -> list[dict[str, str]]:
    """Convert flags to v1beta4's name/value list, sorted so that the output is deterministic."""
    return [{"name": name, "value": _text(value)} for name, value in sorted(values.items())]


def _text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def cluster_dns(service_cidr: str) -> str:
    """kubeadm gives the DNS Service the tenth address of the first service network."""
    return str(ipaddress.ip_network(first(service_cidr), strict=False)[10])


def _volume(name: str, path: str, *, read_only: bool, kind: str) -> dict[str, Any]:
    return {"name": name, "hostPath": path, "mountPath": path, "readOnly": read_only, "pathType": kind}


def _cert_sans(inputs: ClusterInputs) -> list[str]:
    """The VIP has its own check."""
    _names("kube_control_plane_cert_sans", [name for name in inputs.cert_sans if name != inputs.vip])
    return sorted(set(inputs.cert_sans))


def _names(variable: str, names: list[str]) -> list[str]:
    for name in names:
        if not (isinstance(name, str) and (is_address(name) or CERTIFICATE_NAME.fullmatch(name))):
            step = "Write a list with one DNS name or IP address per entry, without a scheme or port"
            raise invalid(variable, f"{str(name)[:80]!r} is not a name or an address", step)
    return sorted(set(names))


def _count(variable: str, name: str, value: Any) -> int:
    if not re.fullmatch(r"[0-9]{1,9}", str(value)):
        raise invalid(variable, f"{name} is {str(value)[:40]!r}", "Set it to a whole number")
    return int(value)


def _audit_retention(given: Mapping[str, Any]) -> dict[str, int]:
    variable, unknown = "kube_control_plane_audit", sorted(map(str, set(given) - set(AUDIT_RETENTION)))
    if unknown:
        step = SetVariable("kube_control_plane_audit").saying(
            f"Use only {', '.join(AUDIT_RETENTION)}. The policy belongs in kube_control_plane_audit_policy"
        )
        raise invalid(variable, f"it has the unknown key {unknown[0][:60]}", step)
    return {name: _count(variable, name, value) for name, value in {**AUDIT_RETENTION, **given}.items()}


def _dedicated_flags(inputs: ClusterInputs) -> dict[str, Any]:
    """The flags that follow from other variables. Overriding one would silently ignore that variable."""
    seconds = _count(TOLERATION, "it", inputs.toleration_seconds)
    flags: dict[str, Any] = {**inputs.file_flags, **dict.fromkeys(tolerations.FLAGS if seconds else (), seconds)}
    twice = sorted(set(flags) & set(inputs.api_server_args))
    if twice:
        raise invalid(API_ARGS, f"the flag {twice[0]} is also set by a dedicated variable", "Remove the flag")
    defaults = dict.fromkeys(tolerations.FLAGS if inputs.new_cluster else (), tolerations.NEW_CLUSTER_SECONDS)
    return {**defaults, **flags}


def _component(inputs: ClusterInputs, name: str, variable: str, flags: Mapping[str, Any]) -> Document:
    document = {"extraArgs": render_flags(variable, {"profiling": False, **flags})}
    return {**document, "extraVolumes": list(inputs.volumes[name])} if name in inputs.volumes else document


def _api_server(inputs: ClusterInputs) -> Document:
    # Without the watch grace period, open watches delay the API server's shutdown by the full 30 s.
    args: dict[str, Any] = {"profiling": False, "shutdown-watch-termination-grace-period": WATCH_GRACE}
    args |= shutdown_delay.default_flags(inputs.endpoint)
    volumes = []
    if inputs.audit:
        retention = _audit_retention(inputs.audit)
        args |= {
            "audit-policy-file": AUDIT_POLICY,
            "audit-log-path": f"{AUDIT_LOG_DIR}/audit.log",
            "audit-log-maxage": retention["max_age_days"],
            "audit-log-maxbackup": retention["max_backups"],
            "audit-log-maxsize": retention["max_size_mb"],
        }
        volumes += [
            _volume("audit-policy", AUDIT_POLICY, read_only=True, kind="File"),
            _volume("audit-log", AUDIT_LOG_DIR, read_only=False, kind="DirectoryOrCreate"),
        ]
    if inputs.encryption_at_rest:
        args["encryption-provider-config"] = ENCRYPTION_CONFIG
        volumes.append(_volume("encryption", ENCRYPTION_CONFIG, read_only=True, kind="File"))
    volumes += inputs.volumes.get("kube-apiserver", ())
    document: Document = {
        "certSANs": _cert_sans(inputs),
        "extraArgs": render_flags(API_ARGS, {**args, **_dedicated_flags(inputs), **inputs.api_server_args}),
    }
    if volumes:
        document["extraVolumes"] = volumes
    return document


def _etcd(inputs: ClusterInputs) -> Document:
    """Stacked etcd, unless `etcd_external` has endpoints and client certificate files."""
    if inputs.etcd_external:
        return {"external": dict(inputs.etcd_external)}
    local: Document = {"dataDir": inputs.etcd_data_dir}
    if inputs.etcd_image_tag:
        local["imageTag"] = inputs.etcd_image_tag
    if names := _names("kube_control_plane_etcd_cert_sans", inputs.etcd_cert_sans):
        local |= {"serverCertSANs": names, "peerCertSANs": list(names)}
    args = dict(inputs.etcd_args)
    if ":" in first(inputs.service_cidr):
        # kubeadm would use [::1], but the metrics and health checks expect 127.0.0.1.
        args.setdefault("listen-metrics-urls", ETCD_METRICS)
    if args:
        local["extraArgs"] = _args(args)
    return {"local": local}


def _endpoint(inputs: ClusterInputs) -> str:
    if not (inputs.endpoint or inputs.vip):
        raise invalid("kube_vip", "it is not set", SetVariable("kube_vip").saying("Set it, or kube_local_proxy: true"))
    return inputs.endpoint or host_port(inputs.vip, inputs.api_port)


def _dns(inputs: ClusterInputs) -> Document:
    """Stored in the cluster, so that upgrades do not install a disabled CoreDNS."""
    if not inputs.coredns:
        return {"dns": {"disabled": True}}
    return {"dns": {"imageRepository": inputs.coredns_repository}} if inputs.coredns_repository else {}


def cluster_configuration(inputs: ClusterInputs) -> Document:
    # Stored in the cluster, so that upgrades do not install kube-proxy.
    proxy = {"proxy": {"disabled": True}} if inputs.proxy_disabled else {}
    return {
        "apiVersion": API_VERSION,
        "kind": "ClusterConfiguration",
        "clusterName": inputs.cluster_name,
        "kubernetesVersion": f"v{inputs.version}",
        "controlPlaneEndpoint": _endpoint(inputs),
        "imageRepository": inputs.image_repository,
        "encryptionAlgorithm": inputs.encryption_algorithm,
        **lifetimes.LEAF.as_field(inputs.certificate_days),
        **lifetimes.CA.as_field(inputs.ca_days),
        **_dns(inputs),
        "networking": {
            "podSubnet": inputs.pod_cidr,
            "serviceSubnet": inputs.service_cidr,
            "dnsDomain": inputs.dns_domain,
        },
        "apiServer": _api_server(inputs),
        "controllerManager": _component(
            inputs,
            "kube-controller-manager",
            "kube_control_plane_controller_manager_args",
            inputs.controller_manager_args,
        ),
        "scheduler": _component(inputs, "kube-scheduler", "kube_control_plane_scheduler_args", inputs.scheduler_args),
        "etcd": _etcd(inputs),
        **proxy,
    }


def kubelet_configuration(inputs: ClusterInputs) -> Document:
    """kubeadm stores it in the cluster and gives it to every node that joins."""
    return {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "cgroupDriver": "systemd",
        "clusterDNS": [cluster_dns(inputs.service_cidr)],
        "clusterDomain": inputs.dns_domain,
        "containerRuntimeEndpoint": CRI_SOCKET,
        "readOnlyPort": 0,
        "rotateCertificates": True,
        **inputs.kubelet,
    }


def kube_proxy_configuration(inputs: ClusterInputs) -> Document:
    return {
        "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
        "kind": "KubeProxyConfiguration",
        "clusterCIDR": inputs.pod_cidr,
        **inputs.kube_proxy,
    }


def _registration(node: NodeInputs) -> Document:
    kubelet_args: dict[str, str] = {"node-ip": node.address}
    # The kubelet may only set some labels. The rest are set through the API after the node has joined.
    labels = kubelet_labels.flag_value(node.labels)
    if labels:
        kubelet_args["node-labels"] = labels
    registration: Document = {
        "name": node.name,
        "criSocket": CRI_SOCKET,
        "imagePullPolicy": "IfNotPresent",
        "kubeletExtraArgs": _args(kubelet_args),
    }
    if node.taints is not None:
        registration["taints"] = [dict(taint) for taint in node.taints]
    if node.ignore_preflight_errors:
        registration["ignorePreflightErrors"] = list(node.ignore_preflight_errors)
    return registration


def _own_endpoint(node: NodeInputs) -> Document:
    return {"advertiseAddress": first(node.address), "bindPort": node.bind_port}


def _patches(node: NodeInputs) -> Document:
    if files := patches.patch_files(node.patches, node.name, first(node.address)):
        return {"patches": {"directory": patches.DIRECTORY, "files": files}}
    return {"patches": {"directory": node.patches_dir}} if node.patches_dir else {}


def init_document(node: NodeInputs) -> Document:
    return {
        "apiVersion": API_VERSION,
        "kind": "InitConfiguration",
        "localAPIEndpoint": _own_endpoint(node),
        "nodeRegistration": _registration(node),
        **_patches(node),
    }


def init_documents(cluster: ClusterInputs, node: NodeInputs) -> list[Document]:
    """The documents for `kubeadm init` and its phases."""
    proxy = [] if cluster.proxy_disabled else [kube_proxy_configuration(cluster)]
    return [init_document(node), cluster_configuration(cluster), kubelet_configuration(cluster), *proxy]


def join_documents(endpoint: str, ca_hash: str, node: NodeInputs, *, control_plane: bool) -> list[Document]:
    """The documents for `kubeadm join`. `endpoint` is host:port of the VIP, `ca_hash` pins the cluster's CA."""
    if not ca_hash.startswith("sha256:"):
        raise InputError(
            "A join needs the hash of the cluster's CA",
            where=node.name,
            found=repr(ca_hash),
            next_step='Set it to "sha256:<hex>" of the CA\'s public key',
        )
    join: Document = {
        "apiVersion": API_VERSION,
        "kind": "JoinConfiguration",
        "discovery": {"bootstrapToken": {"apiServerEndpoint": endpoint, "caCertHashes": [ca_hash]}},
        "nodeRegistration": _registration(node),
        **_patches(node),
    }
    if control_plane:
        join["controlPlane"] = {
            "localAPIEndpoint": _own_endpoint(node),
        }
    return [join]
