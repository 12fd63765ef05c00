# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster as the inventory describes it: the roles of each host and the address of each component. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common import machine_roles
from ..common.addresses import first
from ..common.input_types import as_names, as_version
from ..common.urls import https_url, with_port
from ..etcd.cluster_status import client_url, peer_url
from ..load_balancer import local_proxy
from ..releases.versions import DEFAULT_VERSION
from .api_responses import ApiAddresses
from .scope import BALANCERS, ETCD, MONITORS, PLANES, WORKERS, every_machine

# The default of kube_api_port and of kube_api_bind_port.
API_PORT = 6443
PKI = "/etc/kubernetes/pki"
LOCAL_ETCD = "https://127.0.0.1:2379"

Variables = Callable[[str], Mapping[str, Any]]


def given_address(name: str, variables: Mapping[str, Any]) -> Any:
    """A host's address in the cluster as the inventory has it, which may be invalid."""
    return variables.get("kube_node_ip") or variables.get("ansible_host") or name


def address_of(name: str, variables: Mapping[str, Any]) -> str:
    """The host's primary address. On a dual-stack host, this is the first one."""
    return first(given_address(name, variables))


@dataclass(frozen=True)
class ClusterLayout:
    """The cluster without the hosts that are leaving it.

    Lists keep the inventory's order, so that HAProxy's configuration is the same in every run.
    """

    control_planes: list[str]
    workers: list[str]
    # The four groups by role, as preflight takes them. Unlike above, a host can be in several.
    members: dict[str, list[str]]
    # Control planes, then workers.
    nodes: list[str]
    load_balancers: list[str]
    # For each load balancer, the addresses of the others.
    vrrp_peers: dict[str, list[str]]
    monitors: list[str]
    # External etcd machines, including those that scale_etcd removes.
    etcd_machines: list[str]
    external_etcd: bool
    # Hosts that run an etcd member, except those that scale_etcd removes.
    etcd_hosts: list[str]
    # Without workers: there may be thousands of them, and no other host needs their addresses.
    addresses: dict[str, str]
    control_plane_addresses: dict[str, str]
    # The roles of each of these hosts. All others are only workers.
    roles: dict[str, list[str]]
    # The roles of every host in the inventory, including monitors and hosts that are leaving.
    host_roles: dict[str, list[str]]
    # The role that determines which parts of a release each host needs.
    software_roles: dict[str, list[str]]
    # The host that asks etcd whether a control plane can be stopped: if possible, not that control plane.
    safety_check_hosts: dict[str, str]
    # "" if the cluster has only local proxies.
    vip_url: str
    # The URL of the proxy on each node, or "" without kube_local_proxy. It is useless on the controller.
    local_proxy_url: str
    # The nodes that run a proxy. If its port is the API server's, a control plane uses its own API server instead.
    local_proxies: list[str]
    local_proxy_check_seconds: int
    # The VIP first, then the address of each API server, so that a repair works without the load balancers.
    api_urls: list[str]
    control_plane_urls: dict[str, str]
    # api_urls, plus the URL of kube_control_plane_endpoint.
    known_urls: list[str]
    # The servers for kubeconfigs that are used outside the nodes: endpoint, control_planes and local_proxy.
    client_servers: dict[str, Any]
    etcd_urls: list[str]
    etcd_peer_urls: list[str]
    # The inputs of the etcd_backup role for each control plane and etcd member.
    backups: dict[str, dict[str, Any]]
    leaving: list[str]
    etcd_leaving: list[str]

    def as_dict(self) -> dict[str, Any]:
        return dict(vars(self))


def leaving_hosts(given: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """Hosts that leave the cluster, and hosts that leave an external etcd."""
    return as_names(given.get("leaving") or ""), as_names(given.get("etcd_leaving") or "")


def _members(groups: Mapping[str, Sequence[str]], group: str, without: Iterable[str]) -> list[str]:
    excluded = set(without)
    return [str(name) for name in groups.get(group) or [] if name not in excluded]


def _roles(members: Mapping[str, Sequence[str]]) -> dict[str, list[str]]:
    roles: dict[str, list[str]] = {}
    for role, names in members.items():
        for name in names:
            roles.setdefault(name, []).append(role)
    return roles


def _host_roles(groups: Mapping[str, Sequence[str]], etcd_leaving: Iterable[str]) -> dict[str, list[str]]:
    planes = _members(groups, PLANES, [])
    roles = _roles(
        {
            machine_roles.CONTROL_PLANE: planes,
            machine_roles.WORKER: _members(groups, WORKERS, planes),
            machine_roles.ETCD: _members(groups, ETCD, etcd_leaving) if groups.get(ETCD) else planes,
            machine_roles.LOAD_BALANCER: _members(groups, BALANCERS, []),
            machine_roles.MONITOR: _members(groups, MONITORS, []),
        }
    )
    return {**{name: ["etcd"] for name in _members(groups, ETCD, [])}, **roles}


def _backups(control_planes: list[str], members: list[str], etcd_urls: list[str]) -> dict[str, dict[str, Any]]:
    """Hosts with an etcd member take snapshots. With an external etcd, control planes back up only their PKI."""
    found = {}
    for name in (*control_planes, *members):
        client = "etcd/healthcheck-client" if name in members else "apiserver-etcd-client"
        found[name] = {
            "snapshot": name in members,
            "endpoints": [LOCAL_ETCD] if name in members else etcd_urls,
            "cert": f"{PKI}/{client}.crt",
            "key": f"{PKI}/{client}.key",
            # A backup is copied only to hosts that already hold the keys in it.
            "peer_hosts": control_planes if name in control_planes else members,
        }
    return found


def _port(value: Any) -> int:
    return int(value or API_PORT)


def _local_proxies(given: Mapping[str, Any], control_planes: list[str], workers: list[str]) -> tuple[str, list[str]]:
    if not given.get("local_proxy"):
        return "", []
    port = int(given.get("local_proxy_port") or local_proxy.PORT)
    hosts = workers if port == _port(given.get("bind_port")) else [*control_planes, *workers]
    return https_url(local_proxy.ADDRESS, port), list(hosts)


def _client_urls(control_planes: list[str], variables: Variables, port: int) -> dict[str, str]:
    addresses = {name: variables(name).get("kube_node_client_address") for name in control_planes}
    return {name: https_url(str(address), port) for name, address in addresses.items() if address}


def make_layout(groups: Mapping[str, Sequence[str]], variables: Variables, given: Mapping[str, Any]) -> ClusterLayout:
    """variables: returns the variables of a host. given: the options of the step cluster_layout."""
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
    bind_port = _port(given.get("bind_port"))
    plane_addresses = {name: addresses[name] for name in control_planes}
    api = ApiAddresses(plane_addresses, bind_port, str(given.get("vip") or ""), _port(given.get("api_port")))
    vip_url, control_plane_urls, api_urls = api.vip_url, api.control_plane_urls, api.urls
    etcd_urls = [client_url(addresses[name]) for name in members]
    host_roles = _host_roles(groups, etcd_leaving)
    proxy_url, proxies = _local_proxies(given, control_planes, workers)
    # Without a VIP, the name resolves to the control planes themselves.
    endpoint_port = bind_port if proxy_url and not vip_url else _port(given.get("api_port"))
    endpoint = with_port(str(given.get("endpoint") or ""), endpoint_port)
    return ClusterLayout(
        control_planes=control_planes,
        workers=workers,
        members={
            machine_roles.CONTROL_PLANE: control_planes,
            machine_roles.WORKER: _members(groups, WORKERS, leaving),
            machine_roles.LOAD_BALANCER_KEY: balancers,
            machine_roles.ETCD: etcd,
        },
        nodes=[*control_planes, *workers],
        load_balancers=balancers,
        vrrp_peers={name: sorted(addresses[peer] for peer in balancers if peer != name) for name in balancers},
        monitors=_members(groups, MONITORS, leaving),
        etcd_machines=machines,
        external_etcd=bool(machines),
        etcd_hosts=members,
        addresses=addresses,
        control_plane_addresses=plane_addresses,
        roles=_roles(
            {
                machine_roles.CONTROL_PLANE: control_planes,
                machine_roles.WORKER: [name for name in workers if name in with_other_roles],
                machine_roles.ETCD: members,
                machine_roles.LOAD_BALANCER: balancers,
            }
        ),
        host_roles=host_roles,
        software_roles={name: roles[:1] for name, roles in host_roles.items()},
        safety_check_hosts={
            name: [*machines, *_members(groups, PLANES, [*leaving, name]), name][0] for name in control_planes
        },
        vip_url=vip_url,
        local_proxy_url=proxy_url,
        local_proxies=proxies,
        local_proxy_check_seconds=local_proxy.check_seconds(len(proxies)),
        api_urls=api_urls,
        control_plane_urls=control_plane_urls,
        known_urls=list(dict.fromkeys([*api_urls, *([f"https://{endpoint}"] if endpoint else [])])),
        client_servers={
            "endpoint": f"https://{endpoint}" if endpoint else vip_url,
            "control_planes": control_plane_urls | _client_urls(control_planes, variables, bind_port),
            "local_proxy": bool(proxy_url),
        },
        etcd_urls=etcd_urls,
        etcd_peer_urls=[peer_url(addresses[name]) for name in members],
        backups=_backups(control_planes, members, etcd_urls),
        leaving=leaving,
        etcd_leaving=etcd_leaving,
    )


def given_version(
    groups: Mapping[str, Sequence[str]], variables: Variables, given: Mapping[str, Any]
) -> tuple[str, list[str]]:
    """The kube_version that the user has set ("" if none), and the hosts whose own variables lack it.

    A host's variables contain neither role defaults nor play variables. given: `version` as the play sees it, and
    `version_is_explicit` if the play has no role whose default it could be.
    """
    hosts = list(dict.fromkeys([*every_machine(groups), *(groups.get(MONITORS) or [])]))
    # Reading the variables of thousands of workers takes seconds, so the first check reads only one worker.
    other_workers = set(_members(groups, WORKERS, groups.get(PLANES) or [])[1:])
    play_version = as_version(str(given.get("version") or ""))
    if all("kube_version" in variables(name) for name in hosts if name not in other_workers):
        return play_version, []
    without = [str(name) for name in hosts if "kube_version" not in variables(name)]
    if play_version and (play_version != DEFAULT_VERSION or given.get("version_is_explicit")):
        return play_version, without
    lacking = set(without)
    return next(
        (as_version(str(variables(name)["kube_version"])) for name in hosts if name not in lacking), ""
    ), without
