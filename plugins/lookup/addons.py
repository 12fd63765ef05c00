# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the objects of add-ons."""

from __future__ import annotations

DOCUMENTATION = r"""
name: addons
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.2.0
short_description: (Internal) Render the Kubernetes objects of a cluster's add-ons
description:
  - Downloads the manifests and charts to the Ansible host, verifies them, and adapts them to the cluster.
  - The objects contain the values of secret settings.
options:
  _terms:
    description: One mapping with C(kube_addons), the C(kube_source) variables and, for charts, C(kube_version).
    type: list
    elements: dict
    required: true
  nodes:
    description: The names of the cluster's nodes in the inventory.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Show the objects of metrics-server
  ansible.builtin.debug:
    msg: "{{ query('quorum.kubeadm.addons', {'kube_addons': ['metrics-server']}, nodes=groups['kube_node']) }}"
"""

RETURN = r"""
_list:
  description: The objects.
  type: list
  elements: dict
"""

from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons.published import render_addons


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **options: Any) -> list[Any]:
        self.set_options(var_options=variables, direct=options)
        known = {name: (variables or {}).get(name) for name in ("hostvars", "groups")}
        nodes = plain(self.get_option("nodes"))
        try:
            addons = [addon for term in terms for addon in render_addons({**plain(term), **known}, nodes=nodes)]
        except KubeadmError as exc:
            raise AnsibleLookupError(str(exc)) from exc
        return [obj for addon in addons for obj in addon.objects]
