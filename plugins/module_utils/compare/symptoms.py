# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Map a failed check to the hosts and the components in which its cause can be. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from ..host.config_catalog import (
    API_SERVER,
    CNI,
    CONTROLLERS,
    DNS,
    ETCD,
    HAPROXY,
    KEEPALIVED,
    KUBELET,
    MACHINE,
    NETWORK,
    POD_NETWORK,
    POLICY,
    PROXY,
    RESOLVER,
    RUNTIME,
    SCHEDULER,
)
from ..verify.causes import Result, has_failed_instance, hosts_of
from ..verify.kubelet_api import OWN_SERVER


@dataclass(frozen=True)
class Dependencies:
    # The components that do the work, and those that they rely on. Both are on the failing host, or API objects.
    direct: tuple[str, ...]
    indirect: tuple[str, ...] = ()
    # The components that it relies on, on any other host.
    remote: tuple[str, ...] = ()


NODE = (KUBELET, RUNTIME, MACHINE)
ENDPOINT = (HAPROXY, KEEPALIVED, NETWORK)
ANY_POD = (*NODE, NETWORK, RESOLVER, POLICY)
OF_COMPONENT = {
    KUBELET: Dependencies((KUBELET,), (RUNTIME, MACHINE, NETWORK, RESOLVER)),
    RUNTIME: Dependencies((RUNTIME,), (MACHINE,)),
    HAPROXY: Dependencies((HAPROXY,), (NETWORK, MACHINE)),
    KEEPALIVED: Dependencies((KEEPALIVED,), (NETWORK, HAPROXY)),
    ETCD: Dependencies((ETCD, NETWORK), NODE, (NETWORK,)),
    API_SERVER: Dependencies((API_SERVER,), (ETCD, *ANY_POD)),
    CONTROLLERS: Dependencies((CONTROLLERS,), (API_SERVER, *ANY_POD)),
    SCHEDULER: Dependencies((SCHEDULER,), (API_SERVER, *ANY_POD)),
    PROXY: Dependencies((PROXY,), ANY_POD, (API_SERVER,)),
    POD_NETWORK: Dependencies((POD_NETWORK, CNI), ANY_POD, (API_SERVER,)),
    DNS: Dependencies((DNS, RESOLVER), (PROXY, CNI, API_SERVER, *ANY_POD)),
}
TRAFFIC = Dependencies((POD_NETWORK, NETWORK, CNI), (), (NETWORK, POD_NETWORK, API_SERVER))
# The other checks name their cause themselves, as a full disk or a wrong clock does.
OF_CHECK = {
    **OF_COMPONENT,
    "etcd process": OF_COMPONENT[ETCD],
    "api": Dependencies((API_SERVER, NETWORK), (ETCD, *NODE)),
    "vip": Dependencies((KEEPALIVED, NETWORK), (HAPROXY,)),
    "backends": Dependencies((HAPROXY, NETWORK), (), (HAPROXY, API_SERVER, NETWORK)),
    "local proxy": Dependencies((HAPROXY, NETWORK)),
    "api access": Dependencies((KUBELET, NETWORK, RESOLVER), (HAPROXY,), ENDPOINT),
    "controllers": OF_COMPONENT[CONTROLLERS],
    "scheduling": OF_COMPONENT[SCHEDULER],
    "workload": Dependencies((CONTROLLERS, SCHEDULER), (API_SERVER, POLICY)),
    "nodes": Dependencies((KUBELET, RUNTIME, CNI), (POD_NETWORK, *ANY_POD), (HAPROXY, API_SERVER)),
    "node conditions": Dependencies((KUBELET,), (MACHINE,)),
    "probe pods": Dependencies((*NODE, CNI), (POD_NETWORK, *ANY_POD), (CONTROLLERS, API_SERVER)),
    "pod network": TRAFFIC,
    "large packets": TRAFFIC,
    "service": Dependencies((PROXY, NETWORK), (CNI, POLICY), (CONTROLLERS, API_SERVER, NETWORK)),
    "dns": Dependencies((DNS, KUBELET, NETWORK, RESOLVER), (PROXY, POLICY), (NETWORK, RESOLVER, API_SERVER)),
    "upstream dns": Dependencies((DNS, RESOLVER, NETWORK), (KUBELET,)),
    "kubelet api": Dependencies((KUBELET, NETWORK), (), (API_SERVER, NETWORK)),
    "certificates": Dependencies((), (KUBELET, API_SERVER, ETCD, CONTROLLERS, SCHEDULER)),
    "files": Dependencies((), (KUBELET, RUNTIME, CNI, API_SERVER, ETCD, CONTROLLERS, SCHEDULER)),
    "add-ons": Dependencies((), (POLICY,)),
    "aggregated apis": Dependencies((), (POLICY, API_SERVER)),
}
# A join, an upgrade, a renewal or a cleanup is due, and a comparison adds nothing.
_ROUTINE = re.compile(r"^runs v|^not a member|^never started|^is a learner|^extra: |alarm|expire|is not installed")


@dataclass(frozen=True)
class Symptom:
    dependencies: Dependencies
    # Empty if the failure is not on particular hosts.
    hosts: tuple[str, ...]
    is_everywhere: bool = False
    is_pod_traffic: bool = False


def dependencies_of(row: Result) -> Dependencies | None:
    first_word = re.split("[ :]", row["found"])[0]
    if row["check"] == "services":
        return OF_COMPONENT.get(first_word)
    if row["check"] == "system pods":
        return OF_COMPONENT[PROXY if PROXY in (first_word, row["subject"]) else POD_NETWORK]
    if row["check"] == "api" and "the VIP does not work" in row["found"]:
        return Dependencies(ENDPOINT, (API_SERVER,))
    if row["check"] == "kubelet api" and row["found"].startswith(OWN_SERVER):
        return Dependencies((API_SERVER, NETWORK), (RESOLVER,), (NETWORK,))
    return OF_CHECK.get(row["check"])


def is_comparable(row: Result, *, with_warnings: bool) -> bool:
    has_failed = row["status"] == "fail" or (with_warnings and has_failed_instance(row))
    return has_failed and "blocked_by" not in row and not _ROUTINE.search(row["found"]) and bool(dependencies_of(row))


def _common_ends(row: Result, rows: Sequence[Result], known: Collection[str]) -> list[str]:
    """Of the two ends of a failed connection, the one that has more failed connections is at fault.

    That can be the API server, whose host is not known.
    """
    failed = [other for other in rows if other["check"] == row["check"] and other["status"] == "fail"]
    counts = Counter(host for other in failed for host in hosts_of(other))
    ends = hosts_of(row)
    return [host for host in ends if host in known and counts[host] == max(counts[end] for end in ends)]


def hosts_at_fault(row: Result, rows: Sequence[Result], known: Collection[str]) -> list[str]:
    if " -> " in row["subject"]:
        return _common_ends(row, rows, known)
    return [host for host in hosts_of(row) if host in known]


def failing_hosts(rows: Sequence[Result], known: Collection[str]) -> list[str]:
    """Those with a failure that no other one explains, in the order of the report."""
    causes = [row for row in rows if row["status"] == "fail" and "blocked_by" not in row]
    causes += [row for row in rows if row["status"] == "warn" and is_comparable(row, with_warnings=True)]
    return list(dict.fromkeys(host for row in causes for host in hosts_at_fault(row, rows, known)))


def probed_hosts(rows: Sequence[Result]) -> set[str]:
    """The sample of the nodes, if all of their probe pods run."""
    subjects = (row["subject"] for row in rows if row["status"] == "ok" and row["check"] == "probe pods")
    return {host for subject in subjects for host in subject.partition(" and ")[0].split(", ")}
