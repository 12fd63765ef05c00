# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a playbook option. This is the only way in which the playbooks do so."""

from __future__ import annotations

DOCUMENTATION = r"""
name: option
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.4.0
short_description: (Internal) Read an option of the running playbook
description:
  - Returns the value that the user has set under the option's name or one of its aliases, and otherwise the default
    from C(playbooks/NAME.meta.yml). An option without a default is an empty string.
  - A boolean option is converted. Other values are returned as they are.
options:
  _terms:
    description: The current name of the option.
    type: list
    elements: str
    required: true
  playbook:
    description:
      - The playbook that declares the option. Defaults to the one that the user has started.
      - Required for the common options in a play's C(hosts) or C(serial), on C(localhost), and in a playbook that
        others import.
    type: str
  default:
    description: Value to return if the option is not set, for a default that is computed or C(omit).
    type: raw
"""

EXAMPLES = r"""
- name: Show the drain policy of this host
  ansible.builtin.debug:
    msg: "{{ lookup('quorum.kubeadm.option', 'drain_policy') }}"
"""

RETURN = r"""
_list:
  description: The option's value.
  type: list
  elements: raw
"""

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import read_extra_variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import (
    OptionVariables,
    running_playbook,
)


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Mapping[str, Any] | None = None, **arguments: Any) -> list[Any]:
        return [self._value(str(name), variables or {}, arguments) for name in terms]

    def _value(self, name: str, variables: Mapping[str, Any], arguments: Mapping[str, Any]) -> Any:
        running = running_playbook(variables)
        owner = str(arguments.get("playbook") or running)
        if not owner and name in specs.common_options():
            raise AnsibleLookupError(f"No playbook has started on this host. Pass playbook=NAME to read {name}")
        try:
            option = specs.find_option(owner, name)
        except KeyError:
            raise AnsibleLookupError(f"No playbook has the option {name}. Declare it in NAME{specs.SUFFIX}") from None
        unset = arguments["default"] if "default" in arguments else option.get("default", "")
        given = OptionVariables(variables, read_extra_variables(self._loader))
        return given.value(name, owner, running, self._templar.template, unset)
