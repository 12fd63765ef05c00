# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the preflight of site on a proposal, so that init has no rules of its own about machines and settings."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.inputs import CLUSTER, GROUP_NAMES
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.limits import RULES
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import SetVariable, alternatives_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.causes import (
    invalid_variable,
    one_per_mistake,
    rule_variable,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.run import find
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import Proposal, open_firewalls
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.corrections import with_correction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.plan_hosts import read_host
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.role_arguments import ROLES

# Findings of these checks mean that the inventory is wrong. The others are about the machines.
INVENTORY_CHECKS = (
    "duplicate-address", "endpoint", "family", "input", "lb", "network", "node-ip", "overlap", "version", "vip", "vrid",
)  # fmt: skip
# The other rules keep their defaults.
REVIEWED_RULES = (
    *(rule for rule in RULES if rule.startswith(("min_", "max_", "allow_"))),
    "kubelet_config",
    "controller_manager_args",
)


@cache
def _preflight_defaults() -> dict[str, Any]:
    return dict(yaml_load((ROLES / "kube_preflight" / "defaults" / "main.yml").read_text(encoding="utf-8")))


def preflight(
    groups: Mapping[str, list[str]],
    variables: Mapping[str, Mapping[str, Any]],
    results: Mapping[str, Mapping[str, Any]],
) -> list[Finding]:
    """variables, results: the inventory's variables and the result of node_info, by host."""
    hosts = {}
    for host, own_variables in variables.items():
        if roles := [role for role, group in GROUP_NAMES.items() if host in groups.get(group, ())]:
            hosts[host] = read_host(own_variables, results[host], roles, True)
            hosts[host]["firewall"] = hosts[host].pop("values")
    settings = _preflight_defaults() | dict(variables[groups[GROUP_NAMES["control_plane"]][0]])
    inputs = {
        "cluster": {name: settings[name] for name in CLUSTER if name in settings},
        "rules": {rule: settings[name] for rule in REVIEWED_RULES if (name := rule_variable(rule)) in settings},
        "groups": groups,
        "hosts": hosts,
    }
    findings = find(inputs, {host: results[host]["node"] for host in hosts})
    addresses = {host: str(variables[host]["ansible_host"]) for host in hosts}
    corrected = []
    for finding in one_per_mistake(findings, addresses=addresses, defaults=(), ignored=()):
        if name := invalid_variable(finding):
            value = variables.get(finding.host, settings).get(name)
            corrected.append(with_correction(finding, name, value))
        else:
            corrected.append(finding)
    return corrected


def _findings(proposal: Proposal) -> list[Finding]:
    return preflight(
        {group: proposal.members(group) for group in proposal.groups},
        {host: proposal.variables(host) for host in proposal.machines},
        {host: machine.result for host, machine in proposal.machines.items()},
    )


def _can_be_opened(finding: Finding) -> bool:
    """site cannot help with rules that preflight does not understand, or that no service loads at boot."""
    actions = [action for actions in alternatives_of(finding.next_step) for action in actions]
    return SetVariable("kube_host_firewall", "manage") in actions


def review(proposal: Proposal) -> list[Finding]:
    """Add the firewall's settings to the proposal, and return what site would then find."""
    findings = _findings(proposal)
    objections = [finding for finding in findings if finding.check == "firewall"]
    if blocking := list(dict.fromkeys(finding.host for finding in objections if _can_be_opened(finding))):
        open_firewalls(proposal, blocking)
        findings = _findings(proposal)
    elif not objections:
        proposal.choose("kube_host_firewall", "check", "site has no port to open in the machines' own firewalls.")
    # Preflight reports the overlaps with the machines' own networks.
    has_overlap = any(finding.check == "overlap" for finding in findings)
    own = [finding for finding in proposal.findings if finding.check != "route" or not has_overlap]
    # The proposal explains what happens to swap.
    return [finding for finding in (*findings, *own) if finding.check != "swap" or finding.level == FATAL]


def refuses_inventory(finding: Finding) -> bool:
    return finding.level == FATAL and finding.check in INVENTORY_CHECKS
