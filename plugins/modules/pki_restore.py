#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore a cluster's PKI from an archive on a fresh control plane node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pki_restore
short_description: (Internal) Restore a cluster's PKI from an archive on a fresh control plane node
version_added: 0.1.0
description:
  - Writes the cluster, front proxy and etcd CAs with their keys, the service account keys, and any current and retired
    encryption keys in the archive. kubeadm regenerates all other certificates.
  - Also writes the CA's chain and the former CAs. Of an archive that was taken during a CA rotation, it writes only the
    CAs and the service account key that were signing.
  - Fails before writing anything if the archive is missing a file, if a certificate does not match its key, or if the
    host has another cluster's PKI.
  - Keys are created with mode 0600, and never appear in a result, log or diff.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  archive:
    description: Path of the tar archive on this host, optionally compressed, with paths under C(/etc/kubernetes).
    type: path
    required: true
  etcd_ca:
    description: Whether to restore the etcd CA. Set to V(false) with external etcd, whose hosts hold that CA.
    type: bool
    default: true
  retired_keys:
    description: Names of retired encryption keys in the archive that the API server needs to read an older snapshot.
    type: list
    elements: str
    default: []
  extended_cas:
    description: Certificates that replace expired CAs of the archive, by path such as C(pki/ca.crt). Their keys stay.
    type: dict
    default: {}
  paths:
    description: Other files to restore if the archive has them, by absolute path. Directories are ignored.
    type: list
    elements: str
    default: []
  wait_seconds:
    description: Seconds to wait for another operation on this host.
    type: float
    default: 60.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Checks the archive and the host, and returns what would be written.
"""

EXAMPLES = r"""
- name: Restore the cluster's CAs
  quorum.kubeadm.pki_restore:
    archive: /var/lib/quorum-kubeadm/restore/pki.tar.gz
"""

RETURN = r"""
written:
  description: Files under C(/etc/kubernetes) that were written, or would be. Empty if all of them already existed.
  returned: success
  type: list
  elements: str
ca:
  description: SHA-256 fingerprint of the cluster's CA.
  returned: success
  type: str
encryption:
  description: Whether the archive contains an encryption configuration.
  returned: success
  type: bool
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import check_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host import KubeadmHost
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.host_files import write_host_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import (
    ENCRYPTION_CONFIG,
    KEY_PAIRS,
    check_archive,
    listed_files,
    missing_files,
    read_archive,
    with_retired_keys,
    without_rotation,
    write_files,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.cluster_ca import fingerprint


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    path, host = check_path(params["archive"]), KubeadmHost()
    archived = without_rotation(read_archive(path, etcd_ca=params["etcd_ca"]))
    archived = {name: params["extended_cas"].get(name, text) for name, text in archived.items()}
    files = with_retired_keys(archived, params["retired_keys"], path)
    check_archive(files, host, path, etcd_ca=params["etcd_ca"])
    names = missing_files(files, host)
    others = write_host_files(host, listed_files(path, params.get("paths") or ()), (), check_mode=check_mode)
    if not check_mode:
        write_files(files, host, names)
    ca = fingerprint(files[KEY_PAIRS[0][0]].encode())
    return {"changed": bool(names or others), "written": names, "ca": ca, "encryption": ENCRYPTION_CONFIG in files}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "archive": {"type": "path", "required": True},
            "etcd_ca": {"type": "bool", "default": True},
            "retired_keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
            "extended_cas": {"type": "dict", "default": {}},
            "paths": {"type": "list", "elements": "str", "default": []},
            "wait_seconds": {"type": "float", "default": 60.0},
        },
        supports_check_mode=True,
    )
    try:
        if module.check_mode:
            module.exit_json(**run(module.params, check_mode=True))
        with operation(module.params["wait_seconds"]):
            result = run(module.params, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
