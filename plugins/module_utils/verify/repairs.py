# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repairs that the diagnosis recommends, and the error messages that call for a particular one. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, Shell
from ..host.component_health import LOG_PATTERN
from ..site.host_rules import SYNCHRONIZE

# The namespace and the pods' label of each node agent, by the name of its DaemonSet.
AGENTS = {
    "kube-proxy": ("kube-system", "k8s-app=kube-proxy"),
    "flannel": ("kube-flannel", "app=flannel"),
    "calico-node": ("kube-system", "k8s-app=calico-node"),
    "cilium": ("kube-system", "k8s-app=cilium"),
}
RESTART_DNS = Shell("kubectl -n kube-system rollout restart deployment coredns", CONTROLLER)


def restart_unit(unit: str, host: str) -> NextStep:
    """Containers keep running while the kubelet or containerd restarts."""
    restart = Shell(f"systemctl restart {unit}", host)
    return NextStep(f"On {host}: ", restart, OR, ". If that does not help, run ", Playbook("reboot", nodes=host))


def restart_agent(agent: str, node: str) -> Shell:
    namespace, label = AGENTS[agent]
    return Shell(f"kubectl -n {namespace} delete pod -l {label} --field-selector spec.nodeName={node}", CONTROLLER)


def rebuild(host: str) -> Playbook:
    return Playbook("replace_node", nodes=host, replace_anew=True)


def rewrite_manifest(component: str, host: str) -> NextStep:
    """rolling_restart needs every API server and etcd member, so it cannot repair those."""
    undo = Manual(f"Undo the last change to /etc/kubernetes/manifests/{component}.yaml on {host}", host)
    if component in ("etcd", "kube-apiserver"):
        return NextStep(undo, OR, ", or rebuild the machine: ", rebuild(host))
    rewrite = Playbook("rolling_restart", nodes=host)
    return NextStep(undo, OR, ". If another control plane works, you can also write it from the inventory: ", rewrite)


def restart_static_pod(component: str, host: str) -> NextStep:
    """A new kubelet starts the pod without the back-off, which lasts up to five minutes."""
    log = Shell(f"tail -n 50 {LOG_PATTERN.format(component=component)}", host)
    restart = Shell(f"pkill -KILL -x {component[:15]}; systemctl restart kubelet", host)
    return NextStep(f"On {host}, read ", log, ", then restart it: ", restart, OR, ". Otherwise run ", rebuild(host))


def free_space(mount: str, host: str) -> NextStep:
    usage = Shell(f"du -xh --max-depth=3 {mount} | sort -h | tail", host)
    journal = Shell("journalctl --vacuum-size=200M", host)
    return NextStep(f"On {host}: ", journal, ". Find what else fills it with ", usage, ", and ", Manual("delete that"))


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
        "The node has no pod address left. Move pods away, or lower maxPods",
        OR,
        ". If it runs fewer pods than its subnet has addresses, ",
        Manual("delete the files in /var/lib/cni/networks/* that are named after addresses of no pod", host),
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
    ("no IP addresses available", _release_addresses),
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
