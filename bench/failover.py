# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cuts a worker's power, and measures how long it takes until an ordinary Deployment's pod is ready elsewhere."""

from __future__ import annotations

import time
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, node_path, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from bench.cluster import BenchCluster
from bench.goals import Goal
from bench.stats import median
from bench.store import Results
from bench.tables import Run, failures, figure_row, source_line, table
from lab import faults
from lab.errors import LabError
from lab.releases import release
from lab.settings import Settings
from lab.shell import say, wait_for
from tests.lanes import KUBE_VERSION

NAMESPACE, NAME = "failover", "web"
NAMESPACE_PATH = f"/api/v1/namespaces/{NAMESPACE}"
UNREACHABLE = "node.kubernetes.io/unreachable"
FAILOVER = Goal("a worker loses power, until its pod is ready elsewhere, most", 120, "s")
READY_SECONDS = 180.0
# Long enough for a cluster with Kubernetes' default toleration.
FAILOVER_SECONDS = 420.0
Object = dict[str, Any]


def deployment(image: str) -> Object:
    """One replica without tolerations, so the cluster's default applies."""
    labels = {"app": NAME}
    template = {"metadata": {"labels": labels}, "spec": agnhost.pod_spec(agnhost.container(NAME, image))}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": NAME, "namespace": NAMESPACE},
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
    }


def ready_pods(api: KubeApi, without: str = "") -> list[Object]:
    pods = api.list(f"{NAMESPACE_PATH}/pods")
    ready = [
        pod
        for pod in pods
        if any((one["type"], one["status"]) == ("Ready", "True") for one in pod["status"].get("conditions", ()))
    ]
    return [pod for pod in ready if pod["spec"]["nodeName"] != without]


def measure(settings: Settings, api: KubeApi, image: str) -> dict[str, Any]:
    """One power loss. The worker is started again, and is Ready when this returns."""
    wait_for("the removal of the previous Deployment", lambda: not api.find(NAMESPACE_PATH), READY_SECONDS, 1.0)
    api.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
    try:
        api.apply(deployment(image))
        wait_for("the pod", lambda: bool(ready_pods(api)), READY_SECONDS, 0.5)
        spec = ready_pods(api)[0]["spec"]
        (toleration,) = [one["tolerationSeconds"] for one in spec["tolerations"] if one.get("key") == UNREACHABLE]
        return {"node": spec["nodeName"], "toleration": toleration, **_cut_power(settings, api, spec["nodeName"])}
    finally:
        api.delete(NAMESPACE_PATH)


def _cut_power(settings: Settings, api: KubeApi, node: str) -> dict[str, float]:
    began = time.monotonic()
    faults.kill(settings, [node])
    try:
        wait_for(f"the loss of {node}", lambda: not is_ready(api.get(node_path(node))), READY_SECONDS, 0.5)
        noticed = time.monotonic() - began
        wait_for("the replacement pod", lambda: bool(ready_pods(api, without=node)), FAILOVER_SECONDS, 0.5)
        return {"noticed": round(noticed, 1), "seconds": round(time.monotonic() - began, 1)}
    finally:
        faults.start(settings, [node])
        wait_for(node, lambda: is_ready(api.get(node_path(node))), READY_SECONDS, 1.0)


def campaign(cluster: BenchCluster, times: int) -> None:
    results = Results("failover", f"python3 -m bench failover --times {times}")
    api = open_api({"kubeconfig": str(cluster.kubeconfig), "endpoints": [], "timeout": 30}, dry_run=False)
    for number in range(times):
        say(f"failover, {number + 1} of {times} ...")
        try:
            result = {**measure(cluster.settings, api, release(KUBE_VERSION).test_image), "failed": False}
        except (LabError, KubeadmError) as exc:
            result = {"failed": True, "error": str(exc)}
        results.add({"kind": "failover", "number": number, **result})


def failover_section(data: Run) -> list[str]:
    runs = [run for run in data["runs"] if not run["failed"]]
    rows = [[run["number"] + 1, run["node"], run["toleration"], run["noticed"], run["seconds"]] for run in runs]
    seconds = [run["seconds"] for run in runs]
    typical = Goal("a worker loses power, until its pod is ready elsewhere, median", FAILOVER.most, "s")
    figures = [figure_row(typical, median(seconds)), figure_row(FAILOVER, max(seconds, default=None))]
    return [
        "## A worker loses power",
        "",
        *source_line(data),
        *table(["number", "worker", "toleration s", "NotReady after s", "pod ready after s"], rows),
        *table(["figure", "measured", "goal", "met"], figures),
        *failures(data),
    ]
