# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a host has everything that `site` prepares, according to its receipts, or must be left as it is."""

from __future__ import annotations

from collections.abc import Mapping

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs, SiteInputs
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER, WORKER
from ..common.version import known_version
from ..releases.version_skew import upgrade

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


def awaiting_upgrade(inputs: SiteInputs, nodes: Mapping[str, NodeInfo]) -> tuple[str, ...]:
    """For restore_cluster: the workers that the lost cluster's upgrade had not reached. They keep their software."""
    target = inputs.version
    if not (inputs.rules.restore_ca and target):
        return ()
    joined = (name for name in inputs.names(WORKER) if name in nodes and nodes[name].kubernetes.has_kubelet_conf)
    kubelets = {
        name: version
        for name in joined
        if CONTROL_PLANE not in inputs.hosts[name].groups
        and (version := known_version(nodes[name].kubernetes.kubelet_version))
    }
    # Otherwise nothing shows that an upgrade had begun, and the restore would be one.
    if target not in (known_version(inputs.rules.restore_version), *kubelets.values()):
        return ()
    return tuple(name for name, kubelet in kubelets.items() if kubelet < target and upgrade(kubelet, target).allowed)


def is_prepared(host: HostInputs, node: NodeInfo, *, has_proxy: bool = False) -> bool:
    """Whether every preparation task last ran with the inputs that it would get in this run."""
    needed = RECEIPTS + NODE_RECEIPTS * host.is_kubernetes + LB_RECEIPTS * (LOAD_BALANCER in host.groups or has_proxy)
    needed += ETCD_RECEIPTS * host.is_etcd_machine + CONTROL_PLANE_RECEIPTS * (CONTROL_PLANE in host.groups)
    proven = {name for name, inputs in node.receipts.items() if inputs == host.inputs}
    has_software = not host.is_kubernetes or any(proven.issuperset(names) for names in SOURCE_RECEIPTS)
    return bool(host.inputs) and proven.issuperset(needed) and has_software
