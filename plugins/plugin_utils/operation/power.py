# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add the results of machine_info to the snapshot, for the plans of reboot, shutdown and startup."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.snapshot import ClusterSnapshot, Machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.machines import PoweredCluster, PoweredMachine
from ansible_collections.quorum.kubeadm.plugins.module_utils.power.record import read_boot
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import MACHINE_STATE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import host_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of


def powered(snapshot: ClusterSnapshot[Machine], task_vars: Mapping[str, Any]) -> PoweredCluster:
    results = host_results(task_vars, list(snapshot.by_name), MACHINE_STATE)
    controller_boot = read_boot(Host())

    def extend(machine: Machine) -> PoweredMachine:
        result = results[machine.name]
        if not machine.problem and "machine" not in result:
            machine = replace(machine, problem=problem_of(result)[1], report={})
        return PoweredMachine.of(machine, result.get("machine") or {}, controller_boot)

    return snapshot.extended(extend)
