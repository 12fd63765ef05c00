# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The error messages of daemons that call for a particular repair. Pure.

The same words mean different things in different logs. etcd and containerd share a database library, and the kernel
reports "no space left on device" for several limits that are not disks. So each pattern names the daemons that it
describes.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass

from ..cluster.host_rules import RAISE_CPU_LEVEL, SYNCHRONIZE
from ..common.next_steps import OR, Manual, NextStep, Playbook, SetVariable, Shell
from ..common.paths import CONTAINERD_ROOT
from ..host.containerd_runtimes import CONFIG as CONTAINERD_CONFIG
from .repairs import AGENTS, STATELESS, free_space, restart_agent, rewrite_manifest, turn_off_swap

ETCD, RUNTIME, KUBELET = ("etcd",), ("containerd",), ("kubelet",)
COMPONENTS = (*ETCD, "kube-apiserver", *STATELESS)
UNITS = (*RUNTIME, *KUBELET, "haproxy", "keepalived")
ALL = (*COMPONENTS, *UNITS, *AGENTS)
_DAMAGED_BBOLT = "freepages:|Page expected to be|invalid freelist page|invalid page type|invalid database"
# Go names the system call and the path. Kernel file systems give the same errors for reasons that are not a disk.
_ON_DISK = (
    r"\b(?:p?write|open|mkdir|rename|symlink|link|f?(?:data)?sync|fallocate|truncate|close|chmod|remove|unlink)(?:at)?"
    r"(?: (?!/(?:sys|proc|dev|run)/)\S+){0,2}: "
)


@dataclass(frozen=True)
class LogSource:
    """The daemon that has logged an error: a unit, a static pod or a node agent."""

    daemon: str
    host: str
    # The hosts that run etcd according to the inventory. Empty if the caller does not know them.
    etcd_members: Sequence[str] = ()
    # etcd can be either.
    is_unit: bool = False
    containerd_root: str = CONTAINERD_ROOT


@dataclass(frozen=True)
class KnownError:
    daemons: Collection[str]
    pattern: str
    repair: Callable[[LogSource], NextStep]


def _replace_member(source: LogSource) -> NextStep:
    """A restore rolls back the whole cluster, so it is only for data that has no other copy."""
    if list(source.etcd_members) == [source.host]:
        return NextStep(
            "The data of the only member cannot be used. Restore a backup, which loses all later changes: ",
            Playbook("restore_etcd", snapshot="PATH"),
        )
    return NextStep(
        "Its data cannot be used. If the other members have quorum, run ",
        Playbook("replace_node", nodes=source.host),
        OR,
        ". If they do not, start them first",
        OR,
        ". If a majority is permanently lost, see what can be recovered: ",
        Playbook("recover_quorum"),
    )


def _empty_container_store(source: LogSource) -> NextStep:
    """The store has only images and containers, which the node can create again.

    The old containers keep running without containerd, and only a reboot keeps them from running twice. The playbook
    reboot refuses a node that is not Ready. The directory itself stays, because it can be a mount point.
    """
    host, root = source.host, shlex.quote(source.containerd_root)
    move = (
        f"systemctl stop kubelet containerd && d=$(mktemp -d {root}/damaged.XXXXXX)"
        f' && mv {root}/io.containerd.* "$d" && systemctl reboot'
    )
    has_peers = host in source.etcd_members and len(source.etcd_members) > 1
    return NextStep(
        "containerd's database is damaged. It holds only this node's images and containers. ",
        NextStep(Manual("Make sure that the other etcd members are healthy"), ". ") if has_peers else "",
        f"On {host}, move it aside, which also reboots the machine: ",
        Shell(move, host),
        " Then restore the images with ",
        Playbook("site"),
        ". To undo it, stop containerd and move the directories back. Once the node works, delete the damaged copy: ",
        Shell(f"rm -rf {root}/damaged.*", host),
    )


def _raise_limit(sysctl: str) -> Callable[[LogSource], NextStep]:
    def repair(source: LogSource) -> NextStep:
        double = Shell(f"sysctl -w {sysctl}=$((2 * $(sysctl -n {sysctl})))", source.host)
        keep = SetVariable("kube_host_sysctls").saying("add the new value to kube_host_sysctls")
        return NextStep(f"An inotify limit is reached. On {source.host}: ", double, ". To keep it, ", keep)

    return repair


def _find_full_disk(source: LogSource) -> NextStep:
    """The check `disks` knows the file system, and whether deleting logs would help."""
    return free_space("/var/lib/etcd" if source.daemon in ETCD else "/var", source.host)


def _check_disk(source: LogSource) -> NextStep:
    return NextStep("Check the disk, then run ", Playbook("reboot", nodes=source.host))


def _fix_settings(source: LogSource) -> NextStep:
    daemon, host = source.daemon, source.host
    if not source.is_unit and daemon in COMPONENTS:
        return rewrite_manifest(daemon, host)
    undo = Manual(f"Undo the last change to the settings of {daemon} on {host}", host)
    start = Shell(f"systemctl restart {daemon}", host)
    return NextStep(undo, ", then ", start, OR, ". To list the changes, run ", Playbook("diff"))


def _stop_other_process(source: LogSource) -> NextStep:
    return NextStep("Find the other process with ", Shell("ss -ltnp", source.host), " and ", Manual("stop it"))


def _release_addresses(source: LogSource) -> NextStep:
    return NextStep(
        "The node has no pod address left. Release leaked ones: ",
        Playbook("repair_node", nodes=source.host),
        OR,
        ". If there are none, move pods away, or lower maxPods",
    )


def _reset_bridge(source: LogSource) -> NextStep:
    """The pods on the bridge have addresses from its old subnet, and only new sandboxes get others."""
    return NextStep("The pod bridge is left from another subnet. Run ", Playbook("reboot", nodes=source.host))


def _restart_flannel(source: LogSource) -> NextStep:
    return NextStep("Restart flannel: ", restart_agent("flannel", source.host))


def _enable_cri(source: LogSource) -> NextStep:
    host = source.host
    return NextStep(
        "containerd does not serve the CRI. ",
        Manual(f"On {host}, remove it from disabled_plugins in {CONTAINERD_CONFIG}, or correct its settings", host),
        ", then ",
        Shell("systemctl restart containerd kubelet", host),
    )


def _renew_certificates(_source: LogSource) -> NextStep:
    return NextStep("Run ", Playbook("renew_certificates"))


def _restore_sandbox_image(_source: LogSource) -> NextStep:
    return NextStep("The sandbox image is missing, and cannot be pulled. Restore it: ", Playbook("site"))


def _restore_software(_source: LogSource) -> NextStep:
    return NextStep("Restore the missing binaries and images: ", Playbook("site"))


# The first that matches decides. The kubelet also reports the errors of the runtime and of the CNI plugins.
KNOWN_ERRORS = (
    KnownError(
        ALL,
        r"(?:inotify_add_watch|(?i:failed|unable) to (?:add )?watch)\b.*no space left on device",
        _raise_limit("fs.inotify.max_user_watches"),
    ),
    KnownError(
        ALL,
        r"(?:inotify_init|fsnotify|(?i:watcher)).*too many open files",
        _raise_limit("fs.inotify.max_user_instances"),
    ),
    KnownError(ALL, f"{_ON_DISK}no space left on device", _find_full_disk),
    # etcd writes only to its data directory, and does not always name the call.
    KnownError(ETCD, "no space left on device", _find_full_disk),
    # Other containers may have a read-only root or mount on purpose.
    KnownError((*ETCD, *UNITS), f"{_ON_DISK}read-only file system", _check_disk),
    KnownError(RUNTIME, _DAMAGED_BBOLT, _empty_container_store),
    # "failed to open database" alone can also be a lock that another process holds, or a missing permission.
    KnownError(
        ETCD,
        f"{_DAMAGED_BBOLT}|failed to open database.*(?:checksum error|file size too small)"
        "|failed to find database snapshot file|(?:walpb|snap): crc mismatch|max entry size limit exceeded"
        "|Was the raft log corrupted|data inconsistency with peers|has been permanently removed",
        _replace_member,
    ),
    KnownError(KUBELET, "running with swap on", lambda source: turn_off_swap(source.host)),
    # Go uses the same words for a certificate that has expired and one that is not valid yet.
    KnownError(ALL, r"not yet valid: current time \S+ is before", lambda _source: SYNCHRONIZE),
    # A registry's certificate is not the cluster's.
    KnownError(
        (*COMPONENTS, *KUBELET, *AGENTS),
        "^(?!.*(?i:pull)).*certificate has expired|client certificate in .* is expired",
        _renew_certificates,
    ),
    # The messages of glibc and of Go's runtime.
    KnownError(ALL, r"CPU does not support x86-64-v|v\d microarchitecture support", lambda _source: RAISE_CPU_LEVEL),
    KnownError(ALL, "address already in use", _stop_other_process),
    KnownError(
        (*COMPONENTS, *UNITS),
        "unknown flag|flag provided but not defined|invalid argument .* for"
        "|failed to (?:load|validate|merge) (?:[Kk]ubelet|TOML)|Fatal errors found in configuration",
        _fix_settings,
    ),
    KnownError(COMPONENTS, "Could not process manifest file", _fix_settings),
    KnownError(KUBELET, "unknown service runtime.v1", _enable_cri),
    KnownError(KUBELET, "no IP addresses available", _release_addresses),
    KnownError(KUBELET, "already has an IP address different from", _reset_bridge),
    KnownError(KUBELET, "flannel/subnet.env", _restart_flannel),
    KnownError(ALL, "failed to get sandbox image|create pod sandbox.*failed to pull image", _restore_sandbox_image),
    KnownError(
        ALL,
        "failed to find plugin|Failed at step EXEC|ErrImage|ImagePullBackOff",
        _restore_software,
    ),
)


def repair_for(messages: Iterable[str], source: LogSource) -> NextStep | None:
    """The repair for a known error in these messages."""
    text = "\n".join(messages)
    for error in KNOWN_ERRORS:
        if source.daemon in error.daemons and re.search(error.pattern, text, re.MULTILINE):
            return error.repair(source)
    return None


def names_its_cause(messages: Iterable[str]) -> bool:
    """Whether an error has a repair that needs no further diagnosis. The others only say where to look."""
    text, vague = "\n".join(messages), (_fix_settings, _enable_cri, _restore_software, _stop_other_process)
    return any(error.repair not in vague and re.search(error.pattern, text, re.MULTILINE) for error in KNOWN_ERRORS)
