# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart flannel on all nodes at once, because it reads its backend only at startup.

Nodes with different backends ignore each other, so a rolling restart would split the cluster for its whole duration.
"""

from __future__ import annotations

from collections.abc import Collection

from ..common import polling
from ..common.next_steps import CONTROLLER, OR, THEN_RERUN, Manual, NextStep, Shell
from ..common.report_rows import names
from ..errors import CommandError, RefusedError
from ..kube.client import KubeApi
from ..kube.node import is_ready
from ..kube.pod_templates import field_at
from ..kube.webhooks import CREATE, Write, read_webhooks
from .flannel import WIREGUARD
from .running import DAEMONS, Object
from .settings import FLANNEL

NODES, NAMESPACE = "/api/v1/nodes", DAEMONS[FLANNEL][0]
PODS, SELECTOR = f"/api/v1/namespaces/{NAMESPACE}/pods", {"labelSelector": "app=flannel"}
# flannel sets this annotation once it has created its device.
BACKEND = "flannel.alpha.coreos.com/backend-type"
POLL_SECONDS = 2.0
# The requests without which a new flannel pod cannot start.
STARTUP = (
    *(Write("", resource, CREATE, (NAMESPACE,)) for resource in ("pods", "pods/binding", "serviceaccounts/token")),
    Write("", "nodes/status", ("UPDATE",), ()),
)


def _backend(node: Object) -> str:
    return str(field_at(node, "metadata", "annotations", BACKEND) or "")


def check_restart(api: KubeApi, expected: Collection[str]) -> None:
    """Raise RefusedError if a node would be left behind, or if flannel could not start again."""
    nodes = {node["metadata"]["name"]: node for node in api.list(NODES)}
    what = "flannel's backend can only be switched on all nodes together"
    if unknown := sorted(set(nodes) - set(expected)):
        step = NextStep(Manual("Add them to the inventory, or remove them from the cluster"), ", ", THEN_RERUN)
        raise RefusedError(what, where=names(unknown), found="nodes that are not in the inventory", next_step=step)
    if down := [name for name, node in nodes.items() if not is_ready(node)]:
        step = NextStep(Manual("Repair or remove them"), ", ", THEN_RERUN)
        raise RefusedError(what, where=names(down), found="nodes that are not Ready", next_step=step)
    # A VXLAN device keeps working without flannel, but flannel deletes its WireGuard device when it stops.
    if WIREGUARD in map(_backend, nodes.values()):
        _check_webhooks(api)


def _check_webhooks(api: KubeApi) -> None:
    for hook in read_webhooks(api.get):
        if hook.backend and not hook.backend.external_name and (needed := hook.intercepted(STARTUP)):
            raise RefusedError(
                "flannel could not start again, because an admission webhook is unreachable while flannel is down",
                where=hook.spec["name"],
                found=f"it fails closed, and intercepts flannel's {', '.join(needed)}",
                next_step=NextStep(
                    Manual(f"Exclude the namespace {NAMESPACE} from it"),
                    OR,
                    ", or let it fail open until the switch is done: ",
                    Shell(hook.bypass, CONTROLLER),
                ),
            )


def restart_all(api: KubeApi, backend: str, seconds: float, clock: polling.Clock = polling.SYSTEM_CLOCK) -> None:
    """Delete flannel's pods, and wait until every node has a new one that uses this backend."""
    old = {pod["metadata"]["uid"]: pod["metadata"]["name"] for pod in api.list(PODS, SELECTOR)}
    for uid, name in old.items():
        api.delete(f"{PODS}/{name}", uid)

    def waiting_nodes() -> list[str]:
        pods = (pod for pod in api.list(PODS, SELECTOR) if pod["metadata"]["uid"] not in old)
        restarted = {pod["spec"].get("nodeName") for pod in pods if is_ready(pod)}
        backends = {node["metadata"]["name"]: _backend(node) for node in api.list(NODES)}
        return [name for name, used in backends.items() if name not in restarted or used != backend]

    if late := polling.wait(waiting_nodes, seconds, POLL_SECONDS, clock):
        logs = Shell(f"kubectl -n {NAMESPACE} logs -l app=flannel -c flannel --prefix", CONTROLLER)
        raise CommandError(
            f"flannel has not started with {backend} after {seconds:.0f} s. Pod traffic between nodes may be down",
            where=names(late),
            next_step=NextStep(
                "Find the cause (", logs, "), ", THEN_RERUN, ". To roll back, set kube_cni_flannel_backend back first"
            ),
        )
