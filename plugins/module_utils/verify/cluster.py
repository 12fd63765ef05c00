# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a cluster through its API, until all checks pass or waiting no longer helps."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from ..common import polling
from ..common.report_rows import Row
from ..common.urls import https_url
from ..errors import ApiError, InputError, UnreachableError
from ..kube.bootstrap_tokens import SECRET_PREFIX, public_part
from ..kube.client import KubeApi
from ..kube.kubelet_approval import probe_kubelets
from ..kube.node import Node, read_node
from ..kube.node_heartbeat import LEASES
from .addons import ANY_RECORD, DEPLOYMENTS, check_addons
from .agreement import check_token_keys
from .checks import (
    SHORT_PATIENCE_SECONDS,
    BootstrapTokenStatus,
    ExpectedCluster,
    ReadyzResponse,
    check_api_servers,
    check_certs_secret,
    check_tokens,
    has_failed,
)
from .cloud import CLOUD_CHECK, blocks_dns, check_cloud_provider
from .cluster_health import MIRROR_PODS
from .dns import PODS, check_dns, excuse_stranded_dns
from .kubelet_csr import CSRS, check_serving_certificates
from .last_drill import CONFIG_MAP, check_last_drill, parse_history
from .leftovers import check_leases, fail_removed
from .nodes import check_nodes, check_zones, lacks_network
from .probe_errors import CHECK as PROBE_CHECK
from .probe_pods import ProbePods, choose_nodes
from .service_endpoints import SLICE, dead_endpoint_row, unknown_endpoints
from .static_pods import check_api_versions
from .webhooks import check_webhooks

NOT_FOUND = 404
TOKENS = "/api/v1/namespaces/kube-system/secrets?fieldSelector=type%3Dbootstrap.kubernetes.io%2Ftoken"
CERTS = "/api/v1/namespaces/kube-system/secrets/kubeadm-certs"
# After this time, probe pods are only tested on nodes that are Ready.
LATE_SECONDS = 30.0
# On a busy machine one round may take longer than a check has time to recover.
MIN_ROUNDS = 3

# Subject, base URL -> the response to /readyz.
CheckReadyz = Callable[[str, str], ReadyzResponse]


@dataclass
class ClusterChecks:
    """All checks that need only the API."""

    connect: Callable[[], KubeApi]
    check_readyz: CheckReadyz
    expected: ExpectedCluster
    vip_url: str
    api_port: int
    now: Callable[[], float]
    probe: ProbePods | None = None
    sample: int = 6
    joined: tuple[str, ...] = ()  # nodes that are new
    report_addons: bool = True
    # More checks for each round, which get the Node objects.
    diagnose: Callable[[Sequence[Mapping[str, Any]]], list[Row]] = lambda _nodes: []
    # The version of the API server at a base URL.
    read_version: Callable[[str], str] = lambda _url: ""
    read_token_keys: Callable[[str], frozenset[str]] = lambda _url: frozenset()
    turn: int = 0  # shifts the sample of nodes
    nodes: tuple[Node, ...] = ()
    has_addons: bool = False
    # The URL of each API server that was ready in the last round.
    ready_servers: Mapping[str, str] = field(default_factory=dict)

    def run_checks(self, elapsed: float) -> list[Row]:
        try:
            api = self.connect()
            node_objects = self._without_due(api.list("/api/v1/nodes"))
            self.nodes = tuple(map(read_node, node_objects))
            tokens = [parse_token(raw) for raw in api.list(TOKENS)]
            certs = _find(api, CERTS) is not None
            drills = parse_history(_find(api, CONFIG_MAP))
            requests = api.list(CSRS)
            deployments = api.list(DEPLOYMENTS)
            if not self.report_addons:
                self.has_addons = bool(deployments or api.get(ANY_RECORD).get("items"))
            dns, endpoints = api.list(PODS), self._service_endpoints(api)
            leases = [str(raw["metadata"]["name"]) for raw in self._without_due(api.list(LEASES))]
        except (ApiError, UnreachableError) as exc:
            step = exc.next_step or "Check the API servers and the load balancers"
            row = Row("api", exc.where or "cluster", "fail", f"{exc.what}: {exc.found}", step, SHORT_PATIENCE_SECONDS)
            return [row, *self._apis()]
        rows = check_nodes(self.nodes, self.expected) + check_zones(self.nodes, self.expected) + self._apis()
        rows = fail_removed(rows + check_leases(leases, [node.name for node in self.nodes]), self.expected.absent)
        rows += endpoints + check_serving_certificates(
            requests, self.expected.nodes, lambda names: self._serving(api, names)
        )
        rows += check_cloud_provider(self._own_nodes(), dns)
        rows += (
            []
            if blocks_dns(self._own_nodes(), dns)
            else excuse_stranded_dns(self._probes(elapsed), dns, self._lost_nodes())
        )
        rows += self.diagnose(node_objects)
        rows += check_dns(dns, self._own_nodes())
        rows += check_addons(self.expected.addons, deployments, self._ask) if self.report_addons else []
        rows += check_webhooks(api.get)
        rows += check_last_drill(drills, self.now())
        return rows + check_tokens(tokens, self.now()) + check_certs_secret(certs)

    def _service_endpoints(self, api: KubeApi) -> list[Row]:
        addresses = [node.address for node in self.nodes if node.name in self.expected.control_planes]
        unknown = unknown_endpoints(_find(api, SLICE) or {}, addresses)
        dead = [address for address, url in unknown.items() if not self.check_readyz(address, url).status]
        return [dead_endpoint_row(address, api.list(MIRROR_PODS)) for address in dead]

    def _without_due(self, objects: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
        return [raw for raw in objects if raw["metadata"]["name"] not in self.expected.due]

    def _other_workers_down(self) -> set[str]:
        return {node.name for node in self.nodes if not node.ready}.intersection(self.expected.others)

    def _lost_nodes(self) -> set[str]:
        """Empty unless a replacement is still due. Workers may have been lost together with those machines."""
        return self._other_workers_down().union(self.expected.due) if self.expected.due else set()

    def _apis(self) -> list[Row]:
        addresses = {node.name: node.address for node in self.nodes if node.name in self.expected.control_planes}
        urls = [(name, https_url(address, self.api_port)) for name, address in sorted(addresses.items()) if address]
        with ThreadPoolExecutor(max_workers=len(urls) + 1) as pool:
            vip = pool.submit(self.check_readyz, "VIP", self.vip_url) if self.vip_url else None
            responses = list(pool.map(lambda item: self.check_readyz(*item), urls))
            ready = {response.subject: response.url for response in responses if response.status == 200}
            versions = dict(zip(ready, pool.map(self.read_version, ready.values())))
            keys = dict(zip(ready, pool.map(self.read_token_keys, ready.values())))
        self.ready_servers = ready
        rows = check_api_servers(responses, vip.result() if vip else None)
        rows += check_token_keys({name: served for name, served in keys.items() if served})
        return [*rows, *check_api_versions(versions, self.nodes, self.expected.version)]

    def _ask(self, path: str) -> str:
        """Request an API path and return the error, or "" if it succeeds."""
        try:
            self.connect().get(path)
        except (ApiError, UnreachableError) as exc:
            return exc.found or exc.what
        return ""

    def _probes(self, elapsed: float) -> list[Row]:
        # Other nodes, such as virtual or Windows nodes, may be unable to run the pod.
        down = self._other_workers_down()
        own = [node for node in self._own_nodes() if node.name not in down]
        without_network = not self.expected.pod_network and any(lacks_network(node.reason) for node in own)
        if self.probe is None or not self.sample or without_network:
            return []
        late = elapsed >= LATE_SECONDS
        present = {node.name for node in self.nodes}
        ready = {node.name for node in self.nodes if node.ready}
        if not late and not present.issuperset(self.joined or self.expected.nodes):
            return []

        def choose(excluded: Collection[str]) -> list[str]:
            candidates = [node for node in own if (node.ready or not late) and node.name not in excluded]
            return choose_nodes(candidates, self.expected.control_planes, self.sample, self.joined, self.turn)

        return self.probe.rows(choose, ready, late)

    def _serving(self, api: KubeApi, names: Sequence[str]) -> list[str]:
        """The nodes whose kubelet has a valid serving certificate. One that is down would cost a timeout."""
        ready = {node.name for node in self.nodes if node.ready}
        return probe_kubelets(api, [name for name in names if name in ready])[0]

    def _own_nodes(self) -> list[Node]:
        known = set(self.expected.nodes)
        return [node for node in self.nodes if node.name in known]


@dataclass(frozen=True)
class VerificationResult:
    """The rows of the last round."""

    rows: list[Row]
    seconds: Mapping[str, float]  # time until each check passed


@dataclass
class CheckProgress:
    """How long each check has passed or failed."""

    passed: dict[str, float] = field(default_factory=dict)  # since when
    failed: dict[str, tuple[float, int]] = field(default_factory=dict)  # since when, and in how many rounds

    def record(self, rows: Sequence[Row], elapsed: float) -> None:
        for check in {row.check for row in rows}:
            if has_failed(row for row in rows if row.check == check):
                self.passed.pop(check, None)
                since, rounds = self.failed.get(check, (elapsed, 0))
                self.failed[check] = since, rounds + 1
            else:
                self.failed.pop(check, None)
                self.passed.setdefault(check, round(elapsed, 1))

    def may_recover(self, row: Row, elapsed: float) -> bool:
        """Whether waiting may help."""
        if row.status == "warn" and row.check in (CLOUD_CHECK, PROBE_CHECK):
            return elapsed < row.patience
        if row.status != "fail" or row.patience <= 0:
            return False
        since, rounds = self.failed[row.check]
        return elapsed - since < row.patience or rounds < MIN_ROUNDS


def wait_until_settled(
    run_checks: Callable[[float], list[Row]],
    clock: Callable[[], float],
    sleep: Callable[[float], None],
    timeout: float,
) -> VerificationResult:
    """Repeat the checks until nothing fails that may still recover, for at most `timeout` seconds."""
    start, progress = clock(), CheckProgress()

    def pause() -> float:
        """Listing the nodes of a large cluster is expensive, so pause for twice as long as the round took."""
        return min(max(0.5, 2 * (clock() - started)), 5.0)

    for _attempt in polling.attempts_until(start + timeout, pause, polling.Clock(clock, sleep)):
        started = clock()
        rows = run_checks(started - start)
        elapsed = clock() - start
        progress.record(rows, elapsed)
        if not any(progress.may_recover(row, elapsed) for row in rows):
            break
    return VerificationResult(rows, dict(sorted(progress.passed.items())))


def parse_token(raw: Mapping[str, Any]) -> BootstrapTokenStatus:
    """Parse the Secret of a bootstrap token, without the secret part."""
    try:
        token_id, description, expires = public_part(raw)
    except InputError:
        # Kubernetes treats a token with an unreadable expiry as expired and deletes it soon.
        return BootstrapTokenStatus(raw["metadata"]["name"].removeprefix(SECRET_PREFIX), expires=0.0)
    return BootstrapTokenStatus(token_id, description, expires.timestamp() if expires else None)


def _find(api: KubeApi, path: str) -> dict[str, Any] | None:
    """Return the object, or None if it does not exist."""
    try:
        return api.get(path)
    except ApiError as exc:
        if exc.status == NOT_FOUND:
            return None
        raise


def node_summaries(nodes: Sequence[Node]) -> list[dict[str, Any]]:
    """The nodes as cluster_verify returns them."""
    return [
        {"name": node.name, "ready": node.ready, "kubelet_version": node.version, "zone": node.zone}
        for node in sorted(nodes, key=lambda node: node.name)
    ]
