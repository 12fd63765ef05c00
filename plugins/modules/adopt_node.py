#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record a node's adoption, or roll it back."""

from __future__ import annotations

DOCUMENTATION = r"""
module: adopt_node
short_description: (Internal) Record the progress of a node's adoption, or roll it back
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Keeps the record and the node's original files in C(/var/lib/quorum-kubeadm/adopted).
options:
  state:
    description:
      - V(started) saves the files that the adoption replaces, and puts O(packages) on hold.
        It also gives a kubespray node kubeadm's paths.
      - V(joined) leaves only the flags of a join in C(kubeadm-flags.env), and adds O(node_ip).
      - V(taken) records that the node runs with the new files, and V(finished) that the whole cluster does.
      - V(proxy_saved) saves the files of kubespray's proxy. V(proxy_switched) replaces its static pod with the
        configured HAProxy, and restores it unless the API responds at O(server).
      - V(admins_switched) writes O(server) into C(admin.conf).
      - V(reverting) records that a rollback has started.
      - V(stored) restores kubeadm's ConfigMaps, on a control plane node.
      - V(restored) restores the files, and restarts containerd and the kubelet. V(absent) then deletes the record.
      - The other states convert an etcd that kubeadm does not run. V(etcd_prepared) copies its CA to kubeadm's path,
        and saves the files of a dedicated machine. V(etcd_switching) precedes the files of the etcd role.
      - V(etcd_converted) restarts the member from its new service or static pod, and V(etcd_reverted) from the
        original one. Neither checks the quorum.
      - V(etcd_finished) and V(etcd_absent) end the adoption and the rollback of a dedicated machine.
    type: str
    required: true
    choices:
      [started, joined, taken, finished, reverting, stored, restored, absent,
       proxy_saved, proxy_switched, admins_switched,
       etcd_prepared, etcd_switching, etcd_converted, etcd_finished, etcd_reverted, etcd_absent]
  server:
    description: The local proxy, as HOST:PORT.
    type: str
    default: ""
  member:
    description: The etcd member's new name.
    type: str
    default: ""
  url:
    description: The etcd member's client URL.
    type: str
    default: ""
  config:
    description: kubeadm's configuration documents, to generate the member's static pod. Empty on a dedicated machine.
    type: list
    elements: dict
    default: []
  packages:
    description: Packages whose next update would overwrite binaries. They are put on hold if apt has installed them.
    type: list
    elements: str
    default: []
  node_ip:
    description: The node's addresses, one for each IP family.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Save the node's files
  quorum.kubeadm.adopt_node:
    state: started
    packages: [containerd.io]
"""

RETURN = r"""
steps:
  description: What was done.
  returned: success
  type: list
  elements: str
"""

from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption import etcd_steps
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.etcd_switch import fetch_image
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.node_files import connect
from ansible_collections.quorum.kubeadm.plugins.module_utils.adoption.steps import PROXY_STATES, STATES, NodeSteps
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

LOCK_SECONDS = 300
KUBEADM_SECONDS = 120.0


def etcd_manifest(config: list[dict[str, Any]]) -> str:
    if not config:
        return ""
    manifest = StaticPodHost().generate_manifests("/usr/bin/kubeadm", config, KUBEADM_SECONDS)["etcd"]
    fetch_image(Host(), manifest)
    return manifest


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "required": True, "choices": [*STATES, *PROXY_STATES, *etcd_steps.STATES]},
            "server": {"type": "str", "default": ""},
            "member": {"type": "str", "default": ""},
            "url": {"type": "str", "default": ""},
            "config": {"type": "list", "elements": "dict", "default": []},
            "packages": {"type": "list", "elements": "str", "default": []},
            "node_ip": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    params, manifest = module.params, partial(etcd_manifest, module.params["config"])
    node = NodeSteps(Host(), partial(connect, Host()), params["packages"], params["node_ip"], params["server"])
    member = etcd_steps.EtcdSteps(Host(), params["packages"], params["member"], params["url"], manifest)
    reach = member.reach if params["state"] in etcd_steps.STATES else node.reach
    try:
        # A step of a killed run may still be running.
        with operation(LOCK_SECONDS):
            steps = reach(params["state"], check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=bool(steps), steps=steps)


if __name__ == "__main__":
    main()
