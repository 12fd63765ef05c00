# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a host's certificate files with a stage of a rotation, and issue what they lack."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from ...module_utils.ca_rotation import probes
from ...module_utils.ca_rotation.files import Contents
from ...module_utils.ca_rotation.record import (
    CLUSTER_CA,
    FRONT_PROXY,
    NEW,
    OLD,
    ROLLBACK_STAGES,
    SERVICE_ACCOUNT,
    TRUSTED,
    Rotation,
)
from ...module_utils.ca_rotation.slots import (
    ADMIN_CONF,
    API_CERTIFICATE,
    AUTHORITIES,
    BUNDLE,
    FRONT_PROXY_CLIENT,
    PLAIN,
    SIGNER,
    Slot,
    key_file,
    slots_of,
)
from ...module_utils.certificates.inventory import CA_CHAIN, FORMER_CAS, reported_roles
from ...module_utils.common import pem, x509
from ...module_utils.common.next_steps import NextStep, Playbook
from ...module_utils.common.paths import KUBELET_CONF
from ...module_utils.common.x509 import expiry_of
from ...module_utils.errors import RefusedError
from ..certificates import issue
from ..certificates.issue import KeyPair

# By subject, the OLD and the NEW private key.
Keys = Mapping[str, Mapping[str, str]]


@dataclass(frozen=True)
class HostStage:
    """One host's files, and the stage that they should be at. `keys` is needed only to issue something."""

    rotation: Rotation
    stage: str
    roles: Collection[str]
    files: Contents
    now: datetime
    keys: Keys = field(default_factory=dict, repr=False)
    # The lifetime of the certificates that kubeadm would renew.
    lifetime: timedelta = issue.LEAF_LIFETIME

    @property
    def _signer(self) -> str:
        return TRUSTED[self.stage][0]

    def _pair(self, subject: str, age: str) -> KeyPair:
        return KeyPair(self.rotation.certificates[subject][age], self.keys[subject][age])

    def _slots(self) -> list[Slot]:
        subjects = self.rotation.subjects
        return [
            slot
            for slot in slots_of(reported_roles(self.roles, self.files))
            if (slot.subject in subjects and (slot.path in self.files or slot.form == PLAIN))
            or (slot.path == FORMER_CAS and FRONT_PROXY in subjects)
        ]

    def _bundle(self, slot: Slot) -> str:
        if slot.path == SIGNER:
            trusted = self.rotation.trusted(CLUSTER_CA, self.stage)
            return trusted[0] if len(trusted) > 1 else ""
        if slot.path == CA_CHAIN:
            return self.rotation.chains.get(self._signer, "")
        if slot.path == FORMER_CAS:
            ages = (OLD, NEW) if self.stage in ROLLBACK_STAGES else (OLD,)
            pairs = [self.rotation.certificates.get(subject) for subject in (CLUSTER_CA, FRONT_PROXY)]
            known = self.files.get(FORMER_CAS, {}).get("trust")
            return pem.joined([known, *(pair[age] for pair in pairs if pair for age in ages)])
        return pem.joined(self.rotation.trusted(slot.subject, self.stage))

    def _new_bundle(self, slot: Slot) -> str | None:
        current = self.files.get(slot.path, {}).get("trust")
        if current is None and slot.form not in (BUNDLE, PLAIN):
            return None
        wanted = self._bundle(slot)
        return None if pem.fingerprints(current) == pem.fingerprints(wanted) else wanted

    def _needs_reissue(self, slot: Slot) -> bool:
        current = self.files.get(slot.path, {}).get("cert")
        if not current:
            return False
        is_signed = issue.is_issued_by(current, self.rotation.certificates[slot.subject][self._signer])
        return not is_signed or "problem" in self.files[slot.path] or expiry_of(current) <= self.now.timestamp()

    def _chain(self, slot: Slot) -> str:
        is_served = slot.subject == CLUSTER_CA and issue.is_server(self.files[slot.path]["cert"])
        return self.rotation.chains.get(self._signer, "") if is_served else ""

    def _lacks_chain(self, slot: Slot) -> bool:
        """Only the API server must have it, because a kubelet renews its own certificate without one."""
        served = pem.fingerprints(self.files[slot.path]["cert"])[1:] if slot.path == API_CERTIFICATE else None
        return served is not None and served != pem.fingerprints(self._chain(slot))

    def outdated(self) -> list[str]:
        return [
            slot.path
            for slot in self._slots()
            if self._new_bundle(slot) is not None or self._needs_reissue(slot) or self._lacks_chain(slot)
        ]

    def changes(self, part: str) -> dict[str, dict[str, str]]:
        changes = {slot.path: self._change(slot) for slot in self._slots() if slot.part == part}
        return {path: change for path, change in changes.items() if change}

    def _change(self, slot: Slot) -> dict[str, str]:
        bundle = self._new_bundle(slot)
        change = {} if bundle is None else {"trust": bundle}
        if slot.form == BUNDLE and slot.key:
            # The key cannot be compared, because it never leaves the host, so it is always written.
            return {"trust": self._bundle(slot), "key": self.keys[slot.subject][self._signer]}
        if self._needs_reissue(slot):
            is_kubeadms = slot.path.startswith("/etc/kubernetes/") and slot.path != KUBELET_CONF
            lifetime, ca = self.lifetime if is_kubeadms else issue.LEAF_LIFETIME, self._pair(slot.subject, self._signer)
            pair = issue.reissued(self.files[slot.path]["cert"], ca, self.now, lifetime=lifetime)
            return {**change, "cert": pair.cert + self._chain(slot), "key": pair.key}
        if self._lacks_chain(slot):
            return {"cert": pem.blocks(self.files[slot.path]["cert"])[0] + self._chain(slot)}
        return change

    def readmitted(self) -> dict[str, dict[str, str]]:
        """Reissue admin.conf without the temporary group, after the drop."""
        current = self.files[ADMIN_CONF]["cert"]
        groups = [group for group in issue.groups_of(current) if group != self.rotation.admin_group]
        return _admin_change(current, groups, self._pair(CLUSTER_CA, NEW), self.now)

    def _probed_ages(self, subject: str) -> list[str]:
        """An extended CA has one key, so only one certificate is tried. No server accepts an expired CA."""
        ages = (OLD, NEW) if subject in self.rotation.replaced else (self._signer,)
        return [age for age in ages if expiry_of(self.rotation.certificates[subject][age]) > self.now.timestamp()]

    def probes(self) -> list[dict[str, Any]]:
        """The fields of Probe."""
        proxy = self.files.get(FRONT_PROXY_CLIENT, {}).get("cert")
        # The API server accepts a front proxy only under the name of its own client certificate.
        users = {FRONT_PROXY: x509.common_name(pem.der(proxy))} if proxy else {}
        return [
            {
                "subject": subject,
                "age": age,
                "trusted": age in TRUSTED[self.stage],
                "pem": issue.probe_certificate(users.get(subject, probes.USER), self._pair(subject, age), self.now),
            }
            for subject in self.rotation.subjects
            if subject != SERVICE_ACCOUNT
            for age in self._probed_ages(subject)
        ]


def _admin_change(current: str, groups: list[str], ca: KeyPair, now: datetime) -> dict[str, dict[str, str]]:
    if set(groups) == set(issue.groups_of(current)):
        return {}
    pair = issue.reissued(current, ca, now, groups)
    return {ADMIN_CONF: {"cert": pair.cert, "key": pair.key}}


def admitted(files: Contents, ca_key: str, group: str, now: datetime) -> dict[str, dict[str, str]]:
    """Reissue admin.conf with a temporary group. Every host trusts the CA that signs on this one, in any stage."""
    pairs = [KeyPair(certificate, ca_key) for certificate in pem.blocks(files[AUTHORITIES[CLUSTER_CA]]["trust"])]
    ca = next(filter(issue.is_pair, pairs), None)
    if ca is None:
        raise mismatch_error(CLUSTER_CA)
    current = files[ADMIN_CONF]["cert"]
    return _admin_change(current, list(dict.fromkeys([*issue.groups_of(current), group])), ca, now)


def mismatch_error(subject: str) -> RefusedError:
    return RefusedError(
        "A private key does not belong to its certificate, or cannot be read",
        where=key_file(AUTHORITIES[subject]),
        next_step=NextStep("Find the hosts with a wrong file, and restore it: ", Playbook("certificates")),
    )
