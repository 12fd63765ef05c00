# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which variable gives a playbook option its value: the one with the option's name, or one with an alias."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PLAYBOOK_OPTIONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables


class Origin(Enum):
    """Where a variable is set. INVENTORY includes facts and registered results, and PLAY the `vars` of an import."""

    INVENTORY = "inventory"
    PLAY = "play"
    FILE = "file"
    TYPED = "typed"


PRECEDENCE = {Origin.INVENTORY: 0, Origin.PLAY: 1, Origin.FILE: 2, Origin.TYPED: 2}
# The origins in which an option's own name counts, by the `source` in its specification. Its aliases count anywhere.
SOURCES = {
    "any": frozenset(Origin),
    "extra_vars": frozenset((Origin.PLAY, Origin.FILE, Origin.TYPED)),
    # A file may have been written for another playbook, so it must not confirm a run or name a machine to remove.
    "command_line": frozenset((Origin.PLAY, Origin.TYPED)),
}


def counts_in(option: Mapping[str, Any], origin: Origin) -> bool:
    return origin in SOURCES[option.get("source", "any")]


def is_restricted(option: Mapping[str, Any]) -> bool:
    return not counts_in(option, Origin.INVENTORY)


def normalized(spelling: str, option: Mapping[str, Any], value: Any) -> Any:
    """`nodes` accepts a list in every playbook, including those that work with names separated by commas."""
    if spelling not in option.get("aliases", ()) and option.get("selects") == "machines" and isinstance(value, list):
        return ",".join(map(str, value))
    if option.get("selects") == "machines" and isinstance(value, str) and value.lstrip().startswith("["):
        return ",".join(as_names(value))
    return value


def running_playbook(variables: Mapping[str, Any]) -> str:
    """Return the playbook that the user has started, or "". The task that validates its options has registered it."""
    if PLAYBOOK_OPTIONS not in variables and "hostvars" in variables:
        # A play's `hosts` and `serial` are not evaluated for a particular host.
        for host in variables.get("ansible_play_hosts_all", ())[:1]:
            variables = untemplated(variables["hostvars"], host)
    return str(variables.get(PLAYBOOK_OPTIONS, {}).get("playbook", ""))


@dataclass(frozen=True)
class OptionVariables:
    """variables: those of a task, a play or a host, with templates not rendered."""

    variables: Mapping[str, Any]
    extra: ExtraVariables

    def origin(self, name: str) -> Origin:
        if name in self.extra.values:
            return Origin.TYPED if name in self.extra.typed else Origin.FILE
        if "inventory_hostname" not in self.variables:
            # A play's `hosts` and `serial` see no inventory variables.
            return Origin.PLAY
        if "hostvars" not in self.variables:
            return Origin.INVENTORY
        # Unlike a task's variables, hostvars excludes the `vars` of a play and of an import_playbook.
        of_host = untemplated(self.variables["hostvars"], self.variables["inventory_hostname"])
        value = self.variables[name]
        is_the_hosts = name in of_host and (of_host[name] is value or of_host[name] == value)
        return Origin.INVENTORY if is_the_hosts else Origin.PLAY

    def candidates(self, name: str, option: Mapping[str, Any]) -> list[str]:
        """Return the variables with the highest precedence. If there are several, their values must agree."""
        aliases = [alias for alias in option.get("aliases", ()) if alias in self.variables]
        if name not in self.variables or (aliases and option.get("alias_wins")):
            return aliases
        if not aliases and not is_restricted(option):
            return [name]
        origin = self.origin(name)
        # `nodes` in a shared file has always been meant for add_nodes if the playbook's own selector is set too.
        is_for_add_nodes = aliases and origin is Origin.FILE and option.get("selects") == "machines"
        if is_for_add_nodes or not counts_in(option, origin):
            return aliases
        ranks = {name: PRECEDENCE[origin]} | {alias: PRECEDENCE[self.origin(alias)] for alias in aliases}
        return [spelling for spelling, rank in ranks.items() if rank == max(ranks.values())]

    def spelling(self, name: str, owner: str, running: str) -> str:
        """Return the variable that sets the option of the playbook `owner`, or "" if it has its default.

        running: the playbook that the user has started, which may have imported the owner.
        """
        option = specs.find_option(owner, name)
        if name in specs.common_options():
            # An imported playbook gets the name only if the running one does not declare it too.
            has_name = specs.accepted_options(running or owner).get(name) == option
            if not has_name:
                return next((alias for alias in option.get("aliases", ()) if alias in self.variables), "")
        return next(iter(self.candidates(name, option)), "")

    def value(self, name: str, owner: str, running: str, render: Callable[[Any], Any], unset: Any) -> Any:
        """Return the value that the user has given the option, or else `unset`. render: evaluates a template."""
        option, spelling = specs.find_option(owner, name), self.spelling(name, owner, running)
        if not spelling:
            return unset
        value = normalized(spelling, option, plain(render(self.variables[spelling])))
        # `nodes=all` overrides the selection in a shared file.
        if spelling == "nodes" and value == "all" == option.get("default_text"):
            return unset
        return boolean(value) if option["type"] == "bool" else value
