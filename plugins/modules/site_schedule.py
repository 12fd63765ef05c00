#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation and options of the site_schedule action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: site_schedule
short_description: (Internal) Turn the plan of site into groups and per-host inputs
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads the result of M(quorum.kubeadm.site_plan) and the facts that the hosts have registered.
options:
  cluster:
    description: The C(layout) result of M(quorum.kubeadm.cluster_layout).
    type: dict
    required: true
  new:
    description: Prepare and configure only these machines. By default, all that need it.
    type: list
    elements: str
  source:
    description: The value of C(kube_source).
    type: str
    default: "public"
  bundle_file:
    description: The bundle on the controller, empty if the hosts already have it.
    type: str
    default: ""
  share:
    description: Whether one host passes the bundle on to the others.
    type: bool
    default: false
  share_port:
    description: The port on which that host serves the bundle.
    type: int
    default: 8406
  restores:
    description: The control plane on which a lost cluster is restored.
    type: str
    default: ""
  images_early:
    description: Import the images while preparing the hosts, instead of while the first control plane starts.
    type: bool
    default: false
  api_reached_from:
    description: The host that was chosen to call the Kubernetes API before the plan was known.
    type: str
    default: "localhost"
  other_nodes:
    description: Results of M(quorum.kubeadm.node_info) for control planes outside the play.
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
"""

EXAMPLES = r"""
- name: Turn the plan of site into groups and per-host inputs
  quorum.kubeadm.site_schedule:
    cluster: "{{ cluster.layout }}"
  run_once: true
"""

RETURN = r"""
members:
  description: For each host with work to do, its C(name), C(groups) and C(inputs).
  returned: success
  type: list
stages:
  description: The hosts that M(quorum.kubeadm.stage_check) checks, by stage.
  returned: success
  type: dict
previews_addons:
  description: Whether this is a check of a new cluster, whose add-ons can be listed but not compared with the API.
  returned: success
  type: bool
dry_run:
  description: Whether the API should check the pod network and the add-ons in a dry run.
  returned: success
  type: bool
api_reached_from:
  description: The host that calls the Kubernetes API from now on.
  returned: success
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "new": {"type": "list", "elements": "str"},
    "source": {"type": "str", "default": "public"},
    "bundle_file": {"type": "str", "default": ""},
    "share": {"type": "bool", "default": False},
    "share_port": {"type": "int", "default": 8406},
    "restores": {"type": "str", "default": ""},
    "images_early": {"type": "bool", "default": False},
    "api_reached_from": {"type": "str", "default": "localhost"},
    "other_nodes": {"type": "list", "elements": "dict", "default": []},
}


def main() -> None:
    """The action plugin of the same name does the work, so Ansible never runs this file."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="site_schedule is an action plugin. Call it from a playbook task")


if __name__ == "__main__":
    main()
