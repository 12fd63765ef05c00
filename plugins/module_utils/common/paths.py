# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paths on a host that several packages use."""

from __future__ import annotations

ADMIN_CONF = "/etc/kubernetes/admin.conf"
KUBELET_CONF = "/etc/kubernetes/kubelet.conf"
# kubeadm's certificates, and kubespray's directory for them, which an adoption turns into a link.
PKI, KUBESPRAY_PKI = "/etc/kubernetes/pki", "/etc/kubernetes/ssl"
# containerd's configuration, the directory of the files that it imports, and its default `root`.
CONTAINERD_CONFIG, CONTAINERD_IMPORTS = "/etc/containerd/config.toml", "/etc/containerd/conf.d"
CONTAINERD_ROOT = "/var/lib/containerd"
# The configuration that kube_lb writes, its CA for the API servers, and HAProxy's admin socket.
HAPROXY_CONFIG, HAPROXY_CA_FILE = "/etc/haproxy/haproxy.cfg", "/etc/haproxy/kube-ca.crt"
HAPROXY_SCRIPT = "/etc/haproxy/kube-api.lua"
HAPROXY_DROP_IN = "/etc/systemd/system/haproxy.service.d/10-quorum-kubeadm.conf"
HAPROXY_SOCKET = "/run/haproxy/admin.sock"
# The manifests that the kubelet runs, and our copies of stopped or replaced ones.
STATIC_PODS = "/etc/kubernetes/manifests"
STATIC_PODS_KEPT = "/var/lib/quorum-kubeadm/manifests"
# Exists while static_pods_hold has stopped pods. Stored with the saved manifests, so that one rename discards both.
STATIC_PODS_HOLD = f"{STATIC_PODS_KEPT}/hold"
# Every machine has this record until a CA rotation is finished.
CA_ROTATION = "/etc/kubernetes/ca-rotation.json"
# The other records of unfinished operations, which host/operations.py describes.
MARKER = "/etc/kubernetes/quorum-kubeadm.json"
ENCRYPTION_MARKER = "/etc/kubernetes/encryption/enabling"
UNFINISHED_ADOPTION = "/var/lib/quorum-kubeadm/adopted/unfinished"
UNFINISHED_VIP = "/var/lib/quorum-kubeadm/adopted-vip/unfinished"
# What a rollback of a VIP's takeover needs: the endpoint and its VRRP settings, and the files of both services.
VIP_RECORD = "/var/lib/quorum-kubeadm/adopted-vip/record.json"
VIP_ORIGINALS = tuple(f"/var/lib/quorum-kubeadm/adopted-vip/{name}" for name in ("keepalived.conf", "haproxy.cfg"))
ENDPOINT_RESTART_DUE = "/var/lib/quorum-kubeadm/endpoint-restart"
BACKEND_RECORD = "/var/lib/quorum-kubeadm/flannel-backend"
MOVE_RECORD = "/var/lib/quorum-kubeadm/move.json"
LEAK_RECORD = "/var/lib/quorum-kubeadm/leak.json"
PACKAGE_RECORD = "/var/lib/quorum-kubeadm/packages.json"
POWER_RECORD = "/var/lib/quorum-kubeadm/power.json"
DRILL_RECORD = "/var/lib/quorum-kubeadm/drill.json"
RESTORE_RECORD = "/var/lib/quorum-kubeadm/restore.json"
AFTER_TASKS_DUE = "/var/lib/quorum-kubeadm-after-tasks"
# nftables.service loads the user's rules at boot. The drop-in makes it load the collection's rules afterwards.
NFTABLES_RULES = "/etc/quorum-kubeadm/firewall.nft"
NFTABLES_DROP_IN = "/etc/systemd/system/nftables.service.d/quorum-kubeadm.conf"
PACKET_FILTER, PACKET_FILTER_TABLE = "/etc/quorum-kubeadm/packet-filter.nft", "inet quorum-kubeadm-filter"
PACKET_FILTER_DROP_IN = "/etc/systemd/system/nftables.service.d/quorum-kubeadm-filter.conf"
# A repair keeps the previous content of a file here.
REPLACED = "/var/lib/quorum-kubeadm/replaced"
# The copies of a backup, while it is restored.
RESTORE_COPIES = "/var/lib/quorum-kubeadm/restore"
# These are relative to etcd's data directory: the member's data, and the record of a restore.
ETCD_MEMBER = "member"
ETCD_RESTORED = "quorum-restore.json"

# The copies of kube_monitor_rule_files on a monitor.
MONITOR_RULES = "/etc/quorum-kubeadm/monitoring/rules.d"
