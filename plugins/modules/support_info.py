#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect one part of a support bundle."""

from __future__ import annotations

DOCUMENTATION = r"""
module: support_info
short_description: (Internal) Collect a host's logs and configuration, or the API's objects, for a support bundle
version_added: 0.4.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Reads a fixed list of files, journals, commands and API objects. Changes nothing.
  - The steps of the playbook C(support_bundle) call it, and keep its result out of Ansible's output and variables.
options:
  since_seconds:
    description: The age of the oldest log line or event.
    type: float
    required: true
  until_seconds:
    description: The age of the newest log line or event.
    type: float
    default: 0.0
  namespaces:
    description: The namespaces whose pod logs are collected.
    type: list
    elements: str
    default: []
  max_bytes:
    description: The size limit of the host's files.
    type: int
    default: 1048576
  kubeconfig:
    description: Collect from the API with this kubeconfig, instead of from the host.
    type: path
  endpoints:
    description: URLs of the API servers.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Collect the last hour
  quorum.kubeadm.support_info:
    since_seconds: 3600
    namespaces: [kube-system]
  no_log: true
"""

RETURN = r"""
part:
  description: The files, and what could not be collected, compressed and in base64.
  returned: success
  type: str
secrets:
  description: The values of the Secrets in O(namespaces), which the caller must remove from all parts.
  returned: with O(kubeconfig)
  type: list
  elements: str
"""

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.cluster_files import collect_cluster
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.contents import TimeSpan
from ansible_collections.quorum.kubeadm.plugins.module_utils.support.host_files import collect_host

SPEC: dict[str, Any] = {
    "since_seconds": {"type": "float", "required": True},
    "until_seconds": {"type": "float", "default": 0.0},
    "namespaces": {"type": "list", "elements": "str", "default": []},
    "max_bytes": {"type": "int", "default": 1048576},
    "kubeconfig": {"type": "path"},
    "endpoints": {"type": "list", "elements": "str", "default": []},
}


def collect(params: dict[str, Any]) -> dict[str, Any]:
    span = TimeSpan.before(time.time(), params["since_seconds"], params["until_seconds"])
    if not params["kubeconfig"]:
        return {"part": collect_host(Host(), span, params["namespaces"], params["max_bytes"]).pack()}
    part, secrets = collect_cluster(open_api({**params, "timeout": 0}, dry_run=True), span, params["namespaces"])
    return {"part": part.pack(), "secrets": secrets}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(changed=False, **collect(module.params))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
