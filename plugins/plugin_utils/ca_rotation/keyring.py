# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate the keys and certificates of a new rotation."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from ...module_utils.ca_rotation.checks import CHECK
from ...module_utils.ca_rotation.record import CAS, CLUSTER_CA, EXTEND, LEAK, NEW, OLD, SERVICE_ACCOUNT, Rotation
from ...module_utils.certificates.own_ca_variables import VARIABLES
from ...module_utils.common import pem, x509
from ...module_utils.common.findings import Finding, fatal, warning
from ...module_utils.common.next_steps import OR, NextStep, Playbook, SetVariable
from ...module_utils.common.x509 import expiry_of
from ...module_utils.errors import RefusedError
from ..certificates import issue
from ..certificates.issue import KeyPair
from ..certificates.own_ca import OwnCa
from .changes import Keys, mismatch_error


def check_targets(mode: str, current: Mapping[str, str], own: Mapping[str, OwnCa]) -> Iterator[Finding]:
    """current: the certificate of each CA that is to be replaced. own: the CAs that the inventory supplies."""
    for subject in (name for name in own if current.get(name)):
        names, target = VARIABLES[subject], own[subject].pair.cert
        is_same = x509.same_ca(target, current[subject])
        if mode != EXTEND and is_same:
            step: str = NextStep(
                SetVariable(names.cert),
                f" and {names.key} to a new CA, remove them",
                OR,
                f", or leave {subject} out of rotate",
            )
            yield fatal("", CHECK, f"{names.cert} is the CA that is already in use", step)
        elif mode == EXTEND and not (is_same and expiry_of(target) > expiry_of(current[subject])):
            step = f"Have its issuer renew it with the same key, or leave {subject} out of rotate"
            yield fatal("", CHECK, f"{names.cert} is not a renewal of the CA that is in use", step)
        elif mode == EXTEND and (change := issue.identity_change(current[subject], target)):
            found = f"{names.cert} has {change}, so it would not verify the existing certificates"
            step = "Have its issuer renew it with the same subject and key identifier, or rotate to a CA with a new key"
            yield fatal("", CHECK, found, step)
    if mode != EXTEND and current.get(CLUSTER_CA) and not issue.can_cross_sign(current[CLUSTER_CA]):
        found = "the cluster CA has a path length of 0, so pods that do not reload ca.crt will fail until they restart"
        yield warning(
            "",
            CHECK,
            found,
            NextStep("Run ", Playbook("rotate_ca", rotate_mode="extend"), " first, and restart such pods"),
        )


def _successor(
    subject: str, mode: str, old: KeyPair, own: OwnCa | None, now: datetime, *, lifetime: timedelta
) -> KeyPair:
    if subject == SERVICE_ACCOUNT:
        return issue.new_signing_key(old.key)
    if own:
        return own.pair
    return issue.self_signed(old, now, lifetime) if mode == EXTEND else issue.new_ca(old.cert, now, lifetime)


def _new_chain(mode: str, old: KeyPair, new: str, supplied: str, earlier: Sequence[str]) -> str:
    """The earlier chain stays, for the clients of even earlier CAs. OpenSSL follows only the first path in a chain."""
    if mode == EXTEND:
        return pem.joined([*earlier, supplied])
    return (
        pem.joined([issue.cross_signed(new, old), supplied, *earlier]) if issue.can_cross_sign(old.cert) else supplied
    )


def new_rotation(
    mode: str,
    current: Mapping[str, KeyPair],
    chain: str,
    own: Mapping[str, OwnCa],
    now: datetime,
    *,
    lifetime: timedelta = issue.CA_LIFETIME,
) -> tuple[Rotation, Keys]:
    """current: the pair of each subject to rotate. chain: the one that the API servers send now."""
    _require_matching(current)
    new = {
        subject: _successor(subject, mode, old, own.get(subject), now, lifetime=lifetime)
        for subject, old in current.items()
    }
    chains = {}
    if CLUSTER_CA in current:
        earlier = [_unexpired(chain, now)]
        supplied = own[CLUSTER_CA].chain if CLUSTER_CA in own else ""
        chains = {OLD: chain, NEW: _new_chain(mode, current[CLUSTER_CA], new[CLUSTER_CA].cert, supplied, earlier)}
    group = new_admin_group() if mode == LEAK else ""
    certificates = {subject: {OLD: current[subject].cert, NEW: new[subject].cert} for subject in current}
    keys = {subject: {OLD: current[subject].key, NEW: new[subject].key} for subject in current}
    return Rotation(mode, int(now.timestamp()), certificates, chains, group), keys


def new_admin_group() -> str:
    return f"quorum-kubeadm:rotation-{secrets.token_hex(8)}"


def extended_rotation(
    rotation: Rotation,
    keys: Keys,
    others: Mapping[str, KeyPair],
    chain: str,
    now: datetime,
    *,
    lifetime: timedelta = issue.CA_LIFETIME,
) -> tuple[Rotation, Keys]:
    """A rotation in progress, with its old CAs extended. A new CA is extended only if it has expired as well.

    others: the CAs that it does not rotate, which join it with the same certificate as their old and new one.
    """
    _require_matching(others)
    keys = {**keys, **{subject: dict.fromkeys((OLD, NEW), pair.key) for subject, pair in others.items()}}
    certificates = {**rotation.certificates, **{name: dict.fromkeys((OLD, NEW), others[name].cert) for name in others}}
    for subject in (name for name in CAS if name in certificates):
        old, new = (KeyPair(certificates[subject][age], keys[subject][age]) for age in (OLD, NEW))
        old = issue.self_signed(old, now, lifetime)
        if subject not in rotation.replaced:
            new = old
        elif expiry_of(new.cert) <= now.timestamp():
            new = issue.self_signed(new, now, lifetime)
        certificates[subject] = {OLD: old.cert, NEW: new.cert}
    chains = {age: _unexpired(rotation.chains.get(age, chain), now) for age in (OLD, NEW) if CLUSTER_CA in certificates}
    if CLUSTER_CA in rotation.replaced:
        old = KeyPair(certificates[CLUSTER_CA][OLD], keys[CLUSTER_CA][OLD])
        chains[NEW] = pem.joined([issue.cross_signed(certificates[CLUSTER_CA][NEW], old), chains[NEW]])
    extended = max(int(now.timestamp()), rotation.extended + 1)
    return replace(rotation, certificates=certificates, chains=chains, extended=extended), keys


def _unexpired(chain: str, now: datetime) -> str:
    return pem.joined(block for block in pem.blocks(chain) if expiry_of(block) > now.timestamp())


def _require_matching(current: Mapping[str, KeyPair]) -> None:
    for subject, pair in current.items():
        if not issue.is_pair(pair):
            raise mismatch_error(subject)


def stored_keys(rotation: Rotation, found: Collection[Keys]) -> Keys:
    """The keys of a rotation in progress, from the first host that has the right ones."""
    keys = {}
    for subject, certificates in rotation.certificates.items():
        for pairs in (one[subject] for one in found if subject in one):
            if all(issue.is_pair(KeyPair(certificates[age], pairs[age])) for age in (OLD, NEW)):
                keys[subject] = pairs
                break
        else:
            step = "Restore /etc/kubernetes/pki/rotation.json from a backup that was taken during the rotation"
            raise RefusedError(f"No host has the old and the new key of {subject}", next_step=step)
    return keys
