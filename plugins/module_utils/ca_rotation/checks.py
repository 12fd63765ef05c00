# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reasons not to start or continue a CA rotation. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ..certificates.inventory import MONITOR
from ..common import pem, x509
from ..common.commands import playbook_command
from ..common.findings import Finding, fatal
from ..common.x509 import expiry_of
from .facts import RotationFacts, RotationMachine, RotationRequest
from .record import (
    CLUSTER_CA,
    DROP,
    EXTEND,
    FINISH,
    LEAK,
    PREPARE,
    ROLLBACK_STAGES,
    ROTATE,
    SERVICE_ACCOUNT,
    SUBJECTS,
    Rotation,
)
from .restart import MARKER_ACTION
from .slots import AUTHORITIES, BUNDLE, PLAIN, slots_of

CHECK = "ca-rotation"


def _refusal(found: str, next_step: str, host: str = "") -> Finding:
    return fatal(host, CHECK, found, next_step)


def check_request(facts: RotationFacts, request: RotationRequest) -> Iterator[Finding]:
    if unknown := [name for name in request.subjects if name not in SUBJECTS]:
        yield _refusal(f"rotate has the unknown name {', '.join(unknown)}", f"Choose from {', '.join(SUBJECTS)}")
    if request.drop and request.rollback:
        yield _refusal("rotate_drop and rotate_rollback are both set", "Set only one of them")
    if request.mode == EXTEND and SERVICE_ACCOUNT in request.subjects:
        yield _refusal("the service account key does not expire", "Remove service-account from rotate")
    if request.mode == LEAK and request.subjects and CLUSTER_CA not in request.subjects:
        yield _refusal("a leaked certificate works until the cluster CA is replaced", "Add ca to rotate")
    # An earlier release could start such a rotation, and it must remain possible to finish it.
    if request.mode == LEAK and request.subjects and SERVICE_ACCOUNT not in request.subjects and not facts.rotation:
        found = "the tokens that an intruder has created work until the service account key is replaced"
        yield _refusal(found, "Add service-account to rotate")
    if (request.drop or request.rollback) and request.mode not in ("", ROTATE):
        yield _refusal(f"rotate_mode={request.mode} finishes in one run", "Remove rotate_drop and rotate_rollback")
    if facts.rotation:
        yield from _conflicts(facts.rotation, facts.stage, request)


def _conflicts(rotation: Rotation, stage: str, request: RotationRequest) -> Iterator[Finding]:
    if request.mode not in ("", rotation.mode) or set(request.subjects or rotation.subjects) != set(rotation.subjects):
        found = f"a rotation of {', '.join(rotation.subjects)} with rotate_mode={rotation.mode} is in progress"
        yield _refusal(found, f"Continue it first: {request.command()}")
    if request.rollback and stage != FINISH and (stage == DROP or rotation.mode != ROTATE):
        found = "the drop has begun" if rotation.mode == ROTATE else f"rotate_mode={rotation.mode} has no rollback"
        yield _refusal(found, f"Finish the rotation: {request.command()}")
    if stage in ROLLBACK_STAGES and not request.rollback:
        yield _refusal("a rollback was interrupted", f"Finish it: {request.command(rotate_rollback=True)}")


def check_unread(facts: RotationFacts, request: RotationRequest) -> Iterator[Finding]:
    for machine in facts.machines:
        if machine.problem:
            removal = playbook_command("remove_node", inventory=request.inventory, nodes=machine.name)
            step = f"Repair it, or remove it first: {removal}"
            yield _refusal(f"it would be cut off, because it cannot be read: {machine.problem}", step, machine.name)


def check_machines(facts: RotationFacts, request: RotationRequest, subjects: Collection[str]) -> Iterator[Finding]:
    for machine in facts.machines:
        if not machine.problem:
            yield from (_refusal(found, step, machine.name) for found, step in _problems(machine, request, subjects))
    listed = {machine.name for machine in facts.machines if machine.is_node}
    if missing := sorted(set(facts.cluster.nodes) - listed):
        found = f"these nodes would be cut off, because they are not in the inventory: {', '.join(missing)}"
        yield _refusal(found, "Add them to the inventory, or delete their Node objects")


def _problems(
    machine: RotationMachine, request: RotationRequest, subjects: Collection[str]
) -> Iterator[tuple[str, str]]:
    if not machine.pipelining:
        found = "SSH pipelining is off, so Ansible would write private keys to temporary files"
        yield found, "Set `pipelining = true` in the section [connection] of ansible.cfg"
    if not machine.files and machine.roles != (MONITOR,):
        yield (
            "it has no certificates",
            f"Remove it from the inventory, or set it up: {playbook_command('site', inventory=request.inventory)}",
        )
        return
    if machine.stopped and machine.marker != MARKER_ACTION:
        yield f"an interrupted {machine.marker or 'recovery'} has stopped its static pods", "Run its playbook again"
    for subject in set(machine.missing_keys).intersection(subjects):
        yield f"the private key of {AUTHORITIES[subject]} is missing", "Copy it from another host with the same role"
    for flag in machine.custom_flags:
        yield f"a file other than kubeadm's would not be replaced: {flag}", "Remove that flag, then run rolling_restart"


def check_progress(facts: RotationFacts) -> Iterator[Finding]:
    """Hosts may have prepared different keys only while none of them is trusted."""
    rotation = facts.rotation
    if rotation is None or facts.stage in (PREPARE, FINISH):
        return
    for machine in facts.machines:
        if machine.record and machine.record.rotation != rotation:
            step = "Find out why. If the host was restored from a backup, reset it and join it after the rotation"
            yield _refusal("it has the record of another rotation", step, machine.name)
    for subject in rotation.subjects:
        if not any(subject in machine.stored_keys for machine in facts.machines):
            step = "Restore /etc/kubernetes/pki/rotation.json from a backup that was taken during the rotation"
            yield _refusal(f"no host has the old and the new key of {subject}", step)


def expired_cas(facts: RotationFacts, subjects: Collection[str]) -> list[str]:
    """The expired CAs that some host is still running with."""
    pending = [machine for machine in facts.machines if not facts.rotation or _has_pending_part(facts, machine)]
    bundles = {
        subject: facts.rotation.trusted(subject, PREPARE) if facts.rotation else pem.blocks(facts.current(subject))
        for subject in subjects
        if subject != SERVICE_ACCOUNT and pending
    }
    return [subject for subject, found in bundles.items() if found and expiry_of(found[0]) <= facts.now]


def _has_pending_part(facts: RotationFacts, machine: RotationMachine) -> bool:
    parts = machine.parts(facts.rotation.subjects if facts.rotation else ())
    return facts.stage == PREPARE or not all(
        machine.record and machine.record.has_completed(facts.stage, part) for part in parts
    )


def check_start(
    facts: RotationFacts, request: RotationRequest, mode: str, subjects: Collection[str]
) -> Iterator[Finding]:
    """A rotation starts from a healthy cluster in which every host has the same single CA of each kind."""
    expired = expired_cas(facts, [name for name in SUBJECTS if not facts.rotation or name in facts.rotation.subjects])
    if blocking := [name for name in expired if mode != EXTEND or name not in subjects]:
        yield _refusal(
            f"the CA has expired: {', '.join(blocking)}", f"Extend it: {request.command(rotate_mode=EXTEND)}"
        )
    for subject in subjects:
        if (count := len(pem.blocks(facts.current(subject)))) > 1:
            step = "Finish the manual rotation, so that the file has only the entry that signs"
            yield _refusal(f"{AUTHORITIES[subject]} has {count} entries instead of one", step)
    for machine in facts.machines:
        for found, step in _file_problems(facts, machine, subjects, request if mode != EXTEND else None):
            yield _refusal(found, step, machine.name)
    down = sorted(name for name, ready in facts.cluster.nodes.items() if not ready)
    if down and not expired and mode != LEAK:
        yield _refusal(f"these nodes are not Ready: {', '.join(down)}", "Repair or remove them first")


def _file_problems(
    facts: RotationFacts, machine: RotationMachine, subjects: Collection[str], renewal: RotationRequest | None
) -> Iterator[tuple[str, str]]:
    """renewal: None if expired certificates are acceptable, because the run replaces them."""
    for slot in slots_of(machine.roles):
        content = machine.files.get(slot.path, {})
        if slot.subject not in subjects or slot.form == PLAIN:
            continue
        own, trusted = facts.current(slot.subject), content.get("trust", "")
        is_same = own == trusted if slot.subject == SERVICE_ACCOUNT else x509.same_ca(own, trusted)
        if (trusted or (slot.form == BUNDLE and slot.key)) and not is_same:
            yield f"{slot.path} differs from that of the other hosts", "Find out why with the certificates playbook"
        if renewal and "cert" in content and (not content["cert"] or expiry_of(content["cert"]) <= facts.now):
            yield (
                f"{slot.path} has expired or is damaged",
                f"Renew it first: {playbook_command('renew_certificates', inventory=renewal.inventory)}",
            )
