# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API gaps of the campaign `local-proxies`, as a client of a worker's proxy sees them."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any
from urllib.parse import urlsplit

import yaml

from bench import gaps, health
from bench.cluster import BenchCluster
from bench.faults import Victim, control_plane_lost, freezes, loses_power
from bench.goals import Goal
from bench.operations import PLANNED_SECONDS
from tests.e2e.observer import ADMIN_CONF
from tests.faults.networking.proxy_lab import ProxyLab, context_servers, read_through
from tests.faults.support.cases import other_kubelets
from tests.faults.support.steps import eventually, outcome, problem_of, require
from tests.lanes import KUBE_VERSION

CLIENT = "w1"
RATE_SECONDS = 10
SHORT_ELECTION_MS = 500
COUNT_CHECKS = (
    f"kubectl --kubeconfig {ADMIN_CONF} --server https://127.0.0.1:6443 --tls-server-name kubernetes get --raw /metrics"
    """ | awk '/^apiserver_request_total.*subresource="\\/readyz"/ { sum += $NF } END { print sum + 0 }'"""
)
Figure = dict[str, Any]


def check_rate(lab: ProxyLab) -> str:
    """How often each API server is asked for /readyz, by its own count. Its kubelet asks once a second."""
    before, began = lab.on_each(lab.planes, COUNT_CHECKS), time.monotonic()
    time.sleep(RATE_SECONDS)
    after, seconds = lab.on_each(lab.planes, COUNT_CHECKS), time.monotonic() - began
    rates = [(float(after[name]) - float(before[name])) / seconds for name in lab.planes]
    proxies = len(lab.planes) + len(lab.workers)
    note = f"{min(rates):.1f} to {max(rates):.1f} health checks a second per API server"
    note += f", from {proxies} proxies and the kubelet"
    lab.progress(note)
    require(all(proxies / 2 < rate < 2 * proxies for rate in rates), note)
    return note


def describe(scenario: gaps.Scenario, figure: Figure) -> str:
    stalled = "" if figure["valid"] else f", invalid: the host stalled for {figure['host_stall']} s"
    patient = ""
    if scenario.patient_goal:
        patient = f", patient reader {figure['patient_read_gap']} s, patient writer {figure['patient_write_gap']} s"
    return f"{scenario.goal.what}: gap {figure['gap']} s{patient}, {figure['acknowledged']} writes{stalled}"


def problems_of(scenario: gaps.Scenario, figure: Figure) -> list[str]:
    too_long = f"{describe(scenario, figure)}; {figure['gap_of']} waited from {figure['gap_begins']} s"
    problems = [too_long] if figure["gap"] > scenario.goal.most else []
    if scenario.patient_goal and figure["patient_read_gap"] > scenario.patient_goal.most:
        problems.append(f"{describe(scenario, figure)}; the patient reader's limit is {scenario.patient_goal.most:g} s")
    return [*problems, *figure["problems"]]


def measure(lab: ProxyLab, scenario: gaps.Scenario, attempt: int = 1) -> Figure:
    figure = gaps.measure(lab.site.cluster, scenario, f"{scenario.name}-{attempt}")
    lab.progress(describe(scenario, figure))
    return figure


def controller_problems(lab: ProxyLab, dead: str) -> list[str]:
    """`status` and the other contexts must work while the control plane of the current context is dead."""
    kubeconfig, address = lab.site.cluster.kubeconfig, lab.site.settings.node(dead).address
    others = [name for name, server in context_servers(kubeconfig).items() if urlsplit(server).hostname != address]
    for context in others:
        read_through(kubeconfig, context)
    status = lab.status()
    lab.progress(f"without {dead}, {', '.join(others)} work, and status says {status['summary']}")
    problems = [] if len(others) >= len(lab.planes) - 1 else [f"the only other contexts are {others}"]
    problems += [] if any(dead in row["subject"] for row in status["problems"]) else [f"status does not name {dead}"]
    # Only the API knows whether a Node is Ready.
    ready = {host["name"]: host["ready"] for host in status["hosts"]}
    return problems + ([] if ready[CLIENT] else [f"status has not read the API: {ready}"])


def fault_scenario(fault: Callable[..., gaps.Action], name: str, victim: Victim) -> gaps.Scenario:
    return control_plane_lost(name.replace(" ", "-"), name, partial(fault, victim))


def scenarios(cluster: BenchCluster, current: str = "") -> list[gaps.Scenario]:
    """The control plane of the current context loses power first. The freezes give the boots time to settle."""

    def follower(cluster: BenchCluster) -> str:
        return current if current and health.etcd_leader(cluster) != current else health.etcd_follower(cluster)

    losses = [
        fault_scenario(loses_power, "a follower loses power", follower),
        fault_scenario(loses_power, "the leader loses power", health.etcd_leader),
    ]
    return [
        *(reversed(losses) if health.etcd_leader(cluster) == current else losses),
        fault_scenario(freezes, "a follower freezes", health.etcd_follower),
        fault_scenario(freezes, "the leader freezes", health.etcd_leader),
    ]


def faults(lab: ProxyLab) -> str:
    cluster = lab.site.cluster
    cluster.proxy_node = CLIENT
    health.heal(cluster)
    health.wait_healthy(cluster)
    lab.refresh()
    server = urlsplit(next(iter(context_servers(cluster.kubeconfig).values()))).hostname
    (current,) = (name for name, address in lab.addresses().items() if address == server)
    rate = check_rate(lab)
    during_first = partial(controller_problems, lab, current)
    return measure_all(lab, scenarios(cluster, current), [rate], during_first)


def faults_with_short_elections(lab: ProxyLab) -> str:
    """With etcd's default timeout, a write that is retried after one second can still be sent to the dead leader."""
    cluster, flag = lab.site.cluster, f"--election-timeout={SHORT_ELECTION_MS}"
    settings = {"all": {"vars": {"etcd_election_ms": SHORT_ELECTION_MS}}}
    (lab.site.inventory / "elections.yml").write_text(yaml.safe_dump(settings), encoding="utf-8")
    lab.verified("rolling_restart", f"nodes={','.join(lab.planes)}")
    running = lab.on_each(lab.planes, "ps -ww -o args= -C etcd")
    require(all(flag in words.split() for words in running.values()), f"not every member runs with {flag}")
    cluster.proxy_node = CLIENT
    health.wait_healthy(cluster)
    of_leader = [
        fault_scenario(loses_power, "the leader loses power", health.etcd_leader),
        fault_scenario(freezes, "the leader freezes", health.etcd_leader),
    ]
    return measure_all(lab, of_leader)


def measure_all(
    lab: ProxyLab,
    chosen: Sequence[gaps.Scenario],
    earlier_notes: Sequence[str] = (),
    during_first: Callable[[], list[str]] = list,
) -> str:
    """Measures all faults, even after a gap that is too long. during_first: more checks, before the first is healed."""
    notes, problems = list(earlier_notes), list[str]()
    for number, scenario in enumerate(chosen):
        for attempt in range(1, gaps.ATTEMPTS + 1):
            try:
                figure = measure(lab, scenario, attempt)
                problems += during_first() if (number, attempt) == (0, 1) else []
            finally:
                health.heal(lab.site.cluster)
            notes.append(describe(scenario, figure))
            # A write is lost whether or not the host stalled.
            problems += problems_of(scenario, figure) if figure["valid"] else figure["problems"]
            if figure["valid"]:
                break
        else:
            problems.append(f"{scenario.goal.what}: no valid run")
    eventually(lab.unready)
    return outcome(problems, "; ".join(notes))


def upgrade(lab: ProxyLab) -> str:
    """A stall can only lengthen the gap, so an invalid run within the limit passes."""
    problems: list[str] = []

    def action() -> None:
        problems.append(problem_of(lab.play("upgrade")[0]))

    lab.use_version(KUBE_VERSION)
    scenario = gaps.Scenario("upgrade", Goal("upgrade", PLANNED_SECONDS, "s"), lambda _cluster: action)
    lab.site.cluster.proxy_node = CLIENT
    figure = measure(lab, scenario)
    if not any(problems):
        problems.append(other_kubelets(lab.site, KUBE_VERSION))
    return outcome([*problems, *problems_of(scenario, figure)], describe(scenario, figure))
