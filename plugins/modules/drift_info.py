#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a node's static pod manifests and kubelet files, and what kubeadm would write in their place."""

from __future__ import annotations

DOCUMENTATION = r"""
module: drift_info
short_description: (Internal) Find manual changes to a node's static pod manifests and kubelet files
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Compares the manifests with two dry runs of kubeadm, one with the configuration that is stored in the cluster and
    one with O(config). A setting that matches neither is a manual change.
  - Reads the stored configuration with the kubelet's credentials. Changes nothing.
  - The files are compared on the Ansible host and may contain secrets, so set C(no_log) on the task.
options:
  config:
    description: On a control plane node, kubeadm's InitConfiguration and ClusterConfiguration from the inventory.
    type: list
    elements: dict
    default: []
  endpoints:
    description: URLs of API servers, tried in this order. If empty, the kubelet's server is used.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Find manual changes
  quorum.kubeadm.drift_info:
    config: "{{ documents }}"
  register: __drift
  no_log: true
"""

RETURN = r"""
drift:
  description:
    - C(differences) in the manifests, the kubelet's flags and its drop-in files.
    - C(kubelet), the C(running) and C(stored) fields of the KubeletConfiguration.
    - C(newer_files), the files of the components that were written after their manifest.
    - C(problems), what could not be compared and why.
  returned: success
  type: dict
"""

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.host_timeouts import scaled
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import KUBELET_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.drift.node_files import read_node_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost

KUBEADM = "/usr/bin/kubeadm"
KUBEADM_SECONDS = scaled(60.0)
API_SECONDS = 5


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "config": {"type": "list", "elements": "dict", "default": []},
            "endpoints": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    client = {"kubeconfig": KUBELET_CONF, "endpoints": module.params["endpoints"], "timeout": API_SECONDS}
    pods = StaticPodHost()
    generate = partial(pods.generate_manifests, KUBEADM, timeout=KUBEADM_SECONDS)
    try:
        config = pods.without_pending_flags(module.params["config"])
        files = read_node_files(Host(), config, partial(open_api, client, dry_run=True), generate)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, files=files)


if __name__ == "__main__":
    main()
