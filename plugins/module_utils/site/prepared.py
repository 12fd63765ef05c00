# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a host has everything that `site` prepares, according to its receipts."""

from __future__ import annotations

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER

# The receipts that the roles write on a prepared host.
RECEIPTS = ("kube_host",)
NODE_RECEIPTS = ("kube_bundle_files", "containerd", "kubelet")
# A node also has one of these sets: from a bundle, or from upstream or a mirror. The inputs include the source.
SOURCE_RECEIPTS = (
    ("kube_bundle_images",),
    ("kube_bundle_release_files", "kube_bundle_packages_downloaded", "kube_bundle_packages", "kube_bundle_pulls"),
)
CONTROL_PLANE_RECEIPTS = ("eviction_guard",)
LB_RECEIPTS = ("kube_lb",)
ETCD_RECEIPTS = ("kube_bundle_files", "etcd")


def is_prepared(host: HostInputs, node: NodeInfo, *, has_proxy: bool = False) -> bool:
    """Whether every preparation task last ran with the inputs that it would get in this run."""
    needed = RECEIPTS + NODE_RECEIPTS * host.is_kubernetes + LB_RECEIPTS * (LOAD_BALANCER in host.groups or has_proxy)
    needed += ETCD_RECEIPTS * host.is_etcd_machine + CONTROL_PLANE_RECEIPTS * (CONTROL_PLANE in host.groups)
    proven = {name for name, inputs in node.receipts.items() if inputs == host.inputs}
    has_software = not host.is_kubernetes or any(proven.issuperset(names) for names in SOURCE_RECEIPTS)
    return bool(host.inputs) and proven.issuperset(needed) and has_software
