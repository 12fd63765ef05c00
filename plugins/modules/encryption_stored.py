#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count the values in etcd by encryption key."""

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_stored
short_description: Count the values in etcd by encryption key
version_added: 0.1.0
description:
  - Reads every value under C(/registry/) at one revision, directly from etcd. The API server prefixes each value with
    the provider and key name, for example C(k8s:enc:secretbox:v1:key2:). Nothing is decrypted.
  - A key may be dropped when RV(counts) does not contain it.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  resources:
    description: Resources that should be encrypted. Their unencrypted values are counted as C(identity).
    type: list
    elements: str
    default: [secrets]
  timeout:
    description: Timeout for each request, in seconds.
    type: float
    default: 30.0
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Check whether a value still needs the old key
  quorum.kubeadm.encryption_stored:
  register: stored
"""

RETURN = r"""
counts:
  description: Number of values by provider and key.
  returned: success
  type: dict
  sample: {"secretbox:key2": 120}
names:
  description: A few example etcd keys for each entry in RV(counts).
  returned: success
  type: dict
  sample: {"secretbox:key2": ["/registry/secrets/kube-system/example"]}
read:
  description: Number of values that were read.
  returned: success
  type: int
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.stored import StoredKeys, count_stored_keys
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector


def count(params: dict[str, Any]) -> StoredKeys:
    """Use the first member that responds."""
    connect, error = connector(params), None
    for url in params["endpoints"]:
        try:
            return count_stored_keys(connect(url), params["resources"])
        except UnreachableError as exc:
            error = exc
    raise error or UnreachableError("No etcd endpoint was specified", next_step="Set `endpoints`")


def main() -> None:
    options = {
        **OPTIONS,
        "resources": {"type": "list", "elements": "str", "default": ["secrets"]},
        "timeout": {"type": "float", "default": 30.0},
    }
    module = AnsibleModule(argument_spec=options, supports_check_mode=True)
    try:
        stored = count(module.params)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, counts=dict(stored.counts), names=stored.names, read=stored.read)


if __name__ == "__main__":
    main()
