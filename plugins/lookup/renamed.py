# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the roles accept old names of variables and entry points."""

from __future__ import annotations

DOCUMENTATION = r"""
name: renamed
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.2.0
short_description: (Internal) Resolve the old name of a role variable or entry point
description:
  - Used by the roles of this collection, so that playbooks with old names keep working. Shows a deprecation warning
    with the new name.
options:
  _terms:
    description: The old name of a variable, or of an entry point with its role, such as V(etcd.halt).
    type: list
    elements: str
    required: true
  default:
    description: Value to return if the old variable is not set.
    type: raw
"""

EXAMPLES = r"""
- name: Show the value of the variable, or false
  ansible.builtin.debug:
    msg: "{{ lookup('quorum.kubeadm.renamed', 'etcd_renew_every', default=false) }}"
"""

RETURN = r"""
_list:
  description: The variable's value, or the new name of the entry point.
  type: list
  elements: raw
"""

from collections.abc import Mapping
from typing import Any

from ansible.plugins.lookup import LookupBase

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import (
    ENTRY_POINTS,
    VARIABLES,
    deprecate,
)


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Mapping[str, Any] | None = None, **options: Any) -> list[Any]:
        return [self._find(term, variables or {}, options.get("default")) for term in terms]

    def _find(self, old: str, variables: Mapping[str, Any], default: Any) -> Any:
        role, _dot, entry_point = old.partition(".")
        if entry_point:
            new = ENTRY_POINTS[role][entry_point]
            deprecate(f"The entry point `{entry_point}` of the role quorum.kubeadm.{role}", new)
            return new
        if old not in variables:
            return default
        deprecate(f"The variable `{old}`", VARIABLES[old])
        return self._templar.template(variables[old])
