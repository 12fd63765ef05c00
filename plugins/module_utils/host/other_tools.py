# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The traces that other installers and container runtimes leave on a host."""

from __future__ import annotations

from dataclasses import dataclass

from ..common import paths

ETC = "/etc/kubernetes"
UNFINISHED_ADOPTION = paths.UNFINISHED_ADOPTION


@dataclass(frozen=True)
class OtherTool:
    """A tool that sets up Kubernetes."""

    name: str
    # Files and directories unique to this tool. Each of its nodes has at least one.
    traces: tuple[str, ...]
    # How to wipe a host that this tool set up.
    reset: str
    # Whether binaries, certificates and static pods are in the standard kubeadm locations.
    has_kubeadm_layout: bool = False
    # Whether adopt can convert its nodes to that layout.
    is_convertible: bool = False
    # Whether it runs an embedded kubelet instead of kubelet.service.
    has_own_kubelet: bool = False


def _units(*names: str) -> tuple[str, ...]:
    folders = ("/etc/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system")
    return tuple(f"{folder}/{name}.service" for folder in folders for name in names)


TOOLS = (
    OtherTool("kubespray", (f"{ETC}/kubelet.env", "/etc/modules-load.d/kubespray-br_netfilter.conf"),
              "kubespray's playbook reset.yml", is_convertible=True),
    OtherTool("kubekey", ("/etc/kubekey", "/usr/local/bin/kube-scripts"), "kk delete node"),
    OtherTool("KubeOne", ("/etc/kubeone",), "kubeadm reset --force", has_kubeadm_layout=True),
    OtherTool("k3s", _units("k3s", "k3s-agent"), "k3s-uninstall.sh or k3s-agent-uninstall.sh", has_own_kubelet=True),
    OtherTool("RKE2", _units("rke2-server", "rke2-agent"), "rke2-uninstall.sh", has_own_kubelet=True),
    OtherTool("k0s", _units("k0scontroller", "k0sworker"), "k0s stop && k0s reset", has_own_kubelet=True),
    OtherTool("MicroK8s", ("/var/snap/microk8s/current",), "snap remove --purge microk8s", has_own_kubelet=True),
)  # fmt: skip
# Packages that ship containerd binaries. Their next update would overwrite the ones this collection installed.
RUNTIME_PACKAGES = ("containerd", "containerd.io")
