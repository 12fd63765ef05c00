# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of all cluster certificates, by host role. Pure.

Reports and renewals both use it: a certificate that is missing here is neither reported nor renewed.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, replace

from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..common.paths import CA_ROTATION, HAPROXY_CA_FILE, HAPROXY_CONFIG

KUBERNETES_DIR = "/etc/kubernetes"
PKI = f"{KUBERNETES_DIR}/pki"
KUBELET_PKI = "/var/lib/kubelet/pki"
# On control planes: the certificates that the API server sends after its own, and the cluster's earlier CAs.
CA_CHAIN, FORMER_CAS = f"{PKI}/ca-chain.crt", f"{PKI}/ca-former.crt"
# Every machine has the record, and the cluster has the ConfigMap, until a CA rotation is finished.
ROTATION_RECORD = CA_ROTATION
ROTATION_CONFIG_MAP = "/api/v1/namespaces/kube-system/configmaps/quorum-kubeadm-ca-rotation"

# With both roles CONTROL_PLANE and ETCD, a host's etcd is stacked. With ETCD alone, it runs as a service.
# LOCAL_PROXY is an additional role for a node that runs a local proxy. The host's files decide this, because the
# inventory may be ahead of change_endpoint, and a proxy that misses a new CA cuts off its node.
LOCAL_PROXY = "local_proxy"

# The kind of content at a path. A MEMORY certificate is only served and has no file.
CA, LEAF, KUBECONFIG, MEMORY = "ca", "leaf", "kubeconfig", "memory"

# These say what renews a certificate. ON_ETCD: kubeadm issues it on an external etcd host, which has the CA, and it is
# copied from there. MONITORING: the `monitoring` playbook issues it with the CA on a control plane.
KUBEADM, KUBELET, ON_ETCD, MONITORING, NOT_RENEWED = "kubeadm", "kubelet", "etcd", "monitoring", "nobody"

API_SERVER, CONTROLLER_MANAGER, SCHEDULER = "kube-apiserver", "kube-controller-manager", "kube-scheduler"
API_PORT, ETCD_PORT, ETCD_PEER_PORT, KUBELET_PORT = 6443, 2379, 2380, 10250
CONTROLLER_MANAGER_PORT, SCHEDULER_PORT = 10257, 10259


@dataclass(frozen=True)
class CertificateLocation:
    name: str  # as in `kubeadm certs renew`, if kubeadm knows it
    kind: str
    path: str = ""  # empty when it is only in memory
    signer: str = ""  # name of the CA; empty when it is self-signed
    port: int = 0  # where it is served
    renewed_by: str = NOT_RENEWED
    phase: str = ""  # the `kubeadm init phase certs` or `kubeconfig` phase that creates it
    restarts: tuple[str, ...] = ()  # static pods or services that use the old one until they are restarted
    rereads: bool = False  # they eventually reload the file; see tests/integration/test_certificate_info.py
    optional: bool = False  # a healthy host may not have it
    unless: str = ""  # ignored when the certificate of this name exists
    key_mode: int = 0o600  # most permissive mode allowed for the key or kubeconfig

    @property
    def key(self) -> str:
        return key_path(self.path)


def key_path(path: str) -> str:
    return f"{path[: -len('.crt')]}.key" if path.endswith(".crt") else path


def _ca(name: str, path: str) -> CertificateLocation:
    return CertificateLocation(name, CA, path, phase=name)


def _leaf(name: str, path: str, signer: str, user: str = "", port: int = 0) -> CertificateLocation:
    return CertificateLocation(name, LEAF, path, signer, port, KUBEADM, name, (user,) if user else (), rereads=port > 0)


def _kubeconfig(name: str, phase: str, user: str = "", optional: bool = False) -> CertificateLocation:
    restarts = (user,) if user else ()
    return CertificateLocation(
        name, KUBECONFIG, f"{KUBERNETES_DIR}/{name}", "ca", 0, KUBEADM, phase, restarts, optional=optional
    )


CLUSTER_CA = _ca("ca", f"{PKI}/ca.crt")
FRONT_PROXY_CA = _ca("front-proxy-ca", f"{PKI}/front-proxy-ca.crt")
ETCD_CA = _ca("etcd-ca", f"{PKI}/etcd/ca.crt")
API_ETCD_CLIENT = _leaf("apiserver-etcd-client", f"{PKI}/apiserver-etcd-client.crt", "etcd-ca", API_SERVER)

CONTROL_PLANE_CERTIFICATES = (
    CLUSTER_CA,
    FRONT_PROXY_CA,
    _leaf("apiserver", f"{PKI}/apiserver.crt", "ca", API_SERVER, API_PORT),
    _leaf("apiserver-kubelet-client", f"{PKI}/apiserver-kubelet-client.crt", "ca", API_SERVER),
    _leaf("front-proxy-client", f"{PKI}/front-proxy-client.crt", "front-proxy-ca", API_SERVER),
    _kubeconfig("admin.conf", "admin"),
    # This file exists only on the control plane where the cluster was created.
    _kubeconfig("super-admin.conf", "super-admin", optional=True),
    _kubeconfig("controller-manager.conf", "controller-manager", CONTROLLER_MANAGER),
    _kubeconfig("scheduler.conf", "scheduler", SCHEDULER),
    # These are self-signed at each start, so metrics clients cannot verify them.
    CertificateLocation(
        "controller-manager-serving", MEMORY, port=CONTROLLER_MANAGER_PORT, restarts=(CONTROLLER_MANAGER,)
    ),
    CertificateLocation("scheduler-serving", MEMORY, port=SCHEDULER_PORT, restarts=(SCHEDULER,)),
)
# Stacked and external etcd use the same paths. etcd reloads its files for every connection.
ETCD_CERTIFICATES = (
    ETCD_CA,
    _leaf("etcd-server", f"{PKI}/etcd/server.crt", "etcd-ca", "etcd", ETCD_PORT),
    _leaf("etcd-peer", f"{PKI}/etcd/peer.crt", "etcd-ca", "etcd", ETCD_PEER_PORT),
    # Every health check reads it again, so nothing has to be restarted.
    _leaf("etcd-healthcheck-client", f"{PKI}/etcd/healthcheck-client.crt", "etcd-ca"),
)
NODE_CERTIFICATES = (
    # This file normally references the kubelet's rotating certificate. kubeadm initially embeds one that never renews.
    CertificateLocation(
        "kubelet.conf", KUBECONFIG, f"{KUBERNETES_DIR}/kubelet.conf", "ca", phase="kubelet", restarts=("kubelet",)
    ),
    CertificateLocation(
        "kubelet-client", LEAF, f"{KUBELET_PKI}/kubelet-client-current.pem", "ca", 0, KUBELET, "", ("kubelet",)
    ),
    # With serverTLSBootstrap, the cluster CA signs the serving certificate.
    CertificateLocation(
        "kubelet-serving",
        LEAF,
        f"{KUBELET_PKI}/kubelet-server-current.pem",
        "ca",
        KUBELET_PORT,
        KUBELET,
        restarts=("kubelet",),
        optional=True,
    ),
    # Otherwise the kubelet self-signs one for a year, and never replaces it while the file exists.
    CertificateLocation(
        "kubelet-serving-self-signed",
        LEAF,
        f"{KUBELET_PKI}/kubelet.crt",
        port=KUBELET_PORT,
        restarts=("kubelet",),
        optional=True,
        unless="kubelet-serving",
    ),
)
# HAProxy uses this CA to verify the API servers.
HAPROXY_CA = CertificateLocation("haproxy-ca", CA, HAPROXY_CA_FILE, restarts=("haproxy",))
LOAD_BALANCER_CERTIFICATES = (HAPROXY_CA,)

MONITOR_DIR = "/etc/quorum-kubeadm/monitoring"
# Prometheus reloads both files for every connection.
MONITOR_CERTIFICATES = (
    _ca("monitor-ca", f"{MONITOR_DIR}/ca.crt"),
    CertificateLocation(
        "monitor-client", LEAF, f"{MONITOR_DIR}/client.pem", "monitor-ca", renewed_by=MONITORING, key_mode=0o640
    ),
)


def roles_on_host(roles: Collection[str], read_text: Callable[[str], str | None]) -> tuple[str, ...]:
    """The inventory's roles, and LOCAL_PROXY if the host has one."""
    is_node = CONTROL_PLANE in roles or WORKER in roles
    has_proxy = is_node and "\nfrontend kube_api_local\n" in (read_text(HAPROXY_CONFIG) or "")
    return (*roles, LOCAL_PROXY) if has_proxy else tuple(roles)


def reported_roles(roles: Collection[str], reported: Collection[str]) -> tuple[str, ...]:
    """The same on the controller. reported: the names or paths of the certificates that the host has read."""
    has_proxy = LOAD_BALANCER not in roles and (HAPROXY_CA.name in reported or HAPROXY_CA.path in reported)
    return (*roles, LOCAL_PROXY) if has_proxy else tuple(roles)


def certificate_locations(roles: Collection[str], api_port: int = API_PORT) -> tuple[CertificateLocation, ...]:
    """All certificates of a host, CAs first. `api_port` is the API server's own port, not the load balancers'."""
    external = ETCD in roles and CONTROL_PLANE not in roles
    locations: list[CertificateLocation] = []
    if CONTROL_PLANE in roles:
        locations += [
            replace(one, port=api_port) if one.name == "apiserver" else one for one in CONTROL_PLANE_CERTIFICATES
        ]
        locations += [API_ETCD_CLIENT] if ETCD in roles else [ETCD_CA, replace(API_ETCD_CLIENT, renewed_by=ON_ETCD)]
    elif WORKER in roles:
        locations.append(CLUSTER_CA)
    if ETCD in roles:
        locations += [_for_etcd_service(one) for one in ETCD_CERTIFICATES] if external else ETCD_CERTIFICATES
    if external:
        # It is issued here because the CA key is here. No API server on this host uses it.
        locations.append(replace(API_ETCD_CLIENT, restarts=()))
    if CONTROL_PLANE in roles or WORKER in roles:
        locations += NODE_CERTIFICATES
    if LOAD_BALANCER in roles or LOCAL_PROXY in roles:
        locations += LOAD_BALANCER_CERTIFICATES
    if MONITOR in roles:
        locations += MONITOR_CERTIFICATES
    return tuple(sorted(locations, key=lambda one: one.kind != CA))


def _for_etcd_service(location: CertificateLocation) -> CertificateLocation:
    """External etcd runs as a dedicated user, whose group may read the server and peer keys."""
    return replace(location, key_mode=0o640) if location.port else location
