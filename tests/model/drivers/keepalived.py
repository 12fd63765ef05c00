"""The steps of the machine_step module that hand the VIP over. Only systemd and the network are replaced."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import Unit, UnitPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.power import vip_handover
from ansible_collections.quorum.kubeadm.plugins.modules import machine_step
from tests.model.machine import Machine
from tests.model.modules import Result
from tests.model.run import Run


def _read_units(machine: Machine, names: Sequence[str]) -> dict[str, Unit]:
    (name,), state = names, machine.balancer
    return {name: Unit(name, "loaded", "inactive" if state.has_released_vip else "active") if state else Unit(name)}


def _apply_units(machine: Machine, plan: UnitPlan, _seconds: float) -> None:
    for verb, _names in plan.verbs:
        if machine.balancer and machine.balancer.has_released_vip != (verb == "stop"):
            machine.balancer = replace(machine.balancer, has_released_vip=verb == "stop")
            machine.changed(f"{verb} keepalived")


def step(run: Run, host: str, name: str, **params: Any) -> Result:
    def accepts_connections(url: str) -> bool:
        return run.world.vip_holder(str(urlsplit(url).hostname)) is not None

    run.world.call(f"machine_step {name}", host)
    clock = SimpleNamespace(sleep=lambda _seconds: None)
    with (
        patch.multiple(vip_handover, read_units=_read_units, apply_units=_apply_units),
        patch.multiple(machine_step, accepts_connections=accepts_connections, time=clock),
    ):
        return machine_step.STEPS[name](run.machine(host), params, check_mode=False)
