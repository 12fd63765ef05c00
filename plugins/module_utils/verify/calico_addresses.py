# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that Calico has a record of each pod's address.

The records are stored in etcd, so a restore takes them back while the pods keep their addresses. Calico never adds a
missing record, and may assign the address to a second pod.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row, counted, names
from ..errors import ApiError, UnreachableError
from ..kube.pod_templates import field_at
from ..pod_network.running import own_address

Object = Mapping[str, Any]
CHECK = "pod addresses"
# Calico's CNI plugin sets this annotation on each pod that it serves.
ANNOTATION = "cni.projectcalico.org/podIP"
BLOCKS = "/apis/crd.projectcalico.org/v1/ipamblocks"
# Pods are listed from the API server's cache, because there may be tens of thousands.
ALL_PODS = "/api/v1/pods?resourceVersion=0"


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


def unrecorded(pods: Iterable[Object], blocks: Iterable[Object]) -> list[str]:
    """The running pods whose address is free or belongs to another pod, according to Calico."""
    owners = dict(_owners(blocks))
    served = [(own_address(pod), pod["metadata"]) for pod in pods if _annotated(pod)]
    return sorted(
        f"{meta['namespace']}/{meta['name']}"
        for address, meta in served
        if address and not meta.get("deletionTimestamp") and owners.get(address) != (meta["namespace"], meta["name"])
    )


def check_calico_addresses(samples: Sequence[Object], get: Callable[[str], Object]) -> list[Row]:
    """samples: pods that show whether the cluster uses Calico. Other clusters cost no request."""
    if not any(map(_annotated, samples)):
        return []
    try:
        pods = get(ALL_PODS).get("items") or []
        blocks = get(BLOCKS).get("items") or []
    except (ApiError, UnreachableError) as exc:
        if isinstance(exc, ApiError) and exc.status == 404:
            return []
        return [
            Row(CHECK, "Calico", "warn", f"{exc.what}: {exc.found}", NextStep("Run ", Playbook("verify"), " again"))
        ]
    # Without blocks, Calico uses another IPAM plugin.
    wrong = unrecorded(pods, blocks) if blocks else []
    if wrong:
        found = f"no record of the address of {counted(len(wrong), 'pod')}, so it can be assigned twice: {names(wrong)}"
        return [Row(CHECK, "Calico", "warn", found, "Delete these pods, so that they are recreated with new addresses")]
    return [Row(CHECK, "Calico", "ok", "each is recorded")] if blocks else []
