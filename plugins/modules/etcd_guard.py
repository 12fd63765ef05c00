#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a stacked etcd member from starting without its data."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_guard
short_description: (Internal) Keep a stacked etcd member from starting without its data
version_added: 0.3.0
description:
  - Sets C(--initial-cluster-state=existing) in C(/etc/kubernetes/manifests/etcd.yaml), and lists only this member in
    C(--initial-cluster). A member whose data directory is empty then exits. Without this guard it could bootstrap a
    second, empty cluster.
  - Does not restart etcd. The manifest is given the UID of the running pod, so the kubelet keeps the container and
    applies the new flags at its next start. Delete the C(uid) line if you edit the manifest manually.
  - Does nothing on a host without this manifest, or with an unfinished init or join.
  - M(quorum.kubeadm.kubeadm) and M(quorum.kubeadm.static_pods) add the same guard.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  timeout:
    description: Seconds to wait for other operations on this host, and to confirm that a healthy member stays healthy.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  diff_mode:
    support: full
    details: Shows the manifest before and after.
"""

EXAMPLES = r"""
- name: Keep etcd from starting without its data
  quorum.kubeadm.etcd_guard:
"""

RETURN = r"""
steps:
  description: The steps that were taken. Empty if there was nothing to do.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.member_flags import guard_and_watch, guard_member
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import StaticPodRunner


def main() -> None:
    module = AnsibleModule(argument_spec={"timeout": {"type": "int", "default": 120}}, supports_check_mode=True)
    timeout = module.params["timeout"]
    try:
        if module.check_mode:
            plan = guard_member(Host(), StaticPodHost(), check_mode=True)
        else:
            with operation(timeout):
                plan = guard_and_watch(Host(), StaticPodRunner(StaticPodHost(), timeout))
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=bool(plan.after), steps=plan.steps(), diff={"before": plan.before, "after": plan.after})


if __name__ == "__main__":
    main()
