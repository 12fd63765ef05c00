"""endpoint_check against listeners on loopback."""

from __future__ import annotations

import socket
import threading

import pytest

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.reachability import wait_for_endpoint


def test_it_waits_for_a_load_balancer_that_starts_late() -> None:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        threading.Timer(0.2, listener.listen).start()
        wait_for_endpoint("127.0.0.1", listener.getsockname()[1], 30, keepalived=True)
        listener.accept()[0].close()


@pytest.mark.parametrize(("keepalived", "advice"), [(True, "port security"), (False, "your load balancer forwards")])
def test_a_failure_names_the_endpoint_and_the_likely_causes(keepalived: bool, advice: str) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        with pytest.raises(UnreachableError, match=f"kube_vip 127.0.0.1, port {port}.*refused.*{advice}"):
            wait_for_endpoint("127.0.0.1", port, 0, keepalived=keepalived)
