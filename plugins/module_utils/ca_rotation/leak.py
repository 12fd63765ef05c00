# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shut out a leaked admin.conf, and list what its holder may have left behind.

Kubernetes cannot revoke a certificate, but admin.conf gets its permissions from one binding of one group. That group is
replaced with a random one, which only the reissued admin.conf files have, until the old CA is dropped.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from ..common.times import format_time
from ..common.unchecked import rows
from ..kube.client import KubeApi, secret_path, token_secrets
from .cluster import ADMISSION, REQUESTS, name_of

ADMINS = "kubeadm:cluster-admins"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
BINDING = f"{RBAC}/clusterrolebindings/{ADMINS}"
# The kinds that can grant access or run code.
SUSPECTS = {
    "ClusterRoleBinding": f"{RBAC}/clusterrolebindings",
    "RoleBinding": f"{RBAC}/rolebindings",
    "ClusterRole": f"{RBAC}/clusterroles",
    "Role": f"{RBAC}/roles",
    "ServiceAccount": "/api/v1/serviceaccounts",
    "Secret": "/api/v1/secrets",
    "CertificateSigningRequest": REQUESTS,
    "MutatingWebhookConfiguration": f"{ADMISSION}/mutatingwebhookconfigurations",
    "ValidatingWebhookConfiguration": f"{ADMISSION}/validatingwebhookconfigurations",
    "DaemonSet": "/apis/apps/v1/daemonsets",
    "Deployment": "/apis/apps/v1/deployments",
    "StatefulSet": "/apis/apps/v1/statefulsets",
    "CronJob": "/apis/batch/v1/cronjobs",
    "Job": "/apis/batch/v1/jobs",
    "Pod": "/api/v1/pods",
}


def set_admin_group(api: KubeApi, group: str, *, bound: bool) -> bool:
    """Add a group to kubeadm's binding, or remove it. Other subjects stay."""
    binding = api.get(BINDING)
    subjects = list(binding.get("subjects") or ())
    others = [one for one in subjects if (one["kind"], one["name"]) != ("Group", group)]
    if bound == (others != subjects):
        return False
    added = [{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": group}] if bound else []
    version = {"resourceVersion": binding["metadata"]["resourceVersion"]}
    api.patch(BINDING, {"metadata": version, "subjects": others + added})
    return True


def shut_out(api: KubeApi) -> bool:
    """Bootstrap tokens are deleted as well, because they would get a node's certificate from the new CA."""
    unbound = set_admin_group(api, ADMINS, bound=False)
    deleted = [api.delete(secret_path(secret["metadata"]["name"])) for secret in token_secrets(api)]
    return unbound or any(deleted)


def _last_write(metadata: Mapping[str, Any]) -> tuple[str, str]:
    """The time and the field manager of the last write, other than to the status."""
    writes = [one for one in rows(metadata.get("managedFields")) if not one.get("subresource")]
    return max(
        [(metadata["creationTimestamp"], ""), *((one.get("time") or "", one.get("manager") or "") for one in writes)]
    )


def recent_objects(api: KubeApi, days: int) -> list[str]:
    """One line for each object that was created or changed in the last days, newest first.

    Pods that have a controller are left out. An administrator can forge both an owner and the time of a change.
    """
    since, found = format_time(api.now() - timedelta(days=days)), []
    for kind, path in SUSPECTS.items():
        for one in api.pages(path):
            time, manager = _last_write(one["metadata"])
            if time >= since and not (kind == "Pod" and one["metadata"].get("ownerReferences")):
                found.append(f"{time} {kind} {name_of(one)}" + (f" (by {manager})" if manager else ""))
    return sorted(found, reverse=True)
