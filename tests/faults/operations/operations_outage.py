# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An outage of the API endpoint must evict nothing, and a dead worker's pods must still be replaced in time."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from bench.failover import FAILOVER, FAILOVER_SECONDS, READY_SECONDS
from lab import faults
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.faults.support.cases import containers
from tests.faults.support.objects import Object, api_object, pod_controller
from tests.faults.support.steps import Failed, Passed, StepAction, problem_of

BALANCERS, PLANES, WORKERS = ("lb1", "lb2"), ("cp1", "cp2", "cp3"), ("w1", "w2")
NAMESPACE, REPLICAS = "outage", 2
OUTAGE_SECONDS = 180
# Long enough for the kubelets to reconnect, and to kill the pods that were deleted in their absence.
RECOVERY_SECONDS = 60
# Without the guard, a silent node is NotReady after the grace period of 50 s and one pass of the node controller.
NOT_READY_SECONDS = 70
LIMIT_SECONDS, GUARD = 90, "quorum-kubeadm-eviction-guard"


def objects(image: str) -> list[Object]:
    """A Deployment that prefers one replica per worker, and a pod without a controller on each worker."""
    spec, labels = agnhost.pod_spec(agnhost.container("web", image)), {"app": "web"}
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway"}
    spread_spec = {**spec, "topologySpreadConstraints": [{**spread, "labelSelector": {"matchLabels": labels}}]}
    unmanaged = [api_object("v1", "Pod", node, NAMESPACE, spec={**spec, "nodeName": node}) for node in WORKERS]
    return [pod_controller("Deployment", "web", spread_spec, NAMESPACE, replicas=REPLICAS), *unmanaged]


def read(site: Site, *words: str) -> list[Object]:
    """List objects through the local API server, which responds while the endpoint is down."""
    direct = ("--server", "https://127.0.0.1:6443", "--tls-server-name", "kubernetes")
    items: list[Object] = json.loads(site.kubectl(*direct, "-n", NAMESPACE, "get", *words, "-o", "json"))["items"]
    return items


def nodes_of_ready_pods(site: Site, *selector: str) -> list[str]:
    return [pod["spec"]["nodeName"] for pod in read(site, "pods", *selector) if is_ready(pod)]


def unready_nodes(site: Site) -> set[str]:
    return {node["metadata"]["name"] for node in read(site, "nodes") if not is_ready(node)}


@contextmanager
def workload(site: Site) -> Iterator[None]:
    site.kubectl("create", "namespace", NAMESPACE)
    try:
        wait_for("the service account", lambda: bool(read(site, "serviceaccounts")), READY_SECONDS, 1.0)
        site.apply(*objects(release(site.version).test_image))
        wait_for("the pods", lambda: len(nodes_of_ready_pods(site)) == REPLICAS + len(WORKERS), READY_SECONDS, 2.0)
        yield
    finally:
        site.kubectl("delete", "namespace", NAMESPACE)


def watch_nodes(site: Site, seconds: float) -> set[str]:
    """The nodes that were not Ready at any point."""
    unready, end = set(), time.monotonic() + seconds
    while time.monotonic() < end:
        unready |= unready_nodes(site)
        time.sleep(5)
    return unready


@contextmanager
def stopped(site: Site, unit: str, hosts: Sequence[str]) -> Iterator[None]:
    try:
        for name in hosts:
            site.on(name, "systemctl", "stop", unit)
        yield
    finally:
        for name in hosts:
            site.on(name, "systemctl", "start", unit)


def seconds_until_workers_are_lost(site: Site, most: float) -> float:
    began = time.monotonic()
    wait_for("NotReady workers", lambda: set(WORKERS) <= unready_nodes(site), most, 2.0)
    return time.monotonic() - began


def wait_until_ready(site: Site) -> None:
    wait_for("Ready nodes", lambda: not unready_nodes(site), READY_SECONDS, 2.0)


def run_site(site: Site, *arguments: str) -> str:
    return problem_of(site.play("site", *arguments))


def lose_the_endpoint(site: Site) -> str:
    with workload(site):
        before = containers(site)
        with stopped(site, "haproxy", BALANCERS):
            unready = watch_nodes(site, OUTAGE_SECONDS)
            reported = json.loads(site.on("cp1", "cat", f"/run/{GUARD}/status.json"))
        unready |= watch_nodes(site, RECOVERY_SECONDS)
        after = containers(site)
    disturbed = sorted(pod for pod in before if after.get(pod) != before[pod])
    problems = [f"evicted or restarted: {', '.join(disturbed)}"] if disturbed else []
    problems += [f"not Ready: {', '.join(sorted(unready))}"] if unready else []
    problems += [] if reported["extended"] == len(WORKERS) else [f"the guard reports: {reported['text']}"]
    return "; ".join(problems) or Passed(f"{len(before)} pods on the workers kept running for {OUTAGE_SECONDS} s")


def lose_a_worker(site: Site) -> str:
    ready_replicas = partial(nodes_of_ready_pods, site, "-l", "app=web")
    with workload(site):
        victim, began = ready_replicas()[0], time.monotonic()

        def is_replaced() -> bool:
            return len([node for node in ready_replicas() if node != victim]) == REPLICAS

        faults.kill(site.settings, [victim])
        try:
            wait_for("the replacement pods", is_replaced, FAILOVER_SECONDS, 1.0)
            seconds = time.monotonic() - began
        finally:
            faults.start(site.settings, [victim])
            wait_for(victim, lambda: not unready_nodes(site), READY_SECONDS, 2.0)
    note = f"ready on another worker after {seconds:.0f} s"
    return Passed(note) if seconds <= FAILOVER.most else Failed(f"it took more than {FAILOVER.most} s", note)


def lose_the_route_and_the_workers(site: Site) -> str:
    route = ("unreachable", site.settings.vip)
    site.on("cp1", "ip", "route", "add", *route)
    try:
        with stopped(site, "kubelet", WORKERS):
            seconds = seconds_until_workers_are_lost(site, NOT_READY_SECONDS)
    finally:
        site.on("cp1", "ip", "route", "del", *route)
        wait_until_ready(site)
    return Passed(f"NotReady after {seconds:.0f} s")


def outlast_the_limit(site: Site) -> str:
    if problem := run_site(site, "-e", f"kube_control_plane_eviction_guard_seconds={LIMIT_SECONDS}"):
        return problem
    with stopped(site, "haproxy", BALANCERS):
        early = watch_nodes(site, LIMIT_SECONDS)
        for name in PLANES:
            site.on(name, "systemctl", "restart", GUARD)
        # A limit that started again with the restart would take more than 130 s.
        seconds = LIMIT_SECONDS + seconds_until_workers_are_lost(site, 30 + NOT_READY_SECONDS)
    wait_until_ready(site)
    return f"not Ready within the limit: {', '.join(sorted(early))}" if early else Passed(f"after {seconds:.0f} s")


def switch_off_and_on(site: Site) -> str:
    def guarded() -> list[str]:
        show = ("systemctl", "show", "--value", "--property=LoadState,ActiveState", GUARD)
        return [name for name in PLANES if set(site.on(name, *show).split()) != {"not-found", "inactive"}]

    problem = run_site(site, "-e", "kube_control_plane_eviction_guard=false")
    left = guarded()
    account = site.kubectl("-n", "kube-system", "get", "serviceaccount", GUARD, "--ignore-not-found").strip()
    problems = [problem, f"still installed on {', '.join(left)}" if left else "", run_site(site)]
    problems += ["its service account was left"] if account else []
    problems += [] if guarded() == list(PLANES) else ["not installed again"]
    return "; ".join(filter(None, problems))


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("no pod is evicted while both load balancers are down", partial(lose_the_endpoint, site)),
        ("the pods of a dead worker are replaced", partial(lose_a_worker, site)),
    ]


def guard_steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("dead workers are NotReady while cp1 cannot reach the VIP", partial(lose_the_route_and_the_workers, site)),
        ("the eviction guard's time limit survives its restart", partial(outlast_the_limit, site)),
        ("`site` removes the eviction guard, and installs it again", partial(switch_off_and_on, site)),
    ]
