# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How an eviction guard that cannot reach the API endpoint learns whether another control plane can.

It creates a Lease through its local API server. Every other guard looks for that Lease through the endpoint, and
deletes it. The deletion proves that the endpoint works, needs no clock, and leaves nothing behind.
"""

from __future__ import annotations

from collections.abc import Callable

from .client import APPLY, KubeApi

COLLECTION = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
NAME = "quorum-kubeadm-endpoint-query"
PATH = f"{COLLECTION}/{NAME}"


def open_query(api: KubeApi) -> str:
    """The UID of the query that no guard has answered yet, or ""."""
    lease = api.find(PATH)
    return str(lease["metadata"]["uid"]) if lease else ""


def send_query(api: KubeApi) -> str:
    """Create the query, or share the one of another guard. Returns its UID.

    It is applied, because RBAC cannot limit a POST to one name.
    """
    lease = api.patch(
        PATH, {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": NAME}}, APPLY
    )
    return str(lease["metadata"]["uid"])


def answer_query(through_endpoint: KubeApi, holds_endpoint: Callable[[], bool]) -> None:
    """The holder of the VIP does not answer, because it reaches the endpoint even if no other machine does."""
    if open_query(through_endpoint) and not holds_endpoint():
        through_endpoint.delete(PATH)
