# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of cluster_info's `cluster`, for the module and its readers. The module's RETURN describes the values.

A reader gets an empty result if the API has not responded, so no key is required.
"""

from __future__ import annotations

from typing import Any, TypedDict, cast

from .unchecked import mapping


class ApiNodeResult(TypedDict, total=False):
    name: str
    role: str
    ready: bool
    created: str
    kubelet_version: str
    runtime: str
    addresses: list[dict[str, str]]
    zone: str
    labels: dict[str, str]
    taints: list[dict[str, str]]
    unschedulable: bool
    cordoned: bool
    conditions: dict[str, dict[str, str]]


class ClusterResult(TypedDict, total=False):
    nodes: list[ApiNodeResult]
    endpoint: str
    api_versions: dict[str, dict[str, Any]]
    cluster_configuration: dict[str, Any] | None
    tokens: list[dict[str, Any]]
    certs_secret: bool
    ca_sha256: str
    server_time: str
    # These are None unless an option asks for them.
    control_plane_pods: dict[str, dict[str, str]] | None
    addons: dict[str, dict[str, Any] | None] | None
    deprecated_apis: list[dict[str, Any]] | None
    metrics_errors: dict[str, str] | None
    leases: dict[str, float | None] | None
    silent_nodes: list[str] | None
    blocking_webhooks: list[dict[str, str]] | None
    local_volumes: list[dict[str, Any]] | None
    ceph_osds: dict[str, list[str]] | None
    ceph_nodes: dict[str, bool] | None
    unmanaged_pods: list[str] | None


def cluster_of(result: Any) -> ClusterResult:
    """The `cluster` of a result of cluster_info. Empty if there is none."""
    return cast("ClusterResult", mapping(mapping(result).get("cluster")))
