# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove a pod network that is no longer in use."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Protocol

from ..common.next_steps import NextStep, Rerun
from ..errors import ApiError, RefusedError
from ..kube.client import node_path
from ..kube.discovery import Resource
from ..kube.manifest import title
from .migration import NODE_CONFIG
from .running import (
    AGENT_TAINT,
    SERVED_LABEL,
    NetworkApi,
    RunningNetworks,
    has_agent_taint,
    parse_networks,
    read_networks,
)
from .settings import CILIUM, FLANNEL

Object = dict[str, Any]
CONFLICT, TRIES = 409, 5


class RemovalApi(NetworkApi, Protocol):
    """The part of the Kubernetes client that is needed here."""

    def patch(self, path: str, body: Object) -> Object: ...

    def delete(self, path: str, uid: str = "") -> bool: ...

    def resource(self, obj: Object) -> Resource: ...


def refuse_used(running: RunningNetworks, provider: str) -> None:
    """Refuse to remove a provider that pods still use, because they would lose connectivity."""
    if provider not in running.versions:
        return  # An interrupted run has already removed it.
    counts = {name: node.outside if provider == FLANNEL else node.inside for name, node in running.nodes.items()}
    used = [f"{count} pods on {name}" for name, count in counts.items() if count]
    if provider == FLANNEL and (CILIUM not in running.versions or running.is_second):
        used = ["Cilium does not serve all nodes yet"]
    if provider == CILIUM and FLANNEL not in running.versions:
        used = ["there is no other pod network"]
    if used:
        raise RefusedError(
            f"{provider} is still needed. Nothing was removed",
            found=", ".join(used),
            next_step=NextStep(Rerun(), ": it moves the remaining pods"),
        )


def _delete(api: RemovalApi, obj: Object) -> bool:
    """Delete the object. If the API no longer serves its kind, there is nothing to delete."""
    try:
        path = api.resource(obj).path(obj)
    except ApiError as exc:
        if exc.status == 404:
            return False
        raise
    return api.delete(path)


def _remove_taint(api: RemovalApi, name: str) -> None:
    """The patch replaces all taints, so it is repeated if another client changes the node in between."""
    for attempt in range(1, TRIES + 1):
        node = api.find(node_path(name))
        if node is None:
            return
        kept = [taint for taint in node["spec"].get("taints") or () if taint["key"] != AGENT_TAINT]
        version = node["metadata"].get("resourceVersion")
        try:
            api.patch(node_path(name), {"metadata": {"resourceVersion": version}, "spec": {"taints": kept}})
        except ApiError as exc:
            if exc.status != CONFLICT or attempt == TRIES:
                raise
        else:
            return


def remove_network(api: RemovalApi, provider: str, objects: Sequence[Object], *, restored: bool = False) -> list[str]:
    """Delete the provider's objects in reverse order of application, and return the steps.

    restored: the pods have the addresses that a snapshot recorded, which no node uses.
    """
    refuse_used(parse_networks(read_networks(api, nodes=not restored)), provider)
    steps = [f"delete {title(obj)}" for obj in (NODE_CONFIG, *reversed(objects)) if _delete(api, obj)]
    for node in api.list(node_path()):
        name = node["metadata"]["name"]
        if SERVED_LABEL in (node["metadata"].get("labels") or {}):
            api.patch(node_path(name), {"metadata": {"labels": {SERVED_LABEL: None}}})
            steps.append(f"remove the label {SERVED_LABEL} from {name}")
        # The operator has lost its permissions by now, so it cannot set the taint again.
        if provider == CILIUM and has_agent_taint(node):
            _remove_taint(api, name)
            steps.append(f"remove the taint {AGENT_TAINT} from {name}")
    return steps
