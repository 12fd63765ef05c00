# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repairs that the diagnosis recommends. Pure."""

from __future__ import annotations

import shlex

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, Shell
from ..common.reversible import with_rollback
from ..host.component_health import LOG_PATTERN

# The namespace and the pods' label of each node agent, by the name of its DaemonSet.
AGENTS = {
    "kube-proxy": ("kube-system", "k8s-app=kube-proxy"),
    "flannel": ("kube-flannel", "app=flannel"),
    "calico-node": ("kube-system", "k8s-app=calico-node"),
    "cilium": ("kube-system", "k8s-app=cilium"),
}
# repair_node can write the manifests of these components.
STATELESS = ("kube-controller-manager", "kube-scheduler")
# These are usually the largest directories of a node.
KEEP_DATA = ". Delete nothing by hand in /var/lib/etcd, /var/lib/containerd or /var/lib/kubelet"
RESTART_DNS = Shell("kubectl -n kube-system rollout restart deployment coredns", CONTROLLER)


def repair_node(host: str, command: str) -> NextStep:
    """command: does the same by hand."""
    return NextStep("Run ", Playbook("repair_node", nodes=host), OR, f", or on {host}: ", Shell(command, host))


def restart_unit(unit: str, host: str) -> NextStep:
    """Containers keep running while the kubelet or containerd restarts."""
    restart = repair_node(host, f"systemctl restart {unit}")
    return NextStep(restart, OR, ". If that does not help, run ", Playbook("reboot", nodes=host))


def restart_agent(agent: str, node: str) -> Shell:
    namespace, label = AGENTS[agent]
    return Shell(f"kubectl -n {namespace} delete pod -l {label} --field-selector spec.nodeName={node}", CONTROLLER)


def recreate_addon(addon: str, control_plane: str) -> NextStep:
    """kubeadm creates the objects from the configuration in the cluster, but without the inventory's settings."""
    create = Shell(f"kubeadm upgrade node phase addon {addon}", control_plane)
    return NextStep(f"On {control_plane}: ", create, ". Then run ", Playbook("site"))


def rebuild(host: str) -> Playbook:
    return Playbook("replace_node", nodes=host, replace_anew=True)


def rewrite_manifest(component: str, host: str) -> NextStep:
    undo = Manual(f"undo the last change to /etc/kubernetes/manifests/{component}.yaml on {host}", host)
    if component in STATELESS:
        return NextStep("Write its manifest again: ", Playbook("repair_node", nodes=host), OR, ", or ", undo)
    return NextStep("Restore its manifest: ", undo, OR, ", or rebuild the machine: ", rebuild(host))


def kill_container(container: str, pod: str = "") -> str:
    """A command that kills a container in kube-system without the API. It spares other processes of the same name."""
    labels = {"pod.namespace": "kube-system", "pod.name": pod, "container.name": container}
    selector = ",".join(f'labels."io.kubernetes.{key}"=={value}' for key, value in labels.items() if value)
    return f"ctr -n k8s.io containers ls -q {shlex.quote(selector)} | xargs -rn1 ctr -n k8s.io tasks kill -s KILL"


def restart_static_pod(component: str, host: str) -> NextStep:
    """A new kubelet starts the pod without the back-off, which lasts up to five minutes."""
    log = Shell(f"tail -n 50 {LOG_PATTERN.format(component=component)}", host)
    pod = f"{component}-{host}"
    restart = Shell(f"{kill_container(component, pod)}; systemctl restart kubelet", host)
    last_resort = NextStep(
        ". If etcd and the other control plane nodes work, and only this one keeps failing: ", rebuild(host)
    )
    return NextStep(f"On {host}, read ", log, ", then restart it: ", restart, OR, last_resort)


def free_space(mount: str, host: str, *, deletes_logs: bool = False) -> NextStep:
    """deletes_logs: old logs are known to free enough space."""
    usage = Shell(f"du -xh --max-depth=3 {shlex.quote(mount)} | sort -h | tail", host)
    find = NextStep(
        f"On {host}, find what fills it with ", usage, ", and ", Manual("delete what you do not need"), KEEP_DATA
    )
    return NextStep("Delete old logs: ", Playbook("repair_node", nodes=host), OR, ". ", find) if deletes_logs else find


def turn_off_swap(host: str) -> NextStep:
    step = NextStep(f"On {host}: ", Shell("swapoff -a", host), ". To keep it off, run ", Playbook("site"))
    return with_rollback(step, Shell("swapon -a", host))
