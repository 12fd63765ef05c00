"""reboot, maintain, shutdown and startup."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict
from functools import partial
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.power import record
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions import registers
from tests.model import kubeconfig, modules
from tests.model.drivers import service
from tests.model.drivers.backup import take_backup
from tests.model.drivers.maintenance import Maintenance
from tests.model.drivers.verify import verify
from tests.model.machine import Machine
from tests.model.run import Run

Plan = Mapping[str, Any]


def _write_record(machine: Machine, stage: str, selection: str = "", tasks: str = "", kind: str = "") -> None:
    """machine_step with `step: record`."""
    current = record.read_record(machine)
    if stage == record.STARTED and current.stage == record.REQUESTED and current.covers(tasks):
        return
    entry = record.PowerRecord(stage, machine.boot_id, machine.world.now.timestamp(), selection, tasks, kind)
    machine.put({record.PATH: json.dumps(asdict(entry))}, f"record {stage}")


def _record_stage(run: Run, plan: Plan, machine: Machine, stage: str) -> None:
    _write_record(machine, stage, plan["selection"], run.inputs[machine.name]["tasks"], plan["kind"])


def _abort_record(run: Run, machine: Machine) -> None:
    """reboot/record_abort.yml."""
    current = record.read_record(machine)
    desired = current.aborted(machine.boot_id)
    if machine.is_on and desired != current and not run.inputs[machine.name]["resumed"]:
        _write_record(machine, desired.stage, desired.selection, desired.tasks, desired.kind)


def _plan(run: Run, step: str, **arguments: Any) -> dict[str, Any]:
    run.inspect(run.world.inventory.hosts, balancers=step == "reboot_plan")
    machines, roles = run.world.machines, run.layout.host_roles
    states = {name: modules.machine_info(machines[name], roles[name][0]) for name in run.play_hosts}
    run.register(registers.MACHINE_STATE, states)
    result = run.step(step, **arguments)
    run.schedule(result["members"])
    return dict(result["plan"])


def _upgrade_packages(turn: Maintenance) -> None:
    """reboot/upgrade_packages.yml."""
    turn.release_vip()
    with turn.registered():
        machine = turn.run.machine(turn.name)
        machine.call("machine_step upgrade_packages")
        machine.changed("upgrade the packages")


def _request_reboot(turn: Maintenance, machine: Machine, plan: Plan) -> None:
    """reboot/request.yml."""
    with turn.rescued(), turn.registered():
        machine.call("machine_step reboot")
        _record_stage(turn.run, plan, machine, record.REQUESTED)
        machine.power_off()
        machine.changed("power off")
        machine.power_on()
        machine.changed("boot")
    turn.has_rebooted = True


def _reboot_machine(run: Run, machine: Machine, plan: Plan) -> None:
    inputs = run.inputs[machine.name]
    if not (inputs["changes"] or inputs["resumed"]):
        return
    turn: Maintenance = Maintenance(
        run,
        machine.name,
        ["machine"],
        before_drain=partial(_record_stage, run, plan, machine, record.STARTED),
        after_drain=(lambda: _upgrade_packages(turn)) if run.option("reboot_upgrade_packages") else None,
        on_abort=partial(_abort_record, run, machine),
    )
    if inputs["changes"]:
        turn.leave()
    reboots = inputs["changes"] and plan["kind"] != record.MAINTAIN
    if reboots and not record.read_record(machine).has_rebooted(machine.boot_id):
        _request_reboot(turn, machine, plan)
    turn.give_back()
    if inputs["selected"]:
        _record_stage(run, plan, machine, record.DONE)
    else:
        machine.remove(record.PATH)


def reboot(run: Run) -> None:
    _roll(run, upgrade_packages=run.option("reboot_upgrade_packages", False))


def maintain(run: Run) -> None:
    _roll(run, reboots=False)


def _roll(run: Run, **arguments: bool) -> None:
    run.take_lock()
    options = run.step("roll_options", drained_tasks=run.option("roll_drained_tasks", None))
    run.register(registers.ROLL_OPTIONS, dict.fromkeys(run.hostvars, options))
    plan = _plan(run, "reboot_plan", **arguments)
    for machine in run.play("kube_reboot_queued"):
        _record_stage(run, plan, machine, record.QUEUED)
    for machine in run.play("kube_roll"):
        _reboot_machine(run, machine, plan)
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
        run.world.call("kube_drain cordoned", name)
        run.world.update_node(name, "cordon", is_cordoned=True)
    for wave in ("worker", "control_plane", "load_balancer"):
        machines = run.play(f"kube_shutdown_{wave}")
        for machine in machines:
            machine.call("machine_step power_off")
            machine.power_off()
            machine.changed("power off")
        for machine in machines:
            machine.call("wait")


def startup(run: Run) -> None:
    _plan(run, "startup_plan")
    for name in run.hosts("kube_startup"):
        service.wait_until_healthy(run, name)
    run.take_lock()
    kubeconfig.update_contexts(run)
    for machine in run.play("kube_startup"):
        if run.inputs[machine.name]["uncordon"]:
            service.uncordon(run, machine.name)
        if run.inputs[machine.name]["was_shut_down"]:
            machine.remove(record.PATH)
    verify(run, running_version=True)
