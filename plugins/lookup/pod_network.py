# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the pod network for the kube_cni role."""

from __future__ import annotations

DOCUMENTATION = r"""
name: pod_network
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.2.0
short_description: (Internal) Render the Kubernetes objects of Cilium or Calico
description:
  - Downloads the upstream chart or manifest to the Ansible host, verifies its checksum, and adapts it to the cluster.
  - Used by the C(kube_cni) role.
options:
  _terms:
    description: One mapping that contains the variables of the C(kube_inputs) and C(kube_cni) roles.
    type: list
    elements: dict
    required: true
requirements:
  - C(helm) on the Ansible host, for Cilium
"""

EXAMPLES = r"""
- name: Show the objects of Calico
  ansible.builtin.debug:
    msg: "{{ query('quorum.kubeadm.pod_network', {'kube_cni': 'calico', 'kube_vip': '192.0.2.10'}) }}"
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
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.pod_network.published import read_objects


class LookupModule(LookupBase):
    def run(self, terms: list[Any], variables: Any = None, **_options: Any) -> list[Any]:  # noqa: ARG002 - Ansible's signature
        try:
            return [obj for term in terms for obj in read_objects(plain(term))]
        except KubeadmError as exc:
            raise AnsibleLookupError(str(exc)) from exc
