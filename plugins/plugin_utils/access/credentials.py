# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Credentials for people and pipelines. Each is a token of a dedicated ServiceAccount, which has one role binding.

Kubernetes cannot revoke a client certificate, but it rejects a token once its ServiceAccount is deleted. No
ServiceAccount is used twice, so a new credential neither revives an old one nor changes its permissions.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    CONTROLLER,
    OR,
    NextStep,
    SetVariable,
    Shell,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi, Object
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.access.request import AccessRequest

HOME = "quorum-kubeadm-users"
LABEL = "quorum.kubeadm/credential"
ACCOUNTS = f"/api/v1/namespaces/{HOME}/serviceaccounts"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
RECORDED = ("user", "role", "namespace", "expires", "issuer")


@dataclass(frozen=True)
class IssuedCredential:
    name: str  # of its ServiceAccount
    user: str
    role: str
    namespace: str  # empty for the whole cluster
    expires: str  # RFC 3339 in UTC, which sorts as text
    issuer: str

    @property
    def scope(self) -> str:
        return f"namespace {self.namespace}" if self.namespace else "the whole cluster"

    def matches(self, request: AccessRequest) -> bool:
        return all(getattr(request, key) in ("", getattr(self, key)) for key in ("user", "role", "namespace"))


def read_credentials(api: KubeApi) -> list[IssuedCredential]:
    found = []
    for account in api.list(ACCOUNTS, {"labelSelector": LABEL}):
        notes = account["metadata"].get("annotations") or {}
        recorded = {key: str(notes.get(f"quorum.kubeadm/{key}", "")) for key in RECORDED}
        found.append(IssuedCredential(account["metadata"]["name"], **recorded))
    return sorted(found, key=lambda one: (one.user, one.expires))


def new_credential(api: KubeApi, request: AccessRequest, issuer: str, suffix: str) -> IssuedCredential:
    """suffix: random, to make the name unique. The rest of the name identifies the user in audit logs."""
    name = "-".join([*re.findall("[a-z0-9]+", request.user.lower()[:48]), suffix])
    expires = format_time(api.now() + timedelta(seconds=request.seconds))
    return IssuedCredential(name, request.user, request.role, request.namespace, expires, issuer)


def role_kind(api: KubeApi, request: AccessRequest) -> str:
    """ClusterRole or Role. The API would accept a binding to a role that does not exist."""
    if request.namespace and not api.find(f"/api/v1/namespaces/{request.namespace}"):
        raise InputError(
            "The namespace does not exist. Nothing was changed",
            found=f"kubeconfig_namespace is {request.namespace}",
            next_step=NextStep(
                "Correct the name", OR, ", or run: ", Shell(f"kubectl create namespace {request.namespace}", CONTROLLER)
            ),
        )
    if api.find(f"{RBAC}/clusterroles/{request.role}"):
        return "ClusterRole"
    if request.namespace and api.find(f"{RBAC}/namespaces/{request.namespace}/roles/{request.role}"):
        return "Role"
    raise InputError(
        "The role does not exist. Nothing was changed",
        found=f"no ClusterRole {request.role}"
        + (f", and no such Role in {request.namespace}" if request.namespace else ""),
        next_step=SetVariable("kubeconfig_role").saying(
            "Set kubeconfig_role to view, edit, admin, cluster-admin or a role that you have created"
        ),
    )


def _annotations(credential: IssuedCredential) -> dict[str, str]:
    return {f"quorum.kubeadm/{key}": getattr(credential, key) for key in RECORDED}


def _bindings(namespace: str) -> str:
    return f"{RBAC}/namespaces/{namespace}/rolebindings" if namespace else f"{RBAC}/clusterrolebindings"


def _binding(credential: IssuedCredential, kind: str) -> Object:
    return {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "RoleBinding" if credential.namespace else "ClusterRoleBinding",
        "metadata": {"name": f"{HOME}:{credential.name}", "labels": {LABEL: credential.name}},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": credential.role},
        "subjects": [{"kind": "ServiceAccount", "namespace": HOME, "name": credential.name}],
    }


def issue(
    api: KubeApi, credential: IssuedCredential, kind: str, seconds: int, deliver: Callable[[str], None]
) -> IssuedCredential:
    """Create the credential and pass its token to `deliver`. If any step fails, the credential is deleted again."""
    if not api.find(f"/api/v1/namespaces/{HOME}"):
        api.create("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": HOME}})
    path = f"{ACCOUNTS}/{credential.name}"
    metadata = {"name": credential.name, "labels": {LABEL: credential.name}, "annotations": _annotations(credential)}
    api.create(ACCOUNTS, {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
    try:
        api.create(_bindings(credential.namespace), _binding(credential, kind))
        token_request = {
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "metadata": {"name": credential.name},
            "spec": {"expirationSeconds": seconds},
        }
        status = api.create(f"{path}/token", token_request)["status"]
        # The API server may shorten the lifetime.
        issued = replace(credential, expires=status["expirationTimestamp"])
        api.patch(path, {"metadata": {"annotations": _annotations(issued)}})
        deliver(status["token"])
    except KubeadmError:
        with contextlib.suppress(KubeadmError):
            delete(api, [credential])
        raise
    return issued


def delete(api: KubeApi, credentials: Sequence[IssuedCredential]) -> None:
    """Delete these credentials, and every binding whose credential is gone, as after an interrupted run."""
    for credential in credentials:
        api.delete(f"{ACCOUNTS}/{credential.name}")
    # Bindings are listed first, because a concurrent run creates its ServiceAccount before its binding.
    bindings: list[Mapping[str, Any]] = [
        binding["metadata"]
        for resource in ("clusterrolebindings", "rolebindings")
        for binding in api.list(f"{RBAC}/{resource}", {"labelSelector": LABEL})
    ]
    remaining = {credential.name for credential in read_credentials(api)}
    for binding in bindings:
        if binding["labels"][LABEL] not in remaining:
            api.delete(f"{_bindings(binding.get('namespace', ''))}/{binding['name']}")
