# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resume a join that was interrupted after the kubelet had registered.

kubeadm refuses to join a machine whose Node is Ready, and that check cannot be ignored. So the kubelet is stopped until
the cluster marks the Node NotReady. Its pods keep running.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, Protocol

from ..common import polling
from ..common.next_steps import CONTROLLER, OR, THEN_RERUN, Manual, NextStep, Shell
from ..common.paths import KUBELET_CONF
from ..errors import CommandError, KubeadmError
from ..kube.client import node_path, open_api
from ..kube.node import is_ready
from .advice import NODE_IS_READY
from .run import find_document

Documents = list[dict[str, Any]]

API_SECONDS = 15
POLL_SECONDS, RETRY_SECONDS = 2.0, 10.0
# The node controller marks a node NotReady after 50 s without a heartbeat, and may first need to win an election.
LOST_SECONDS = 180.0


class Kubelet(Protocol):
    """The kubelet's service on this host."""

    def stop(self) -> None: ...

    def start(self) -> None: ...


def is_node_ready(documents: Documents, kubeconfig: str = KUBELET_CONF) -> bool:
    """Whether kubeadm would refuse this join. Queries the join endpoint with the kubelet's certificate.

    Returns False if the query fails: kubeadm makes the same request and reports the error.
    """
    join = find_document(documents, "JoinConfiguration") or {}
    endpoint = join["discovery"]["bootstrapToken"]["apiServerEndpoint"]
    try:
        api = open_api({"kubeconfig": kubeconfig, "endpoints": [f"https://{endpoint}"], "timeout": API_SECONDS}, True)
        node = api.find(node_path(join["nodeRegistration"]["name"]))
    except KubeadmError:
        return False
    return node is not None and is_ready(node)


@contextmanager
def stopped_kubelet(
    kubelet: Kubelet,
    documents: Documents,
    node_ready: Callable[[Documents], bool] = is_node_ready,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> Iterator[None]:
    """Stop the kubelet and wait until its Node is NotReady. kubeadm then joins the node and starts the kubelet."""
    name = (find_document(documents, "JoinConfiguration") or {})["nodeRegistration"]["name"]
    with paused(kubelet):
        if polling.wait(lambda: node_ready(documents), LOST_SECONDS, POLL_SECONDS, polling.Clock(clock, sleep)):
            raise CommandError(
                "The cluster still reports this node as Ready, so kubeadm would refuse to join it again",
                where=f"node {name}",
                found=f"Ready, though its kubelet has been stopped for {LOST_SECONDS:.0f} s",
                next_step=NextStep(
                    NextStep(
                        Manual("Check the controller managers"),
                        " (",
                        Shell("kubectl -n kube-system get pods", CONTROLLER),
                        ")",
                        OR,
                        ", or delete the Node, which its kubelet registers again without your own labels (",
                        Shell(f"kubectl delete node {name}", CONTROLLER),
                        ")",
                    ),
                    ", ",
                    THEN_RERUN,
                    ": it continues here",
                ),
            )
        yield


@contextmanager
def paused(kubelet: Kubelet) -> Iterator[None]:
    """Stop the kubelet for a kubeadm command that starts it again."""
    kubelet.stop()
    try:
        yield
    except KubeadmError:
        # kubeadm may have failed before it started the kubelet.
        with suppress(KubeadmError):
            kubelet.start()
        raise


def when_node_is_lost(join: Callable[[], list[str]], clock: polling.Clock = polling.SYSTEM_CLOCK) -> list[str]:
    """Repeat a join while kubeadm finds the Node Ready. A kubelet with damaged credentials cannot ask beforehand."""
    for _attempt in polling.attempts(LOST_SECONDS, RETRY_SECONDS, clock):
        try:
            return join()
        except CommandError as exc:
            if NODE_IS_READY not in exc.found:
                raise
    return join()
