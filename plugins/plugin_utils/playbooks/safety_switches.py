# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep an inventory from silently turning off a safety check.

Ansible has one namespace, so an inventory can set every variable that the playbooks pass to their roles and task
files. Those that affect a check are refused. Public options and parameters stay usable there, with a warning. This
applies only to the collection's playbooks: a role that is called directly takes its parameters from anywhere.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.given_options import GivenValues
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import OptionVariables, Origin
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.cluster_wide import HostValues, comparable
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import all_options

# Parameters of internal entry points and task files that skip a check, or decide what it looks at.
# tests/consistency/test_safety_switches.py makes sure that every new switch is considered for these lists.
INTERNAL = (
    # Quorum, and the API's availability
    "etcd_stop_enforced",
    "etcd_stop_has_peers",
    "etcd_stop_member",
    "kube_certificates_renewal_balanced",
    "kube_control_plane_allow_downtime",
    "kube_control_plane_backends_up",
    "kube_control_plane_balancers",
    "kube_control_plane_peers",
    "kube_control_plane_pods_graceful",
    "kube_control_plane_pods_wait",
    "kube_control_plane_renew_gated",
    "kube_control_plane_resumes",
    "service_etcd_member",
    "service_gated",
    # Drains, and the add-ons' gates
    "gates_leaving",
    "inspect_drains",
    "inspect_gates",
    "inspect_pools",
    "roll_any_addon",
    "service_evicts",
    # Preflight and plans
    "addons_new_cluster",
    "cni_checks_manifest",
    "inspect_balancers",
    "kube_control_plane_keys_unused",
    "kube_preflight_changes_endpoint",
    "kube_preflight_etcd_remove",
    "kube_preflight_quiet",
    "kube_preflight_replaced",
    "kube_preflight_restore_ca",
    "kube_preflight_restores",
    "kube_preflight_settle_seconds",
    "later_stages_planned",
    "later_stages_replaced",
    "lock_during_rotation",
    "origin_leaving",
    "ports_trust_answers",
    "proxies_exempt",
    "proxies_have_facts",
    "removal_nodes",
    "site_prepared",
    "site_removed_first",
    "site_restores",
    "unfinished_leaving",
    # Checks after a change
    "serving_optional",
    "verify_absent",
    "verify_is_one_check",
    "verify_skipped",
)
# The same for public entry points. An inventory may have these for a play that calls the role directly.
PUBLIC = (
    "etcd_allow_downtime",
    "etcd_confirm_no_tolerance",
    "etcd_joining",
    "etcd_started",
    "kube_cni_is_second",
    "kube_cni_restored",
    "kube_cni_upgrades",
)


def _is_default(name: str, value: str) -> bool:
    """value: as `comparable` returns it. The parameters of task files have no specification, and so no default."""
    option = all_options().get(name, {})
    return "default" in option and value == comparable(name, option["default"])


def _hosts_by_parameter(hostvars: Mapping[str, Any], hosts: Sequence[str]) -> dict[str, list[str]]:
    """Return the parameters that are not at their default. `hostvars` excludes what our own plays pass."""
    reader = HostValues(hostvars)
    found: dict[str, list[str]] = {}
    for host in hosts:
        for name, value in reader.of(host, (*INTERNAL, *PUBLIC)).items():
            if not _is_default(name, value):
                found.setdefault(name, []).append(host)
    return found


def _skips_check(option: Mapping[str, Any], value: Any) -> bool:
    unsafe = option.get("skips_check", False)
    if isinstance(unsafe, list):
        return str(value) in map(str, unsafe)
    if unsafe and option["type"] == "bool":
        return bool(boolean(value, strict=False) != option["default"])
    return bool(unsafe and value)


def _options_in_inventory(playbook: str, task: OptionVariables, given: GivenValues) -> Iterator[str]:
    options = specs.by_spelling(specs.accepted_options(playbook))
    for name, values in given.items():
        # A variable that this task's host lacks is in the inventory of another host.
        if name in task.variables and task.origin(name) is not Origin.INVENTORY:
            continue
        if any(_skips_check(options[name], json.loads(value)) for value in values):
            yield name


def check_safety_switches(playbook: str, task: OptionVariables, given: GivenValues) -> list[str]:
    """Raise InputError for an internal parameter in the inventory or in a file, and return warnings for the rest.

    given: the values of the playbook's options.
    """
    hosts = [str(host) for host in task.variables["ansible_play_hosts_all"]]
    parameters = _hosts_by_parameter(task.variables["hostvars"], hosts)
    refused, warnings = [], []
    in_inventory = set(_options_in_inventory(playbook, task, given))
    for name, on_hosts in parameters.items():
        is_extra = name in task.extra.values
        if name in PUBLIC:
            if not is_extra:
                in_inventory.add(name)
        elif name in task.extra.typed:
            warnings.append(f"{name} is an internal parameter that can turn off a safety check. Next: Remove it")
        else:
            place = "an `-e @file`" if is_extra else f"the inventory, for {host_list(on_hosts)}"
            refused.append(f"{name} in {place}")
    if refused:
        raise InputError(
            "An internal parameter that can turn off a safety check is set. Nothing was changed",
            where=f"playbook quorum.kubeadm.{playbook}",
            found="; ".join(refused),
            next_step="Remove it. If your own play passes it to a role, move it to the `vars` of that play",
        )
    return warnings + [
        f"The inventory sets {name}, which turns off a safety check in every run. "
        "Next: Remove it, and pass it with -e to the runs that need it"
        for name in sorted(in_inventory)
    ]
