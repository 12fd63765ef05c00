# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Responses to /readyz as text."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response, SendError
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify import clients as subject
from tests.unit.doubles.api import FakeApi

URL = "https://192.0.2.11:6443"


class Connections(subject.ApiClients):
    """API clients that need no kubeconfig."""

    def __init__(self, transport: FakeApi) -> None:
        self._endpoints = ("https://192.0.2.10:6443", URL)
        self.transport = transport
        self.opened: list[tuple[str, ...]] = []
        self.api = self._open(self._endpoints, 0)

    def _open(self, endpoints: object, timeout: float, server_name: str = "") -> KubeApi:
        assert isinstance(endpoints, (list, tuple))
        self.opened.append(tuple(endpoints))
        return KubeApi(self.transport, endpoints, timeout=0)


BODY = b"[+]ping ok\n[-]etcd failed: reason withheld\n[-]poststarthook/rbac failed\nreadyz check failed\n"


@pytest.mark.parametrize(
    ("answer", "status", "found"),
    [
        (Response(200, "OK", b"ok"), 200, "ready in"),
        (
            Response(500, "x", BODY),
            500,
            "responded with 500: [-]etcd failed: reason withheld; [-]poststarthook/rbac failed",
        ),
        (Response(403, "x", b"forbidden"), 403, "responded with 403: forbidden"),
        (SendError("connection refused"), 0, "connection refused"),
    ],
)
def test_readyz_at_exactly_one_address(answer: Response | SendError, status: int, found: str) -> None:
    transport = FakeApi().on("*", answer)
    seen = Connections(transport).check_readyz("cp1", URL)
    assert (seen.subject, seen.url, seen.status) == ("cp1", URL, status)
    assert seen.found.startswith(found)
    assert URL not in seen.found
    assert [(request.endpoint, request.method, request.target) for request in transport.requests] == [
        (URL, "GET", "/readyz")
    ]


def test_concurrent_requests_use_the_working_endpoint_and_deletions_any() -> None:
    connections = Connections(FakeApi().on("*", Response(200, "OK", b"{}")))
    assert connections.new_client() is not connections.client()
    assert connections.persistent_client() is not connections.client()
    assert connections.opened[1:] == [("https://192.0.2.10:6443",), ("https://192.0.2.10:6443", URL)]
