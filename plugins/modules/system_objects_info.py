#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the cluster's system objects with their manifests."""

from __future__ import annotations

DOCUMENTATION = r"""
module: system_objects_info
short_description: (Internal) Compare the cluster's system objects with their manifests
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Finds the fields that a person or another tool has changed, and the command that undoes each change.
  - Only reads. It reads no Secret, and redacts the values that it returns.
options:
  manifests:
    description: The manifest of each component, as YAML or as a list of objects.
    type: dict
    default: {}
  forward_zones:
    description: The zones that the inventory adds to kubeadm's Corefile.
    type: dict
    default: {}
  control_plane:
    description:
      - If set, also read admission policies, default roles and events. Next steps run their commands on this host.
    type: str
    default: ""
  nodes:
    description: The nodes whose objects and system pods are read.
    type: list
    elements: str
    default: []
  namespaces:
    description: The namespaces in which the log of a failing pod is read.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Compare the pod network with its manifest
  quorum.kubeadm.system_objects_info:
    kubeconfig: ./admin.conf
    manifests:
      pod network: "{{ lookup('ansible.builtin.file', 'network.yaml') }}"
  delegate_to: localhost
"""

RETURN = r"""
objects:
  description:
    - The C(deviations), the last C(changes) with their field managers, and the C(errors) by component or namespace.
    - C(onsets), the seconds since each node or one of its system pods stopped being ready, and C(notes).
  returned: success
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.compare.object_reader import ObjectReader
from ansible_collections.quorum.kubeadm.plugins.module_utils.core_addons.corefile import with_zones
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest import flatten, load_manifest

SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    manifests={"type": "dict", "default": {}},
    forward_zones={"type": "dict", "default": {}},
    control_plane={"type": "str", "default": ""},
    nodes={"type": "list", "elements": "str", "default": []},
    namespaces={"type": "list", "elements": "str", "default": []},
)


def for_host(arguments: dict[str, Any]) -> dict[str, Any]:
    """The arguments with parsed manifests, because a host may lack PyYAML."""
    manifests = {
        component: flatten(load_manifest(manifest, component)) if manifest and isinstance(manifest, str) else manifest
        for component, manifest in (arguments.get("manifests") or {}).items()
    }
    return {**arguments, "manifests": manifests}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    reader = ObjectReader(open_api(params, dry_run=check_mode))
    zones = {zone: as_list(servers) for zone, servers in params["forward_zones"].items()}
    for component, objects in for_host(params)["manifests"].items():
        for data in (obj["data"] for obj in objects if "Corefile" in (obj.get("data") or {})):
            data["Corefile"] = with_zones(data["Corefile"], zones, ())[0]
        reader.compare_manifest(component, objects)
    if params["control_plane"]:
        reader.read_policies(params["control_plane"])
        reader.read_events()
    for name in params["nodes"]:
        reader.read_node(name)
    for namespace in params["namespaces"]:
        reader.read_failing_pod(namespace)
    return {"changed": False, "objects": reader.result()}


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
