#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and delete bootstrap tokens."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bootstrap_token
short_description: Create and delete bootstrap tokens
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - O(state=present) creates a new token on every call, like C(kubeadm token create). Its expiry is based on the API
    server's clock.
  - O(state=absent) deletes the token with O(token_id), or all tokens with exactly this O(description).
options:
  state:
    description: Create a token or delete tokens.
    type: str
    choices: [present, absent]
    default: present
  ttl_minutes:
    description: Lifetime of a new token in minutes.
    type: int
    default: 15
  usages:
    description: What a new token can be used for.
    type: list
    elements: str
    choices: [authentication, signing]
    default: [authentication, signing]
  groups:
    description: Extra groups that the new token authenticates as. Each must start with C(system:bootstrappers:).
    type: list
    elements: str
    default: ["system:bootstrappers:kubeadm:default-node-token"]
  description:
    description:
      - Description of the token. Without O(token_id), O(state=absent) deletes all tokens with this description.
    type: str
    default: quorum.kubeadm
  token_id:
    description: ID of the token to delete, the six characters before its dot. Only with O(state=absent).
    type: str
    default: ""
attributes:
  check_mode:
    details: The API server validates the returned token but does not store it.
  diff_mode:
    support: full
    details: Shows token IDs and expiry times, never the tokens.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Create a join token for this run
  quorum.kubeadm.bootstrap_token:
    kubeconfig: "{{ kube_kubeconfig }}"
    endpoints: ["https://192.0.2.100:6443", "https://192.0.2.11:6443"]
    ttl_minutes: 15
  register: __join_token
  no_log: true
  delegate_to: localhost

- name: Delete all tokens that this collection has created
  quorum.kubeadm.bootstrap_token:
    kubeconfig: "{{ kube_kubeconfig }}"
    state: absent
  delegate_to: localhost
"""

RETURN = r"""
token:
  description: The new token. It is a secret, so set C(no_log) on the task.
  returned: when O(state=present)
  type: str
  sample: abcdef.0123456789abcdef
token_id:
  description: The part of the token that is not secret.
  returned: when O(state=present)
  type: str
  sample: abcdef
expires:
  description: When the new token expires, in UTC.
  returned: when O(state=present)
  type: str
  sample: "2026-01-31T12:15:00Z"
deleted:
  description: IDs of the tokens that were deleted.
  returned: when O(state=absent)
  type: list
  elements: str
"""

from datetime import timedelta
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import bootstrap_tokens as tokens
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import (
    ARGUMENTS,
    KubeApi,
    open_api,
    secret_path,
    token_secrets,
)


def present(api: KubeApi, params: dict[str, Any]) -> dict[str, Any]:
    """Create one token."""
    token = tokens.mint(
        now=api.now(),
        ttl=timedelta(minutes=params["ttl_minutes"]),
        description=params["description"],
        usages=params["usages"],
        groups=params["groups"],
    )
    api.create(secret_path(), tokens.to_secret(token))
    expires = format_time(token.expires) if token.expires else ""
    after = f"token {token.token_id} expires {expires}\n"
    return {
        "changed": True,
        "token": token.token,
        "token_id": token.token_id,
        "expires": expires,
        "diff": {"before": "", "after": after},
    }


def absent(api: KubeApi, params: dict[str, Any]) -> dict[str, Any]:
    """Delete the token with this ID, or all with this description."""
    given_id = tokens.check_id(params["token_id"]) if params["token_id"] else ""
    deleted = []
    for secret in token_secrets(api):
        token_id = tokens.decode(secret.get("data") or {}, "token-id")
        description = tokens.decode(secret.get("data") or {}, "description")
        matches = token_id == given_id if given_id else description == params["description"]
        if matches and api.delete(secret_path(secret["metadata"]["name"]), uid=secret["metadata"]["uid"]):
            deleted.append(token_id)
    before = "".join(f"token {token_id}\n" for token_id in sorted(deleted))
    return {"changed": bool(deleted), "deleted": sorted(deleted), "diff": {"before": before, "after": ""}}


SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    state={"type": "str", "choices": ["present", "absent"], "default": "present"},
    ttl_minutes={"type": "int", "default": 15},
    usages={"type": "list", "elements": "str", "choices": list(tokens.USAGES), "default": list(tokens.USAGES)},
    groups={"type": "list", "elements": "str", "default": [tokens.DEFAULT_GROUP]},
    description={"type": "str", "default": "quorum.kubeadm"},
    token_id={"type": "str", "default": "", "no_log": False},
)


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    api = open_api(params, dry_run=check_mode)
    return {"present": present, "absent": absent}[params["state"]](api, params)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
