"""playbooks/tasks/service/, and the modules that several playbooks run on a machine."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import STATIC_PODS_HOLD
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.control_plane_check import ControlPlane
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.safety_checks import CheckRequest, wait_until_allowed
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.stopped_pods import HOLD, RESTART
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import run as kubeadm_run
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm import static_pods_hold
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import (
    API,
    COMPONENTS,
    ETCD,
    StaticPodRunner,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.maintenance import Maintenance, plan_maintenance
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.maintenance_plan import usable_balancers
from tests.model import modules
from tests.model.machine import Machine
from tests.model.run import Run, TaskFailedError, fail


def kubeadm(machine: Machine, action: str, documents: list[dict[str, Any]]) -> None:
    plan = kubeadm_run.plan_kubeadm(machine, action, documents)
    kubeadm_run.run_plan(machine, plan, documents, kubeadm_run.KubeadmSecrets(), 0)


def stop_pods(machine: Machine, names: Sequence[str] = COMPONENTS, *, temporary: bool = False) -> None:
    if (machine.manifests() or machine.saved_manifests()) and not (temporary and machine.exists(STATIC_PODS_HOLD)):
        machine.write(STATIC_PODS_HOLD, RESTART if temporary else HOLD)
    static_pods_hold.stop_pods(StaticPodRunner(machine, 0), names)


def start_pods(machine: Machine, names: Sequence[str] = COMPONENTS, *, wait: bool = True) -> None:
    static_pods_hold.require_manifests(static_pods_hold.read_status(machine), names, machine.name)
    if machine.saved_manifests():
        static_pods_hold.start_pods(StaticPodRunner(machine, 0), names, wait=wait)


def control_plane_info(machine: Machine) -> ControlPlane:
    api, manager, scheduler, etcd = (not machine.health_problem(name, "") for name in (*COMPONENTS[1:], ETCD))
    return ControlPlane(machine.name, api, manager, scheduler, etcd)


def etcd_gate(run: Run, action: str, name: str, **more: Any) -> None:
    request = CheckRequest(action, name, allow_downtime=bool(run.option("allow_downtime")), **more)
    wait_until_allowed(lambda: modules.etcd_sample(run.world, run.layout.etcd_hosts), request, 0)


def move_leader(run: Run, name: str) -> None:
    others = [other for other in run.world.serving_members if other != name]
    if run.world.leader == name and others:
        run.world.leader = others[0]


def prepare_etcd_restart(run: Run, name: str) -> None:
    run.machine(run.layout.safety_check_hosts[name])
    move_leader(run, name)
    etcd_gate(run, "restart", name)


def set_backend(balancer: Machine, name: str, *, is_drained: bool) -> None:
    state = balancer.balancer
    if state is None or name not in state.backends:
        raise fail(f"HAProxy on {balancer.name} has no server {name}", balancer.name)
    if is_drained != (name in state.drained):
        balancer.balancer = replace(state, drained=state.drained ^ {name})
        balancer.changed(f"{'drain' if is_drained else 'enable'} {name}")


def undo_drain(run: Run, names: Iterable[str]) -> None:
    with run.before_the_plan():
        for name in names:
            for balancer in run.reachable(run.layout.load_balancers):
                if balancer.balancer and name in balancer.balancer.drained:
                    set_backend(balancer, name, is_drained=False)


def _maintenance(run: Run, name: str, stops: Sequence[str], balancers: Sequence[str] | None = None) -> Maintenance:
    usable = usable_balancers(run.layout, {"hostvars": run.hostvars}) if balancers is None else balancers
    return plan_maintenance(run.layout, name, stops, usable)


def check(run: Run, name: str, stops: Sequence[str]) -> None:
    """safety_checks.yml."""
    plan = _maintenance(run, name, stops)
    others = [control_plane_info(machine) for machine in run.reachable(plan.other_control_planes)]
    if plan.checks_control_plane and name in run.layout.leaving:
        run.step("last_api_server_check", host=name, others=[vars(other) for other in others])
    elif plan.checks_control_plane:
        run.machine(run.layout.safety_check_hosts[name])
        states = [state for balancer, state in run.balancer_states().items() if balancer in plan.restore_on]
        backends_up = min((state.get("backends_up", 0) for state in states), default=len(plan.other_control_planes) + 1)
        control_planes = (ControlPlane(name), *others)
        etcd_gate(run, "take_down", name, control_planes=control_planes, backends_up=backends_up, moves_leader=True)


def leave(
    run: Run,
    name: str,
    stops: Sequence[str],
    *,
    balancers: Sequence[str] | None = None,
    before_drain: Callable[[], None] = lambda: None,
    on_abort: Callable[[], None] = lambda: None,
) -> None:
    """leave.yml. The model has no keepalived."""
    plan = _maintenance(run, name, stops, balancers)
    results: dict[str, dict[str, Any]] = {"drain": {}, "backend": {}, "vip": {}}
    try:
        if plan.drain_on and name not in run.layout.leaving:
            undo_drain(run, [name])
        check(run, name, stops)
        before_drain()
        if plan.drains:
            results["drain"] = _drain(run, name)
            check(run, name, stops)
        for balancer in plan.drain_on:
            results["backend"] = {"changed": True}
            set_backend(run.machine(balancer), name, is_drained=True)
        if plan.moves_leader:
            move_leader(run, name)
            etcd_gate(run, "restart", name)
    except (TaskFailedError, KubeadmError):
        if _abort(run, name, results):
            on_abort()
        raise


def _drain(run: Run, name: str) -> dict[str, Any]:
    node = run.world.store.nodes.get(name)
    steps = [] if node and node.is_cordoned else [f"cordon {name}"]
    run.world.update_node(name, "cordon", is_cordoned=True)
    return {"steps": steps}


def _abort(run: Run, name: str, results: dict[str, dict[str, Any]]) -> bool:
    """abort.yml. Returns whether the machine is back in service."""
    plan = run.step("abort_plan", host=name, **results)["plan"]
    if plan["enables_api_server"]:
        undo_drain(run, [name])
    try:
        if plan["uncordons"]:
            wait_until_healthy(run, name)
            run.world.update_node(name, "uncordon", is_cordoned=False)
    except (TaskFailedError, KubeadmError):
        return False
    return not plan["stays_out"]


def wait_until_healthy(run: Run, name: str) -> None:
    machine, world = run.machine(name), run.world
    if name in run.layout.nodes and not (name in world.working_kubelets and name in world.store.nodes):
        raise fail(f"{name} does not become Ready", name)
    if name in run.layout.control_planes and machine.health_problem(API, ""):
        raise fail(f"the API server on {name} does not become healthy", name)
    if name in run.layout.load_balancers and not modules.lb_backend(machine).get("backends_up"):
        raise fail(f"HAProxy on {name} has no API server in service", name)


def give_back(run: Run, name: str, stops: Sequence[str], *, balancers: Sequence[str] | None = None) -> None:
    """return.yml."""
    plan, machine = _maintenance(run, name, stops, balancers), run.machine(name)
    if plan.awaits == "kubelet" and machine.kubelet_version != machine.version:
        machine.restart_kubelet()
    if plan.awaits:
        wait_until_healthy(run, name)
    if plan.stops_etcd and name not in run.world.serving_members:
        raise fail(f"the etcd member on {name} does not become healthy", name)
    for balancer in plan.restore_on:
        set_backend(run.machine(balancer), name, is_drained=False)
    if plan.drains:
        run.world.update_node(name, "uncordon", is_cordoned=False)
