#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of a CA rotation on a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ca_rotation_info
short_description: (Internal) Read the state of a CA rotation on a host
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - First waits for a restart that a killed run has started.
options:
  roles:
    description: The host's roles, as in the cluster's layout.
    type: list
    elements: str
    required: true
  scope:
    description:
      - V(files) reads only the public content of the certificate files, and the record.
      - V(host) adds the pods' tokens and the audit log. V(cluster) also queries the API from this control plane node.
      - V(keys) reads the private keys of the CAs and the service account instead, so the task needs C(no_log).
    type: str
    choices: [files, host, cluster, keys]
    default: host
  watch_minutes:
    description: How far back to read the audit log.
    type: int
    default: 1440
  timeout:
    description: Seconds to wait for a running operation.
    type: int
    default: 300
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Read a worker
  quorum.kubeadm.ca_rotation_info:
    roles: [worker]
"""

RETURN = r"""
rotation:
  description: The state, for the step C(ca_rotation_plan) or the step C(ca_rotation_keys).
  returned: success
  type: dict
shared_keys:
  description: The fingerprints of the keys that all control plane nodes share, and which of their files are damaged.
  returned: success
  type: dict
second_manifests:
  description: The files that define the same static pod as another file, as in M(quorum.kubeadm.node_info).
  returned: success
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.steps import RotationHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Wait
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.key_report import report_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import LOCK, still_busy
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.second_manifests import report_second_manifests
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

SPEC: dict[str, Any] = {
    "roles": {"type": "list", "elements": "str", "required": True},
    "scope": {"type": "str", "choices": ["files", "host", "cluster", "keys"], "default": "host"},
    "watch_minutes": {"type": "int", "default": 1440},
    "timeout": {"type": "int", "default": 300},
}


def read(host: RotationHost, scope: str, watch_minutes: int = 0) -> dict[str, Any]:
    if still_busy(host.timeout, host.host.real(LOCK)):
        raise KubeadmError(
            "Another operation is still running on this host", next_step=NextStep(Wait("it has finished"))
        )
    if scope == "keys":
        return {"current": host.files.current_keys(), "stored": host.files.stored_keys()}
    if scope == "files":
        return {"files": host.files.read()}
    return host.read(with_cluster=scope == "cluster", watch_seconds=60 * watch_minutes)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    host = RotationHost(Host(), StaticPodHost(), module.params["roles"], module.params["timeout"])
    try:
        rotation = read(host, module.params["scope"], module.params["watch_minutes"])
        module.exit_json(
            changed=False, rotation=rotation, **report_second_manifests(host.host), **report_keys(host.host)
        )
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
