# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the objects in a cluster that still refer to an endpoint. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ..common.addresses import LOCAL_HOSTS
from ..common.unchecked import mapping, rows
from ..common.urls import bracketed, host_port, split_endpoint
from ..load_balancer.endpoint_change import EndpointChange

HOST_VARIABLE, PORT_VARIABLE = "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"
Object = Mapping[str, Any]


def hosts_of(change: EndpointChange) -> tuple[list[str], list[str]]:
    """The addresses and names of the target, and those that only the previous endpoint has."""
    target = change.target.hosts
    return target, [host for host in change.previous.hosts if host not in target]


def retired_addresses(change: EndpointChange, own_addresses: Collection[str]) -> list[str]:
    """The addresses that stop working when the previous endpoint is retired, each as HOST or HOST:PORT.

    own_addresses: the addresses and node names of the control planes. kubeadm puts both in every API certificate.
    """
    kept, dropped = hosts_of(change)
    found = [host for host in dropped if host not in (*own_addresses, *LOCAL_HOSTS)]
    previous = change.previous
    if previous.port != change.target.port:
        shared = [host for host in (previous.vip, split_endpoint(previous.server)[0]) if host in kept]
        found += [host_port(host, previous.port) for host in dict.fromkeys(shared)]
    if previous.proxy_port not in (0, change.target.proxy_port):
        found += previous.node_servers
    return found


def pod_spec(obj: Object) -> Object:
    spec = mapping(obj.get("spec"))
    return mapping(mapping(spec.get("template")).get("spec")) or spec


def containers(obj: Object) -> Iterator[tuple[str, Object]]:
    """Each container of a pod or a workload, with the name of its list."""
    for key in ("initContainers", "containers"):
        yield from ((key, container) for container in rows(pod_spec(obj).get(key)))


def environment(container: Object) -> dict[str, str]:
    return {str(one["name"]): str(one["value"]) for one in rows(container.get("env")) if "value" in one}


def configured_endpoint(variables: Mapping[str, str]) -> str:
    """The HOST:PORT at which these variables make a client library connect. Empty if they do not."""
    host = variables.get(HOST_VARIABLE)
    return host_port(host, variables.get(PORT_VARIABLE) or 443) if host else ""


def _texts(obj: Object) -> Iterator[str]:
    data = mapping(obj.get("data"))
    yield from (*map(str, data.values()), configured_endpoint(data))
    for _key, container in containers(obj):
        variables = environment(container)
        yield from (*variables.values(), configured_endpoint(variables))
        yield json.dumps([container.get("command"), container.get("args")])


def _pattern(addresses: Iterable[str]) -> re.Pattern[str]:
    """192.0.2.10 must not match 192.0.2.100, and api.example.com must not match old.api.example.com."""
    parts = []
    for address in addresses:
        is_bare_ipv6 = bracketed(address) != address and not split_endpoint(address)[1]
        edge = r"[\w:]" if is_bare_ipv6 else r"[\w-]"
        parts.append(rf"(?<!{edge})(?<!\w\.){re.escape(address)}(?!{edge}|\.\w)")
    return re.compile("|".join(parts), re.IGNORECASE)


def find_references(kind: str, objects: Iterable[Object], addresses: Collection[str]) -> list[str]:
    """The objects that contain one of the addresses, as "KIND NAMESPACE/NAME"."""
    pattern = _pattern(addresses)
    return [
        f"{kind} {obj['metadata']['namespace']}/{obj['metadata']['name']}"
        for obj in objects
        if addresses and any(map(pattern.search, _texts(obj)))
    ]
