# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the API server reaches the kubelets, as it must for kubectl logs, exec and port-forward."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from ..common.log_lines import shortened
from ..common.next_steps import Manual, NextStep, Playbook
from ..common.report_rows import Row, names
from ..errors import UnreachableError
from ..kube.client import KubeApi
from .checks import SHORT_PATIENCE_SECONDS

CHECK = "kubelet api"
MAX_PARALLEL = 6
GATEWAY_ERRORS = (502, 503, 504)


def _row(node: str, error: str) -> Row:
    step = NextStep(Manual(f"Allow TCP 10250 from the control planes to {node}", node))
    if "x509" in error or "tls:" in error:
        step = NextStep("Its serving certificate is missing or invalid. Run ", Playbook("approve_serving_certificates"))
    found = "the API server cannot reach the kubelet, so kubectl logs and exec fail"
    return Row(CHECK, node, "fail", found, step, SHORT_PATIENCE_SECONDS, (shortened(error),))


@dataclass
class KubeletProbe:
    connect: Callable[[], KubeApi]
    _reached: set[str] = field(default_factory=set)

    def rows(self, nodes: Sequence[str]) -> list[Row]:
        """One round. A kubelet that has responded is not asked again."""
        todo = [node for node in nodes if node not in self._reached]
        with ThreadPoolExecutor(max_workers=MAX_PARALLEL) as pool:
            errors = dict(zip(todo, pool.map(self._error, todo)))
        self._reached.update(node for node, error in errors.items() if not error)
        failed = [_row(node, error) for node, error in errors.items() if error]
        return failed or ([Row(CHECK, names(nodes), "ok", "reachable from the API server")] if nodes else [])

    def _error(self, node: str) -> str:
        """Any response of the kubelet counts. A denial comes from the API server, and is not the cluster's fault."""
        path = f"/api/v1/nodes/{node}/proxy/healthz"
        try:
            response = self.connect().raw("GET", path, accept="*/*", retry=False)
        except UnreachableError as exc:
            return exc.found or exc.what
        if response.status not in GATEWAY_ERRORS:
            return ""
        return response.body.decode("utf-8", "replace") or f"status {response.status}"
