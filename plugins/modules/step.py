#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the step action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: step
short_description: (Internal) Run a controller-only step of a playbook
version_added: 0.4.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Runs C(plugins/plugin_utils/steps/TOPIC/NAME.py) on the Ansible host. That file describes its options and results.
options:
  name:
    description: The name of the step.
    type: str
    required: true
  args:
    description: The options of the step.
    type: dict
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Choose the etcd member that frees space
  quorum.kubeadm.step:
    name: etcd_space_plan
    args:
      hosts: [cp1, cp2, cp3]
  run_once: true
"""

RETURN = r"""
error:
  description: The C(what), C(where), C(found) and C(next) of a refusal. Other results depend on the step.
  returned: failure
  type: dict
"""
