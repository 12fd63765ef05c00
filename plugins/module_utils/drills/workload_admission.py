# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that admission policies allow the pods that measure a change of the pod network."""

from __future__ import annotations

from typing import Any, Protocol

from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import ApiError, RefusedError
from ..kube.admission import is_denial
from ..verify import probe_manifests
from .workload import NAME, NAMESPACE, workload_objects

# A dry run stores no namespace, so the objects are tried in existing ones. Policies often single out one of the two.
STAND_INS = ("default", "kube-public")
PROBE = "quorum-kubeadm-dry-run"
Object = dict[str, Any]


class DryRunApi(Protocol):
    """A Kubernetes client that is in dry-run mode."""

    def create(self, path: str, body: Object) -> Object: ...


def _objects(image: str) -> list[tuple[str, Object]]:
    pods = f"/api/v1/namespaces/{NAMESPACE}/pods"
    objects = workload_objects(image)
    template = next(body["spec"]["template"] for _path, body in objects if body["kind"] == "Deployment")
    web = {**template, "apiVersion": "v1", "kind": "Pod", "metadata": {**template["metadata"], "name": NAME}}
    return [*objects, (pods, web), (pods, probe_manifests.pod_object(PROBE, "", image))]


def _denial(api: DryRunApi, path: str, body: Object) -> str:
    """Other errors, such as a name that is taken in the stand-in namespace, say nothing about policies."""
    try:
        api.create(path, body)
    except ApiError as exc:
        return exc.found if is_denial(exc.found) else ""
    return ""


def check_workload(api: DryRunApi, image: str) -> None:
    """Raises RefusedError for the first object that is denied in every stand-in namespace."""
    for path, body in _objects(image):
        denials = [_denial(api, path.replace(NAMESPACE, name), body) for name in STAND_INS]
        if all(denials):
            raise RefusedError(
                "An admission policy denies the test workload that protects a change of the pod network",
                where=f"{body['kind']} {body['metadata']['name']}, in a dry run",
                found=denials[0],
                next_step=NextStep(
                    f"Exempt the namespaces quorum-* and {STAND_INS[-1]} from the policy while the pod network "
                    "changes, ",
                    THEN_RERUN,
                ),
            )
