# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults whose API gap is measured.

A machine's return is a separate scenario. Its boot can starve the other nodes, which would invalidate the run.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial

from bench.cluster import BenchCluster
from bench.gaps import Action, Scenario
from bench.goals import Goal
from bench.health import etcd_follower, etcd_leader, vip_holder, wait_healthy
from lab import faults

# For a control plane that is lost or frozen. The second limit is for a client like a kubelet, with up to 100 nodes.
MACHINE_LOST_SECONDS, PATIENT_CLIENT_SECONDS = 3, 4
# For a load balancer's failure and a machine's return, which need neither an election nor a check's timeout.
FAILOVER_SECONDS = 2
HOLD_SECONDS = 15.0
Victim = Callable[[BenchCluster], str]


def loses_power(victim: Victim, cluster: BenchCluster) -> Action:
    name = victim(cluster)

    def action() -> None:
        faults.kill(cluster.settings, [name])
        time.sleep(HOLD_SECONDS)

    return action


def _returns(cluster: BenchCluster) -> Action:
    name = etcd_follower(cluster)
    loses_power(lambda _cluster: name, cluster)()

    def action() -> None:
        faults.start(cluster.settings, [name])
        wait_healthy(cluster)

    return action


def freezes(victim: Victim, cluster: BenchCluster) -> Action:
    name = victim(cluster)

    def action() -> None:
        faults.freeze(cluster.settings, [name])
        time.sleep(HOLD_SECONDS)
        faults.thaw(cluster.settings, [name])
        wait_healthy(cluster)

    return action


def _is_killed(process: str, victim: Victim, cluster: BenchCluster) -> Action:
    name = victim(cluster)

    def action() -> None:
        """The kubelet or systemd restarts the process."""
        faults.signal_process(cluster.settings, name, process)
        time.sleep(HOLD_SECONDS)
        wait_healthy(cluster)

    return action


def _scenario(
    name: str, what: str, prepare: Callable[[BenchCluster], Action], most: float = FAILOVER_SECONDS
) -> Scenario:
    return Scenario(name, Goal(what, most, "s"), prepare)


def control_plane_lost(name: str, what: str, prepare: Callable[[BenchCluster], Action]) -> Scenario:
    patient_goal = Goal(f"a patient client when {what}", PATIENT_CLIENT_SECONDS, "s")
    return Scenario(name, Goal(what, MACHINE_LOST_SECONDS, "s"), prepare, patient_goal=patient_goal)


SCENARIOS = (
    control_plane_lost(
        "follower-killed", "an etcd follower's machine loses power", partial(loses_power, etcd_follower)
    ),
    control_plane_lost("leader-killed", "the etcd leader's machine loses power", partial(loses_power, etcd_leader)),
    _scenario("balancer-killed", "the load balancer with the VIP loses power", partial(loses_power, vip_holder)),
    _scenario("haproxy-killed", "the active HAProxy is killed", partial(_is_killed, "haproxy", vip_holder)),
    _scenario(
        "api-server-killed", "an API server is killed", partial(_is_killed, "kube-apiserver", etcd_follower), 1.5
    ),
    control_plane_lost("control-plane-frozen", "a control plane freezes and resumes", partial(freezes, etcd_follower)),
    _scenario("control-plane-returns", "a control plane returns after a power loss", _returns),
)
