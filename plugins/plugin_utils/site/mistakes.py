# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn preflight's findings into the user's mistakes: one finding each, with its line and its correction."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible import context
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.group_names import OWN
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of
from ansible_collections.quorum.kubeadm.plugins.module_utils.common import validators as read
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import is_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding, fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    NextStep,
    SetVariable,
    alternatives_of,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight import causes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.variable_places import VariablePlaces
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import role_arguments
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.corrections import with_correction

Variables = Mapping[str, Any]
PLACES_SHOWN = 3
# The options of cluster_layout that Ansible converts, their variables, and what these allow.
LAYOUT_OPTIONS = {
    "api_port": ("kube_api_port", "int", "an integer from 1 to 65535"),
    "bind_port": ("kube_api_bind_port", "int", "an integer from 1 to 65535"),
    "local_proxy": ("kube_local_proxy", "bool", "true or false"),
    "local_proxy_port": ("kube_local_proxy_port", "int", "an integer from 1 to 65535"),
}
NOT_IN_A_HOST = re.compile(r"[\s/#]")


class Mistakes:
    def __init__(self, task_vars: Variables, loader: Any) -> None:
        self._variables = task_vars
        sources = [str(source) for source in task_vars.get("ansible_inventory_sources") or ()]
        self._places = VariablePlaces(sources, context.CLIARGS.get("extra_vars") or (), loader)

    def of_preflight(
        self,
        findings: Iterable[Finding],
        cluster: Variables,
        hosts: Mapping[str, Variables],
        role_values: Mapping[str, Variables],
        ignored_files: Mapping[str, Sequence[str]],
    ) -> list[Finding]:
        """cluster, hosts and role_values: the inputs of site_plan. ignored_files: the variables in each."""
        own = untemplated(self._variables["hostvars"], self._variables["inventory_hostname"])
        options = role_arguments.all_options()
        reduced = causes.one_per_mistake(
            findings,
            addresses={name: str(host.get("ansible_host") or address_of(name, host)) for name, host in hosts.items()},
            defaults=[one for one in causes.DEFAULTS if one not in own and cluster.get(one) == options[one]["default"]],
            ignored={name for names in ignored_files.values() for name in names},
        )
        shared = {**next(iter(role_values.values()), {}), **cluster}
        return self._explained(reduced, lambda host: role_values.get(host, hosts[host]) if host in hosts else shared)

    def of_layout(self, options: Variables, *, needs_vip: bool) -> list[Finding]:
        """The values from which no layout follows. needs_vip: the playbook has no preflight that checks the VIP."""
        invalid = {
            name: (options[option], allowed)
            for option, (name, kind, allowed) in LAYOUT_OPTIONS.items()
            if option in options and not _has_type(options[option], kind)
        }
        vip = str(options.get("vip") or "")
        # Even with a preflight, the run connects to the VIP's URL first.
        if (needs_vip and NOT_IN_A_HOST.search(vip)) or (":" in vip and not is_address(vip)):
            invalid["kube_vip"] = (options["vip"], "an IP address like 192.0.2.10")
        findings = [
            fatal("", causes.INPUT, f"{name} is {read.show(value)}", NextStep(SetVariable(name), f" to {allowed}"))
            for name, (value, allowed) in invalid.items()
        ]
        return self._explained(findings, lambda _host: {name: value for name, (value, _text) in invalid.items()})

    def _explained(self, findings: Iterable[Finding], values_of: Callable[[str], Variables]) -> list[Finding]:
        """Hosts with the same finding get the same places, so that they keep sharing a row."""
        rows: dict[Finding, list[str]] = {}
        for finding in findings:
            name = causes.invalid_variable(finding)
            corrected = with_correction(finding, name, values_of(finding.host).get(name)) if name else finding
            rows.setdefault(replace(corrected, host=""), []).append(finding.host)
        located = ((self._located(row, list(filter(None, hosts))), hosts) for row, hosts in rows.items())
        return [replace(row, host=host) for row, hosts in located for host in hosts]

    def _located(self, finding: Finding, hosts: Sequence[str]) -> Finding:
        """A step with a command is left alone: it asks for no edit, and must stay pasteable."""
        alternatives = alternatives_of(finding.next_step)
        if any(action.IS_COMMAND for actions in alternatives for action in actions):
            return finding
        places = [
            place for name in _names(finding) for place in self._places.of(name, hosts, self._variables["groups"])
        ]
        places = list(dict.fromkeys(places))
        if not places:
            return finding
        more = f" and {len(places) - PLACES_SHOWN} more" if len(places) > PLACES_SHOWN else ""
        text = f"{finding.next_step}. See {', '.join(places[:PLACES_SHOWN])}{more}"
        return replace(finding, next_step=NextStep.of(text, alternatives))


def _has_type(value: object, kind: str) -> bool:
    """Ansible accepts an empty value only for an optional argument."""
    return (
        not ArgumentSpecValidator({"value": {"type": kind, "required": True}}).validate({"value": value}).error_messages
    )


def _names(finding: Finding) -> list[str]:
    """The variables that a finding is about, or the misnamed group. Without any, those that its step changes."""
    if typo := causes.MEANT.search(finding.found):
        return [typo[1]]

    def variables(text: str) -> list[str]:
        words = re.findall(r"\b\w+[^\W_]\b", text)
        known = {*role_arguments.all_options(), *role_arguments.unknown(words), "ansible_host"}
        return [word for word in words if word in known and word not in OWN]

    return variables(finding.found) or (variables(finding.next_step) if finding.level == FATAL else [])
