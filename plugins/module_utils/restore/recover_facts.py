# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of each host of an etcd cluster that has lost quorum, and its description for the report. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.times import in_utc
from ..etcd.quorum import quorum
from .data_dir_plan import ACTIVATED, NONE, PREPARED

RECONCILE_STEP = "the cluster: make the stored settings, the published CAs and the pod network match the hosts"


@dataclass(frozen=True)
class EtcdHost:
    """The observed state of an etcd host."""

    name: str
    reachable: bool = False
    etcd: Mapping[str, Any] = field(default_factory=dict)  # the `etcd` result of etcd_restore
    has_quorum: bool = False  # its member answers a linearizable read
    voters: tuple[str, ...] = ()  # names of all voters that its member knows
    alarms: tuple[str, ...] = ()
    answering: tuple[str, ...] = ()  # URLs of unreachable hosts that still accept connections
    snapshot: Mapping[str, Any] = field(default_factory=dict)
    error: str = ""  # why the host or its snapshot could not be examined
    clock: float = 0.0  # its time when it was examined; 0 if unknown
    revision: int = 0  # the latest revision in its etcd data; 0 if unknown
    is_held: bool = False  # the manifest of its etcd pod is moved aside
    was_restarted: bool = False  # this run has started the pods that an interrupted restart had stopped
    lacks_manifest: bool = False  # it is a control plane without a manifest for etcd
    obstacle: str = ""  # why a recovery would fail on this host after the old cluster has been stopped

    @property
    def has_data(self) -> bool:
        """Whether a member could start on this host's data."""
        return bool(self.etcd.get("data")) and not self.etcd.get("damage") and self.phase != ACTIVATED

    @property
    def phase(self) -> str:
        return str(self.etcd.get("phase") or NONE)

    @property
    def last_entry(self) -> tuple[int, int]:
        """Term and index of the last log entry: etcd elects the member with the highest ones."""
        source = str((self.etcd.get("restored") or {}).get("source", "")).split(":")
        if source[0] == "log" and len(source) > 4:
            return int(source[3]), int(source[4])
        return int(self.etcd.get("last_term") or 0), int(self.etcd.get("last_index") or 0)

    @property
    def snapshot_state(self) -> tuple[int | None, float]:
        """Revision and time of the snapshot to restore; None when the restore is from the host's own data."""
        restored = self.etcd.get("restored") or {}
        if str(restored.get("source", "")).startswith("snapshot:"):
            return int(restored.get("revision") or 0), float(restored.get("written") or 0)
        if self.snapshot and self.phase != ACTIVATED:
            return int(self.snapshot.get("revision") or 0), float(self.snapshot.get("taken") or 0)
        return None, 0.0

    @property
    def usable(self) -> bool:
        """Whether a recovery can use its data, or finish one that was interrupted on it."""
        own = bool(self.etcd.get("data")) and not self.etcd.get("damage")
        return self.reachable and (own or self.phase == PREPARED)

    @property
    def last_write(self) -> float:
        return float((self.etcd.get("restored") or {}).get("written") or self.etcd.get("written") or 0)


@dataclass(frozen=True)
class RecoverRequest:
    survivor: str = ""
    snapshot: str = ""
    lost: tuple[str, ...] = ()  # unreachable hosts that the user has confirmed are permanently lost
    confirmation: str = ""


def describe_time(seconds: float) -> str:
    return f"{in_utc(seconds):%Y-%m-%d %H:%M:%S} UTC" if seconds else "at an unknown time"


def format_age(seconds: float) -> str:
    """The two largest units, for example "2 h 5 min"."""
    left = int(max(seconds, 0))
    parts = [(left // 86400, "d"), (left // 3600 % 24, "h"), (left // 60 % 60, "min"), (left % 60, "s")]
    first = next((index for index, (count, _unit) in enumerate(parts) if count), 3)
    return " ".join(f"{count} {unit}" for count, unit in parts[first : first + 2])


def describe_host(host: EtcdHost, now: float) -> str:
    if not host.reachable:
        return f"{host.name}: not reachable ({host.error or 'no answer'})"
    if host.etcd.get("damage"):
        return f"{host.name}: its data is damaged ({host.etcd['damage']})"
    if not host.etcd.get("data") and host.phase == NONE:
        return f"{host.name}: no data"
    runs = "etcd is running" if host.etcd.get("runs") or host.was_restarted else "etcd is not running"
    term, index = host.last_entry
    text = f"{host.name}: {runs}, last entry {index} of term {term}, written {describe_time(host.last_write)}"
    since = f", {format_age(now - host.last_write)} ago" if host.last_write else ""
    interrupted = f"; a recovery was interrupted here: {host.phase}" if host.phase != NONE else ""
    return text + since + "".join(f", alarm {alarm}" for alarm in host.alarms) + interrupted


def data_loss(
    chosen: EtcdHost, others: Sequence[str], voters: Sequence[str], request: RecoverRequest, now: float
) -> list[str]:
    """Describe what the recovery restores and what is lost."""
    revision, taken = chosen.snapshot_state
    if revision is not None:
        return [
            f"To be restored: the snapshot {request.snapshot} on {chosen.name}, revision {revision}, taken "
            f"{describe_time(taken)}, {format_age(now - taken)} ago.",
            "Lost: everything that was written after it, on all members.",
        ]
    term, index = chosen.last_entry
    return [
        f"To be restored: the data of {chosen.name}, up to entry {index} of term {term}, written "
        f"{describe_time(chosen.last_write)}, {format_age(now - chosen.last_write)} ago.",
        f"Lost: {', '.join(others) or 'no other member'}, and every write that {chosen.name} has not received: etcd "
        f"acknowledges a write as soon as {quorum(len(voters))} of {len(voters)} members have it.",
    ]


def required_confirmation(chosen: EtcdHost, others: Sequence[str]) -> str:
    """Names what is lost. It has no spaces, so that it needs no quotes on the command line."""
    names = ",".join(others) or "nobody"
    revision, _taken = chosen.snapshot_state
    if revision is not None:
        return f"give-up-{names}-and-all-after-revision-{revision}"
    return f"give-up-{names}-and-all-after-entry-{chosen.last_entry[0]}.{chosen.last_entry[1]}"


def plan_steps(chosen: EtcdHost, fence: Sequence[str], request: RecoverRequest) -> list[str]:
    source = request.snapshot or f"the data of {chosen.name}"
    stop = [f"{name}: stop etcd and everything that uses it, and prevent them from starting again" for name in fence]
    if chosen.phase == ACTIVATED:
        return [
            *stop,
            f"{chosen.name}: start etcd on the restored data, then the API server and the other components",
            RECONCILE_STEP,
        ]
    return [
        *stop,
        f"{chosen.name}: stop the API server, the controller manager, the scheduler and etcd",
        "every reachable node: restart the kubelet, so that it reads the restored state",
        f"{chosen.name}: restore {source} as a cluster of one member; the old data is renamed, not deleted",
        f"{chosen.name}: start etcd",
        f"{chosen.name}: start the API server, the controller manager and the scheduler",
        RECONCILE_STEP,
    ]
