#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read one part of a snapshot. The action plugin calls this module until it has the whole file."""

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot_fetch
short_description: (Internal) Copy an etcd snapshot from a machine to the Ansible host
version_added: 0.5.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - With C(become), M(ansible.builtin.fetch) holds several copies of the whole file in memory, on the host and on the
    Ansible host. This module reads it in parts instead. Changes nothing on the machine.
options:
  src:
    description: Absolute path of the snapshot on the host.
    type: str
    required: true
  dest:
    description: Path on the Ansible host, in a directory that exists. The file gets mode V(0600).
    type: str
    required: true
  compress:
    description: Whether to use SSH's compression, if it is configured. With C(become), it is always used.
    type: bool
    default: true
    version_added: 0.6.0
  offset:
    description: The first byte to read. Set by the action plugin.
    type: int
    default: 0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Copies nothing.
"""

EXAMPLES = r"""
- name: Fetch a snapshot
  quorum.kubeadm.snapshot_fetch:
    src: /var/backups/etcd/snapshot.db
    dest: /srv/private/snapshot.db
"""

RETURN = r"""
size:
  description: The size of the snapshot in bytes.
  returned: success, except in check mode
  type: int
"""

import base64
import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError

PART_BYTES = 16 << 20
SPEC: dict[str, Any] = {
    "src": {"type": "str", "required": True},
    "dest": {"type": "str", "required": True},
    "compress": {"type": "bool", "default": True},
    "offset": {"type": "int", "default": 0},
}


def read_part(path: str, offset: int) -> dict[str, Any]:
    try:
        with open(path, "rb") as stream:
            stream.seek(offset)
            part = base64.b64encode(stream.read(PART_BYTES)).decode()
            return {"part": part, "size": os.fstat(stream.fileno()).st_size}
    except OSError as exc:
        step = "Choose a snapshot that exists on this host"
        raise InputError("The snapshot cannot be read", where=path, found=str(exc), next_step=step) from exc


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    try:
        result = read_part(module.params["src"], module.params["offset"])
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
