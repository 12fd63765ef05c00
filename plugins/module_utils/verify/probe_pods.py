# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the pod network with probe pods: from pod to pod, through a Service, and by its DNS name.

The nodes are chosen here, not by the scheduler, so that full and tainted nodes can be tested as well. The requests go
through the API server's proxy, so only the API has to be reachable.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from typing import Any, Protocol, TypeVar
from urllib.parse import urlencode

from ..common import polling
from ..common.log_lines import shortened
from ..common.next_steps import OR, NextStep, Rerun, Shell
from ..common.report_rows import Row, names
from ..errors import ApiError, KubeadmError, UnreachableError
from ..kube.agnhost import network_policy
from ..kube.node import Node
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS, SITE
from .dns import UPSTREAM_STEP
from .etcd_start import DOCS
from .known_errors import LogSource, repair_for
from .probe_errors import error_row, is_optional_image, missing_image_row, missing_image_step
from .probe_manifests import PORT, PROBE_SELECTOR, SERVICE, Object, namespace_object, pod_object, service_object
from .repairs import RESTART_DNS, restart_agent

POD_UNREACHABLE = "the API server cannot reach the pod"
MAX_PARALLEL_TESTS = 6
BAD_REQUEST = 400
CONFLICT = 409
# How long to wait until some pods are gone before the next ones are deleted.
DELETE_SECONDS, POLL_SECONDS = 10.0, 0.2
NAMESPACES = "/api/v1/namespaces"
CREATING = "ContainerCreating"
# The pod is deleted with its events. The kubelet's log has the reason as well.
NO_NETWORK = NextStep(
    "The pod network may not have given it an address: see ",
    Shell("journalctl -u kubelet"),
    " on this node",
    OR,
    ". If the machines are only slow, wait longer: ",
    Rerun(verify_timeout="1200"),
)
NO_DNS = NextStep("Restart CoreDNS: ", RESTART_DNS, OR, ", or check the Service kube-dns and policies for port 53")
LARGE_PACKETS, UPSTREAM = "large packets", "upstream dns"
# This is larger than a jumbo frame, and travels in both directions.
PAYLOAD = "x" * 10000
SMALL_MTU = (
    "Small packets arrive, so the path drops packets of the pod network's MTU. Compare the MTUs of the nodes and of "
    f"the network between them. See {DOCS}#large-packets-are-lost"
)
Item = TypeVar("Item")


class ProbeApi(Protocol):
    """The part of the Kubernetes client that is needed here."""

    def get(self, path: str) -> Object: ...

    def create(self, path: str, body: Object) -> Object: ...

    def delete(self, path: str) -> object: ...


@dataclass(frozen=True)
class ProbeSpec:
    """Settings for the probe pods."""

    namespace: str
    image: str
    dns_domain: str = "cluster.local"
    at_once: int = 6  # how many pods may start or terminate at the same time
    large_packets: bool = False
    external_name: str = ""  # a name outside the cluster that must resolve


@dataclass(frozen=True)
class ProbePod:
    """A probe pod as the API reports it."""

    name: str
    node: str
    address: str = ""  # empty until it is ready
    waiting: str = ""  # why it is not ready
    second: str = ""  # its second address in a dual-stack cluster

    @staticmethod
    def parse(raw: Mapping[str, Any]) -> ProbePod:
        status = raw.get("status") or {}
        container: Mapping[str, Any] = next(iter(status.get("containerStatuses") or []), {})
        state = (container.get("state") or {}).get("waiting") or {}
        reason = state.get("message") or state.get("reason") or status.get("message") or status.get("phase")
        address = str(status.get("podIP", "")) if container.get("ready") else ""
        others = [str(one["ip"]) for one in status.get("podIPs") or [] if address and one["ip"] != address]
        return ProbePod(
            raw["metadata"]["name"],
            raw["spec"]["nodeName"],
            address,
            str(reason or "no status yet"),
            next(iter(others), ""),
        )

    @property
    def lacks_image(self) -> bool:
        return "image" in self.waiting.lower() or "pull" in self.waiting.lower()

    def row(self, image: str, events: Sequence[str] = ()) -> Row:
        """Explain why the pod is not ready. events: the messages of its warnings."""
        pulls = self.lacks_image
        step = missing_image_step(image, self.node) if pulls else ""
        found = "the node is not Ready" if self.address else self.waiting
        step = step or repair_for(events, LogSource("kubelet", self.node)) or ""
        step = step or (NO_NETWORK if found == CREATING else f"Check containerd and the kubelet on {self.node}")
        patience = SHORT_PATIENCE_SECONDS if pulls else PATIENCE_SECONDS
        return Row("probe pods", self.node, "fail", found, step, patience, tuple(map(shortened, events[-1:])))


@dataclass(frozen=True)
class ConnectionTest:
    """A request from one probe pod to a host."""

    check: str
    subject: str
    source: str
    host: str
    port: int
    step: str
    request: str = "hostname"


def choose_nodes(
    nodes: Sequence[Node], control_planes: Sequence[str], sample: int, joined: Collection[str] = (), turn: int = 0
) -> list[str]:
    """A sample of the nodes. If there are new nodes, only those, and one other node as their peer.

    turn: shifts the sample, so that runs with different turns cover all nodes.
    """
    new = [node for node in nodes if node.name in joined]
    if not new:
        return _spread(nodes, control_planes, sample, turn)
    other = _spread([node for node in nodes if node.name not in joined], control_planes, 1)
    return [*_spread(new, control_planes, max(1, sample - len(other))), *other][:sample]


def _spread(nodes: Sequence[Node], control_planes: Sequence[str], sample: int, turn: int = 0) -> list[str]:
    """Take nodes from each role and zone in turn, so that a small sample covers them all."""
    pools: dict[tuple[bool, str], list[str]] = {}
    for node in sorted(nodes, key=lambda seen: seen.name):
        pools.setdefault((node.name not in control_planes, node.zone), []).append(node.name)
    # The roles take turns within a zone: a control plane, a worker, then a control plane of the next zone.
    order = sorted(pools, key=lambda key: (sorted({zone for _role, zone in pools}).index(key[1]), key[0]))
    if len(nodes) > sample:
        # Dividing the turn lets every node of every pool come first.
        order, pools = _rotated(order, turn), {key: _rotated(pool, turn // len(order)) for key, pool in pools.items()}
    chosen: list[str] = []
    while len(chosen) < sample and any(pools.values()):
        for key in order:
            if pools[key] and len(chosen) < sample:
                chosen.append(pools[key].pop(0))
    return chosen


def _rotated(items: list[Item], turn: int) -> list[Item]:
    return items[turn % len(items) :] + items[: turn % len(items)]


def _no_route(ends: str) -> str:
    return (
        f"Check the firewalls between {ends} (flannel: UDP 8472 by default), and restart the pod network's agent on "
        "each. On VMware, NSX can drop that port, and vmxnet3's checksum offload can corrupt VXLAN packets. "
        f"See {DOCS}#pods-cannot-reach-each-other"
    )


def connection_tests(
    pods: Sequence[ProbePod], cluster_ips: Sequence[str], domain: str, namespace: str
) -> list[ConnectionTest]:
    """Each pod connects to the next one, so that every node sends and receives, in each IP family."""
    name = f"{SERVICE}.{namespace}.svc.{domain}."
    tested = []
    for pod, peer in zip(pods, [*pods[1:], *pods[:1]]):
        if pod != peer:
            step: str = _no_route(f"{pod.node} and {peer.node}")
            tested += [
                ConnectionTest("pod network", f"{pod.node} -> {peer.node}{family}", pod.name, address, PORT, step)
                for address, family in _by_family([peer.address, peer.second])
            ]
        step = NextStep(
            "Restart kube-proxy: ",
            restart_agent("kube-proxy", pod.node),
            OR,
            ", or check Cilium if it replaces kube-proxy",
        )
        tested += [
            ConnectionTest("service", f"{pod.node}{family}", pod.name, address, 80, step)
            for address, family in _by_family(cluster_ips)
        ]
        tested.append(ConnectionTest("dns", pod.node, pod.name, name, 80, NO_DNS))
    return tested


def further_tests(passed: Sequence[ConnectionTest], spec: ProbeSpec) -> list[ConnectionTest]:
    """The tests that only make sense where a simpler one has passed."""
    tests = [
        replace(test, check=LARGE_PACKETS, step=SMALL_MTU, request=f"echo?msg={PAYLOAD}")
        for test in passed
        if test.check == "pod network" and spec.large_packets
    ]
    lookups = [test for test in passed if test.check == "dns" and spec.external_name]
    # The pod resolves the name before it rejects this invalid request, so it never connects to that host.
    name = f"{spec.external_name.rstrip('.')}."
    tests += [
        ConnectionTest(UPSTREAM, spec.external_name, test.source, name, 80, UPSTREAM_STEP, "%") for test in lookups[:1]
    ]
    return tests


def _by_family(addresses: Sequence[str]) -> list[tuple[str, str]]:
    """Pair each address with its suffix in the report. The primary IP family has none."""
    return [
        (one, f" ({'IPv6' if ':' in one else 'IPv4'})" if number else "") for number, one in enumerate(addresses) if one
    ]


def connection_error(response: Mapping[str, Any]) -> str:
    """The error in the probe pod's response. Empty when the connection worked."""
    if response.get("responses"):
        return ""
    return names(str(error) for error in response.get("errors") or []) or "no response"


@dataclass
class ProbePods:
    """Probe pods that are created once, tested until they pass, and always deleted."""

    connect: Callable[[], ProbeApi]
    spec: ProbeSpec
    nodes: tuple[str, ...] = ()
    _created: set[str] = field(default_factory=set)
    _serving: set[str] = field(default_factory=set)
    _done: set[tuple[str, str]] = field(default_factory=set)

    def rows(self, chosen: Sequence[str], ready: Collection[str], late: bool) -> list[Row]:
        """One round. Keeps the nodes of the first round. `late`: ignore nodes that are not Ready."""
        self.nodes = self.nodes or tuple(chosen)
        if not self.nodes:
            return [
                Row("probe pods", "nodes", "fail", "there is no node", NextStep("Run ", SITE), SHORT_PATIENCE_SECONDS)
            ]
        api = self.connect()
        try:
            self._create(api, late)
            pods = [ProbePod.parse(raw) for raw in api.get(self._path(f"pods?{PROBE_SELECTOR}")).get("items") or []]
            self._serving = {pod.name for pod in pods if pod.address}
            tested = [pod for pod in pods if pod.node in ready or not late]
            stuck = [pod for pod in tested if not pod.address or pod.node not in ready]
            lacking = [pod.node for pod in stuck if pod.lacks_image]
            if lacking and is_optional_image(self.spec.image):
                return [missing_image_row(self.spec.image, names(lacking))]
            events = self._warnings(api) if stuck else {}
            waiting = [pod.row(self.spec.image, events.get(pod.name, ())) for pod in stuck]
            waiting += self._postponed()
            if not tested:
                return [
                    Row(
                        "probe pods", names(self.nodes), "fail", "no node is Ready", "Check the nodes", PATIENCE_SECONDS
                    )
                ]
            return waiting or self._test_network(api, tested)
        except (ApiError, UnreachableError) as exc:
            return [error_row(self.spec.namespace, exc)]

    def close(self, api: ProbeApi) -> None:
        """Delete the namespace and everything in it. If that fails, a later run deletes it."""
        if "namespace" not in self._created:
            return
        with contextlib.suppress(KubeadmError):
            self._delete_pods(api)
        with contextlib.suppress(KubeadmError):
            api.delete(f"{NAMESPACES}/{self.spec.namespace}")

    def _delete_pods(self, api: ProbeApi) -> None:
        """Delete only as many pods at a time as may start at a time. The last ones go with the namespace."""
        left = [name for name, _node in self._pods() if name in self._created]
        while len(left) > self.spec.at_once:
            going, left = left[: self.spec.at_once], left[self.spec.at_once :]
            for name in going:
                api.delete(self._path(f"pods/{name}"))
            for _attempt in polling.attempts(DELETE_SECONDS, POLL_SECONDS):
                present = {raw["metadata"]["name"] for raw in api.get(self._path("pods")).get("items") or []}
                if present.isdisjoint(going):
                    break

    def _path(self, kind: str) -> str:
        return f"{NAMESPACES}/{self.spec.namespace}/{kind}"

    @property
    def has_pods(self) -> bool:
        return any(name in self._created for name, _node in self._pods())

    def _warnings(self, api: ProbeApi) -> dict[str, list[str]]:
        """The messages of each pod's warning events, the oldest first."""
        messages: dict[str, list[str]] = {}
        for event in api.get(self._path("events?fieldSelector=type%3DWarning")).get("items") or []:
            messages.setdefault(event["involvedObject"].get("name", ""), []).append(event.get("message", ""))
        return messages

    def _postponed(self) -> list[Row]:
        """Nodes whose pod has not been created yet."""
        later = [node for name, node in self._pods() if name not in self._created]
        return [
            Row("probe pods", node, "fail", "waiting for other pods to start", "", PATIENCE_SECONDS) for node in later
        ]

    def _pods(self) -> list[tuple[str, str]]:
        return [(f"probe-{number}", node) for number, node in enumerate(self.nodes)]

    def _create(self, api: ProbeApi, late: bool) -> None:
        """Create what is missing. `late`: create all remaining pods without waiting for the others."""
        objects = [("namespace", NAMESPACES, namespace_object(self.spec.namespace))]
        objects += [("policy", *network_policy(self.spec.namespace))]
        objects += [("service", self._path("services"), service_object())]
        missing = [(name, node) for name, node in self._pods() if name not in self._created]
        starting = len(self.nodes) - len(missing) - len(self._serving)
        for name, node in missing if late else missing[: max(0, self.spec.at_once - starting)]:
            objects.append((name, self._path("pods"), pod_object(name, node, self.spec.image)))
        for name, path, body in objects:
            if name in self._created:
                continue
            if name == "namespace":
                # Recorded before the request: if the response is lost, the namespace may still exist.
                self._created.add(name)
            try:
                api.create(path, body)
            except ApiError as exc:
                if exc.status != CONFLICT:
                    raise
            self._created.add(name)

    def _test_network(self, api: ProbeApi, pods: Sequence[ProbePod]) -> list[Row]:
        service = api.get(self._path(f"services/{SERVICE}"))
        spec = service.get("spec") or {}
        cluster_ips = [str(one) for one in spec.get("clusterIPs") or [spec.get("clusterIP", "")]]
        tested = connection_tests(pods, cluster_ips, self.spec.dns_domain, self.spec.namespace)
        results = self._run_tests(tested)
        further = further_tests([test for test in tested if (test.check, test.subject) in self._done], self.spec)
        results += self._run_tests(further)
        tested += further
        rows = [Row("probe pods", names(pod.node for pod in pods), "ok", f"{len(pods)} running")]
        for check in dict.fromkeys(test.check for test in tested):
            bad = [
                Row(check, test.subject, "fail", error, _step(test, error), PATIENCE_SECONDS)
                for test, error in results
                if error and test.check == check
            ]
            subjects = [test.subject for test in tested if test.check == check]
            rows += bad or [Row(check, names(subjects), "ok", f"{len(subjects)} of {len(subjects)} responded")]
        return rows

    def _run_tests(self, tests: Sequence[ConnectionTest]) -> list[tuple[ConnectionTest, str]]:
        """Run the tests that have not passed yet, and return each with its error."""
        todo = [test for test in tests if (test.check, test.subject) not in self._done]
        with ThreadPoolExecutor(max_workers=MAX_PARALLEL_TESTS) as pool:
            errors = [error.replace(PAYLOAD, "...") for error in pool.map(self._run_test, todo)]
        self._done |= {(test.check, test.subject) for test, error in zip(todo, errors) if not error}
        return list(zip(todo, errors))

    def _run_test(self, test: ConnectionTest) -> str:
        """Return the error, or "" if the connection succeeds."""
        query = {"host": test.host, "port": test.port, "request": test.request, "protocol": "http", "tries": 1}
        path = f"{self._path('pods')}/{test.source}:{PORT}/proxy/dial?{urlencode(query)}"
        try:
            response = self.connect().get(path)
            return "" if test.check == UPSTREAM else connection_error(response)
        except (ApiError, UnreachableError) as exc:
            if isinstance(exc, ApiError) and exc.status == BAD_REQUEST:
                # The response of the pod itself, for example that the name did not resolve.
                return exc.found or exc.what
            return f"{POD_UNREACHABLE}: {exc.found or exc.what}"


def _step(test: ConnectionTest, error: str) -> str:
    unreached = error.startswith(POD_UNREACHABLE) and test.check not in (LARGE_PACKETS, UPSTREAM)
    return _no_route(f"the control planes and {test.subject.split()[0]}") if unreached else test.step
