#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Relay one Kubernetes API request for a controller that cannot reach the API."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_request
short_description: (Internal) Relay one request to the Kubernetes API
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Action plugins that must run on the Ansible host call this module when they are delegated to a node.
  - The caller is responsible for retries, for failover and for making the request a dry run in check mode.
options:
  kubeconfig:
    description: The path of a kubeconfig on this host.
    type: path
    required: true
  endpoint:
    description: The URL of an API server. The default is the server in the kubeconfig.
    type: str
    default: ""
  method:
    description: The HTTP method.
    type: str
    required: true
  target:
    description: The path and query.
    type: str
    required: true
  headers:
    description: The request headers.
    type: dict
    default: {}
  body:
    description: The request body in base64.
    type: str
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read the API server's version
  quorum.kubeadm.kube_request:
    kubeconfig: /etc/kubernetes/admin.conf
    method: GET
    target: /version
"""

RETURN = r"""
status:
  description: The HTTP status code.
  returned: if the server has answered
  type: int
reason:
  description: The HTTP reason phrase.
  returned: if the server has answered
  type: str
headers:
  description: The response headers.
  returned: if the server has answered
  type: dict
content:
  description: The response body in base64.
  returned: if the server has answered
  type: str
send_error:
  description: Why there was no answer, and whether the server's certificate was the cause.
  returned: if the server has not answered
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.relay import send_request

SPEC: dict[str, Any] = {
    "kubeconfig": {"type": "path", "required": True},
    "endpoint": {"type": "str", "default": ""},
    "method": {"type": "str", "required": True},
    "target": {"type": "str", "required": True},
    "headers": {"type": "dict", "default": {}},
    "body": {"type": "str", "no_log": True},
}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    result = send_request(params)
    return {"changed": "status" in result and params["method"] != "GET" and not check_mode, **result}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
