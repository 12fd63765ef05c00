#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take a verified etcd snapshot, or verify an existing one."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_snapshot
short_description: Take a verified etcd snapshot, or verify an existing one
version_added: 0.1.0
description:
  - A new snapshot is written to a private directory on the same file system, and gets its final name only after passing
    the checks selected by O(verify). Its trailing SHA-256 is always checked. If a run is interrupted, the next run
    deletes the leftover directory.
  - The snapshot is taken from one member, and includes everything committed at the time of the request.
  - Uses etcdctl if it is installed. Otherwise it uses etcd's JSON gateway, which is many times slower and costs etcd
    more CPU time.
  - A snapshot contains every Secret in the cluster. Files have mode 0600, and a missing directory is created with mode
    0700. The module refuses a directory that other users can write to.
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
options:
  state:
    description:
      - V(saved) takes a snapshot.
      - V(verified) checks the file at O(path). It rejects incomplete or damaged files, and raw copies of a member's
        database.
    type: str
    choices: [saved, verified]
    default: saved
  path:
    description:
      - Absolute path of the snapshot. An older snapshot at this path is replaced once the new one has been verified.
      - Specify either this or O(directory). Required with O(state=verified).
    type: str
    default: ""
  directory:
    description: Directory for snapshots, which are named C(etcd-<cluster>-r<revision>-<UTC time>.db).
    type: str
    default: ""
  cluster:
    description: Cluster name to use in file names. If empty, the etcd cluster ID is used.
    type: str
    default: ""
  verify:
    description:
      - V(none) checks only the SHA-256, so the snapshot's exact revision is unknown.
      - V(status) also reads it with C(etcdutl snapshot status) and checks its revision.
      - V(restore) also test-restores it into a temporary directory, and compares the restored data with the snapshot
        and, if possible, with the member.
      - V(drill) also starts a network-isolated etcd on the restored data, and compares what it serves with the member.
    type: str
    choices: [none, status, restore, drill]
    default: status
  keep:
    description: Number of snapshots of this O(cluster) to keep in O(directory). Older ones are deleted. V(0) keeps all.
    type: int
    default: 0
  minimum_free_bytes:
    description:
      - Bytes that must remain free on the file system. A snapshot needs 1.1 times the database size. O(verify=restore)
        needs 2.5 times the size plus 64 MiB, and O(verify=drill) another 64 MiB.
    type: int
    default: 268435456
  etcdctl:
    description: Path of etcdctl.
    type: str
    default: /usr/bin/etcdctl
  etcdutl:
    description: Path of etcdutl. Required unless O(verify=none).
    type: str
    default: /usr/bin/etcdutl
  etcd:
    description:
      - Path of the etcd binary, for O(verify=drill). If it does not exist, the etcd static pod's image is used.
    type: str
    default: /usr/bin/etcd
  ctr:
    description: Path of C(ctr), which is used to mount that image.
    type: str
    default: /usr/bin/ctr
  wait_seconds:
    description: Seconds to wait for another operation on this host, and for each command to finish.
    type: float
    default: 600.0
extends_documentation_fragment:
  - quorum.kubeadm.etcd_api
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Returns the snapshot's path and the space it needs. Skips the test restore of an existing file.
"""

EXAMPLES = r"""
- name: Take a snapshot, test-restore it, and keep the newest three
  quorum.kubeadm.etcd_snapshot:
    directory: /var/backups/etcd
    verify: restore
    keep: 3

- name: Check whether this file can be restored
  quorum.kubeadm.etcd_snapshot:
    state: verified
    path: /var/backups/etcd/before.db
"""

RETURN = r"""
path:
  description:
    - Path of the snapshot. In check mode, the revision and time in the name can differ from those of a real run.
  returned: success
  type: str
revision:
  description: The snapshot's revision. In check mode and with O(verify=none), this is a lower bound.
  returned: success
  type: int
total_keys:
  description: Number of keys at the newest revision, as etcdutl counts them. Null when etcdutl was not used.
  returned: success
  type: int
size_bytes:
  description: Size of the snapshot or, in check mode, of the member's database.
  returned: success
  type: int
sha256:
  description: SHA-256 of the file. Null in check mode with O(state=saved).
  returned: success
  type: str
etcdutl_hash:
  description: Hexadecimal hash as printed by C(etcdutl snapshot status). Null if etcdutl was not used.
  returned: success
  type: str
drill:
  description: Data served by the etcd started on the snapshot. C(keys) and C(hash) were read at revision C(at).
  returned: with O(verify=drill), unless in check mode
  type: dict
  sample: {revision: 81, at: 81, keys: 40, hash: 7d2f02ab, compacted: -1}
same_as_member:
  description: Whether the restored keys have the same hash as the member's keys at that revision.
  returned: with O(state=saved)
  type: bool
endpoint:
  description: Client URL of the member that the snapshot was taken from.
  returned: with O(state=saved)
  type: str
needed_bytes:
  description: Free bytes required in addition to O(minimum_free_bytes).
  returned: with O(state=saved)
  type: int
free_bytes:
  description: Free bytes before the snapshot was taken.
  returned: with O(state=saved)
  type: int
deleted:
  description: Names of older snapshots that were deleted.
  returned: with O(state=saved)
  type: list
  elements: str
seconds:
  description: Duration in seconds.
  returned: success
  type: float
steps:
  description: The steps that were taken, or would be taken in check mode, in order.
  returned: success
  type: list
  elements: str
"""

import os
from typing import Any, NoReturn

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.etcd.options import OPTIONS, connector
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_specs import check_path
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.lock import operation
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.directory import SnapshotStore
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.etcdutl import SnapshotTools
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.isolated_etcd import etcd_starter
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.run import (
    SnapshotIo,
    choose_saver,
    save,
    verify_file,
)

OWN = {
    "state": {"type": "str", "choices": ["saved", "verified"], "default": "saved"},
    "path": {"type": "str", "default": ""},
    "directory": {"type": "str", "default": ""},
    "cluster": {"type": "str", "default": ""},
    "verify": {"type": "str", "choices": ["none", "status", "restore", "drill"], "default": "status"},
    "keep": {"type": "int", "default": 0},
    "minimum_free_bytes": {"type": "int", "default": 268435456},
    "etcdctl": {"type": "str", "default": "/usr/bin/etcdctl"},
    "etcdutl": {"type": "str", "default": "/usr/bin/etcdutl"},
    "etcd": {"type": "str", "default": "/usr/bin/etcd"},
    "ctr": {"type": "str", "default": "/usr/bin/ctr"},
    "wait_seconds": {"type": "float", "default": 600.0},
}


def work_directory(params: dict[str, Any]) -> str:
    """The directory to work in. Refuses options that contradict each other."""
    problem = ""
    if bool(params["path"]) == bool(params["directory"]):
        problem = "Specify either `path` or `directory`"
    elif params["state"] == "verified" and not params["path"]:
        problem = "Set `path` to the file to verify"
    elif params["path"] and params["keep"]:
        problem = "Use `keep` only with `directory`"
    elif min(params["keep"], params["minimum_free_bytes"], params["wait_seconds"]) < 0:
        problem = "Specify 0 or more for `keep`, `minimum_free_bytes` and `wait_seconds`"
    if problem:
        raise InputError("These options cannot be used together", next_step=problem)
    return check_path(params["directory"]) if params["directory"] else os.path.dirname(check_path(params["path"]))


def no_etcd(*_args: str) -> NoReturn:
    """Never called: verifying a file needs no etcd member."""
    raise AssertionError("verifying a file must not contact etcd")


def run(params: dict[str, Any], *, check_mode: bool) -> dict[str, Any]:
    store = SnapshotStore(work_directory(params))
    tools = SnapshotTools(Host(), check_path(params["etcdctl"]), check_path(params["etcdutl"]), params["wait_seconds"])
    start = etcd_starter(tools.host, params) if params["verify"] == "drill" else None
    if params["state"] == "verified":
        return verify_file(SnapshotIo(store, tools, no_etcd, no_etcd, start=start), params, check_mode=check_mode)
    io = SnapshotIo(store, tools, connector(params), choose_saver(tools, store, params), start=start)
    return save(io, params, check_mode=check_mode)


def main() -> None:
    module = AnsibleModule(argument_spec={**OWN, **OPTIONS}, supports_check_mode=True)
    params = module.params
    try:
        if module.check_mode:
            result = run(params, check_mode=True)
        else:
            with operation(params["wait_seconds"]):
                result = run(params, check_mode=False)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    module.exit_json(**result)


if __name__ == "__main__":
    main()
