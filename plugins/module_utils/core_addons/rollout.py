# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read CoreDNS and kube-proxy, apply a plan, and roll a change back if its pods do not become available."""

from __future__ import annotations

import itertools
import json
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from ..common import polling
from ..common.next_steps import CONTROLLER, NextStep, Playbook, Shell
from ..common.unchecked import mapping
from ..common.yaml_source import load_yaml
from ..errors import KubeadmError
from ..kube.client import KubeApi, node_path
from ..kube.cluster_info import KUBEADM_CONFIG, cluster_configuration
from ..kube.node import read_node
from ..kube.pod_templates import field_at
from ..kube.spread import spread
from .plan import (
    CONFIG_MAPS,
    COREDNS,
    KUBE_PROXY,
    WORKLOADS,
    AddonChange,
    LiveAddon,
    LiveAddons,
    Patch,
    merged,
    plan_core_addons,
    rollout_progress,
)
from .settings import CoreAddonSettings

RECORD = "quorum-kubeadm-core-addons"
STRATEGIC = "application/strategic-merge-patch+json"
PODS = "/api/v1/namespaces/kube-system/pods"
POLL_SECONDS = 2.0
# A new pod that has crashed this often stops the rollout before the timeout.
MAX_RESTARTS = 2
LABELS = {COREDNS: "kube-dns", KUBE_PROXY: KUBE_PROXY}


def _document(text: str, where: str) -> Mapping[str, Any]:
    try:
        return mapping(load_yaml(text)) if text else {}
    except ValueError as exc:
        step = NextStep("Correct it: ", Shell(f"kubectl -n kube-system edit configmap {where}", CONTROLLER))
        raise KubeadmError("A ConfigMap cannot be parsed", where=where, found=str(exc), next_step=step) from None


def read_live(api: KubeApi, settings: CoreAddonSettings) -> LiveAddons:
    """A cluster without settings and without a record costs one request."""
    record = mapping((api.find(f"{CONFIG_MAPS}/{RECORD}") or {}).get("data"))
    if not (record or settings.has_coredns_settings or settings.kube_proxy):
        return LiveAddons()
    stored = cluster_configuration(api.find(KUBEADM_CONFIG)) or {}

    def read(name: str, section: str) -> LiveAddon | None:
        workload, config_map = api.find(WORKLOADS[name]), api.find(f"{CONFIG_MAPS}/{name}")
        if not workload or not config_map or mapping(stored.get(section)).get("disabled"):
            return None
        return LiveAddon(workload, config_map, _document(record.get(name) or "", RECORD))

    proxy, nodes = read(KUBE_PROXY, "proxy"), api.list(node_path())
    return LiveAddons(
        coredns=read(COREDNS, "dns"),
        kube_proxy=proxy,
        proxy_config=_document(proxy.config(KUBE_PROXY), KUBE_PROXY) if proxy else {},
        unready_nodes=tuple(node.name for node in map(read_node, nodes) if not node.ready),
        kernels={
            node["metadata"]["name"]: field_at(node, "status", "nodeInfo", "kernelVersion") or "" for node in nodes
        },
    )


def wait_for_rollout(
    api: KubeApi,
    path: str,
    wait_seconds: float,
    sleep: Callable[[float], None],
    has_failed: Callable[[], bool] = lambda: False,
) -> str:
    """Return "" once the workload's rollout is complete, or its progress if it has stalled.

    wait_seconds: how long it may go without updating another pod. has_failed: whether to give up before that.
    """
    furthest, idle = 0, 0.0
    for _attempt in polling.attempts_with_pauses(itertools.repeat(POLL_SECONDS), sleep):
        wanted, updated, available, complete = rollout_progress(api.get(path))
        if complete:
            return ""
        furthest, idle = (updated, 0.0) if updated > furthest else (furthest, idle + POLL_SECONDS)
        if idle > wait_seconds or (idle and has_failed()):
            break
    return f"{updated} of {wanted} pods were updated and {available} available"


class CoreAddonsRunner:
    """wait_seconds: how long a rollout may go without updating another pod."""

    def __init__(self, api: KubeApi, wait_seconds: float, sleep: Callable[[float], None] = time.sleep) -> None:
        self._api = api
        self._wait_seconds = wait_seconds
        self._sleep = sleep

    def run(self, settings: CoreAddonSettings) -> dict[str, Any]:
        plan = plan_core_addons(settings, read_live(self._api, settings))
        warnings = list(plan.warnings)
        for change in plan.changes:
            warnings += self._apply(change)
        return {"changed": bool(plan.changes), "steps": plan.steps, "notes": warnings}

    def _apply(self, change: AddonChange) -> list[str]:
        notes = []
        if change.steps:
            # The record comes first and covers both states, so that the next run can finish or undo a killed one.
            both = merged(mapping(change.live.record.get("applied")), change.applied)
            self._record(change.name, {"applied": both, "undo": change.undo})
            notes = self._roll_out(change)
        self._record(change.name, {"applied": change.applied})
        return notes

    def _roll_out(self, change: AddonChange) -> list[str]:
        old = {pod["metadata"]["name"] for pod in self._pods(change.name)}
        try:
            self._patch(change.patches)
        except KubeadmError:
            self._roll_back(change)
            raise
        if self._api.dry_run:
            return []
        if not rollout_progress(change.live.workload)[2]:
            return [f"{change.name} had no available pod, so this run did not wait for its new settings"]
        if problem := self._wait(change.name, old):
            old = {pod["metadata"]["name"] for pod in self._pods(change.name)}
            self._roll_back(change)
            if stalled := self._wait(change.name, old):
                problem += f". The rollback has not completed either: {stalled}"
            raise KubeadmError(
                f"{change.name} did not become available with the new settings. The previous ones were restored",
                where=f"kubectl -n kube-system get pods -l k8s-app={LABELS[change.name]}",
                found=f"{'; '.join(change.steps)}: {problem}",
                next_step=NextStep("Correct these settings in the inventory, then run ", Playbook("site"), " again"),
            )
        if change.name == COREDNS:
            # The new pods avoid the nodes of the old ones, so they can all end up on one node.
            spread(self._api, "kube-system", {"k8s-app": LABELS[COREDNS]}, 0, self._sleep)
        return []

    def _roll_back(self, change: AddonChange) -> None:
        self._patch(change.undo)
        self._record(change.name, {"applied": mapping(change.live.record.get("applied"))})

    def _patch(self, patches: Sequence[Patch]) -> None:
        for path, body in patches:
            self._api.patch(path, body, STRATEGIC)

    def _record(self, name: str, entry: Mapping[str, Any]) -> None:
        data = {name: json.dumps(entry, sort_keys=True)}
        if self._api.find(f"{CONFIG_MAPS}/{RECORD}"):
            self._api.patch(f"{CONFIG_MAPS}/{RECORD}", {"data": data})
        else:
            self._api.create(
                CONFIG_MAPS, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": RECORD}, "data": data}
            )

    def _pods(self, name: str) -> list[dict[str, Any]]:
        return self._api.list(PODS, {"labelSelector": f"k8s-app={LABELS[name]}"})

    def _wait(self, name: str, old_pods: Collection[str]) -> str:
        """Return "" once the rollout is complete, or the reason why it has stalled."""

        def new_pods() -> list[dict[str, Any]]:
            return [pod for pod in self._pods(name) if pod["metadata"]["name"] not in old_pods]

        def is_crashing() -> bool:
            return any(_restarts(pod) >= MAX_RESTARTS for pod in new_pods())

        stalled = wait_for_rollout(self._api, WORKLOADS[name], self._wait_seconds, self._sleep, is_crashing)
        return stalled + self._pod_problem(new_pods()) if stalled else ""

    def _pod_problem(self, pods: Sequence[Mapping[str, Any]]) -> str:
        """Read why a pod fails now, because the rollback deletes it."""
        for pod in sorted(pods, key=_restarts, reverse=True):
            conditions = mapping(pod.get("status")).get("conditions") or ()
            failed = [str(one.get("message") or "") for one in conditions if one.get("status") == "False"]
            if failed or _restarts(pod):
                name = pod["metadata"]["name"]
                query = {"tailLines": "2", "previous": "true" if _restarts(pod) and not failed else "false"}
                log = self._api.raw("GET", f"{PODS}/{name}/log", query=query, accept="*/*", retry=False)
                text = log.body.decode("utf-8", "replace") if log.status == 200 else ""
                return f". {name}: {' '.join(text.split())[-400:] or ' '.join(failed)}"
        return ""


def _restarts(pod: Mapping[str, Any]) -> int:
    return sum(int(one.get("restartCount") or 0) for one in mapping(pod.get("status")).get("containerStatuses") or ())
