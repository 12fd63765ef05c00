#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create kubeadm's certificate key, and verify or delete the certificates that were uploaded with it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_key
short_description: Create or verify the key that joining control plane nodes use to decrypt the cluster's certificates
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - C(kubeadm init phase upload-certs) encrypts the CA keys with this key and stores them in the Secret
    C(kubeadm-certs). C(kubeadm join --control-plane) downloads them. The Secret expires with the bootstrap token that
    owns it.
  - O(state=present) creates a new key. It does not connect to the API and stores nothing.
  - O(state=verified) fails if the Secret is missing, expired or incomplete, cannot be decrypted with O(key), or holds a
    different CA from the kubeconfig. Otherwise it shortens the Secret's lifetime to O(ttl_minutes). If O(token_id) is
    set, it also checks that join token.
  - O(state=absent) deletes the Secret and the token that owns it.
options:
  kubeconfig:
    description:
      - Path of the kubeconfig on the host where the module runs. Required for O(state=verified) and O(state=absent).
    type: path
    required: false
  state:
    description: Create a key, verify the Secret, or delete it.
    type: str
    choices: [present, verified, absent]
    default: present
  key:
    description: The key to verify, 64 hexadecimal digits. Required for O(state=verified).
    type: str
  ttl_minutes:
    description: Maximum lifetime of the Secret from now on, in minutes. kubeadm's default is two hours.
    type: int
    default: 15
  token_id:
    description: ID of a bootstrap token to check as well, which is the part before the dot. Used with
      O(state=verified).
    type: str
    default: ""
  least_minutes:
    description: Minimum remaining lifetime of the Secret and the token, in minutes.
    type: int
    default: 0
  controller_step:
    description: Internal. The action plugin uses it to talk to the module on a delegate host. Tasks must not set it.
    type: dict
requirements:
  - cryptography (on the Ansible host only)
notes:
  - Keys are generated and used only on the Ansible host. If the task is delegated to another host, that host returns
    the encrypted Secret and never receives O(key).
attributes:
  check_mode:
    details: Verifies in the same way, but stores nothing.
  diff_mode:
    support: full
    details: Shows the Secret's expiry, and which Secrets are deleted.
extends_documentation_fragment:
  - quorum.kubeadm.kube_api
  - quorum.kubeadm.attributes
"""

EXAMPLES = r"""
- name: Create a certificate key
  quorum.kubeadm.certificate_key:
  register: __join_key
  no_log: true
  delegate_to: localhost

- name: Verify the uploaded certificates and let them expire in ten minutes
  quorum.kubeadm.certificate_key:
    kubeconfig: "{{ kube_kubeconfig }}"
    state: verified
    key: "{{ __join_key.key }}"
    ttl_minutes: 10
  delegate_to: localhost

- name: Delete the certificates after the last join
  quorum.kubeadm.certificate_key:
    kubeconfig: "{{ kube_kubeconfig }}"
    state: absent
  delegate_to: localhost
"""

RETURN = r"""
key:
  description: The new key, 32 random bytes in hexadecimal. It is a secret, so set C(no_log) on the task.
  returned: when O(state=present)
  type: str
ca_sha256:
  description: Hash of the stored CA's public key, as for C(kubeadm join --discovery-token-ca-cert-hash).
  returned: when O(state=verified)
  type: str
  sample: sha256:8cb2de97839780a412b93877f8507ad6c94f73add17d5d7058e91741c9d5ec78
entries:
  description: Names of the stored certificates and keys that are not empty.
  returned: when O(state=verified)
  type: list
  elements: str
expires:
  description: When the Secret expires, in UTC.
  returned: when O(state=verified)
  type: str
  sample: "2026-01-31T12:15:00Z"
deleted:
  description: Names of the Secrets that were deleted.
  returned: when O(state=absent)
  type: list
  elements: str
"""

from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import x509
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Shell
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import format_time
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import bootstrap_tokens as tokens
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube import uploaded_certs
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import (
    ARGUMENTS,
    KubeApi,
    open_api,
    secret_path,
    token_secrets,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.host_steps import OPTION, STEP_ARGUMENT, RunStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.uploaded_certs import CERTS_SECRET, UPLOAD_AGAIN


def owner_of(api: KubeApi, secret: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the Secret of the token that owns kubeadm-certs. Both expire together."""
    for reference in secret["metadata"].get("ownerReferences") or []:
        if reference["kind"] == "Secret" and reference["name"].startswith(tokens.SECRET_PREFIX):
            found = api.find(secret_path(reference["name"]))
            if found is not None and found["metadata"]["uid"] == reference["uid"]:
                return found
    return None


def check_token(api: KubeApi, token_id: str, least: timedelta) -> None:
    """Refuse a token that does not exist or will not be valid for long enough."""
    secret = api.find(secret_path(tokens.secret_name(tokens.check_id(token_id))))
    why = tokens.expiry_problem(tokens.from_secret(secret) if secret else None, api.now(), least)
    if why:
        step = NextStep("Create another one on a control plane node: ", Shell("kubeadm token create"))
        raise RefusedError(f"Bootstrap token {token_id} {why}", where=api.endpoint, next_step=step)


def require_secret(api: KubeApi) -> dict[str, Any]:
    secret = api.find(secret_path(CERTS_SECRET))
    if secret is None:
        raise RefusedError(f"There is no Secret {CERTS_SECRET}", where=api.endpoint, next_step=UPLOAD_AGAIN)
    return secret


def read_encrypted(api: KubeApi, params: dict[str, Any]) -> dict[str, Any]:
    """Return the Secret's ciphertext and the cluster's CA certificate. Neither reveals a secret."""
    secret = require_secret(api)
    return {
        "data": secret.get("data") or {},
        "version": secret["metadata"]["resourceVersion"],
        "ca_pem": load(params["kubeconfig"]).ca_pem,
    }


def shorten_lifetime(api: KubeApi, params: dict[str, Any], verified_version: str) -> dict[str, Any]:
    """Check the tokens, then bring forward the expiry of the one that owns the Secret."""
    secret = require_secret(api)
    if secret["metadata"]["resourceVersion"] != verified_version:
        what = f"The Secret {CERTS_SECRET} changed while it was being verified"
        raise RefusedError(what, where=api.endpoint, next_step=UPLOAD_AGAIN)
    owner = owner_of(api, secret)
    token, least = tokens.from_secret(owner) if owner else None, timedelta(minutes=params["least_minutes"])
    why = tokens.expiry_problem(token, api.now(), least)
    if owner is None or token is None or why:
        what = f"The Secret {CERTS_SECRET} has expired or will expire soon"
        raise RefusedError(what, where=api.endpoint, found=f"the token that owns it {why}", next_step=UPLOAD_AGAIN)
    if params["token_id"]:
        check_token(api, params["token_id"], least)
    sooner = tokens.earlier_expiry(token.expires, api.now(), timedelta(minutes=params["ttl_minutes"]))
    if sooner:
        version = owner["metadata"]["resourceVersion"]
        data = {"expiration": tokens.encode(format_time(sooner))}
        api.patch(secret_path(owner["metadata"]["name"]), {"metadata": {"resourceVersion": version}, "data": data})
    before = format_time(token.expires) if token.expires else "never"
    after = format_time(sooner) if sooner else before
    return {
        "changed": bool(sooner),
        "expires": after,
        "diff": {"before": f"expires {before}\n", "after": f"expires {after}\n"},
    }


def delete_secrets(api: KubeApi) -> dict[str, Any]:
    """Delete the Secret, the token that owns it, and the tokens of earlier uploads."""
    secret = api.find(secret_path(CERTS_SECRET))
    owners = [found for found in token_secrets(api) if tokens.is_upload_owner(found)]
    secrets = [secret, *owners] if secret else owners
    deleted = [
        found["metadata"]["name"]
        for found in secrets
        if api.delete(secret_path(found["metadata"]["name"]), uid=found["metadata"]["uid"])
    ]
    diff = {"before": "".join(f"Secret {name}\n" for name in deleted), "after": ""}
    return {"changed": bool(deleted), "deleted": deleted, "diff": diff}


SPEC: dict[str, Any] = dict(
    ARGUMENTS,
    kubeconfig={"type": "path", "required": False},
    state={"type": "str", "choices": ["present", "verified", "absent"], "default": "present"},
    key={"type": "str", "no_log": True},
    ttl_minutes={"type": "int", "default": 15},
    token_id={"type": "str", "default": "", "no_log": False},
    least_minutes={"type": "int", "default": 0},
    **STEP_ARGUMENT,
)
RULES: dict[str, Any] = {
    "required_if": [("state", "verified", ("key", "kubeconfig")), ("state", "absent", ("kubeconfig",))]
}
# These options stay on the controller when the task is delegated.
CONTROLLER_ONLY = ("key",)


def run_step(params: dict[str, Any], step: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    """Run one step on the machine that can reach the API."""
    api = open_api(params, dry_run=check_mode)
    if step["name"] == "read":
        return read_encrypted(api, params)
    if step["name"] == "shorten":
        return shorten_lifetime(api, params, step["version"])
    return delete_secrets(api)


def coordinate(params: dict[str, Any], run: RunStep, *, check_mode: bool) -> dict[str, Any]:  # noqa: ARG001 - the steps handle check mode
    """The controller's part: everything that involves the key."""
    if params["state"] == "present":
        key = uploaded_certs.new_key()
        return {"changed": True, "key": key, "diff": {"before": "", "after": "a new certificate key\n"}}
    if params["state"] == "absent":
        return run({"name": "delete"})
    secret_key = uploaded_certs.key_bytes(params["key"])
    encrypted = run({"name": "read"})
    entries = uploaded_certs.decrypt_entries(encrypted["data"], secret_key)
    ca_sha256 = uploaded_certs.check_entries(entries, x509.certificates(encrypted["ca_pem"]))
    result = run({"name": "shorten", "version": encrypted["version"]})
    return result | {"ca_sha256": ca_sha256, "entries": sorted(name for name, value in entries.items() if value)}


def call(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if params[OPTION]:
        return {OPTION: run_step(params, params[OPTION], check_mode=check_mode)}
    return coordinate(params, lambda step: run_step(params, step, check_mode=check_mode), check_mode=check_mode)


def main() -> None:
    # A step carries no key, so one of the two is enough here.
    required_if = [
        ("state", "verified", ("key", OPTION), True),
        ("state", "verified", ("kubeconfig",)),
        ("state", "absent", ("kubeconfig",)),
    ]
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True, required_if=required_if)
    try:
        module.exit_json(**call(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
