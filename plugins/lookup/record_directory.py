# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the default directory for the records of upgrades and drills."""

from __future__ import annotations

DOCUMENTATION = r"""
name: record_directory
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
version_added: 0.3.0
short_description: (Internal) Return a writable directory for a run's records
description:
  - Returns the directory next to the inventory. If the project is read-only, returns one in
    C(~/.ansible/quorum-kubeadm/records/CLUSTER) instead.
options:
  _terms:
    description: The name of the directory, and the name of the cluster.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Show the directory
  ansible.builtin.debug:
    msg: "{{ lookup('quorum.kubeadm.record_directory', '.upgrades', kube_cluster_name) }}"
"""

RETURN = r"""
_list:
  description: The directory on the Ansible host, which may not exist yet.
  type: list
  elements: str
"""

from collections.abc import Mapping
from typing import Any

from ansible import constants
from ansible.plugins.lookup import LookupBase

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import record_directory


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Mapping[str, Any] | None = None, **_options: Any) -> list[str]:
        name, cluster = map(str, terms)
        inventory_dir = str((variables or {}).get("inventory_dir") or "")
        return [record_directory(inventory_dir, name, constants.config.get_config_value("ANSIBLE_HOME"), cluster)]
