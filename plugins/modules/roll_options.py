#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the roll_options action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: roll_options
short_description: (Internal) Validate a host's pool and task file options
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Runs on every host before the plan of a rolling change, which reads the registered results.
options:
  pools:
    description: Inventory groups in the order of the run, as a list or separated by commas.
    type: raw
  only:
    description: The inventory groups to change, as a list or separated by commas. Defaults to all.
    type: raw
  batches:
    description: The batch size of each inventory group.
    type: dict
    default: {}
  batch:
    description: The host's batch size, unless O(batches) has one for its pool.
    type: raw
    default: 1
  before_tasks:
    description: Task files on the controller to run before the host is changed.
    type: raw
  after_tasks:
    description: Task files on the controller to run after the host has returned to service.
    type: raw
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Validate a host's pool and task file options
  quorum.kubeadm.roll_options:
    pools: ingress,general
    before_tasks: hooks/deregister.yml
  register: options
"""

RETURN = r"""
pools:
  description: O(pools) as a list.
  returned: success
  type: list
only:
  description: O(only) as a list.
  returned: success
  type: list
batches:
  description: The value of O(batches).
  returned: success
  type: dict
batch:
  description: The value of O(batch).
  returned: success
  type: raw
before_tasks:
  description: The absolute paths of O(before_tasks).
  returned: success
  type: list
after_tasks:
  description: The absolute paths of O(after_tasks).
  returned: success
  type: list
pending_file:
  description: The file on the host that exists until O(after_tasks) have succeeded.
  returned: success
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "pools": {"type": "raw"},
    "only": {"type": "raw"},
    "batches": {"type": "dict", "default": {}},
    "batch": {"type": "raw", "default": 1},
    "before_tasks": {"type": "raw"},
    "after_tasks": {"type": "raw"},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="roll_options is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
