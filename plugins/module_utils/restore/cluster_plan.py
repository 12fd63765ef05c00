# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the restore of a lost cluster: check that the backup files match, and choose the hosts that restore etcd. Pure.

The plan of `site` checks the machines. This plan checks what `site` cannot see.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..certificates.unfinished_rotation import EXTEND
from ..common.next_steps import THEN_RERUN, NextStep, Playbook, Rerun, fix_first
from ..common.version import known_version
from ..errors import RefusedError
from ..host.operations import CA_ROTATION
from .credentials import READMIT, expiry_problems
from .data_dir_plan import initial_cluster
from .keys import HostKeys, KeyPlan, plan_keys
from .restore_facts import RestoreHost, find_progress, is_readable, usable_progress
from .revisions import revision_problems
from .summary import OLD_TOKENS

ARCHIVE = "the PKI archive"
FIND_IN_BACKUPS = "Use the PKI archive that a control plane node made at the time of the snapshot"
NOT_RESTORED = "The cluster cannot be restored; nothing was changed"
RESUMED = (
    "This snapshot has already been restored, so this run only finishes the restore. To discard what was written "
    "since, use restore_etcd."
)
DURING_ROTATION = (
    "The PKI archive was taken during a CA rotation. The restored control plane nodes trust only the keys that were "
    "signing then, and the rotation does not continue. Other nodes keep their files: remove and rejoin each of them, "
    "because it may still trust the other CA or have a certificate from it."
)


@dataclass(frozen=True)
class BackupFiles:
    """The snapshot and the PKI archive on the controller."""

    sha256: str
    revision: int
    etcd_version: str  # the version that wrote the snapshot; empty before 3.6
    needed_keys: Mapping[str, int]
    keys: HostKeys  # the keys in the archive
    is_same_ca: bool = True
    kube_version: str = ""  # empty if the backup does not record it
    is_rotated: bool = False  # the archive has former CAs
    is_rotating: bool = False  # it was taken during a CA rotation
    admin_group: str = ""  # see temporary_admin_group
    # The archive's expired CAs, reissued with their keys, by path.
    extended_cas: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class ClusterRestoreRequest:
    first: str  # the control plane that starts the cluster
    etcd_version: str  # the version that the members will run
    encryption_at_rest: bool = True
    ignored_keys: tuple[str, ...] = ()
    confirmation: str = ""
    kube_version: str = ""


@dataclass(frozen=True)
class ClusterRestorePlan:
    token: str
    members: Mapping[str, str] = field(default_factory=dict)  # name to peer URL
    prepare: tuple[str, ...] = ()  # members that have not restored the snapshot yet
    retired_keys: tuple[str, ...] = ()  # keys to add to the archive's encryption configuration
    warnings: tuple[str, ...] = ()
    resumes: bool = False  # an earlier run has restored this snapshot and started the first control plane
    ends_rotation: bool = True  # the first control plane has no record of a CA rotation, so none can continue


def etcd_machines(hosts: Sequence[RestoreHost]) -> list[RestoreHost]:
    """Empty if etcd runs on the control planes."""
    return [host for host in hosts if host.etcd_host and not host.control_plane]


def _plan_keys(backup: BackupFiles, request: ClusterRestoreRequest) -> KeyPlan:
    config = backup.keys.config
    needed = sorted(set(backup.needed_keys) - set(request.ignored_keys))
    if needed and config and config.marks and not request.encryption_at_rest:
        problem = f"the snapshot is encrypted with {', '.join(needed)}: set kube_control_plane_encryption_at_rest: true"
        return KeyPlan(refusals=(problem,))
    return plan_keys(backup.needed_keys, {ARCHIVE: backup.keys}, [ARCHIVE], request.ignored_keys, FIND_IN_BACKUPS)


def _version_problems(backup: BackupFiles, request: ClusterRestoreRequest) -> list[str]:
    if is_readable(backup.etcd_version, request.etcd_version):
        return []
    return [
        f"the snapshot was written by etcd {backup.etcd_version}, but this kube_version comes with etcd "
        f"{request.etcd_version}, which cannot read it. Use a backup from before etcd was upgraded, or a kube_version "
        "that comes with the snapshot's etcd"
    ]


def _version_warnings(backup: BackupFiles, request: ClusterRestoreRequest) -> list[str]:
    stored, wanted = known_version(backup.kube_version), known_version(request.kube_version)
    if not stored or stored == wanted:
        return []
    return [
        NextStep(
            f"kube_version is {wanted}, but the backup is from Kubernetes {stored}. A restore is not an "
            "upgrade or a downgrade, and the workers keep their current version. To restore the version of "
            "the backup, add ",
            Rerun(kube_version=stored),
        )
    ]


def _credential_warnings(backup: BackupFiles) -> list[str]:
    extended = NextStep(
        f"The archive's CAs have expired ({', '.join(backup.extended_cas)}), so they are reissued with the same keys. "
        "Afterwards, give them to the workers: ",
        EXTEND,
    )
    return [*([extended] if backup.extended_cas else []), *([READMIT] if backup.admin_group else [])]


def _require_confirmation(
    hosts: Sequence[RestoreHost], request: ClusterRestoreRequest, warnings: Sequence[str]
) -> None:
    planes = sorted(host.name for host in hosts if host.control_plane)
    confirmation, machines = f"lost-{','.join(planes)}", [host.name for host in etcd_machines(hosts)]
    if request.confirmation != confirmation:
        raise RefusedError(
            f"This replaces the control plane nodes {', '.join(planes)}"
            + (f" and the etcd members {', '.join(machines)}" if machines else "")
            + ", and everything written after the snapshot is lost. Nothing was changed",
            found=". WARNING: ".join(["the snapshot and the PKI archive passed their checks", *warnings]),
            next_step=NextStep("To continue, add ", Rerun(confirm=confirmation)),
        )


def _require_wiped(machines: Sequence[RestoreHost], restored: Sequence[str]) -> None:
    """Refuse etcd machines that have data, unless it comes from an interrupted run of this restore."""
    used = [host.name for host in machines if host.etcd.get("data") and host.name not in restored]
    if used:
        reset = Playbook("reset", nodes=used, confirm="KUBE_CLUSTER_NAME")
        raise RefusedError(
            NOT_RESTORED,
            where=", ".join(used),
            found="etcd data in /var/lib/etcd, which may be newer than the snapshot",
            next_step=NextStep(
                "If this etcd still works, take a new snapshot and restore that one (docs/disaster-recovery.md). "
                "Then reset these machines: ",
                reset,
            ),
        )


def plan_cluster_restore(
    hosts: Sequence[RestoreHost], backup: BackupFiles, request: ClusterRestoreRequest, now: float, new_token: str
) -> ClusterRestorePlan:
    """Raises RefusedError. The files are checked first, so that a user can test them while the cluster still runs."""
    machines = etcd_machines(hosts)
    members = machines or [host for host in hosts if host.name == request.first]
    urls = {host.name: host.peer_url for host in members}
    progress = find_progress(members, backup.sha256, initial_cluster(urls), new_token)
    progress = usable_progress(progress, hosts, backup.revision, new_token)
    keys = _plan_keys(backup, request)
    problems = [*_version_problems(backup, request), *keys.refusals]
    problems += [] if progress.old_data_moved else revision_problems(hosts, backup.revision, progress.token, now)
    # kubeadm keeps the certificates that an interrupted run has written.
    for host in hosts:
        if progress.complete and host.name == request.first:
            problems += expiry_problems({host.name: host.expired}, is_rotating=CA_ROTATION.name in host.unfinished)
    if problems:
        raise RefusedError(
            NOT_RESTORED,
            where="snapshot, pki_archive",
            found="; ".join(problems),
            next_step=fix_first(
                problems, NextStep("Fix these problems, ", THEN_RERUN, ". See docs/disaster-recovery.md")
            ),
        )
    backup_warnings = [*_version_warnings(backup, request), *_credential_warnings(backup)]
    _require_confirmation(hosts, request, backup_warnings)
    _require_wiped(machines, progress.activated)
    foreign = "The snapshot contains a different CA than the PKI archive. Check that both belong to the same cluster."
    rotated = backup.is_rotated or backup.is_rotating
    rotation_warnings = [*([DURING_ROTATION] if backup.is_rotating else []), *([OLD_TOKENS] if rotated else [])]
    first = next(host for host in hosts if host.name == request.first)
    resumes = progress.complete and first.can_run_api and "join" not in first.unfinished
    return ClusterRestorePlan(
        token=progress.token,
        members=urls,
        prepare=tuple(name for name in urls if name not in progress.restored),
        retired_keys=tuple(one.name for one in keys.additions.get(ARCHIVE, ())),
        warnings=(
            *([RESUMED] if resumes else []),
            *backup_warnings,
            *keys.report,
            *([] if backup.is_same_ca else [foreign]),
            *rotation_warnings,
        ),
        resumes=resumes,
        ends_rotation=CA_ROTATION.name not in first.unfinished,
    )
