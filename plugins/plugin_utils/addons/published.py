# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render a cluster's add-ons on the controller. The results contain secrets, so no task may return them."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.configured import ConfiguredAddon, configure
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.names import VARIABLE
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.namespaces import DEFAULT
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.objects import ClusterSize, Renderer
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import REMOVING, AddonRecord
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import first
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_taints, as_version
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.webhooks import SYSTEM_NAMESPACES
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.workloads import takes_ordinary_pods
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.catalog import chosen
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.upstream_files import UpstreamFiles
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.published_file import SOURCES

VARIABLES = (
    VARIABLE,
    "kube_version",
    "kube_dns_domain",
    "kube_service_cidr",
    "kube_cni",
    "kube_cni_manifest",
    "kube_source",
    "kube_bundle_file",
    *SOURCES,
)
# There may be thousands of nodes, and reading their variables is slow.
MAX_SCHEDULABLE = 10
# Where pod networks usually run if the user has installed them.
NETWORK_NAMESPACES = (*SYSTEM_NAMESPACES, "calico-apiserver", "cilium", "cilium-system")
ReadRecords = Callable[[], Mapping[str, AddonRecord]]


def addon_variables(task_vars: Mapping[str, Any], template: Callable[[Any], Any]) -> dict[str, Any]:
    """Read the variables inside a plugin, so that secrets are never task arguments. template: Templar.template."""
    found = {name: task_vars.get(name) or {} for name in ("hostvars", "groups")}
    for name in (one for one in VARIABLES if one in task_vars):
        try:
            found[name] = plain(template(task_vars[name]))
        except AnsibleError as exc:
            step = "Define the variables that it refers to, and pass the vault password if it has encrypted values"
            raise InputError(f"{name} cannot be evaluated", found=exc.message[:200], next_step=step) from None
    return found | ({"kube_version": as_version(found["kube_version"])} if "kube_version" in found else {})


def _is_schedulable(values: Mapping[str, Any], *, is_control_plane: bool, is_worker: bool) -> bool:
    given = values.get("kube_control_plane_schedulable") if is_control_plane else None
    schedulable = None if given is None else boolean(given, strict=False)
    return takes_ordinary_pods(is_worker, schedulable, as_taints(values.get("kube_node_taints")))


def dedicated_control_planes(hostvars: Mapping[str, Any], groups: Mapping[str, Collection[str]]) -> list[str]:
    """The control planes that run no ordinary pods."""
    workers = set(groups.get("kube_node") or ())
    return [
        name
        for name in groups.get("kube_control_plane") or ()
        if not _is_schedulable(hostvars[name], is_control_plane=True, is_worker=name in workers)
    ]


def cluster_size(
    names: Sequence[str], hostvars: Mapping[str, Any], groups: Mapping[str, Collection[str]]
) -> ClusterSize:
    """names: the inventory's nodes. Counting the schedulable ones stops at MAX_SCHEDULABLE."""
    planes, workers = set(groups.get("kube_control_plane") or ()), set(groups.get("kube_node") or ())
    found = 0
    for name in sorted(names, key=planes.__contains__):
        found += _is_schedulable(hostvars[name], is_control_plane=name in planes, is_worker=name in workers)
        if found == MAX_SCHEDULABLE:
            break
    return ClusterSize(len(names), found)


def _pod_network_namespaces(variables: Mapping[str, Any]) -> list[str]:
    """The collection runs Cilium and Calico in kube-system. An operator creates namespaces that no manifest names."""
    provider = variables.get("kube_cni") or "flannel"
    path = os.path.expanduser(str(variables.get("kube_cni_manifest") or ""))
    if provider == "manifest" and os.path.isabs(path) and os.path.isfile(path):
        objects = manifest.flatten(manifest.load_manifest(Path(path).read_bytes(), path))
        return [*NETWORK_NAMESPACES, *(obj["metadata"].get("namespace") or "" for obj in objects)]
    if provider in ("manifest", "none"):
        return list(NETWORK_NAMESPACES)
    return ["kube-flannel"] if provider == "flannel" else []


def configure_addons(
    variables: Mapping[str, Any], *, nodes: Sequence[str], installed: ReadRecords = dict
) -> list[ConfiguredAddon]:
    """The add-ons with validated settings, in dependency order. variables: see addon_variables.

    installed: reads the cluster's records. An add-on that is no longer listed still runs, so $cluster includes it.
    """
    addons = chosen(variables.get(VARIABLE))
    if not addons:
        return []
    size = cluster_size(nodes, variables.get("hostvars") or {}, variables.get("groups") or {})
    listed = [release.name for release, _request in addons]
    records = installed().values()
    unlisted = sorted(record.name for record in records if record.name not in listed and record.state != REMOVING)
    namespaces = {"kube-system", *_pod_network_namespaces(variables)}
    namespaces |= {release.namespace for release, _request in addons}
    namespaces |= {record.namespace for record in records if record.name not in listed}
    cluster = {
        "nodes": size.nodes,
        "schedulable": size.schedulable,
        "dns_domain": variables.get("kube_dns_domain") or "cluster.local",
        "ipv6": ":" in first(variables.get("kube_service_cidr") or ""),
        "kube_version": variables.get("kube_version"),
        "system_namespaces": sorted(namespaces - {"", DEFAULT}),
        "addons": [*listed, *unlisted],
    }
    return [configure(release, request, cluster) for release, request in addons]


def render_configured(addons: Sequence[ConfiguredAddon], files: UpstreamFiles) -> list[RenderedAddon]:
    renderer = Renderer(files, bundled=files.bundled)
    return [renderer.render(addon) for addon in addons]


def render_addons(
    variables: Mapping[str, Any], *, nodes: Sequence[str], installed: ReadRecords = dict
) -> list[RenderedAddon]:
    """The add-ons with all their objects, in dependency order. nodes: the inventory names of the cluster's nodes."""
    return render_configured(configure_addons(variables, nodes=nodes, installed=installed), UpstreamFiles(variables))
