# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts and the cluster, and the request, from which a CA rotation is planned. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from ..common.commands import playbook_command
from ..operation.snapshot import Machine
from .files import Contents
from .record import KEY_HOLDERS, STAGES, HostRecord, Rotation
from .slots import AUTHORITIES, parts_of


@dataclass(frozen=True)
class RotationMachine(Machine):
    """Adds the result of ca_rotation_info."""

    record: HostRecord | None = None
    files: Contents = field(default_factory=dict)
    # The files that are not as the cluster's current stage wants them.
    outdated: Collection[str] = ()
    missing_keys: Collection[str] = ()
    stored_keys: Collection[str] = ()
    custom_flags: Sequence[str] = ()
    marker: str = ""
    stopped: bool = False  # an interrupted run has moved static pod manifests aside
    pod_tokens: Mapping[str, str] = field(default_factory=dict)
    has_audit_log: bool = False
    clients: Sequence[Mapping[str, str]] = ()
    pipelining: bool = True

    def parts(self, subjects: Collection[str]) -> list[str]:
        """A monitor that the monitoring playbook has not set up yet has no files."""
        return parts_of(self.roles, subjects) if self.files else []

    def bundle(self, subject: str) -> str:
        return self.files.get(AUTHORITIES[subject], {}).get("trust", "")


@dataclass(frozen=True)
class ClusterObjects:
    problem: str = ""  # why the API could not be read
    nodes: Mapping[str, bool] = field(default_factory=dict)  # whether each is Ready
    token_secrets: Mapping[str, str] = field(default_factory=dict)  # the ID of the key that signed each
    tls_secrets: Mapping[str, str] = field(default_factory=dict)  # the authority key identifier of each
    bundles: Mapping[str, Sequence[str]] = field(default_factory=dict)  # the fingerprints in each object's caBundle
    signed: Sequence[str] = ()  # the certificates of CertificateSigningRequests
    credentials: Sequence[Mapping[str, str]] = ()  # issued by the kubeconfig playbook


@dataclass(frozen=True)
class RotationFacts:
    machines: Sequence[RotationMachine]
    cluster: ClusterObjects
    now: float

    @cached_property
    def latest(self) -> HostRecord | None:
        """The record of the host that is furthest. No host enters a stage before the previous one was proven."""
        records = [machine.record for machine in self.machines if machine.record]
        return max(records, key=lambda record: STAGES.index(record.stage), default=None)

    @property
    def stage(self) -> str:
        return self.latest.stage if self.latest else ""

    @property
    def rotation(self) -> Rotation | None:
        return self.latest.rotation if self.latest else None

    def holders(self, subject: str) -> list[RotationMachine]:
        return [machine for machine in self.machines if KEY_HOLDERS[subject] in machine.roles and not machine.problem]

    def current(self, subject: str) -> str:
        """The subject's bundle on the first host that has its key."""
        return next((machine.bundle(subject) for machine in self.holders(subject)), "")


@dataclass(frozen=True)
class RotationRequest:
    """An empty `subjects` or `mode` means the default, or that of the rotation in progress."""

    subjects: tuple[str, ...] = ()
    mode: str = ""
    drop: bool = False
    rollback: bool = False
    force: bool = False
    token_secrets: bool = False
    inventory: tuple[str, ...] = ()

    def command(self, **options: object) -> str:
        return playbook_command("rotate_ca", inventory=self.inventory, **options)
