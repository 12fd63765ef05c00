#!/usr/bin/python
# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up etcd and the PKI now, or report the result of the last backup."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_backup
short_description: Back up etcd and the PKI now, or report the result of the last backup
version_added: 0.1.0
author:
  - quorum.kubeadm contributors (@quorum-kubeadm)
description:
  - A backup consists of a snapshot, verified in the same way as by M(quorum.kubeadm.etcd_snapshot), an archive of the
    host's PKI, and a manifest with the checksums of both. The manifest is written last.
  - Each copy is read back from its destination and compared before it gets its final name. Old backups are deleted only
    at destinations that received the new one, and the last backup is never deleted.
  - Settings are read from O(config) on the host. The C(etcd_backup) role writes that file and installs a timer that
    runs the same code.
options:
  state:
    description:
      - V(created) takes a backup now, even if a recent one exists. If another host is taking one, it waits.
      - V(registered) creates the host's SSH key, registers the host in etcd, and returns RV(identity).
      - V(paired) lets the host exchange copies with O(peers), and returns RV(identity).
      - V(unpaired) stops exchanging copies with O(hosts).
      - V(purged) deletes control plane PKI archives from an etcd host if they are listed in O(archives).
      - V(queried) reports the result of the last run on this host. Changes nothing.
    type: str
    choices: [created, registered, paired, unpaired, purged, queried]
    required: true
  peers:
    description:
      - With V(paired), the RV(identity) values of other hosts. Hosts that take a different kind of backup are ignored.
    type: list
    elements: dict
    default: []
  hosts:
    description:
      - With V(unpaired), the hosts to unpair. With V(paired), a non-empty list unpairs all hosts that are not in it.
    type: list
    elements: str
    default: []
  archives:
    description: With V(purged), the RV(archives) values returned by the control plane nodes.
    type: list
    elements: str
    default: []
  config:
    description: Path of the backup configuration file on the host.
    type: path
    default: /etc/quorum-kubeadm/etcd-backup.json
extends_documentation_fragment:
  - quorum.kubeadm.attributes
attributes:
  check_mode:
    details: Checks etcd and the disk, and returns the steps without taking a backup.
"""

EXAMPLES = r"""
- name: Back up now
  quorum.kubeadm.etcd_backup:
    state: created

- name: Read the result of the last backup
  quorum.kubeadm.etcd_backup:
    state: queried
  register: backup
"""

RETURN = r"""
status:
  description: Result of the last run on this host, or null if there has been none.
  returned: with O(state=queried), and with O(state=created) unless in check mode
  type: dict
  sample:
    host: cp1
    result: taken
    newest: {name: etcd-prod-r4711-20260131T060000Z, at: 1769839200.0, by: cp1, revision: 4711}
summary:
  description: Lines for people that name the new backup, its size and its copies.
  returned: with O(state=created) unless in check mode
  type: list
  elements: str
stored:
  description: The newest backup on this host's disk, whether its own or a peer's copy. Null if there is none.
  returned: with O(state=queried)
  type: dict
timer_enabled_at:
  description: When the timer was enabled, in seconds since the epoch. Null if it is disabled.
  returned: with O(state=queried)
  type: float
steps:
  description: The steps that would be taken, in order.
  returned: with O(state=created) in check mode
  type: list
  elements: str
needed_bytes:
  description: Free bytes required in the backup directory.
  returned: with O(state=created) in check mode
  type: int
hosts:
  description: The peers that store copies of this host's backups.
  returned: with O(state=registered)
  type: list
  elements: str
identity:
  description: The host's address and public keys. Null in check mode, and if the host accepts no copies.
  returned: with O(state=registered) or O(state=paired)
  type: dict
archives:
  description: The SHA-256 of each PKI archive stored on a control plane node with external etcd.
  returned: with O(state=registered)
  type: list
  elements: str
misplaced:
  description: Paths of control plane PKI archives found on this etcd host.
  returned: with O(state=registered), O(state=purged) or O(state=queried)
  type: list
  elements: str
unencrypted:
  description:
    - Destinations outside the cluster that receive the PKI unencrypted. Empty if the configuration allows that.
  returned: with O(state=queried)
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import run as backup_run
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup import states
from ansible_collections.quorum.kubeadm.plugins.module_utils.backup.run import BackupIo, read_config
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.file_cache import json_object
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.host import Host


def make_backup(io: BackupIo, path: str, *, check_mode: bool) -> dict[str, Any]:
    if check_mode and not io.host.exists(path):
        return {
            "changed": True,
            "needed_bytes": 0,
            "steps": ["take a backup once backups are configured on this host"],
        }
    config = read_config(io.host, path)
    if check_mode:
        return {"changed": True, **backup_run.plan_backup(io, config)}
    status = backup_run.run(io, config, forced=True)
    problems = backup_run.problems(status)
    if problems:
        raise CommandError(
            "The backup or one of its copies failed",
            where=config.host,
            found="; ".join(problems),
            next_step=NextStep("Fix these problems, then run ", Playbook("backup_etcd"), ". The timer will also retry"),
        )
    summary = status.taken.summary() if status.taken else []
    return {"changed": True, "status": json_object(status.text()), "summary": summary}


def main() -> None:
    strings: dict[str, Any] = {"type": "list", "elements": "str", "default": []}
    choices = ["created", "registered", "paired", "unpaired", "purged", "queried"]
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": choices, "required": True},
            "peers": {"type": "list", "elements": "dict", "default": []},
            "hosts": strings,
            "archives": strings,
            "config": {"type": "path", "default": "/etc/quorum-kubeadm/etcd-backup.json"},
        },
        supports_check_mode=True,
    )
    params, io, check_mode = module.params, BackupIo(Host()), module.check_mode
    try:
        if params["state"] == "created":
            result = make_backup(io, params["config"], check_mode=check_mode)
        else:
            result = states.STATES[params["state"]](io, params, check_mode=check_mode)
    except KubeadmError as exc:
        module.fail_json(**exc.result())
    if params["state"] == "purged" and result["misplaced"]:
        module.warn(states.only_copies_warning(result["misplaced"]))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
