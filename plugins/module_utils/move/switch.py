# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch a node's files, static pods and etcd member to its new address, through injected I/O."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from ..common.addresses import split
from ..errors import CommandError, KubeadmError
from ..host.etcd_manifest import PEER_FLAG
from ..host.kubeadm_files import KUBELET_CONFIG
from ..host.kubelet_dropins import INVENTORY
from ..host.kubelet_files import KUBEADM_FLAGS
from ..host.manifest_flags import flag
from ..kubeadm.static_pods import COMPONENTS, ETCD, StaticPodRunner, plan_static_pods
from ..kubeadm.static_pods_hold import stop_pods
from .rewrite import (
    NODE_IP,
    Move,
    canonical,
    certificate_names,
    moved_kubeconfig,
    moved_kubelet_config,
    moved_kubelet_flags,
    moved_manifest,
)

KUBECONFIGS = tuple(
    f"/etc/kubernetes/{name}.conf" for name in ("controller-manager", "scheduler", "kubelet", "admin", "super-admin")
)
# The certificates that contain the address, by the kubeadm phase that issues them.
API_CERTIFICATE, SERVER_CERTIFICATE, PEER_CERTIFICATE = "apiserver", "etcd-server", "etcd-peer"


class MoveIo(Protocol):
    def read(self, path: str) -> str:
        """The file's text, "" if it does not exist."""

    def write(self, files: Mapping[str, str]) -> None:
        """Replace the files in order, each certificate together with its key. They keep their owners and modes."""

    def addresses(self) -> Collection[str]:
        """The addresses on the machine's interfaces."""

    def set_local_routes(self, move: Move) -> None:
        """Make the machine's connections to itself and to etcd independent of the old address."""

    def certificate_names(self, phase: str) -> frozenset[str]: ...

    def issue(self, phase: str, address: str, names: Collection[str]) -> dict[str, str]:
        """Return a new key and then its certificate, by path. Installs nothing."""

    def set_peer_urls(self, urls: Sequence[str], *, wait: bool) -> bool:
        """Store this member's peer URLs in etcd. Returns whether they were different."""

    def restart_kubelet(self) -> None: ...


def kubelet_addresses(io: MoveIo) -> tuple[str, ...]:
    return canonical(one for value in NODE_IP.findall(io.read(KUBEADM_FLAGS))[-1:] for one in split(value))


def peer_urls(manifests: Mapping[str, str]) -> list[str]:
    return split(flag(manifests.get(ETCD, ""), PEER_FLAG))


@dataclass
class AddressSwitch:
    """alone: whether this is etcd's only member, which has no peer to tell while it is down."""

    io: MoveIo
    runner: StaticPodRunner
    alone: bool = False

    def manifests(self) -> dict[str, str]:
        """Includes those of the pods that an interrupted run has stopped."""
        return {**self.runner.pods.saved_manifests(), **self.runner.pods.manifests()}

    def needs_restart(self, move: Move) -> bool:
        """Whether the static pods have yet to start at the new address."""
        outdated = any(moved_manifest(text, move) != text for text in self.manifests().values())
        return outdated or bool(self.runner.pods.saved_manifests())

    def files(self, move: Move) -> dict[str, str]:
        """The kubeconfigs and kubelet files that change. The flags are last, because they mark the node as moved."""
        moved = {path: moved_kubeconfig(self.io.read(path), move) for path in KUBECONFIGS}
        moved |= {path: moved_kubelet_config(self.io.read(path), move) for path in (KUBELET_CONFIG, INVENTORY)}
        moved[KUBEADM_FLAGS] = moved_kubelet_flags(self.io.read(KUBEADM_FLAGS), move)
        return {path: text for path, text in moved.items() if text != self.io.read(path)}

    def certificates(self, move: Move) -> dict[str, str]:
        """etcd checks a peer's source address, which can be the old one for as long as the machine has it."""
        phases = (API_CERTIFICATE, *((SERVER_CERTIFICATE, PEER_CERTIFICATE) if ETCD in self.manifests() else ()))
        issued: dict[str, str] = {}
        for phase in phases:
            kept = self.io.addresses() if phase == PEER_CERTIFICATE else ()
            issued |= self.io.issue(phase, move.new[0], certificate_names(self.io.certificate_names(phase), move, kept))
        return issued

    def run(self, move: Move, *, check_mode: bool) -> list[str]:
        """Returns the steps. A dry run also issues the certificates, to prove that this will work."""
        restarts = self.needs_restart(move)
        files = {**(self.certificates(move) if restarts else {}), **self.files(move)}
        desired = {name: moved_manifest(text, move) for name, text in self.manifests().items()}
        steps = [f"write {path}" for path in files] + [f"restart {name}" for name in desired if restarts]
        if check_mode:
            return steps
        if desired:
            self.io.set_local_routes(move)
        if restarts:
            self._restart(move, desired, files)
        else:
            self.io.write(files)
        if self._announce(desired, wait=True):
            steps.append("update the etcd member's peer URL")
        return steps

    def _install(self, files: Mapping[str, str]) -> None:
        """A kubelet that cannot reach its API server never finishes the old pods, and so never starts the new ones."""
        self.io.write(files)
        self.io.restart_kubelet()

    def _announce(self, manifests: Mapping[str, str], *, wait: bool) -> bool:
        """New flags alone do not change the URL that the other members dial."""
        return ETCD in manifests and self.io.set_peer_urls(peer_urls(manifests), wait=wait)

    def _try_to_announce(self, manifests: Mapping[str, str]) -> None:
        with contextlib.suppress(KubeadmError):
            self._announce(manifests, wait=False)

    def _restart(self, move: Move, desired: Mapping[str, str], files: Mapping[str, str]) -> None:
        pods, before = self.runner.pods, kubelet_addresses(self.io)
        is_resumed = bool(pods.saved_manifests())
        if self.alone or is_resumed:
            # etcd may have no quorum until this member is back.
            self._try_to_announce(desired)
        else:
            self._announce(desired, wait=True)
        if is_resumed or not set(before) <= set(self.io.addresses()):
            self._restart_without_rollback(desired, files)
            return
        current, back = pods.manifests(), Move.between(move.new, before)
        try:
            self.runner.run(
                plan_static_pods(current, desired, COMPONENTS),
                lambda: self._install(files),
                lambda: self._install({**self.certificates(back), **self.files(back)}),
            )
        except CommandError:
            self._try_to_announce(current)
            with contextlib.suppress(CommandError):
                self.io.set_local_routes(back)
            raise

    def _restart_without_rollback(self, desired: Mapping[str, str], files: Mapping[str, str]) -> None:
        """The old manifests cannot start without the old address, and are not known to work after an interruption."""
        stop_pods(self.runner, COMPONENTS)
        self._install(files)
        for name in (name for name in COMPONENTS if name in desired):
            self.runner.pods.write_manifest(name, desired[name])
            if name == ETCD:
                self.runner.wait_until_healthy({name: desired[name]})
        self.runner.wait_until_healthy(desired)
        self.runner.confirm_running(desired)
        self.runner.pods.delete_saved()
