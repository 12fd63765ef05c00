# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect the cluster addresses of the hosts for which the inventory has only a name.

Reads the results of `address_info` that the hosts have registered. The playbook calls it after each round of reading,
and the result says which hosts to read next. Runs on the controller. Use it with `run_once`.

Options:
    hosts: The `hosts_without_address` result of `cluster_layout`.
    cluster: Its `layout` result.
    vip: The VIP of the Kubernetes API.
    networks: The pod or Service CIDRs, for the cluster's IP families.
    playbook: The playbook that is starting. It determines whose addresses are required.
    leaving: Comma-separated hosts that need no address if they are dead.
    delegated: The results of `address_info` in loops over other hosts.
    final: Whether all hosts have been read. Only then does a missing address fail the task.

Results:
    recorders: The hosts to ask for their records. Empty if every address is certain.
    unread: The hosts outside the play that have no address yet, and have not been tried.
    host_variables: For `add_host`, each host's name and `kube_node_ip`. Empty unless `final` is set.
    findings: One for each host whose address is needed and unknown, if `final` is set.
"""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.address_detection import (
    AddressDetection,
    AddressFacts,
    AddressSearch,
    ip_families,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import is_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, WARNING
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_verdict
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import ADDRESS_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

SPEC: dict[str, Any] = {
    "hosts": {"type": "list", "elements": "str", "required": True},
    "cluster": {"type": "dict", "required": True},
    "vip": {"type": "str", "default": ""},
    "networks": {"type": "str", "default": ""},
    "playbook": {"type": "str", "default": ""},
    "leaving": {"type": "str", "default": ""},
    "delegated": {"type": "list", "elements": "dict", "default": []},
    "final": {"type": "bool", "default": False},
}


def read_results(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """The result of every host that has been tried. A failed second reading does not replace a good first one."""
    results = {name: plain(result_of(untemplated(hostvars, name), [ADDRESS_FACTS])) for name in options["hosts"]}
    for result in options["delegated"]:
        name = result[result["ansible_loop_var"]]
        if "address_facts" in result or not results.get(name):
            results[name] = result
    return {name: result for name, result in results.items() if result}


def kubespray_address(hostvars: Mapping[str, Any], name: str) -> list[str]:
    """An inventory that was written for kubespray has the address in `ip`."""
    with contextlib.suppress(AnsibleError):
        if "ip" in untemplated(hostvars, name):
            return [str(hostvars[name]["ip"])]
    return []


def make_search(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> AddressSearch:
    cluster, results = options["cluster"], read_results(options, hostvars)
    wanted = {name: cluster["host_roles"][name] for name in options["hosts"]}
    monitors = [address_of(name, hostvars[name]) for name in cluster["monitors"]]
    # The endpoint of a single control plane may be its own address.
    own_endpoint = [options["vip"]] if len(cluster["control_planes"]) == 1 and not cluster["load_balancers"] else []
    return AddressSearch(
        wanted=wanted,
        facts={name: AddressFacts(**one["address_facts"]) for name, one in results.items() if "address_facts" in one},
        problems={name: problem_of(one)[1] for name, one in results.items() if "address_facts" not in one},
        given=[str(address) for address in (*cluster["addresses"].values(), *monitors) if is_address(address)],
        families=ip_families(options["networks"]),
        vips=[] if own_endpoint else [options["vip"]],
        hints={name: [*own_endpoint, *kubespray_address(hostvars, name)] for name in wanted},
        moves=options["playbook"] == "move_node",
    )


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        cluster, search = options["cluster"], make_search(options, task_vars["hostvars"])
        detection = AddressDetection(search)
        if not options["final"]:
            recorders = [] if detection.is_certain else list(cluster["addresses"])
            return {
                "recorders": [name for name in recorders if name not in search.problems],
                "unread": [name for name in detection.missing if name not in {**search.facts, **search.problems}],
            }
        findings = detection.findings(options["playbook"], [*as_names(options["leaving"]), *cluster["etcd_leaving"]])
        if unknown := [finding.host for finding in findings if finding.level == WARNING]:
            self.messages.warning(f"The address of {host_list(unknown)} is unknown. This playbook does not need it.")
        variables = [{"name": name, "kube_node_ip": address} for name, address in detection.addresses.items()]
        refusals = [finding for finding in findings if finding.level == FATAL]
        return {"host_variables": variables, **show_verdict(self.messages, refusals)}
