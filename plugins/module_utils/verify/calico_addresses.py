# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that Calico has a record of each pod's address.

The records are stored in etcd, so a restore takes them back while the pods keep their addresses. Calico never adds a
missing record, and may assign the address to a second pod.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row, counted, names
from ..errors import ApiError, UnreachableError
from ..kube.client import KubeApi
from ..kube.pod_templates import field_at
from ..pod_network.running import own_address
from .dns import PODS as DNS_PODS

Object = Mapping[str, Any]
CHECK = "pod addresses"
# Calico's CNI plugin sets this annotation on each pod that it serves.
ANNOTATION = "cni.projectcalico.org/podIP"
BLOCKS = "/apis/crd.projectcalico.org/v1/ipamblocks"


def _annotated(pod: Object) -> str:
    return str(field_at(pod, "metadata", "annotations", ANNOTATION) or "").partition("/")[0]


def _owners(blocks: Iterable[Object]) -> Iterator[tuple[str, tuple[str, str]]]:
    """Each allocated address, with the namespace and name of its pod."""
    for block in blocks:
        spec = block["spec"]
        first = ipaddress.ip_network(spec["cidr"]).network_address
        for offset, index in enumerate(spec.get("allocations") or ()):
            if index is not None:
                owner = spec["attributes"][index].get("secondary") or {}
                yield str(first + offset), (owner.get("namespace", ""), owner.get("pod", ""))


def _served(pods: Iterable[Object]) -> Iterator[tuple[str, tuple[str, str]]]:
    """The address of each running pod that Calico serves, with the pod's namespace and name."""
    for pod in pods:
        metadata, address = pod["metadata"], own_address(pod)
        if address and _annotated(pod) and not metadata.get("deletionTimestamp"):
            yield address, (metadata["namespace"], metadata["name"])


def _uses_calico(api: KubeApi) -> bool:
    try:
        return any(map(_annotated, api.list(DNS_PODS)))
    # Another check reports the API.
    except (ApiError, UnreachableError):
        return False


def check_calico_addresses(api: KubeApi) -> list[Row]:
    """Warns about pods whose address is free or belongs to another pod. With Calico, this reads every pod."""
    if not _uses_calico(api):
        return []
    try:
        # Pods start and stop during the listing, so a record from before or after it counts.
        records = set(_owners(api.pages(BLOCKS)))
        # Without blocks, Calico uses another IPAM plugin.
        if not records and not any(api.pages(BLOCKS)):
            return []
        unrecorded = set(_served(api.pages("/api/v1/pods"))) - records
        if unrecorded:
            unrecorded.difference_update(_owners(api.pages(BLOCKS)))
    except (ApiError, UnreachableError) as exc:
        if isinstance(exc, ApiError) and exc.status == 404:
            return []
        return [
            Row(CHECK, "Calico", "warn", f"{exc.what}: {exc.found}", NextStep("Run ", Playbook("verify"), " again"))
        ]
    if wrong := sorted("/".join(pod) for _address, pod in unrecorded):
        found = f"no record of the address of {counted(len(wrong), 'pod')}, so it can be assigned twice: {names(wrong)}"
        return [Row(CHECK, "Calico", "warn", found, "Delete these pods, so that they are recreated with new addresses")]
    return [Row(CHECK, "Calico", "ok", "each is recorded")]
