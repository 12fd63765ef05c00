# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts and the cluster, and the request, from which a CA rotation is planned. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from ..certificates.inventory import PKI
from ..common import pem
from ..common.host_choice import best_host
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..common.next_steps import Playbook
from ..common.x509 import expiry_of
from ..operation.snapshot import Machine
from .files import Contents
from .record import CAS, KEY_HOLDERS, PROOF, SIGN, STAGES, HostRecord, Rotation
from .slots import API_CERTIFICATE, AUTHORITIES, BUNDLE, parts_of, slots_of

# With fewer etcd members, the API is down while one restarts.
QUORUM_SURVIVES = 3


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
    is_fenced: bool = False  # only the operation that has done so may start them
    haproxy_stopped: bool = False
    pod_tokens: Mapping[str, str] = field(default_factory=dict)
    has_audit_log: bool = False
    clients: Sequence[Mapping[str, str]] = ()
    pipelining: bool = True
    leak_group: str = ""
    reaches_api: bool = False  # with its admin.conf

    def parts(self, subjects: Collection[str]) -> list[str]:
        """A monitor that the monitoring playbook has not set up yet has no files."""
        return parts_of(self.roles, subjects) if self.files else []

    def bundle(self, subject: str) -> str:
        return self.files.get(AUTHORITIES[subject], {}).get("trust", "")

    def signers(self, subject: str) -> list[str]:
        """The first certificate in each of this host's copies of a CA."""
        paths = [slot.path for slot in slots_of(self.roles) if (slot.subject, slot.form) == (subject, BUNDLE)]
        return [block for path in paths for block in pem.blocks(self.files.get(path, {}).get("trust"))[:1]]

    def expired_cas(self, now: float) -> list[str]:
        return [subject for subject in CAS if any(expiry_of(signer) <= now for signer in self.signers(subject))]

    def has_expired_certificate(self, now: float) -> bool:
        return any(content.get("cert") and expiry_of(content["cert"]) <= now for content in self.files.values())

    def serves_nothing(self, now: float) -> bool:
        """Whether this is a control plane whose API server and etcd member both have an expired certificate."""
        paths = (API_CERTIFICATE, *([f"{PKI}/etcd/peer.crt"] if ETCD in self.roles else []))
        certificates = [self.files.get(path, {}).get("cert") for path in paths]
        return all(text and expiry_of(text) <= now for text in certificates)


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

    @cached_property
    def rotation(self) -> Rotation | None:
        """An extension may not have reached every host's record."""
        if self.latest is None:
            return None
        rotations = [machine.record.rotation for machine in self.machines if machine.record]
        return max(filter(self.latest.rotation.is_version_of, rotations), key=lambda rotation: rotation.extended)

    @property
    def is_paused(self) -> bool:
        records = [machine.record for machine in self.machines if machine.files]
        return all(record and record.has_completed(SIGN, PROOF) for record in records)

    @property
    def leak_group(self) -> str:
        """The group that replaces that of a leaked admin.conf, if one is shut out. Earlier releases had no record."""
        groups = [self.rotation.admin_group if self.rotation else "", *(host.leak_group for host in self.machines)]
        return next(filter(None, groups), "")

    @cached_property
    def expired(self) -> Mapping[str, Sequence[str]]:
        """The expired CAs of each host that has any. Such a host serves nothing."""
        subjects = {machine.name: machine.expired_cas(self.now) for machine in self.machines}
        return {name: expired for name, expired in subjects.items() if expired}

    def having(self, role: str) -> list[RotationMachine]:
        """The hosts with this role that could be read."""
        return [machine for machine in self.machines if role in machine.roles and machine.files]

    @property
    def api_host(self) -> str:
        """The control plane that changes the objects in the API."""
        planes = self.having(CONTROL_PLANE)
        return best_host([plane.name for plane in planes], [plane.name for plane in planes if plane.reaches_api])

    def holders(self, subject: str) -> list[RotationMachine]:
        """The hosts that have the subject's key. One that has missed an extension comes last."""
        return sorted(self.having(KEY_HOLDERS[subject]), key=lambda machine: machine.name in self.expired)

    def current(self, subject: str) -> str:
        """The subject's bundle on the first host that has its key."""
        return next((machine.bundle(subject) for machine in self.holders(subject)), "")

    def oldest(self, subject: str) -> str:
        """The copy of a CA that expires first."""
        copies = [signer for machine in self.machines for signer in machine.signers(subject)]
        return min(copies, key=expiry_of, default="")

    def without(self, names: Collection[str]) -> RotationFacts:
        return replace(self, machines=[machine for machine in self.machines if machine.name not in names])

    def without_records(self) -> RotationFacts:
        return replace(self, machines=[replace(machine, record=None) for machine in self.machines])

    @property
    def needs_downtime(self) -> bool:
        planes, members = (sum(role in host.roles for host in self.machines) for role in (CONTROL_PLANE, ETCD))
        return planes == 1 or 0 < members < QUORUM_SURVIVES

    def command(self, **options: object) -> Playbook:
        """A run of rotate_ca that the safety checks accept for a cluster of this size."""
        return Playbook("rotate_ca", **options, **({"allow_downtime": True} if self.needs_downtime else {}))


@dataclass(frozen=True)
class RotationRequest:
    """An empty `subjects` or `mode` means the default, or that of the rotation in progress."""

    subjects: tuple[str, ...] = ()
    mode: str = ""
    drop: bool = False
    rollback: bool = False
    force: bool = False
    token_secrets: bool = False
