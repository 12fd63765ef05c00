"""Whether the controller can reach the API servers. The tests connect only to loopback."""

from __future__ import annotations

import errno
import socket
import time

import pytest

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import reachability as subject


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def test_a_server_and_a_machine_without_one_both_answer() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert subject.reaches_any([f"https://127.0.0.1:{server.getsockname()[1]}"], 5)
    assert subject.reaches_any([f"https://127.0.0.1:{free_port()}"], 5), "refused: a fresh machine"


def test_only_a_server_counts_as_listening() -> None:
    fresh = f"https://127.0.0.1:{free_port()}"
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert subject.reaches_any([fresh, f"https://127.0.0.1:{server.getsockname()[1]}"], 5, subject.LISTENING)
    assert not subject.reaches_any([fresh], 5, subject.LISTENING)


def test_a_network_without_a_way_is_silent_for_a_moment_only(monkeypatch: pytest.MonkeyPatch) -> None:
    """Behind a jump host, either no packet comes back or the router reports that there is no route."""
    urls = ["https://127.0.0.1:1", "https://127.0.0.2:1"]
    for code in (errno.EINPROGRESS, errno.ENETUNREACH):

        class Silent(socket.socket):
            def connect_ex(self, _address: object, code: int = code) -> int:
                return code

        monkeypatch.setattr(subject.socket, "socket", Silent)
        waited: list[float] = []

        def wait(_self: object, left: float, waited: list[float] = waited) -> list[object]:
            waited.append(left)
            time.sleep(left)
            return []

        monkeypatch.setattr(subject.selectors.DefaultSelector, "select", wait)
        assert not subject.reaches_any(urls, 0.1)
        # Check the timeouts instead of the elapsed time, which is longer on a busy machine.
        assert all(left <= 0.1 for left in waited)
        assert len(waited) <= 2
    assert not subject.reaches_any([], 0.1)


def test_no_name_is_resolved_if_an_address_answers(monkeypatch: pytest.MonkeyPatch) -> None:
    """An unresponsive DNS server would delay every run by many seconds."""
    asked: list[str] = []
    resolve = socket.getaddrinfo

    def note(host: str, *given: int, **options: int) -> object:
        asked.append(host)
        return resolve("127.0.0.1", *given, **options)

    monkeypatch.setattr(subject.socket, "getaddrinfo", note)
    port = free_port()
    assert subject.reaches_any([f"https://k8s.example.com:{port}", f"https://127.0.0.1:{port}"], 5)
    assert asked == ["127.0.0.1"]
    assert subject.reaches_any([f"https://k8s.example.com:{port}"], 5)
