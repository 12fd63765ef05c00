# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Injects a drill's failure on this host and rolls it back. The rollback is armed and tested first."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from ..common import polling
from ..common.next_steps import OR, NextStep, Playbook, Rerun, Shell
from ..errors import CommandError, KubeadmError, RefusedError
from ..kubeadm.static_pods import API, COMPONENTS, ETCD, POLL_SECONDS, StaticPodIo
from .catalog import Drill, KilledService
from .partition_rules import Partition
from .rollback import STATE, ArmedDrill

# The kubelet may restart a killed process until it notices that the manifest is gone.
KILL_SECONDS, QUIET_SECONDS = 20.0, 2.0
# How long the rollback waits for etcd. It then starts the API server anyway, so that no pod is left stopped.
ETCD_SECONDS = 30.0
# A control plane talks to etcd or its peers several times a second, so a partition drops packets well within this.
DROP_SECONDS = 10.0


class DrillMachine(Protocol):
    """The target host of a drill."""

    @property
    def pods(self) -> StaticPodIo: ...

    def armed(self) -> ArmedDrill | None:
        """Return the drill that is in progress on this host."""

    def arm(self, drill: ArmedDrill, program: bytes) -> None:
        """Install the rollback program and start its timer."""

    def rollback_problem(self) -> str:
        """Return why the automatic rollback would fail, or "" if it would work."""

    def disarm(self) -> None:
        """Remove the program and its timer."""

    def stopped_services(self, services: Sequence[KilledService]) -> list[str]:
        """Return the services that are not running."""

    def kill_services(self, services: Sequence[KilledService]) -> None:
        """Kill the services and prevent systemd from restarting them."""

    def start_services(self, services: Sequence[KilledService]) -> None:
        """Start the services and restore their restart policy, even if they are already running."""

    def block_forwarding(self) -> None:
        """Silently drop all traffic to and from pods and Service addresses. The host itself stays reachable."""

    def addresses(self) -> list[str]:
        """Return the addresses that the host has now."""

    def block_peers(self, partition: Partition, seconds: int) -> None:
        """Silently drop the traffic to and from the peers, for at most `seconds`."""

    def dropped_packets(self) -> Mapping[str, int]:
        """Count the packets that block_peers has dropped, by direction."""

    def unblock(self) -> None:
        """Undo block_forwarding and block_peers, even if they were never called."""

    def kill_pods(self) -> None:
        """Kill every process of every pod."""

    def restart_kubelet(self) -> None: ...

    def uncordon(self, drill: ArmedDrill) -> None: ...


@dataclass(frozen=True)
class DrillRunner:
    machine: DrillMachine
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep

    def start(self, armed: ArmedDrill, program: bytes, partition: Partition | None = None) -> None:
        """Inject the failure. RefusedError means that nothing was stopped. After other errors the timer rolls back."""
        self._refuse_unfinished(armed.drill)
        try:
            self.machine.arm(armed, program)
            problem = self.machine.rollback_problem()
        except (KubeadmError, OSError) as exc:
            problem = str(exc)
        if problem:
            self.machine.disarm()
            raise RefusedError(
                "The host could not roll back the drill on its own; nothing was stopped",
                where=armed.node,
                found=problem,
                next_step=NextStep("Fix this on the host, then ", Rerun().saying("run the same drill again")),
            )
        self._fail(armed.drill)
        if partition:
            self._cut_off(armed, partition)

    def end(self, armed: ArmedDrill) -> None:
        """Roll back the drill. This is safe to repeat after an interruption at any point."""
        drill = armed.drill
        if drill.kills_all_pods or drill.partitioned:
            self.machine.unblock()
        if drill.services:
            self.machine.start_services(drill.services)
        if drill.pods_stay_stopped:
            self._put_back()
        elif drill.killed_pods and not self.machine.pods.is_running(API):
            # The kubelet backs off from a container that keeps exiting. A restart resets the backoff.
            self.machine.restart_kubelet()
        if drill.drained:
            self.machine.uncordon(armed)
        self.machine.disarm()

    def _refuse_unfinished(self, drill: Drill) -> None:
        """Refuse if something is already stopped. The rollback would start it, or it would distort the result."""
        running = self.machine.armed()
        pods = self.machine.pods
        expected = [name for name in drill.killed_pods if name in pods.manifests()]
        stopped = [name for name in expected if not pods.is_running(name)]
        stopped += self.machine.stopped_services(drill.services)
        reasons = (
            (running is not None, f"the drill {running.name if running else ''} has not ended ({STATE})"),
            (bool(pods.saved_manifests()), "it has saved manifests from an interrupted operation"),
            (bool(drill.killed_pods) and API not in expected, "it has no API server"),
            (bool(stopped), f"{', '.join(stopped)} not running"),
        )
        found = "; ".join(text for applies, text in reasons if applies)
        if found:
            step = NextStep(
                NextStep("Run the interrupted playbook again", OR, ", or ", Playbook("site")),
                ", then ",
                Rerun().saying("the drill"),
            )
            raise RefusedError(
                "It is not safe to run a drill on this host now; nothing was stopped", found=found, next_step=step
            )

    def _fail(self, drill: Drill) -> None:
        if drill.services:
            self.machine.kill_services(drill.services)
        if drill.kills_all_pods:
            # In this order, because dying processes would otherwise close their connections and warn the clients.
            self.machine.block_forwarding()
            self.machine.kill_pods()
        pods = self.machine.pods
        names = [name for name in drill.killed_pods if name in pods.manifests()]
        for name in names if drill.pods_stay_stopped else ():
            pods.save_manifest(name)
        for name in names:
            pods.stop_processes(name, by_force=True)
        if drill.pods_stay_stopped:
            self._wait_until_dead(names)

    def _cut_off(self, armed: ArmedDrill, partition: Partition) -> None:
        if moved := sorted(set(partition.peers).intersection(self.machine.addresses())):
            self.machine.disarm()
            raise RefusedError(
                "The VIP or another address has moved to this host since the plan; nothing was stopped",
                where=armed.node,
                found=", ".join(moved),
                next_step=Rerun().saying("Run the same drill again"),
            )
        self.machine.block_peers(partition, armed.seconds)
        clock = polling.Clock(self.clock, self.sleep)
        if directions := polling.wait(self._open_directions, DROP_SECONDS, POLL_SECONDS, clock):
            raise CommandError(
                "The partition did not take effect",
                where=armed.node,
                found=f"no {' or '.join(directions)} packet was dropped within {DROP_SECONDS:g} s",
                next_step="Check whether the cluster's traffic is translated by NAT, or bypasses nftables",
            )

    def _open_directions(self) -> list[str]:
        return [direction for direction, packets in self.machine.dropped_packets().items() if not packets]

    def _wait_until_dead(self, names: Sequence[str]) -> None:
        deadline, quiet_since = self.clock() + KILL_SECONDS, self.clock()
        while self.clock() - quiet_since < QUIET_SECONDS:
            running = [name for name in names if self.machine.pods.is_running(name)]
            for name in running:
                self.machine.pods.stop_processes(name, by_force=True)
                quiet_since = self.clock()
            if running and self.clock() >= deadline:
                raise CommandError(
                    f"{', '.join(running)} did not stay stopped",
                    found=f"the kubelet kept restarting it for {KILL_SECONDS:.0f} s",
                    next_step=NextStep("Check the kubelet's log on this machine: ", Shell("journalctl -u kubelet")),
                )
            self.sleep(POLL_SECONDS)

    def _put_back(self) -> None:
        """Restore the manifests, starting with etcd. An API server without etcd exits after 20 s and must restart."""
        pods = self.machine.pods
        saved, present = pods.saved_manifests(), pods.manifests()
        missing = [name for name in COMPONENTS if name in saved and name not in present]
        for name in missing:
            # The process may have survived an interrupted injection, and the kubelet is slow to replace a running pod.
            if pods.is_running(name):
                pods.stop_processes(name, by_force=True)
            pods.write_manifest(name, saved[name])
            if name == ETCD:
                clock = polling.Clock(self.clock, self.sleep)
                polling.wait(lambda: pods.health_problem(ETCD, saved[ETCD]), ETCD_SECONDS, POLL_SECONDS, clock)
        if saved:
            pods.delete_saved()
