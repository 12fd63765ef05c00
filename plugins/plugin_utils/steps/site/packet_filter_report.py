# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print the hosts whose packet filter a run could not update. Fails if that could cost etcd its quorum.

Options:
    required: The etcd members that must have been updated.
    leaving: Hosts that are being removed, and are not reported.

Results:
    findings: One for the members, and one for the other hosts.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PACKET_FILTER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import host_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

CHECK = "packet-filter"
SPEC: dict[str, Any] = {
    "required": {"type": "list", "elements": "str", "default": []},
    "leaving": {"type": "list", "elements": "str", "default": []},
}


def missed_filters(missed: Collection[str], required: Collection[str]) -> Iterator[Finding]:
    if members := [name for name in missed if name in required]:
        found = "its packet filter was not updated, so its etcd member would drop the traffic of the new address"
        step = NextStep("Bring the machine back, or remove it if it is lost, ", THEN_RERUN)
        yield fatal(host_list(members), CHECK, found, step)
    if others := [name for name in missed if name not in required]:
        found = "this run could not update its packet filter, which keeps the previous machines"
        yield warning(host_list(others), CHECK, found, NextStep("When it is back, run ", Playbook("site")))


class Step(OperationStep):
    SPEC = SPEC
    REPORTS_NO_FINDINGS = False
    KEYS_REGISTER = ""

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        names = [str(name) for name in task_vars["ansible_play_hosts_all"] if name not in options["leaving"]]
        results = host_results(task_vars, names, PACKET_FILTER)
        missed = [name for name in names if "steps" not in results.get(name, {})]
        return OperationPlan(list(missed_filters(missed, options["required"])))
