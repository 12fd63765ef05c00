#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lock a host with a file. The action plugin run_lock does everything else."""

from __future__ import annotations

DOCUMENTATION = r"""
module: run_lock
short_description: (Internal) Make sure that only one run at a time changes a cluster
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - V(held) takes the cluster lock for this C(ansible-playbook) run. If another run holds the lock, the task fails
    within seconds and names that run. One task per run is enough.
  - The lock consists of the C(kube-system/quorum-kubeadm) Lease and a per-user, per-cluster file lock on the
    Ansible host. The Lease is renewed every 10 seconds and expires after 30. While no API server responds, only the
    file lock is held, and the Lease is taken as soon as one does. If the API rejects the credentials, the task fails.
  - A separate process on the Ansible host holds the lock and releases it when the run exits. If that process is killed,
    the Lease expires automatically.
  - From then on, every module in this collection that makes changes first checks that the lock was confirmed within the
    last 25 seconds. If it is not confirmed again within a minute, or another run holds it, the module fails without
    changing anything. The check sends no request. Runs that never call this module are not checked.
options:
  state:
    description:
      - V(held) takes the lock.
      - V(host_locked) places a lock file on the task's host for half an hour, which keeps the lock valid without the
        API. Use it in runs that start or stop the API. It fails if another run has locked the host. The file of a run
        of the same user and Ansible host is replaced if that run has ended.
      - V(released) releases the lock before the run exits.
    type: str
    choices: [held, host_locked, released]
    default: held
  endpoints:
    description:
      - URLs of API servers, tried in this order. The first one identifies the cluster on the Ansible host.
      - Required with V(state=held).
    type: list
    elements: str
    default: []
  kubeconfig:
    description:
      - The administrator's kubeconfig on the Ansible host, or on the hosts of O(via). The file need not exist yet.
      - Without it, runs on different Ansible hosts cannot detect each other.
    type: path
    default: ""
  via:
    description:
      - Control plane nodes that relay the requests, for an Ansible host that cannot reach the API. They are tried in
        this order, with their connection and become settings from the inventory.
    type: list
    elements: str
    default: []
  during_ca_rotation:
    description:
      - Whether the run may start while a CA rotation is unfinished. If V(false), the task fails in that case, also in
        check mode.
      - Only the first task of a run checks this, and only if an API server responds.
    type: bool
    default: true
  playbook:
    description:
      - The public playbook that takes the lock. If it is set, the collection decides whether that playbook may start
        during a CA rotation, and O(during_ca_rotation) is ignored.
    type: str
  claim:
    description: The run that locks the host. Set by the action plugin.
    type: dict
    default: {}
extends_documentation_fragment:
  - quorum.kubeadm.attributes
  - quorum.kubeadm.attributes.controller
attributes:
  check_mode:
    details: Takes no lock, but warns when another run has it.
  action:
    details: Runs on the Ansible host, with V(state=host_locked) also on the target host.
notes:
  - The Ansible host must be a POSIX system. The end of a run is detected immediately on Linux, and within 0.2 seconds
    elsewhere.
"""

EXAMPLES = r"""
- name: Prevent other runs from changing this cluster
  quorum.kubeadm.run_lock:
    kubeconfig: "{{ kube_kubeconfig }}"
    endpoints: "{{ __cluster.api_urls }}"
  run_once: true

- name: Lock the host where kubeadm init runs
  quorum.kubeadm.run_lock:
    state: host_locked
"""

RETURN = r"""
held:
  description: Whether this run has the lock now.
  returned: with O(state=held) and O(state=released)
  type: bool
level:
  description: The kind of lock, which is V(lease), V(claims) (files on hosts) or V(controller) (only the Ansible host's
    file lock).
  returned: when it is held
  type: str
token:
  description: Number of times that the Lease has changed holder, or 0 without a Lease.
  returned: when it is held
  type: int
run:
  description: Identity of this run, as other runs see it.
  returned: when it is held
  type: str
  sample: alice@laptop:4242:9f3c2a1b
holder:
  description: The run that has the lock (run, playbook, since, until), or null.
  returned: in check mode
  type: dict
"""

import time

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.host_lock_file import lock_host

SPEC = {
    "state": {"type": "str", "choices": ["held", "host_locked", "released"], "default": "held"},
    "endpoints": {"type": "list", "elements": "str", "default": []},
    "kubeconfig": {"type": "path", "default": ""},
    "via": {"type": "list", "elements": "str", "default": []},
    "during_ca_rotation": {"type": "bool", "default": True},
    "playbook": {"type": "str"},
    "claim": {"type": "dict", "default": {}},
}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    if module.params["state"] != "host_locked" or not module.params["claim"]:
        module.fail_json(msg="run_lock can only be used as a task of a playbook")
    try:
        lock_host(module.params["claim"], time.time(), check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
