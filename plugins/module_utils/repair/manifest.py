# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the manifest of a static pod again, from the configuration that the cluster stores.

The inventory is the last resort: it may have changes that only rolling_restart or upgrade can apply safely.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..common import paths, polling
from ..common.next_steps import OWN_NAME, THEN_RERUN, NextStep, Playbook, SetVariable
from ..common.paths import REPLACED
from ..common.times import format_stamp
from ..common.version import image_version
from ..errors import KubeadmError, RefusedError
from ..host.atomic_write import make_folders, write_file
from ..host.host import Host
from ..host.kubelet_files import read_kubelet_service
from ..host.kubernetes import manifest_image, read_versions
from ..host.manifest_flags import flag
from ..kubeadm.config import CRI_SOCKET
from ..kubeadm.disabled_addons import read_stored
from ..kubeadm.member_flags import with_member_flags
from ..kubeadm.patches import with_stored
from ..kubeadm.run import find_document
from ..kubeadm.static_pod_host import StaticPodHost
from ..kubeadm.static_pods import API, ETCD, StaticPodRunner

Document = dict[str, Any]
DOWN_SECONDS = 5.0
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


def keep_replaced(host: Host, path: str, new: bytes | None = None) -> None:
    """Each copy has its own name, so that a second repair cannot destroy the only copy of a key."""
    current = host.read_bytes(path)
    if current is not None and current != new:
        make_folders(host.real(REPLACED), 0o700)
        write_file(host.real(f"{REPLACED}/{path[1:].replace('/', '_')}.{format_stamp(time.time())}"), current)


def named_documents(host: Host, config: Sequence[Document], read: Callable[[], Document]) -> list[Document]:
    """The broken manifest is no source for the address or the version. Without an API, only the inventory is left."""
    init, cluster = (find_document(list(config), f"{kind}Configuration") or {} for kind in ("Init", "Cluster"))
    address, running = init["localAPIEndpoint"]["advertiseAddress"], read_kubelet_service(host)["node_ip"]
    if running and address not in running.split(","):
        raise RefusedError(
            "The inventory has another address for this node",
            where="kube_node_ip",
            found=f"{address}, but the kubelet has {running}",
            next_step=NextStep(SetVariable("kube_node_ip", running), " for this host, ", THEN_RERUN),
        )
    with suppress(KubeadmError):
        cluster = read() or cluster
    return [init, {**cluster, "kubernetesVersion": f"v{read_versions(host)['kubeadm_version']}"}]


def _require_down(pods: StaticPodHost, component: str, manifest: str) -> None:
    """There is no quorum check here, so only a component that already serves nothing may be restarted."""
    # A manual edit can leave a port that is not a number.
    with suppress(ValueError):
        if any(not pods.health_problem(component, manifest) for _attempt in polling.attempts(DOWN_SECONDS, 1.0)):
            raise RefusedError(
                f"repair_node does not stop a working {component}",
                where=f"{paths.STATIC_PODS}/{component}.yaml",
                found="it passes its health check",
                next_step=NextStep(
                    "Write its manifest with the safety checks: ", Playbook("rolling_restart", nodes=OWN_NAME)
                ),
            )


def _member_manifest(generated: str, current: str) -> str:
    """Another minor version could make the member's data unusable."""
    old, new = (image_version(manifest_image(text) or "") for text in (current, generated))
    if old and new and new.minors_after(old):
        raise RefusedError(
            "The new manifest would change etcd's minor version",
            where=f"{paths.STATIC_PODS}/{ETCD}.yaml",
            found=f"{old} would become {new}",
            next_step="Undo the last change to the file by hand",
        )
    return with_member_flags({ETCD: generated}, {ETCD: current})[ETCD]


def _refuse_unfinished(host: Host, pods: StaticPodHost, component: str) -> None:
    if component == "kube-controller-manager" and host.exists(paths.CA_ROTATION):
        raise RefusedError(
            "The controller manager has special settings during a CA rotation",
            where=paths.CA_ROTATION,
            found="a rotation is unfinished",
            next_step="Copy kube-controller-manager.yaml from another control plane node, "
            "or undo the last change to it",
        )
    if component in (ETCD, API) and component in pods.saved_manifests():
        raise RefusedError(
            f"An operation has stopped {component} on purpose",
            where=paths.STATIC_PODS_KEPT,
            found="its manifest is saved there",
            next_step=NextStep("See how to finish the operation: ", Playbook("verify")),
        )


def rewrite_manifest(
    host: Host,
    component: str,
    pods: StaticPodHost | None = None,
    read: Callable[[], Document] = read_stored,
    config: Sequence[Document] = (),
) -> None:
    """config: kubeadm's documents from the inventory, if the operator has named the manifest."""
    pods = pods or StaticPodHost()
    _refuse_unfinished(host, pods, component)
    current = pods.manifests()
    init, cluster = named_documents(host, config, read) if config else documents(read(), current.get(API, ""))
    manifest = pods.generate_manifests(KUBEADM, [with_stored(host, init), cluster], TIMEOUT_SECONDS)[component]
    if component == ETCD:
        manifest = _member_manifest(manifest, current.get(ETCD, ""))
    if component in (ETCD, API) and current.get(component) != manifest:
        _require_down(pods, component, current.get(component, manifest))
    keep_replaced(host, f"{paths.STATIC_PODS}/{component}.yaml", manifest.encode())
    pods.write_manifest(component, manifest)
    runner = StaticPodRunner(pods, TIMEOUT_SECONDS)
    runner.wait_until_healthy({component: manifest})
    runner.confirm_running({component: manifest})
