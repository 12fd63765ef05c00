# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart the cluster's own pods that read a CA or a token only once, and list the other pods that may."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence

from ..common.report_rows import names
from ..common.times import format_minute, format_time
from ..common.unchecked import mapping, rows
from ..core_addons.rollout import wait_for_rollout
from ..errors import CommandError
from ..kube.client import KubeApi, Object
from .cluster import name_of
from .record import RUN_AGAIN

DAEMON_SETS, DEPLOYMENTS = "daemonsets", "deployments"
# These pod networks write a token to every node for their CNI plugin, and replace it when they start.
TOKEN_WRITERS = {DAEMON_SETS: ("calico-node", "canal")}
# client-go reloads ca.crt only since 1.36.
CA_READERS = {
    DAEMON_SETS: ("kube-proxy", "flannel", "kube-flannel-ds", "calico-node", "canal", "cilium"),
    DEPLOYMENTS: ("coredns", "calico-kube-controllers", "calico-typha", "cilium-operator"),
}
# A workload with such a name elsewhere belongs to a user.
NAMESPACES = ("kube-system", "kube-flannel", "calico-system")
TOKEN_KEY, CA_KEY = "quorum.kubeadm/service-account-key", "quorum.kubeadm/cluster-ca"


def _find(api: KubeApi, workloads: Mapping[str, Sequence[str]]) -> dict[str, Object]:
    """The workloads with these names, by their API path."""
    return {
        f"/apis/apps/v1/namespaces/{workload['metadata']['namespace']}/{kind}/{name}": workload
        for kind, kind_names in workloads.items()
        for name in kind_names
        for workload in api.pages(f"/apis/apps/v1/{kind}", {"fieldSelector": f"metadata.name={name}"})
    }


def _annotate(api: KubeApi, workloads: Mapping[str, Object], key: str, value: str) -> list[str]:
    """Start a rollout of each workload that has not had one for this value. Returns their names."""
    restarted = []
    for path, workload in workloads.items():
        if mapping(workload["spec"]["template"]["metadata"].get("annotations")).get(key) != value:
            api.patch(path, {"spec": {"template": {"metadata": {"annotations": {key: value}}}}})
            restarted.append(name_of(workload))
    return restarted


def restart_token_writers(api: KubeApi, key_id: str, seconds: float) -> list[str]:
    workloads = _find(api, TOKEN_WRITERS)
    restarted = _annotate(api, workloads, TOKEN_KEY, key_id)
    for path, workload in workloads.items():
        if stalled := wait_for_rollout(api, path, seconds, time.sleep):
            raise CommandError(f"{name_of(workload)} has not restarted", found=stalled, next_step=RUN_AGAIN)
    return restarted


def restart_ca_readers(api: KubeApi, fingerprint: str, seconds: float, *, at_once: bool) -> list[str]:
    """Returns notes. A stalled rollout is only a note, because it must not keep a rotation from finishing.

    at_once: the pods have lost the API already, and a node that is down would stall a rolling restart.
    """
    found = _find(api, CA_READERS)
    workloads = {path: workload for path, workload in found.items() if workload["metadata"]["namespace"] in NAMESPACES}
    notes = [f"restarted {name}" for name in _annotate(api, workloads, CA_KEY, fingerprint)]
    for path, workload in workloads.items():
        if at_once and f"/{DAEMON_SETS}/" in path:
            _delete_older_pods(api, workload, fingerprint)
        elif not at_once and (stalled := wait_for_rollout(api, path, seconds, time.sleep)):
            notes.append(f"the restart of {name_of(workload)} has stalled, so delete its older pods: {stalled}")
    return notes


def _delete_older_pods(api: KubeApi, daemon_set: Object, fingerprint: str) -> None:
    collection = f"/api/v1/namespaces/{daemon_set['metadata']['namespace']}/pods"
    for metadata in [pod["metadata"] for pod in api.pages(collection)]:
        is_owned = any(owner["uid"] == daemon_set["metadata"]["uid"] for owner in rows(metadata.get("ownerReferences")))
        if is_owned and mapping(metadata.get("annotations")).get(CA_KEY) != fingerprint:
            api.delete(f"{collection}/{metadata['name']}")


def _mounts_ca(pod: Object) -> bool:
    projections = [mapping(volume.get("projected")) for volume in rows(pod["spec"].get("volumes"))]
    sources = [source for projection in projections for source in rows(projection.get("sources"))]
    return any(mapping(source.get("configMap")).get("name") == "kube-root-ca.crt" for source in sources)


def older_pods(api: KubeApi, started_before: float, expiry: float) -> list[str]:
    """A note about the running pods that may have only the previous CA in memory, if there are any."""
    before = format_time(started_before)
    pods = sorted(
        name_of(pod)
        for pod in api.pages("/api/v1/pods", {"fieldSelector": "status.phase=Running"})
        if pod["status"].get("startTime", "") < before
        and not pod["metadata"].get("deletionTimestamp")
        and _mounts_ca(pod)
    )
    note = f"pods that read ca.crt only once cannot connect to the API after {format_minute(expiry)}"
    return [f"{note}. Restart those of these older pods that use the API: {names(pods)}"] if pods else []
