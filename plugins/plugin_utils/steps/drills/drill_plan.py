# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a drill, and print the plan with all checks. Changes nothing.

Chooses the machine, checks that the cluster tolerates a single failure now, and calculates the expected outage from the
cluster's settings. Prints the plan and all checks. Reads the results that the `drill` playbook has registered. Runs on
the controller and connects to nothing. Use it with `run_once`.

Options:
    drill: `api_server`, `control_plane`, `load_balancer`, `worker_drained`, `worker_lost`, `ingress` or `partition`.
    host: The target machine. By default, a control plane that is not the etcd leader, the load balancer with the VIP,
        or the first worker.
    seconds: Duration of the failure, 10 to 300 seconds. `0` uses the drill's default.
    rate: How often the prober sends each kind of request, 3 to 10 times a second.
    confirm: The cluster's name, repeated by the user. Not needed in check mode.
    allowed: Whether the inventory allows drills on this cluster.
    cluster: The cluster's name.
    control_planes: Names of the control planes.
    workers: Names of the workers.
    balancers: Names of the load balancers.
    only_options: Only check `drill`, `host`, `seconds` and `rate`, before anything is read.
    etcd_hosts: Names of the hosts that run an etcd member.
    vip: The cluster's VIP, or empty.
    local_proxy_url: URL of the proxy on each node. Without a VIP, the prober uses it.
    local_proxies: The nodes that run such a proxy.
    control_plane_urls: URL of each control plane's API server.
    via: The host that reaches the API.
    verified: The result of `verify_report`.
    cluster_result: The result of `cluster_verify`.
    etcd: The result of `etcd_info`.
    drain: The result of `kube_drain` for the worker, in check mode.
    service: The ingress controller's Service, if the user has named it.
    ingress: `drill_probe#module:ingress`, for the `ingress` drill.
    closed_gates: `addon_gate#module:closed`.

Results:
    findings: The checks that did not pass.
    members: The loop of tasks/schedule.yml. Empty in check mode.
    plan: The drill, its target machine, its duration, the expected outage, and all checks.
    peers: The control planes other than the target machine.
    standby_balancers: The load balancers that must be able to take over. Empty unless the drill stops a load balancer.
    partition: The `peers` and `ssh_ports` of `drill_failure`. Both are empty for other drills.
    worker: The machine that a worker drill would target.
    machines: The machines to query before the drill is planned.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    LOAD_BALANCER,
    WORKER,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.catalog import NODE
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition import plan_partition
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.partition_rules import Partition
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.plan import (
    DrillRequest,
    check_service,
    confirm_command,
    operation_plan,
    parse_drill,
    parse_rate,
    plan_drill,
    without_vip,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import DRILL_DISKS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.drills.facts import collect
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

NAMES: dict[str, Any] = {"type": "list", "elements": "str", "default": []}
RESULT: dict[str, Any] = {"type": "dict", "default": {}}
SPEC: dict[str, Any] = {
    "drill": {"type": "str", "required": True},
    "host": {"type": "str", "default": ""},
    "seconds": {"type": "int", "default": 0},
    "rate": {"type": "int", "default": 10},
    "confirm": {"type": "str", "default": ""},
    "allowed": {"type": "bool", "default": False},
    "cluster": {"type": "str", "required": True},
    "control_planes": {"type": "list", "elements": "str", "required": True},
    "workers": NAMES,
    "balancers": NAMES,
    "only_options": {"type": "bool", "default": False},
    "etcd_hosts": NAMES,
    "vip": {"type": "str", "default": ""},
    "local_proxy_url": {"type": "str", "default": ""},
    "local_proxies": NAMES,
    "control_plane_urls": RESULT,
    "via": {"type": "str", "default": "localhost"},
    "verified": RESULT,
    "cluster_result": RESULT,
    "etcd": RESULT,
    "drain": RESULT,
    "service": {"type": "str", "default": ""},
    "ingress": RESULT,
    "closed_gates": {"type": "list", "elements": "dict", "default": []},
}


class Step(OperationStep):
    SPEC = SPEC
    KEYS_REGISTER = DRILL_DISKS
    STATIC_POD_GROUPS = ("kube_drill",)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        roles = {CONTROL_PLANE: "control_planes", WORKER: "workers", LOAD_BALANCER: "balancers"}
        hosts = {role: options[name] for role, name in roles.items()}
        hosts[NODE] = list(dict.fromkeys([*hosts[CONTROL_PLANE], *hosts[WORKER]]))
        drill = parse_drill(options["drill"], options["host"], options["seconds"], hosts)
        check_service(drill, options["service"])
        rate = parse_rate(options["rate"])
        if options["only_options"]:
            worker = options["host"] or next(iter(options["workers"]), "")
            return {"worker": worker, "machines": [*options["control_planes"], *options["balancers"], worker]}
        chosen = (options[name] for name in ("host", "seconds", "confirm", "cluster", "allowed"))
        request = replace(DrillRequest(drill, *chosen), rate=rate, service=options["service"])
        facts, settings = collect(options, task_vars["hostvars"])
        plan = plan_drill(request, hosts, facts, settings, options["via"])
        if options["local_proxy_url"] and not options["vip"]:
            plan = without_vip(
                plan, options["local_proxy_url"], options["local_proxies"], options["control_plane_urls"]
            )
        result = self.present(operation_plan(request, plan), task_vars)
        # A refused plan has no members, and neither has one in check mode.
        if result["members"] and not request.confirmation:
            raise RefusedError(
                "A drill must be confirmed with the cluster's name; nothing was stopped",
                where="confirm",
                found="nothing",
                next_step=NextStep("To run the drill now: ", confirm_command(request, plan)),
            )
        balancers = options["balancers"] if drill.role == LOAD_BALANCER else []
        partition = plan_partition(plan.host, facts.partition) if facts.partition else Partition()
        return {
            **result,
            "partition": {"peers": list(partition.peers), "ssh_ports": list(partition.ssh_ports)},
            "peers": [name for name in options["control_planes"] if name != plan.host],
            "standby_balancers": [name for name in balancers if name != plan.host],
        }
