# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each API server reaches the kubelets, as it must for kubectl logs, exec and port-forward."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import product

from ..common.log_lines import shortened
from ..common.next_steps import CONTROLLER, Manual, NextStep, Playbook, Shell, Wait
from ..common.report_rows import Row, names
from ..errors import UnreachableError
from ..kube.client import KubeApi
from .checks import SHORT_PATIENCE_SECONDS

CHECK = "kubelet api"
BINDING, UNAUTHORIZED = "kubeadm:apiserver-kubelet-client", "Unauthorized"
OWN_SERVER = "its API server"
_DENIED = re.compile(r"Forbidden \(user=")
MAX_PARALLEL = 30
GATEWAY_ERRORS = (502, 503, 504)


def _step(error: str, route: str, host: str) -> NextStep:
    if _DENIED.match(error):
        options = "--clusterrole=system:kubelet-api-admin --user=kube-apiserver-kubelet-client"
        binding = f"kubectl create clusterrolebinding {BINDING} {options} --dry-run=client -o yaml"
        grant = Shell(f"{binding} | kubectl auth reconcile -f -", CONTROLLER)
        return NextStep("Grant it again: ", grant, " The kubelets remember a denial, so ", Wait(seconds=30))
    if error.strip() == UNAUTHORIZED:
        return NextStep(
            "The kubelet does not trust the API server's client certificate. Run ", Playbook("certificates")
        )
    if "x509" in error or "tls:" in error:
        return NextStep("Its serving certificate is missing or invalid. Run ", Playbook("approve_serving_certificates"))
    return NextStep(Manual(f"Allow TCP 10250 from {route}", host))


def _row(subject: str, found: str, error: str, route: str) -> Row:
    found, step = f"{found}, so kubectl logs and exec fail", _step(error, route, subject)
    return Row(CHECK, subject, "fail", found, step, SHORT_PATIENCE_SECONDS, (shortened(error.strip()),))


def _failures(errors: Mapping[tuple[str, str], str], servers: Collection[str]) -> list[Row]:
    """errors: by API server and node. If another API server reaches a kubelet, the fault is not the kubelet's."""
    denials = {node: error for (_server, node), error in errors.items() if _DENIED.match(error)}
    if denials:
        found = f"the API server has no permission for the kubelet's API (ClusterRoleBinding {BINDING})"
        return [_row(names(denials), found, next(iter(denials.values())), "")]
    rows = {}
    for (server, node), error in errors.items():
        if all((other, node) in errors for other in servers):
            rows["", node] = _row(
                node, "the API server cannot reach the kubelet", error, f"the control plane nodes to {node}"
            )
        else:
            nodes = names(name for other, name in errors if other == server)
            rows[server, ""] = _row(
                server, f"{OWN_SERVER} cannot reach the kubelets of {nodes}", error, f"{server} to {nodes}"
            )
    return list(rows.values())


@dataclass
class KubeletProbe:
    # Returns a client for the API server at a URL, or for any API server if the URL is empty.
    connect: Callable[[str], KubeApi]
    # Returns the URL of each API server that is ready. A client can be sent to any of them.
    servers: Callable[[], Mapping[str, str]] = dict
    _reached: set[tuple[str, str]] = field(default_factory=set)

    def rows(self, nodes: Sequence[str]) -> list[Row]:
        """One round. A request that has succeeded is not repeated."""
        urls = self.servers() or {"": ""}
        todo = [pair for pair in product(urls, nodes) if pair not in self._reached]
        with ThreadPoolExecutor(max_workers=MAX_PARALLEL) as pool:
            results = pool.map(lambda pair: self._error(urls[pair[0]], pair[1]), todo)
            errors = {pair: error for pair, error in zip(todo, results) if error}
        self._reached.update(pair for pair in todo if pair not in errors)
        return _failures(errors, urls) or (
            [Row(CHECK, names(nodes), "ok", "reachable from the API servers")] if nodes else []
        )

    def _error(self, url: str, node: str) -> str:
        """The API server's own denial, which is JSON, concerns only this user. A kubelet's denial is plain text."""
        try:
            response = self.connect(url).raw("GET", f"/api/v1/nodes/{node}/proxy/healthz", accept="*/*", retry=False)
        except UnreachableError as exc:
            return exc.found or exc.what
        body = response.body.decode("utf-8", "replace")
        if response.status in GATEWAY_ERRORS or _DENIED.match(body) or body.strip() == UNAUTHORIZED:
            return body or f"status {response.status}"
        return ""
