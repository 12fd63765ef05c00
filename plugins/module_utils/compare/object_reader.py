# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the system objects for a comparison. It only reads, and what it returns has no secrets."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from itertools import islice
from typing import Any

from ..common.log_lines import last_errors, shortened
from ..errors import ApiError
from ..host import config_catalog as catalog
from ..kube.client import KubeApi, node_path
from ..kube.node import condition, is_finished, is_ready
from ..verify.cluster_health import read_pod_log
from ..verify.system_pods import pod_state
from . import policy_deviations as policies
from .deviation import Deviation, RecentChange
from .managed_fields import Object, age_of, writes
from .object_deviations import KINDS, WORKLOADS, ObjectComparison, is_other_release, title

SYSTEM_NAMESPACES = ("kube-system", "kube-flannel")
MAX_LISTED, EVENT_SECONDS = 2000, 600
# The start of the names of a component's pods, DaemonSets and ReplicaSets.
_PREFIXES = {
    **{
        name: name
        for name in (
            catalog.PROXY,
            catalog.DNS,
            catalog.ETCD,
            catalog.API_SERVER,
            catalog.CONTROLLERS,
            catalog.SCHEDULER,
        )
    },
    **dict.fromkeys(("flannel", "kube-flannel", "cilium", "calico"), catalog.POD_NETWORK),
}


def _component(name: str) -> str:
    return next((component for prefix, component in _PREFIXES.items() if name.startswith(prefix)), "")


@dataclass
class ObjectReader:
    api: KubeApi
    deviations: list[Deviation] = field(default_factory=list)
    changes: list[RecentChange] = field(default_factory=list)
    # Errors by component, or by the namespace of an add-on.
    errors: dict[str, list[str]] = field(default_factory=dict)
    # How many seconds ago each node, or one of its system pods, stopped being ready.
    onsets: dict[str, float] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)

    def result(self) -> dict[str, Any]:
        return {
            "deviations": [deviation.as_dict() for deviation in self.deviations],
            "changes": [asdict(change) for change in self.changes],
            "errors": self.errors,
            "onsets": self.onsets,
            "notes": self.notes,
        }

    def _listed(self, path: str, kind: str, query: Mapping[str, str] | None = None) -> Iterator[Object]:
        """The items of a list have no kind. A cluster can turn an API off."""
        with suppress(ApiError):
            yield from ({**item, "kind": kind} for item in islice(self.api.pages(path, query), MAX_LISTED))

    def _note_change(self, component: str, obj: Object) -> None:
        for write in writes(obj, self.api.now())[:1]:
            if write.age is not None:
                self.changes.append(RecentChange("", component, f"{title(obj)}, by {write.manager}", write.age))

    def compare_manifest(self, component: str, manifest: Sequence[dict[str, Any]]) -> None:
        """Another check reports a missing workload, which another tool may have replaced."""
        pairs = [(self.api.find(self.api.resource(obj).path(obj)), obj) for obj in manifest if obj["kind"] in KINDS]
        self.notes += [] if manifest else [f"not compared: kubeadm could not print the manifest of {component}"]
        workloads = [(live, wanted) for live, wanted in pairs if live and wanted["kind"] in WORKLOADS]
        for live, _wanted in pairs:
            if live:
                self._note_change(component, live)
        if any(is_other_release(live, wanted, self.api.now()) for live, wanted in workloads):
            self.notes.append(f"not compared: {component} runs another release than the inventory's")
        elif workloads:
            comparison = ObjectComparison(component, [live for live, _wanted in workloads], self.api.now())
            self.deviations += [deviation for pair in pairs for deviation in comparison.compare(*pair)]

    def read_policies(self, control_plane: str) -> None:
        now = self.api.now()
        for kind, (path, component) in policies.POLICIES.items():
            for obj in self._listed(path, kind):
                if added := list(policies.added_policy(obj, now)):
                    self.deviations += added
                    self._note_change(component, obj)
        for kind in ("ClusterRole", "ClusterRoleBinding"):
            for name in policies.DEFAULT_ROLES:
                live = self.api.find(f"{policies.RBAC}/{kind.lower()}s/{name}")
                self.deviations += policies.default_role(kind, name, live, control_plane, now)
        self.deviations += policies.pod_security(self.api.get("/api/v1/namespaces/kube-system"), now)

    def read_node(self, name: str) -> None:
        if node := self.api.find(node_path(name)):
            self.deviations += policies.node_edits(node, self.api.now())
            query = {"fieldSelector": f"spec.nodeName={name}"}
            lists = (self._listed(f"/api/v1/namespaces/{space}/pods", "Pod", query) for space in SYSTEM_NAMESPACES)
            pods = [pod for listed in lists for pod in listed if _component(pod["metadata"]["name"])]
            failing = [obj for obj in (node, *pods) if not is_ready(obj) and not is_finished(obj)]
            ages = [age_of(condition(obj, "Ready").get("lastTransitionTime"), self.api.now()) for obj in failing]
            self.onsets |= {name: max(filter(None, ages))} if any(ages) else {}

    def read_events(self) -> None:
        """Only an event says why a controller cannot create a pod."""
        for namespace in SYSTEM_NAMESPACES:
            query = {"fieldSelector": "reason=FailedCreate"}
            for event in self._listed(f"/api/v1/namespaces/{namespace}/events", "Event", query):
                age = age_of(event.get("lastTimestamp"), self.api.now())
                component = _component(event["involvedObject"]["name"])
                if component and age is not None and age < EVENT_SECONDS:
                    self.errors[component] = [shortened(event.get("message", ""))]

    def read_failing_pod(self, namespace: str) -> None:
        pods = self._listed(f"/api/v1/namespaces/{namespace}/pods", "Pod")
        pod = next((pod for pod in pods if not is_ready(pod) and not is_finished(pod)), None)
        if pod:
            name = pod["spec"].get("nodeName")
            node = self.api.find(node_path(name)) if name else None
            log = read_pod_log(self.api, {name} if node and is_ready(node) else set(), pod)
            self.errors[namespace] = [
                f"{pod['metadata']['name']}: {pod_state(pod)}",
                *last_errors(log, or_last_line=True),
            ]
