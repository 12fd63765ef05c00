# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster according to the inventory: the role of each host, and the addresses of all parts. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ..common.addresses import first
from ..common.urls import https_url, with_port
from ..etcd.cluster_status import client_url
from ..releases.versions import DEFAULT_VERSION
from .scope import BALANCERS, ETCD, MONITORS, PLANES, WORKERS, every_machine, split_names

# The default of kube_api_port and of kube_api_bind_port.
API_PORT = 6443

Variables = Callable[[str], Mapping[str, Any]]


def given_address(name: str, variables: Mapping[str, Any]) -> Any:
    """A host's address in the cluster as the inventory has it, which may be invalid."""
    return variables.get("kube_node_ip") or variables.get("ansible_host") or name


def address_of(name: str, variables: Mapping[str, Any]) -> str:
    """The address that stands for the host; of a host with both families, the first one."""
    return first(given_address(name, variables))


@dataclass(frozen=True)
class ClusterLayout:
    """The hosts without those that leave the cluster.

    They have the inventory's order: if it changed with each run, HAProxy's configuration would change as well.
    """

    control_planes: list[str]
    workers: list[str]
    load_balancers: list[str]
    # Machines of an external etcd, including those that scale_etcd removes.
    etcd_machines: list[str]
    # Hosts with a member of etcd, without those that scale_etcd removes.
    etcd_hosts: list[str]
    # Without workers: there may be thousands of them, and no other host needs their addresses.
    addresses: dict[str, str]
    control_plane_addresses: dict[str, str]
    # The roles of each of these hosts. All others are only workers.
    roles: dict[str, list[str]]
    vip_url: str
    # The VIP first, then the address of each API server, so that a repair works without the load balancers.
    api_urls: list[str]
    # Those, and the one with the endpoint's own name.
    known_urls: list[str]
    etcd_urls: list[str]
    # The hosts that are left out.
    leaving: list[str]
    etcd_leaving: list[str]

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)


def leaving_hosts(given: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """Hosts that leave the cluster, and hosts that leave an external etcd."""
    return split_names(given.get("leaving") or ""), split_names(given.get("etcd_leaving") or "")


def _members(groups: Mapping[str, Sequence[str]], group: str, without: Iterable[str]) -> list[str]:
    excluded = set(without)
    return [str(name) for name in groups.get(group) or [] if name not in excluded]


def _roles(members: Mapping[str, Sequence[str]]) -> dict[str, list[str]]:
    hosts = dict.fromkeys(name for names in members.values() for name in names)
    return {host: [role for role, names in members.items() if host in names] for host in hosts}


def _port(value: Any) -> int:
    return int(value or API_PORT)


def make_layout(groups: Mapping[str, Sequence[str]], variables: Variables, given: Mapping[str, Any]) -> ClusterLayout:
    """variables: returns the variables of a host. given: vip, endpoint, api_port, bind_port, leaving, etcd_leaving."""
    leaving, etcd_leaving = leaving_hosts(given)
    control_planes = _members(groups, PLANES, leaving)
    balancers = _members(groups, BALANCERS, leaving)
    etcd = _members(groups, ETCD, leaving)
    machines = _members(groups, ETCD, [*leaving, *(groups.get(PLANES) or [])])
    members = [name for name in (etcd if groups.get(ETCD) else control_planes) if name not in etcd_leaving]
    workers = _members(groups, WORKERS, [*leaving, *(groups.get(PLANES) or [])])
    with_other_roles = {*balancers, *etcd}
    addresses = {
        name: address_of(name, variables(name)) for name in dict.fromkeys([*control_planes, *balancers, *etcd])
    }
    vip_url = https_url(str(given["vip"]), _port(given.get("api_port"))) if given.get("vip") else ""
    bind_port = _port(given.get("bind_port"))
    api_urls = [*filter(None, [vip_url]), *(https_url(addresses[name], bind_port) for name in control_planes)]
    endpoint = with_port(str(given.get("endpoint") or ""), _port(given.get("api_port")))
    return ClusterLayout(
        control_planes=control_planes,
        workers=workers,
        load_balancers=balancers,
        etcd_machines=machines,
        etcd_hosts=members,
        addresses=addresses,
        control_plane_addresses={name: addresses[name] for name in control_planes},
        roles=_roles(
            {
                "control_plane": control_planes,
                "worker": [name for name in workers if name in with_other_roles],
                "etcd": members,
                "load_balancer": balancers,
            }
        ),
        vip_url=vip_url,
        api_urls=api_urls,
        known_urls=list(dict.fromkeys([*api_urls, *([f"https://{endpoint}"] if endpoint else [])])),
        etcd_urls=[client_url(addresses[name]) for name in members],
        leaving=leaving,
        etcd_leaving=etcd_leaving,
    )


def given_version(
    groups: Mapping[str, Sequence[str]], variables: Variables, given: Mapping[str, Any]
) -> tuple[str, list[str]]:
    """The kube_version that the user has set, "" if there is none, and the hosts whose own variables lack it.

    A host's variables contain neither role defaults nor play variables. given: `version` as the play sees it, and
    `version_is_explicit` if the play has no role whose default it could be.
    """
    hosts = list(dict.fromkeys([*every_machine(groups), *(groups.get(MONITORS) or [])]))
    # Reading the variables of thousands of workers takes seconds, so one stands for all as long as none lacks it.
    other_workers = set(_members(groups, WORKERS, groups.get(PLANES) or [])[1:])
    if all("kube_version" in variables(name) for name in hosts if name not in other_workers):
        return str(given.get("version") or ""), []
    without = [str(name) for name in hosts if "kube_version" not in variables(name)]
    of_play = str(given.get("version") or "")
    if of_play and (of_play != DEFAULT_VERSION or given.get("version_is_explicit")):
        return of_play, without
    lacking = set(without)
    return next((str(variables(name)["kube_version"]) for name in hosts if name not in lacking), ""), without
