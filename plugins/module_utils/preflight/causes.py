# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce preflight's findings to one per mistake. Pure.

A finding is dropped only in favor of a fatal one, so a refused run stays refused. The checks that depend on an invalid
value count again as soon as it is corrected.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from ..cluster.limits import RULES
from ..common.findings import FATAL, Finding, fatal
from ..common.next_steps import NextStep, SetVariable
from ..common.text_tables import host_list, share_texts

INPUT = "input"
INVALID = re.compile(r"([a-z]+(?:_[a-z0-9]+)*) (?:is|cannot be used:) ")
BY_SPECIFICATION = re.compile(r"^\w+ (?:cannot be used|is not valid): ")
# No variable of the cluster causes these failures of node_info.
LOGIN_PROBLEM = re.compile(r"cannot read its facts: .*(?:sudo|become|password|privilege|python)", re.IGNORECASE)
MEANT = re.compile(r"(\S+): did you mean (\w+)\?")
NETWORK = re.compile(r"kube_\w+_cidr \S+")
# The user's variables behind the entries of the option `rules`. The others have the prefix kube_preflight_.
RULE_VARIABLES = {
    "swap": "kube_host_swap",
    "kubelet_config": "kube_control_plane_kubelet_config",
    "controller_manager_args": "kube_control_plane_controller_manager_args",
    "min_memory_control_plane": "kube_preflight_min_memory_mib_control_plane",
    "min_memory_worker": "kube_preflight_min_memory_mib_worker",
    "min_memory_etcd": "kube_preflight_min_memory_mib_etcd",
    "min_free": "kube_preflight_min_free_mib",
    "max_clock_skew": "kube_preflight_max_clock_skew_seconds",
}
# Variables whose default is computed from another variable.
DERIVED = {
    "kube_bundle_dir": "kube_version",
    "kube_kubeconfig": "kube_vip",
    "kube_preflight_arp_address": "kube_vip",
    "kube_preflight_lb_health_port": "kube_lb_health_port",
    "kube_proxy": "kube_cni",
}
# The checks that would judge a fallback in place of an invalid value. "facts": node_info gets the value too.
DEPENDENT_CHECKS = {
    "kube_vip": ("endpoint", "vip", "vrid", "address-changed", "kubeconfig", "running-cluster", "facts"),
    "kube_control_plane_endpoint": ("endpoint", "kubeconfig", "running-cluster", "facts"),
    "kube_api_port": ("endpoint", "address-changed", "lb", "port", "running-cluster", "facts"),
    "kube_api_bind_port": ("endpoint", "address-changed", "port", "running-cluster", "facts"),
    "kube_lb_health_port": ("port", "facts"),
    "kube_version": ("version", "etcd-version", "running-cluster"),
    "kube_cni": ("pod-network", "kernel", "firewall", "running-cluster"),
    "kube_source": ("source",),
    "kube_kubeconfig": ("kubeconfig",),
    "kube_host_swap": ("swap",),
    "kube_node_ip": ("node-ip", "address-changed"),
}
UNDERIVED = "its settings cannot be derived"
UNCHECKED = "cannot check this host ("
# How a finding calls a variable that has its default.
DEFAULTS = {"kube_pod_cidr": "the default pod network", "kube_service_cidr": "the default Service network"}


def invalid_variable(finding: Finding) -> str:
    """The variable whose value the finding refuses, or ""."""
    match = INVALID.match(finding.found) if (finding.check, finding.level) == (INPUT, FATAL) else None
    return match[1] if match else ""


def rule_variable(rule: str) -> str:
    return RULE_VARIABLES.get(rule, f"kube_preflight_{rule}")


def _with_variable_name(finding: Finding) -> Finding:
    rule = invalid_variable(finding)
    if finding.host or rule not in RULES:
        return finding
    name = rule_variable(rule)
    step = NextStep(SetVariable(name), finding.next_step.removeprefix(f"Set {rule}"))
    return replace(finding, found=name + finding.found.removeprefix(rule), next_step=step)


def _one_per_variable(findings: Sequence[Finding]) -> list[Finding]:
    """Both preflight and the role's specification may refuse a value. Preflight's finding says what is allowed."""
    invalid = [finding for finding in findings if invalid_variable(finding)]
    chosen: dict[tuple[str, str], Finding] = {}
    for finding in sorted(invalid, key=lambda one: (bool(one.host), bool(BY_SPECIFICATION.search(one.found)))):
        name = invalid_variable(finding)
        chosen.setdefault((name, "" if (name, "") in chosen else finding.host), finding)
    names = {name for name, _host in chosen}
    kept = {finding for (name, _host), finding in chosen.items() if DERIVED.get(name) not in names}
    return [finding for finding in findings if finding in kept or not invalid_variable(finding)]


def _without_consequences(findings: Sequence[Finding]) -> list[Finding]:
    invalid: dict[str, set[str]] = {}
    for finding in filter(invalid_variable, findings):
        invalid.setdefault(invalid_variable(finding), set()).add(finding.host)

    def follows(finding: Finding) -> bool:
        names = {name for name, hosts in invalid.items() if not finding.host or hosts & {"", finding.host}}
        if not names or finding.check in (INPUT, "ignored-file") or LOGIN_PROBLEM.match(finding.found):
            return False
        is_dependent = any(finding.check in DEPENDENT_CHECKS.get(name, ()) for name in names)
        return is_dependent or finding.found.startswith(UNDERIVED) or bool(names & _words(finding.found))

    return [finding for finding in findings if not follows(finding)]


def _words(text: str) -> set[str]:
    return set(re.findall(r"\w+", text))


def _misplaced_variables(findings: Sequence[Finding], ignored: Collection[str]) -> list[Finding]:
    """A required variable that is misspelled, or in a file that Ansible ignores, is not also missing."""
    typos = {match[2]: one for one in findings if one.check == INPUT and (match := MEANT.search(one.found))}
    is_refused = any((one.check, one.level) == ("ignored-file", FATAL) for one in findings)
    result = list(findings)
    for finding in findings:
        name = invalid_variable(finding)
        is_missing = finding.found == f"{name} is not set"
        if is_missing and name in typos:
            found = typos[name].found
            result = [one for one in result if one != finding and one.found != found]
            result.append(fatal("", INPUT, found, SetVariable(name).saying(f"Rename it to {name}")))
        elif is_missing and is_refused and name in ignored:
            result.remove(finding)
    return result


def _misnamed_groups(findings: Sequence[Finding]) -> list[Finding]:
    """The group that was meant is not also empty."""
    matches = (MEANT.match(one.found) for one in findings if (one.check, one.level) == ("groups", FATAL))
    empty = tuple(f"{match[2]} {words}" for match in matches if match for words in ("is empty", "has no host"))
    return [finding for finding in findings if not finding.found.startswith(empty)]


def _same_machine(findings: Sequence[Finding]) -> list[Finding]:
    """Two hosts with one address are one machine, with one machine ID and one hostname."""
    hosts = {finding.host for finding in findings if (finding.check, finding.level) == ("duplicate-address", FATAL)}
    checks = ("duplicate-machine-id", "duplicate-product-uuid", "node-ip")
    return [finding for finding in findings if not (finding.host in hosts and finding.check in checks)]


def _unread_hosts(findings: Sequence[Finding]) -> list[Finding]:
    """A host without facts gets one finding, which has the reason."""
    failed = {finding.host for finding in findings if (finding.check, finding.level) == ("facts", FATAL)}
    unchecked = {one.host for one in findings if one.found.startswith(UNCHECKED) and one.level == FATAL}
    silent = {one.host: one for one in findings if one.check == "unreachable" and one.host in unchecked}
    result = []
    for finding in findings:
        is_unchecked = finding.found.startswith(UNCHECKED)
        balancers = finding.found.partition("no load balancer responds: ")[2].split(", ")
        if is_unchecked and finding.host in silent:
            problem = silent[finding.host].found.partition(": ")[2]
            result.append(replace(finding, found=f"{finding.found}. The error is: {problem}"))
        elif not (
            (is_unchecked and finding.host in failed)
            or finding == silent.get(finding.host)
            or failed.issuperset(balancers)
        ):
            result.append(finding)
    return result


def _overlapping_networks(findings: Sequence[Finding]) -> list[Finding]:
    """A network that overlaps the machines' subnet overlaps every machine in it, and the VIP."""
    by_network: dict[str, list[Finding]] = {}
    for finding in findings:
        networks = NETWORK.findall(finding.found)
        if (finding.check, finding.level, len(networks)) == ("overlap", FATAL, 1):
            by_network.setdefault(networks[0], []).append(finding)
    result = list(findings)
    for network, group in by_network.items():
        if len(group) > 1:
            hosts = host_list(finding.host for finding in group if finding.host)
            merged = set(group)
            result = [finding for finding in result if finding not in merged]
            result.append(fatal("", "overlap", f"{network} overlaps the network of {hosts}", group[0].next_step))
    return result


def _describing_defaults(finding: Finding, defaults: Iterable[str]) -> Finding:
    found = finding.found
    for name in defaults if finding.check == "overlap" else ():
        found = found.replace(f"{name} ", f"{DEFAULTS[name]} ")
    return replace(finding, found=found)


def one_per_mistake(
    findings: Iterable[Finding],
    *,
    addresses: Mapping[str, str],
    defaults: Collection[str] = (),
    ignored: Collection[str] = (),
) -> list[Finding]:
    """The findings without their consequences, fatal ones first.

    defaults: the variables of DEFAULTS that the user has not set. ignored: those in files that Ansible does not apply.
    """
    result = _unread_hosts([_with_variable_name(finding) for finding in findings])
    for reduce in (_one_per_variable, _without_consequences, _misnamed_groups, _same_machine, _overlapping_networks):
        result = reduce(result)
    result = [_describing_defaults(finding, defaults) for finding in _misplaced_variables(result, ignored)]
    # SSH quotes the address in its errors. Elsewhere, the address is what the finding is about.
    unread = {one.host for one in result if one.check in ("facts", "unreachable") or one.found.startswith(UNCHECKED)}
    result = share_texts(result, {host: address for host, address in addresses.items() if host in unread})
    return sorted(result, key=lambda finding: finding.level != FATAL)
