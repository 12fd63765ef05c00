# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults of the campaign `diagnosis`: how each is injected and undone, and which cause verify must name."""

from __future__ import annotations

import json
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from tests.e2e.observer import ADMIN_CONF

# The hosts, separated by commas, and a shell script to run on each.
Script = tuple[str, str]
PLANES = "cp1,cp2,cp3"
KUBECTL = f"kubectl --kubeconfig {ADMIN_CONF}"
MANIFESTS = "/etc/kubernetes/manifests"
ETCD_PKI = "/etc/kubernetes/pki/etcd"
ETCDCTL = (
    f"etcdctl --endpoints=https://127.0.0.1:2379 --cacert={ETCD_PKI}/ca.crt "
    f"--cert={ETCD_PKI}/healthcheck-client.crt --key={ETCD_PKI}/healthcheck-client.key"
)
DROP_IN = "/var/lib/kubelet/config.d/90-fault.conf"


@dataclass(frozen=True)
class Fault:
    name: str
    inject: tuple[Script, ...]
    undo: tuple[Script, ...]
    # For each cause in the order of the report: its check, and words of its subject, finding or evidence.
    causes: tuple[tuple[str, str], ...]
    # Whether the recommended actions repair it without a person. `undo` then only cleans up.
    is_followed: bool = False
    status: str = "fail"
    # How long the fault needs to show.
    seconds: int = 20

    def __add__(self, other: Fault) -> Fault:
        """Both at once. The lower layer comes first."""
        return Fault(
            f"{self.name}, and {other.name}",
            self.inject + other.inject,
            other.undo + self.undo,
            self.causes + other.causes,
            seconds=max(self.seconds, other.seconds),
        )


def on(hosts: str, script: str) -> tuple[Script, ...]:
    return ((hosts, script),)


def kubectl(arguments: str) -> tuple[Script, ...]:
    return on("cp2", f"{KUBECTL} {arguments}")


def created(manifest: Mapping[str, Any]) -> tuple[Script, ...]:
    return on("cp2", f"echo {shlex.quote(json.dumps(manifest))} | {KUBECTL} create -f -")


def moved(name: str, hosts: str, path: str, cause: tuple[str, str], **more: Any) -> Fault:
    undo = f"if [ -e {path} ]; then rm -f /var/tmp/fault-file; else mv /var/tmp/fault-file {path}; fi"
    return Fault(name, on(hosts, f"mv {path} /var/tmp/fault-file"), on(hosts, undo), (cause,), **more)


def edited(name: str, hosts: str, path: str, edit: str, cause: tuple[str, str]) -> Fault:
    """sed's temporary file would be a second manifest, so the file is rewritten in place."""
    inject = f"cp {path} /var/tmp/fault-edit && sed {shlex.quote(edit)} /var/tmp/fault-edit >{path}"
    return Fault(name, on(hosts, inject), on(hosts, f"cat /var/tmp/fault-edit >{path}"), (cause,), seconds=70)


def stopped(name: str, hosts: str, unit: str) -> Fault:
    inject, undo = (on(hosts, f"systemctl {verb} {unit}") for verb in ("stop", "start"))
    return Fault(name, inject, undo, (("services", f"{unit} is inactive"),), is_followed=True)


def suspended(name: str, host: str, process: str) -> Fault:
    inject, undo = (on(host, f"pkill -{signal} -x {process}") for signal in ("STOP", "CONT"))
    return Fault(name, inject, undo, (("daemons", f"{process} is suspended"),), is_followed=True)


def turned_off(name: str, host: str, sysctl: str) -> Fault:
    inject, undo = (on(host, f"sysctl -w {sysctl}={value}") for value in (0, 1))
    return Fault(name, inject, undo, (("kernel", sysctl),), is_followed=True, seconds=0)


def dropped(name: str, host: str, hook: str, match: str, cause: tuple[str, str], seconds: int = 0) -> Fault:
    rules = f"add table inet fault; add chain inet fault lost {{ type filter hook {hook} priority -300; }}; "
    inject = f"nft '{rules}add rule inet fault lost {match} drop'"
    return Fault(name, on(host, inject), on(host, "nft delete table inet fault"), (cause,), seconds=seconds)


def mounted(name: str, options: str, fill: str, words: str) -> Fault:
    """The nodes share one disk, so a load balancer gets a small file system for its logs."""
    inject = f"mount -t tmpfs -o {options} fault /var/log && {{ {fill}; true; }}"
    return Fault(name, on("lb1", inject), on("lb1", "umount -l /var/log"), (("disks", words),), seconds=0)


def kubelet_setting(name: str, setting: Mapping[str, Any], cause: tuple[str, str]) -> Fault:
    config = json.dumps({"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", **setting})
    inject = f"echo {shlex.quote(config)} >{DROP_IN}; systemctl restart --no-block kubelet"
    undo = f"rm {DROP_IN}; systemctl restart kubelet"
    return Fault(name, on("w2", inject), on("w2", undo), (cause,), seconds=60)


def corefile(name: str, old: str, new: str, cause: tuple[str, str], status: str = "fail") -> Fault:
    def replace(before: str, after: str) -> tuple[Script, ...]:
        edit = f"-n kube-system get configmap coredns -o yaml | sed 's#{before}#{after}#' | {KUBECTL} replace -f -"
        return kubectl(edit) + kubectl("-n kube-system delete pod -l k8s-app=kube-dns")

    return Fault(name, replace(old, new), replace(new, old), (cause,), status=status)


GONE = {"namespace": "default", "name": "gone"}
API_SERVICE = {
    "apiVersion": "apiregistration.k8s.io/v1",
    "kind": "APIService",
    "metadata": {"name": "v1.gone.example.com"},
    "spec": {
        "group": "gone.example.com",
        "version": "v1",
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
        "insecureSkipTLSVerify": True,
        "service": GONE,
    },
}
WEBHOOK = {
    "apiVersion": "admissionregistration.k8s.io/v1",
    "kind": "ValidatingWebhookConfiguration",
    "metadata": {"name": "gone"},
    "webhooks": [
        {
            "name": "gone.example.com",
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "clientConfig": {"service": GONE},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
        }
    ],
}
# The campaign lowers the quota to 64 MiB.
FILL_ETCD = f"for i in $(seq 100); do head -c 1000000 /dev/zero | tr '\\0' x | {ETCDCTL} put fill/$i || break; done"
DAMAGE_ETCD = (
    f"mv {MANIFESTS}/etcd.yaml /var/tmp/; timeout 120 sh -c 'while pidof etcd; do sleep 1; done'; "
    "dd if=/dev/urandom of=/var/lib/etcd/member/snap/db bs=4096 seek=2 count=2000 conv=notrunc; "
    f"mv /var/tmp/etcd.yaml {MANIFESTS}/"
)
EXPIRE_KUBELET = (
    "cd /var/lib/kubelet/pki && openssl req -new -newkey rsa:2048 -nodes -keyout /run/old.key "
    "-subj /O=system:nodes/CN=system:node:cp3 | openssl x509 -req -CA /etc/kubernetes/pki/ca.crt "
    "-CAkey /etc/kubernetes/pki/ca.key -not_before 20200101000000Z -not_after 20210101000000Z "
    ">kubelet-client-current.pem && cat /run/old.key >>kubelet-client-current.pem && rm /run/old.key "
    "&& systemctl restart --no-block kubelet"
)
ADD_FLAG = "s#^    - {0}$#&\\n    - {1}#"

NO_SCHEDULER = moved(
    "every scheduler is gone", PLANES, f"{MANIFESTS}/kube-scheduler.yaml", ("kube-scheduler", "is missing"), seconds=60
)
DEAD_API = Fault(
    "an APIService has lost its Service",
    created(API_SERVICE),
    kubectl("delete apiservice v1.gone.example.com --ignore-not-found"),
    (("aggregated apis", "v1.gone.example.com"),),
    is_followed=True,
)
DEAD_WEBHOOK = Fault(
    "a webhook for pods has no server",
    created(WEBHOOK),
    kubectl("delete validatingwebhookconfiguration gone"),
    (("admission", "gone.example.com"),),
)
BLACK_HOLE = dropped(
    "large packets are lost", "w2", "input", "udp dport 8472 meta length > 1400", ("large packets", "w2")
)
HUNG_RUNTIME = suspended("containerd hangs", "w2", "containerd")
NO_FORWARDING = turned_off("forwarding is off", "w1", "net.ipv4.ip_forward")
FULL_DISK = mounted("a disk is full", "size=1m", "head -c 2M /dev/zero >/var/log/fill", "MiB free")

FAULTS = (
    FULL_DISK,
    mounted("a disk has no inodes left", "size=1g,nr_inodes=20", "cd /var/log; touch $(seq 30)", "inodes free"),
    mounted("a file system is read-only", "ro", "true", "not writable"),
    NO_FORWARDING,
    turned_off("bridge filtering is off", "w1", "net.bridge.bridge-nf-call-iptables"),
    HUNG_RUNTIME,
    suspended("the kubelet hangs", "w2", "kubelet"),
    suspended("kube-proxy hangs", "w1", "kube-proxy"),
    suspended("flannel hangs", "w1", "flanneld"),
    stopped("the kubelet is stopped", "w2", "kubelet"),
    stopped("HAProxy is stopped", "lb1", "haproxy"),
    stopped("keepalived is stopped", "lb1", "keepalived"),
    kubelet_setting("the kubelet rejects its configuration", {"maxPods": -1}, ("services", "kubelet is")),
    kubelet_setting("memory pressure", {"evictionHard": {"memory.available": "99%"}}, ("node conditions", "Memory")),
    dropped("a node cannot reach the API", "w2", "output", "tcp dport 6443", ("api access", "w2"), 70),
    dropped("VXLAN is blocked", "w2", "input", "udp dport 8472", ("pod network", "w2")),
    BLACK_HOLE,
    moved(
        "flannel's subnet file is gone", "w2", "/run/flannel/subnet.env", ("probe pods", "subnet.env"), is_followed=True
    ),
    moved("a CNI plugin is gone", "w2", "/opt/cni/bin/bridge", ("probe pods", "failed to find plugin")),
    NO_SCHEDULER,
    edited(
        "the controller managers have an unknown flag",
        PLANES,
        f"{MANIFESTS}/kube-controller-manager.yaml",
        ADD_FLAG.format("kube-controller-manager", "--no-such-flag"),
        ("kube-controller-manager", "unknown flag"),
    ),
    edited(
        "an API server has an unknown flag",
        "cp3",
        f"{MANIFESTS}/kube-apiserver.yaml",
        ADD_FLAG.format("kube-apiserver", "--no-such-flag"),
        ("kube-apiserver", "unknown flag"),
    ),
    edited(
        "the ReplicaSet controller is disabled",
        PLANES,
        f"{MANIFESTS}/kube-controller-manager.yaml",
        "s#--controllers=#&-replicaset,#",
        ("workload", "kube-controller-manager"),
    ),
    DEAD_API,
    DEAD_WEBHOOK,
    Fault("all workers are cordoned", kubectl("cordon w1 w2"), kubectl("uncordon w1 w2"), (("capacity", "w1"),), True),
    Fault(
        "CoreDNS is scaled to zero",
        kubectl("-n kube-system scale deployment coredns --replicas=0"),
        kubectl("-n kube-system scale deployment coredns --replicas=2"),
        (("coredns", "0 replicas"),),
        is_followed=True,
    ),
    corefile("the Corefile has a typo", "loadbalance", "loadbalanse", ("coredns", "Corefile")),
    corefile(
        "the upstream DNS server is down", "/etc/resolv.conf", "127.0.0.1:5399", ("upstream dns", ":5399"), "warn"
    ),
    NO_SCHEDULER + BLACK_HOLE + DEAD_API,
    NO_FORWARDING + HUNG_RUNTIME,
    FULL_DISK + DEAD_WEBHOOK,
    # These come last: the kubelet may delete images, and only their repair undoes the other three.
    kubelet_setting("disk pressure", {"evictionHard": {"nodefs.available": "99%"}}, ("disks", "evicts pods")),
    Fault("a kubelet certificate has expired", on("cp3", EXPIRE_KUBELET), (), (("certificates", "expired"),), True),
    Fault("etcd is full", on("cp1", f"{FILL_ETCD}; {ETCDCTL} del fill/ --prefix"), (), (("etcd", "NOSPACE"),), True),
    Fault("an etcd database is damaged", on("cp3", DAMAGE_ETCD), (), (("etcd process", "cp3"),), True, seconds=90),
)
