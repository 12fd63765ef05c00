# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a backup on the controller, and plan the restore of a lost cluster from it. Changes nothing.

Used by the `restore_cluster` playbook. Reads the snapshot and the PKI archive on the controller, and the results that
the control planes and etcd hosts have registered under `data_register`. Fails if a file is damaged or incomplete, an
encryption key that the snapshot needs is not in the archive, the etcd of `kube_version` cannot read the snapshot, the
controller's clock is wrong, `acknowledge` is not the required text, or an external etcd machine still has data. Never
changes a host, and never returns a private key. Warns if `kube_version` differs from the Kubernetes version of the
backup.

Options:
    hosts: Names of all etcd hosts.
    control_planes: Names of all control planes.
    addresses: Addresses of all etcd hosts and control planes, by name.
    acknowledge: The confirmation text that a run without this option printed. It acknowledges the data loss.
    min_revision: Resume above this etcd revision, even if the clock suggests a lower one.
    ignore_keys: Encryption keys, like `secretbox:key1`, whose absence does not stop the restore.
    data_register: Name under which the control planes and etcd hosts registered `etcd_restore` with `state=examined`.
    snapshot: Path of the snapshot on the controller.
    pki_archive: Path of a control plane's decrypted PKI archive on the controller.
    first: The control plane that starts the cluster.
    kube_version: The Kubernetes version of the restored cluster.
    etcd_version: Its version of etcd, if not the pinned one.
    encryption_at_rest: Whether the API servers use the archive's encryption configuration.
    custom_encryption: Whether the API servers use an encryption configuration that you provide. Its keys are not
        checked.

Results:
    plan: `members`, name to peer URL, and `token` of the new etcd cluster; `prepare`, the members that have not
        restored the snapshot yet; `sha256` of the snapshot. `ca_pem`, the certificate of the cluster's CA;
        `retired_keys`, names of the retired encryption keys that the snapshot needs; `warnings`. `resumes`, whether an
        earlier run has already started the first control plane on this snapshot. `ends_rotation`, whether the records
        of a CA rotation are deleted. `extended_cas`, the certificates that replace the archive's expired CAs, by path.
        `kube_version` of the backup, empty if it is unknown.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.releases.chosen_versions import chosen_release
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.cluster_plan import (
    ClusterRestoreRequest,
    etcd_machines,
    plan_cluster_restore,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.restore.pki_archive import CLUSTER_CA, without_rotation
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.backup_files import read_backup, read_pki
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.host_results import restore_hosts
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.restore.plan_action import (
    SHARED_OPTIONS,
    new_token,
)

SHARED = ("hosts", "control_planes", "addresses", "acknowledge", "min_revision", "ignore_keys", "data_register")
OPTIONS: dict[str, Any] = {
    **{name: SHARED_OPTIONS[name] for name in SHARED},
    "snapshot": {"type": "path", "required": True},
    "pki_archive": {"type": "path", "required": True},
    "first": {"type": "str", "required": True},
    "kube_version": {"type": "str", "required": True},
    "etcd_version": {"type": "str", "default": ""},
    "encryption_at_rest": {"type": "bool", "default": True},
    "custom_encryption": {"type": "bool", "default": False},
}


def plan(options: Mapping[str, Any], hostvars: Mapping[str, Any]) -> dict[str, Any]:
    if options["first"] not in options["control_planes"]:
        raise InputError(
            "The restore has to start on a control plane node",
            where="restore_host",
            found=options["first"],
            next_step=Rerun(restore_host="HOST").saying(
                f"Set restore_host to one of {', '.join(options['control_planes'])}"
            ),
        )
    # Read the clock before the files, which can take minutes: it is compared with the times that the hosts reported.
    now = time.time()
    token = new_token(options, now)
    hosts = restore_hosts({**options, "etcd_register": ""}, hostvars)
    request = ClusterRestoreRequest(
        first=options["first"],
        etcd_version=chosen_release(options["kube_version"], {"etcd": options.get("etcd_version")}).etcd,
        encryption_at_rest=options["encryption_at_rest"],
        ignored_keys=tuple(as_names(options["ignore_keys"])),
        confirmation=options["acknowledge"],
        kube_version=options["kube_version"],
    )
    external_etcd = bool(etcd_machines(hosts))
    pki = read_pki(options["pki_archive"], etcd_ca=not external_etcd)
    backup = read_backup(
        options["snapshot"], pki, custom_encryption=options["custom_encryption"], external_etcd=external_etcd
    )
    planned = plan_cluster_restore(hosts, backup, request, now, token)
    ca_pem = {**without_rotation(pki), **backup.extended_cas}[CLUSTER_CA]
    return {
        **asdict(planned),
        "sha256": backup.sha256,
        "kube_version": backup.kube_version,
        "ca_pem": ca_pem,
        "extended_cas": backup.extended_cas,
    }


class Step(StepAction):
    """Fails unless the cluster can be restored from these files."""

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(OPTIONS)
        try:
            planned = plan(plain(options), (task_vars or {})["hostvars"])
        except KubeadmError as exc:
            return {**result, "changed": False, "failed": True, **exc.result()}
        for warning in planned["warnings"]:
            self.messages.warning(warning.removeprefix("WARNING: "))
        return {**result, "changed": False, "plan": plain(planned)}
