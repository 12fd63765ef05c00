# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the settings that all hosts of a group share to the group, so that new nodes get them too. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ..common.addresses import split

Variables = dict[str, Any]
SHARED = ("containerd_", "kubelet_", "kube_host_files", "kube_host_sysctls")
# Fields and flags whose value identifies one machine.
MACHINE_ID = (
    "providerID", "tlsCertFile", "tlsPrivateKeyFile", "--provider-id", "--tls-cert-file", "--tls-private-key-file",
)  # fmt: skip


def _names_a_host(entry: Any, hosts: Mapping[str, Variables]) -> bool:
    addresses = [address for variables in hosts.values() for address in split(variables.get("kube_node_ip", ""))]
    # NO_PROXY usually lists every node, and suits a new one too.
    text = re.sub(r"(?i)no_proxy=\S*", "", json.dumps(entry))
    has_ipv6 = any(":" in address and address in text for address in addresses)
    return has_ipv6 or not set(re.findall(r"[\w.-]+", text)).isdisjoint([*hosts, *addresses, *MACHINE_ID])


def _common(values: Sequence[Any], hosts: Mapping[str, Variables]) -> Any:
    """The part that all values have, without what is specific to a host. None if there is no such part."""
    first = values[0]
    if all(isinstance(value, Mapping) for value in values):
        return _common_fields(values, hosts) or None
    if first and all(isinstance(value, list) for value in values):
        return _common_entries(values, hosts) or None
    are_equal = all(value == first for value in values)
    return first if are_equal and not _names_a_host(first, hosts) else None


def _common_fields(mappings: Sequence[Mapping[str, Any]], hosts: Mapping[str, Variables]) -> dict[str, Any]:
    common = {}
    for name in mappings[0]:
        is_in_all = all(name in mapping for mapping in mappings)
        if is_in_all and name not in MACHINE_ID:
            part = _common([mapping[name] for mapping in mappings], hosts)
            if part is not None:
                common[name] = part
    return common


def _common_entries(lists: Sequence[list[Any]], hosts: Mapping[str, Variables]) -> list[Any]:
    common = []
    for entry in lists[0]:
        is_in_all = all(entry in entries for entries in lists)
        if is_in_all and not _names_a_host(entry, hosts):
            common.append(entry)
    return common


def shared_variables(hosts: Mapping[str, Variables]) -> Variables:
    candidates = [{name: value for name, value in own.items() if name.startswith(SHARED)} for own in hosts.values()]
    return (_common(candidates, hosts) or {}) if hosts else {}


def group_of(hosts: Mapping[str, Variables], like: Mapping[str, Variables]) -> dict[str, Any]:
    """A group of a YAML inventory. An empty group gets the settings that the hosts in `like` share.

    A host keeps a variable that has more than the group's, because Ansible does not merge the two.
    """
    shared = shared_variables(hosts or like)
    own = {
        host: {name: value for name, value in variables.items() if name not in shared or shared[name] != value}
        for host, variables in hosts.items()
    }
    return {**({"vars": shared} if shared else {}), "hosts": own}
