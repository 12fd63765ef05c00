# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kube_lb role's configuration for a local proxy, in a real HAProxy in front of mock API servers."""

from __future__ import annotations

import contextlib
import csv
import http.client
import http.server
import re
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.http_client import unverified_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.reachability import wait_for_proxy
from tests.consistency.test_baseline import role_template
from tests.debian_packages import daemon
from tests.unit.plugins.module_utils.self_signed import self_signed

ADDRESS = "127.0.0.1"
# An API server lists this many checks between the first and the last one, which makes its response chunked.
HOOKS = [f"poststarthook/start-a-controller-with-a-long-name-{number}" for number in range(40)]


class ApiServer(http.server.ThreadingHTTPServer):
    failing: tuple[str, ...] = ()
    # A full queue would drop connections, which HAProxy then sends elsewhere.
    request_queue_size = 128

    def freeze(self) -> None:
        """Stop responding. The kernel still accepts connections."""
        self.shutdown()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: ApiServer

    def do_GET(self) -> None:
        failing = self.server.failing if self.path == "/readyz" else ()
        lines = [
            f"[-]{name} failed: reason withheld\n" if name in failing else f"[+]{name} ok\n"
            for name in ("ping", "etcd", "informer-sync", *HOOKS, "shutdown")
        ]
        self.send_response(500 if failing else 200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for chunk in [*lines, "readyz check failed\n", ""] if failing else ["ok", ""]:
            self.wfile.write(f"{len(chunk):x}\r\n{chunk}\r\n".encode())


@dataclass
class Proxy:
    # The first API server, cp1.
    api: ApiServer
    port: int
    admin: Path

    def statistic(self, column: str) -> str:
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as stream:
            stream.connect(str(self.admin))
            stream.sendall(b"show stat\n")
            rows = csv.DictReader(stream.makefile())
            return next(row[column] for row in rows if (row["# pxname"], row["svname"]) == ("kube_api", "cp1"))
        return ""

    def status(self) -> str:
        return self.statistic("status")

    def session(self, timeout: float = 20) -> contextlib.closing[http.client.HTTPSConnection]:
        context = unverified_context()
        return contextlib.closing(http.client.HTTPSConnection(ADDRESS, self.port, timeout=timeout, context=context))

    def becomes(self, status: str, *failing: str) -> None:
        self.api.failing, deadline = failing, time.monotonic() + 20
        while self.status() != status:
            assert time.monotonic() < deadline, self.status()
            time.sleep(0.05)


def free_port() -> int:
    with socket.create_server((ADDRESS, 0)) as listener:
        return int(listener.getsockname()[1])


@contextlib.contextmanager
def api_server(address: str, port: int, certificate: Path) -> Iterator[ApiServer]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate)
    with ApiServer((address, port), Handler) as api:
        api.socket = context.wrap_socket(api.socket, server_side=True)
        threading.Thread(target=api.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield api
        finally:
            api.shutdown()


@contextlib.contextmanager
def running_proxy(folder: Path, servers: int, check_seconds: int) -> Iterator[Proxy]:
    command, certificate, api_port = daemon("haproxy"), self_signed(folder / "api.pem"), free_port()
    backends = {f"cp{number}": f"127.0.0.{number}" for number in range(1, servers + 1)}
    with contextlib.ExitStack() as stack:
        apis = [stack.enter_context(api_server(address, api_port, certificate)) for address in backends.values()]
        made = Proxy(apis[0], free_port(), folder / "admin")
        text = role_template(
            "kube_lb",
            "haproxy.cfg.j2",
            kube_vip="",
            kube_local_proxy=True,
            kube_lb_serves_vip=False,
            kube_lb_local_port=made.port,
            kube_lb_health_port=free_port(),
            kube_lb_max_connections=100,
            kube_lb_backends=backends,
            kube_lb_check_seconds=check_seconds,
            kube_api_bind_port=api_port,
        )
        text = re.sub(r"^ +(user|group|log) .*\n", "", text, flags=re.MULTILINE)
        text = text.replace("/run/haproxy/admin.sock", str(made.admin))
        (folder / "haproxy.cfg").write_text(text.replace("/etc/haproxy/kube-ca.crt", str(certificate)))
        process = stack.enter_context(subprocess.Popen([*command, "-db", "-f", str(folder / "haproxy.cfg")]))
        stack.callback(process.kill)
        yield made


@pytest.fixture
def proxy(tmp_path: Path) -> Iterator[Proxy]:
    with running_proxy(tmp_path, servers=1, check_seconds=1) as made:
        yield made


def request(session: http.client.HTTPSConnection) -> bytes:
    session.request("GET", "/version")
    return session.getresponse().read()


@pytest.mark.system
def test_only_a_server_that_is_shutting_down_keeps_its_sessions(proxy: Proxy) -> None:
    proxy.becomes("UP")
    wait_for_proxy(ADDRESS, proxy.port, 5)
    with proxy.session() as session:
        assert request(session) == b"ok"

        proxy.becomes("NOLB", "shutdown")
        assert request(session) == b"ok"
        with pytest.raises(UnreachableError, match="reaches no API server"):
            wait_for_proxy(ADDRESS, proxy.port, 0)

        proxy.becomes("UP")
        assert request(session) == b"ok"

        proxy.becomes("DOWN", "etcd", "shutdown")
        with pytest.raises((ConnectionError, ssl.SSLError)):
            request(session)
    proxy.becomes("UP")
    proxy.becomes("DOWN", "informer-sync")


@pytest.mark.system
@pytest.mark.parametrize("watches", [0, 6])
def test_a_frozen_server_gets_few_connections_before_its_next_check(tmp_path: Path, watches: int) -> None:
    with running_proxy(tmp_path, servers=3, check_seconds=10) as proxy, contextlib.ExitStack() as stack:
        proxy.becomes("UP")
        for _watch in range(watches):
            assert request(stack.enter_context(proxy.session())) == b"ok"
        proxy.api.freeze()
        before = int(proxy.statistic("stot"))
        for _client in range(30):
            with contextlib.suppress(TimeoutError), proxy.session(timeout=0.3) as session:
                assert request(session) == b"ok"
        assert proxy.status().startswith("UP"), "the checks must not have noticed yet"
        # Round robin sends it ten. One is usual, but a healthy server may still count the previous client.
        assert 1 <= int(proxy.statistic("stot")) - before <= 3
