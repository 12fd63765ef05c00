# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults from public reports, chosen without reading verify's rules. An empty check in `cause` means any check."""

from __future__ import annotations

import json
import shlex

from tests.faults.diagnosis.diagnosis_faults import KUBECTL, MANIFESTS, Fault, kubectl, on
from tests.faults.support.cases import ETCD_PKI

RESTART_KUBELET = "systemctl restart --no-block kubelet"


def backup(path: str) -> str:
    return f"/var/tmp/unseen-{path.rpartition('/')[2]}"


def rewrite(path: str, edit: str) -> str:
    return f"cp -p {path} {backup(path)} && sed {shlex.quote(edit)} {backup(path)} >{path}"


def restore(path: str, broken: str, then: str) -> str:
    """Restore the file only if it still contains `broken`, so that an earlier repair is kept."""
    undo = f"cat {backup(path)} >{path} && {then}"
    return f"if grep -q {shlex.quote(broken)} {path}; then {undo}; fi && rm -f {backup(path)}"


def kill(container: str) -> str:
    ids = f"""ctr -n k8s.io containers list -q 'labels."io.kubernetes.container.name"=={container}'"""
    return f"for id in $({ids}); do ctr -n k8s.io tasks kill -s KILL $id || true; done"


def restart(container: str) -> str:
    """A restarted kubelet rereads the manifests at once and forgets its crash back-offs."""
    return f"systemctl stop kubelet && {kill(container)} && systemctl start kubelet"


RUNC = "/usr/bin/runc"
CHECKPOINT = "/var/lib/kubelet/cpu_manager_state"
API_SERVER = f"{MANIFESTS}/kube-apiserver.yaml"
ADD_PROXY = "s#^    image: .*#    env:\\n    - name: HTTPS_PROXY\\n      value: http://127.0.0.1:3128\\n&#"
HAPROXY_CONFIG = "/etc/haproxy/haproxy.cfg"
RESTART_HAPROXY = "systemctl restart haproxy"

PEER = f"{ETCD_PKI}/peer.crt"
PEER_BACKUP = backup("peer.tar")
# The certificate gets cp1's name and address, as a copy of cp1's would have.
WRONG_PEER = (
    f"tar -C {ETCD_PKI} -cf {PEER_BACKUP} peer.crt peer.key && chmod 600 {PEER_BACKUP} && "
    f"""ip=$({KUBECTL} get node cp1 -o 'jsonpath={{.status.addresses[?(@.type=="InternalIP")].address}}') && """
    f"openssl req -new -key {ETCD_PKI}/peer.key -subj /CN=cp1 -addext extendedKeyUsage=serverAuth,clientAuth "
    "-addext subjectAltName=DNS:localhost,IP:127.0.0.1,IP:$ip | openssl x509 -req -copy_extensions copy -days 365 "
    f"-CA {ETCD_PKI}/ca.crt -CAkey {ETCD_PKI}/ca.key >{PEER} && {restart('etcd')}"
)
RIGHT_PEER = (
    f"if openssl x509 -in {PEER} -noout -subject | grep -q cp1; then tar -C {ETCD_PKI} -xf {PEER_BACKUP} && "
    f"{restart('etcd')}; fi && rm -f {PEER_BACKUP}"
)

STRAY_CNI = "/etc/cni/net.d/10-containerd-net.conflist"
# The range is an unassigned part of the pod network, so its packets stay in the lab.
STRAY_IPAM = {"type": "host-local", "subnet": "10.244.250.0/24", "routes": [{"dst": "0.0.0.0/0"}]}
STRAY_NETWORK = {
    "cniVersion": "0.3.1",
    "name": "containerd-net",
    "plugins": [{"type": "bridge", "bridge": "cni1", "isGateway": True, "ipam": STRAY_IPAM}],
}
DELETE_STRAY_PODS = (
    f"{KUBECTL} get pods -A --no-headers -o custom-columns=:.metadata.namespace,:.metadata.name,:.status.podIP "
    "| while read -r ns pod ip; do case $ip in 10.244.250.*) "
    f"{KUBECTL} -n $ns delete pod $pod --grace-period=1 --wait=false --ignore-not-found;; esac; done"
)

DNS_RULES = [
    {"apiGroups": [""], "resources": ["endpoints", "services", "pods", "namespaces"], "verbs": ["list", "watch"]},
    {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]},
]
OLD_DNS_ROLE, NEW_DNS_ROLE = (
    kubectl(f"patch clusterrole system:coredns --type=merge -p {shlex.quote(json.dumps({'rules': rules}))}")
    + kubectl("-n kube-system delete pod -l k8s-app=kube-dns --grace-period=1")
    for rules in (DNS_RULES[:1], DNS_RULES)
)
KUBELET_BINDING = "clusterrolebinding kubeadm:apiserver-kubelet-client"
# Each kubelet caches authorization decisions until it restarts.
FORGET_DECISIONS = on("w1,w2", "systemctl restart kubelet")

UNSEEN: tuple[Fault, ...] = (
    # A package change removed runc, so containerd can neither start nor stop containers on w2.
    Fault(
        "runc is gone",
        on("w2", f"mv {RUNC} {backup(RUNC)}"),
        ("", "runc"),
        on("w2", f"{{ [ -e {RUNC} ] || mv {backup(RUNC)} {RUNC}; }} && rm -f {backup(RUNC)} && {RESTART_KUBELET}"),
        seconds=5,
        report="kubernetes-sigs/kubespray#9504",
    ),
    # The ClusterRole system:coredns lacks the rule for EndpointSlices, so CoreDNS never syncs.
    Fault(
        "CoreDNS has an outdated ClusterRole",
        OLD_DNS_ROLE,
        ("", "endpointslices"),
        NEW_DNS_ROLE,
        seconds=20,
        report="coredns/coredns#5495",
    ),
    # A network restart removed w1's routes through flannel.1, and flannel does not add them again.
    Fault(
        "a node has lost its pod routes",
        on("w1", "ip -4 route show dev flannel.1 >/var/tmp/unseen-routes && ip -4 route flush dev flannel.1"),
        ("", "route"),
        on(
            "w1",
            "[ ! -e /var/tmp/unseen-routes ] || while read -r route; do ip route replace $route dev flannel.1; "
            "done </var/tmp/unseen-routes && rm -f /var/tmp/unseen-routes",
        ),
        report="flannel-io/flannel#1759",
    ),
    # A crash damaged the CPU manager's checkpoint on w1, so the kubelet exits at startup.
    Fault(
        "a kubelet checkpoint is damaged",
        on("w1", f"systemctl stop kubelet && truncate -s 20 {CHECKPOINT} && {RESTART_KUBELET}"),
        ("", "cpu_manager_state"),
        on("w1", f"rm -f {CHECKPOINT} && systemctl restart kubelet"),
        seconds=20,
        report="kubernetes/kubernetes#84783",
    ),
    # HAProxy's API frontend has reached maxconn, here by a low limit, so new connections to the VIP hang.
    Fault(
        "HAProxy has no connections left",
        on(
            "lb1,lb2",
            rewrite(HAPROXY_CONFIG, "s/^frontend kube_api_vip$/&\\n    maxconn 4/") + f" && {RESTART_HAPROXY}",
        ),
        ("", "maxconn"),
        on("lb1,lb2", restore(HAPROXY_CONFIG, "maxconn 4$", RESTART_HAPROXY)),
        seconds=20,
        report="SUSE/skuba#725",
    ),
    # containerd's sample CNI configuration sorts before flannel's, so new pods on w2 get unroutable addresses.
    Fault(
        "a second CNI configuration takes precedence",
        on("w2", f"echo {shlex.quote(json.dumps(STRAY_NETWORK))} >{STRAY_CNI}"),
        ("", "containerd-net"),
        on("w2", f"ip link delete cni1 || true; rm -rf {STRAY_CNI} /var/lib/cni/networks/containerd-net")
        + on("cp2", DELETE_STRAY_PODS),
        seconds=5,
        report="flannel-io/flannel#1437",
    ),
    # The binding that lets the API servers call the kubelets is missing, so logs and exec are forbidden.
    Fault(
        "the API servers may not call the kubelets",
        kubectl(f"delete {KUBELET_BINDING}") + FORGET_DECISIONS,
        ("", "apiserver-kubelet-client"),
        kubectl(
            f"get {KUBELET_BINDING} || {KUBECTL} create {KUBELET_BINDING} "
            "--clusterrole=system:kubelet-api-admin --user=kube-apiserver-kubelet-client"
        )
        + FORGET_DECISIONS,
        seconds=15,
        report="kubernetes/kops#5706",
    ),
    # w2's hostname changed, so its kubelet claims a node name that its certificate does not allow.
    Fault(
        "a node's hostname has changed",
        on("w2", f"hostname localhost && {RESTART_KUBELET}"),
        ("", "hostname"),
        on("w2", "hostname w2 && systemctl restart kubelet"),
        seconds=45,
        report="ionos-cloud/cluster-api-provider-proxmox#289",
    ),
    # cp3's API server has HTTPS_PROXY without NO_PROXY, so its requests to the kubelets go to a dead proxy.
    Fault(
        "an API server has inherited a proxy",
        on("cp3", f"{rewrite(API_SERVER, ADD_PROXY)} && {restart('kube-apiserver')}"),
        ("", "HTTPS_PROXY"),
        on("cp3", restore(API_SERVER, "127.0.0.1:3128", restart("kube-apiserver"))),
        seconds=45,
        report="kubernetes/kubeadm#211",
    ),
    # After a renewal, cp3's etcd peer certificate is valid for cp1's address, so the other members reject it.
    Fault(
        "an etcd member has another member's certificate",
        on("cp3", WRONG_PEER),
        ("certificates", "etcd-peer: is not valid for"),
        on("cp3", RIGHT_PEER),
        # While its API server has no etcd, the restarted kubelet needs over two minutes to start the member.
        seconds=150,
        report="etcd-io/etcd#15949",
    ),
)
