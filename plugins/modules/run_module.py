#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the run_module action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: run_module
short_description: (Internal) The action plugin that most modules share
version_added: 0.4.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Ansible selects this action for a module. A task cannot call it directly.
  - Checks the run lock, scales timeouts and translates deprecated names. Runs Kubernetes API modules in process when
    the task runs on the Ansible host.
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Call a module that uses quorum.kubeadm.run_module
  quorum.kubeadm.cluster_info:
    kubeconfig: ./admin.conf
"""

RETURN = r"""
error:
  description: The C(what), C(where), C(found) and C(next) of a refusal. Other results depend on the module.
  returned: failure
  type: dict
"""
