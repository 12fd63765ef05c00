# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repairs that the diagnosis recommends, and the error messages that call for a particular one. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, Shell
from ..host.component_health import LOG_PATTERN
from ..host.containerd_runtimes import CONFIG as CONTAINERD_CONFIG
from ..site.host_rules import SYNCHRONIZE

# The namespace and the pods' label of each node agent, by the name of its DaemonSet.
AGENTS = {
    "kube-proxy": ("kube-system", "k8s-app=kube-proxy"),
    "flannel": ("kube-flannel", "app=flannel"),
    "calico-node": ("kube-system", "k8s-app=calico-node"),
    "cilium": ("kube-system", "k8s-app=cilium"),
}
# repair_node can write the manifests of these components.
STATELESS = ("kube-controller-manager", "kube-scheduler")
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


def restart_static_pod(component: str, host: str) -> NextStep:
    """A new kubelet starts the pod without the back-off, which lasts up to five minutes."""
    log = Shell(f"tail -n 50 {LOG_PATTERN.format(component=component)}", host)
    restart = Shell(f"pkill -KILL -x {component[:15]}; systemctl restart kubelet", host)
    return NextStep(f"On {host}, read ", log, ", then restart it: ", restart, OR, ". Otherwise run ", rebuild(host))


def free_space(mount: str, host: str, *, has_logs: bool = True) -> NextStep:
    usage = Shell(f"du -xh --max-depth=3 {shlex.quote(mount)} | sort -h | tail", host)
    find = NextStep(f"On {host}, find what fills it with ", usage, ", and ", Manual("delete that"))
    return NextStep("Delete old logs: ", Playbook("repair_node", nodes=host), ". ", find) if has_logs else find


def turn_off_swap(host: str) -> NextStep:
    return NextStep(f"On {host}: ", Shell("swapoff -a", host), ". To keep it off, run ", Playbook("site"))


def _replace_member(_daemon: str, host: str) -> NextStep:
    return NextStep(
        "Its data cannot be used. If the other members have quorum, run ",
        Playbook("replace_node", nodes=host),
        OR,
        ". Otherwise restore a backup: ",
        Playbook("restore_etcd", snapshot="PATH"),
    )


def _fix_settings(daemon: str, host: str) -> NextStep:
    if daemon.startswith("kube-") or daemon == "etcd":
        return rewrite_manifest(daemon, host)
    undo = Manual(f"Undo the last change to the settings of {daemon} on {host}", host)
    start = Shell(f"systemctl restart {daemon}", host)
    return NextStep(undo, ", then ", start, OR, ". To list the changes, run ", Playbook("diff"))


def _release_addresses(_daemon: str, host: str) -> NextStep:
    return NextStep(
        "The node has no pod address left. Release leaked ones: ",
        Playbook("repair_node", nodes=host),
        OR,
        ". If there are none, move pods away, or lower maxPods",
    )


def _reset_bridge(_daemon: str, host: str) -> NextStep:
    """The pods on the bridge have addresses from its old subnet, and only new sandboxes get others."""
    return NextStep("The pod bridge is left from another subnet. Run ", Playbook("reboot", nodes=host))


def _enable_cri(_daemon: str, host: str) -> NextStep:
    return NextStep(
        "containerd does not serve the CRI. ",
        Manual(f"On {host}, remove it from disabled_plugins in {CONTAINERD_CONFIG}, or correct its settings", host),
        ", then ",
        Shell("systemctl restart containerd kubelet", host),
    )


def _restore_software(_daemon: str, _host: str) -> NextStep:
    return NextStep("Restore the missing binaries and images: ", Playbook("site"))


# The first pattern that matches decides. Each repair takes the daemon that has logged the error, and its host.
KNOWN_ERRORS: tuple[tuple[str, Callable[[str, str], NextStep]], ...] = (
    ("no space left on device", lambda _daemon, host: free_space("/var", host)),
    (
        "read-only file system",
        lambda _daemon, host: NextStep("Check the disk, then run ", Playbook("reboot", nodes=host)),
    ),
    (
        "failed to find database snapshot file|failed to recover v3 backend|freepages:|failed to open database"
        "|(?:walpb|snap): crc mismatch|max entry size limit exceeded|Was the raft log corrupted|Page expected to be"
        "|invalid freelist page|data inconsistency with peers|has been permanently removed",
        _replace_member,
    ),
    ("running with swap on", lambda _daemon, host: turn_off_swap(host)),
    # Go uses the same words for a certificate that has expired and one that is not valid yet.
    (r"not yet valid: current time \S+ is before", lambda _daemon, _host: SYNCHRONIZE),
    (
        "certificate has expired|client certificate in .* is expired",
        lambda _daemon, _host: NextStep("Run ", Playbook("renew_certificates")),
    ),
    (
        "address already in use",
        lambda _daemon, host: NextStep(
            "Find the other process with ", Shell("ss -ltnp", host), " and ", Manual("stop it")
        ),
    ),
    (
        "unknown flag|flag provided but not defined|invalid argument .* for|Could not process manifest file"
        "|failed to (?:load|validate|merge) (?:[Kk]ubelet|TOML)|Fatal errors found in configuration",
        _fix_settings,
    ),
    ("unknown service runtime.v1", _enable_cri),
    ("no IP addresses available", _release_addresses),
    ("already has an IP address different from", _reset_bridge),
    ("flannel/subnet.env", lambda _daemon, host: NextStep("Restart flannel: ", restart_agent("flannel", host))),
    (
        "failed to find plugin|Failed at step EXEC|ErrImage|ImagePullBackOff|failed to get sandbox image",
        _restore_software,
    ),
)


def repair_for(messages: Iterable[str], daemon: str, host: str) -> NextStep | None:
    """The repair for a known error in these messages."""
    text = "\n".join(messages)
    return next((repair(daemon, host) for pattern, repair in KNOWN_ERRORS if re.search(pattern, text)), None)
