# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the manifest of a controller manager or scheduler again, from the configuration that the cluster stores.

The inventory is not used, because it may have changes that only rolling_restart or upgrade can apply safely.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ..common import paths
from ..common.next_steps import NextStep, Playbook
from ..common.version import image_version
from ..errors import RefusedError
from ..host.atomic_write import write_file
from ..host.host import Host
from ..host.kubernetes import manifest_image
from ..host.manifest_flags import flag
from ..kubeadm.config import CRI_SOCKET
from ..kubeadm.disabled_addons import read_stored
from ..kubeadm.patches import with_stored
from ..kubeadm.static_pod_host import StaticPodHost
from ..kubeadm.static_pods import API, StaticPodRunner

REPLACED = "/var/lib/quorum-kubeadm/{component}.yaml.replaced"
KUBEADM, TIMEOUT_SECONDS = "/usr/bin/kubeadm", 120.0


def documents(stored: Mapping[str, Any], api_manifest: str) -> list[dict[str, Any]]:
    """The version is this host's own, which differs from the stored one during an upgrade."""
    version = image_version(manifest_image(api_manifest) or "")
    if not stored or not version:
        raise RefusedError(
            "The manifest cannot be generated",
            where=paths.STATIC_PODS if stored else "ConfigMap kube-system/kubeadm-config",
            found="the API server's manifest names no version" if stored else "it has no ClusterConfiguration",
            next_step=NextStep("Run ", Playbook("verify" if stored else "reconcile")),
        )
    init = {
        "apiVersion": stored["apiVersion"],
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": flag(api_manifest, "advertise-address")},
        "nodeRegistration": {"criSocket": CRI_SOCKET},
    }
    return [init, {**stored, "kubernetesVersion": f"v{version}"}]


def rewrite_manifest(
    host: Host, component: str, pods: StaticPodHost | None = None, read: Callable[[], dict[str, Any]] = read_stored
) -> None:
    if component == "kube-controller-manager" and host.exists(paths.CA_ROTATION):
        raise RefusedError(
            "The controller manager has special settings during a CA rotation",
            where=paths.CA_ROTATION,
            found="a rotation is unfinished",
            next_step="Copy kube-controller-manager.yaml from another control plane, or undo the last change to it",
        )
    pods = pods or StaticPodHost()
    current = pods.manifests()
    init, cluster = documents(read(), current.get(API, ""))
    manifest = pods.generate_manifests(KUBEADM, [with_stored(host, init), cluster], TIMEOUT_SECONDS)[component]
    if current.get(component, manifest) != manifest:
        write_file(host.real(REPLACED.format(component=component)), current[component])
    pods.write_manifest(component, manifest)
    runner = StaticPodRunner(pods, TIMEOUT_SECONDS)
    runner.wait_until_healthy({component: manifest})
    runner.confirm_running({component: manifest})
