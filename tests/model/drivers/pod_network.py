"""migrate_cni."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster import live_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.running_settings import parse_settings
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import read_networks
from tests.model import objects
from tests.model.drivers import site
from tests.model.drivers.maintenance import Maintenance
from tests.model.drivers.verify import verify
from tests.model.inventory import CILIUM_POOL
from tests.model.machine import Machine
from tests.model.run import Run, fail
from tests.unit.preflight_world import CLUSTER

Plan = Mapping[str, Any]


def _plan(run: Run) -> Plan:
    layout = run.layout
    run.take_lock()
    nodes = run.read_hosts(layout.nodes)
    run.check_unfinished()
    for name in layout.nodes:
        run.machine(name)
    result = run.step(
        "pod_network_plan",
        operation="migrate",
        running=read_networks(run.world.api(), CILIUM_POOL, nodes=True),
        variables={**CLUSTER, **run.variables, "kube_proxy": True, "kube_cni_cilium_pod_cidr": CILIUM_POOL},
        control_planes=layout.control_planes,
        workers=layout.workers,
        last=run.option("roll_until"),
    )
    for name, node in nodes.items():
        if settings := parse_settings(node):
            site.require(list(live_inputs.find_differences(name, settings, run.playbook)))
    run.schedule(result["members"])
    return dict(result["plan"])


def _require_new_pods(run: Run, names: list[str]) -> None:
    for name in names:
        if name not in run.world.working_kubelets or not run.world.network_of_new_pods(run.machine(name)):
            raise fail(f"the test pod on {name} does not start", name)


def _roll_out_cilium(run: Run, *, is_second: bool) -> None:
    """roles/kube_cni/tasks/watched.yml, which first starts a workload to watch."""
    _require_new_pods(run, run.layout.nodes)
    run.world.apply(objects.pod_network("cilium", is_second=is_second), "roll out Cilium")


def _migrate_node(run: Run, machine: Machine, plan: Plan) -> None:
    name = machine.name
    turn = Maintenance(run, name, ["pods"])
    turn.leave()
    machine.call("pod_network_node switched")
    run.world.update_node(name, "switch the agents", is_switched=plan["target"] == "cilium")
    if plan["target"] == "flannel":
        machine.put(dict.fromkeys(plan["leftovers"]), "remove Cilium's configuration")
    machine.call("pod_network_node moved")
    run.world.update_node(name, "recreate the pods", pod_network=run.world.network_of_new_pods(machine))
    _require_new_pods(run, [name])
    turn.give_back()


def _finish(run: Run, plan: Plan, machines: list[Machine]) -> None:
    if plan["target"] == "cilium":
        _roll_out_cilium(run, is_second=False)
    removed = plan["removed"]
    run.world.apply(dict.fromkeys([objects.AGENTS[removed], objects.NETWORK_CONFIGS[removed]]), f"remove {removed}")
    for machine in machines:
        machine.put(dict.fromkeys(plan["leftovers"]), "remove the previous CNI configuration")
        run.world.update_node(machine.name, "remove the label", is_switched=False)


def migrate_cni(run: Run) -> None:
    plan = _plan(run)
    if run.play("kube_migration_all") and plan["prepares"]:
        _roll_out_cilium(run, is_second=True)
    for machine in run.play("kube_migration_nodes"):
        _migrate_node(run, machine, plan)
    machines = run.play("kube_migration_all")
    if plan["finishes"]:
        _finish(run, plan, machines)
    verify(run, running_version=True)
