# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recreate the host-network pods of a moved node.

The kubelet soon shows the new address in their status, but their processes still use the old one. The status therefore
cannot tell which pods are outdated.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import quote

from ..common import polling
from ..common.next_steps import CONTROLLER, THEN_RERUN, Manual, NextStep, Shell
from ..errors import CommandError
from ..kube.client import KubeApi, node_path
from ..kube.node import is_ready
from ..kubeadm.node_settled import MIRROR_ANNOTATION
from .rewrite import canonical

Object = Mapping[str, Any]


def node_addresses(node: Object) -> set[str]:
    listed = (node.get("status") or {}).get("addresses") or []
    return set(canonical(one["address"] for one in listed if one["type"] == "InternalIP"))


def _name(pod: Object) -> str:
    return f"{pod['metadata']['namespace']}/{pod['metadata']['name']}"


def _controller(pod: Object) -> str:
    return next((str(one["uid"]) for one in pod["metadata"].get("ownerReferences") or [] if one.get("controller")), "")


def _is_replaceable(pod: Object) -> bool:
    """Whether a controller recreates this host-network pod. Deleting a mirror pod would restart nothing."""
    is_mirror = MIRROR_ANNOTATION in (pod["metadata"].get("annotations") or {})
    is_finished = (pod.get("status") or {}).get("phase") in ("Succeeded", "Failed")
    return bool(pod["spec"].get("hostNetwork") and _controller(pod) and not is_mirror and not is_finished)


def outdated_pods(pods: Sequence[Object]) -> list[Object]:
    return [pod for pod in pods if _is_replaceable(pod)]


def awaited_daemon_sets(deleted: Sequence[Object], now: Sequence[Object]) -> list[str]:
    """The DaemonSets of the deleted pods that have no ready replacement yet."""
    stale = {pod["metadata"]["uid"] for pod in deleted}
    ready = {_controller(pod) for pod in now if is_ready(pod) and pod["metadata"]["uid"] not in stale}
    owners = [one for pod in deleted for one in pod["metadata"]["ownerReferences"]]
    return sorted({one["name"] for one in owners if one["kind"] == "DaemonSet" and one["uid"] not in ready})


def recreate_pods(api: KubeApi, node: str, old: Sequence[str], wait_seconds: float) -> dict[str, Any]:
    """A pod gets its address from the Node, so the Node must be up to date first."""

    def pods() -> list[Object]:
        return [*api.list("/api/v1/pods", {"fieldSelector": f"spec.nodeName={node}"})]

    seconds = 0.0 if api.dry_run else wait_seconds
    kept = polling.wait(lambda: sorted(node_addresses(api.get(node_path(node))) & set(old)), seconds)
    if kept and not api.dry_run:
        raise CommandError(
            f"The Node {node} still has its old address after {wait_seconds:.0f} s",
            where=node_path(node),
            found=", ".join(kept),
            next_step=NextStep(
                Manual("Check the kubelet's log"), " (", Shell("journalctl -u kubelet"), "), ", THEN_RERUN
            ),
        )
    outdated = outdated_pods(pods())
    for pod in outdated:
        metadata = pod["metadata"]
        api.delete(f"/api/v1/namespaces/{quote(metadata['namespace'])}/pods/{quote(metadata['name'])}", metadata["uid"])
    unready = polling.wait(lambda: awaited_daemon_sets(outdated, pods()), seconds)
    if unready and not api.dry_run:
        raise CommandError(
            f"The host-network pods on {node} are not ready after {wait_seconds:.0f} s, so it stays cordoned",
            where=f"DaemonSets {', '.join(unready)}",
            found="no ready pod at the new address",
            next_step=NextStep(
                "Check them with ",
                Shell(f"kubectl get pods -A --field-selector spec.nodeName={node}", CONTROLLER),
                ", ",
                THEN_RERUN,
            ),
        )
    return {"changed": bool(outdated), "deleted": [_name(pod) for pod in outdated]}
