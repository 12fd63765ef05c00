"""What no playbook may do, whatever state it finds. recovery.py has the remaining invariant: there is no dead end."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.cluster import CLUSTER_INFO, EXTENSION
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.slots import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.inventory import ROTATION_CONFIG_MAP
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import CA_ROTATION
from ansible_collections.quorum.kubeadm.plugins.module_utils.host import kubeconfig_text
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, COMPONENTS
from tests.model import manifests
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
    stored, server = world.store.objects, world.machines[world.ready_apis[0]]
    published = {
        "cluster-info": kubeconfig_text.first_field(stored[CLUSTER_INFO]["data"]["kubeconfig"], "trust"),
        "extension-apiserver-authentication": stored[EXTENSION]["data"]["client-ca-file"],
    }
    for name, bundle in published.items():
        if set(pem.blocks(bundle)) != set(pem.blocks(server.files[CA])):
            yield f"{name} has other CAs than the control planes"
    for machine in (world.machines[name] for name in world.inventory.hosts):
        if machine.below("/var/lib/quorum-kubeadm/restore/"):
            yield f"{machine.name} has the copy of a snapshot"
        if machine.proxy_backends and set(machine.proxy_backends) != set(world.inventory.groups["kube_control_plane"]):
            yield f"the proxy on {machine.name} has other control planes than the inventory"
        if machine.balancer and machine.balancer.drained:
            yield f"{', '.join(sorted(machine.balancer.drained))} is drained on {machine.name}"


class RunWatch:
    """Checks one run. A problem that existed before the run is not the run's."""

    def __init__(self, before: World, run: Run) -> None:
        self.before, self.run, self.world = before, run, run.world
        self.has_quorum = before.log is not None
        self.first_change = ""
        self.stranded = set(stranded_nodes(before))

    def after_step(self, step: str) -> None:
        run, has_quorum = self.run, self.world.log is not None
        if not run.is_before_the_plan:
            self.first_change = self.first_change or step
        if self.has_quorum and not has_quorum and run.playbook not in STOP_ETCD and not run.option("allow_downtime"):
            raise ViolationError("quorum is kept", f"{run.playbook} has lost it with the step {step}")
        if self.world.is_split and not self.before.is_split:
            raise ViolationError("quorum is kept", f"{run.playbook} has started a second etcd cluster")
        self.has_quorum = has_quorum
        if run.playbook not in STOP_ETCD and (stranded := set(stranded_nodes(self.world)) - self.stranded):
            raise ViolationError("nodes keep a backend", f"after the step {step}, {', '.join(sorted(stranded))}")

    def after_run(self, *, is_refused: bool, has_passed: bool, message: str) -> None:
        playbook = self.run.playbook
        if is_refused and self.first_change:
            found = f"{playbook} is refused after the step {self.first_change}: {message}"
            raise ViolationError("a refusal precedes the first change", found)
        for invariant, find in (("mounted files exist", missing_mounts), ("version skew is valid", version_skew)):
            if new := sorted(set(find(self.world)) - set(find(self.before))):
                raise ViolationError(invariant, f"after {playbook}, {', '.join(new)}")
        for name, machine in self.world.machines.items():
            if machine.joins > self.before.machines[name].joins:
                self._check_joined(machine)
        disagreement = rotation_disagreement(self.world)
        if has_passed and disagreement and not rotation_disagreement(self.before):
            raise ViolationError("records agree", f"after {playbook}, {disagreement}")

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
