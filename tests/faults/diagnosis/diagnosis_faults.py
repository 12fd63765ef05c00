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
from tests.faults.support.cases import ETCDCTL

# The hosts, separated by commas, and a shell script to run on each.
Script = tuple[str, str]
PLANES = "cp1,cp2,cp3"
KUBECTL = f"kubectl --kubeconfig {ADMIN_CONF}"
MANIFESTS = "/etc/kubernetes/manifests"
DROP_IN = "/var/lib/kubelet/config.d/90-fault.conf"


@dataclass(frozen=True)
class Fault:
    name: str
    inject: tuple[Script, ...]
    # The check that must report it, and words of that row's subject, finding or evidence.
    cause: tuple[str, str]
    # Runs in place of the work that the next step leaves to a person, and otherwise cleans up after the repair.
    undo: tuple[Script, ...] = ()
    # The words with which the next step must describe any such work. Empty if its commands must be enough.
    manual: str = ""
    status: str = "fail"
    # How long the fault needs to show.
    seconds: int = 0
    # A public report of the same fault.
    report: str = ""
    # The verify_timeout of the run that must report it.
    timeout: int = 20


def on(hosts: str, script: str) -> tuple[Script, ...]:
    return ((hosts, script),)


def kubectl(arguments: str) -> tuple[Script, ...]:
    return on("cp2", f"{KUBECTL} {arguments}")


def fill_etcd(megabytes: int) -> str:
    value = "head -c 1000000 /dev/zero | tr '\\0' x"
    return f"for i in $(seq {megabytes}); do {value} | {ETCDCTL} put fill/$i || break; done"


def created(manifest: Mapping[str, Any]) -> tuple[Script, ...]:
    return on("cp2", f"echo {shlex.quote(json.dumps(manifest))} | {KUBECTL} create -f -")


def moved(name: str, hosts: str, path: str, cause: tuple[str, str], **more: Any) -> Fault:
    undo = f"if [ -e {path} ]; then rm -f /var/tmp/fault-file; else mv /var/tmp/fault-file {path}; fi"
    return Fault(name, on(hosts, f"mv {path} /var/tmp/fault-file"), cause, on(hosts, undo), **more)


def edited(name: str, hosts: str, component: str, edit: str, cause: tuple[str, str], **more: Any) -> Fault:
    """sed's temporary file would be a second manifest, so the file is rewritten in place."""
    path = f"{MANIFESTS}/{component}.yaml"
    inject = f"cp {path} /var/tmp/fault-edit && sed {shlex.quote(edit)} /var/tmp/fault-edit >{path}"
    return Fault(name, on(hosts, inject), cause, on(hosts, f"cat /var/tmp/fault-edit >{path}"), seconds=45, **more)


def stopped(name: str, hosts: str, unit: str) -> Fault:
    inject, undo = (on(hosts, f"systemctl {verb} {unit}") for verb in ("stop", "start"))
    return Fault(name, inject, ("services", f"{unit} is inactive"), undo)


def suspended(name: str, host: str, process: str) -> Fault:
    inject, undo = (on(host, f"pkill -{signal} -x {process}") for signal in ("STOP", "CONT"))
    return Fault(name, inject, ("daemons", f"{process} is suspended"), undo)


def turned_off(name: str, host: str, sysctl: str, report: str) -> Fault:
    inject, undo = (on(host, f"sysctl -w {sysctl}={value}") for value in (0, 1))
    return Fault(name, inject, ("kernel", sysctl), undo, report=report)


def dropped(name: str, host: str, hook: str, match: str, cause: tuple[str, str], **more: Any) -> Fault:
    rules = f"add table inet fault; add chain inet fault lost {{ type filter hook {hook} priority -300; }}; "
    inject = f"nft '{rules}add rule inet fault lost {match} drop'"
    return Fault(name, on(host, inject), cause, on(host, "nft delete table inet fault"), **more)


def mounted(name: str, options: str, fill: str, words: str, **more: Any) -> Fault:
    """The nodes share one disk, so a load balancer gets a small file system for its logs."""
    inject = f"mount -t tmpfs -o {options} fault /var/log && {{ {fill}; true; }}"
    return Fault(name, on("lb1", inject), ("disks", words), on("lb1", "umount -l /var/log"), **more)


def kubelet_setting(name: str, setting: Mapping[str, Any], cause: tuple[str, str], manual: str) -> Fault:
    eviction = {"evictionPressureTransitionPeriod": "5s"}
    config = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", **eviction, **setting}
    inject = f"echo {shlex.quote(json.dumps(config))} >{DROP_IN}; systemctl restart --no-block kubelet"
    undo = f"rm {DROP_IN}; systemctl restart kubelet"
    return Fault(name, on("w2", inject), cause, on("w2", undo), manual, seconds=20)


def reconfigured(name: str, addon: str, old: str, new: str, cause: tuple[str, str], **more: Any) -> Fault:
    """Edit the ConfigMap of CoreDNS or kube-proxy, and restart its pods."""

    def change(before: str, after: str) -> tuple[Script, ...]:
        edit = f"-n kube-system get configmap {addon} -o yaml | sed 's#{before}#{after}#' | {KUBECTL} replace -f -"
        label = "kube-dns" if addon == "coredns" else addon
        return kubectl(edit) + kubectl(f"-n kube-system delete pod -l k8s-app={label} --grace-period=1")

    return Fault(name, change(old, new), cause, change(new, old), seconds=10, **more)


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

# Every free address of the node is reserved for a container that does not exist.
LEAK_ADDRESSES = (
    ". /run/flannel/subnet.env; cd /var/lib/cni/networks/cbr0; for i in $(seq 2 254); do f=${FLANNEL_SUBNET%.*}.$i; "
    "[ -e $f ] || { printf '%064x\\r\\neth0' $i >$f; touch -d yesterday $f; }; done"
)
# The kubelet does not start if the threshold and the reservations together exceed the memory.
MEMORY_THRESHOLD = {
    "evictionHard": {"memory.available": "99%"},
    **{key: {"memory": "0"} for key in ("kubeReserved", "systemReserved")},
}
ROTATED_LOG = "/var/log/pods/shop_web_1/web/0.log.20260101-000000"
RUNTIME_CONFIG = "/etc/containerd/config.toml"
DISABLE_CRI = (
    f"cp {RUNTIME_CONFIG} /var/tmp/fault-edit; sed -i -e '/^disabled_plugins/d' "
    f"-e '/^version/a disabled_plugins = [\"io.containerd.grpc.v1.cri\"]' {RUNTIME_CONFIG}; "
    "systemctl restart containerd; systemctl restart --no-block kubelet"
)

NO_SCHEDULER = moved(
    "every scheduler is gone", PLANES, f"{MANIFESTS}/kube-scheduler.yaml", ("kube-scheduler", "is missing"), seconds=45
)
DEAD_API = Fault(
    "an APIService has lost its Service",
    created(API_SERVICE),
    ("aggregated apis", "v1.gone.example.com"),
    kubectl("delete apiservice v1.gone.example.com --ignore-not-found"),
)
DEAD_WEBHOOK = Fault(
    "a webhook for pods has no server",
    created(WEBHOOK),
    ("admission", "gone.example.com"),
    kubectl("delete validatingwebhookconfiguration gone --ignore-not-found"),
    report="kai-scheduler/KAI-Scheduler#751",
)
BLACK_HOLE = dropped(
    "large packets are lost", "w2", "input", "udp dport 8472 meta length > 1400", ("large packets", "w2"), manual="MTU"
)
HUNG_RUNTIME = suspended("containerd hangs", "w2", "containerd")
NO_FORWARDING = turned_off("forwarding is off", "w1", "net.ipv4.ip_forward", "openshift/origin#9931")
FULL_DISK = mounted(
    "a disk is full", "size=1m", "head -c 2M /dev/zero >/var/log/fill", "MiB free", manual="find what fills it"
)

FAULTS = (
    DEAD_API,
    DEAD_WEBHOOK,
    Fault("all workers are cordoned", kubectl("cordon w1 w2"), ("capacity", "w1"), kubectl("uncordon w1 w2")),
    Fault(
        "CoreDNS is scaled to zero",
        kubectl("-n kube-system scale deployment coredns --replicas=0"),
        ("coredns", "0 replicas"),
        seconds=10,
    ),
    reconfigured(
        "the Corefile has a typo",
        *("coredns", "loadbalance", "loadbalanse", ("coredns", "Corefile")),
        manual="edit configmap coredns",
        report="coredns/deployment#215",
    ),
    reconfigured(
        "the upstream DNS server is down",
        *("coredns", "/etc/resolv.conf", "127.0.0.1:5399", ("upstream dns", ":5399")),
        manual="Make the upstream server reachable",
        status="warn",
    ),
    dropped(
        "VXLAN is blocked",
        *("w2", "input", "udp dport 8472", ("pod network", "w2")),
        manual="UDP 8472",
        report="flannel-io/flannel#871",
    ),
    BLACK_HOLE,
    moved(
        "flannel's subnet file is gone",
        *("w2", "/run/flannel/subnet.env", ("probe pods", "subnet.env")),
        report="kubernetes/kubernetes#70202",
    ),
    moved(
        "a CNI plugin is gone",
        *("w2", "/opt/cni/bin/bridge", ("probe pods", "failed to find plugin")),
        report="projectcalico/cni-plugin#321",
    ),
    dropped(
        "a node cannot reach the API",
        *("w2", "output", "tcp dport 6443", ("api access", "w2")),
        manual="firewall",
        seconds=40,
    ),
    edited(
        "an API server has an unknown flag",
        *("cp3", "kube-apiserver", ADD_FLAG.format("kube-apiserver", "--no-such-flag")),
        ("kube-apiserver", "unknown flag"),
        manual=f"undo the last change to {MANIFESTS}/kube-apiserver.yaml on cp3",
    ),
    NO_FORWARDING,
    turned_off("bridge filtering is off", "w1", "net.bridge.bridge-nf-call-iptables", "kubernetes/kubernetes#33798"),
    HUNG_RUNTIME,
    suspended("the kubelet hangs", "w2", "kubelet"),
    suspended("kube-proxy hangs", "w1", "kube-proxy"),
    suspended("flannel hangs", "w1", "flanneld"),
    stopped("the kubelet is stopped", "w2", "kubelet"),
    stopped("HAProxy is stopped", "lb1", "haproxy"),
    stopped("keepalived is stopped", "lb1", "keepalived"),
    Fault(
        "containerd's socket is gone",
        on("w2", "rm /run/containerd/containerd.sock; systemctl restart --no-block kubelet"),
        ("containerd", "w2"),
        on("w2", "[ -e /run/containerd/containerd.sock ] || systemctl restart containerd"),
    ),
    Fault(
        "pod addresses have leaked",
        on("w2", LEAK_ADDRESSES),
        ("pod addresses", "w2"),
        on("w2", "grep -l ^00000000 /var/lib/cni/networks/cbr0/* | xargs -r rm"),
        report="flannel-io/flannel#1416",
    ),
    mounted(
        "rotated container logs fill a disk",
        *("size=100m", f"mkdir -p $(dirname {ROTATED_LOG}); head -c 99M /dev/zero >{ROTATED_LOG}", "MiB free"),
    ),
    mounted(
        "a disk has no inodes left",
        *("size=1g,nr_inodes=20", "cd /var/log; touch $(seq 30)", "inodes free"),
        manual="delete them",
        report="kubernetes/kubernetes#105440",
    ),
    mounted("a file system is read-only", "ro", "true", "not writable", manual="mount"),
    kubelet_setting(
        "the kubelet rejects its configuration",
        *({"maxPods": -1}, ("services", "kubelet is"), "Undo the last change to the settings of kubelet"),
    ),
    kubelet_setting(
        "memory pressure",
        *(MEMORY_THRESHOLD, ("node conditions", "Memory"), "largest processes"),
    ),
    Fault(
        "containerd's CRI plugin is disabled",
        on("w2", DISABLE_CRI),
        ("services", "RuntimeService"),
        on("w2", f"cat /var/tmp/fault-edit >{RUNTIME_CONFIG}; systemctl restart containerd"),
        manual=RUNTIME_CONFIG,
        seconds=10,
        report="containerd/containerd#14121",
    ),
    dropped(
        "the kubelet's port is blocked",
        *("w2", "input", "iifname != lo tcp dport 10250", ("kubelet api", "w2")),
        manual="TCP 10250",
        report="kubernetes/kubernetes#107186",
    ),
    moved(
        "the CNI configuration is gone",
        *("w2", "/etc/cni/net.d/10-flannel.conflist", ("system pods", "CNI configuration")),
        seconds=20,
        report="kubernetes/kubernetes#103324",
    ),
    Fault(
        "the pod bridge has a stale address",
        on("w2", "ip -4 address flush dev cni0; ip address add 10.250.0.1/24 dev cni0"),
        ("probe pods", "already has an IP address"),
        on("w2", "ip address delete 10.250.0.1/24 dev cni0; true"),
        report="containernetworking/cni#306",
    ),
    Fault(
        "the Service kube-dns is deleted",
        kubectl("-n kube-system delete service kube-dns"),
        ("coredns", "Service kube-dns"),
    ),
    Fault(
        "the kube-proxy DaemonSet is deleted",
        kubectl("-n kube-system delete daemonset kube-proxy"),
        ("system pods", "kube-proxy"),
        seconds=5,
    ),
    NO_SCHEDULER,
    edited(
        "the controller managers have an unknown flag",
        *(PLANES, "kube-controller-manager", ADD_FLAG.format("kube-controller-manager", "--no-such-flag")),
        ("kube-controller-manager", "unknown flag"),
    ),
    Fault(
        "a Node object is deleted",
        kubectl("delete node w2"),
        ("nodes", "not in the cluster"),
        report="kubernetes/kubernetes#71398",
    ),
    kubelet_setting(
        "disk pressure",
        *({"evictionHard": {"nodefs.available": "99%"}}, ("disks", "evicts pods"), "find what fills it"),
    ),
    Fault("a kubelet certificate has expired", on("cp3", EXPIRE_KUBELET), ("certificates", "expired"), seconds=10),
    # The campaign lowers the quota to 64 MiB.
    Fault("etcd is full", on("cp1", f"{fill_etcd(100)}; {ETCDCTL} del fill/ --prefix"), ("etcd", "NOSPACE")),
    Fault("an etcd database is damaged", on("cp3", DAMAGE_ETCD), ("etcd process", "cp3"), seconds=45),
)
# The lower layer comes first.
COMBINATIONS = ((NO_SCHEDULER, BLACK_HOLE, DEAD_API), (NO_FORWARDING, HUNG_RUNTIME), (FULL_DISK, DEAD_WEBHOOK))
CASES: tuple[tuple[Fault, ...], ...] = (*((fault,) for fault in FAULTS), *COMBINATIONS)
