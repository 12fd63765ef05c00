# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next step for each problem of a certificate. It depends on who issues the certificate. Pure."""

from __future__ import annotations

import json
import posixpath
import shlex

from ..common.addresses import is_address, parse_address
from ..common.next_steps import OR, NextStep, Playbook, Shell
from ..common.paths import KUBELET_CONF, REPLACED
from ..common.report_rows import names
from ..common.reversible import with_rollback
from ..host.damage_advice import repair_step, restore_keys
from ..host.node_name import KUBELET_CERTIFICATE
from .certificate import CertificateStatus
from .host_renewal_plan import API_SERVER_CERTIFICATE
from .inventory import CA, CLUSTER_CA, KUBEADM, KUBELET, MEMORY, MONITORING, ON_ETCD

RENEW = NextStep("run ", Playbook("renew_certificates"))
RENEWAL = {
    KUBEADM: RENEW,
    ON_ETCD: NextStep(RENEW, ", which issues it on an etcd machine"),
    KUBELET: NextStep(
        "restart the kubelet, which renews it while it is valid",
        OR,
        ". If it has expired, run ",
        Playbook("renew_certificates"),
    ),
    MONITORING: NextStep("run ", Playbook("monitoring")),
}


def renew(certificate: CertificateStatus) -> str:
    """For one that is about to expire, or whose key does not fit."""
    if certificate.renewed_by in RENEWAL:
        return RENEWAL[certificate.renewed_by]
    if certificate.kind == CA:
        return restore_keys(certificate.host, [certificate.path, certificate.key_path])
    if certificate.kind == MEMORY:
        return f"restart {names(certificate.restarts)}, which generates a new one"
    if certificate.path == KUBELET_CONF:
        return _repair_kubelet_conf(certificate.host)
    return f"delete {certificate.path} and {certificate.key_path}, and restart the kubelet, which generates a new one"


def replace(certificate: CertificateStatus) -> str:
    """For one that is wrong without being due. A renewal also writes the host's CA into a kubeconfig."""
    if certificate.renewed_by in (KUBEADM, ON_ETCD):
        return NextStep("run ", Playbook("renew_certificates", renew_all=True))
    return renew(certificate)


def restore(certificate: CertificateStatus, *, is_worker: bool) -> str:
    """For a file that is missing or unreadable, which kubeadm cannot renew."""
    if certificate.kind == CA:
        return f"Copy it from another host: {certificate.path}"
    if certificate.renewed_by == MONITORING:
        return NextStep("Run ", Playbook("monitoring"))
    return repair_step(certificate.host, [certificate.path], is_worker=is_worker)


def add_names(certificate: CertificateStatus) -> str:
    if certificate.renewed_by == KUBELET:
        return f"move {certificate.path} aside and restart the kubelet, which requests a new one"
    if certificate.name == API_SERVER_CERTIFICATE:
        return NextStep(RENEW, ". It adds the VIP; first list any other name in kube_control_plane_cert_sans")
    addresses = filter(is_address, (*certificate.lacks, *certificate.sans))
    return _reissue(certificate, next((one for one in addresses if not parse_address(one).is_loopback), "ADDRESS"))


def _repair_kubelet_conf(host: str) -> NextStep:
    """Only a control plane node could generate a new file, so this edits the one that exists."""
    config = f"kubectl --kubeconfig {KUBELET_CONF} config"
    cluster, user = (f"\"$({config} view -o 'jsonpath={{.{key}[0].name}}')\"" for key in ("clusters", "users"))
    command = (
        f"test -s {KUBELET_CERTIFICATE}"
        f" && {config} set-cluster {cluster} --certificate-authority {CLUSTER_CA.path} --embed-certs"
        f" && {config} set-credentials {user} --client-certificate {KUBELET_CERTIFICATE}"
        f" --client-key {KUBELET_CERTIFICATE} && systemctl restart kubelet"
    )
    return NextStep(
        f"point it at the CA of {host} and at the kubelet's own certificate: ",
        Shell(command, host),
        OR,
        ". If the kubelet has no valid certificate, ",
        RENEW,
    )


def _reissue(certificate: CertificateStatus, address: str) -> NextStep:
    """Without a configuration, kubeadm would guess the address, and ask the internet for a version."""
    version = {"apiVersion": "kubeadm.k8s.io/v1beta4"}
    node = {"nodeRegistration": {"name": certificate.host}, "localAPIEndpoint": {"advertiseAddress": address}}
    cluster = {**version, "kind": "ClusterConfiguration", "kubernetesVersion": "%s"}
    config = "\\n---\\n".join(map(json.dumps, ({**version, "kind": "InitConfiguration", **node}, cluster)))
    pair = shlex.join([certificate.path, f"{certificate.path.removesuffix('.crt')}.key"])
    command = (
        f"mkdir -pm 700 {REPLACED} && mv --backup=numbered {pair} {REPLACED} && printf {shlex.quote(config)}"
        f' "$(kubeadm version -o short)" | kubeadm init phase certs {certificate.name} --config /dev/stdin'
    )
    purpose = f"If {certificate.host} has etcd's CA key, issue a new one there, without extra names: "
    folder, name = posixpath.split(certificate.path.removesuffix(".crt"))
    back = shlex.join(["mv", f"{REPLACED}/{name}.crt", f"{REPLACED}/{name}.key", folder])
    return with_rollback(NextStep(purpose, Shell(command, certificate.host)), Shell(back, certificate.host))
