# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paths on a host that several packages use."""

from __future__ import annotations

# The manifests that the kubelet runs, and our copies of stopped or replaced ones.
STATIC_PODS = "/etc/kubernetes/manifests"
STATIC_PODS_KEPT = "/var/lib/quorum-kubeadm/manifests"
# Every machine has this record until a CA rotation is finished.
CA_ROTATION = "/etc/kubernetes/ca-rotation.json"
# These are relative to etcd's data directory: the member's data, and the record of a restore.
ETCD_MEMBER = "member"
ETCD_RESTORED = "quorum-restore.json"
