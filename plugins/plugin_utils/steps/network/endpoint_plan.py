# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a change of the API endpoint from the results that the hosts have registered.

Reads the result of `endpoint_info` that each host has registered. Prints the findings and the plan. Fails if a finding
is fatal.

Options:
    roles: The roles of each host.
    endpoint: The new endpoint as an address or a name, with an optional port. It may be empty.
    vip: The new VIP. It may be empty.
    port: The port at the new VIP.
    proxy_port: The new port of the local proxies, or 0 for none.
    local_proxies: The nodes that run one.
    leaving: The `results` of a loop of `endpoint_info` over the load balancers that have left `kube_lb`.
    places: `endpoint_cluster#module:places`.
    references: `endpoint_cluster#module:references`.
    certificate_names: The value of `kube_control_plane_cert_sans`.
    provider: The value of `kube_cni`.
    uses_proxy: Whether the nodes use an HTTP proxy.
    retire: Retire the previous endpoint.
    force: Retire it even if clients or objects still use it.
    preview: Only return `plan`, to find the addresses for `references`. Prints nothing and ignores the findings.

Results:
    members: The hosts in order, each with its `name` and `group`. Empty in check mode.
    plan: The values that apply to the whole run.
    findings: The warnings and the fatal problems.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import is_address, parse_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.machine_roles import (
    CONTROL_PLANE,
    LOAD_BALANCER,
    WORKER,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import split_endpoint, with_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.facts import (
    EndpointFacts,
    EndpointMachine,
    EndpointRequest,
    StoredEndpoints,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.endpoint.plan import plan_endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.endpoint_change import Endpoint
from ansible_collections.quorum.kubeadm.plugins.module_utils.load_balancer.vip import vrid
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ENDPOINT_STATE
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

SPEC: dict[str, Any] = {
    "roles": {"type": "dict", "required": True},
    "endpoint": {"type": "str", "required": True},
    "vip": {"type": "str", "required": True},
    "port": {"type": "int", "required": True},
    "proxy_port": {"type": "int", "default": 0},
    "local_proxies": {"type": "list", "elements": "str", "default": []},
    "leaving": {"type": "list", "elements": "dict", "default": []},
    "places": {"type": "dict", "required": True},
    "references": {"type": "list", "elements": "str", "default": []},
    "certificate_names": {"type": "list", "elements": "str", "default": []},
    "provider": {"type": "str", "default": "none"},
    "uses_proxy": {"type": "bool", "default": False},
    "retire": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
    "preview": {"type": "bool", "default": False},
}


def read_machine(name: str, roles: list[str], hostvars: Mapping[str, Any]) -> EndpointMachine:
    result = plain(result_of(untemplated(hostvars, name), [ENDPOINT_STATE]))
    if "endpoint" not in result:
        return EndpointMachine(name, tuple(roles), problem=problem_of(result)[1])
    return EndpointMachine(name, tuple(roles), address=address_of(name, hostvars[name]), **result["endpoint"])


def read_leaving(result: Mapping[str, Any]) -> EndpointMachine:
    name = result[result["ansible_loop_var"]]
    if "endpoint" not in result:
        return EndpointMachine(name, (), problem=problem_of(result)[1])
    return EndpointMachine(name, (), **result["endpoint"])


def read_target(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> Endpoint:
    """An invalid VIP or router ID passes here, because site's preflight reports it."""
    balancer = next((name for name, roles in options["roles"].items() if LOAD_BALANCER in roles), None)
    vip, router = options["vip"], 0
    if is_address(vip):
        vip = str(parse_address(vip))
        given = str(hostvars[balancer].get("kube_lb_vrid", 0)) if balancer else ""
        router = (int(given) or vrid(vip)) if given.isdigit() else 0
    server = with_port(options["endpoint"], options["port"])
    port = options["port"] if vip else int(split_endpoint(server)[1] or 0)
    return Endpoint(vip, port, server, router, proxy_port=options["proxy_port"])


class Step(OperationStep):
    SPEC = SPEC
    STATIC_POD_GROUPS = ("kube_endpoint_kubelet",)
    # site's preflight follows, and prints its own summary.
    REPORTS_NO_FINDINGS = False

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        plan = self.plan_operation(options, task_vars)
        return {"plan": dict(plan.values)} if options["preview"] else self.present(plan.unless_refused(), task_vars)

    def plan_operation(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> OperationPlan:
        hostvars = task_vars["hostvars"]
        machines = [
            read_machine(name, roles, hostvars)
            for name, roles in options["roles"].items()
            if {CONTROL_PLANE, WORKER, LOAD_BALANCER}.intersection(roles)
        ]
        request = EndpointRequest(
            read_target(options, hostvars),
            **{name: options[name] for name in ("retire", "force", "certificate_names", "provider", "uses_proxy")},
            local_proxies=options["local_proxies"],
            api_port=options["port"],
        )
        leaving = [read_leaving(result) for result in options["leaving"]]
        facts = EndpointFacts(machines, StoredEndpoints(**options["places"]), options["references"], leaving)
        plan = plan_endpoint(facts, request)
        # In check mode, only site's preflight follows.
        return replace(plan, check_mode_groups=["kube_endpoint_checked"])
