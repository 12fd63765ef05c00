#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply a manifest to the cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_apply
short_description: Apply a manifest with server-side apply
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Applies objects of any kind like C(kubectl apply --server-side --force-conflicts), using the field manager
    C(quorum.kubeadm).
  - Checks all objects and looks up their kinds in the API before it applies the first one.
  - Applies namespaces first, then CustomResourceDefinitions, then the rest in the order of the manifest. Waits up to
    O(timeout) for kinds that the same manifest defines, but never for pods.
  - An object counts as changed if its content (ignoring status) or the set of fields that this module owns is different
    afterwards. Fields owned by other managers are kept. Objects that were removed from the manifest are not deleted.
options:
  manifest:
    description: The manifest as multi-document YAML or JSON. It is parsed on the Ansible host.
    type: str
  src:
    description: Path of a manifest file on the host where the module runs.
    type: path
  objects:
    description: The manifest as parsed documents, for hosts without PyYAML.
    type: list
    elements: dict
  keep_tags:
    description: If a container of an existing object has the same image with another tag, keep that tag, and warn.
    type: bool
    default: false
attributes:
  check_mode:
    details:
      - The API server does a dry run. Objects that need a namespace or kind from the same manifest, which does not
        exist yet, cannot be checked and are reported as created.
  diff_mode:
    support: full
    details: One entry for each object that changes. Values of Secrets are never shown.
notes:
  - If the manifest contains Secrets, set C(no_log) on the task or use O(src).
requirements:
  - PyYAML, for O(src) in YAML
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Install the pod network
  quorum.kubeadm.kube_apply:
    kubeconfig: "{{ kube_kubeconfig }}"
    manifest: "{{ lookup('ansible.builtin.template', 'flannel.yml.j2') }}"
  delegate_to: localhost

- name: Apply a manifest on a node without PyYAML
  quorum.kubeadm.kube_apply:
    kubeconfig: /etc/kubernetes/admin.conf
    objects: "{{ lookup('ansible.builtin.file', 'addon.yml') | from_yaml_all | list }}"
  delegate_to: "{{ kube_api_via }}"
"""

RETURN = r"""
objects:
  description: Every object of the manifest, in the order in which they were applied.
  returned: success
  type: list
  elements: dict
  contains:
    kind:
      description: The object's kind.
      type: str
    namespace:
      description: The object's namespace; empty when it has none.
      type: str
    name:
      description: The object's name.
      type: str
    action:
      description: One of V(created), V(changed) and V(unchanged).
      type: str
  sample: [{kind: Namespace, namespace: "", name: kube-flannel, action: created}]
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import manifest
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import ARGUMENTS, open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.manifest_run import ManifestRun

Object = dict[str, Any]


def read(params: Mapping[str, Any]) -> list[Object]:
    """The manifest's objects, from whichever option was given."""
    if params["objects"] is not None:
        documents = params["objects"]
    elif params["src"]:
        try:
            with open(params["src"], "rb") as stream:
                documents = manifest.load_manifest(stream.read(), params["src"])
        except OSError as exc:
            raise InputError("The manifest cannot be read", where=params["src"], found=str(exc)) from exc
    else:
        documents = manifest.load_manifest(params["manifest"], "manifest")
    objects = manifest.flatten(documents)
    manifest.refuse_duplicates(objects)
    return objects


SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    manifest={"type": "str"},
    src={"type": "path"},
    objects={"type": "list", "elements": "dict"},
    keep_tags={"type": "bool", "default": False},
)
SOURCES = ["manifest", "src", "objects"]
RULES: dict[str, Any] = {"required_one_of": [SOURCES], "mutually_exclusive": [SOURCES]}


def for_host(arguments: dict[str, Any]) -> dict[str, Any]:
    """The arguments with parsed documents, because a host may lack PyYAML."""
    text = arguments.get("manifest")
    if not text:
        return arguments
    documents = [document for document in manifest.load_manifest(text, "manifest") if document is not None]
    return {**{name: value for name, value in arguments.items() if name != "manifest"}, "objects": documents}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    objects = read(params)
    api = open_api(params, dry_run=check_mode)
    return ManifestRun(api, objects, params["timeout"], keep_tags=params["keep_tags"]).apply_all()


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True, **RULES)
    try:
        result = call(module.params, check_mode=module.check_mode)
        for warning in result.pop("warnings", ()):
            module.warn(warning)
        module.exit_json(**result)
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
