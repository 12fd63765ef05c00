# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out why a control plane has saved manifests, and so whether it is safe to start them without being asked."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..common import paths
from ..common.next_steps import OR, Manual, NextStep, Playbook
from ..common.unchecked import mapping
from .atomic_write import make_folders, write_file
from .etcd_start import DATA_DIR
from .host import Host
from .operations import OPERATIONS, RESTARTS, RESTORE, read_unfinished

CHECK, API = "stopped-pods", "kube-apiserver"
# Only the pods of a RESTART start automatically. A HOLD fences an etcd member that must not run again, a move may have
# lost the address in the manifests, and a drill ends itself.
RESTART, HOLD, MOVE, DRILL = "restart", "hold", "move", "drill"
# A restore prepares its data here before it stops anything.
RESTORING = f"{DATA_DIR}/member-restoring"


@dataclass(frozen=True)
class StoppedPods:
    # RESTART, HOLD, MOVE or DRILL. Empty if there are no saved manifests.
    cause: str = ""
    # The components without an active manifest. A restart that was interrupted at its very end has none.
    components: tuple[str, ...] = ()
    # The name of the unfinished operation that has stopped them, if it has a record.
    operation: str = ""

    @classmethod
    def of(cls, kubernetes: Mapping[str, Any]) -> StoppedPods:
        """kubernetes: that part of node_info's result."""
        raw = mapping(kubernetes.get("stopped_pods"))
        return cls(str(raw.get("cause") or ""), tuple(raw.get("components") or ()), str(raw.get("operation") or ""))

    @property
    def found(self) -> str:
        actor = "a restore or a quorum recovery" if self.cause == HOLD else f"an unfinished {self.cause}"
        return f"{actor} has stopped {', '.join(self.components)}"

    def next_step(self, host: str) -> NextStep:
        for operation in OPERATIONS:
            if operation.name == self.operation:
                return NextStep(operation.resume_step(host))
        if self.cause == HOLD:
            return NextStep(
                "If the cluster was recovered without this host, replace it: ",
                Playbook("replace_node", nodes=host),
                OR,
                ". If restore_etcd or recover_quorum was interrupted, repeat its command",
            )
        # These playbooks stop an API server without leaving a record, and neither can finish the other's work.
        return NextStep(
            Manual("Repeat the command that was interrupted", host),
            OR,
            ". That is ",
            Playbook("rotate_encryption_key"),
            OR,
            ", or the removal or replacement of this host, such as ",
            Playbook("remove_node", nodes=host),
        )


def _components(host: Host, folder: str) -> set[str]:
    return {name.removesuffix(".yaml") for name in host.visible_names(folder) if name.endswith(".yaml")}


def _cause(host: Host, saved: set[str], restarts: list[str], unfinished: Mapping[str, str]) -> str:
    hold = host.read_text(paths.STATIC_PODS_HOLD)
    # reset removes the kubelet's manifest directory first, and the saved manifests later.
    if hold not in (None, RESTART) or not host.exists(paths.STATIC_PODS):
        return HOLD
    for name in (DRILL, MOVE):
        if name in unfinished:
            return name
    # Earlier releases have no hold file, and a restore may have fenced a host that has an old marker.
    if hold is None and host.exists(RESTORING):
        return HOLD
    # No fence stops only the API server, but a change of encryption keys does.
    return RESTART if hold or restarts or saved == {API} else HOLD


def read_stopped_pods(host: Host, unfinished: Mapping[str, str]) -> StoppedPods:
    """unfinished: the result of read_unfinished."""
    saved = _components(host, paths.STATIC_PODS_KEPT)
    if not saved:
        return StoppedPods()
    restarts = [operation.name for operation in RESTARTS.values() if operation.name in unfinished]
    cause = _cause(host, saved, restarts, unfinished)
    owners = {RESTART: [*restarts, "encryption"], HOLD: [RESTORE.name]}.get(cause, [cause])
    operation = next((name for name in owners if name in unfinished), "")
    return StoppedPods(cause, tuple(sorted(saved - _components(host, paths.STATIC_PODS))), operation)


def is_fenced(host: Host) -> bool:
    """Whether the host has stopped pods that only their own operation may start."""
    pods = read_stopped_pods(host, read_unfinished(host))
    return bool(pods.components) and pods.cause != RESTART


def has_unused_hold(host: Host) -> bool:
    """Whether the host has a permanent hold, although none of its pods is stopped."""
    return host.read_text(paths.STATIC_PODS_HOLD) == HOLD and not read_stopped_pods(host, {}).components


def record_hold(host: Host, *, temporary: bool) -> None:
    """Call this before the pods stop. A temporary hold never lifts a permanent one."""
    if not (temporary and host.exists(paths.STATIC_PODS_HOLD)):
        make_folders(host.real(paths.STATIC_PODS_KEPT), 0o700)
        write_file(host.real(paths.STATIC_PODS_HOLD), RESTART if temporary else HOLD)
