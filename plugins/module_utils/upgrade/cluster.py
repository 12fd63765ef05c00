# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the cluster state that an upgrade needs: static pods, add-ons, and the deprecated APIs in use."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ..common.findings import FATAL, WARNING, Finding
from ..common.next_steps import OR, NextStep, Rerun
from ..common.version import Version
from ..errors import KubeadmError
from ..kube.client import KubeApi
from ..kubeadm.coredns_deployment import discarded_fields, kept_fields

Object = Mapping[str, Any]
METRIC = "apiserver_requested_deprecated_apis"
MIRROR = "kubernetes.io/config.mirror"
SERIES = re.compile(rf"^{METRIC}\{{([^}}]*)\}} (\S+)", re.MULTILINE)
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
RELEASE = re.compile(r"(\d{1,4})\.(\d{1,4})", re.ASCII)
KEYS = ("group", "version", "resource", "subresource", "removed_release")
COUNTS = {
    "Deployment": ("replicas", "updatedReplicas", "readyReplicas"),
    "DaemonSet": ("desiredNumberScheduled", "updatedNumberScheduled", "numberReady"),
}
ADDONS = {
    "coredns": ("Deployment", "/apis/apps/v1/namespaces/kube-system/deployments/coredns"),
    "kube-proxy": ("DaemonSet", "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"),
}


def control_plane_pods(pods: Iterable[Object]) -> dict[str, dict[str, str]]:
    """The control plane images by node and component, read from the mirror pods."""
    found: dict[str, dict[str, str]] = {}
    for pod in pods:
        metadata, spec = pod.get("metadata") or {}, pod.get("spec") or {}
        component = (metadata.get("labels") or {}).get("component")
        node, containers = spec.get("nodeName"), spec.get("containers") or []
        if component and node and containers and MIRROR in (metadata.get("annotations") or {}):
            found.setdefault(str(node), {})[str(component)] = str(containers[0].get("image") or "")
    return {node: dict(sorted(images.items())) for node, images in sorted(found.items())}


def addon(kind: str, obj: Object | None) -> dict[str, Any] | None:
    """The image and the rollout of a Deployment or DaemonSet. None if it does not exist."""
    if obj is None:
        return None
    status, template = obj.get("status") or {}, ((obj.get("spec") or {}).get("template") or {}).get("spec") or {}
    containers = template.get("containers") or [{}]
    wanted, updated, ready = (int(status.get(key) or 0) for key in COUNTS[kind])
    if kind == "Deployment":
        # During a rollout, status.replicas counts the old pods as well.
        wanted = int((obj.get("spec") or {}).get("replicas", 1))
    observed = status.get("observedGeneration", 0) >= (obj.get("metadata") or {}).get("generation", 0)
    return {
        "image": str(containers[0].get("image") or ""),
        "wanted": wanted,
        "updated": updated,
        "ready": ready,
        "complete": bool(observed and wanted <= min(updated, ready)),
    }


def addons(find: Callable[[str], Object | None]) -> dict[str, dict[str, Any] | None]:
    """Read CoreDNS and kube-proxy. `find` returns the object at an API path, or None."""
    objects = {name: find(path) for name, (_kind, path) in ADDONS.items()}
    found = {name: addon(ADDONS[name][0], obj) for name, obj in objects.items()}
    if (summary := found["coredns"]) and (deployment := objects["coredns"]):
        summary.update(kept=kept_fields(deployment), discarded=discarded_fields(deployment))
    return found


def parse_deprecated(text: str) -> list[dict[str, str]]:
    """The deprecated APIs that clients have used since this API server started, from its /metrics."""
    rows = []
    for labels, value in SERIES.findall(text):
        if value not in ("0", "0.0"):
            known = dict(LABEL.findall(labels))
            rows.append({key: known.get(key, "") for key in KEYS})
    return rows


def read_deprecated(api: KubeApi) -> dict[str, Any]:
    """The deprecated APIs of one API server, or the error."""
    try:
        response = api.raw("GET", "/metrics")
    except KubeadmError as exc:
        return {"rows": [], "error": exc.found or str(exc)}
    if response.status != 200:
        return {"rows": [], "error": f"{response.status} {response.reason}"}
    return {"rows": parse_deprecated(response.body.decode("utf-8", "replace")), "error": ""}


def merge_deprecated(by_endpoint: Mapping[str, Iterable[Mapping[str, str]]]) -> list[dict[str, Any]]:
    """List each API once, with the API servers that received the requests."""
    found: dict[tuple[str, ...], list[str]] = {}
    for endpoint, rows in by_endpoint.items():
        for row in rows:
            found.setdefault(tuple(row[key] for key in KEYS), []).append(endpoint)
    return [{**dict(zip(KEYS, row)), "endpoints": sorted(set(urls))} for row, urls in sorted(found.items())]


def _is_removed(removed_release: str, target: Version) -> bool:
    found = RELEASE.fullmatch(removed_release)
    return found is not None and (int(found[1]), int(found[2])) <= (target.major, target.minor)


def deprecated_findings(
    rows: Iterable[Mapping[str, Any]], target: Version, *, allow_deprecated: bool = False
) -> list[Finding]:
    """Report resources that are still in use but removed in the target. With `allow_deprecated`, only warn."""
    found = set()
    for row in rows:
        release = str(row.get("removed_release") or "")
        if _is_removed(release, target):
            api = "/".join(part for part in (row.get("group"), row.get("version")) if part)
            text = f"clients still use {row.get('resource')} of {api}, which {release} has removed"
            step = NextStep(
                "Migrate these clients to the newer API. The API server's audit log names them (annotation "
                "k8s.io/deprecated), and a restart of the API server clears this list",
                OR,
                ". To upgrade anyway: ",
                Rerun(upgrade_allow_deprecated_apis=True),
            )
            found.add(Finding("", "deprecated-api", WARNING if allow_deprecated else FATAL, text, step))
    return sorted(found)
