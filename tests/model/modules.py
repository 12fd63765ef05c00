"""The results of the modules that read a host, etcd, HAProxy or the API. The collection's readers produce them."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict
from functools import lru_cache
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import running_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import endpoint_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import MARKER
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.cluster_status import client_url, peer_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.health import Sample, build_sample
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.member_probe import MemberProbe
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.kubernetes import read_kubernetes
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import unit_name
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import cluster_info as api_objects
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import haproxy_servers, local_proxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.health import SERVICES
from ansible_collections.quorum.kubeadm.plugins.module_utils.reset.origin import read_haproxy
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade import cluster as upgrade_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.host import read_certificates
from tests.model import kubeadm
from tests.model.etcd import Log, Store
from tests.model.inventory import ADDRESSES
from tests.model.machine import Files, Machine
from tests.model.world import World
from tests.unit.doubles.api import FakeApi
from tests.unit.preflight_world import KUBELET_UNIT, blank_node
from tests.unit.running_cluster import NoProbes

Result = dict[str, Any]
UNREACHABLE: Result = {"unreachable": True, "msg": "no route to host"}


def failure(error: UnreachableError) -> Result:
    return {"failed": True, **error.result()}


@lru_cache(maxsize=2000)
def _read_files(files: frozenset[tuple[str, str]]) -> tuple[Result, Result | None, Result]:
    host = Files(files)
    running = running_host.read_running(host, NoProbes())
    upgrade = {"static_pods": (running or {}).get("static_pods", {}), "certificates": read_certificates(host)}
    return dict(read_kubernetes(host)), running, upgrade


@lru_cache(maxsize=200)
def _read_stored(objects: str) -> Result:
    return running_host.read_stored(FakeApi(json.loads(objects)))


def stored_settings(store: Store) -> Result:
    paths = (path for path, _key in running_host.STORED.values())
    return _read_stored(json.dumps({path: store.objects[path] for path in paths if path in store.objects}))


def readyz(world: World, url: str) -> int | None:
    address = endpoint_of(url)[0]
    if world.api_at(address):
        return 200
    return 500 if any(m.address == address and m.is_running(API) for m in world.machines.values()) else None


def _units(machine: Machine) -> Result:
    names = ["containerd", "kubelet"] if KUBELET_CONF in machine.files else []
    names += ["haproxy"] if machine.proxy_backends else []
    if machine.balancer:
        names += ["haproxy"] if machine.balancer.has_released_vip else ["haproxy", "keepalived"]
    return {name: {"active": "active"} for name in names}


def _add_haproxy(node: Result, machine: Machine) -> None:
    if machine.balancer:
        node["listening"] = [{"port": 6443, "address": "0.0.0.0", "process": "haproxy"}]
        held = [vip for vip in machine.balancer.vips if machine.world.vip_holder(vip) is machine]
        node["addresses"] += [{"interface": "eth0", "address": vip, "prefix": 32, "family": 4} for vip in held]
    if machine.proxy_backends:
        node["origin"] = {"marked_files": [KUBELET_UNIT], "haproxy": read_haproxy(machine)}
        node["listening"] = [{"port": local_proxy.PORT, "address": local_proxy.ADDRESS, "process": "haproxy"}]
    if machine.balancer:
        origin = node.get("origin") or {"marked_files": [KUBELET_UNIT]}
        served = {"serves_vip": True, "vip": machine.balancer.vips[0], "vip_port": 6443}
        node["origin"] = {**origin, "haproxy": {**(origin.get("haproxy") or {}), **served}}


def node_info(
    machine: Machine, api_urls: Sequence[str] = (), desired: Result | None = None, replaced: str = ""
) -> Result:
    if not machine.is_on:
        return UNREACHABLE
    world, node = machine.world, blank_node(machine.name, machine.address)
    kubernetes, running, upgrade = _read_files(frozenset(machine.files.items()))
    versions = {"kubelet_version": machine.version, "kubeadm_version": machine.version, "containerd_version": "2.4.2"}
    probes: Result = {url: {"status": readyz(world, url)} for url in api_urls}
    may_join = replaced or MARKER in machine.files or KUBELET_CONF not in machine.files
    for url in api_urls if may_join else ():
        server = world.api_at(endpoint_of(url)[0])
        if pod := server.pod(API) if server else None:
            probes[url]["version"] = pod.version
    node["kubernetes"] = {**kubernetes, **(versions if machine.version else {}), "api": probes}
    node["time"]["epoch"] = world.now.timestamp()
    node |= {"units": _units(machine), "upgrade": upgrade}
    _add_haproxy(node, machine)
    if machine.is_running(ETCD):
        node["etcd"] = etcd_info(world, [machine.name])
    if desired:
        stored = stored_settings(world.store) if machine.name in world.ready_apis else None
        node |= {"desired": desired, "running": running_host.add_stored(running, {running_host.PROBE: stored})}
    return {"node": node}


def etcd_sample(world: World, hosts: Iterable[str]) -> Sample:
    """What a client sees that asks the members on these hosts. A member that has been removed has exited."""
    running = world.running_members()
    newest = {data.log.cluster_id: data.log for data in sorted(running.values(), key=lambda data: data.log.index)}
    ids = {(log.cluster_id, member.id) for log in newest.values() for member in log.members}
    running = {name: data for name, data in running.items() if (data.log.cluster_id, data.member_id) in ids}
    asked = sorted((name for name in hosts if name in running), key=lambda name: name not in world.serving_members)
    if not asked:
        raise UnreachableError("No etcd member responds")
    log, is_linearizable = running[asked[0]].log, asked[0] in world.serving_members
    pods = {
        m.id: world.machines[m.host].pod(ETCD)
        for m in log.members
        if m.host in running and running[m.host].member_id == m.id
    }
    versions = tuple((identity, pod.version) for identity, pod in pods.items() if pod)
    return _sample(Log(log.cluster_id, log.members, Store()), versions, world.leader if is_linearizable else "")


@lru_cache(maxsize=2000)
def _sample(log: Log, versions: tuple[tuple[str, str], ...], leader: str) -> Sample:
    """versions: those of the members that respond, by ID. leader: empty without quorum."""
    leader_id = next((int(member.id, 16) for member in log.voters if member.host == leader), 0)
    probes = {member.id: MemberProbe(error="connection refused") for member in log.members}
    for identity, version in versions:
        status = {"version": version, "raftIndex": 1, "raftAppliedIndex": 1, "raftTerm": 1, "leader": leader_id}
        probes[identity] = MemberProbe(status=status, serves_reads=bool(leader), error="" if leader else "no leader")
    members = [
        {
            "ID": int(member.id, 16),
            "name": member.host if member.has_started else "",
            "peerURLs": [peer_url(ADDRESSES[member.host])],
            "clientURLs": [client_url(ADDRESSES[member.host])] if member.has_started else [],
            "isLearner": member.is_learner,
        }
        for member in log.members
    ]
    response = {"header": {"cluster_id": int(log.cluster_id, 16)}, "members": members}
    return build_sample(response, probes, [], linearizable=bool(leader), registry_empty=False)


def etcd_info(world: World, hosts: Iterable[str]) -> Result:
    try:
        return {"etcd": etcd_sample(world, hosts).result()}
    except UnreachableError as error:
        return failure(error)


def lb_backend(machine: Machine) -> Result:
    if not machine.is_on:
        return UNREACHABLE
    if machine.balancer is None:
        return failure(UnreachableError("HAProxy does not respond"))
    servers = {}
    for name in machine.balancer.backends:
        admin = "drain" if name in machine.balancer.drained else "ready"
        servers[name] = haproxy_servers.BackendServer(
            name, "", admin, machine.world.is_backend_up(machine, name), 0, ""
        )
    return haproxy_servers.report(servers)


def machine_info(machine: Machine, role: str) -> Result:
    if not machine.is_on:
        return UNREACHABLE
    running = _units(machine)
    enabled = [*running, "keepalived"] if machine.balancer else running
    services = {
        unit_name(name): {"active": "active" if name in running else "inactive", "starts_at_boot": name in enabled}
        for name in SERVICES[role]
    }
    state = {"boot": machine.boot_id, "record": asdict(record.read_record(machine))}
    return {"machine": {**state, "services": services, "backends_up": lb_backend(machine).get("backends_up", 0)}}


def cluster_info(world: World, api_urls: Sequence[str]) -> Result:
    try:
        nodes = [api_objects.node(node) for node in world.node_objects()]
    except UnreachableError as error:
        return failure(error)
    servers = {url: world.api_at(endpoint_of(url)[0]) for url in api_urls}
    pods = {url: server.pod(API) if server else None for url, server in servers.items()}
    has_configuration = api_objects.KUBEADM_CONFIG in world.store.objects
    cluster: Mapping[str, Any] = {
        "nodes": nodes,
        "api_versions": {url: {"version": pod.version if pod else ""} for url, pod in pods.items()},
        "leases": {node["name"]: 3.0 if node["ready"] else 300.0 for node in nodes},
        "silent_nodes": [node["name"] for node in nodes if not node["ready"]],
        "addons": upgrade_cluster.addons(world.store.objects.get),
        "cluster_configuration": kubeadm.stored_configuration(world) if has_configuration else None,
    }
    return {"cluster": cluster}
