"""A cluster for the upgrade tests: three control plane nodes with stacked etcd, workers and two load balancers."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    ETCD,
    LOAD_BALANCER,
    WORKER,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.quorum import Cluster, Member
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.order import RollOptions
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import (
    ApiNode,
    ApiStatus,
    BalancerBackend,
    ClusterSnapshot,
    LoadBalancer,
    Machine,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.operations import KubernetesUpgrade, NodeOperation
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.order import (
    SERVERS,
    NodeToUpgrade,
    UpgradeOrder,
    UpgradeStep,
    UpgradeTarget,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.upgrade.plan import UpgradeRequest, plan_upgrade
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection

OLD, NEW = "1.35.4", "1.36.3"
OLD_ETCD, NEW_ETCD = "3.6.14", "3.6.16"
TARGET = UpgradeTarget(NEW, NEW_ETCD)


def images(version: str, etcd: str) -> dict[str, str]:
    """The static pods of a control plane node. An empty `etcd` means external etcd."""
    servers = {name: f"registry.k8s.io/{name}:v{version}" for name in SERVERS}
    return {**servers, **({"etcd": f"registry.k8s.io/etcd:{etcd}-0"} if etcd else {})}


def plane(name: str, version: str = OLD, etcd: str = "", **more: Any) -> NodeToUpgrade:
    """A healthy control plane node. etcd: defaults to the version that ships with this Kubernetes version."""
    tag = etcd or (NEW_ETCD if version == NEW else OLD_ETCD)
    made = NodeToUpgrade(name, CONTROL_PLANE, version, images(version, tag), version, ready=True)
    return replace(made, **more)


def worker(name: str, version: str = OLD, **more: Any) -> NodeToUpgrade:
    return replace(NodeToUpgrade(name, WORKER, version, ready=True), **more)


def member(name: str, *, healthy: bool = True, leader: bool = False, version: str = OLD_ETCD) -> Member:
    return Member(f"id-{name}", name, (f"https://{name}:2380",), (), False, healthy, leader, version)


def etcd(names: Iterable[str], leader: str = "", down: Iterable[str] = (), version: str = OLD_ETCD) -> Cluster:
    lost = set(down)
    return Cluster(tuple(member(n, healthy=n not in lost, leader=n == leader, version=version) for n in names))


PLANES = ("cp1", "cp2", "cp3")


def cluster_result(version: str) -> dict[str, Any]:
    """The parts of cluster_info's `cluster` that an upgrade reads."""
    coredns = {OLD: "1.13.1", NEW: "1.14.2"}[version]
    names = (*PLANES, "w1")
    return {
        "nodes": [
            {"name": name, "ready": True, "kubelet_version": version, "cordoned": False, "unschedulable": False}
            for name in names
        ],
        "api_versions": {f"https://{name}:6443": {"version": version, "error": ""} for name in PLANES},
        "addons": {
            "coredns": {"image": f"registry.k8s.io/coredns/coredns:v{coredns}", "complete": True},
            "kube-proxy": {"image": f"registry.k8s.io/kube-proxy:v{version}", "complete": True},
        },
        "deprecated_apis": [],
    }


def etcd_result(version: str) -> dict[str, Any]:
    """etcd_info's result."""
    tag = NEW_ETCD if version == NEW else OLD_ETCD
    members = [
        {"id": f"id-{name}", "name": name, "peer_urls": [], "healthy": True, "leader": name == "cp1", "version": tag}
        for name in PLANES
    ]
    return {"changed": False, "etcd": {"cluster_id": "1", "members": members}}


def host_results(version: str) -> dict[str, dict[str, Any]]:
    """node_info's `node` for every node."""
    tag = NEW_ETCD if version == NEW else OLD_ETCD
    kubernetes = {name: {"manifests": images(version, tag), "marker": None} for name in PLANES}
    return {name: {"kubernetes": kubernetes.get(name, {"manifests": {}, "marker": None})} for name in (*PLANES, "w1")}


def balancer_result() -> dict[str, Any]:
    """lb_backend's result."""
    server = {"status": "UP", "admin": "ready", "up": True, "sessions": 1, "check": "L7OK"}
    return {"changed": False, "answered": True, "servers": {name: dict(server) for name in PLANES}, "backends_up": 3}


def inspection(version: str = OLD, **more: Any) -> Inspection:
    """The modules' results for a healthy cluster of this version."""
    made = Inspection(
        roles={**dict.fromkeys(PLANES, (CONTROL_PLANE, ETCD)), "w1": (WORKER,)},
        hosts={name: {"node": node} for name, node in host_results(version).items()},
        api={"cluster": cluster_result(version)},
        api_urls={name: f"https://{name}:6443" for name in PLANES},
        etcd=etcd_result(version),
        etcd_hosts=PLANES,
        balancers={name: balancer_result() for name in ("lb1", "lb2")},
    )
    return replace(made, **more)


def planned(given: Inspection, operation: NodeOperation | None = None, **options: Any) -> OperationPlan:
    """The plan of an operation, by default the upgrade to NEW. options: those of RollOptions."""
    return plan_upgrade(given.snapshot(), UpgradeRequest(operation or KubernetesUpgrade(NEW), RollOptions(**options)))


def balancer(name: str, servers: Mapping[str, bool] | None = None, problem: str = "") -> LoadBalancer:
    """servers: whether each API server is up."""
    return LoadBalancer(name, {server: BalancerBackend(up) for server, up in (servers or {}).items()}, problem)


@dataclass(frozen=True)
class UpgradeCase:
    """A cluster that is described by its nodes."""

    nodes: Sequence[NodeToUpgrade]
    target: UpgradeTarget
    etcd: Cluster
    etcd_problem: str = ""
    balancers: tuple[LoadBalancer, ...] = ()
    # Why each of these hosts does not respond.
    unreachable: Mapping[str, str] = field(default_factory=dict)
    # Workers of the inventory that have not joined.
    missing: tuple[str, ...] = ()
    # Nodes whose machine is a fresh one.
    reinstalled: tuple[str, ...] = ()
    allow_downtime: bool = False
    has_balancer_host: bool = False

    def machine(self, node: NodeToUpgrade) -> Machine:
        roles = (node.role, ETCD) if node.is_control_plane and self.target.etcd else (node.role,)
        kubernetes = {
            "kubelet_conf": {"server": "https://vip"},
            "manifests": node.images,
            "marker": {"action": "upgrade", "started": 1} if node.interrupted else None,
        }
        report = {} if node.name in self.reinstalled else {"kubernetes": kubernetes}
        api_node = ApiNode(node.name, node.ready, node.kubelet, cordoned=node.cordoned)
        return Machine(node.name, roles, self.unreachable.get(node.name, ""), report, api_node)

    def load_balancers(self) -> tuple[LoadBalancer, ...]:
        """With the drains of the nodes' `out_of_service`."""
        healthy = {node.name: True for node in self.nodes if node.is_control_plane}
        balancers = {given.name: given for given in self.balancers}
        for node in self.nodes:
            for name in node.out_of_service:
                before = balancers.get(name) or balancer(name, healthy)
                backends = {**before.backends, node.name: BalancerBackend(up=False, drained=True)}
                balancers[name] = replace(before, backends=backends)
        return tuple(balancers.values())

    def snapshot(self) -> ClusterSnapshot[Machine]:
        machines = {node.name: self.machine(node) for node in self.nodes}
        for name in (*self.unreachable, *self.missing):
            machines.setdefault(name, Machine(name, (WORKER,), self.unreachable.get(name, "")))
        if self.has_balancer_host:
            machines["lb1"] = Machine("lb1", (LOAD_BALANCER,))
        return ClusterSnapshot(
            tuple(machines.values()),
            datetime.now(UTC),
            ApiStatus(versions={node.name: node.api for node in self.nodes if node.is_control_plane}),
            self.etcd,
            self.etcd_problem,
            balancers=self.load_balancers(),
        )

    def plan(self, until: str = "") -> OperationPlan:
        options = RollOptions(until=until, allow_downtime=self.allow_downtime)
        request = UpgradeRequest(KubernetesUpgrade(self.target.version), options, self.target.etcd)
        return plan_upgrade(self.snapshot(), request)


def findings_of(case: UpgradeCase) -> list[Finding]:
    return list(case.plan().findings)


def make_order(
    nodes: Sequence[NodeToUpgrade],
    target: UpgradeTarget,
    members: Cluster,
    until: str = "",
    *,
    with_balancer: bool = False,
) -> UpgradeOrder:
    """The order in the plan of an upgrade."""
    balancers = (balancer("lb1", dict.fromkeys(PLANES, True)),) if with_balancer else ()
    values = (
        UpgradeCase(nodes, target, members, balancers=balancers, has_balancer_host=with_balancer).plan(until).values
    )
    names = {key: tuple(values[key]) for key in ("control_planes", "workers", "finishing", "done", "later")}
    return UpgradeOrder(**names, steps=tuple(UpgradeStep(**step) for step in values["steps"]))


@dataclass
class Run:
    """Upgrades a cluster node by node, in the planned order."""

    nodes: dict[str, NodeToUpgrade]
    target: UpgradeTarget = TARGET
    touched: list[str] = field(default_factory=list)

    def begin(self, name: str) -> None:
        balancers = ("lb1",) if self.nodes[name].is_control_plane else ()
        self.nodes[name] = replace(self.nodes[name], cordoned=True, out_of_service=balancers)
        self.touched.append(name)

    def upgrade(self, name: str) -> None:
        """Bring everything on the node to the target version, without returning it to service."""
        made = plane(name, self.target.version, self.target.etcd) if self.nodes[name].is_control_plane else None
        done = made or worker(name, self.target.version)
        self.nodes[name] = replace(
            done, cordoned=self.nodes[name].cordoned, out_of_service=self.nodes[name].out_of_service
        )

    def finish(self, name: str) -> None:
        self.nodes[name] = replace(self.nodes[name], cordoned=False, out_of_service=())

    def carry_out(self, order: UpgradeOrder, stop_after: int = 10**6) -> bool:
        """Run the steps. Return False if the run was stopped after the given number of steps."""
        steps = [(self.finish, name) for name in order.finishing]
        for name in (*order.control_planes, *order.workers):
            steps += [(self.begin, name), (self.upgrade, name), (self.finish, name)]
        for count, (act, name) in enumerate(steps):
            if count >= stop_after:
                return False
            act(name)
        return True
