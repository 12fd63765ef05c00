"""The modules that several playbooks run on a machine."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import STATIC_PODS_HOLD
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
from tests.model import modules
from tests.model.machine import Machine
from tests.model.run import Run, fail


def kubeadm(machine: Machine, action: str, documents: list[dict[str, Any]]) -> None:
    machine.call(f"kubeadm {action}")
    plan = kubeadm_run.plan_kubeadm(machine, action, documents)
    kubeadm_run.run_plan(machine, plan, documents, kubeadm_run.KubeadmSecrets(), 0)


def stop_pods(
    machine: Machine, names: Sequence[str] = COMPONENTS, *, temporary: bool = False, graceful: bool = True
) -> None:
    machine.call("static_pods_hold stopped")
    if (machine.manifests() or machine.saved_manifests()) and not (temporary and machine.exists(STATIC_PODS_HOLD)):
        machine.write(STATIC_PODS_HOLD, RESTART if temporary else HOLD)
    machine.is_fenced |= not temporary and machine.etcd is not None
    static_pods_hold.stop_pods(StaticPodRunner(machine, 0), names, graceful=graceful)


def start_pods(machine: Machine, names: Sequence[str] = COMPONENTS, *, wait: bool = True) -> None:
    machine.call("static_pods_hold started")
    static_pods_hold.require_manifests(static_pods_hold.read_status(machine), names, machine.name)
    machine.is_fenced &= ETCD not in names
    if machine.saved_manifests():
        static_pods_hold.start_pods(StaticPodRunner(machine, 0), names, wait=wait)


def control_plane_info(machine: Machine) -> ControlPlane:
    api, manager, scheduler, etcd = (not machine.health_problem(name, "") for name in (*COMPONENTS[1:], ETCD))
    return ControlPlane(machine.name, api, manager, scheduler, etcd)


def etcd_gate(run: Run, action: str, name: str, **more: Any) -> None:
    run.world.call(f"etcd_gate {action}", name)
    request = CheckRequest(action, name, allow_downtime=bool(run.option("allow_downtime")), **more)
    wait_until_allowed(lambda: modules.etcd_sample(run.world, run.layout.etcd_hosts), request, 0)


def move_leader(run: Run, name: str) -> None:
    run.world.call("etcd_maintenance move_leader", name)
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
    """Its calls are not compared, because a rehearsal's HAProxy never reports a drain."""
    with run.before_the_plan():
        for name in names:
            for balancer in run.reachable(run.layout.load_balancers):
                if balancer.balancer and name in balancer.balancer.drained:
                    set_backend(balancer, name, is_drained=False)


def uncordon(run: Run, name: str) -> None:
    run.world.call("kube_drain uncordoned", name)
    run.world.update_node(name, "uncordon", is_cordoned=False)


def wait_until_healthy(run: Run, name: str) -> None:
    machine, world = run.machine(name), run.world
    machine.call("wait")
    if name in run.layout.nodes and not (name in world.working_kubelets and name in world.store.nodes):
        raise fail(f"{name} does not become Ready", name)
    if name in run.layout.control_planes and machine.health_problem(API, ""):
        raise fail(f"the API server on {name} does not become healthy", name)
    if name in run.layout.load_balancers and not modules.lb_backend(machine).get("backends_up"):
        raise fail(f"HAProxy on {name} has no API server in service", name)
