#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage the keys in a control plane's encryption configuration."""

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_key
short_description: (Internal) Manage the keys in a control plane node's encryption configuration
version_added: 0.1.0
description:
  - Returns the keys in this host's encryption configuration and those loaded by its running API server. Keys are
    identified by name and by a fingerprint (C(mark)). Results, logs and diffs never contain a secret.
  - With V(state=present) it writes the keys in the given order. The first key encrypts, all of them decrypt. An API
    server reads the file only when it starts, so restart it afterwards.
  - Drops a key only if it is listed in O(unused). The old file is then kept next to the new one as
    C(retired-TIME.yaml), because older etcd snapshots need it.
  - Used by the C(rotate_encryption_key) playbook, which first checks that each step is safe.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  path:
    description: Path of the encryption configuration. It is replaced atomically and has mode 0600.
    type: path
    default: /etc/kubernetes/encryption/config.yaml
  state:
    description: V(present) writes the keys in the given order. V(queried) only reads the file.
    type: str
    choices: [queried, present]
    required: true
  keys:
    description: Key names, in the order to write them.
    type: list
    elements: str
    default: []
  make:
    description: The key in O(keys) to generate if neither this host nor O(source_b64) has it.
    type: str
    default: ""
  unused:
    description: Names of keys that may be dropped, because no value in etcd needs them.
    type: list
    elements: str
    default: []
  source:
    description: A file on this host, such as C(retired-TIME.yaml). Missing keys are taken from it.
    type: path
  source_b64:
    description:
      - Another control plane node's configuration, base64-encoded. Keys missing on this host are taken from it.
    type: str
    default: ""
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns the keys that the file would have.
  diff_mode:
    support: full
    details: Shows the names of the keys, never their secrets.
"""

EXAMPLES = r"""
- name: Add a second key that the API server can read
  quorum.kubeadm.encryption_key:
    state: present
    keys: [key1, key2]
    make: key2
"""

RETURN = r"""
keys:
  description: The keys in the file, in order, each with C(name) and C(mark).
  returned: success
  type: list
  elements: dict
loaded:
  description: Keys loaded by the running API server. Null if it is not running, empty if they cannot be determined.
  returned: success
  type: list
  elements: dict
rest:
  description: Everything in the configuration except the keys. Use it to compare control plane nodes.
  returned: success
  type: str
resources:
  description: The encrypted resources.
  returned: success
  type: list
  elements: str
kept:
  description: Path of the old file with the dropped keys. Empty when none was dropped.
  returned: success
  type: str
"""

import secrets
import time
from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.yaml_source import load_yaml
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import host as encryption_host
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import (
    EncryptionConfig,
    new_secret,
    parse,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pod_host import StaticPodHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.static_pods import API


def parse_source(source_b64: str) -> dict[str, str]:
    """The secrets in another host's file, by key name."""
    return dict(encryption_host.decode_config(source_b64).secrets) if source_b64 else {}


def new_secrets(config: EncryptionConfig, params: dict[str, Any]) -> dict[str, str]:
    """Collect the secrets of keys that this host lacks. Raises before any change if one is unavailable."""
    local = encryption_host.read_config(params["source"]).secrets if params.get("source") else {}
    source = {**local, **parse_source(params["source_b64"])}
    found: dict[str, str] = {}
    for name in params["keys"]:
        if name in config.secrets:
            if source.get(name, config.secrets[name]) != config.secrets[name]:
                raise RefusedError(
                    f"Another control plane node has a different key named {name}",
                    where=params["path"],
                    found="two secrets",
                    next_step="Compare the files of all control plane nodes. Keep the key that the values in etcd need",
                )
        elif name in source:
            found[name] = source[name]
        elif name == params["make"]:
            found[name] = new_secret(secrets.token_bytes)
        else:
            raise InputError(
                f"There is no secret for the key {name}",
                where=params["path"],
                next_step="Specify source, source_b64 or make",
            )
    return found


def require_droppable(config: EncryptionConfig, params: dict[str, Any]) -> list[str]:
    """Return the keys to drop, each of which must be listed in `unused`."""
    dropped = [name for name in config.secrets if name not in params["keys"]]
    needed = sorted(set(dropped) - set(params["unused"]))
    if needed or not params["keys"] or len(set(params["keys"])) != len(params["keys"]):
        raise RefusedError(
            "This would remove a key that data in etcd may still be encrypted with",
            where=params["path"],
            found=f"{', '.join(needed) or 'no keys, or the same name twice'}",
            next_step="List every key of the file in `keys`, or in `unused` if no value in etcd needs them",
        )
    return dropped


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    path = params["path"]
    if params["state"] == "queried":
        encryption_host.require_in_use(path, StaticPodHost().manifests().get(API, ""))
    config = encryption_host.read_config(path)
    before, kept = config.keys, ""
    if params["state"] == "present":
        dropped = require_droppable(config, params)
        text = config.text(params["keys"], new_secrets(config, params))
        config = parse(load_yaml(text), path)
        if not check_mode:
            encryption_host.remove_leftovers(path)
        if not check_mode and config.keys != before:
            kept = encryption_host.archive_config(path, time.time()) if dropped else ""
            KubeadmHost().write(path, text, 0o600)
    running = encryption_host.read_loaded_config(path)
    names = ["".join(f"{key.name}\n" for key in keys) for keys in (before, config.keys)]
    return {
        "changed": config.keys != before,
        "keys": [asdict(key) for key in config.keys],
        "loaded": None if running is None else [asdict(key) for key in running.keys],
        "rest": config.other_settings,
        "resources": list(config.resources),
        "kept": kept,
        "diff": dict(zip(("before", "after"), names)),
    }


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "default": "/etc/kubernetes/encryption/config.yaml"},
            "state": {"type": "str", "choices": ["queried", "present"], "required": True},
            "keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
            "make": {"type": "str", "default": ""},
            "unused": {"type": "list", "elements": "str", "default": []},
            "source": {"type": "path"},
            "source_b64": {"type": "str", "default": "", "no_log": True},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(**run(module.params, check_mode=module.check_mode))
    except KubeadmError as exc:
        module.fail_json(**exc.result())


if __name__ == "__main__":
    main()
