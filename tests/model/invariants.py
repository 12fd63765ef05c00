"""What no playbook may do, whatever state it finds. recovery.py has the remaining invariant: there is no dead end."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.cluster import CLUSTER_INFO, EXTENSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import EXTEND, parse_record
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import (
    CA_ROTATION,
    RESTORE_COPIES,
    STATIC_PODS_KEPT,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, COMPONENTS, ETCD
from tests.model import kubeconfig, manifests
from tests.model.inventory import ADDRESSES, PROXIES
from tests.model.kubeadm import CA
from tests.model.machine import Machine
from tests.model.run import Run
from tests.model.world import World

# The operator has asked these playbooks to stop etcd.
STOP_ETCD = ("restore_etcd", "recover_quorum", "restore_cluster", "shutdown", "reset")


class ViolationError(AssertionError):
    def __init__(self, invariant: str, found: str) -> None:
        super().__init__(f"{invariant}: {found}")
        self.invariant, self.found = invariant, found


def _minor(version: str) -> int:
    return int(version.split(".")[1])


def missing_mounts(world: World) -> Iterator[str]:
    for machine in world.machines.values():
        for pod in filter(None, map(machine.pod, COMPONENTS)):
            yield from (f"{machine.name} mounts {path}" for path in pod.mounted_files if path not in machine.files)


def version_skew(world: World) -> Iterator[str]:
    """A control plane's kubelet uses only its own API server. A worker's may reach any of them."""
    servers = {name: pod.version for name, machine in world.machines.items() if (pod := machine.pod(API))}
    for name, machine in world.machines.items():
        used = [name] if name in servers else world.ready_apis
        for server in used if KUBELET_CONF in machine.files and name in world.working_kubelets else ():
            if _minor(machine.kubelet_version) > _minor(servers[server]):
                yield f"the kubelet of {name} is newer than the API server of {server}"


def stranded_nodes(world: World) -> Iterator[str]:
    """The running nodes whose proxy has no live backend, although there is one."""
    for machine in world.machines.values():
        is_node = machine.is_on and KUBELET_CONF in machine.files and machine.name in world.inventory.hosts
        if is_node and machine.proxy_backends and world.ready_apis and not world.live_backends(machine):
            yield f"the proxy on {machine.name} has no live backend"


def dead_kubeconfig(world: World) -> Iterator[str]:
    if not kubeconfig.works(world):
        yield f"the kubeconfig uses {kubeconfig.address(world)}, where no API server responds"


def is_api_available(world: World) -> bool:
    """Whether clients reach an API server: through the VIP, or without one, through a node's proxy."""
    vips = {vip for machine in world.machines.values() if machine.balancer for vip in machine.balancer.vips}
    if vips and not world.inventory.variables[PROXIES]:
        return any(map(world.api_at, vips))
    return any(world.live_backends(machine) for machine in world.machines.values() if machine.is_on) or any(
        map(world.api_at, vips)
    )


def withheld(before: World, after: World) -> list[str]:
    """What a run has left out of service, if the API is down only because of that."""
    if is_api_available(after):
        return []
    undone, names = after.copy(), []
    for name, machine in undone.machines.items():
        earlier, now = before.machines[name].balancer, machine.balancer
        if machine.is_on and earlier and now:
            names += [f"{server} drained on {name}" for server in sorted(now.drained - earlier.drained)]
            names += [f"keepalived stopped on {name}"] if now.has_released_vip > earlier.has_released_vip else []
            machine.balancer = replace(now, drained=earlier.drained, has_released_vip=earlier.has_released_vip)
    undone.settle()
    return names if is_api_available(undone) else []


def stopped_fenced_members(world: World) -> set[str]:
    return {name for name, machine in world.machines.items() if machine.is_fenced and machine.pod(ETCD) is None}


def check_fences(stopped: Iterable[str], world: World, cause: str) -> None:
    """A member that starts on discarded data accepts writes that are lost, or forms a second cluster."""
    for name in sorted(stopped):
        if world.machines[name].is_fenced and world.machines[name].pod(ETCD):
            raise ViolationError("a fenced member stays stopped", f"{cause} has started etcd on {name}")


def rotation_disagreement(world: World) -> str:
    """Empty if the hosts and the cluster agree on whether a CA rotation is in progress. The API may be down."""
    logs = [machine.etcd.log for machine in world.machines.values() if machine.etcd]
    log = world.log or max(logs, key=lambda log: log.index, default=None)
    hosts = [name for name in world.inventory.hosts if CA_ROTATION in world.machines[name].files]
    if log is None or bool(hosts) == (ROTATION_CONFIG_MAP in log.store.objects):
        return ""
    return f"only {', '.join(hosts) or 'the cluster'} has the record of a CA rotation"


def leftovers(world: World) -> Iterator[str]:
    """What must be gone from a cluster that verify calls healthy and without unfinished operations."""
    if disagreement := rotation_disagreement(world):
        yield disagreement
    yield from stranded_nodes(world)
    yield from dead_kubeconfig(world)
    stored, server = world.store.objects, world.machines[world.ready_apis[0]]
    published = {
        "cluster-info": kubeconfig_text.first_field(stored[CLUSTER_INFO]["data"]["kubeconfig"], "trust"),
        "extension-apiserver-authentication": stored[EXTENSION]["data"]["client-ca-file"],
    }
    for name, bundle in published.items():
        if set(pem.blocks(bundle)) != set(pem.blocks(server.files[CA])):
            yield f"{name} has other CAs than the control planes"
    for machine in (world.machines[name] for name in world.inventory.hosts):
        if left := [path for folder in (RESTORE_COPIES, STATIC_PODS_KEPT) for path in machine.below(f"{folder}/")]:
            yield f"{machine.name} still has {', '.join(left)}"
        if machine.proxy_backends and set(machine.proxy_backends) != set(world.inventory.groups["kube_control_plane"]):
            yield f"the proxy on {machine.name} has other control planes than the inventory"
        if machine.balancer and machine.balancer.drained:
            yield f"{', '.join(sorted(machine.balancer.drained))} is drained on {machine.name}"


class RunWatch:
    """Checks one run. A problem that existed before the run is not the run's."""

    def __init__(self, before: World, run: Run) -> None:
        self.before, self.run, self.world = before, run, run.world
        self.first_change = ""
        self.has_caused_outage = False
        self._planes = len(before.inventory.groups["kube_control_plane"])
        self.accept(self.world)

    def accept(self, world: World) -> None:
        """Compare the next step with this state. Call it after a fault, whose effects are not the run's either."""
        self.has_quorum, self.has_api = world.log is not None, is_api_available(world)
        # A cluster that was down can come up between the restarts that revive it, and go down again: the model restarts
        # one by one what a play restarts at once, and fewer than three members cannot spare any.
        is_too_small = world.log is not None and len(world.log.voters) < 3
        if (world.starts_in_parallel or is_too_small) and self.before.log is None:
            self.has_quorum = self.has_api = False
        # Nor can it spare the only API server that does not crash, which has to restart to load its new certificates.
        if (
            self.before.log is None
            and sum(machine.api_crashes for machine in world.machines.values()) == self._planes - 1
        ):
            self.has_api = False
        self.stranded, self.fenced = set(stranded_nodes(world)), stopped_fenced_members(world)
        self.has_backends, self.has_kubectl = bool(world.ready_apis), kubeconfig.works(world)

    def _may_cause_outage(self) -> bool:
        run = self.run
        return run.playbook in STOP_ETCD or bool(run.option("allow_downtime")) or run.is_surprised

    def after_step(self, step: str) -> None:
        run, world, cause = self.run, self.world, f'the step "{step}" of {self.run.playbook}'
        if not run.is_before_the_plan:
            self.first_change = self.first_change or step
        check_fences(self.fenced, world, cause)
        if world.is_split and not self.before.is_split:
            raise ViolationError("quorum is kept", f"{cause} has started a second etcd cluster")
        if self.has_quorum and world.log is None and not self._may_cause_outage():
            raise ViolationError("quorum is kept", f"{cause} has lost it")
        if self.has_api and not is_api_available(world):
            self.has_caused_outage = True
            if not self._may_cause_outage():
                raise ViolationError("the API stays available", f"{cause} has taken it down")
        stranded = set(stranded_nodes(world)) - self.stranded
        if stranded and self.has_backends and run.playbook not in STOP_ETCD and not run.is_surprised:
            raise ViolationError("nodes keep a backend", f"after {cause}, {', '.join(sorted(stranded))}")
        self._check_kubectl(cause)
        self.accept(world)

    def _check_kubectl(self, cause: str) -> None:
        """A planned operation moves the kubeconfig first. Nothing can do that for a VIP whose downtime is accepted."""
        run, world, server = self.run, self.world, kubeconfig.address(self.world)
        is_planned = self.before.ready_apis and run.playbook not in STOP_ETCD and not run.is_surprised
        is_excused = server not in ADDRESSES.values() and (self._may_cause_outage() or run.layout.local_proxy_url)
        if self.has_kubectl and world.ready_apis and is_planned and not (is_excused or kubeconfig.works(world)):
            raise ViolationError("kubectl stays connected", f"{cause} has stopped {server}, which the kubeconfig uses")

    def check_kubeconfig(self) -> None:
        """After a run that was not killed. With only a VIP, there is no other server to choose."""
        run, world = self.run, self.world
        is_movable = run.layout.local_proxy_url and kubeconfig.address(world) in ADDRESSES.values()
        has_other = not set(world.ready_apis).isdisjoint(run.layout.control_planes)
        # Resuming the restore would discard any write that kubectl makes now.
        is_restoring = any(machine.is_fenced for machine in world.machines.values()) and run.playbook == "rotate_ca"
        if is_movable and has_other and not (run.has_outage or is_restoring or kubeconfig.works(world)):
            found = f"after {run.playbook}, the kubeconfig uses {kubeconfig.address(world)}, which is down"
            raise ViolationError("a playbook reconnects kubectl", found)

    def after_failure(self) -> None:
        """A killed run cannot put anything back, but one that fails can."""
        if left_out := withheld(self.before, self.world):
            raise ViolationError("the API stays available", f"{self.run.playbook} has left {', '.join(left_out)}")

    def after_run(self, *, is_refused: bool, has_passed: bool, message: str) -> None:
        playbook = self.run.playbook
        if is_refused and self.first_change and not self.run.has_outage:
            found = f"{playbook} is refused after the step {self.first_change}: {message}"
            raise ViolationError("a refusal precedes the first change", found)
        for invariant, find in (("mounted files exist", missing_mounts), ("version skew is valid", version_skew)):
            if new := sorted(set(find(self.world)) - set(find(self.before))):
                raise ViolationError(invariant, f"after {playbook}, {', '.join(new)}")
        for name, machine in self.world.machines.items():
            if machine.joins > self.before.machines[name].joins:
                self._check_rotation(machine)
                self._check_joined(machine)
        disagreement = rotation_disagreement(self.world)
        if has_passed and disagreement and not rotation_disagreement(self.before):
            raise ViolationError("records agree", f"after {playbook}, {disagreement}")

    def _check_rotation(self, joined: Machine) -> None:
        """A rotation that has not prepared a node would drop the CA of its certificates. An extension drops none.

        Until a control plane has the record, the rotation has no keys, and its next run prepares every host.
        """
        machines = (self.world.machines[name] for name in self.world.inventory.groups["kube_control_plane"])
        records = {machine.name: machine.files.get(CA_ROTATION) for machine in machines if machine.is_on}
        rotating = [name for name, text in records.items() if text and parse_record(text).rotation.mode != EXTEND]
        if rotating and joined.name not in rotating:
            found = f"{joined.name} has joined without the record of the CA rotation on {', '.join(rotating)}"
            raise ViolationError("records agree", found)

    def _check_joined(self, machine: Machine) -> None:
        """During a rolling change the others differ, so it is enough to match one of them, or the inventory."""
        joined = machine.pod(API)
        if joined is None:
            return
        texts = [{**m.saved_manifests(), **m.manifests()}.get(API) for m in self.before.machines.values()]
        texts.append(machine.generate_manifests("", self.run.documents(machine.name), 0)[API])
        accepted = [manifests.parse_pod(text) for text in texts if text]
        if joined not in accepted:
            difference = sorted(joined.flags ^ accepted[-1].flags) or f"version {joined.version}"
            raise ViolationError("control planes agree", f"{machine.name} has joined with other settings: {difference}")
