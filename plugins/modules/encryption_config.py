#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the configuration that encrypts Secrets in etcd."""

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_config
short_description: (Internal) Create the configuration that encrypts Secrets in etcd
version_added: 0.1.0
description:
  - Writes an EncryptionConfiguration with a new random key, unless the file already exists.
  - The key is created on the node. Results, logs and diffs never contain it.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  path:
    description: Path of the file. It has mode 0600, and a new directory has mode 0700.
    type: path
    default: /etc/kubernetes/encryption/config.yaml
  state:
    description:
      - Only V(present) is supported. Keys are never deleted, because the encrypted data would be lost with them.
    type: str
    choices: [present]
    default: present
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Reports whether a key would be created.
  diff_mode:
    support: full
    details: Shows that a key is created, never the key itself.
"""

EXAMPLES = r"""
- name: Create the key that encrypts Secrets at rest
  quorum.kubeadm.encryption_config:
"""

RETURN = r"""
path:
  description: Path of the file.
  returned: always
  type: str
"""

import os
import secrets

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import (
    encrypts_secrets,
    new_configuration,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import make_folders
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.api_server import MANIFEST as API_MANIFEST
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost

RESTORE_STEP = "Restore it from another control plane node or a backup. Secrets cannot be read without its keys"


def ensure(path: str, *, check_mode: bool) -> bool:
    """Create the file if missing and return whether it was. A file that does not encrypt Secrets is an error."""
    host = KubeadmHost()
    if host.exists(path):
        if not encrypts_secrets(host.read(path)):
            raise InputError(
                "The encryption configuration does not encrypt Secrets",
                where=path,
                found="a file that is not an EncryptionConfiguration for secrets",
                next_step=RESTORE_STEP,
            )
        return False
    if path in (host.read_text(API_MANIFEST) or ""):
        raise InputError(
            "The encryption configuration is missing, but the API server may have used its keys",
            where=path,
            found=f"{API_MANIFEST} refers to it",
            next_step=RESTORE_STEP,
        )
    if not check_mode:
        make_folders(os.path.dirname(path), 0o700)
        host.write(path, new_configuration(secrets.token_bytes), 0o600)
    return True


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "default": "/etc/kubernetes/encryption/config.yaml"},
            "state": {"type": "str", "choices": ["present"], "default": "present"},
        },
        supports_check_mode=True,
    )
    try:
        changed = ensure(module.params["path"], check_mode=module.check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    diff = {"before": "", "after": "(secret: a new key)\n" if changed else ""}
    module.exit_json(changed=changed, path=module.params["path"], diff=diff)


if __name__ == "__main__":
    main()
