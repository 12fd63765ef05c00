"""upgrade and rolling_restart."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import AFTER_TASKS_DUE
from ansible_collections.quorum.kubeadm.plugins.modules import static_pods as static_pods_module
from tests.model.drivers import service
from tests.model.drivers.maintenance import Maintenance
from tests.model.drivers.verify import verify
from tests.model.inventory import VERSION
from tests.model.machine import Machine
from tests.model.run import Run
from tests.unit.doubles.kubeadm_in_place import run_in_place

STOPS = ("pods", "kubelet", "api_server")


def _static_pods(run: Run, machine: Machine, *, check_mode: bool) -> dict[str, Any]:
    """The static_pods module."""
    params = {"kubeadm": "", "config": run.documents(machine.name), "restart": [], "renew_certificates": False}
    module = SimpleNamespace(params={**params, "timeout": 0}, check_mode=check_mode)
    host: Any = machine
    replaced: Any = {"StaticPodHost": lambda: host, "Host": lambda: host, "require_images": lambda _plan: None}
    with patch.multiple(static_pods_module, **replaced, run_on_copy=run_in_place):
        return static_pods_module.execute(module, host)


def _update_node(run: Run, machine: Machine, first: str) -> None:
    name = machine.name
    if run.option("roll_after_tasks"):
        machine.put({AFTER_TASKS_DUE: ""}, "note that tasks are due")
    turn = Maintenance(run, name, STOPS)
    turn.leave()
    if name in run.layout.control_planes:
        if _static_pods(run, machine, check_mode=True)["touches_etcd"]:
            service.prepare_etcd_restart(run, name)
        machine.call("static_pods")
        _static_pods(run, machine, check_mode=False)
    if name == first:
        service.kubeadm(machine, "upload_all", run.documents(name))
    if machine.version != run.version:
        machine.version = run.version
        machine.changed("install the kubelet")
    turn.give_back()


def _roll(run: Run, operation: str) -> dict[str, Any]:
    run.take_lock()
    run.inspect(run.world.inventory.hosts)
    result = run.step("node_operation_plan", operation=operation, version=run.version)
    run.schedule(result["members"])
    for machine in run.play("kube_roll"):
        if run.inputs[machine.name]["changes"]:
            _update_node(run, machine, result["plan"]["first"])
        else:
            Maintenance(run, machine.name, ["pods", "api_server"]).give_back()
        machine.remove(AFTER_TASKS_DUE)
    return dict(result["plan"])


def rolling_restart(run: Run) -> None:
    _roll(run, "restart")
    verify(run)


def upgrade(run: Run) -> None:
    if VERSION not in {**run.world.inventory.variables, **run.options}:
        run.step("cluster_version", control_planes=run.control_plane_facts(), required_by="upgrade")
    plan = _roll(run, "upgrade")
    for machine in run.play("kube_upgrade_addons"):
        service.kubeadm(machine, "upgrade_addons", run.documents(machine.name))
    if not plan["later"]:
        verify(run)
