# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find customizations of the CoreDNS Deployment, which kubeadm replaces in an upgrade. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.unchecked import mapping

CONTAINER, REPLICAS = "coredns", 2
RESOURCES = {"limits": {"memory": "170Mi"}, "requests": {"cpu": "100m", "memory": "70Mi"}}
_APART = {
    "labelSelector": {"matchExpressions": [{"key": "k8s-app", "operator": "In", "values": ["kube-dns"]}]},
    "topologyKey": "kubernetes.io/hostname",
}
# The fields of the pod that an upgrade keeps, with kubeadm's values.
SCHEDULING: dict[str, Any] = {
    "affinity": {
        "podAntiAffinity": {
            "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": _APART}]
        }
    },
    "nodeSelector": {"kubernetes.io/os": "linux"},
    "priorityClassName": "system-cluster-critical",
    "tolerations": [
        {"key": "CriticalAddonsOnly", "operator": "Exists"},
        {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"},
    ],
    "topologySpreadConstraints": [],
}
RESTART_ANNOTATION = "quorum.kubeadm/restarted-for"
_RESTART_ANNOTATIONS = {RESTART_ANNOTATION, "kubectl.kubernetes.io/restartedAt"}
_POD = "/spec/template/spec"


def pod_template(workload: Mapping[str, Any]) -> Mapping[str, Any]:
    return mapping(mapping(workload.get("spec")).get("template"))


def coredns_container(deployment: Mapping[str, Any]) -> Mapping[str, Any]:
    containers = mapping(pod_template(deployment).get("spec")).get("containers") or ()
    return next((mapping(one) for one in containers if one.get("name") == CONTAINER), {})


def kept_fields(deployment: Mapping[str, Any]) -> list[dict[str, Any]]:
    """A JSON patch that gives kubeadm's Deployment the resources and the scheduling of this one."""
    pod, container = mapping(pod_template(deployment).get("spec")), coredns_container(deployment)
    fields = [(f"{_POD}/containers/0/resources", container.get("resources"), RESOURCES)]
    fields += [(f"{_POD}/{name}", pod.get(name), default) for name, default in SCHEDULING.items()]
    return [
        {"op": "add", "path": path, "value": value or type(default)()}
        for path, value, default in fields
        if container and (value or type(default)()) != default
    ]


def discarded_fields(deployment: Mapping[str, Any]) -> list[str]:
    """Name the other common additions, which an upgrade discards. The names never include a value."""
    metadata, pod = (mapping(pod_template(deployment).get(key)) for key in ("metadata", "spec"))
    container = coredns_container(deployment)

    def names(*lists: Any) -> set[str]:
        return {str(entry.get("name")) for entries in lists for entry in entries or ()}

    additions = {
        "container": names(pod.get("containers"), pod.get("initContainers")) - {CONTAINER},
        "volume": names(pod.get("volumes")) - {"config-volume"},
        "environment variable": names(container.get("env")),
        "image pull secret": names(pod.get("imagePullSecrets")),
        "pod label": set(mapping(metadata.get("labels"))) - {"k8s-app"},
        "pod annotation": set(mapping(metadata.get("annotations"))) - _RESTART_ANNOTATIONS,
    }
    found = [f"{kind} {name}" for kind, added in additions.items() for name in sorted(added)]
    return found + (["custom args"] if container.get("args") not in (None, ["-conf", "/etc/coredns/Corefile"]) else [])
