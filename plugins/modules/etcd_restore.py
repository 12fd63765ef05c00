#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore etcd's data on a host as a member of a new cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_restore
short_description: (Internal) Restore etcd's data on a host as a member of a new cluster
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - Restores etcd after a permanent loss of quorum, or from a snapshot. Without a snapshot, one survivor's data becomes
    a single-member cluster, including every acknowledged write. With a snapshot, one or more members are restored from
    the same file.
  - The restored cluster gets new IDs and higher revisions, so watches and API server caches never go backwards.
  - The old data is renamed to C(member-removed-<UTC time>) and never deleted. An interrupted run can be repeated.
  - Does not check whether quorum is lost, and does not stop any service. The C(recover_quorum.yml) and
    C(restore_etcd.yml) playbooks do that first.
options:
  state:
    description:
      - V(examined) reports which data this host has and how old it is. Changes nothing.
      - V(prepared) builds the restored data next to the old data. Without O(snapshot), etcd must be stopped first.
      - V(activated) renames the old data and moves the prepared data into place. etcd must be stopped first, unless it
        is already running on the restored data identified by O(token).
    type: str
    choices: [examined, prepared, activated]
    required: true
  snapshot:
    description:
      - Absolute path of the snapshot to restore. Without it, the data in O(data_dir) is restored.
      - With V(state=examined), a missing or unusable file fails the module, but all other values are still returned.
    type: str
    default: ""
  name:
    description: Name of this member, which is its inventory hostname. Required with V(state=prepared).
    type: str
    default: ""
  peer_url:
    description:
      - Peer URL of this member, for restoring a single-member cluster. V(state=prepared) requires this or
        O(initial_members).
    type: str
    default: ""
  initial_members:
    description:
      - Peer URL of each member of the new cluster, by name. Must be identical on every host. Requires O(snapshot).
    type: dict
    default: {}
  token:
    description:
      - Token of the new cluster, identical on every host and never used before. Required for more than one member.
        Revisions exceed those of earlier restores only if the token has the form C(quorum-<Unix time>-<random>).
      - With V(state=activated), data with this token that is already in place is kept, even if etcd has been started on
        it. This lets an interrupted run continue.
    type: str
    default: ""
  sha256:
    description: Expected SHA-256 checksum of the snapshot. The module fails on a mismatch.
    type: str
    default: ""
  others:
    description: URLs of other members. With V(state=examined), RV(answering) lists those that accept connections.
    type: list
    elements: str
    default: []
  log:
    description:
      - How much of the member's WAL V(state=examined) reads. V(beginning) identifies the cluster that the data belongs
        to, but not its last entry. V(whole) can read hundreds of megabytes.
    type: str
    choices: [whole, beginning]
    default: whole
  data_dir:
    description: etcd's data directory. The restored data is built inside it, so that a rename can activate it.
    type: str
    default: /var/lib/etcd
  etcd:
    description:
      - Path of the etcd binary, which must be the version that wrote the data. If it is missing, the static pod's image
        is used.
    type: str
    default: /usr/bin/etcd
  etcdutl:
    description: Path of etcdutl.
    type: str
    default: /usr/bin/etcdutl
  ctr:
    description: Path of C(ctr), which is used to mount the image.
    type: str
    default: /usr/bin/ctr
  minimum_free_bytes:
    description: Bytes that must remain free on the file system after the restore.
    type: int
    default: 268435456
  wait_seconds:
    description: Seconds to wait for another operation on this host, and for each command to finish.
    type: float
    default: 600.0
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Checks everything and returns the steps. Nothing is restored.
"""

EXAMPLES = r"""
- name: Find out how old this survivor's data is
  quorum.kubeadm.etcd_restore:
    state: examined

- name: Prepare a single-member cluster from this host's data
  quorum.kubeadm.etcd_restore:
    state: prepared
    name: cp1
    peer_url: https://192.0.2.11:2380

- name: Restore a snapshot as one of three members
  quorum.kubeadm.etcd_restore:
    state: prepared
    name: cp1
    snapshot: /var/backups/etcd/before.db
    token: quorum-1795824000-5f3a
    initial_members:
      cp1: https://192.0.2.11:2380
      cp2: https://192.0.2.12:2380
      cp3: https://192.0.2.13:2380

- name: Activate the prepared data
  quorum.kubeadm.etcd_restore:
    state: activated
"""

RETURN = r"""
steps:
  description: The steps that were taken, or would be taken in check mode, in order. Empty if there was nothing to do.
  returned: success
  type: list
  elements: str
etcd:
  description:
    - State of the data directory. C(data) says whether it has any data, C(runs) whether etcd is running on it, and
      C(damage) what is wrong with it. C(cluster_id), C(member_id), C(last_term), C(last_index), C(term) and C(commit)
      come from the WAL. C(uncommitted) is the number of entries not marked as committed, and C(written) the time of the
      last write in seconds.
    - C(phase) is V(none), V(prepared), or V(activated) until etcd is started on the restored data. C(restored)
      describes the source of that data. C(record) describes the source of the active data, and remains available after
      etcd has started.
  returned: success
  type: dict
answering:
  description: The URLs in O(others) that accept connections.
  returned: with V(state=examined)
  type: list
  elements: str
ca:
  description: SHA-256 fingerprint of the cluster's CA on this host; empty when there is none.
  returned: with V(state=examined)
  type: str
other_cas:
  description: Fingerprints of the cluster's former CAs, and of the second CA of an unfinished rotation.
  returned: with V(state=examined)
  type: list
  elements: str
rotated:
  description: Whether this host has former CAs, or is in a CA rotation.
  returned: with V(state=examined)
  type: bool
service:
  description: Whether this host runs etcd as a service.
  returned: with V(state=examined)
  type: bool
expired:
  description: Names of the expired certificates that etcd or the API server needs.
  returned: with O(state=examined)
  type: list
  elements: str
leak_group:
  description: The temporary group of admin.conf while a leaked one is shut out; otherwise empty.
  returned: with O(state=examined)
  type: str
restart_interrupted:
  description: Whether a restart of the static pods was interrupted, and nothing has fenced them since.
  returned: with O(state=examined)
  type: bool
pods:
  description: The static pods, as M(quorum.kubeadm.static_pods_hold) returns them (C(known), C(held), C(runs)).
  returned: with V(state=examined)
  type: dict
etcdutl:
  description: Version of etcdutl; empty when it is not installed.
  returned: with V(state=examined)
  type: str
free_bytes:
  description: Free bytes on the file system of O(data_dir). C(needed_bytes) is the space V(prepared) would need there.
  returned: with V(state=examined)
  type: int
revision:
  description: The newest revision in O(data_dir); 0 if it cannot be read.
  returned: with V(state=examined)
  type: int
clock:
  description: The host's time, in seconds since the epoch.
  returned: with V(state=examined)
  type: float
unfinished:
  description: The names of the operations that are unfinished on this host.
  returned: with V(state=examined)
  type: list
  elements: str
encryption:
  description: Names and hashes of the API server's encryption keys (C(config)) and of C(retired) ones, never secrets.
  returned: with V(state=examined)
  type: dict
snapshot:
  description:
    - The snapshot's C(path), C(revision), C(total_keys), C(size), C(sha256) and time (C(taken)).
    - C(version) is the version of the etcd that wrote it, empty before 3.6. C(authorities) lists the SHA-256
      fingerprints of the cluster CAs in it. With V(state=examined), C(encryption_keys) counts the objects per key,
      and C(compressible) says whether compression halves the file.
  returned: success
  type: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils import fast_imports  # noqa: F401 - side effect  # pylint: disable=unused-import
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import check_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.data_dir_run import activate, prepare
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.host import examine_host, restore_io

SPEC: dict[str, Any] = {
    "state": {"type": "str", "choices": ["examined", "prepared", "activated"], "required": True},
    "snapshot": {"type": "str", "default": ""},
    "name": {"type": "str", "default": ""},
    "peer_url": {"type": "str", "default": ""},
    "initial_members": {"type": "dict", "default": {}},
    "token": {"type": "str", "default": "", "no_log": False},
    "sha256": {"type": "str", "default": ""},
    "others": {"type": "list", "elements": "str", "default": []},
    "log": {"type": "str", "choices": ["whole", "beginning"], "default": "whole"},
    "data_dir": {"type": "str", "default": "/var/lib/etcd"},
    "etcd": {"type": "str", "default": "/usr/bin/etcd"},
    "etcdutl": {"type": "str", "default": "/usr/bin/etcdutl"},
    "ctr": {"type": "str", "default": "/usr/bin/ctr"},
    "minimum_free_bytes": {"type": "int", "default": 268435456},
    "wait_seconds": {"type": "float", "default": 600.0},
}


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    if params["snapshot"]:
        check_path(params["snapshot"])
    io = restore_io(params)
    if params["state"] == "examined":
        return examine_host(io, params)
    if params["state"] == "prepared":
        return prepare(io, params, check_mode=check_mode)
    return activate(io, params["token"], check_mode=check_mode)


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    params = module.params
    try:
        if module.check_mode or params["state"] == "examined":
            result = run(params, check_mode=True)
            (module.fail_json if result.get("failed") else module.exit_json)(**result)
        with operation(params["wait_seconds"]):
            result = run(params, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
