# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventory variables for VMs. They undo what inventories/lab/group_vars/all.yml sets only because of containers."""

from __future__ import annotations

from collections.abc import Collection

from lab.delivered import PASSWORD, USER
from lab.podman import Container
from lab.vmimage import UML

LOGIN: dict[str, object] = {"ansible_user": USER, "ansible_become": True, "ansible_become_password": PASSWORD}
# The collection's defaults. Host variables take precedence over the lab's group variables.
PER_HOST: dict[str, object] = {
    "kube_ignore_preflight_errors": [],
    "kube_host_swap": "off",
    "containerd_limit_nofile": 1048576,
    "containerd_oom_score_adjust": -999,
    "containerd_restrict_oom_score_adj": False,
    "kubelet_limit_nofile": 1048576,
    "kubelet_oom_score_adjust": -999,
    "etcd_limit_nofile": 65536,
    "etcd_oom_score_adjust": -999,
}
# A cluster has one value for each of these, so they can only be undone if it has no container.
CLUSTER_WIDE: dict[str, object] = {
    "kube_preflight_allow_cgroup_v1": False,
    "kube_control_plane_kubelet_config": {},
    "kube_control_plane_kube_proxy_config": {},
    "kube_cni_cilium_values": {},
}
# The kubelet's defaults. Its flags take precedence over the cluster's KubeletConfiguration.
KUBELET_FLAGS = (
    "--fail-cgroupv1=true",
    "--fail-swap-on=true",
    "--eviction-hard=memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%,"
    "imagefs.available<15%,imagefs.inodesFree<5%",
    "--image-gc-high-threshold=85",
)
# The UML kernel is built for one CPU, and so without the cpuset controller.
ONE_CPU: dict[str, object] = {"kube_ignore_preflight_errors": ["NumCPU", "SystemVerification"]}


def cluster_variables(machines: Collection[Container]) -> dict[str, object]:
    """Return the extra variables that must be the same for all hosts."""
    return {"kube_preflight_min_cpus_control_plane": 1} if any(machine.vm == UML for machine in machines) else {}


def host_variables(machines: Collection[Container]) -> dict[str, dict[str, object]]:
    """Return the extra variables for each VM, by name."""
    only_vms = all(machine.vm for machine in machines if machine.node.group)
    rest = CLUSTER_WIDE if only_vms else {"kubelet_extra_args": list(KUBELET_FLAGS)}
    return {
        machine.node.name: {**LOGIN, **PER_HOST, **rest, **(ONE_CPU if machine.vm == UML else {})}
        for machine in machines
        if machine.vm
    }
