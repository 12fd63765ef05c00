# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the removal or replacement of machines, and print the findings and the plan. Changes nothing.

Finds the roles of each named machine, and whether it is alive, dead or lost. A machine is lost if a fresh one responds
at its address. An unreachable machine is refused as long as its kubelet, its etcd member, its API server or the VIP on
it still responds. Checks that etcd keeps quorum at every step, counting only the members that are healthy now. Prints
all findings in one table, then the steps, and the failure tolerance before, during and after the removal. Fails if a
finding is fatal. Changes nothing on any host. Reads the results that hosts have registered as `node_register` and
`balancer_register`.

Options:
    names: Exact names of the machines to remove, separated by commas. A machine that is not in the inventory is found
        by its Node or its etcd member.
    replacement: Name of the machine that replaces the one in `names`. It may be the same name. Empty for a removal.
    groups: Host names from the inventory in lists named `control_plane`, `worker`, `lb` and `etcd`.
    monitors: Names of the monitors.
    local_proxies: The nodes that run a local proxy.
    vip: The cluster's VIP, or empty.
    vip_url: URL of the API at `vip`, as in the result of `cluster_info`.
    local_proxy_url: URL of the API at the local proxies, or empty.
    api_port: Port on which each API server listens.
    api_via: Host that runs the modules for the Kubernetes API.
    cluster: The result of `cluster_info` with `cluster_info#module:leases`.
    drains: `kube_drain#module:blocked` for the named machines.
    policy: The drain policy. A blocked pod is a fatal finding unless the drain would wait for it or delete it.
    confirm_even: Allow an even number of etcd voters after the removal.
    confirm_no_tolerance: Allow the removal of a healthy voter even if etcd then tolerates no failure.
    confirm_local_volumes: Allow the removal of nodes that hold the `local_volumes` in `cluster`.
    replace_working: Rebuild a machine in place even if it is in service. By default it is left unchanged.
    node_register: Variable with the registered result of `node_info` on each host.
    balancer_register: Variable with the registered result of `lb_backend` on each load balancer.

Results:
    plan: The plan.
        machines: Each with `name`, `roles`, `state` (alive, dead, lost, gone or unclear), `why`, `node` and
            `member_id`.
        turn: When the machines are removed, `first`, `middle` (after the replacement was prepared) or `last` (after it
            has joined).
        members: The etcd members to remove, in order, in the form that `etcd_member` takes.
        forget: The nodes to delete, in the form that `kube_node_absent` takes.
        groups: The hosts that the plays run on, with their groups, in order.
        reader: The remaining host that removes the etcd members. Empty if none is needed.
        confirmed: Whether a healthy voter may be removed even if etcd then tolerates no failure.
        drained_balancers: Load balancers that have to stop sending requests to a control plane before its removal.
        joined: `replacement`.
        ca_pem: The cluster's CA certificate from a remaining control plane, null if none could be read.
        steps: Each with `node`, `does` and `left`, the redundancy that remains after the step.
        tolerance: The failure tolerance `before`, `during` and `after` the removal.
    schedule: The inputs of the plays. `members` lists hosts with their groups, in order. In check mode, it has only the
        hosts on which the join is checked. `names` is `names` as a list, `retired` those that do not come back under
        the same name, and `silenced` the machines whose alerts are silenced. `monitors` and `backup_peers` are the
        remaining hosts to reconfigure. `balancers_to_drain` maps each machine to the load balancers that must stop
        sending requests to it. `removed_before_prepare` and `removed_before_join` name the old machine if it is gone by
        that stage. `due` lists the other machines that await their replacement, and `restarting` the control planes
        whose API server gets other etcd endpoints.
    proxies: The option of `removal_proxies`. Empty unless a control plane leaves a cluster with local proxies.
    findings: All findings, each with host, check, level (fatal or warning), found and next_step.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.api_responses import ApiAddresses
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.facts import endpoint_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import removal_scope
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.cluster_result import cluster_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    LOAD_BALANCER,
    key_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep, Playbook, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.node_result import kubernetes_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import (
    latest_change,
    second_endpoint,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan, members_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.plan import (
    RemovalInputs,
    plan_removal,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.proxies import READ_GROUP, proxy_inputs
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.schedule import RemovalSchedule
from ansible_collections.quorum.kubeadm.plugins.module_utils.removal.steps import plan_text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import table_width
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import BALANCER_STATE, PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

SPEC: dict[str, Any] = {
    "names": {"type": "str", "required": True},
    "replacement": {"type": "str", "default": ""},
    "groups": {"type": "dict", "required": True},
    "monitors": {"type": "list", "elements": "str", "default": []},
    "local_proxies": {"type": "list", "elements": "str", "default": []},
    "vip": {"type": "str", "required": True},
    "vip_url": {"type": "str", "required": True},
    "local_proxy_url": {"type": "str", "default": ""},
    "api_port": {"type": "int", "default": 6443},
    "api_via": {"type": "str", "default": "localhost"},
    "cluster": {"type": "dict", "default": {}},
    "drains": {"type": "list", "elements": "dict", "default": []},
    "policy": {"type": "str", "choices": ["fail", "wait", "force"], "default": "fail"},
    "confirm_even": {"type": "bool", "default": False},
    "confirm_no_tolerance": {"type": "bool", "default": False},
    "confirm_local_volumes": {"type": "bool", "default": False},
    "replace_working": {"type": "bool", "default": False},
    "node_register": {"type": "str", "default": PREFLIGHT_FACTS},
    "balancer_register": {"type": "str", "default": BALANCER_STATE},
}

UNREADABLE = "Cannot read the cluster; nothing was changed"
FIX = NextStep("Fix this problem", OR, ". If etcd has permanently lost quorum: ", Playbook("recover_quorum"))


def inputs_of(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> RemovalInputs:
    names, replacement = as_names(options["names"]), options["replacement"].strip()
    groups = {role: [str(name) for name in options["groups"].get(key_of(role)) or []] for role in GROUP_NAMES}
    scope = removal_scope({GROUP_NAMES[role]: members for role, members in groups.items()}, names, replacement)
    hosts = {}
    unreachable: dict[str, str] = {}
    unreadable: dict[str, str] = {}
    for name in scope:
        facts = plain(hostvars[name].get(options["node_register"]) or {})
        is_unreachable, problem = problem_of(facts)
        if "node" in facts:
            hosts[name] = facts["node"]
        else:
            (unreachable if is_unreachable else unreadable)[name] = problem
    addresses = {name: address_of(name, hostvars[name]) for name in scope}
    cluster = cluster_of(plain(options["cluster"]))
    planes = {name: addresses[name] for name in groups[CONTROL_PLANE] if name in addresses}
    vip_port = endpoint_of(options["vip_url"])[1]
    api = ApiAddresses(planes, options["api_port"], options["vip"], vip_port).seen_by_client(cluster)
    return RemovalInputs(
        names=tuple(names),
        replacement=replacement,
        groups=groups,
        addresses=addresses,
        hosts=hosts,
        unreachable=unreachable,
        unreadable=unreadable,
        cluster=cluster,
        live_apis=api.live,
        vip=options["vip"],
        vip_responds=api.vip_responds,
        balancers={
            name: plain(hostvars[name].get(options["balancer_register"]) or {}) for name in groups[LOAD_BALANCER]
        },
        drains=plain(options["drains"]),
        policy=options["policy"],
        api_via=options["api_via"],
        confirm_even=options["confirm_even"],
        confirm_no_tolerance=options["confirm_no_tolerance"],
        confirm_local_volumes=options["confirm_local_volumes"],
        replace_working=options["replace_working"],
        has_local_proxies=bool(options["local_proxies"]),
        vip_port=vip_port if options["vip_url"] else 0,
        local_proxy_port=endpoint_of(options["local_proxy_url"])[1] if options["local_proxy_url"] else 0,
    )


class Step(OperationStep):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if not as_names(options["names"]):
            raise InputError(
                "No machine was named", next_step=NextStep("Add ", Rerun(nodes="NAME"), ", with its exact name")
            )
        if "cluster" not in options["cluster"]:
            raise KubeadmError(f"{UNREADABLE}: {options['cluster'].get('msg')}", next_step=FIX)
        inputs = inputs_of(options, task_vars["hostvars"])
        plan = plan_removal(inputs)
        text = plan_text(plan.steps, plan.request.machines, plan.tolerance, table_width(self._display))
        result = self.present(OperationPlan(plan.findings, [text], values=plan.as_dict()), task_vars)
        change = latest_change(kubernetes_of(node).get("endpoint_change") for node in inputs.hosts.values())
        result["second_endpoint"] = second_endpoint(change, inputs.vip, endpoint_of(options["vip_url"])[1])
        if not plan.is_fatal:
            schedule = RemovalSchedule(plan, inputs, options["monitors"], self._task.check_mode).as_dict()
            proxies = proxy_inputs(plan.request, plan.turn, options["local_proxies"])
            members = [*schedule["members"], *members_of({READ_GROUP: proxies.get("read", ())})]
            result |= {"schedule": schedule, "members": members, "proxies": proxies}
        return result
