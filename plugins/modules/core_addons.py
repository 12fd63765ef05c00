#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the inventory's settings to CoreDNS and kube-proxy."""

from __future__ import annotations

DOCUMENTATION = r"""
module: core_addons
short_description: (Internal) Apply settings to CoreDNS and kube-proxy
version_added: 0.3.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Changes only the given settings, and returns those that an earlier run applied to their defaults once they are no
    longer given.
  - Waits for each rollout, and restores the previous settings if it stalls.
  - Leaves an add-on alone if kubeadm's stored configuration disables it.
options:
  state:
    description: V(checked) only validates the settings, and needs no cluster.
    type: str
    choices: [applied, checked]
    default: applied
  coredns:
    description: Whether kubeadm manages CoreDNS.
    type: bool
    default: true
  replicas:
    description: The number of CoreDNS pods.
    type: raw
  resources:
    description: The C(requests) and C(limits) of CoreDNS.
    type: dict
    default: {}
  forward_zones:
    description: The name servers of each zone that CoreDNS forwards.
    type: dict
    default: {}
  dns_domain:
    description: The cluster's DNS domain, which cannot be forwarded.
    type: str
    default: cluster.local
  kube_proxy:
    description: KubeProxyConfiguration fields.
    type: dict
    default: {}
  wait_seconds:
    description: How long a rollout may go without updating another pod.
    type: int
    default: 180
attributes:
  check_mode:
    details: The API server does a dry run.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Run three CoreDNS pods
  quorum.kubeadm.core_addons:
    kubeconfig: ./admin.conf
    replicas: 3
  delegate_to: localhost
  run_once: true
"""

RETURN = r"""
steps:
  description: The settings that were changed, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: ["coredns: replicas 2 -> 3"]
notes:
  description: The settings that were not applied or not verified, with the reason.
  returned: success
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.plan import check_resources
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.rollout import CoreAddonsRunner
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.settings import parse_core_addons
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["applied", "checked"], "default": "applied"},
    coredns={"type": "bool", "default": True},
    replicas={"type": "raw"},
    resources={"type": "dict", "default": {}},
    forward_zones={"type": "dict", "default": {}},
    dns_domain={"type": "str", "default": "cluster.local"},
    kube_proxy={"type": "dict", "default": {}},
    wait_seconds={"type": "int", "default": 180},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Validate the settings, then connect to the API and apply them."""
    settings = parse_core_addons(params)
    check_resources(settings)
    if params["state"] == "checked":
        return {"changed": False, "steps": [], "notes": []}
    return CoreAddonsRunner(open_api(params, dry_run=check_mode), params["wait_seconds"]).run(settings)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
