# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the kubeconfig with which the controller calls the API."""

from __future__ import annotations

DOCUMENTATION = r"""
name: api_kubeconfig
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.3.0
short_description: (Internal) Return the path of the kubeconfig that this run uses
description:
  - Returns the copy that the step C(run_credentials) has fetched for this run, or else the given path.
options:
  _terms:
    description: The value of C(kube_kubeconfig).
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Show the path
  ansible.builtin.debug:
    msg: "{{ lookup('quorum.kubeadm.api_kubeconfig', kube_kubeconfig) }}"
"""

RETURN = r"""
_list:
  description: The path on the Ansible host.
  type: list
  elements: str
"""

from collections.abc import Mapping
from typing import Any

from ansible.plugins.lookup import LookupBase

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Mapping[str, Any] | None = None, **_options: Any) -> list[str]:  # noqa: ARG002 - Ansible passes it
        return [run_kubeconfig.in_use(str(term)) for term in terms]
