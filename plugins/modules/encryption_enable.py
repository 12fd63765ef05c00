#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take one control plane through the steps of enabling encryption at rest."""

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_enable
short_description: (Internal) Take one control plane node through the steps of enabling encryption at rest
version_added: 0.3.0
description:
  - Adds only the encryption flag and volume to the API server's manifest, and rolls back if the API server does not
    become healthy with them. Results, logs and diffs never contain a key.
  - Performs no safety check. The C(enable_encryption) playbook first checks that each step is safe.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  state:
    description:
      - V(queried) only reads.
      - V(checked) is a dry run of V(stored).
      - V(decrypting) restarts the API server with the key, so that it reads encrypted Secrets but writes plaintext.
      - V(stored) adds the flag and the volume to kubeadm's configuration in the cluster, if this API server has them.
      - V(encrypting) restarts the API server so that it encrypts.
      - V(finished) removes the marker of an unfinished run.
    type: str
    choices: [queried, checked, decrypting, stored, encrypting, finished]
    required: true
  source_b64:
    description:
      - For V(decrypting), another control plane node's encryption configuration, base64-encoded. Without it, a host
        that has no key creates one.
    type: str
    default: ""
  timeout:
    description: Seconds to wait for the API server to stop, and again for it to become healthy.
    type: int
    default: 120
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports whether the step is needed. V(stored) sends its update as a dry run.
"""

EXAMPLES = r"""
- name: Read whether this API server encrypts
  quorum.kubeadm.encryption_enable:
    state: queried
"""

RETURN = r"""
mode:
  description: V(plaintext), V(decrypting), V(encrypting), or V(unsettled) if the API server is down or outdated.
  returned: with O(state=queried)
  type: str
keys:
  description: The keys in the file, each with C(name) and C(mark). Empty if there is no file.
  returned: with O(state=queried)
  type: list
  elements: dict
rest:
  description: Everything in the configuration except the keys and the provider order, to compare control plane nodes.
  returned: with O(state=queried)
  type: str
resources:
  description: The resources that are encrypted, or will be.
  returned: with O(state=queried)
  type: list
  elements: str
"""

from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import ADMIN_CONF
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.enable_host import EnablingHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.enable_plan import DECRYPTING
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.host import decode_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import open_api
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.disabled_addons import API_SECONDS
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import StaticPodRunner


def query(host: EnablingHost) -> dict[str, Any]:
    config = host.config()
    return {
        "changed": False,
        "mode": host.mode(),
        "keys": [asdict(key) for key in config.keys] if config else [],
        "rest": config.other_settings if config else "",
        "resources": list(config.resources) if config else ["secrets"],
    }


def execute(host: EnablingHost, params: dict[str, Any]) -> dict[str, Any]:
    state = params["state"]
    if state == "queried":
        return query(host)
    if state in ("checked", "stored"):
        api = open_api({"kubeconfig": ADMIN_CONF, "endpoints": [], "timeout": API_SECONDS}, dry_run=host.check_mode)
        return {"changed": host.store(api) and state == "stored"}
    if state == DECRYPTING:
        source = decode_config(params["source_b64"], enabling=True) if params["source_b64"] else None
        return {"changed": host.decrypt(source)}
    return {"changed": host.finish() if state == "finished" else host.encrypt()}


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Even a query waits for the host's lock, because the restart of a killed run may still be in progress."""
    check_mode = check_mode or params["state"] == "checked"
    host = EnablingHost(StaticPodRunner(StaticPodHost(), params["timeout"]), check_mode=check_mode)
    if check_mode:
        return execute(host, params)
    with operation(params["timeout"]):
        return execute(host, params)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "choices": ["queried", "checked", "decrypting", "stored", "encrypting", "finished"],
                "required": True,
            },
            "source_b64": {"type": "str", "default": "", "no_log": True},
            "timeout": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
