# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find a wildcard DNS record under a search domain that pods inherit from their node.

Pods try a name with fewer than five dots under each search domain first, so such a record captures nearly every name.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from ..common import polling
from ..common.next_steps import OR, Manual, NextStep, Playbook, SetVariable
from ..common.report_rows import Row, names
from ..errors import ApiError, UnreachableError
from ..kube.client import KubeApi
from .probe_dial import RESOLVE_ONLY, dial, resolved_address
from .probe_limits import create_fitted
from .probe_manifests import NAMESPACES, ProbeSpec, resolver_pod_object
from .probe_status import ProbePod

CHECK = "search domains"
# An air-gapped cluster's upstream server may never answer, which must not delay the report.
LOOKUP_SECONDS = 1.5
READ_SECONDS, POLL_SECONDS = 15.0, 0.5
MAX_PODS = 8


def _repair(domain: str) -> NextStep:
    return NextStep(
        Manual(f"Remove {domain} from the nodes' search list and recreate the pods, or delete the wildcard record"),
        OR,
        ". To keep both, ",
        Manual("write a copy of resolv.conf without it on each node"),
        ", ",
        SetVariable("kubelet_config").saying("set resolvConf in kubelet_config to that file"),
        ", and run ",
        Playbook("rolling_restart"),
    )


@dataclass
class WildcardSearch:
    """The lookups run in the background, between `start` and `rows`."""

    connect: Callable[[], KubeApi]
    spec: ProbeSpec
    clock: polling.Clock = polling.SYSTEM_CLOCK
    notes: list[str] = field(default_factory=list)
    _threads: dict[ProbePod, threading.Thread] = field(default_factory=dict)
    _addresses: dict[ProbePod, str] = field(default_factory=dict)
    _deadline: float = 0.0

    @property
    def unknown_name(self) -> str:
        """It is in the cluster's domain, so no query leaves the cluster unless a node has a search domain."""
        return f"{self.spec.namespace}.{self.spec.dns_domain}"

    def start(self, pods: Sequence[ProbePod]) -> None:
        def look_up(pod: ProbePod) -> None:
            self._addresses[pod] = self._resolve(pod, self.unknown_name)

        self._deadline = self.clock.now() + LOOKUP_SECONDS
        for pod in pods[:MAX_PODS]:
            self._threads[pod] = threading.Thread(target=look_up, args=(pod,), daemon=True)
            self._threads[pod].start()

    def rows(self) -> list[Row]:
        for thread in self._threads.values():
            thread.join(max(0.0, self._deadline - self.clock.now()))
        if slow := [pod.node for pod in self._threads if pod not in self._addresses]:
            self.notes.append(f"{CHECK}: not checked on {names(slow)}, because the lookup took over {LOOKUP_SECONDS} s")
        captured = [pod for pod in self._threads if self._addresses.get(pod)]
        if not captured or self._resolve(captured[0], f"{self.unknown_name}."):
            return []
        pod, address = captured[0], self._addresses[captured[0]]
        domains = names(
            domain for domain in self._search_list(pod) if self._resolve(pod, f"{self.unknown_name}.{domain}.")
        )
        culprit = f"the search domain {domains}" if domains else "a search domain in the node's resolv.conf"
        name = self.spec.external_name
        is_wrong = bool(name) and self._resolve(pod, name) == address != self._resolve(pod, f"{name.rstrip('.')}.")
        victim = name if is_wrong else "external names"
        found = f"{culprit} has a wildcard record, so pods resolve {victim} to {address}"
        nodes = names(pod.node for pod in captured)
        return [Row(CHECK, nodes, "fail" if is_wrong else "warn", found, _repair(domains or "that domain"))]

    def _resolve(self, pod: ProbePod, name: str) -> str:
        """The name's address, or ""."""
        try:
            return resolved_address(dial(self.connect(), self.spec.namespace, pod.name, (name, 80), RESOLVE_ONLY))
        except (ApiError, UnreachableError):
            return ""

    def _search_list(self, pod: ProbePod) -> list[str]:
        """A probe pod cannot show its files, so this starts another one. Empty if that does not run."""
        api, name, pods = self.connect(), f"{pod.name}-resolver", f"{NAMESPACES}/{self.spec.namespace}/pods"
        with suppress(ApiError, UnreachableError):
            create_fitted(api, self.spec.namespace, pods, resolver_pod_object(name, pod.node, self.spec.image))
            for _attempt in polling.attempts(READ_SECONDS, POLL_SECONDS, self.clock):
                log = api.raw("GET", f"{pods}/{name}/log", accept="*/*", retry=False).body.decode("utf-8", "replace")
                if match := re.search(r"\bsearch (.*)", log):
                    return [domain.rstrip(".") for domain in match[1].split()]
        return []
