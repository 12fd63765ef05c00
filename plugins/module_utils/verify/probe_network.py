# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the paths that applications use: from pod to pod, through a Service, and DNS with the pod's search list."""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace

from ..common.next_steps import OR, Manual, NextStep, Playbook
from ..common.report_rows import Row, names
from ..errors import ApiError, UnreachableError
from ..kube.admission import is_denial
from ..kube.client import REJECTED, KubeApi
from .checks import PATIENCE_SECONDS
from .dns import UPSTREAM_STEP
from .etcd_start import DOCS
from .probe_dial import RESOLVE_ONLY, UNRESOLVED, connection_error, dial, resolved_address
from .probe_errors import untested_row
from .probe_manifests import PORT, SERVICE, ProbeSpec
from .probe_status import ProbePod
from .repairs import RESTART_DNS, restart_agent

POD_UNREACHABLE = "the API server cannot reach the pod"
# The source in the subject of a row about that. No node can have this name.
API_SERVER = "API"
# This covers every ordered pair of up to eight nodes.
MAX_PAIRS = 56
# All tests of the default sample time out together, even in a dual-stack cluster.
MAX_PARALLEL_TESTS = 80
# In a round with a failure, tests that have not started after this time wait for the next round.
ROUND_SECONDS = 10.0
NO_SEARCH_LIST = NextStep(
    "The full name resolves, so the pod's search list is wrong. ",
    Manual("Compare the kubelet's clusterDomain with kube_dns_domain"),
    ", then run ",
    Playbook("rolling_restart"),
)
NO_DNS = NextStep("Restart CoreDNS: ", RESTART_DNS, OR, ", or check the Service kube-dns and policies for port 53")
LARGE_PACKETS, UPSTREAM = "large packets", "upstream dns"
# This is larger than a jumbo frame, and travels in both directions.
PAYLOAD = "x" * 10000
SMALL_MTU = (
    "Small packets arrive, so the path drops packets of the pod network's MTU. Compare the MTUs of the nodes and of "
    f"the network between them. See {DOCS}#large-packets-are-lost"
)


@dataclass(frozen=True)
class ConnectionTest:
    """A request from one probe pod to a host."""

    check: str
    subject: str
    source: ProbePod
    host: str
    port: int
    step: str
    request: str = "hostname"
    # The addresses that the name may have, or empty for any.
    addresses: tuple[str, ...] = ()

    def failure(self, found: str) -> Row:
        return Row(self.check, self.subject, "fail", found.replace(PAYLOAD, "..."), self.step, PATIENCE_SECONDS)


def _no_route(ends: str) -> str:
    return (
        f"Check the firewalls between {ends} (flannel: UDP 8472 by default, 51820 with WireGuard), and restart the pod "
        "network's agent on each. On VMware, NSX can drop UDP 8472, and vmxnet3's checksum offload can corrupt VXLAN "
        f"packets. See {DOCS}#pods-cannot-reach-each-other"
    )


def peers(pods: Sequence[ProbePod], index: int) -> list[ProbePod]:
    """All other pods. In a large sample, only the nearest ones in a ring, on both sides."""
    count = len(pods)
    reach = count if count * (count - 1) <= MAX_PAIRS else max(1, MAX_PAIRS // (2 * count))
    return [pods[(index + offset) % count] for offset in range(1, count) if min(offset, count - offset) <= reach]


def connection_tests(pods: Sequence[ProbePod], cluster_ips: Sequence[str], spec: ProbeSpec) -> list[ConnectionTest]:
    """The name is absolute here, because with DNS down, each entry of the search list would time out in turn."""
    name = f"{SERVICE}.{spec.namespace}.svc.{spec.dns_domain}."
    tests = []
    for index, pod in enumerate(pods):
        for peer in peers(pods, index):
            step: str = _no_route(f"{pod.node} and {peer.node}")
            tests += [
                ConnectionTest("pod network", f"{pod.node} -> {peer.node}{family}", pod, address, PORT, step)
                for address, family in _by_family([peer.address, peer.second])
            ]
        restart = restart_agent("kube-proxy", pod.node)
        step = NextStep("Restart kube-proxy: ", restart, OR, ", or check Cilium if it replaces kube-proxy")
        tests += [
            ConnectionTest("service", f"{pod.node}{family}", pod, address, 80, step)
            for address, family in _by_family(cluster_ips)
        ]
        tests.append(ConnectionTest("dns", pod.node, pod, name, 80, NO_DNS, RESOLVE_ONLY, tuple(cluster_ips)))
    return tests


def further_tests(passed: ConnectionTest, spec: ProbeSpec) -> list[ConnectionTest]:
    """The tests that only make sense where this simpler one has passed."""
    if passed.check == "pod network" and spec.large_packets:
        return [replace(passed, check=LARGE_PACKETS, step=SMALL_MTU, request=f"echo?msg={PAYLOAD}")]
    if passed.check != "dns":
        return []
    tests = [replace(passed, host=f"{SERVICE}.{spec.namespace}", step=NO_SEARCH_LIST)]
    if name := spec.external_name:
        tests.append(ConnectionTest(UPSTREAM, name, passed.source, name, 80, UPSTREAM_STEP, RESOLVE_ONLY))
    return tests


def _by_family(addresses: Sequence[str]) -> list[tuple[str, str]]:
    """Pair each address with its suffix in the report. The primary IP family has none."""
    pairs = []
    for position, address in enumerate(addresses):
        if address:
            family = "IPv6" if ":" in address else "IPv4"
            is_primary = position == 0
            pairs.append((address, "" if is_primary else f" ({family})"))
    return pairs


@dataclass
class NetworkTests:
    """Repeats each test until it has passed once."""

    connect: Callable[[], KubeApi]
    spec: ProbeSpec
    clock: Callable[[], float]
    _passed: set[ConnectionTest] = field(default_factory=set)
    _problems: dict[ConnectionTest, Row] = field(default_factory=dict)
    # The pods that have responded to a request.
    _reached: set[str] = field(default_factory=set)

    @property
    def resolving_pods(self) -> list[ProbePod]:
        return sorted({test.source for test in self._passed if test.check == "dns"}, key=lambda pod: pod.node)

    def rows(self, pods: Sequence[ProbePod], cluster_ips: Sequence[str]) -> list[Row]:
        """One round."""
        tests = connection_tests(pods, cluster_ips, self.spec)
        self._run_round(tests)
        tests += [further for test in tests if test in self._passed for further in further_tests(test, self.spec)]
        problems: dict[tuple[str, str], Row] = {}
        for row in (self._problems[test] for test in tests if test in self._problems):
            problems.setdefault((row.check, row.subject), row)
        failed = {row.check for row in problems.values()}
        rows = []
        for check in dict.fromkeys(test.check for test in tests if test.check not in failed):
            subjects = {test.subject for test in tests if test.check == check}
            passed = dict.fromkeys(test.subject for test in tests if test.check == check and test in self._passed)
            rows += [Row(check, names(passed), "ok", f"{len(passed)} of {len(subjects)} responded")] if passed else []
        return [*rows, *problems.values()]

    def _run_round(self, tests: Sequence[ConnectionTest]) -> None:
        deadline, has_failure = self.clock() + ROUND_SECONDS, threading.Event()

        def run(first: ConnectionTest) -> None:
            """The further tests share the connection to the API server, and wait for no other test's timeout."""
            if has_failure.is_set() and self.clock() > deadline:
                return
            api = self.connect()
            if not all(self._passes(api, test) for test in (first, *further_tests(first, self.spec))):
                has_failure.set()

        todo = [test for test in tests if not self._passed.issuperset([test, *further_tests(test, self.spec)])]
        todo.sort(key=lambda test: test in self._problems)
        with ThreadPoolExecutor(max_workers=MAX_PARALLEL_TESTS) as pool:
            list(pool.map(run, todo))

    def _passes(self, api: KubeApi, test: ConnectionTest) -> bool:
        if test not in self._passed and (problem := self._problem(api, test)):
            self._problems[test] = problem
            return False
        self._problems.pop(test, None)
        self._passed.add(test)
        return True

    def _problem(self, api: KubeApi, test: ConnectionTest) -> Row | None:
        try:
            response = dial(api, self.spec.namespace, test.source.name, (test.host, test.port), test.request)
        except (ApiError, UnreachableError) as exc:
            return self._error_row(test, exc)
        self._reached.add(test.source.name)
        if test.request != RESOLVE_ONLY:
            error = connection_error(response)
            return test.failure(error) if error else None
        address = resolved_address(response)
        if address and test.addresses and address not in test.addresses:
            return test.failure(f"{test.host} resolves to {address}, but the Service has {names(test.addresses)}")
        return None

    def _error_row(self, test: ConnectionTest, error: ApiError | UnreachableError) -> Row:
        """A request that did not reach its pod says nothing about the path that it was meant to test."""
        found, node = error.found.strip() or error.what, test.source.node
        status = error.status if isinstance(error, ApiError) else 0
        if status in REJECTED or is_denial(found):
            return untested_row(
                self.spec.namespace, found, "Allow requests to pods/proxy in the namespaces quorum-verify-*"
            )
        if status == UNRESOLVED:
            return test.failure(found)
        if not status and test.request == RESOLVE_ONLY and test.source.name in self._reached:
            return test.failure(f"the lookup of {test.host} on {node} did not finish: {found}")
        path = replace(test, subject=f"{API_SERVER} -> {node}")
        if test.check != LARGE_PACKETS:
            path = replace(path, check="pod network", step=_no_route(f"the control plane nodes and {node}"))
        return path.failure(f"{POD_UNREACHABLE}, so connections from {node} were not tested: {found}")
