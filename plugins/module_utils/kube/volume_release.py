# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detach a dead machine's volumes, so that pods on other nodes can use them immediately.

Kubernetes waits 6 minutes for the kubelet to unmount them, even if the Node has been deleted. It skips the wait for a
node with the out-of-service taint.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from ..common import polling
from ..errors import ApiError
from .client import KubeApi, node_path

ATTACHMENTS = "/apis/storage.k8s.io/v1/volumeattachments"
OUT_OF_SERVICE = {"key": "node.kubernetes.io/out-of-service", "value": "nodeshutdown", "effect": "NoExecute"}
TRIES = 5
POLL_SECONDS = 1.0
# The storage driver does the detaching. If it is slow, Kubernetes keeps trying after the Node has been deleted.
DETACH_SECONDS = 90.0


def attached_volumes(api: KubeApi, name: str) -> list[str]:
    """List the volumes attached to this node, from its VolumeAttachments or else from the Node's status."""
    attachments = [item for item in api.list(ATTACHMENTS) if item["spec"]["nodeName"] == name]
    volumes = [item["spec"]["source"].get("persistentVolumeName") or item["metadata"]["name"] for item in attachments]
    if volumes:
        return sorted(volumes)
    # Some volume types have no VolumeAttachment.
    status = (api.find(node_path(name)) or {}).get("status") or {}
    return sorted(str(volume["name"]) for volume in status.get("volumesAttached") or [])


def take_out_of_service(api: KubeApi, name: str) -> None:
    """Add the out-of-service taint. Does nothing if the Node already has it or no longer exists."""
    for attempt in range(1, TRIES + 1):
        node: dict[str, Any] | None = api.find(node_path(name))
        taints = ((node or {}).get("spec") or {}).get("taints") or []
        if node is None or any(taint["key"] == OUT_OF_SERVICE["key"] for taint in taints):
            return
        version = node["metadata"].get("resourceVersion")
        patch = {"metadata": {"resourceVersion": version}, "spec": {"taints": [*taints, OUT_OF_SERVICE]}}
        try:
            api.patch(node_path(name), patch)
        except ApiError as exc:
            # The node controller also changes the taints of a dead node, so conflicts are expected.
            if exc.status != 409 or attempt == TRIES:
                raise
        else:
            return


def wait_until_detached(
    api: KubeApi,
    name: str,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> list[str]:
    """Returns the volumes that are still attached after DETACH_SECONDS. A dry run does not wait."""
    if api.dry_run:
        return []
    return polling.wait(lambda: attached_volumes(api, name), DETACH_SECONDS, POLL_SECONDS, polling.Clock(clock, sleep))
