#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation for the user_kubeconfig action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: user_kubeconfig
short_description: (Internal) Issue, list and revoke short-lived credentials
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Each credential is a token of a dedicated ServiceAccount in the C(quorum-kubeadm-users) namespace, with one role
    binding. Revoking it deletes both.
  - The token is written to a kubeconfig on the Ansible host, with mode 0600. It is never returned.
options:
  action:
    description: What to do. V(issue) creates a new credential every time, and deletes the expired ones.
    type: str
    choices: [issue, list, revoke]
    default: issue
  user:
    description: The person or pipeline. Required, except with O(action=list).
    type: str
  role:
    description: A ClusterRole, or a Role in O(namespace). Required with O(action=issue), and a filter otherwise.
    type: str
  namespace:
    description: Grant the role only in this namespace. A filter when listing or revoking.
    type: str
  duration:
    description: The lifetime, as a number with C(m), C(h) or C(d).
    type: str
    default: 8h
  path:
    description: The kubeconfig to write. The default is C(USER.kubeconfig) in O(directory).
    type: path
  directory:
    description: The directory for the default of O(path).
    type: path
    default: .
  merge:
    description: Accept a file with other entries, and keep its current context.
    type: bool
    default: false
  cluster:
    description: The name of the cluster in the kubeconfig.
    type: str
    default: kubernetes
  admin_kubeconfig:
    description: The path that is reserved for the administrator's kubeconfig.
    type: path
  servers:
    description: The servers for clients, as in M(quorum.kubeadm.kubeconfig).
    type: dict
    default: {}
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
  - quorum.kubeadm.kube_api
"""

EXAMPLES = r"""
- name: Let Alice edit the shop for a working day
  quorum.kubeadm.user_kubeconfig:
    kubeconfig: ~/.kube/admin.conf
    user: alice
    role: edit
    namespace: shop
    path: alice.kubeconfig
"""

RETURN = r"""
credentials:
  description: The credentials that were issued, listed or revoked (name, user, role, namespace, expires, issuer).
  returned: success
  type: list
  elements: dict
path:
  description: The kubeconfig on the Ansible host.
  returned: with O(action=issue)
  type: str
context:
  description: The name of the credential's context.
  returned: with O(action=issue)
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS

SPEC: dict[str, Any] = {
    **ARGUMENTS,
    "action": {"type": "str", "choices": ["issue", "list", "revoke"], "default": "issue"},
    "user": {"type": "str"},
    "role": {"type": "str"},
    "namespace": {"type": "str"},
    "duration": {"type": "str", "default": "8h"},
    "path": {"type": "path"},
    "directory": {"type": "path", "default": "."},
    "merge": {"type": "bool", "default": False},
    "cluster": {"type": "str", "default": "kubernetes"},
    "admin_kubeconfig": {"type": "path"},
    "servers": {"type": "dict", "default": {}},
}


def main() -> None:
    """This file only holds the documentation. The action plugin of the same name does the work."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="user_kubeconfig is an action plugin. Call it in a task of a playbook")


if __name__ == "__main__":
    main()
