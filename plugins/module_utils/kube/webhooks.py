# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find fail-closed admission webhooks that could keep a cluster from starting.

After a restore or a power cut no webhook pod is running. A webhook with `failurePolicy: Fail` then rejects every
request that it intercepts, possibly those that its own pods need in order to start.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any
from urllib.parse import urlsplit

from ..common.findings import Finding, warning
from ..common.next_steps import CONTROLLER, NextStep, Shell, read_step, step_entries
from ..common.report_rows import counted
from ..errors import ApiError
from .label_selectors import selects

Object = Mapping[str, Any]
Labels = Mapping[str, str]
# Takes an API path and returns the object. Raises ApiError.
Get = Callable[[str], Object]
CHECK = "webhooks"
KINDS = ("validatingwebhookconfiguration", "mutatingwebhookconfiguration")
# The control plane's add-ons and the pod networks run in these namespaces.
SYSTEM_NAMESPACES = ("kube-system", "kube-flannel", "calico-system", "tigera-operator")
CREATE, WRITE = ("CREATE",), ("CREATE", "UPDATE")


@dataclass(frozen=True)
class Write:
    """A kind of request that passes through admission control."""

    group: str
    resource: str
    operations: tuple[str, ...]
    # Empty for a cluster-scoped resource.
    namespaces: tuple[str, ...] = SYSTEM_NAMESPACES


PODS = Write("", "pods", CREATE)
# site, verify and drill create namespaces.
NEW_NAMESPACES = Write("", "namespaces", CREATE, ())
# Kubelets, the control plane and kubeadm must make these requests before an ordinary pod can run.
COLD_START = (
    PODS,
    Write("", "pods/binding", CREATE),
    Write("", "pods/status", ("UPDATE",)),
    Write("", "serviceaccounts/token", CREATE),
    Write("", "configmaps", WRITE),
    Write("", "secrets", WRITE, ("kube-system",)),
    Write("apps", "daemonsets", WRITE),
    Write("coordination.k8s.io", "leases", WRITE, ("kube-system", "kube-node-lease")),
    Write("", "nodes", WRITE, ()),
    Write("", "nodes/status", ("UPDATE",), ()),
    Write("certificates.k8s.io", "certificatesigningrequests", CREATE, ()),
)


@dataclass(frozen=True)
class Backend:
    """The Service behind a webhook."""

    namespace: str
    name: str
    ready: int
    # The Service's selector: the labels that its pods are known to have.
    pod_labels: Labels
    exists: bool = True
    # An ExternalName Service has no endpoints: the API server connects to this name.
    external_name: str = ""


@dataclass(frozen=True)
class Webhook:
    """A webhook that fails closed."""

    kind: str
    configuration: str
    index: int
    spec: Object
    backend: Backend | None
    # The labels of all namespaces, by name.
    namespaces: Mapping[str, Labels]

    @property
    def bypass(self) -> str:
        """The command that lets requests pass while it is down."""
        # The patch is YAML because Ansible would escape JSON's double quotes, and the command could not be pasted.
        patch = f"[{{op: replace, path: /webhooks/{self.index}/failurePolicy, value: Ignore}}]"
        return f"kubectl patch {self.kind} {self.configuration} --type=json -p '{patch}'"

    def intercepted(self, writes: Iterable[Write]) -> list[str]:
        """The resources among these whose requests certainly pass through it."""
        if self.spec.get("matchConditions") or not selects(self.spec.get("objectSelector") or {}, {}):
            return []
        return [
            write.resource
            for write in writes
            if _covers(self.spec, write) and _namespaces(self.spec, write.namespaces or ["default"], self.namespaces)
        ]


def read_webhooks(get: Get) -> list[Webhook]:
    """A cluster without fail-closed webhooks costs two requests."""
    hooks = [
        (kind, configuration["metadata"]["name"], index, hook)
        for kind in KINDS
        for configuration in _items(get, f"/apis/admissionregistration.k8s.io/v1/{kind}s")
        for index, hook in enumerate(configuration.get("webhooks") or [])
        if hook.get("failurePolicy") != "Ignore"
    ]
    listed = _items(get, "/api/v1/namespaces") if hooks else []
    namespaces = {one["metadata"]["name"]: one["metadata"].get("labels") or {} for one in listed}
    backend_of = cache(lambda namespace, name: _read_backend(get, namespace, name))
    webhooks = []
    for kind, configuration, index, hook in hooks:
        service = hook["clientConfig"].get("service")
        backend = backend_of(service["namespace"], service["name"]) if service else None
        webhooks.append(Webhook(kind, configuration, index, hook, backend, namespaces))
    return webhooks


def read_blocking_webhooks(get: Get) -> list[dict[str, str]]:
    """The webhooks to warn about."""
    rows = []
    for hook in read_webhooks(get):
        if risk := assess(hook.spec, hook.backend, hook.namespaces):
            step = NextStep(f"{risk[1]}: ", Shell(f"kubectl edit {hook.kind} {hook.configuration}", CONTROLLER))
            rows.append(
                {"name": hook.spec["name"], "found": risk[0], **step_entries(step, "next"), "bypass": hook.bypass}
            )
    return rows


def assess(hook: Object, backend: Backend | None, namespaces: Mapping[str, Labels]) -> tuple[str, str] | None:
    """Describe what a fail-closed webhook could block and how to prevent it. Returns None if it is harmless."""
    host = backend.external_name if backend else urlsplit(hook["clientConfig"].get("url") or "").hostname
    backend = None if host else backend
    served = (
        f"Service {backend.namespace}/{backend.name} has {counted(backend.ready, 'ready endpoint')}"
        if backend
        else f"served by {host}"
    )
    unless = ", unless its matchConditions exclude them" if hook.get("matchConditions") else ""
    needed = list(_cold_start_requests(hook, backend, namespaces))
    if needed:
        found = f"fails closed ({served}), and can block a cold start: it intercepts {', '.join(needed)}{unless}"
        return found, "Exclude these requests, or set failurePolicy to Ignore"
    blocked = [write.resource for write in (PODS, NEW_NAMESPACES) if _covers(hook, write)]
    if backend and backend.ready < 2 and blocked and _namespaces(hook, namespaces, namespaces):
        kinds = " and ".join(blocked)
        found = f"fails closed ({served}): while it is down, the {kinds} that it intercepts cannot be created{unless}"
        return found, "Run at least two replicas of it, or set failurePolicy to Ignore"
    return None


def webhook_findings(rows: Iterable[Mapping[str, str]]) -> list[Finding]:
    """Warnings for a plan, from the result of read_blocking_webhooks."""
    return [
        warning("", CHECK, f"admission webhook {row['name']} {row['found']}", read_step(row, "next")) for row in rows
    ]


def _cold_start_requests(hook: Object, backend: Backend | None, namespaces: Mapping[str, Labels]) -> Iterator[str]:
    objects = hook.get("objectSelector") or {}
    # A selector that does not match an unlabeled object is opt-in, and system objects do not opt in.
    for write in COLD_START if selects(objects, {}) else ():
        matched = _namespaces(hook, write.namespaces, namespaces)
        if _covers(hook, write) and (matched or not write.namespaces):
            yield f"{write.resource} in {' and '.join(matched)}" if matched else write.resource
    in_own_namespace = backend is not None and _namespaces(hook, [backend.namespace], namespaces)
    if backend and in_own_namespace and _covers(hook, PODS) and selects(objects, backend.pod_labels):
        yield "its own pods"


def _namespaces(hook: Object, names: Iterable[str], namespaces: Mapping[str, Labels]) -> list[str]:
    selector = hook.get("namespaceSelector") or {}
    return [name for name in names if name in namespaces and selects(selector, namespaces[name])]


def _covers(hook: Object, write: Write) -> bool:
    return any(_rule_covers(rule, write) for rule in hook.get("rules") or ())


def _rule_covers(rule: Object, write: Write) -> bool:
    scope = "Namespaced" if write.namespaces else "Cluster"
    has_group = not {"*", write.group}.isdisjoint(rule.get("apiGroups") or ())
    has_operation = not {"*", *write.operations}.isdisjoint(rule.get("operations") or ())
    has_scope = rule.get("scope", "*") in ("*", scope)
    has_resource = any(_matches_resource(pattern, write.resource) for pattern in rule.get("resources") or ())
    return has_group and has_operation and has_scope and has_resource


def _matches_resource(pattern: str, resource: str) -> bool:
    """`*` matches every resource but no subresource; `*/*` matches both."""
    return all(part in ("*", actual) for part, actual in zip(pattern.partition("/")[::2], resource.partition("/")[::2]))


def _read_backend(get: Get, namespace: str, name: str) -> Backend:
    try:
        spec = get(f"/api/v1/namespaces/{namespace}/services/{name}")["spec"]
    except ApiError as exc:
        if exc.status != 404:
            raise
        return Backend(namespace, name, 0, {}, exists=False)
    if spec.get("type") == "ExternalName":
        return Backend(namespace, name, 0, {}, external_name=spec["externalName"])
    path = f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
    slices = _items(get, f"{path}?labelSelector=kubernetes.io%2Fservice-name%3D{name}")
    return Backend(namespace, name, _count_ready_pods(slices), spec.get("selector") or {})


def _count_ready_pods(slices: Iterable[Object]) -> int:
    """A dual-stack Service lists each pod once for each address family."""
    ready = set()
    for endpoint_slice in slices:
        for endpoint in endpoint_slice.get("endpoints") or []:
            conditions = endpoint.get("conditions") or {}
            pod = endpoint.get("targetRef") or {}
            if conditions.get("ready") is not False:
                ready.add(pod.get("name") or endpoint["addresses"][0])
    return len(ready)


def _items(get: Get, path: str) -> Sequence[Object]:
    return get(path).get("items") or []
