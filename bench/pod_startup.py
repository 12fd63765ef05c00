# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures pod startup time on a running lab, and splits it into stages.

As in the Kubernetes SLO, the time runs from a stateless pod's creation until a watch reports its containers as started,
without image pulls. The API's timestamps have whole seconds, so the stages come from the watch and from containerd,
whose clock all containers share with this process.
"""

from __future__ import annotations

import json
import secrets
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from typing import Any

from kubernetes.watch.watch import iter_resp_lines

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.performance import POD_TARGET_SECONDS, percentile
from bench.cluster import idle_share
from bench.goals import Goal
from bench.stats import median
from bench.store import Results
from bench.tables import Run, failures, figure_row, source_line, table
from lab.errors import LabError
from lab.podman import containers, inside
from lab.releases import release
from lab.settings import Settings
from lab.shell import say, wait_for
from tests.e2e.observer import ADMIN_CONF, Observer, connect

# verify starts its probe pods in the second way.
ALONE, TOGETHER = "one at a time", "one on every node at once"
STAGES = ("scheduling", "sandbox", "container", "status")
WAIT_SECONDS = 120
# The CRI plugin's checkpoint of a container, with times in nanoseconds.
CHECKPOINT = "/var/lib/containerd/io.containerd.grpc.v1.cri/containers/{}/status"
Object = dict[str, Any]


@dataclass
class Timeline:
    """What the watch has reported about a pod, in seconds since the epoch."""

    node: str
    created: float = 0.0
    scheduled: float = 0.0
    running: float = 0.0
    container: str = ""

    def see(self, pod: Object, now: float) -> None:
        if pod["spec"].get("nodeName") and not self.scheduled:
            self.scheduled = now
        for status in pod.get("status", {}).get("containerStatuses", ()):
            if status["state"].get("waiting", {}).get("reason") == "ErrImageNeverPull":
                raise LabError(f"{self.node} does not have the image {status['image']}.", "Run site")
            if "running" in status["state"] and not self.running:
                self.running, self.container = now, status["containerID"].rpartition("/")[2]

    def stages(self, checkpoint: Mapping[str, int]) -> dict[str, float]:
        moments = (self.created, self.scheduled, checkpoint["CreatedAt"] / 1e9, checkpoint["StartedAt"] / 1e9)
        ends = (*moments[1:], self.running)
        stages = {name: round(end - begin, 3) for name, begin, end in zip(STAGES, moments, ends, strict=True)}
        return {**stages, "seconds": round(self.running - self.created, 3)}


def pod_object(name: str, node: str, image: str) -> Object:
    """The container of verify's probe pods. It has a selector instead of nodeName, to include the scheduler."""
    spec = {
        **agnhost.pod_spec({**agnhost.container("server", image), "imagePullPolicy": "Never"}),
        "nodeSelector": {"kubernetes.io/hostname": node},
        "tolerations": [{"operator": "Exists"}],
        "terminationGracePeriodSeconds": 1,
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


def follow(lines: Iterable[str], timelines: Mapping[str, Timeline]) -> None:
    """Read a watch until all of these pods run."""
    for event in map(json.loads, filter(None, lines)):
        if event["type"] == "ERROR":
            raise LabError(f"The watch failed: {event['object'].get('message')}")
        if timeline := timelines.get(event["object"]["metadata"]["name"]):
            timeline.see(event["object"], time.time())
        if all(one.running for one in timelines.values()):
            return
    late = [one.node for one in timelines.values() if not one.running]
    raise LabError(f"The pod on {', '.join(late)} did not start within {WAIT_SECONDS} s.")


@dataclass(frozen=True)
class PodStarter:
    """on_node: runs a shell script on a node, and returns its output."""

    api: Observer
    namespace: str
    image: str
    on_node: Callable[[str, str], str]

    def checkpoint(self, timeline: Timeline) -> dict[str, int]:
        return dict(json.loads(self.on_node(timeline.node, f"cat {CHECKPOINT.format(timeline.container)}")))

    def start(self, nodes: Sequence[str]) -> list[dict[str, Any]]:
        """Start a pod on each of these nodes at once. The pods are gone when this returns."""
        core = self.api.core
        timelines = {f"{node}-{secrets.token_hex(3)}": Timeline(node) for node in nodes}

        def create() -> None:
            for name, timeline in timelines.items():
                timeline.created = time.time()
                core.create_namespaced_pod(self.namespace, pod_object(name, timeline.node, self.image))

        watch = core.list_namespaced_pod(
            self.namespace,
            watch=True,
            timeout_seconds=WAIT_SECONDS,
            _preload_content=False,
            _request_timeout=WAIT_SECONDS + 10,
        )
        with closing(watch), ThreadPoolExecutor(max_workers=1) as pool:
            creation = pool.submit(create)
            try:
                follow(iter_resp_lines(watch), timelines)
            finally:
                creation.result()
        found = [{"node": one.node, **one.stages(self.checkpoint(one))} for one in timelines.values()]
        for name in timelines:
            core.delete_namespaced_pod(name, self.namespace)
        wait_for("the pods' removal", lambda: not core.list_namespaced_pod(self.namespace).items, WAIT_SECONDS, 0.5)
        return found


def measure(starter: PodStarter, nodes: Sequence[str], times: int, results: Results) -> None:
    # This round is not counted, because a node unpacks the image when it first uses it.
    starter.start(nodes)
    for number in range(times):
        say(f"pod-startup, {number + 1} of {times} ...")
        for kind, group in (*((ALONE, [node]) for node in nodes), (TOGETHER, nodes)):
            about = {"kind": kind, "number": number, "idle_before": idle_share(1.0)}
            try:
                for pod in starter.start(group):
                    results.add({**about, **pod, "failed": False})
            except LabError as error:
                results.add({**about, "failed": True, "error": str(error)})
                raise


def campaign(settings: Settings, times: int) -> None:
    planes = [name for name, one in containers(settings).items() if one.node.role == "cp" and one.running]
    if not planes:
        raise LabError(f"The lab {settings.name!r} has no running control plane.", "Run `make lab`, or set LAB_NAME")
    kubeconfig = inside(settings, planes[0], f"cat {ADMIN_CONF}")
    results = Results("pod-startup", f"python3 -m bench pod-startup --times {times}")
    namespace = f"pod-startup-{secrets.token_hex(3)}"
    with connect(kubeconfig, f"https://{settings.node(planes[0]).address}:6443") as api:
        nodes = api.nodes()
        version = nodes[planes[0]].status.node_info.kubelet_version.lstrip("v")
        results.data["kubernetes"][0] = version
        api.core.create_namespace({"metadata": {"name": namespace}})
        try:
            accounts = partial(api.core.list_namespaced_service_account, namespace)
            wait_for("the namespace's ServiceAccount", lambda: bool(accounts().items), WAIT_SECONDS, 0.5)
            starter = PodStarter(api, namespace, release(version).test_image, partial(inside, settings))
            measure(starter, sorted(nodes), times, results)
        finally:
            api.core.delete_namespace(namespace)


def startup_section(data: Run) -> list[str]:
    figures, rows = [], []
    for kind in (ALONE, TOGETHER):
        runs = [run for run in data["runs"] if run["kind"] == kind and not run["failed"]]
        slowest = percentile([run["seconds"] for run in runs], 99) if runs else None
        figures.append(figure_row(Goal(f"{kind}, 99th percentile", POD_TARGET_SECONDS, "s"), slowest))
        medians = [median([run[name] for run in runs]) for name in ("seconds", *STAGES, "idle_before")]
        rows += [[kind, len(runs), *medians]] if runs else []
    return [
        "## Pod startup time",
        "",
        *source_line(data),
        "The second table has medians. With fewer than 100 pods, the 99th percentile is the slowest pod.",
        "",
        *table(["figure", "measured", "goal", "met"], figures),
        *table(["started", "pods", "total s", *(f"{stage} s" for stage in STAGES), "idle share before"], rows),
        *failures(data),
    ]
