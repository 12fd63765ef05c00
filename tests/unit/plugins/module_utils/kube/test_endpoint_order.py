# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failover among API endpoints, on real sockets: dead ones are awaited together, and never ahead of a working one."""

from __future__ import annotations

import socket
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import https
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.lease import PATH
from tests.unit.lease_server import LeaseServer, lease_server


@pytest.fixture(name="server")
def _server(tmp_path: Path) -> Iterator[LeaseServer]:
    with lease_server(tmp_path) as server:
        yield server


@pytest.fixture(name="silent")
def _silent() -> Iterator[list[str]]:
    """Endpoints that never finish the TLS handshake."""
    with ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _number in range(6)]
        yield [f"https://127.0.0.1:{listener.getsockname()[1]}" for listener in listeners]


def client(server: LeaseServer, folder: Path, endpoints: list[str]) -> KubeApi:
    kubeconfig = str(server.kubeconfig(folder / "config"))
    return open_api({"kubeconfig": kubeconfig, "endpoints": endpoints, "timeout": 0}, dry_run=True)


def test_a_working_endpoint_does_not_wait_for_the_timeout_of_dead_ones(
    server: LeaseServer, silent: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(https, "CONNECT_SECONDS", 30.0)
    api, began = client(server, tmp_path, [*silent, server.url]), time.monotonic()
    assert api.find(PATH) is None
    assert time.monotonic() - began < 30
    assert (api.endpoint, len(server.store.requests)) == (server.url, 1)


def test_dead_endpoints_share_one_timeout_and_are_reported_in_order(
    server: LeaseServer, silent: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(https, "CONNECT_SECONDS", 1.0)
    api, began = client(server, tmp_path, silent), time.monotonic()
    with pytest.raises(UnreachableError) as caught:
        api.find(PATH)
    assert time.monotonic() - began < len(silent)
    assert caught.value.found == "; ".join(f"{url}: no answer in time" for url in silent)


def test_no_other_endpoint_is_contacted_while_the_first_works(
    server: LeaseServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(https, "HEAD_START_SECONDS", 30.0)
    with socket.create_server(("127.0.0.1", 0)) as other:
        assert client(server, tmp_path, [server.url, f"https://127.0.0.1:{other.getsockname()[1]}"]).find(PATH) is None
        other.setblocking(False)
        with pytest.raises(BlockingIOError):
            other.accept()
