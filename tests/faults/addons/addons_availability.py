# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an application behind the ingress notices of a drain, a dead node, a rolling restart and an upgrade."""

from __future__ import annotations

import json
import os
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import agnhost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import read_node
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.service_addresses import (
    read_announcers,
    read_services,
)
from lab import nodes
from lab.background import repeating
from lab.releases import release
from lab.shell import wait_for
from tests.e2e.support import Run, Site
from tests.faults.addons.addons_apps import ingress
from tests.faults.monitoring.drills import ALLOWED, FEW_REQUESTS, play_drill
from tests.faults.support.objects import Object, api_object, pod_controller
from tests.faults.support.prober import admin_conf
from tests.faults.support.steps import Passed, StepAction, problem_of
from tests.faults.support.web_traffic import WebTraffic
from tests.lanes import KUBE_VERSION

NAMESPACE, NAME, HOST, PATH = "availability", "shop", "shop.example.org", "/hostname"
INGRESS = "traefik/traefik"
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
BACKUPS = "/apis/velero.io/v1/namespaces/velero/backups"
READY_SECONDS = 300.0
# How long the backup keeps running once the upgrade has reached its first node.
HOLD_SECONDS = 30.0
WORKERS, WORKER_CPUS = ("w1", "w2"), 0.4


def application(image: str) -> list[Object]:
    """Two replicas with a disruption budget. agnhost exits at once on SIGTERM, so it needs the documented hook."""
    labels = {"app": NAME}
    selector = {"matchLabels": labels}
    probe = {"httpGet": {"path": PATH, "port": agnhost.PORT}, "periodSeconds": 2, "timeoutSeconds": 5}
    apart = {"weight": 100, "podAffinityTerm": {"topologyKey": "kubernetes.io/hostname", "labelSelector": selector}}
    lifecycle = {"preStop": {"sleep": {"seconds": 5}}}
    pod = {
        **agnhost.pod_spec({**agnhost.container(NAME, image), "readinessProbe": probe, "lifecycle": lifecycle}),
        "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [apart]}},
    }
    service = {"selector": labels, "ports": [{"port": 80, "targetPort": agnhost.PORT}]}
    return [
        api_object("v1", "Namespace", NAMESPACE),
        pod_controller("Deployment", NAME, pod, NAMESPACE, replicas=2),
        api_object("policy/v1", "PodDisruptionBudget", NAME, NAMESPACE, spec={"minAvailable": 1, "selector": selector}),
        api_object("v1", "Service", NAME, NAMESPACE, spec=service),
        ingress(NAME, NAMESPACE, HOST, NAME, 80, "Exact"),
    ]


def connect(site: Site) -> KubeApi:
    return open_api({"kubeconfig": str(admin_conf(site)), "endpoints": [], "timeout": 30}, dry_run=False)


@contextmanager
def serving(site: Site, api: KubeApi) -> Iterator[WebTraffic]:
    """Deploy the application, and send it requests for as long as the block runs."""
    wait_for("the previous application to go", lambda: not api.find(f"/api/v1/namespaces/{NAMESPACE}"), READY_SECONDS)
    try:
        for obj in application(release(site.version).test_image):
            api.apply(obj)
        with site.api() as observer:
            observer.wait_for_deployment(NAMESPACE, NAME, READY_SECONDS)
        (address,) = [service.addresses[0] for service in read_services(api) if service.title == INGRESS]
        traffic = WebTraffic(address, HOST, PATH)
        wait_for("the Ingress", lambda: not any(traffic.once().error for _try in range(10)), READY_SECONDS)
        with traffic:
            yield traffic
    finally:
        api.delete(f"/api/v1/namespaces/{NAMESPACE}")


def polling(sample: Callable[[], None], pause: float) -> AbstractContextManager[None]:
    """Call `sample` in the background. API servers restart during these runs, so a sample may fail."""

    def attempt() -> None:
        with suppress(KubeadmError):
            sample()

    return repeating(attempt, pause)


def play(site: Site, playbook: str, *arguments: str) -> Run:
    # The only API server goes down meanwhile, which the application must not notice either.
    return site.play(playbook, "-e", "allow_downtime=true", *arguments)


def left_out(api: KubeApi) -> list[str]:
    return [node.name for node in map(read_node, api.list("/api/v1/nodes")) if node.cordoned or node.excluded]


def problem_after(api: KubeApi, run: Run, traffic: WebTraffic) -> str:
    still_out = left_out(api)
    return problem_of(run) or traffic.problem() or (f"still out of service: {still_out}" if still_out else "")


def address_moves_first(site: Site) -> str:
    api, seen = connect(site), dict[str, float]()
    with serving(site, api) as traffic:
        (holder,) = read_announcers(api)[INGRESS]

        def running() -> bool:
            pods = api.list(PODS, {"fieldSelector": f"spec.nodeName={holder}"})
            return any("deletionTimestamp" not in pod["metadata"] for pod in pods)

        def sample() -> None:
            # In this order, a move counts as earlier only if the pod was still running after it.
            moved, has_pod = read_announcers(api).get(INGRESS, set()) - {holder}, running()
            if moved and has_pod and "evicted" not in seen:
                seen.setdefault("moved", time.monotonic())
            if not has_pod:
                seen.setdefault("evicted", time.monotonic())

        if not running():
            return f"no replica runs on {holder}, which announces the address"
        with polling(sample, 0.3):
            run = play(site, "rolling_restart", "-e", f"nodes={holder}")
    if problem := problem_after(api, run, traffic):
        return problem
    if set(seen) != {"moved", "evicted"}:
        return f"the address did not leave {holder} before its pod was evicted: saw {sorted(seen)}"
    return Passed(f"moved {seen['evicted'] - seen['moved']:.1f} s before the eviction; {traffic.summary()}")


def ingress_drill(site: Site) -> str:
    # All of the worker's pods restart at once. Without a limit, they take both cores from the API server for 30 s.
    nodes.limit_cpus(replace(site.settings, cpus=WORKER_CPUS), WORKERS)
    try:
        run, report = play_drill(site, "ingress", "-e", "drill=ingress", *ALLOWED, *FEW_REQUESTS)
    finally:
        nodes.limit_cpus(replace(site.settings, cpus=site.settings.cpus or os.cpu_count() or 1), WORKERS)
    if run.status:
        return "; ".join(report.get("reasons") or []) or run.problem()
    failure, end = (report["measurement"]["ingress"][phase] for phase in ("failure", "end"))
    if not failure["failed"]:
        return "no request failed, so the node did not stop answering"
    return Passed(
        f"gap {failure['gap']:.1f} s; of {failure['sent']} requests, {failure['failed']} failed "
        f"({failure['failed_after_gap']} after the gap) and {failure['slow']} were slow; during recovery "
        f"{end['failed']} of {end['sent']} failed; load {os.getloadavg()[1]:.0f}"
    )


def rolling_restart(site: Site) -> str:
    api = connect(site)
    with serving(site, api) as traffic:
        run = play(site, "rolling_restart", "-e", "restart_kubelet=true")
    return problem_after(api, run, traffic) or Passed(traffic.summary())


class HeldBackup:
    """A Velero backup that runs until it is released: its hook waits in a pod, and ends when that pod is deleted."""

    def __init__(self, api: KubeApi, image: str, records: Path) -> None:
        self._api, self._records, self._name = api, records, f"held-{int(time.time())}"
        self._reached = 0.0
        self.released = False
        self.drained_early: list[str] = []
        # It has a controller, because the upgrade would refuse to drain a node with a bare pod.
        pod = {**agnhost.pod_spec(agnhost.container("held", image)), "terminationGracePeriodSeconds": 1}
        api.apply(pod_controller("Deployment", "held", pod, NAMESPACE))
        self._path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/held"
        wait_for("the hook's pod", lambda: bool(api.get(self._path)["status"].get("readyReplicas")), READY_SECONDS)
        hook = {"exec": {"command": ["/agnhost", "pause"], "timeout": "30m", "onError": "Continue"}}
        spec = {
            "includedNamespaces": [NAMESPACE],
            "includedResources": ["pods"],
            "labelSelector": {"matchLabels": {"app": "held"}},
            "defaultVolumesToFsBackup": False,
            "hooks": {"resources": [{"name": "hold", "pre": [hook]}]},
            "ttl": "1h",
        }
        api.apply(api_object("velero.io/v1", "Backup", self._name, "velero", spec=spec))
        wait_for("the backup to start", self.is_running, READY_SECONDS)

    def is_running(self) -> bool:
        return bool((self._api.get(f"{BACKUPS}/{self._name}").get("status") or {}).get("phase") == "InProgress")

    def sample(self) -> None:
        """The upgrade records its snapshot right before it waits for the first node."""
        if self.released:
            return
        self.drained_early += left_out(self._api)
        if not self._reached and any('"snapshot"' in path.read_text() for path in self._records.glob("*.events")):
            self._reached = time.monotonic()
        if self._reached and time.monotonic() > self._reached + HOLD_SECONDS:
            self._api.delete(self._path)
            self.released = True


def upgrade(site: Site) -> str:
    if site.version == KUBE_VERSION:
        return f"the cluster runs {KUBE_VERSION} already"
    api, records = connect(site), Path(tempfile.mkdtemp(dir=site.work))
    with serving(site, api) as traffic:
        backup = HeldBackup(api, release(site.version).test_image, records)
        site.version = KUBE_VERSION
        with polling(backup.sample, 2.0):
            run = play(site, "upgrade", "-e", json.dumps({"upgrade_record_directory": str(records)}))
    if problem := problem_after(api, run, traffic):
        return problem
    if backup.drained_early or not backup.released or "Waiting to drain" not in run.text:
        return f"the upgrade did not wait for the backup; drained during it: {sorted(set(backup.drained_early))}"
    return Passed(traffic.summary())


def steps(site: Site) -> list[tuple[str, StepAction]]:
    return [
        (name, partial(action, site))
        for name, action in (
            ("draining the announcing node moves the address first", address_moves_first),
            ("the `ingress` drill: a gap of at most 10 s", ingress_drill),
            ("`rolling_restart`: an application loses no request at 10 Hz", rolling_restart),
            ("`upgrade` waits for a running backup, and an application loses no request at 10 Hz", upgrade),
        )
    ]
