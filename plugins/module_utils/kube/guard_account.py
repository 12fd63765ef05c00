# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The eviction guard's service account, which can extend node Leases and little else."""

from __future__ import annotations

from .client import KubeApi, Object
from .endpoint_query import NAME as QUERY

NAME, NAMESPACE = "quorum-kubeadm-eviction-guard", "kube-system"
RBAC, COORDINATION = "rbac.authorization.k8s.io", "coordination.k8s.io"
# By namespace. The rule for "" applies to the cluster.
RULES: dict[str, Object] = {
    "": {"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]},
    "kube-node-lease": {"apiGroups": [COORDINATION], "resources": ["leases"], "verbs": ["list", "patch"]},
    NAMESPACE: {
        "apiGroups": [COORDINATION],
        "resources": ["leases"],
        "resourceNames": [QUERY],
        "verbs": ["get", "create", "patch", "delete"],
    },
}
TOKEN_SECONDS = 24 * 3600


def _objects() -> list[Object]:
    account = {"name": NAME, "namespace": NAMESPACE}
    found: list[Object] = [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account}]
    for namespace, rule in RULES.items():
        kind = "Role" if namespace else "ClusterRole"
        shared = {
            "apiVersion": f"{RBAC}/v1",
            "metadata": {**account, "namespace": namespace} if namespace else {"name": NAME},
        }
        role, subject = {"apiGroup": RBAC, "kind": kind, "name": NAME}, {"kind": "ServiceAccount", **account}
        found.append({**shared, "kind": kind, "rules": [rule]})
        found.append({**shared, "kind": f"{kind}Binding", "roleRef": role, "subjects": [subject]})
    return found


def create_account(api: KubeApi) -> None:
    """Create the account and its permissions, or repair them."""
    for obj in _objects():
        api.apply(obj)


def delete_account(api: KubeApi) -> None:
    """This revokes all of its tokens."""
    for obj in _objects():
        api.delete(api.resource(obj).path(obj))


def request_token(api: KubeApi) -> str:
    path = f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts/{NAME}/token"
    body = {
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"expirationSeconds": TOKEN_SECONDS},
    }
    return str(api.parsed(api.raw("POST", path, body), "POST", path)["status"]["token"])
