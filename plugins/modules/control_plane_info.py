#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check which components of a control plane node are responding."""

from __future__ import annotations

DOCUMENTATION = r"""
module: control_plane_info
short_description: Check which components of a control plane node are responding
version_added: 0.1.0
description:
  - Probes the API server, controller manager, scheduler and etcd on the ports in their manifests. Service and mirror
    pod status are not used, because they can be minutes out of date.
  - Pass the result as an element of O(quorum.kubeadm.etcd_gate#module:control_planes).
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  name:
    description: Name of the control plane node, which is included in the result.
    type: str
    required: true
extends_documentation_fragment:
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Check another control plane node
  quorum.kubeadm.control_plane_info:
    name: cp2
  delegate_to: cp2
  register: cp2_status
"""

RETURN = r"""
control_plane:
  description:
    - C(name), and whether C(api), C(controller_manager), C(scheduler) and C(etcd) are responding.
    - With external etcd, C(etcd) reports whether the API server is ready, since that requires a working etcd.
  returned: success
  type: dict
  sample: {name: cp2, api: true, controller_manager: true, scheduler: true, etcd: true}
shared_keys:
  description: The fingerprints of the keys that all control plane nodes share, and which of their files are damaged.
  returned: success
  type: dict
silent:
  description: The error for each component that did not respond.
  returned: success
  type: dict
"""

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Protocol

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.key_report import report_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API, COMPONENTS, ETCD

RESULT_NAMES = {
    "api": API,
    "controller_manager": "kube-controller-manager",
    "scheduler": "kube-scheduler",
    "etcd": ETCD,
}


class ComponentHost(Protocol):
    def manifests(self) -> dict[str, str]: ...

    def health_problem(self, component: str, manifest: str) -> str: ...


def check_components(name: str, pods: ComponentHost) -> dict[str, Any]:
    """Check all components in parallel, because each may take its full timeout."""
    manifests = pods.manifests()
    with ThreadPoolExecutor(max_workers=len(COMPONENTS)) as pool:
        found = dict(zip(manifests, pool.map(lambda entry: pods.health_problem(*entry), manifests.items())))
    silent = {component: found.get(component, "it has no manifest") for component in _expected_components(manifests)}
    silent = {component: error for component, error in silent.items() if error}
    answers = {key: component not in silent for key, component in RESULT_NAMES.items()}
    answers["etcd"] = answers["etcd"] and (ETCD in manifests or answers["api"])
    return {"control_plane": {"name": name, **answers}, "silent": silent}


def _expected_components(manifests: Mapping[str, str]) -> list[str]:
    """Without a manifest for etcd, the cluster uses an external one."""
    return [component for component in COMPONENTS if component != ETCD or ETCD in manifests]


def main() -> None:
    module = AnsibleModule(argument_spec={"name": {"type": "str", "required": True}}, supports_check_mode=True)
    module.exit_json(changed=False, **check_components(module.params["name"], StaticPodHost()), **report_keys(Host()))


if __name__ == "__main__":
    main()
