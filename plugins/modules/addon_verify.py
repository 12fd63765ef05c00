#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the addon_verify action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: addon_verify
short_description: (Internal) Check that the add-ons are healthy, and run their proofs
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Checks that each add-on in C(kube_addons) is completely installed at the inventory's version, that its workloads
    are ready, that its APIs respond and that its health conditions hold. Warns about add-ons that are not listed.
  - Then runs the proofs of the healthy add-ons in a temporary namespace.
  - Reads C(kube_addons) from the host's variables, so secret settings are never task arguments. It downloads nothing.
  - Runs on the Ansible host. If the task is delegated to a node, that node relays the API requests.
  - Does not fail when a check fails. It returns rows, and the step C(verify_report) fails because of them.
options:
  kubeconfig:
    description: Path of the kubeconfig on the host that the task is delegated to.
    type: path
    required: true
  endpoints:
    description: URLs of API servers, tried in this order. If empty, the kubeconfig's server is used.
    type: list
    elements: str
    default: []
  timeout:
    description: How long to retry one API request, in seconds.
    type: int
    default: 5
  nodes:
    description: Names of the inventory's nodes.
    type: list
    elements: str
    required: true
  changed_addons:
    description: Add-ons that this run has changed. Their proofs run even with O(probe_pods=false).
    type: list
    elements: str
    default: []
  concerned:
    description: The hosts of a run that concerns only some machines. In such a run, only O(changed_addons) can fail.
      The failures of other add-ons are warnings.
    type: list
    elements: str
    default: []
  probe_pods:
    description: Run the proofs of all add-ons.
    type: bool
    default: true
  image:
    description: Image of the probe pods. It must be Kubernetes' C(agnhost).
    type: str
    required: true
  wait_seconds:
    description: How long to wait until the add-ons are healthy, and then again until the proofs pass.
    type: float
    default: 120.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  action_group:
    description: Use C(group/quorum.kubeadm.api) in C(module_defaults) to set O(kubeconfig) and O(endpoints) once.
    support: full
    membership:
      - quorum.kubeadm.api
  check_mode:
    details: Runs the same checks, but no proofs.
notes:
  - Always returns RV(ignore:changed=false). Everything that the proofs create is deleted. If the run is killed, a later
    run deletes it once it is 10 minutes old.
"""

EXAMPLES = r"""
- name: Check the add-ons
  quorum.kubeadm.addon_verify:
    kubeconfig: ./admin.conf
    nodes: [cp1, cp2, cp3, w1, w2]
    image: registry.k8s.io/e2e-test-images/agnhost:2.66.1
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
rows:
  description: Rows like those of M(quorum.kubeadm.cluster_verify), for the checks C(add-ons) and C(add-on proofs).
  returned: success
  type: list
  elements: dict
seconds:
  description: Seconds until each check passed. Checks that never passed are missing.
  returned: success
  type: dict
notes:
  description: What was not checked, what was cleaned up, and which add-ons are untested or have unpinned images.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "kubeconfig": {"type": "path", "required": True},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 5},
    "nodes": {"type": "list", "elements": "str", "required": True},
    "changed_addons": {"type": "list", "elements": "str", "default": []},
    "concerned": {"type": "list", "elements": "str", "default": []},
    "probe_pods": {"type": "bool", "default": True},
    "image": {"type": "str", "required": True},
    "wait_seconds": {"type": "float", "default": 120.0},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="addon_verify is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
