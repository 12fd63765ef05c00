# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which requests count as failed when a real server closes the prober's persistent connection."""

from __future__ import annotations

import http.server
import socket
import ssl
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.http_client import unverified_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.channel import Channel, Credentials, ProbeRequest
from tests.integration.certificates import Authority
from tests.unit.plugins.module_utils.common.test_http_client import serving

ASK, CUT = ProbeRequest("POST", "/"), ProbeRequest("POST", "/cut")


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Any

    def setup(self) -> None:
        super().setup()
        self.server.connections.append(self.connection)

    def do_POST(self) -> None:
        if self.path == CUT.path:
            self.close_connection = True
            return
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[Any]:
    """Provide a server and a channel to it that has already received one response."""
    authority = Authority(tmp_path)
    issued = authority.issue("server", "server", names=["127.0.0.1"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(issued.cert, issued.key)
    server: Any = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket, server.connections = context.wrap_socket(server.socket, server_side=True), []
    trust = Credentials(ssl.create_default_context(cafile=authority.pair.cert))
    with serving(server), closing(Channel(f"https://127.0.0.1:{server.server_port}", trust, 10, kept=True)) as channel:
        assert channel.send(ASK).ok
        yield server, channel


def test_a_server_that_refuses_is_skipped_in_every_turn(pair: Any) -> None:
    server, _channel = pair
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        urls = ",".join(f"https://127.0.0.1:{port}" for port in (closed.getsockname()[1], server.server_port))
        channel = Channel(urls, Credentials(unverified_context()), 10, kept=False)
        assert [channel.send(ASK).ok for _ in range(3)] == [True] * 3


def test_an_open_connection_is_used_again(pair: Any) -> None:
    server, channel = pair
    assert all(channel.send(ASK).ok for _ in range(3))
    assert len(server.connections) == 1


def test_one_that_the_server_has_closed_between_two_requests_is_no_failure(pair: Any) -> None:
    server, channel = pair
    socket.socket.shutdown(server.connections[0], socket.SHUT_WR)
    assert channel.send(ASK).ok
    assert len(server.connections) == 2


def test_a_server_that_is_gone_is_one(pair: Any) -> None:
    server, channel = pair
    server.shutdown()
    server.socket.close()
    socket.socket.shutdown(server.connections[0], socket.SHUT_WR)
    response = channel.send(ASK)
    assert (response.ok, response.sent) == (False, False)


def test_a_request_that_is_cut_has_failed_and_is_not_repeated(pair: Any) -> None:
    server, channel = pair
    response = channel.send(CUT)
    assert (response.ok, response.sent) == (False, True)
    assert len(server.connections) == 1
