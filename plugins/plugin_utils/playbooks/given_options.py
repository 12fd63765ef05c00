# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the options that the user has set for a run, and validate them before anything else happens."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_checks import expected
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import (
    OptionVariables,
    Origin,
    counts_in,
    is_restricted,
    normalized,
)

MAX_HOSTS_SHOWN = 3
# Variable name, then the value as JSON, then the hosts that have this value.
GivenValues = dict[str, dict[str, list[str]]]


def _host_list(hosts: Sequence[str]) -> str:
    hidden = len(hosts) - MAX_HOSTS_SHOWN
    return ", ".join(hosts[:MAX_HOSTS_SHOWN]) + (f" and {hidden} more" if hidden > 0 else "")


def check_values(playbook: str, given: GivenValues, host_count: int) -> None:
    """Report all invalid values in one error. Each distinct value is checked once, however many hosts have it."""
    options = specs.by_spelling(specs.accepted_options(playbook))
    problems, fixes = [], []
    for name, values in given.items():
        for text, hosts in values.items():
            value = json.loads(text)
            if expectation := expected(options[name], value) or _expected_selection(name, options[name], value):
                scope = f" on {_host_list(hosts)}" if len(hosts) < host_count else ""
                # A mapping may contain secrets, as a malformed kube_addons does.
                problems.append(f"{name} is {'a mapping' if isinstance(value, dict) else repr(value)}{scope}")
                fixes.append(f"{name} to {expectation}")
    if problems:
        raise InputError(
            f"{'An option is' if len(problems) == 1 else 'Several options are'} invalid. Nothing was changed",
            where=f"playbook quorum.kubeadm.{playbook}",
            found="; ".join(problems),
            next_step=f"Set {'; set '.join(dict.fromkeys(fixes))}",
        )


def _expected_selection(name: str, option: Mapping[str, Any], value: object) -> str:
    """An empty `nodes` or `roll_only`, as from an unset shell variable, must not select every machine."""
    if name == "nodes" and is_restricted(option) and not as_names(value):
        return "at least one inventory name, or leave it out"
    if option.get("selects") == "groups" and value is not None and not as_names(value):
        return "at least one inventory group, or to all"
    return ""


def _comparable(option: Mapping[str, Any], value: Any) -> object:
    """Equal for the spellings of one value, such as "yes" and true, or "a,b" and [a, b]."""
    if option["type"] == "bool":
        return boolean(value, strict=False)
    return value if isinstance(value, Mapping) else as_names(value)


@dataclass(frozen=True)
class GivenOptions:
    """task: the variables of the task that validates the options. render: evaluates a template with them."""

    playbook: str
    task: OptionVariables
    render: Callable[[Any], Any]

    @property
    def _options(self) -> dict[str, dict[str, Any]]:
        return specs.accepted_options(self.playbook)

    def _rendered(self, spelling: str, option: Mapping[str, Any]) -> Any:
        return normalized(spelling, option, plain(self.render(self.task.variables[spelling])))

    def values(self, hosts: Sequence[str]) -> GivenValues:
        """Return the values on these hosts. A common name is left out wherever it does not count."""
        given: GivenValues = {}
        options = specs.by_spelling(self._options)
        restricted = [name for name, option in self._options.items() if is_restricted(option)]
        per_host = [spelling for spelling in options if spelling not in restricted]

        def collect(spelling: str, scope: Mapping[str, Any], on_hosts: Sequence[str]) -> None:
            # A template may refer to role defaults or facts, which this play has not loaded.
            with suppress(AnsibleError):
                value = plain(self.render(scope[spelling]) if scope is self.task.variables else scope[spelling])
                # An inventory may declare roll_only with an empty value, which has always meant no restriction.
                is_blank = options[spelling].get("selects") == "groups" and value in ("", [])
                if is_blank and OptionVariables(scope, self.task.extra).origin(spelling) is Origin.INVENTORY:
                    return
                text = json.dumps(normalized(spelling, options[spelling], value), default=str)
                given.setdefault(spelling, {}).setdefault(text, []).extend(on_hosts)

        for name in restricted:
            if name in self.task.candidates(name, options[name]):
                collect(name, self.task.variables, hosts)
        for host in hosts:
            # Unlike hostvars, the task's variables include the `vars` of an import_playbook.
            is_own = host == self.task.variables["inventory_hostname"]
            scope = self.task.variables if is_own else self.task.variables["hostvars"][host]
            for spelling in (spelling for spelling in per_host if spelling in scope):
                collect(spelling, scope, [host])
        return given

    def passed(self) -> dict[str, Any]:
        """Return the options that the `vars` of an import_playbook set, which hostvars does not show."""
        passed = {}
        for spelling, option in specs.by_spelling(self._options).items():
            if spelling in self.task.variables and self.task.origin(spelling) is Origin.PLAY:
                with suppress(AnsibleError):
                    passed[spelling] = self._rendered(spelling, option)
        return passed

    def check_conflicts(self) -> None:
        for name, option in self._options.items():
            values = {}
            for spelling in self.task.candidates(name, option) if "aliases" in option else ():
                with suppress(AnsibleError):
                    values[spelling] = self._rendered(spelling, option)
            if len({repr(_comparable(option, value)) for value in values.values()}) > 1:
                raise InputError(
                    f"{name} and its old name have different values. Nothing was changed",
                    where=f"playbook quorum.kubeadm.{self.playbook}",
                    found=" and ".join(f"{spelling} is {value!r}" for spelling, value in values.items()),
                    next_step=f"Set only one of {' and '.join(values)}",
                )

    def deprecated(self, given: GivenValues) -> Iterator[tuple[str, str]]:
        """Yield each alias in use with its new name, unless the new name would not count in its place."""
        for name, option in self._options.items():
            for alias in given.keys() & option.get("aliases", ()):
                if counts_in(option, self.task.origin(alias) if alias in self.task.variables else Origin.INVENTORY):
                    yield alias, name

    def warnings(self, given: GivenValues) -> Iterator[str]:
        for name, option in self._options.items():
            aliases = [alias for alias in option.get("aliases", ()) if alias in given]
            if option.get("alias_wins") and name in given and aliases and given[name] != given[aliases[0]]:
                yield f"Both {name} and its old name {aliases[0]} are set. {aliases[0]} takes precedence; remove it."
            is_in_file = name in self.task.extra.values and self.task.origin(name) is Origin.FILE
            if is_in_file and not counts_in(option, Origin.FILE) and not aliases:
                in_file = "".join(f", or call it {alias} in the file" for alias in option.get("aliases", ()))
                yield (
                    f"{self.playbook} ignores {name} in an `-e @file`, which may have been written for another "
                    f"playbook. Pass it on the command line as -e {name}=VALUE{in_file}."
                )


def by_name(playbook: str, given: GivenValues) -> dict[str, list[Any]]:
    """Return the values of each option. A common name that is set replaces the values of its aliases."""
    values = {}
    for name, option in specs.accepted_options(playbook).items():
        spellings = [name] if name in given else specs.spellings(name, option)
        values[name] = [json.loads(text) for spelling in spellings for text in given.get(spelling, ())]
    return values
