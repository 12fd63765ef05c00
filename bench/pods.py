# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares flannel with kube-proxy against Cilium without it: latency and throughput, pod to pod and via Services."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import CILIUM, FLANNEL
from bench import cilium, pod_objects
from bench.cluster import BenchCluster, wait_quiet
from bench.pod_objects import CLIENT, PROGRAM, SERVER, Object
from bench.stats import median
from bench.store import Results
from lab.errors import LabError
from lab.podman import inside
from lab.releases import release
from lab.settings import Settings, topology
from lab.shell import run, say, wait_for
from tests.lanes import KUBE_VERSION

NETWORKS = (FLANNEL, CILIUM)
# All nodes share a few CPUs, so the lab is kept as small as possible.
TOPOLOGY = "lb=1,cp=1,w=1"
ADMIN, CLIENT_NODE, SERVER_NODE = "cp1", "cp1", "w1"
MORE = 1000
ROUNDS = 5
EMPTY, SERVICES, POLICIES = "empty", "services", "policies"
# Traffic within one pod bypasses the pod network, so it shows how fast the machine currently is.
SAME, POD, SERVICE = "same", "pod", "service"
KUBECTL = ("kubectl", "--kubeconfig", "/etc/kubernetes/admin.conf")
KUBECTL_SECONDS, READY_SECONDS = 300.0, 600.0
# kube-proxy reports its proxy mode on each node.
PROXY_MODE = "curl -sSf --max-time 5 http://127.0.0.1:10249/proxyMode"


class PodTraffic:
    """A client and a server, in pods on two nodes."""

    def __init__(self, cluster: BenchCluster, network: str) -> None:
        self.settings = cluster.settings
        self.network = network
        self.addresses: dict[str, list[str]] = {}

    def kubectl(self, *words: str, given: object = None) -> str:
        """Run kubectl. `given` is passed to it as one line of JSON."""
        argv = ["podman", "exec", "-i", self.settings.container(ADMIN), *KUBECTL, *words]
        return run(argv, stdin=f"{json.dumps(given)}\n".encode(), timeout=KUBECTL_SECONDS).stdout.strip()

    def create(self, objects: Sequence[Object]) -> None:
        self.kubectl("create", "-f", "-", given={"apiVersion": "v1", "kind": "List", "items": list(objects)})

    def traffic(self, pod: str, command: str, addresses: Sequence[str]) -> Any:
        """Run the client in a pod."""
        return json.loads(self.kubectl("exec", "-i", pod, "--", *PROGRAM, command, given=list(addresses)))

    def start(self) -> None:
        image = release(KUBE_VERSION).test_image
        self.create(pod_objects.pods(image, {CLIENT: CLIENT_NODE, SERVER: SERVER_NODE}))
        self.create(pod_objects.services(1))
        self.kubectl("wait", "--for=condition=Ready", "pod", CLIENT, SERVER, f"--timeout={KUBECTL_SECONDS - 10:.0f}s")
        self.addresses[SAME] = ["127.0.0.1"]
        self.addresses[POD] = [self.kubectl("get", "pod", SERVER, "-o", "jsonpath={.status.podIP}")]
        self.find_services()

    def find_services(self) -> None:
        """Wait until every Service routes to the server."""
        listed = self.kubectl("get", "services", "-l", pod_objects.LABEL, "-o", "jsonpath={.items[*].spec.clusterIP}")
        self.addresses[SERVICE] = listed.split()
        self.wait_reached("the Services", SERVICE)

    def wait_reached(self, what: str, way: str, *, reached: bool = True) -> None:
        """Wait until the client reaches all of these addresses, or none."""
        wanted = len(self.addresses[way]) if reached else 0
        wait_for(what, lambda: self.traffic(CLIENT, "reach", self.addresses[way]) == wanted, READY_SECONDS, 1.0)

    def add_services(self) -> None:
        self.create(pod_objects.services(MORE, begin=1))
        self.find_services()

    def add_policies(self) -> None:
        """Add the NetworkPolicies. Only the last allows the client, so all are in effect once it gets through again."""
        self.create(pod_objects.policies(MORE - 1))
        if self.network == CILIUM:
            self.wait_reached("the NetworkPolicies", POD, reached=False)
        self.create([pod_objects.client_policy()])
        self.wait_reached("the client's NetworkPolicy", POD)

    def measure(self) -> dict[str, dict[str, float | None]]:
        """The medians of several rounds, by network path and figure. The paths are interleaved."""
        found: dict[str, list[Mapping[str, float]]] = {way: [] for way in self.addresses}
        for _round in range(ROUNDS):
            for way, addresses in self.addresses.items():
                found[way].append(self.traffic(SERVER if way == SAME else CLIENT, "measure", addresses))
        return {way: medians(rounds) for way, rounds in found.items()}


def medians(rounds: Sequence[Mapping[str, float]]) -> dict[str, float | None]:
    """The median of each figure."""
    return {name: median([one[name] for one in rounds]) for name in rounds[0]}


def build(cluster: BenchCluster, variables: Mapping[str, Any]) -> None:
    """Create a new cluster with the given pod network."""
    cluster.recreate()
    run_of_site, _report = cluster.site("-e", json.dumps({"kube_version": KUBE_VERSION, **variables}))
    if run_of_site.status:
        raise LabError("site.yml failed, so there is nothing to measure:\n" + "\n".join(run_of_site.tail))


def measured(cluster: BenchCluster, network: str, variables: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Measure a new cluster: empty, then with Services, then with NetworkPolicies too. Stops at the first failure."""
    traffic = PodTraffic(cluster, network)
    loads: dict[str, Callable[[], None]] = {
        EMPTY: traffic.start, SERVICES: traffic.add_services, POLICIES: traffic.add_policies,
    }  # fmt: skip
    try:
        build(cluster, variables)
        for load, prepare in loads.items():
            prepare()
            idle = wait_quiet()
            proxy = inside(cluster.settings, CLIENT_NODE, PROXY_MODE, check=False)
            yield {
                "load": load, "figures": traffic.measure(), "idle_before": idle, "proxy": proxy, "failed": False,
            }  # fmt: skip
    except (LabError, ValueError) as exc:
        yield {"failed": True, "error": str(exc)}


def compare(settings: Settings, count: int) -> None:
    """Measure pairs of clusters, one cluster at a time, alternating which pod network goes first."""
    results = Results("pods", f"python3 -m bench pods --pod-pairs {count}")
    variables: dict[str, dict[str, Any]] = {FLANNEL: {"kube_cni": FLANNEL}, CILIUM: cilium.variables(settings)}
    for pair in range(count):
        cluster = BenchCluster(settings, topology(TOPOLOGY), f"pods{pair + 1}")
        for network in NETWORKS if pair % 2 == 0 else NETWORKS[::-1]:
            for found in measured(cluster, network, variables[network]):
                say(f"{network}: {found}")
                results.add({"kind": network, "pair": pair, **found})
