# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reasons not to start or continue a CA rotation. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ..certificates.inventory import LOAD_BALANCER_CERTIFICATES
from ..common import pem, x509
from ..common.findings import Finding, fatal
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR
from ..common.next_steps import (
    OR,
    THEN_RERUN,
    AddHost,
    Manual,
    NextAction,
    NextStep,
    Playbook,
    RemoveHost,
    Rerun,
    UnsetVariable,
)
from ..common.x509 import expiry_of
from ..host.operations import RESTARTS
from ..host.stopped_pods import RESTART, StoppedPods
from .facts import RotationFacts, RotationMachine, RotationRequest
from .record import (
    CAS,
    CLUSTER_CA,
    DROP,
    EXTEND,
    FINISH,
    LEAK,
    OLD,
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


def check_options(facts: RotationFacts, request: RotationRequest) -> Iterator[Finding]:
    if unknown := [name for name in request.subjects if name not in SUBJECTS]:
        yield _refusal(
            f"rotate has the unknown name {', '.join(unknown)}", NextStep(Manual(f"Choose from {', '.join(SUBJECTS)}"))
        )
    if request.drop and request.rollback:
        yield _refusal("rotate_drop and rotate_rollback are both set", "Set only one of them")
    if request.mode == EXTEND and SERVICE_ACCOUNT in request.subjects:
        yield _refusal("the service account key does not expire", "Remove service-account from rotate")
    if request.mode == LEAK and request.subjects and CLUSTER_CA not in request.subjects:
        yield _refusal(
            "a leaked certificate works until the cluster CA is replaced",
            NextStep("Add ca: ", Rerun(rotate=[*request.subjects, CLUSTER_CA])),
        )
    # An earlier release could start such a rotation, and it must remain possible to finish it.
    if request.mode == LEAK and request.subjects and SERVICE_ACCOUNT not in request.subjects and not facts.rotation:
        found = "the tokens that an intruder has created work until the service account key is replaced"
        yield _refusal(found, NextStep("Add service-account: ", Rerun(rotate=[*request.subjects, SERVICE_ACCOUNT])))
    if (request.drop or request.rollback) and request.mode not in ("", ROTATE):
        yield _refusal(
            f"rotate_mode={request.mode} finishes in one run",
            NextStep(
                UnsetVariable("rotate_drop").saying("Remove rotate_drop"),
                " and ",
                UnsetVariable("rotate_rollback").saying("rotate_rollback"),
            ),
        )


def check_conflicts(facts: RotationFacts, rotation: Rotation, request: RotationRequest) -> Iterator[Finding]:
    stage, subjects = facts.stage, set(request.subjects or rotation.subjects)
    if request.mode not in ("", rotation.mode) or subjects not in (set(rotation.subjects), set(rotation.replaced)):
        found = f"a rotation of {', '.join(rotation.subjects)} with rotate_mode={rotation.mode} is in progress"
        yield _refusal(found, NextStep(_how_to_end(facts, rotation, request), ". Then ", Rerun()))
    elif request.rollback and stage != FINISH and (stage == DROP or rotation.mode != ROTATE):
        found = "the drop has begun" if rotation.mode == ROTATE else f"rotate_mode={rotation.mode} has no rollback"
        yield _refusal(found, NextStep("Finish the rotation: ", facts.command()))
    elif stage in ROLLBACK_STAGES and not request.rollback:
        yield _refusal("a rollback was interrupted", NextStep("Finish it: ", facts.command(rotate_rollback=True)))


def _how_to_end(facts: RotationFacts, rotation: Rotation, request: RotationRequest) -> NextStep:
    """One run that ends the rotation in progress."""
    if rotation.mode != ROTATE or facts.stage in (DROP, FINISH):
        return NextStep("Finish it: ", facts.command())
    if not facts.is_paused:
        return NextStep("Roll it back: ", facts.command(rotate_rollback=True))
    # After a leak, the old keys must go whatever depends on them.
    force = {"rotate_force": True} if request.mode == LEAK else {}
    return NextStep("Finish it: ", facts.command(rotate_drop=True, **force))


def _how_to_leave_out(lead: str, facts: RotationFacts, machines: Collection[RotationMachine]) -> NextStep:
    """No machine can join during a rotation, so a lost one leaves the cluster until the rotation is over."""
    names = [machine.name for machine in machines]
    members = [machine.name for machine in machines if _is_member(facts, machine)]
    parts: list[str | NextAction] = ["run ", Playbook("remove_node", nodes=members), " and "] if members else []
    for name in names:
        parts += [RemoveHost(name), ", "]
    rerun = NextStep("then run it again with ", Rerun(allow_downtime=True))
    is_smaller = facts.without(names).needs_downtime and not facts.needs_downtime
    return NextStep(
        lead, *parts, rerun if is_smaller else THEN_RERUN, ". After the rotation, site can add machines again"
    )


def _is_member(facts: RotationFacts, machine: RotationMachine) -> bool:
    """Whether remove_node has anything left to do. It deletes the Node last."""
    if machine.is_node:
        return machine.name in facts.cluster.nodes or bool(facts.cluster.problem)
    return machine.roles != (MONITOR,)


def is_absent(machine: RotationMachine) -> bool:
    """Whether it is down or wiped. A monitor that has not been set up yet needs no files."""
    # A node gets the CA of its local proxy before it joins.
    proxy_files = set() if LOAD_BALANCER in machine.roles else {ca.path for ca in LOAD_BALANCER_CERTIFICATES}
    return bool(machine.problem) or not (machine.files.keys() - proxy_files or machine.roles == (MONITOR,))


def _how_to_replace_balancer(machine: RotationMachine, repair: NextStep) -> NextStep:
    """A load balancer is the only machine that can be added during a rotation."""
    add = NextStep(Playbook("add_nodes", nodes=machine.name), ", ", THEN_RERUN)
    if not machine.problem:
        return NextStep("Set it up again: ", add)
    fresh = Manual("start a fresh machine in its place", machine.name)
    return NextStep(repair, OR, ". If it is lost, ", fresh, " and run ", add)


def check_absent(facts: RotationFacts) -> Iterator[Finding]:
    absent = list(filter(is_absent, facts.machines))
    for machine in absent:
        vital_roles = [role for role in (CONTROL_PLANE, ETCD, LOAD_BALANCER) if role in machine.roles]
        repair = NextStep(Manual("Repair it", machine.name), ", ", THEN_RERUN)
        if vital_roles == [LOAD_BALANCER] and not machine.is_node:
            step = _how_to_replace_balancer(machine, repair)
            if facts.having(LOAD_BALANCER):
                step = NextStep(step, OR, ". ", _how_to_leave_out("Or continue without it: ", facts, absent))
        elif any(not facts.having(role) for role in vital_roles):
            step = NextStep(repair, ". The cluster has no other machine with its role")
        elif machine.problem:
            step = NextStep(repair, OR, ". ", _how_to_leave_out("If it is lost, ", facts, absent))
        else:
            step = _how_to_leave_out("Continue without it: ", facts, absent)
        cut_off = f"it would be cut off, because it cannot be read: {machine.problem}"
        yield _refusal(cut_off if machine.problem else "it has no certificates", step, machine.name)
    listed = {machine.name for machine in facts.machines if machine.is_node}
    for name in sorted(set(facts.cluster.nodes) - listed):
        step = NextStep(AddHost(name), OR, ", or remove it: ", Playbook("remove_node", nodes=name))
        yield _refusal(f"a node would be cut off, because it is not in the inventory: {name}", step)


def check_connections(facts: RotationFacts) -> Iterator[Finding]:
    for machine in facts.machines:
        if not machine.pipelining:
            found = "SSH pipelining is off, so Ansible would write private keys to temporary files"
            yield _refusal(found, "Set `pipelining = true` in the section [connection] of ansible.cfg", machine.name)


def check_keys(facts: RotationFacts, subjects: Collection[str]) -> Iterator[Finding]:
    for machine in facts.machines:
        for subject in sorted(set(machine.missing_keys).intersection(subjects)) if machine.files else ():
            found = f"the private key of {AUTHORITIES[subject]} is missing"
            yield _refusal(
                found, NextStep(Manual("Copy it from another host with the same role", machine.name)), machine.name
            )
    if unheld := [subject for subject in subjects if not facts.holders(subject)]:
        step = NextStep(Manual("Start a host that has it"), ", ", THEN_RERUN, OR, ", or leave it out of rotate")
        yield _refusal(f"no host that could be read has the key of {', '.join(unheld)}", step)


def check_manifests(facts: RotationFacts) -> Iterator[Finding]:
    """The fixes need the API, so a host whose CA has expired passes."""
    for machine in facts.machines:
        if machine.name in facts.expired and not machine.is_fenced:
            continue
        if machine.stopped and not (machine.is_fenced or machine.marker):
            found = "an unfinished restart has stopped its static pods"
            yield _refusal(found, StoppedPods(RESTART).next_step(machine.name), machine.name)
        elif machine.is_fenced or (machine.stopped and machine.marker != MARKER_ACTION):
            found = f"an interrupted {machine.marker or 'recovery'} has stopped its static pods"
            operation = RESTARTS.get(machine.marker)
            step = operation.resume_step() if operation else NextStep(Manual("Run its playbook again"))
            yield _refusal(found, step, machine.name)
        for flag in machine.custom_flags:
            step = NextStep(Manual("Remove that flag"), ", then run ", Playbook("rolling_restart"))
            yield _refusal(f"a file other than kubeadm's would not be replaced: {flag}", step, machine.name)


def check_progress(facts: RotationFacts) -> Iterator[Finding]:
    """Hosts may have prepared different keys only while none of them is trusted."""
    rotation = facts.rotation
    if rotation is None or facts.stage in (PREPARE, FINISH) or rotation.mode == EXTEND:
        return
    for machine in facts.machines:
        if machine.record and not machine.record.rotation.is_version_of(rotation):
            step = _how_to_leave_out("If the host was restored from a backup, ", facts, [machine])
            yield _refusal("it has the record of another rotation", step, machine.name)
    for subject in rotation.replaced:
        if not any(subject in machine.stored_keys for machine in facts.machines):
            restore = "Restore /etc/kubernetes/pki/rotation.json from a backup that was taken during the rotation"
            yield _refusal(f"no host has the old and the new key of {subject}", restore)


def is_outage(facts: RotationFacts) -> bool:
    """Whether an expiry has taken the API down, so that nothing can be checked or repaired before an extension."""
    planes = facts.having(CONTROL_PLANE)
    if planes and all(plane.name in facts.expired for plane in planes):
        return True
    if not facts.cluster.problem:
        return False
    servers = [*planes, *facts.having(ETCD)]
    # renew_certificates is refused during a rotation, and while any host has an expired CA.
    cannot_renew = facts.rotation is not None or bool(facts.expired)
    # An interrupted extension may have replaced the CAs already.
    is_extending = bool(facts.rotation and (facts.rotation.mode == EXTEND or facts.rotation.extended))
    return any(
        server.name in facts.expired
        or (cannot_renew and server.has_expired_certificate(facts.now))
        or (is_extending and server.stopped and server.marker == MARKER_ACTION)
        for server in servers
    )


def check_expiry(facts: RotationFacts, request: RotationRequest, extended: Collection[str]) -> Iterator[Finding]:
    """extended: the CAs that this run extends. A host that has missed an extension catches up in any later stage."""
    expired = {subject for subjects in facts.expired.values() for subject in subjects if facts.holders(subject)}
    rotation, step = facts.rotation, NextStep("Extend it: ", facts.command(rotate_mode=EXTEND))
    if rotation and rotation.extended and not is_outage(facts):
        expired -= set(rotation.subjects)
    if rotation and request.rollback:
        old = {name: rotation.certificates[name][OLD] for name in CAS if name in rotation.subjects}
        expired |= {name for name, certificate in old.items() if expiry_of(certificate) <= facts.now}
    if blocking := [name for name in CAS if name in expired and name not in extended]:
        yield _refusal(f"the CA has expired: {', '.join(blocking)}", step)
    elif not extended and is_outage(facts):
        yield _refusal("certificates have expired during the rotation, and the API is down", step)


def check_start(facts: RotationFacts, mode: str, subjects: Collection[str]) -> Iterator[Finding]:
    """A rotation starts from a healthy cluster in which every host has the same single CA of each kind."""
    for subject in subjects:
        if (count := len(pem.blocks(facts.current(subject)))) > 1:
            step = "Finish the manual rotation, so that the file has only the entry that signs"
            yield _refusal(f"{AUTHORITIES[subject]} has {count} entries instead of one", step)
    for machine in facts.machines:
        for found, step in _file_problems(facts, machine, subjects, replaces_expired=mode == EXTEND):
            yield _refusal(found, step, machine.name)
    absent = {machine.name for machine in facts.machines if is_absent(machine)}
    down = sorted(name for name, ready in facts.cluster.nodes.items() if not ready and name not in absent)
    if down and not facts.expired and mode != LEAK:
        repair = NextStep(Manual("Repair them", down[0]), ", ", THEN_RERUN)
        step = NextStep(repair, OR, ". If they are lost, remove them: ", Playbook("remove_node", nodes=down))
        yield _refusal(f"these nodes are not Ready: {', '.join(down)}", step)


def _file_problems(
    facts: RotationFacts, machine: RotationMachine, subjects: Collection[str], *, replaces_expired: bool
) -> Iterator[tuple[str, str]]:
    for slot in slots_of(machine.roles) if machine.files else ():
        content = machine.files.get(slot.path, {})
        if slot.subject not in subjects or slot.form == PLAIN or not facts.holders(slot.subject):
            continue
        own, trusted = facts.current(slot.subject), content.get("trust", "")
        is_same = own == trusted if slot.subject == SERVICE_ACCOUNT else x509.same_ca(own, trusted)
        if (trusted or (slot.form == BUNDLE and slot.key)) and not is_same:
            yield (
                f"{slot.path} differs from that of the other hosts",
                NextStep("Find out why: ", Playbook("certificates")),
            )
        is_unusable = "cert" in content and (not content["cert"] or expiry_of(content["cert"]) <= facts.now)
        if is_unusable and not (replaces_expired or facts.expired):
            step = NextStep("Renew it first: ", Playbook("renew_certificates"))
            yield f"{slot.path} has expired or is damaged", step
