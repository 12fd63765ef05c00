# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The items that a reset may remove. Names are exact, so that nothing that belongs to other software matches."""

from __future__ import annotations

import re

from ..common.paths import (
    HAPROXY_DROP_IN,
    HAPROXY_SCRIPT,
    MARKER,
    NFTABLES_DROP_IN,
    NFTABLES_RULES,
    PACKET_FILTER_TABLE,
)
from ..host.operations import RECORD_PATHS

# The roles write this marker into the first lines of every file that could also have existed before.
MARK = re.compile(r"kept by quorum\.kubeadm\.", re.IGNORECASE)
MARK_WITHIN_BYTES = 300

KUBELET, CONTAINERD, ETCD = "kubelet.service", "containerd.service", "etcd.service"
HAPROXY, KEEPALIVED = "haproxy.service", "keepalived.service"
RENEWAL, RENEWAL_RESUME = "quorum-kubeadm-certificates.timer", "quorum-kubeadm-certificates-resume.service"
DEFRAG = "quorum-kubeadm-defrag.timer"
# An interrupted drill must be stopped, or it would restart static pods and services.
DRILL, DRILL_TIMER = "quorum-kubeadm-drill.service", "quorum-kubeadm-drill.timer"
EVICTION_GUARD = "quorum-kubeadm-eviction-guard.service"
EVICTION_GUARD_PROGRAM = "/usr/local/lib/quorum-kubeadm/eviction-guard.pyz"
STATIC_PODS = "quorum-kubeadm-static-pods.service"
STATIC_PODS_PROGRAM = "/usr/local/lib/quorum-kubeadm/static-pods.pyz"
# A unit was installed by this collection if this file has the marker. The file is removed once the unit has stopped.
UNIT_FILES = {
    DRILL_TIMER: f"/etc/systemd/system/{DRILL_TIMER}",
    DRILL: f"/etc/systemd/system/{DRILL}",
    RENEWAL: f"/etc/systemd/system/{RENEWAL}",
    RENEWAL_RESUME: f"/etc/systemd/system/{RENEWAL_RESUME}",
    DEFRAG: f"/etc/systemd/system/{DEFRAG}",
    EVICTION_GUARD: f"/etc/systemd/system/{EVICTION_GUARD}",
    STATIC_PODS: f"/etc/systemd/system/{STATIC_PODS}",
    KUBELET: "/etc/systemd/system/kubelet.service",
    KEEPALIVED: "/etc/keepalived/keepalived.conf",
    HAPROXY: "/etc/haproxy/haproxy.cfg",
    ETCD: "/etc/systemd/system/etcd.service",
    CONTAINERD: "/etc/systemd/system/containerd.service",
}
PROXY_FILE = "/etc/default/quorum-kubeadm-proxy"
RUNTIME_FILES = (
    f"{UNIT_FILES[CONTAINERD]}.d/20-quorum-kubeadm-mounts.conf",
    UNIT_FILES[CONTAINERD],
    "/etc/containerd/conf.d/00-quorum-kubeadm.toml",
    "/etc/containerd/config.toml",
    PROXY_FILE,
)
CERTS_D = "/etc/containerd/certs.d"
MIRROR_FILE = re.compile(r"hosts\.toml|ca-\d+\.pem")
# These are removed if they have the marker. The last one must go last: it proves that this collection set up the host.
LAST_FILE = "/etc/sysctl.d/99-zz-quorum-kubeadm.conf"
# This includes the name that earlier releases used.
LAST_FILES = ("/etc/sysctl.d/99-quorum-kubeadm.conf", LAST_FILE)
MARKED = (
    "/etc/systemd/system/quorum-kubeadm-certificates.service",
    UNIT_FILES[RENEWAL_RESUME],
    UNIT_FILES[RENEWAL],
    "/etc/systemd/system/quorum-kubeadm-defrag.service",
    UNIT_FILES[DEFRAG],
    UNIT_FILES[DRILL_TIMER],
    UNIT_FILES[DRILL],
    UNIT_FILES[EVICTION_GUARD],
    UNIT_FILES[STATIC_PODS],
    "/etc/keepalived/check-haproxy",
    "/usr/libexec/keepalived/check-haproxy",
    UNIT_FILES[KEEPALIVED],
    UNIT_FILES[HAPROXY],
    HAPROXY_SCRIPT,
    HAPROXY_DROP_IN,
    "/etc/etcd/etcd.env",
    "/etc/systemd/system/etcd.service.d/20-quorum-kubeadm-mounts.conf",
    UNIT_FILES[ETCD],
    "/etc/systemd/logind.conf.d/zz-quorum-kubeadm.conf",
    "/etc/systemd/system/kubelet.service.d/30-quorum-kubeadm-config.conf",
    "/etc/systemd/system/kubelet.service.d/20-quorum-kubeadm-mounts.conf",
    "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf",
    UNIT_FILES[KUBELET],
    *RUNTIME_FILES,
    "/etc/modules-load.d/quorum-kubeadm.conf",
    "/etc/tmpfiles.d/quorum-kubeadm.conf",
    "/etc/cloud/cloud.cfg.d/99-quorum-kubeadm.cfg",
    "/etc/NetworkManager/conf.d/90-quorum-kubeadm-calico.conf",
    NFTABLES_DROP_IN,
    NFTABLES_RULES,
    *LAST_FILES,
)
# These need no marker, because their name or the binary that reads them identifies them.
_UNMARKED_FILES = (
    "/etc/quorum-kubeadm/certificate-renewal.json",
    "/usr/local/lib/quorum-kubeadm/certificates.pyz",
    "/usr/local/lib/quorum-kubeadm/defrag.pyz",
    "/usr/local/lib/quorum-kubeadm/drill.pyz",
    EVICTION_GUARD_PROGRAM,
    STATIC_PODS_PROGRAM,
    "/etc/haproxy/kube-ca.crt",
    "/etc/etcd/initial.env",
    "/etc/default/kubelet",
    "/etc/sysconfig/kubelet",
    # The kubelet writes this file for graceful node shutdown.
    "/etc/systemd/logind.conf.d/99-kubelet.conf",
    # The Cilium agent writes this file. It would disable reverse path filtering at every boot.
    "/etc/sysctl.d/99-zzz-override_cilium.conf",
)

ETC = "/etc/kubernetes"
MANIFESTS, PKI = f"{ETC}/manifests", f"{ETC}/pki"
KUBELET_DIR, ETCD_DIR, CNI_DIR, CNI_STATE = "/var/lib/kubelet", "/var/lib/etcd", "/etc/cni/net.d", "/var/lib/cni"
# Data of an interrupted restore.
RESTORING = f"{ETCD_DIR}/member-restoring"
KUBELET_CONF = f"{ETC}/kubelet.conf"
CONFIGS = (
    f"{ETC}/admin.conf",
    f"{ETC}/super-admin.conf",
    f"{ETC}/controller-manager.conf",
    f"{ETC}/scheduler.conf",
    f"{ETC}/bootstrap-kubelet.conf",
    KUBELET_CONF,
    MARKER,
)
# The static pods are removed first, so that a restarted kubelet cannot run them. The certificates are
# removed last, because the next run recognizes the cluster by them.
TREES = (
    MANIFESTS,
    KUBELET_DIR,
    "/var/log/pods",
    "/var/log/containers",
    "/run/flannel",
    "/run/calico",
    "/var/lib/calico",
    "/run/cilium",
    # Cilium's eBPF programs stay attached to the kernel as long as these files exist.
    "/sys/fs/bpf/cilium",
    "/var/lib/quorum-kubeadm/receipts",
    "/var/lib/quorum-kubeadm/manifests",
    "/var/lib/quorum-kubeadm/adopted",
    # Keys that an interrupted renewal has replaced, and the copies of a backup that a restore has made.
    "/var/lib/quorum-kubeadm/certificates",
    "/var/lib/quorum-kubeadm/restore",
    f"{ETC}/tmp",  # noqa: S108 - kubeadm's backups from upgrades
    f"{ETC}/audit",
    f"{ETC}/component-files",
    f"{ETC}/component-patches",
    f"{ETC}/encryption",
    # This includes pki/rotation.json, the private keys of an unfinished CA rotation.
    PKI,
)
# The records of unfinished operations, except those that are removed with the files above.
_OPERATION_RECORDS = tuple(
    path for path in RECORD_PATHS if path not in CONFIGS and path.rpartition("/")[0] not in TREES
)
UNMARKED = (*_OPERATION_RECORDS, *_UNMARKED_FILES)
# These are removed if they are empty.
REMOVED_IF_EMPTY = (
    "/etc/quorum-kubeadm",
    "/usr/local/lib/quorum-kubeadm",
    "/etc/systemd/logind.conf.d",
    "/etc/systemd/system/kubelet.service.d",
    "/etc/systemd/system/containerd.service.d",
    "/etc/systemd/system/etcd.service.d",
    "/etc/systemd/system/haproxy.service.d",
    "/etc/systemd/system/nftables.service.d",
    "/etc/etcd",
    CERTS_D,
    "/etc/containerd/conf.d",
    "/etc/containerd",
    CNI_DIR,
    "/etc/cni",
    f"{CNI_STATE}/networks",
    f"{CNI_STATE}/results",
    CNI_STATE,
    ETC,
    ETCD_DIR,
)
# These are kept, because they are still needed after the host has left the cluster.
RECORDS = ("/var/log/kubernetes/audit", "/var/backups/etcd")
# A killed backup can leave keys in this in-memory directory.
SCRATCH, BACKUP_SCRATCH = "/run/quorum-kubeadm", "backup-pki-"
# Earlier releases cached module bytecode in this directory of SCRATCH.
OLD_BYTECODE = "python"

# Configuration files of pod networks, and the names of the networks in them.
CNI_FILES = ("10-flannel.conflist", "10-calico.conflist", "calico-kubeconfig", "05-cilium.conflist", "05-cilium.conf")
NETWORKS = ("cbr0", "k8s-pod-network", "cilium")
LINKS = (
    "cni0", "flannel.1", "flannel-v6.1", "flannel-wg", "flannel-wg-v6", "kube-ipvs0", "nodelocaldns",
    "vxlan.calico", "vxlan-v6.calico", "wireguard.cali", "wg-v6.cali",
    "cilium_host", "cilium_net", "cilium_vxlan", "cilium_geneve", "lxc_health",
    "cilium_wg0", "cilium_ipip4", "cilium_ipip6",
)  # fmt: skip
# Calico and Cilium name pod interfaces with a prefix and a hash of fixed length.
POD_LINKS = re.compile(r"cali[0-9a-f]{11}|lxc[0-9a-f]{12}")
BRIDGE, IPVS_LINK = "cni0", "kube-ipvs0"
# The chains of Calico's profiles and policies contain their names, such as cali-pri-kns.kube-system.
CHAINS = re.compile(r"(?:KUBE-|FLANNEL-|cali-|CILIUM_|OLD_CILIUM_)[\w./:-]+")
CNI_POD_CHAIN = re.compile(r"CNI-(?:[0-9a-f]{24}|(?:DN|SN)-[0-9a-z]+)")
CNI_SHARED_CHAIN = re.compile(r"CNI-(?:HOSTPORT-(?:DNAT|SNAT|MASQ|SETMARK)|FORWARD|ADMIN)")
# The ingress drill cuts off a node's pods with this table.
DRILL_TABLE = "inet quorum_kubeadm_drill"
NFT_TABLES = (
    "ip kube-proxy", "ip6 kube-proxy", "ip flannel-ipv4", "ip6 flannel-ipv6", DRILL_TABLE, PACKET_FILTER_TABLE,
    "inet kube-network-policies",
    # Calico creates its ARP table even if it uses iptables for everything else.
    "ip calico", "ip6 calico", "arp calico-arp",
)  # fmt: skip
NETNS_DIR = "/run/netns"
NETNS = re.compile(r"cni-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
# Where Cilium and Calico mount cgroups, to attach eBPF programs to them.
CGROUP_MOUNTS = ("/run/cilium/cgroupv2", "/run/calico/cgroup")
# Only pod volumes and containers are mounted below these.
POD_MOUNTS = (
    f"{KUBELET_DIR}/",
    "/run/containerd/io.containerd.runtime.v2.task/k8s.io/",
    "/run/containerd/io.containerd.grpc.v1.cri/sandboxes/",
)
NAMESPACE = "k8s.io"
POD_CGROUP = re.compile(r"(?:^|/)kubepods(?:\.slice|[-/]|$)")
PORTS = (6443, 10250, 2379, 2380)


def is_marked(text: str | None) -> bool:
    return bool(text and MARK.search(text[:MARK_WITHIN_BYTES]))


def is_link(name: str) -> bool:
    """Whether this interface belongs to a pod network or to kube-proxy."""
    return name in LINKS or bool(POD_LINKS.fullmatch(name))


def is_pod(cgroups: str) -> bool:
    """Whether this /proc/PID/cgroup belongs to a process in a pod."""
    return any(POD_CGROUP.search(line.split(":", 2)[-1]) for line in cgroups.splitlines())


def is_shim(cmdline: str) -> bool:
    """Whether this is the command line of containerd's shim for a pod."""
    words = cmdline.split("\0")
    pairs = zip(words, words[1:])
    return words[0].rpartition("/")[2].startswith("containerd-shim") and ("-namespace", NAMESPACE) in pairs


def is_mount(path: str, roots: tuple[str, ...] = POD_MOUNTS) -> bool:
    """Whether this is the mount point of a pod's volume or container. roots: POD_MOUNTS, with links resolved."""
    return (
        path.startswith(roots)
        or path in CGROUP_MOUNTS
        or bool(path.startswith(f"{NETNS_DIR}/") and NETNS.fullmatch(path[len(NETNS_DIR) + 1 :]))
    )
