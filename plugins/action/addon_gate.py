# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check or wait for the gates of the installed add-ons. The conditions are evaluated on the controller."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons import gates
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import REMOVING, AddonRecord, read_records
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.polling import SYSTEM_CLOCK
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.modules.addon_gate import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import ControllerApiAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.catalog import supported_range


def _summary(record: AddonRecord) -> dict[str, Any]:
    supported = supported_range(record)
    return {"name": record.name, "version": record.version, "kubernetes": asdict(supported) if supported else None}


def check(api: KubeApi, options: Mapping[str, Any]) -> dict[str, Any]:
    """Read the add-ons and evaluate their gates once, so that bad options and expressions fail before any change."""
    if options["nodes"] and gates.are_dead(gates.read_nodes(api), options["nodes"]):
        return {"installed": [], "gated": [], "closed": [], "findings": []}
    records, skipped = read_records(api), options["skip"]
    gates.check_skipped(records, skipped)
    addons = gates.gated(records, skipped)
    closed = gates.closed_gates(api, addons)
    return {
        "installed": [_summary(record) for record in records.values() if record.state != REMOVING],
        "gated": [record.name for record in addons],
        "closed": [{"addon": one.addon, "found": str(one.unmet), "hint": one.unmet.condition.hint} for one in closed],
        "findings": [one.as_dict() for one in gates.gate_findings(closed, skipped, options["wait_seconds"])],
    }


class ActionModule(ControllerApiAction):
    SPEC = SPEC

    def refused(self) -> dict[str, Any]:
        return {} if self._task.args.get("state") == "checked" else super().refused()

    def work(self, api: KubeApi, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if options["state"] == "checked" or self._task.check_mode:
            return check(api, options)
        shown: set[tuple[str, str]] = set()

        def report(closed: Sequence[gates.ClosedGate]) -> None:
            self.require_lock()
            for gate in closed:
                if (key := (gate.addon, gate.unmet.condition.name)) not in shown:
                    shown.add(key)
                    self.messages.display(f"Waiting to drain {host_list(options['nodes'])}: {gate}")

        request = gates.GateRequest(options["nodes"], options["wait_seconds"], options["leaving"], options["resume"])
        addons, began = gates.gated(read_records(api), options["skip"]), time.monotonic()
        steps = gates.wait_for_gates(api, addons, request, SYSTEM_CLOCK, report)
        return {"changed": bool(steps), "steps": steps, "seconds": round(time.monotonic() - began, 1)}
