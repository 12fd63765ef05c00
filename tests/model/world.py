"""The fake world: what etcd, the API servers, the kubelets and HAProxy do with the files on the machines.

Nothing here decides what a playbook may do. That is left to the collection's code, which the drivers call.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from functools import cache
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.cluster import EXTENSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import API_CERTIFICATE, KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import (
    CLUSTER_CA,
    ETCD_CA,
    FRONT_PROXY_CA,
    PKI,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.x509 import expiry_of, names_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.node_name import KUBELET_CERTIFICATE
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, ETCD
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer import local_proxy
from tests.model import kubeadm, objects, pki
from tests.model.etcd import Backup, DataDir, Log, Member, Node, Store
from tests.model.inventory import ADDRESSES, LAB_ADDRESSES, Inventory
from tests.model.machine import Machine
from tests.unit.doubles.api import ApiRequest, FakeApi

_certificate_names = cache(names_of)
_server_of = cache(kubeconfig_text.server_of)
_field = cache(kubeconfig_text.first_field)


@cache
def _merged(bundle: str, more: str, now: float) -> str:
    return pem.joined(block for block in pem.blocks(bundle + more) if expiry_of(block) > now)


class ModelApi(FakeApi):
    """The real client on the world's store. Each write is a step."""

    def __init__(self, world: World) -> None:
        super().__init__(world.store.objects)
        self.world = world
        self.add("/api/v1/nodes", *world.node_objects())
        self.add("/api/v1/namespaces/default/pods", *objects.pods(world.store.nodes))

    def serve(self, request: ApiRequest) -> dict[str, Any] | Response:
        answer = super().serve(request)
        if request.method != "GET" and not request.dry_run:
            path = f"{request.path}/{request.body['metadata']['name']}" if request.method == "POST" else request.path
            self.world.apply({path: self.objects.get(path)}, f"{request.method} {path.rpartition('/')[2]}")
        return answer


class World:
    def __init__(self) -> None:
        self.machines = {name: Machine(self, name) for name in LAB_ADDRESSES}
        self.inventory = Inventory()
        self.now = pki.START
        self.backups: Mapping[str, Backup] = {}
        self.leader = ""
        # The user's file on the controller, as JSON. The fingerprint covers only the cluster.
        self.kubeconfig = ""
        # Set while a play restarts all control planes at once, so that each can count on the others.
        self.starts_in_parallel = False
        self.on_change: Callable[[str], None] = lambda step: None
        # The module calls of the current run that check safety or change something, and their hosts.
        self.calls: list[tuple[str, str]] = []
        # These follow from the machines. `settle` updates them.
        self.log: Log | None = None
        self.serving_members: list[str] = []
        self.ready_apis: list[str] = []
        self.working_kubelets: list[str] = []
        self.is_split = False

    def copy(self) -> World:
        other = object.__new__(World)
        vars(other).update(vars(self), on_change=lambda step: None, starts_in_parallel=False, calls=[])
        other.machines = {name: machine.copy(other) for name, machine in self.machines.items()}
        return other

    def fingerprint(self) -> int:
        machines = (machine.fingerprint() for machine in self.machines.values())
        return hash((*machines, self.inventory, self.now, self.leader, frozenset(self.backups.items())))

    def call(self, module: str, host: str = "") -> None:
        """module: its name and main argument. tests/unit/plays/test_model_plays.py compares these with the playbook."""
        self.calls.append((module, host))

    def changed(self, step: str) -> None:
        self.settle()
        self.on_change(step)

    def settle(self) -> None:
        """Let every component react to the last change."""
        self._run_etcd()
        self.ready_apis = [name for name in self.serving_members if self._is_api_ready(self.machines[name])]
        self.working_kubelets = [name for name, machine in self.machines.items() if self._reaches_api(machine)]
        for name in self.ready_apis:
            self._publish_client_cas(self.machines[name])
        for name in self.working_kubelets:
            self._run_kubelet(self.machines[name])

    def pass_time(self, days: int) -> None:
        """Working kubelets renew their certificates in the meantime."""
        self.now += timedelta(days=days)
        for name in self.working_kubelets:
            ca = kubeadm.signer(self.machines[self.ready_apis[0]], CLUSTER_CA.path)
            self.machines[name].files |= kubeadm.kubelet_certificate(self.machines[name], ca)

    # etcd.

    def running_members(self) -> dict[str, DataDir]:
        """The data of each etcd process that clients can connect to."""
        return {
            name: machine.etcd
            for name, machine in self.machines.items()
            if machine.etcd and machine.is_running(ETCD) and self._has_valid(machine, "etcd/peer.crt", ETCD_CA.path)
        }

    def _has_valid(self, machine: Machine, certificate: str, ca: str) -> bool:
        return pki.is_trusted(machine.files.get(f"{PKI}/{certificate}", ""), machine.files.get(ca, ""), self.now)

    def _run_etcd(self) -> None:
        running = self.running_members()
        newest = {data.log.cluster_id: data.log for data in sorted(running.values(), key=lambda data: data.log.index)}
        for name, data in running.items():
            if not data.has_run:
                self.machines[name].etcd = replace(data, has_run=True)
        with_quorum = []
        for log in newest.values():
            ids = {data.member_id for data in running.values() if data.log.cluster_id == log.cluster_id}
            if 2 * sum(voter.id in ids for voter in log.voters) > len(log.voters):
                with_quorum.append((log, [member for member in log.members if member.id in ids]))
        self.is_split = len(with_quorum) > 1
        self.log, self.serving_members = None, []
        if with_quorum:
            log, present = with_quorum[0]
            self.serving_members = sorted(member.host for member in present if not member.is_learner)
            members = tuple(replace(m, has_started=True) if m in present else m for m in log.members)
            self._replicate(log if members == log.members else replace(log, members=members, index=log.index + 1))
            if self.leader not in self.serving_members:
                self.leader = self.serving_members[-1]

    def _replicate(self, log: Log) -> None:
        self.log = log
        ids = {member.id for member in log.members}
        for machine in self.machines.values():
            data = machine.etcd
            if data and data.log is not log and data.member_id in ids and machine.is_running(ETCD):
                machine.etcd = replace(data, log=log)

    def _commit(self, **changes: Any) -> None:
        if self.log is None:
            raise UnreachableError("etcd has no quorum")
        self._replicate(replace(self.log, index=self.log.index + 1, **changes))

    def set_members(self, members: list[Member], step: str) -> None:
        self._commit(members=tuple(members))
        self.changed(step)

    # The API.

    @property
    def store(self) -> Store:
        if self.log is None or not self.ready_apis:
            raise UnreachableError("No API server responds")
        return self.log.store

    def api(self) -> ModelApi:
        return ModelApi(self)

    def update(self, step: str, **changes: Any) -> None:
        if (store := replace(self.store, **changes)) != self.store:
            self._commit(store=store)
            self.changed(step)

    def apply(self, changes: Mapping[str, Any], step: str) -> None:
        """Store these objects by path. None deletes one."""
        self.update(step, objects={path: obj for path, obj in {**self.store.objects, **changes}.items() if obj})

    def update_node(self, name: str, step: str, **changes: Any) -> None:
        if name in self.store.nodes:
            self.update(f"{name}: {step}", nodes={**self.store.nodes, name: replace(self.store.nodes[name], **changes)})

    def delete_node(self, name: str) -> None:
        self.call("kube_node_absent", name)
        nodes = {other: node for other, node in self.store.nodes.items() if other != name}
        self.update(f"{name}: delete the Node", nodes=nodes)

    def node_objects(self) -> list[dict[str, Any]]:
        nodes = sorted(self.store.nodes.items())
        return [objects.node(name, node, is_ready=name in self.working_kubelets) for name, node in nodes]

    def _is_api_ready(self, machine: Machine) -> bool:
        """An API server needs its local etcd member, valid certificates, and the key of the stored Secrets."""
        assert self.log
        keys, needed = machine.encryption_keys(), self.log.store.secrets_key
        can_decrypt = not needed or (keys is not None and needed in keys.secrets)
        return machine.is_running(API) and can_decrypt and self._has_valid(machine, "apiserver.crt", CLUSTER_CA.path)

    def _publish_client_cas(self, machine: Machine) -> None:
        """An API server adds its CAs to this ConfigMap, and removes only those that have expired."""
        current = self.store.objects.get(EXTENSION, {}).get("data", {})
        now = self.now.timestamp()
        own = {"client-ca-file": CLUSTER_CA.path, "requestheader-client-ca-file": FRONT_PROXY_CA.path}
        data = {key: _merged(current.get(key, ""), machine.files[path], now) for key, path in own.items()}
        if data != current:
            self._commit(
                store=replace(self.store, objects={**self.store.objects, **objects.named(EXTENSION, data=data)})
            )

    # HAProxy.

    def is_backend_up(self, balancer: Machine, name: str) -> bool:
        ca = balancer.files.get(kubeadm.HAPROXY_CA, "")
        return name in self.ready_apis and pki.is_trusted(self.machines[name].files[API_CERTIFICATE], ca, self.now)

    def vip_holder(self, vip: str) -> Machine | None:
        running = (m for m in self.machines.values() if m.is_on and m.balancer and not m.balancer.has_released_vip)
        return next((m for m in running if m.balancer and vip in m.balancer.vips), None)

    def live_backends(self, node: Machine) -> list[str]:
        """The API servers that a node's own proxy has in service."""
        return [name for name in node.proxy_backends if self.is_backend_up(node, name)]

    def api_at(self, address: str, client: Machine | None = None) -> Machine | None:
        """The ready API server that a client reaches at this address. The controller has no proxy."""
        holder = self.vip_holder(address)
        if address == local_proxy.ADDRESS:
            names = self.live_backends(client) if client else []
        elif holder and holder.balancer:
            in_service = (name for name in holder.balancer.backends if name not in holder.balancer.drained)
            names = [name for name in in_service if self.is_backend_up(holder, name)]
        else:
            names = [name for name in self.ready_apis if ADDRESSES[name] == address]
        servers = (self.machines[name] for name in names)
        return next((m for m in servers if address in _certificate_names(m.files[API_CERTIFICATE])), None)

    # The kubelets.

    def _reaches_api(self, machine: Machine) -> bool:
        kubeconfig = machine.files.get(KUBELET_CONF)
        server = (
            self.api_at(_server_of(kubeconfig).rpartition(":")[0], machine) if kubeconfig and machine.is_on else None
        )
        if server is None:
            return False
        trusts_server = pki.is_trusted(server.files[API_CERTIFICATE], _field(kubeconfig, "trust"), self.now)
        certificate = machine.files.get(KUBELET_CERTIFICATE, "")
        return trusts_server and pki.is_trusted(certificate, server.files[CLUSTER_CA.path], self.now)

    def _run_kubelet(self, machine: Machine) -> None:
        node = current = self.store.nodes.get(machine.name)
        if node is None and machine.registers:
            node = Node(machine.kubelet_version, is_control_plane=API_CERTIFICATE in machine.files)
        machine.registers = False
        if node is None:
            return
        self._run_network_agents(machine, node)
        if node.version != machine.kubelet_version or not node.pod_network:
            pod_network = node.pod_network or self.network_of_new_pods(machine)
            node = replace(node, version=machine.kubelet_version, pod_network=pod_network)
        if node != current:
            self._commit(store=replace(self.store, nodes={**self.store.nodes, machine.name: node}))

    def _run_network_agents(self, machine: Machine, node: Node) -> None:
        """An agent writes its CNI configuration. Nothing removes it when the agent is deleted."""
        stored = self.store.objects
        if objects.AGENTS["flannel"] in stored:
            machine.files[objects.CNI_FILES["flannel"]] = "flannel"
        cilium = stored.get(objects.NETWORK_CONFIGS["cilium"])
        if cilium and (node.is_switched or cilium["data"]["custom-cni-conf"] != "true"):
            machine.files[objects.CNI_FILES["cilium"]] = "cilium"

    def network_of_new_pods(self, machine: Machine) -> str:
        """containerd uses the first CNI configuration. Empty if its agent does not run, so that new pods fail."""
        provider = next((name for name, path in objects.CNI_FILES.items() if path in machine.files), "")
        return provider if objects.AGENTS.get(provider) in self.store.objects else ""
