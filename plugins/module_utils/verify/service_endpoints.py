# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the endpoints of the Service `kubernetes`, through which pods reach the API, with the real servers."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..common.next_steps import Manual, NextStep
from ..common.paths import STATIC_PODS
from ..common.report_rows import Row
from ..common.unchecked import items, mapping, rows
from ..common.urls import https_url
from ..host.manifest import parse_flags

CHECK = "api service"
SLICE = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes"
# The entry of a dead API server expires after 15 s, and the others update the list every 10 s.
EXPIRY_SECONDS = 45.0
Object = Mapping[str, Any]


def unknown_endpoints(endpoint_slice: Object, addresses: Collection[str]) -> dict[str, str]:
    """The URL of each published address that is not among those of the control plane nodes."""
    published = (
        address for entry in rows(endpoint_slice.get("endpoints")) for address in items(entry.get("addresses"))
    )
    ports = [entry["port"] for entry in rows(endpoint_slice.get("ports"))]
    return {address: https_url(address, port) for address in published if address not in addresses for port in ports}


def _advertisers(address: str, pods: Sequence[Object]) -> Iterator[str]:
    for pod in pods:
        for container in pod["spec"]["containers"]:
            flags = parse_flags([*items(container.get("command")), *items(container.get("args"))])
            if any((flag.name, flag.value) == ("advertise-address", address) for flag in flags):
                yield pod["spec"]["nodeName"]


def dead_endpoint_row(address: str, mirror_pods: Sequence[Object]) -> Row:
    found = "the Service kubernetes sends some of the pods' API requests to this address, where no API server answers"
    step = NextStep(Manual("Find the API server that runs with this --advertise-address, and correct or stop it"))
    if hosts := sorted(_advertisers(address, mirror_pods)):
        found += f". It is the --advertise-address on {', '.join(hosts)}"
        # rolling_restart refuses to change this flag.
        edit = f"In {STATIC_PODS}/kube-apiserver.yaml on {hosts[0]}, set that flag to the node's own address"
        step = NextStep(Manual(edit, hosts[0]), ". This restarts its API server")
    return Row(CHECK, address, "fail", found, step, EXPIRY_SECONDS)


def without_private_endpoints(listed: Sequence[Object], planes: Sequence[Object | None]) -> list[Object]:
    """A control plane may advertise another of its addresses, which only the nodes reach. planes: their facts."""
    own = {entry.get("address") for facts in planes for entry in rows(mapping(facts).get("addresses"))}
    return [row for row in listed if row["check"] != CHECK or row["subject"] not in own]
