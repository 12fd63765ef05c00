"""reboot, shutdown and startup."""

from __future__ import annotations

import json
from dataclasses import asdict
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.health import SERVICES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import modules
from tests.model.drivers import service
from tests.model.drivers.backup import take_backup
from tests.model.drivers.verify import verify
from tests.model.machine import Machine
from tests.model.run import Run


def _boot(machine: Machine) -> str:
    return f"{machine.name}-{machine.boots}/1"


def _write_record(machine: Machine, stage: str, selection: str = "") -> None:
    """machine_step with `step: record`."""
    if stage == record.STARTED and record.read_record(machine).stage == record.REQUESTED:
        return
    entry = record.PowerRecord(stage, _boot(machine), machine.world.now.timestamp(), selection)
    machine.put({record.PATH: json.dumps(asdict(entry))}, f"record {stage}")


def _abort_record(run: Run, machine: Machine) -> None:
    """reboot/record_abort.yml."""
    current = record.read_record(machine)
    desired = current.aborted(_boot(machine))
    if machine.is_on and desired != current and not run.inputs[machine.name]["resumed"]:
        _write_record(machine, desired.stage, desired.selection)


def _machine_info(run: Run, machine: Machine) -> dict[str, Any]:
    if not machine.is_on:
        return modules.UNREACHABLE
    running = modules.node_info(machine)["node"]["units"]
    services = {
        name: {"active": "active" if name in running else "inactive", "starts_at_boot": name in running}
        for name in SERVICES[run.layout.host_roles[machine.name][0]]
    }
    backends_up = modules.lb_backend(machine).get("backends_up", 0)
    state = {"boot": _boot(machine), "record": asdict(record.read_record(machine))}
    return {"machine": {**state, "services": services, "backends_up": backends_up}}


def _plan(run: Run, step: str, **arguments: Any) -> dict[str, Any]:
    run.inspect(run.world.inventory.hosts, balancers=step == "reboot_plan")
    run.register(
        registers.MACHINE_STATE, {name: _machine_info(run, run.world.machines[name]) for name in run.play_hosts}
    )
    result = run.step(step, **arguments)
    run.schedule(result["members"])
    return dict(result["plan"])


def _reboot_machine(run: Run, machine: Machine, selection: str) -> None:
    inputs = run.inputs[machine.name]
    if inputs["changes"]:
        service.leave(
            run,
            machine.name,
            ["machine"],
            before_drain=partial(_write_record, machine, record.STARTED, selection),
            on_abort=partial(_abort_record, run, machine),
        )
    if inputs["changes"] and not record.read_record(machine).has_rebooted(_boot(machine)):
        _write_record(machine, record.REQUESTED, selection)
        machine.power_off()
        machine.changed("power off")
        machine.power_on()
        machine.changed("boot")
    if not (inputs["changes"] or inputs["resumed"]):
        return
    service.give_back(run, machine.name, ["machine"])
    if inputs["selected"]:
        _write_record(machine, record.DONE, selection)
    else:
        machine.remove(record.PATH)


def reboot(run: Run) -> None:
    run.take_lock()
    selection = _plan(run, "reboot_plan")["selection"]
    for machine in run.play("kube_reboot_queued"):
        _write_record(machine, record.QUEUED, selection)
    for machine in run.play("kube_roll"):
        _reboot_machine(run, machine, selection)
    machines = run.play("kube_reboot_recorded")
    if machines:
        verify(run, running_version=True)
    for machine in machines:
        machine.remove(record.PATH)


def shutdown(run: Run) -> None:
    run.take_lock()
    if _plan(run, "shutdown_plan", cluster_name="kubernetes", confirm=run.option("confirm"))["backup"]:
        take_backup(run)
    machines = run.play("kube_shutdown")
    for machine in machines:
        _write_record(machine, record.SHUTDOWN)
    for name in run.scheduled.get("kube_shutdown_cordon", ()):
        run.world.update_node(name, "cordon", is_cordoned=True)
    for wave in ("worker", "control_plane", "load_balancer"):
        for machine in run.play(f"kube_shutdown_{wave}"):
            machine.power_off()
            machine.changed("power off")


def startup(run: Run) -> None:
    _plan(run, "startup_plan")
    for name in run.hosts("kube_startup"):
        service.wait_until_healthy(run, name)
    run.take_lock()
    for machine in run.play("kube_startup"):
        if run.inputs[machine.name]["uncordon"]:
            run.world.update_node(machine.name, "uncordon", is_cordoned=False)
        if run.inputs[machine.name]["was_shut_down"]:
            machine.remove(record.PATH)
    verify(run, running_version=True)
