# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that hold a CA or a certificate signed by one, grouped into the parts of a host that restart together."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from ..certificates import inventory as table
from ..certificates.inventory import CA_CHAIN, FORMER_CAS, PKI
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR, WORKER
from ..kubeadm.static_pods import COMPONENTS
from .record import CLUSTER_CA, ETCD_CA, FRONT_PROXY, KEY_HOLDERS, SERVICE_ACCOUNT

KUBELET = "kubelet"
# In the order in which a stage visits them. ETCD is an external member: a stacked one is part of CONTROL_PLANE.
PARTS = (LOAD_BALANCER, MONITOR, ETCD, CONTROL_PLANE, KUBELET)
# BUNDLE: trusted certificates. LEAF: a certificate, whose key may be in the same file. PLAIN: any other public file.
BUNDLE, LEAF, KUBECONFIG, PLAIN = "bundle", "leaf", "kubeconfig", "plain"
# kube-controller-manager refuses to sign with a file that has two certificates, so it uses this one instead.
SIGNER = f"{PKI}/ca-signer.crt"
KEYS = f"{PKI}/rotation.json"
API_CERTIFICATE, FRONT_PROXY_CLIENT = f"{PKI}/apiserver.crt", f"{PKI}/front-proxy-client.crt"
ADMIN_CONF, KUBELET_CONF = (f"{table.KUBERNETES_DIR}/{name}" for name in ("admin.conf", "kubelet.conf"))
AUTHORITIES = {
    CLUSTER_CA: table.CLUSTER_CA.path,
    FRONT_PROXY: table.FRONT_PROXY_CA.path,
    ETCD_CA: table.ETCD_CA.path,
    SERVICE_ACCOUNT: f"{PKI}/sa.pub",
}
RESTARTS = {
    CLUSTER_CA: (table.API_SERVER, table.CONTROLLER_MANAGER, table.SCHEDULER),
    FRONT_PROXY: (table.API_SERVER, table.CONTROLLER_MANAGER),
    ETCD_CA: (ETCD, table.API_SERVER),
    SERVICE_ACCOUNT: (table.API_SERVER, table.CONTROLLER_MANAGER),
}
_SUBJECT_OF = {"ca": CLUSTER_CA, "front-proxy-ca": FRONT_PROXY, "etcd-ca": ETCD_CA}
_SUBJECT_OF |= {"haproxy-ca": CLUSTER_CA, "monitor-ca": CLUSTER_CA}


@dataclass(frozen=True)
class Slot:
    path: str
    part: str
    subject: str
    form: str
    key: str = ""  # the file of its private key, on hosts that have one


def key_file(path: str) -> str:
    return f"{PKI}/sa.key" if path == AUTHORITIES[SERVICE_ACCOUNT] else table.key_path(path)


def _part(location: table.CertificateLocation, roles: Collection[str]) -> str:
    if location in table.LOAD_BALANCER_CERTIFICATES:
        return LOAD_BALANCER
    if location in table.MONITOR_CERTIFICATES:
        return MONITOR
    if location in table.NODE_CERTIFICATES or (location == table.CLUSTER_CA and CONTROL_PLANE not in roles):
        return KUBELET
    return CONTROL_PLANE if CONTROL_PLANE in roles else ETCD


def _slot(location: table.CertificateLocation, roles: Collection[str]) -> Slot:
    path, part = location.path, _part(location, roles)
    if location.kind != table.CA:
        form = KUBECONFIG if location.kind == table.KUBECONFIG else LEAF
        return Slot(path, part, _SUBJECT_OF[location.signer], form, key_file(path))
    subject = _SUBJECT_OF[location.name]
    has_key = path == AUTHORITIES[subject] and KEY_HOLDERS[subject] in roles
    return Slot(path, part, subject, BUNDLE, key_file(path) if has_key else "")


def slots_of(roles: Collection[str]) -> list[Slot]:
    """Self-signed serving certificates are not included, because no CA of the cluster has signed them."""
    slots = [_slot(one, roles) for one in table.certificate_locations(roles) if one.kind == table.CA or one.signer]
    if CONTROL_PLANE in roles:
        public = AUTHORITIES[SERVICE_ACCOUNT]
        slots.append(Slot(public, CONTROL_PLANE, SERVICE_ACCOUNT, BUNDLE, key_file(public)))
        slots += [Slot(path, CONTROL_PLANE, CLUSTER_CA, PLAIN) for path in (SIGNER, CA_CHAIN, FORMER_CAS)]
    return slots


def parts_of(roles: Collection[str], subjects: Collection[str]) -> list[str]:
    """The parts of a host that restart. A kubelet restarts for the service account key, to renew its pods' tokens."""
    parts = {slot.part for slot in slots_of(roles) if slot.subject in subjects}
    if SERVICE_ACCOUNT in subjects and {CONTROL_PLANE, WORKER}.intersection(roles):
        parts.add(KUBELET)
    return [part for part in PARTS if part in parts]


def restarted_pods(subjects: Collection[str]) -> list[str]:
    return [name for name in COMPONENTS if any(name in RESTARTS[subject] for subject in subjects)]
