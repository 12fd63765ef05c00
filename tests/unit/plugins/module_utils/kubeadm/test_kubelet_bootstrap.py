"""A joining control plane's kubelet is restarted once, and only if it is still waiting for its certificate."""

from __future__ import annotations

import threading

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import kubelet_bootstrap as subject

ENDPOINT = {"advertiseAddress": "2001:db8::2", "bindPort": 7443}
CONTROL_PLANE = [{"kind": "JoinConfiguration", "controlPlane": {"localAPIEndpoint": ENDPOINT}}]


class FakeNode:
    """Its API server gives these answers, and repeats the last one."""

    def __init__(self, *answers: bool, certificate: bool = False, restart_fails: bool = False) -> None:
        self.answers = list(answers)
        self.certificate = certificate
        self.restart_fails = restart_fails
        self.answered = threading.Event()
        self.urls: set[str] = set()
        self.restarts = 0

    def exists(self, path: str) -> bool:
        return self.certificate

    def api_ready(self, url: str) -> bool:
        self.urls.add(url)
        if len(self.answers) > 1:
            return self.answers.pop(0)
        self.answered.set()
        return self.answers[0]

    def restart(self) -> None:
        self.restarts += 1
        if self.restart_fails:
            raise CommandError("The kubelet could not be restarted", where="systemctl", next_step="Read its log")


@pytest.fixture(autouse=True)
def quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subject, "POLL_SECONDS", 0.001)


@pytest.mark.filterwarnings("error::pytest.PytestUnhandledThreadExceptionWarning")
@pytest.mark.parametrize(
    ("answers", "state", "restarts"),
    [
        pytest.param((False, False, True), {}, 1, id="waits for its certificate"),
        pytest.param((False, True), {"restart_fails": True}, 1, id="a failed restart is left to kubeadm"),
        pytest.param((False, True), {"certificate": True}, 0, id="has its certificate"),
        pytest.param((False, False), {}, 0, id="the API server never starts"),
        pytest.param((True,), {}, 0, id="an API server was running before"),
    ],
)
def test_restarts(answers: tuple[bool, ...], state: dict[str, bool], restarts: int) -> None:
    node = FakeNode(*answers, **state)
    with subject.prompt_bootstrap(node, node.restart, CONTROL_PLANE):
        assert node.answered.wait(30)
    assert node.restarts == restarts
    assert node.urls == {"https://[2001:db8::2]:7443"}


def test_a_worker_is_not_watched() -> None:
    node = FakeNode(False, True)
    with subject.prompt_bootstrap(node, node.restart, [{"kind": "JoinConfiguration"}]):
        pass
    assert not node.urls


def test_a_failed_join_stops_the_watcher() -> None:
    node, threads = FakeNode(False), set(threading.enumerate())
    with pytest.raises(TimeoutError), subject.prompt_bootstrap(node, node.restart, CONTROL_PLANE):
        raise TimeoutError
    assert set(threading.enumerate()) <= threads
