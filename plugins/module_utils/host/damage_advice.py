# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the damaged files of a host, and how to repair them. Pure."""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Mapping

from ..common.next_steps import OR, Manual, NextStep, Playbook, Shell
from ..common.paths import KUBELET_CONF, STATIC_PODS
from ..common.report_rows import names
from . import damaged_files as files
from .node_name import KUBELET_CERTIFICATE

CHECK = "files"
ADMIN_CONF, BOOTSTRAP_CONF = files.KUBECONFIGS[0], files.KUBECONFIGS[-1]
# kubeadm would otherwise guess the address, and ask the internet for a version.
_LOCAL_API = (
    '--kubernetes-version "$(kubeadm version -o short)" $(sed -n'
    " 's/ #.*//;s/\"//g;s/^ *- --advertise-address=/--apiserver-advertise-address=/p;"
    "s/^ *- --secure-port=/--apiserver-bind-port=/p'"
    f" {STATIC_PODS}/kube-apiserver.yaml)"
)


def describe(damaged: Mapping[str, str]) -> str:
    return names(f"{path} is {found}" for path, found in damaged.items())


def restore_keys(host: str, paths: Collection[str]) -> NextStep:
    """For the keys that a cluster shares. New ones would lock out its nodes, or leave its Secrets unreadable."""
    copy = Manual(f"Copy {names(paths)} to {host} from another control plane or etcd machine", host)
    return NextStep(copy, OR, ", or from the PKI archive of a backup")


def copy_step(host: str, paths: Collection[str], source: str) -> NextStep:
    return NextStep(
        f"Copy from {source}: ", Playbook("repair_node", nodes=host, repair_files=paths, repair_source=source)
    )


def rejoins(damaged: Collection[str]) -> bool:
    """Whether a worker with these damaged files has to join again."""
    return any(path in damaged for path in files.FROM_JOIN)


def repair_step(host: str, damaged: Collection[str], *, is_worker: bool, source: str = "") -> NextStep:
    """The step for the files that the other repairs depend on. source: a host with the right shared keys."""
    if is_worker and rejoins(damaged):
        return NextStep("Join it again: ", Playbook("site"))
    if keys := [path for path in damaged if path in files.SHARED_FILES]:
        return copy_step(host, keys, source) if source else restore_keys(host, keys)
    if files.disposable(damaged):
        return NextStep("Have the kubelet's files created again: ", Playbook("repair_node", nodes=host))
    rebuild = NextStep(
        ". If the other control planes work, you can also rebuild the machine: ",
        Playbook("replace_node", nodes=host, replace_anew=True),
    )
    return NextStep(_own_file_step(host, next(iter(damaged))), OR, rebuild)


def _own_file_step(host: str, path: str) -> NextStep:
    name = posixpath.basename(path)
    if path in (KUBELET_CONF, KUBELET_CERTIFICATE):
        return NextStep("Give the kubelet a new certificate: ", Playbook("renew_certificates"))
    if name in ("kube-controller-manager.yaml", "kube-scheduler.yaml"):
        return NextStep("Write the manifest again: ", Playbook("repair_node", nodes=host))
    if path in files.KUBECONFIGS and path != ADMIN_CONF:
        create = f" && kubeadm init phase kubeconfig {name.removesuffix('.conf')} {_LOCAL_API}"
        return NextStep(f"On {host}: ", Shell(f"rm -f {path}{'' if path == BOOTSTRAP_CONF else create}", host))
    sources = {
        **dict.fromkeys(files.CERTIFICATES, f"a PKI archive of {host}, together with the other file of its pair"),
        ADMIN_CONF: "another control plane, or from the controller's kubeconfig",
        files.KUBELET_CONFIG: "another node, or from kubeadm's backup in /etc/kubernetes/tmp",
    }
    source = sources.get(path, f"another control plane, and put in the name and address of {host}")
    return NextStep(Manual(f"Copy {name} from {source}", host))
