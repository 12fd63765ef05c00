# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the default for kube_kubeconfig."""

from __future__ import annotations

DOCUMENTATION = r"""
name: kubeconfig_path
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.3.0
short_description: Return the default path of the admin kubeconfig
description:
  - Provides the default of C(kube_kubeconfig), a file in C(.kube/) next to the inventory.
  - The file is named C(config) for an inventory directory, and for a file named C(hosts) or C(inventory) with any
    extension.
  - Other inventory files may share a directory, so C(-i prod.yml) gets C(prod.config). If C(config) already points to
    this cluster, it stays in use.
  - In a read-only project without that file, the path is a temporary file that is deleted when the run exits.
options:
  _terms:
    description: The addresses and names of the cluster's API endpoint.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Show the path
  ansible.builtin.debug:
    msg: "{{ lookup('quorum.kubeadm.kubeconfig_path', kube_vip) }}"
"""

RETURN = r"""
_list:
  description: The path on the Ansible host.
  type: list
  elements: str
"""

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleUndefinedVariable
from ansible.plugins.lookup import LookupBase

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import PLANES
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import default_path


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Mapping[str, Any] | None = None, **_options: Any) -> list[str]:
        host = variables = variables or {}
        sources = [str(source) for source in variables.get("ansible_inventory_sources") or []]
        control_planes = variables.get("groups", {}).get(PLANES)
        # Hosts can come from different sources, but all of them must agree on the file.
        if control_planes and (len(sources) > 1 or not host.get("inventory_file")):
            host = variables["hostvars"][control_planes[0]]
        if not host.get("inventory_file"):
            raise AnsibleUndefinedVariable("Set kube_kubeconfig: this host does not come from an inventory file")
        path = default_path(str(host["inventory_file"]), sources, [str(term) for term in terms])
        return [run_kubeconfig.unless_read_only(path)]
