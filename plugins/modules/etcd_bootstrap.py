#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a member of a new external etcd cluster for the first time."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_bootstrap
short_description: (Internal) Start a member of a new external etcd cluster for the first time
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Run it on all hosts of a new cluster in parallel. It writes the initial members to O(initial_file), starts O(unit),
    waits until the member is healthy, and removes the file.
  - Does nothing if the member is already running. Resumes after an interruption.
  - Fails if another cluster is running on this host or at one of O(others), if the host has data that does not come
    from an interrupted bootstrap, or if the host is a former member that has lost its data.
options:
  name:
    description: Name of this host's member. It must be the host's name in the inventory.
    type: str
    required: true
  initial_members:
    description: Peer URL of each member of the new cluster, by name. Must be identical on every host.
    type: dict
    required: true
  token:
    description: Initial cluster token. Prevents members of different clusters from joining each other.
    type: str
    required: true
  others:
    description: Client URLs of the other initial members, used to detect an existing cluster.
    type: list
    elements: str
    default: []
  unit:
    description: The etcd systemd unit. It must load O(initial_file) as an environment file if that file exists.
    type: str
    default: etcd.service
  initial_file:
    description: Environment file for the first start. It is removed once the member is healthy.
    type: path
    default: /etc/etcd/initial.env
  data_dir:
    description: etcd's data directory.
    type: path
    default: /var/lib/etcd
  wait_seconds:
    description:
      - Seconds to wait for the member to become healthy, which requires quorum. V(0) starts it without waiting.
    type: float
    default: 120.0
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
attributes:
  diff_mode:
    support: full
    details: Shows the steps.
"""

EXAMPLES = r"""
- name: Start the new cluster
  quorum.kubeadm.etcd_bootstrap:
    name: etcd1
    initial_members:
      etcd1: https://192.0.2.31:2380
      etcd2: https://192.0.2.32:2380
      etcd3: https://192.0.2.33:2380
    token: production
    others: ["https://192.0.2.32:2379", "https://192.0.2.33:2379"]
"""

RETURN = r"""
steps:
  description: The steps that were taken. Empty if the member was already running.
  returned: success
  type: list
  elements: str
healthy:
  description: Whether the member was confirmed to be healthy.
  returned: success
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.bootstrap_plan import BootstrapRequest
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.bootstrap_run import BootstrapRunner, result
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.service import NewClusterService
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import check_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.systemd import unit_name

SPEC: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "initial_members": {"type": "dict", "required": True},
    "token": {"type": "str", "required": True, "no_log": False},
    "others": {"type": "list", "elements": "str", "default": []},
    "unit": {"type": "str", "default": "etcd.service"},
    "initial_file": {"type": "path", "default": "/etc/etcd/initial.env"},
    "data_dir": {"type": "path", "default": "/var/lib/etcd"},
    "wait_seconds": {"type": "float", "default": 120.0},
    **OPTIONS,
}


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    members = {str(name): str(url) for name, url in params["initial_members"].items()}
    request = BootstrapRequest(params["name"], members, params["token"])
    unit, file = unit_name(params["unit"]), check_path(params["initial_file"])
    service = NewClusterService(Host(), unit, file, check_path(params["data_dir"]))
    runner = BootstrapRunner(service, connector(params), request, params["endpoints"], params["others"])
    plan, healthy = runner.run(params["wait_seconds"], check_mode=check_mode)
    return result(plan, healthy, unit, file)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    params = module.params
    try:
        if module.check_mode:
            module.exit_json(**run(params, check_mode=True))
        with operation(max(params["wait_seconds"], 10)):
            outcome = run(params, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**outcome)


if __name__ == "__main__":
    main()
