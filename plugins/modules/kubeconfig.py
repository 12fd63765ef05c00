#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation for the kubeconfig action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeconfig
short_description: Copy the administrator's kubeconfig to the Ansible host
version_added: 0.1.0
description:
  - Reads a kubeconfig on a control plane node and writes it to the Ansible host. The new file's mode is never more
    permissive than 0600.
  - If O(dest) exists and its current context is for this cluster, only that context's credentials are updated, and
    only if it has the same user. A file whose only context is an earlier cluster at the same endpoint is archived
    first. Any other file is refused.
  - Outside your home directory, a directory named C(.kube) gets a C(.gitignore) that ignores all of it.
  - Set C(no_log=true) on the task, because Ansible prints what modules return with C(-vvv).
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  src:
    description: Path on the host.
    type: path
    default: /etc/kubernetes/admin.conf
  dest:
    description: Path on the Ansible host. A missing directory is created with mode 0700.
    type: path
    required: true
  ca_pem:
    description: The cluster's CA certificate (public).
    type: str
  endpoints:
    description:
      - URLs of API servers. If these and O(ca_pem) are set, a working file on the Ansible host is kept without
        connecting to the node. It must be private, belong to this CA, be valid for another two months and grant admin
        access.
    type: list
    elements: str
    default: []
  servers:
    description:
      - The servers for clients, which replace the one in O(src) if the nodes use local proxies.
      - The usual context then points at the endpoint, or else at a control plane node. That one changes only if it is
        gone, or if it is among O(endpoints) and not ready. Each control plane node also gets a context,
        C(CONTEXT/NAME).
      - A server that the user has set in O(dest) is kept.
    type: dict
    version_added: 0.4.0
    suboptions:
      endpoint:
        description: URL of the cluster's VIP or DNS name, if it has one.
        type: str
        default: ""
      control_planes:
        description: URL of the API server on each control plane node, by name.
        type: dict
        default: {}
      local_proxy:
        description: Whether the nodes use local proxies.
        type: bool
        default: false
  contexts_only:
    description: Only apply O(servers) to an existing O(dest) of this cluster, without connecting to the host.
    type: bool
    default: false
    version_added: 0.4.0
  stopping:
    description: With O(contexts_only), the control plane nodes whose API server is about to stop. They count as down.
    type: list
    elements: str
    default: []
    version_added: 0.6.0
  new_endpoint:
    description: Whether the cluster's endpoint has changed, so that an unknown server in O(dest) is the previous one.
    type: bool
    default: false
    version_added: 0.6.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  check_mode:
    details: Reports whether the file would change.
  diff_mode:
    details: A kubeconfig is a secret and is not shown.
  action:
    details: Runs on the Ansible host; one remote call reads the file.
"""

EXAMPLES = r"""
- name: Kubeconfig | Copy it to the Ansible host
  quorum.kubeadm.kubeconfig:
    dest: ~/.kube/lab.conf
  no_log: true
"""

RETURN = r"""
path:
  description: The file on the Ansible host.
  returned: success
  type: str
archived:
  description: Where the kubeconfig of an earlier cluster at the same endpoint, or one with comments, was saved.
  returned: when O(dest) was such a file
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

SPEC = {
    "src": {"type": "path", "default": "/etc/kubernetes/admin.conf"},
    "ca_pem": {"type": "str"},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "dest": {"type": "path", "required": True},
    "servers": {
        "type": "dict",
        "options": {
            "endpoint": {"type": "str", "default": ""},
            "control_planes": {"type": "dict", "default": {}},
            "local_proxy": {"type": "bool", "default": False},
        },
    },
    "contexts_only": {"type": "bool", "default": False},
    "stopping": {"type": "list", "elements": "str", "default": []},
    "new_endpoint": {"type": "bool", "default": False},
}


def main() -> None:
    """This file only holds the documentation. The action plugin of the same name does the work."""
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    module.fail_json(msg="kubeconfig is an action plugin. Call it as quorum.kubeadm.kubeconfig in a task")


if __name__ == "__main__":
    main()
