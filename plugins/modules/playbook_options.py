#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation for the playbook_options action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: playbook_options
short_description: (Internal) Check the ansible-core version and a playbook's options
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Fails if ansible-core is older than 2.19.
  - Validates the options in C(playbooks/NAME.meta.yml), and those of imported playbooks, for every host in the play.
    All invalid values are reported in one error. No variable is set or converted.
  - A missing required option is left to the playbook, whose error can show what to type for this cluster.
  - Warns about deprecated option names, and about C(group_vars) or C(host_vars) next to a wrapper playbook, which
    Ansible does not apply to imported plays.
  - Use it with C(run_once).
options:
  playbook:
    description: Name of a public playbook, such as V(upgrade).
    type: str
    required: true
  tags_only:
    description: Only warn if the tags of the run skip the playbook.
    type: bool
    default: false
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Check the options
  quorum.kubeadm.playbook_options:
    playbook: upgrade
  run_once: true
"""

RETURN = r"""
error:
  description: The parts of the error message, under the keys C(what), C(where), C(found) and C(next).
  returned: failure
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {"playbook": {"type": "str", "required": True}, "tags_only": {"type": "bool", "default": False}}


def main() -> None:
    """The action plugin does the work, so Ansible never sends this file to a host."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="playbook_options runs only on the controller, as a task in a playbook")


if __name__ == "__main__":
    main()
