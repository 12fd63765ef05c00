# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace a control plane node's static pod manifests, and roll back if the components do not become healthy.

`kubeadm upgrade` replaces a manifest while the old pod is running. The kubelet then takes ten to fifteen seconds per
component to notice that the pod has exited. Instead, this code first removes all changed manifests, waits for the
processes to exit, and then writes the new ones. With no old pod to replace, the kubelet starts each pod immediately.
"""

from __future__ import annotations

import itertools
import math
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Protocol

from ..common import polling
from ..common.next_steps import OR, OWN_NAME, THEN_RERUN, Manual, NextStep, Playbook, Shell
from ..common.version import image_version
from ..errors import CommandError
from ..host.kubernetes import manifest_image
from . import shutdown_delay

ETCD, API = "etcd", "kube-apiserver"
# In start order. They stop in reverse order, so that etcd outlives its clients.
COMPONENTS = (ETCD, API, "kube-controller-manager", "kube-scheduler")
# Known-good manifests, saved while new ones are tried. The kubelet reads every file in its own directory.
SAVED_MANIFESTS = "/var/lib/quorum-kubeadm/manifests"
POLL_SECONDS = 0.2
# The kubelet gives a static pod 30 s to stop before it kills it. If it is still running later, we stop it ourselves.
KUBELET_SECONDS, TERMINATE_SECONDS = 45.0, 10.0
# This soon after a start, a long backoff can only come from earlier crashes.
BACKOFF_CHECK_SECONDS = 10.0


class RolledBackError(CommandError):
    """The new manifests did not work, and the previous ones are running again."""


class StaticPodIo(Protocol):
    def manifests(self) -> dict[str, str]:
        """Manifests that the kubelet runs, by component."""

    def saved_manifests(self) -> dict[str, str]:
        """Manifests that worked before, by component, including those that an interrupted run has saved."""

    def save_manifest(self, component: str) -> None:
        """Move the component's manifest out of the kubelet's directory and save it."""

    def remove(self, component: str) -> None:
        """Remove the component's manifest. A saved one is kept."""

    def write_manifest(self, component: str, text: str) -> None:
        """Write the manifest atomically, so that the kubelet never reads a partial file."""

    def delete_saved(self) -> None: ...

    def is_running(self, component: str) -> bool: ...

    def stop_processes(self, component: str, *, by_force: bool) -> None:
        """Send SIGTERM, or SIGKILL, to the component's processes."""

    def health_problem(self, component: str, manifest: str) -> str:
        """Probe the health endpoint from the manifest. Returns the problem, or "" if the component is healthy."""

    def differences(self, component: str, manifest: str) -> list[str]:
        """How the running container's image and flags differ from this manifest. Empty if none is running."""

    def reset_backoff(self, components: Sequence[str]) -> None:
        """Restart the kubelet if it is delaying the start of one of these components for long."""

    def recent_log(self, component: str) -> str:
        """The last lines of the component's and of the kubelet's log."""


@dataclass(frozen=True)
class StaticPodPlan:
    """The components to stop and start. One that an interrupted run already stopped is only started."""

    stop: tuple[str, ...] = ()
    start: tuple[str, ...] = ()
    manifests: Mapping[str, str] = field(default_factory=dict)

    def steps(self) -> list[str]:
        return [f"stop {name}" for name in self.stop] + [f"start {name} from its new manifest" for name in self.start]

    @property
    def touches_etcd(self) -> bool:
        """Whether the etcd member is restarted."""
        return ETCD in self.start


def plan_static_pods(
    current: Mapping[str, str], desired: Mapping[str, str], restart: Sequence[str] = ()
) -> StaticPodPlan:
    """Plan the changes. restart: components to restart even if their manifests are unchanged."""
    changed = {name for name in desired if current.get(name) != desired[name] or name in restart}
    # An API server that is not drained would hang without its etcd, so it announces its shutdown and stops first.
    if ETCD in changed and shutdown_delay.seconds(desired.get(API, "")):
        changed.add(API)
    start = tuple(name for name in COMPONENTS if name in changed)
    return StaticPodPlan(tuple(name for name in reversed(start) if name in current), start, desired)


@contextmanager
def marked(write_marker: Callable[[], None], remove_marker: Callable[[], None]) -> Iterator[None]:
    """Keep the host's marker for as long as a restart is neither finished nor rolled back."""
    write_marker()
    try:
        yield
    except RolledBackError:
        remove_marker()
        raise
    remove_marker()


def upgrades_etcd(saved: Mapping[str, str], current: Mapping[str, str]) -> bool:
    """Whether the active etcd has a newer minor version than the saved one, which may no longer read its data."""
    old, new = (image_version(manifest_image(manifests.get(ETCD, "")) or "") for manifests in (saved, current))
    return bool(old and new and new.minors_after(old) > 0)


@dataclass
class StaticPodRunner:
    """Executes a plan. `seconds` records how long each step took. Every wait has a timeout."""

    pods: StaticPodIo
    timeout: float
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep
    seconds: dict[str, float] = field(default_factory=dict)

    def run(
        self, plan: StaticPodPlan, between: Callable[[], None] = lambda: None, undo: Callable[[], None] = lambda: None
    ) -> None:
        """Rolls back when the components do not become healthy, or do not run with their new manifests.

        `between` runs while the components are stopped, and `undo` while they are stopped again for a rollback.
        """
        began = self.clock()
        # Include those that an interrupted run has stopped: their processes may still be running.
        self._stop(plan, [name for name in reversed(plan.start) if name != ETCD])
        self._stop(plan, [name for name in plan.start if name == ETCD])
        self.seconds["stop"] = round(self.clock() - began, 1)
        try:
            if plan.start:
                between()
            began = self.clock()
            self._start(plan.start, plan.manifests)
            # An interrupted run may have started some of the saved ones.
            restarted = {*plan.start, *self.pods.saved_manifests()}
            self.confirm_running({name: text for name, text in plan.manifests.items() if name in restarted})
        except CommandError as exc:
            self._roll_back(exc, undo)
        self.seconds["start"] = round(self.clock() - began, 1)
        self.pods.delete_saved()

    def _start(self, names: Sequence[str], desired: Mapping[str, str]) -> None:
        """Write the manifests in this order, and wait until all desired components are healthy."""
        for name in names:
            self.pods.write_manifest(name, desired[name])
            if name == ETCD:
                # An API server that starts before etcd waits for it for 20 s, exits, and has to be restarted.
                self.wait_until_healthy({name: desired[name]})
        self.wait_until_healthy(desired)

    def wait_until_healthy(self, desired: Mapping[str, str]) -> None:
        """Raises CommandError with the logs of the components that are not healthy in time.

        The kubelet's backoff lasts up to five minutes, and still applies when the same manifest returns.
        """
        backoff_check = self.clock() + BACKOFF_CHECK_SECONDS
        for _attempt in polling.attempts(self.timeout, POLL_SECONDS, polling.Clock(self.clock, self.sleep)):
            unhealthy = {
                name: found for name, text in desired.items() if (found := self.pods.health_problem(name, text))
            }
            if not unhealthy:
                return
            if self.clock() >= backoff_check:
                self.pods.reset_backoff(list(unhealthy))
                backoff_check = math.inf
        raise CommandError(
            f"{', '.join(unhealthy)} did not become healthy within {self.timeout:.0f} s",
            where="/etc/kubernetes/manifests",
            found="\n".join(f"{name}: {found}\n{self.pods.recent_log(name)}" for name, found in unhealthy.items()),
            next_step=NextStep("Fix the problem in the log, ", THEN_RERUN),
        )

    def confirm_running(self, written: Mapping[str, str]) -> None:
        """Call this once the components are healthy. Raises CommandError unless they run with these manifests.

        An old container also passes the health check, so this waits for the kubelet to replace it.
        """

        def differences() -> list[str]:
            return [f"{name}: {found}" for name, text in written.items() for found in self.pods.differences(name, text)]

        if not differences():
            return
        polling.wait(differences, self.timeout, POLL_SECONDS, polling.Clock(self.clock, self.sleep))
        self.wait_until_healthy(written)
        if remaining := differences():
            raise CommandError(
                "The kubelet is not running the manifests that were written",
                where="/etc/kubernetes/manifests",
                found="\n".join(remaining),
                next_step=NextStep(
                    Manual("Move any other manifest of the same pod out of that directory"),
                    ". If there is none, check ",
                    Shell("journalctl -u kubelet"),
                    ", ",
                    THEN_RERUN,
                ),
            )

    def _stop(self, plan: StaticPodPlan, names: Sequence[str]) -> None:
        for name in names:
            if name in plan.stop:
                self.pods.save_manifest(name)
        self.wait_until_stopped(names)

    def wait_until_stopped(
        self,
        names: Sequence[str],
        kubelet_seconds: float = KUBELET_SECONDS,
        terminate_seconds: float = TERMINATE_SECONDS,
    ) -> None:
        """Wait for the processes to exit, and signal them if the kubelet has not done so after `kubelet_seconds`.

        A kubelet that has not reached an API server since it started does not stop static pods, because it cannot tell
        whether the API still has them. This happens when all API servers are down.
        """
        began = self.clock()
        for _attempt in polling.attempts_with_pauses(itertools.repeat(POLL_SECONDS), self.sleep):
            running = [name for name in names if self.pods.is_running(name)]
            if not running:
                return
            waited = self.clock() - began
            if waited >= self.timeout:
                raise CommandError(
                    f"The kubelet did not stop {', '.join(running)} within {self.timeout:.0f} s",
                    where="/etc/kubernetes/manifests",
                    found=self.pods.recent_log(running[0]),
                    next_step=NextStep(
                        Manual("Check the kubelet's log"), " (", Shell("journalctl -u kubelet"), "), ", THEN_RERUN
                    ),
                )
            for name in running if waited >= kubelet_seconds else ():
                self.pods.stop_processes(name, by_force=waited >= kubelet_seconds + terminate_seconds)

    def _discard(self, names: Sequence[str], current: Mapping[str, str]) -> None:
        """Stop these components without saving their manifests. etcd outlasts the API server's shutdown delay."""
        last = [ETCD] if ETCD in names and shutdown_delay.seconds(current.get(API, "")) else []
        for group in ([name for name in names if name not in last], last):
            for name in group:
                self.pods.remove(name)
            self.wait_until_stopped(group)

    def _roll_back(self, error: CommandError, undo: Callable[[], None]) -> None:
        """Start the saved manifests. Always raises, because the desired ones did not work."""
        saved, current = self.pods.saved_manifests(), self.pods.manifests()
        if upgrades_etcd(saved, current) and not self.pods.health_problem(ETCD, current[ETCD]):
            del saved[ETCD]
        # These include components that an earlier, interrupted run has stopped.
        names = [name for name in reversed(COMPONENTS) if name in saved]
        try:
            self._discard(names, current)
            undo()
            self._start(names[::-1], saved)
        except CommandError as exc:
            raise CommandError(
                "The control plane did not start with the new manifests, and the rollback also failed",
                where=error.where,
                found=f"{error.found}\n--- rolling back\n{exc.found}",
                next_step=NextStep(
                    "Any other control planes are unchanged and still serving. Fix the problem in the logs, for "
                    "example a missing image or a full disk, ",
                    THEN_RERUN,
                    OR,
                    ". If that fails and other control planes work, replace this host: ",
                    Playbook("replace_node", nodes=OWN_NAME),
                ),
            ) from error
        self.pods.delete_saved()
        raise RolledBackError(
            f"{error.what}; the control plane was rolled back to its previous manifests",
            where=error.where,
            found=error.found,
            next_step=error.next_step,
        ) from error
