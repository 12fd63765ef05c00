# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the renewal of certificates from the hosts' registered results, and print it. Changes nothing.

Reads the results that the hosts have registered under the names in the `*_register` options. Prints every step on every
host. Fails and lists all reasons if a CA cannot sign new certificates, or if the API is down and either no certificate
has expired or no etcd host is reachable.

Options:
    hosts: Name of each host and its roles, as `certificate_renewal#module:roles`. If empty, they follow from the lists
        of hosts.
    control_planes: Names of the control planes.
    etcd_hosts: Names of the etcd hosts, which are the control planes or the external etcd machines.
    workers: Names of the workers.
    balancers: Names of the load balancers.
    renewal_registers: Names under which the hosts registered `certificate_renewal` in check mode. Each host uses one of
        them.
    control_plane_register: Name under which the control planes registered `control_plane_info`.
    balancer_register: Name under which the load balancers registered `lb_backend`.
    etcd_register: Name under which `etcd_info` was registered, once for all hosts.
    cluster_register: Name under which `cluster_info` was registered, once for all hosts.

Results:
    members: The hosts of each play in order, each with its `name` and `group`. Empty in check mode.
    kubeconfig_host: A control plane that responded, or an empty string.
    kubelet_versions: The kubelet version of each node. Empty if the API is down.
    plan: `mode` is `nothing`, `rolling`, or `expired`. With `expired`, all files are renewed before anything is
        restarted. `api_down` (formerly `dead`) is true if no API server can be used. `has_work` (formerly `works`) is
        true if there is something to do and nothing is refused. `report` and `refusals` are lines for the operator.
        `groups` lists the hosts of each play, in order. `checked_first`, the hosts whose safety check also runs before
        the first change. `stages` for the control planes, as in `certificate_renewal`; `gate_seconds`, how long to wait
        until a safety check allows the next restart; `etcd_source`, an external etcd machine that signs the control
        planes' client certificates, or empty; `restarting`, the hosts that the local proxies must be able to spare.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.certificates.renewal_plan import (
    HostRenewal,
    RenewalPlan,
    host_roles,
    plan_renewal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep, fix_first
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    BALANCER_STATE,
    RENEWAL_CHECKS,
    RENEWAL_CLUSTER,
    RENEWAL_CONTROL_PLANE,
    RENEWAL_ETCD,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.inspection import Inspection, host_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

NEXT_STEP = NextStep("Fix this problem, ", THEN_RERUN, ". See docs/certificates.md")
NAMES = {"type": "list", "elements": "str", "default": []}
SPEC: dict[str, Any] = {
    "hosts": {"type": "dict", "default": {}},
    "control_planes": NAMES,
    "etcd_hosts": NAMES,
    "workers": NAMES,
    "balancers": NAMES,
    "renewal_registers": {**NAMES, "default": list(RENEWAL_CHECKS)},
    "control_plane_register": {"type": "str", "default": RENEWAL_CONTROL_PLANE},
    "balancer_register": {"type": "str", "default": BALANCER_STATE},
    "etcd_register": {"type": "str", "default": RENEWAL_ETCD},
    "cluster_register": {"type": "str", "default": RENEWAL_CLUSTER},
}


def host_renewal(
    name: str,
    roles: list[str],
    variables: Mapping[str, Any],
    drained_on: tuple[str, ...] = (),
    *,
    renewal_registers: Sequence[str] = RENEWAL_CHECKS,
    control_plane_register: str = RENEWAL_CONTROL_PLANE,
) -> HostRenewal:
    """Combine the results that a host has registered."""
    # A task that was skipped on this host has a register, too.
    results = [
        result
        for register in renewal_registers
        if (result := plain(variables.get(register) or {})) and not result.get("skipped")
    ]
    renewal = results[0] if results else {}
    if "plan" not in renewal:
        return HostRenewal(name, tuple(roles), error=problem_of(renewal)[1])
    components = plain(variables.get(control_plane_register) or {}).get("control_plane") or {}
    api_ready = bool(components.get("api"))
    steps = tuple(renewal["steps"])
    return HostRenewal(name, tuple(roles), renewal["plan"], steps, api_ready=api_ready, drained_on=drained_on)


def responding_control_plane(hosts: Sequence[HostRenewal]) -> str:
    """The first control plane that could be checked, or "" if there is none."""
    return next((host.name for host in hosts if "control_plane" in host.roles and host.plan is not None), "")


def operation_plan(plan: RenewalPlan, *, check_mode: bool) -> OperationPlan:
    title = "WILL BE DONE NOW" if plan.can_start and not check_mode else "WOULD BE DONE" if plan.can_start else "FOUND"
    return OperationPlan(
        findings=[fatal("", "certificates", refusal, fix_first([refusal], NEXT_STEP)) for refusal in plan.refusals],
        lines=["", f"CERTIFICATES: {title}", *(f"  {line}" for line in plan.report), ""],
        groups=plan.groups,
        values=plan.as_dict(),
    )


class Step(OperationStep):
    SPEC = SPEC
    KEYS_REGISTER = RENEWAL_CONTROL_PLANE
    STATIC_POD_GROUPS = ("kube_renew_control_plane",)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hostvars = task_vars["hostvars"]
        hosts = options["hosts"] or host_roles(options["control_planes"], options["etcd_hosts"], options["workers"])
        # These tasks ran once, and their result is registered on every host of the play.
        snapshot = Inspection(
            hosts,
            api=self._first(hostvars, hosts, options["cluster_register"]),
            etcd=self._first(hostvars, hosts, options["etcd_register"]),
            balancers=host_results(task_vars, options["balancers"], options["balancer_register"]),
        ).snapshot()
        registers = {name: options[name] for name in ("renewal_registers", "control_plane_register")}
        renewals = [
            host_renewal(name, roles, hostvars[name], snapshot.drained_on(name), **registers)
            for name, roles in hosts.items()
        ]
        allow_downtime = bool(self.option("allow_downtime", task_vars))
        plan = plan_renewal(renewals, snapshot.etcd_leader, snapshot.api.problem, allow_downtime=allow_downtime)
        nodes = [machine.node for machine in snapshot.machines if machine.node]
        result = self.present(operation_plan(plan, check_mode=self._task.check_mode), task_vars)
        return result | {
            "kubeconfig_host": responding_control_plane(renewals),
            "kubelet_versions": {node.name: node.kubelet_version for node in nodes if node.kubelet_version},
        }

    @staticmethod
    def _first(hostvars: Mapping[str, Any], hosts: Mapping[str, Any], register: str) -> dict[str, Any]:
        results = (plain(hostvars[name].get(register)) for name in hosts)
        return next((one for one in results if isinstance(one, dict) and one), {})
