# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the pod network's objects on the controller, from the upstream release or from the user's manifest.

Cilium is published as a Helm chart, so the controller needs helm. The hosts do not.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.calico import fit_manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.cilium import chart_values
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import (
    CILIUM,
    MANIFEST,
    OWN,
    SHARED,
    PodNetwork,
    parse_pod_network,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.pod_networks import RELEASES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.published_file import (
    SOURCES,
    PublishedFile,
    local_path,
)

Object = dict[str, Any]


def release_path(network: PodNetwork, sources: Mapping[str, Any]) -> str:
    """The path of the upstream chart or manifest on the controller."""
    url, sha256 = RELEASES[network.provider].files[network.transport]
    title = f"{network.provider} {network.version}"
    return local_path(
        PublishedFile(title, url, sha256, "kube_cni_release_file", "pod-networks"), network.release_file, sources
    )


def render_cilium(path: str, network: PodNetwork) -> list[Object]:
    """Render Cilium's chart. Its hooks are ordinary Jobs that some values need, so they are kept."""
    from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.secret_values import likely_secrets  # noqa: PLC0415 - only Cilium needs it
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software import helm  # noqa: PLC0415 - as above

    chart = helm.Chart(path, "Cilium", "cilium", "kube-system", network.kube_version, "kube_cni_cilium_values")
    return manifest.flatten(helm.template(chart, chart_values(network), list(likely_secrets(network.values))))


def _read(path: str) -> bytes:
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except OSError as exc:
        found = exc.strerror or str(exc)
        raise InputError(
            "The file cannot be read",
            where=path,
            found=found,
            next_step=SetVariable("kube_cni_manifest").saying("Correct kube_cni_manifest"),
        ) from exc


def _own_manifest(network: PodNetwork) -> list[Object]:
    """Read the user's manifest. A relative path is skipped, because only Ansible's search path can resolve it."""
    path = os.path.expanduser(network.manifest)
    if not path:
        raise InputError("kube_cni is manifest, but kube_cni_manifest is empty", next_step="Set it to the file's path")
    if not os.path.isabs(path):
        return []
    objects = manifest.flatten(manifest.load_manifest(_read(path), path))
    manifest.refuse_duplicates(objects)
    return objects


def read_objects(values: Mapping[str, Any]) -> list[Object]:
    """Build the objects from the variables. Returns [] for flannel, which is a template, and for none."""
    network = parse_pod_network(values)
    if network.provider == MANIFEST:
        return _own_manifest(network)
    if network.provider not in RELEASES:
        return []
    path = release_path(network, values)
    if network.provider == CILIUM:
        return render_cilium(path, network)
    return fit_manifest(manifest.flatten(manifest.load_manifest(_read(path), path)), network)


def read_for_plan(cluster: Mapping[str, Any], variables: Mapping[str, Any], nodes: int) -> dict[str, Any]:
    """Collect the variables and objects (or the error) for preflight. `cluster` holds the shared variables."""
    values: dict[str, Any] = {"kube_cni_nodes": max(1, nodes)}
    for name in (*OWN, *SOURCES):
        try:
            values |= {name: plain(variables[name])} if name in variables else {}
        except AnsibleError:
            continue  # Preflight reports undefined variables.
    values |= {name: plain(cluster[name]) for name in (*SHARED, *SOURCES) if name in cluster}
    found = {"values": {name: value for name, value in values.items() if name not in SOURCES}}
    try:
        return {**found, "objects": read_objects(values)}
    except KubeadmError as exc:
        return {**found, "objects": [], "problem": exc.result()["error"]}
    except (KeyError, TypeError, ValueError):
        return {**found, "objects": []}  # Preflight also reports malformed logins and mappings.
