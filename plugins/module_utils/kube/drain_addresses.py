# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the addresses of LoadBalancer Services away from a node before its pods are evicted.

A cordon does not move them, but the exclusion label does. kube-proxy ignores that label, so the node keeps forwarding
the requests that still reach it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ..common import polling
from .client import KubeApi, node_path
from .node import EXCLUSION_ANNOTATION, is_ready
from .node_labels import managed_settings
from .service_addresses import candidates, eligible_nodes, read_announcers, read_services
from .workloads import LABEL

# kubeadm sets the label with an empty value.
VALUE = "true"
POLL_SECONDS, MOVE_SECONDS = 0.25, 15.0
# Time for neighbors to learn the new owner and for requests in flight to finish.
SETTLE_SECONDS = 2.0
# Other load balancers, and MetalLB in BGP mode, do not report a handover, so they get a fixed time.
UNREPORTED_SECONDS = 5.0
Object = Mapping[str, Any]


@dataclass(frozen=True)
class AddressMove:
    """The effect of excluding a node from load balancers."""

    exclude: bool = False
    # The Services that MetalLB announces from the node.
    announced: tuple[str, ...] = ()
    # Whether the node may receive traffic for a Service whose announcer is not known.
    unreported: bool = False
    # The Services that no other node could announce.
    stranded: tuple[str, ...] = ()


def plan_move(api: KubeApi, node: Object) -> AddressMove:
    """Exclude the node only if that moves an address, or keeps one from moving here, and no Service loses its own."""
    name = node["metadata"]["name"]
    if LABEL in (node["metadata"].get("labels") or {}) or not is_ready(node):
        return AddressMove()
    services = read_services(api)
    if not services:
        return AddressMove()
    others = [other for other in api.list(node_path()) if other["metadata"]["name"] != name]
    eligible = eligible_nodes(api, [node, *others], name)
    possible = {service.title: candidates(api, service, eligible) for service in services}
    served = [title for title, nodes in possible.items() if name in nodes]
    stranded = tuple(title for title in served if possible[title] == {name})
    if stranded or not served:
        return AddressMove(stranded=stranded)
    announcers = read_announcers(api)
    announced = tuple(title for title in served if name in announcers.get(title, ()))
    return AddressMove(True, announced, any(title not in announcers for title in served))


def wait_for_move(api: KubeApi, name: str, move: AddressMove, clock: polling.Clock) -> list[str]:
    """Wait until other nodes announce the addresses. Returns the Services that no other node has taken over."""
    waiting = polling.wait(lambda: _not_moved(api, name, move.announced), MOVE_SECONDS, POLL_SECONDS, clock)
    if not waiting and (move.announced or move.unreported):
        clock.sleep(UNREPORTED_SECONDS if move.unreported else SETTLE_SECONDS)
    return waiting


def _not_moved(api: KubeApi, name: str, titles: Collection[str]) -> list[str]:
    announcers = read_announcers(api) if titles else {}
    return [title for title in titles if not announcers.get(title, set()) - {name}]


def exclude_patch(node: Object) -> dict[str, Any] | None:
    """The patch that sets the label and marks it as ours. None if the node has the label already."""
    if LABEL in (node["metadata"].get("labels") or {}):
        return None
    return _patch(node, {"labels": {LABEL: VALUE}, "annotations": {EXCLUSION_ANNOTATION: VALUE}})


def include_patch(node: Object) -> dict[str, Any] | None:
    """The patch that undoes exclude_patch. The label stays if the inventory or the user has set it in the meantime."""
    metadata = node["metadata"]
    if EXCLUSION_ANNOTATION not in (metadata.get("annotations") or {}):
        return None
    is_ours = (metadata.get("labels") or {}).get(LABEL) == VALUE and LABEL not in managed_settings(node).labels
    return _patch(node, {"labels": {LABEL: None} if is_ours else {}, "annotations": {EXCLUSION_ANNOTATION: None}})


def _patch(node: Object, metadata: Object) -> dict[str, Any]:
    return {"metadata": {**metadata, "resourceVersion": node["metadata"]["resourceVersion"]}}
