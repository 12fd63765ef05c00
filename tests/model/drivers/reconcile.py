"""reconcile, which is also the end of every restore."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import Endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile import host
from ansible_collections.quorum.kubeadm.plugins.module_utils.reconcile.cluster import Reconciler
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import objects
from tests.model.inventory import CNI, VIP_VARIABLE
from tests.model.machine import Machine
from tests.model.run import Run


def _write(machine: Machine, path: str, text: str | None) -> None:
    step = f"{'write' if text else 'delete'} {path.rpartition('/')[2]}"
    machine.put(dict.fromkeys([path, *machine.below(f"{path}/")], text), step)


def _own_api(machine: Machine) -> KubeApi:
    if machine.name not in machine.world.ready_apis:
        raise UnreachableError("No API server responds")
    return machine.world.api()


def record(run: Run, machine: Machine) -> None:
    host.write_record(machine, partial(_write, machine), run.playbook, run.options)


def finish(machine: Machine, network: str = "") -> None:
    host.finish(machine, partial(_write, machine), network)


def _update_cluster(run: Run, source: Machine) -> None:
    vip = run.variables[VIP_VARIABLE]
    generate = partial(source.generate_manifests, "kubeadm", timeout=0)
    endpoint = Endpoint(vip, 6443, f"{vip}:6443")
    reconciler = Reconciler(
        source, partial(_write, source), _own_api(source), generate, run.documents(source.name), endpoint
    )
    reconciler.run()
    run.printed += reconciler.remaining_work()


def match_hosts(run: Run, names: Iterable[str], source: str = "") -> None:
    """tasks/restore/match_hosts.yml."""
    machines, world = run.reachable(names), run.world
    if not machines:
        return
    run.play_hosts = [machine.name for machine in machines]
    nodes = {machine.name: {"node": host.read_node(machine, partial(_own_api, machine))} for machine in machines}
    run.register(registers.RECONCILE_NODE, nodes)
    options = {"control_planes": run.layout.control_planes, "nodes": source, "provider": run.variables[CNI]}
    plan = run.step("reconcile_plan", **options)["plan"]
    _update_cluster(run, run.machine(plan["source"]))
    if plan["installs"]:
        world.apply(objects.pod_network("cilium"), "install Cilium")
    if plan["network"] == "cilium":
        world.apply(dict.fromkeys([objects.AGENTS["flannel"], objects.NETWORK_CONFIGS["flannel"]]), "remove flannel")
    for machine in machines:
        finish(machine, plan["network"])
        # The kubelet replaces the pods that have moved since the snapshot.
        if plan["network"]:
            world.update_node(machine.name, "recreate the pods", pod_network=plan["network"])


def reconcile(run: Run) -> None:
    run.take_lock()
    match_hosts(run, run.layout.nodes, run.option("nodes"))
