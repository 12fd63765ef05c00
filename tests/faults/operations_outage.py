# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An outage of the API endpoint must evict nothing, and a dead worker's pods must still be replaced in time."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from bench.failover import FAILOVER, FAILOVER_SECONDS, READY_SECONDS
from lab import faults
from lab.podman import inside
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import ADMIN_CONF, Site
from tests.faults.cases import containers
from tests.faults.steps import Failed, Passed, StepAction

BALANCERS, WORKERS = ("lb1", "lb2"), ("w1", "w2")
NAMESPACE, REPLICAS = "outage", 2
OUTAGE_SECONDS = 180
# Long enough for the kubelets to reconnect, and to kill the pods that were deleted in their absence.
RECOVERY_SECONDS = 60
Object = dict[str, Any]


def objects(image: str) -> list[Object]:
    """A Deployment that prefers one replica per worker, and a pod without a controller on each worker."""
    spec, labels = agnhost.pod_spec(agnhost.container("web", image)), {"app": "web"}
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway"}
    spread_spec = {**spec, "topologySpreadConstraints": [{**spread, "labelSelector": {"matchLabels": labels}}]}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {
            "replicas": REPLICAS,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spread_spec},
        },
    }
    unmanaged = [
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": node}, "spec": {**spec, "nodeName": node}}
        for node in WORKERS
    ]
    return [deployment, *unmanaged]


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
    manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects(release(site.version).test_image)})
    site.kubectl("create", "namespace", NAMESPACE)
    try:
        wait_for("the service account", lambda: bool(read(site, "serviceaccounts")), READY_SECONDS, 1.0)
        create = f"kubectl --kubeconfig {ADMIN_CONF} -n {NAMESPACE} create -f - <<'JSON'\n{manifest}\nJSON"
        inside(site.settings, site.admin, create)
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


def lose_the_endpoint(site: Site) -> str:
    with workload(site):
        before = containers(site)
        try:
            for name in BALANCERS:
                site.on(name, "systemctl", "stop", "haproxy")
            unready = watch_nodes(site, OUTAGE_SECONDS)
        finally:
            for name in BALANCERS:
                site.on(name, "systemctl", "start", "haproxy")
        unready |= watch_nodes(site, RECOVERY_SECONDS)
        after = containers(site)
    disturbed = sorted(pod for pod in before if after.get(pod) != before[pod])
    problems = [f"evicted or restarted: {', '.join(disturbed)}"] if disturbed else []
    problems += [f"not Ready: {', '.join(sorted(unready))}"] if unready else []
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


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        ("no pod is evicted while both load balancers are down", partial(lose_the_endpoint, site)),
        ("the pods of a dead worker are replaced", partial(lose_a_worker, site)),
    ]
