# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stop a control plane node's static pods by moving their manifests aside, and start them again. Pure.

The move survives a reboot, so an etcd member that must not run again stays stopped.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ..common.next_steps import NextStep, Playbook
from ..errors import RefusedError
from ..host.etcd_manifest import with_guard
from . import shutdown_delay
from .static_pods import API, COMPONENTS, ETCD, KUBELET_SECONDS, TERMINATE_SECONDS, StaticPodIo, StaticPodRunner

# When etcd is stopped on all hosts, the last API servers wait for the other members until the kubelet kills them.
CLIENT_SECONDS = 10.0
# Without a graceful stop, the kubelet has this long to notice that a manifest is gone, so that it does not restart the
# container. The process then has as long again to exit before it is killed, which etcd's log is made to survive.
FENCE_SECONDS = 2.0


@dataclass(frozen=True)
class StaticPodStatus:
    manifests: Mapping[str, str]
    saved_manifests: Mapping[str, str]
    running: tuple[str, ...]

    @property
    def stopped(self) -> list[str]:
        """Components whose manifest has been moved aside."""
        return [name for name in COMPONENTS if name in self.saved_manifests and name not in self.manifests]

    def facts(self) -> dict[str, list[str]]:
        """The status in the format that modules return."""
        known = [name for name in COMPONENTS if name in {**self.manifests, **self.saved_manifests}]
        saved = self.saved_manifests
        starting = [name for name in COMPONENTS if name in saved and saved[name] == self.manifests.get(name)]
        return {"held": self.stopped, "starting": starting, "known": known, "runs": list(self.running)}


def read_status(pods: StaticPodIo) -> StaticPodStatus:
    return StaticPodStatus(
        pods.manifests(), pods.saved_manifests(), tuple(name for name in COMPONENTS if pods.is_running(name))
    )


def stop_steps(status: StaticPodStatus, names: Sequence[str]) -> list[str]:
    """The API server stops before etcd."""
    return [f"stop {name}" for name in reversed(COMPONENTS) if name in names and _is_there(status, name)]


def _is_there(status: StaticPodStatus, name: str) -> bool:
    return name in status.manifests or name in status.running


def start_steps(status: StaticPodStatus, names: Sequence[str]) -> list[str]:
    """etcd starts before the API server."""
    return [f"start {name}" for name in status.stopped if name in names]


def stop_pods(runner: StaticPodRunner, names: Sequence[str], *, graceful: bool = True) -> None:
    """Wait until no process of these components is left.

    Once etcd is stopped, an API server has nothing to finish, so it gets less time. With graceful=False, the whole
    cluster is stopping: no other API server can take over the clients, and no other member the leadership. The
    components then stop together.
    """
    pods, status = runner.pods, read_status(runner.pods)
    clients = [name for name in reversed(COMPONENTS) if name in names and name != ETCD]
    # A second signal would cut the delay short.
    delay = shutdown_delay.seconds({**status.saved_manifests, **status.manifests}.get(API, ""))
    client_seconds = CLIENT_SECONDS + delay if ETCD in names else KUBELET_SECONDS
    etcd = [ETCD] if ETCD in names else []
    stages = [(clients, client_seconds), (etcd, KUBELET_SECONDS)]
    for group, seconds in stages if graceful else [(clients + etcd, FENCE_SECONDS)]:
        for name in group:
            if name in status.manifests:
                pods.save_manifest(name)
        runner.wait_until_stopped(group, seconds, TERMINATE_SECONDS if graceful else FENCE_SECONDS)


def start_pods(runner: StaticPodRunner, names: Sequence[str], *, wait: bool = True) -> None:
    """Start the components one at a time, waiting for each to become healthy.

    With wait=False, start them without waiting and keep the saved manifests. This is needed when an etcd member cannot
    become healthy until the other members have started.
    """
    pods, status = runner.pods, read_status(runner.pods)
    selected = [name for name in COMPONENTS if name in names and name in status.saved_manifests]
    for name in selected:
        if name in status.stopped:
            saved = status.saved_manifests[name]
            pods.write_manifest(name, with_guard(saved) if name == ETCD else saved)
        if wait:
            runner.wait_until_healthy({name: status.saved_manifests[name]})
            runner.confirm_running({name: pods.manifests()[name]})
    if wait and not read_status(pods).stopped:
        pods.delete_saved()


def require_manifests(status: StaticPodStatus, names: Sequence[str], where: str) -> None:
    """Raises when a component that should be started has no manifest."""
    missing = [
        name for name in COMPONENTS if name in names and name not in {**status.manifests, **status.saved_manifests}
    ]
    if missing:
        raise RefusedError(
            f"There is no manifest for {', '.join(missing)} on this host",
            where=where,
            found="no active or saved manifest",
            next_step=NextStep("Regenerate the manifests with kubeadm: ", Playbook("site")),
        )
