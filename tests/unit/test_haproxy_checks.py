# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kube_lb role's configuration, in a real HAProxy in front of mock API servers."""

from __future__ import annotations

import contextlib
import csv
import http.client
import http.server
import re
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.http_client import unverified_context
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import patient
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.channel import Channel, Credentials, ProbeRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import in_service
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.haproxy_servers import (
    backends_up,
    read_servers,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.haproxy_socket import AdminSocket
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.reachability import wait_for_proxy
from tests.consistency.test_baseline import role_template
from tests.debian_packages import daemon
from tests.integration.servers import free_port
from tests.unit.plugins.module_utils.self_signed import self_signed

ADDRESS, FALLBACK = "127.0.0.1", "kube_api_fallback"
# An API server waits this long for etcd before it fails /readyz.
ETCD_SECONDS = 2.0
# kube-api.lua looks ten times a second. The rest is for a busy host.
CLOSE_SECONDS = 0.8
# An API server lists this many checks between the first and the last one, which makes its response chunked.
HOOKS = [f"poststarthook/start-a-controller-with-a-long-name-{number}" for number in range(40)]


class ApiServer(http.server.ThreadingHTTPServer):
    failing: tuple[str, ...] = ()
    readyz_seconds = handshake_seconds = 0.0
    context: ssl.SSLContext
    # A full queue would drop connections, which HAProxy then sends elsewhere.
    request_queue_size = 128
    block_on_close = False

    def freeze(self) -> None:
        """Stop responding. The kernel still accepts connections."""
        self.shutdown()

    def finish_request(self, request: Any, client_address: Any) -> None:
        time.sleep(self.handshake_seconds)
        # HAProxy resets a check's connection as soon as it has a result.
        with contextlib.suppress(OSError), self.context.wrap_socket(request, server_side=True) as stream:
            super().finish_request(stream, client_address)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: ApiServer
    # One write for each response.
    wbufsize = -1

    def do_GET(self) -> None:
        time.sleep(self.server.readyz_seconds if self.path == "/readyz" else 0)
        failing = self.server.failing if self.path == "/readyz" else ()
        lines = [
            f"[-]{name} failed: reason withheld\n" if name in failing else f"[+]{name} ok\n"
            for name in ("ping", "etcd", "informer-sync", *HOOKS, "shutdown")
        ]
        self.send_response_only(500 if failing else 200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for chunk in [*lines, "readyz check failed\n", ""] if failing else ["ok", ""]:
            self.wfile.write(f"{len(chunk):x}\r\n{chunk}\r\n".encode())


def until(condition: Callable[[], object], seconds: float = 20) -> None:
    """Polls slowly, because the mock servers share this process."""
    began = time.monotonic()
    while True:
        is_late = time.monotonic() - began > seconds
        if condition():
            return
        assert not is_late, f"not within {seconds} s"
        time.sleep(0.25)


@dataclass
class Proxy:
    apis: list[ApiServer]
    port: int
    admin: AdminSocket

    @property
    def api(self) -> ApiServer:
        """The first API server, cp1."""
        return self.apis[0]

    def statistics(self, column: str, backend: str = "kube_api") -> list[str]:
        """The value of each server."""
        with contextlib.suppress(UnreachableError):
            rows = csv.DictReader(self.admin("show stat").splitlines())
            return [row[column] for row in rows if row["# pxname"] == backend and row["svname"].startswith("cp")]
        return [""]

    def statistic(self, column: str) -> str:
        return self.statistics(column)[0]

    def status(self) -> str:
        return self.statistic("status")

    def all_become(self, status: str) -> None:
        until(lambda: set(self.statistics("status")) == {status})

    def open_sessions(self, stack: contextlib.ExitStack) -> list[http.client.HTTPSConnection]:
        """One to each server."""
        self.all_become("UP")
        sessions = [stack.enter_context(self.session()) for _api in self.apis]
        assert [request(session) for session in sessions] == [b"ok"] * len(sessions)
        assert set(self.statistics("scur")) == {"1"}
        return sessions

    def serves_new_clients(self, count: int = 4) -> bool:
        with contextlib.ExitStack() as stack:
            return all(request(stack.enter_context(self.session(5))) == b"ok" for _client in range(count))

    def session(self, timeout: float = 20) -> contextlib.closing[http.client.HTTPSConnection]:
        context = unverified_context()
        return contextlib.closing(http.client.HTTPSConnection(ADDRESS, self.port, timeout=timeout, context=context))

    def becomes(self, status: str, *failing: str) -> None:
        self.api.failing = failing
        until(lambda: self.status() == status)


@contextlib.contextmanager
def api_server(address: str, port: int, certificate: Path) -> Iterator[ApiServer]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate)
    with ApiServer((address, port), Handler) as api:
        api.context = context
        threading.Thread(target=api.serve_forever, args=(0.25,), daemon=True).start()
        try:
            yield api
        finally:
            api.shutdown()


@contextlib.contextmanager
def running_proxy(
    folder: Path, servers: int, check_seconds: int = 1, *, vip: bool = False, balance: str = ""
) -> Iterator[Proxy]:
    command, api_port, trusted = daemon("haproxy"), free_port(), folder / "trusted.pem"
    backends = {f"cp{number}": f"127.0.0.{number}" for number in range(1, servers + 1)}
    certificates = {
        address: self_signed(folder / f"{name}.pem", common_name=name) for name, address in backends.items()
    }
    trusted.write_text("".join(path.read_text() for path in certificates.values()))
    with contextlib.ExitStack() as stack:
        apis = [stack.enter_context(api_server(address, api_port, path)) for address, path in certificates.items()]
        made = Proxy(apis, free_port(), AdminSocket(str(folder / "admin")))
        text = role_template(
            "kube_lb",
            "haproxy.cfg.j2",
            kube_vip=ADDRESS if vip else "",
            kube_api_port=made.port,
            kube_local_proxy=not vip,
            kube_lb_serves_vip=vip,
            kube_lb_local_port=0 if vip else made.port,
            kube_lb_health_port=free_port(),
            kube_lb_max_connections=200,
            kube_lb_backends=backends,
            kube_lb_check_seconds=check_seconds,
            kube_api_bind_port=api_port,
        )
        text = re.sub(r"^ +(user|group|log) .*\n", "", text, flags=re.MULTILINE)
        text = text.replace("/run/haproxy/admin.sock", made.admin.path).replace("bind *:", f"bind {ADDRESS}:")
        text = re.sub(r"balance \w+", f"balance {balance}", text, count=1) if balance else text
        script = folder / "kube-api.lua"
        script.write_text(role_template("kube_lb", "kube-api.lua.j2", kube_lb_check_seconds=check_seconds))
        text = text.replace("/etc/haproxy/kube-api.lua", str(script))
        (folder / "haproxy.cfg").write_text(text.replace("/etc/haproxy/kube-ca.crt", str(trusted)))
        process = stack.enter_context(subprocess.Popen([*command, "-db", "-f", str(folder / "haproxy.cfg")]))
        stack.callback(process.kill)
        yield made


@pytest.fixture
def proxy(tmp_path: Path) -> Iterator[Proxy]:
    with running_proxy(tmp_path, servers=1) as made:
        yield made


def request(session: http.client.HTTPSConnection) -> bytes:
    session.request("GET", "/version")
    return session.getresponse().read()


@pytest.mark.system
def test_only_a_server_that_is_shutting_down_keeps_its_sessions(tmp_path: Path) -> None:
    with running_proxy(tmp_path, servers=2) as proxy, contextlib.ExitStack() as stack:
        sessions = proxy.open_sessions(stack)
        proxy.becomes("NOLB", "shutdown")
        assert proxy.serves_new_clients()
        assert proxy.statistic("stot") == "1"

        proxy.becomes("UP")
        assert [request(session) for session in sessions] == [b"ok", b"ok"]

        proxy.becomes("DOWN", "etcd", "shutdown")
        until(lambda: proxy.statistics("scur") == ["0", "1"], CLOSE_SECONDS)
        proxy.becomes("UP")
        proxy.becomes("DOWN", "informer-sync")


@pytest.mark.system
@pytest.mark.parametrize("fault", ["frozen", "without etcd"])
def test_one_failed_server_loses_its_clients_at_once(tmp_path: Path, fault: str) -> None:
    with running_proxy(tmp_path, servers=3) as proxy, contextlib.ExitStack() as stack:
        proxy.open_sessions(stack)
        if fault == "frozen":
            proxy.api.freeze()
        else:
            proxy.api.readyz_seconds, proxy.api.failing = ETCD_SECONDS, ("etcd",)
        until(lambda: proxy.status() == "DOWN")
        until(lambda: proxy.statistics("scur") == ["0", "1", "1"], CLOSE_SECONDS)
        assert proxy.serves_new_clients()
        assert (proxy.statistic("stot"), proxy.statistics("stot", FALLBACK)) == ("1", ["0", "0", "0"])


@pytest.mark.system
@pytest.mark.parametrize(
    ("servers", "check_seconds", "vip", "slowness"),
    [
        (1, 1, False, {"readyz_seconds": ETCD_SECONDS, "failing": ("etcd",)}),
        (3, 1, False, {"handshake_seconds": 1.3}),
        (3, 1, True, {"readyz_seconds": 1.3}),
        (3, 5, False, {"readyz_seconds": 2.5}),
    ],
)
def test_slowness_of_all_servers_cuts_off_no_client(
    tmp_path: Path, servers: int, check_seconds: int, vip: bool, slowness: dict[str, Any]
) -> None:
    with running_proxy(tmp_path, servers, check_seconds, vip=vip) as proxy, contextlib.ExitStack() as stack:
        sessions = proxy.open_sessions(stack)
        # Until its first check has passed, a single failure marks a server down.
        until(lambda: all("L7OK" in status for status in proxy.statistics("check_status", "kube_api_checks")))
        for api in proxy.apis:
            vars(api).update(slowness)
        proxy.all_become("DOWN")
        sessions.append(stack.enter_context(proxy.session()))
        assert {request(session) for session in sessions} == {b"ok"}
        assert backends_up(read_servers(proxy.admin, "kube_api")) == 0, "the safety checks must see the problem"

        for api in proxy.apis:
            api.readyz_seconds, api.handshake_seconds, api.failing = 0, 0, ()
        proxy.all_become("UP")
        assert {request(session) for session in sessions} == {b"ok"}


@pytest.mark.system
def test_the_fallback_omits_servers_that_are_withdrawn_frozen_or_dead(tmp_path: Path) -> None:
    with running_proxy(tmp_path, servers=5, vip=True) as proxy, contextlib.ExitStack() as stack:
        proxy.open_sessions(stack)
        slow, _drained, _disabled, frozen, dead = proxy.apis
        proxy.admin("set server kube_api/cp2 state drain; set server kube_api/cp3 state maint")
        slow.readyz_seconds = 1.3
        frozen.freeze()
        dead.shutdown()
        dead.server_close()
        until(lambda: proxy.statistics("status") == ["DOWN", "DRAIN", "MAINT", "DOWN", "DOWN"])
        until(lambda: proxy.statistics("status", FALLBACK)[3] in {"DRAIN", "DOWN"}, CLOSE_SECONDS)
        assert proxy.serves_new_clients()
        assert proxy.statistics("stot", FALLBACK) == ["4", "0", "0", "0", "0"]
        kept, drained, disabled, _frozen, lost = proxy.statistics("scur")
        assert (kept, drained, disabled, lost) == ("1", "1", "0", "0")

        stack.enter_context(proxy.session()).connect()
        until(lambda: read_servers(proxy.admin, "kube_api")["cp1"].sessions == 2)
        proxy.admin("set server kube_api/cp2 state ready")
        until(lambda: read_servers(proxy.admin, "kube_api")["cp1"].sessions == 0)
        assert proxy.statistics("status", FALLBACK)[1] == "UP"


@pytest.mark.system
def test_a_server_that_is_still_starting_gets_no_clients(proxy: Proxy) -> None:
    proxy.becomes("UP")
    wait_for_proxy(ADDRESS, proxy.port, 5)
    proxy.becomes("DOWN", "etcd", HOOKS[-1])
    until(lambda: proxy.statistics("status", FALLBACK) == ["DOWN"])
    with pytest.raises(UnreachableError, match="reaches no API server"):
        wait_for_proxy(ADDRESS, proxy.port, 0)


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


@pytest.mark.system
@pytest.mark.parametrize(("balance", "is_local"), [("leastconn", True), ("leastconn", False), ("random", False)])
def test_the_renewal_timer_counts_the_servers_with_any_balancing_rule(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, balance: str, is_local: bool
) -> None:
    with (
        running_proxy(tmp_path, servers=3, vip=not is_local, balance=balance) as proxy,
        contextlib.ExitStack() as stack,
    ):

        def count() -> int:
            own_server = (ADDRESS, proxy.api.server_port)
            return in_service.servers_behind((ADDRESS, proxy.port), own_server, 2, proxy.admin.path if is_local else "")

        if not is_local:
            monkeypatch.setattr(in_service, "is_served_here", lambda _endpoint: False)
            monkeypatch.setattr(in_service, "MAX_CONNECTIONS", 40)
        proxy.all_become("UP")
        # The timer's own server has restarted last, so the others have all the long-lived connections.
        proxy.admin("set server kube_api/cp1 state drain")
        for _watch in range(30):
            stack.enter_context(proxy.session()).connect()
        proxy.admin("set server kube_api/cp1 state ready")
        assert count() == (3 if is_local else 2)

        proxy.admin("set server kube_api/cp2 state drain; set server kube_api/cp3 state drain")
        assert count() == 1
        proxy.admin("set server kube_api/cp1 state drain")
        until(lambda: set(proxy.statistics("status", FALLBACK)) == {"DRAIN"})
        assert count() == 0


@pytest.mark.system
def test_the_prober_puts_a_patient_client_on_each_server(tmp_path: Path) -> None:
    with running_proxy(tmp_path, servers=3) as proxy, contextlib.ExitStack() as stack:
        proxy.all_become("UP")
        proxy.admin("set server kube_api/cp1 state drain")
        for _watch in range(6):
            stack.enter_context(proxy.session()).connect()
        url = f"https://{ADDRESS}:{proxy.port}"
        new_channel = partial(Channel, url, Credentials(unverified_context()), patient.TIMEOUT, kept=True)
        proxy.admin("set server kube_api/cp1 state ready")
        channels = patient.one_on_each_server(new_channel, 3, url)
        for channel in channels:
            stack.callback(channel.close)
        assert [channel.send(ProbeRequest("GET", "/version")).status for channel in channels] == [200] * 3
        until(lambda: proxy.statistics("scur") == ["1", "4", "4"])
