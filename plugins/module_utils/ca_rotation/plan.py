# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a run of rotate_ca: which stages it passes, and which parts of which hosts each one restarts. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ..certificates.inventory import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR
from ..common.findings import FATAL, WARNING, Finding, fatal
from ..operation.plan import OperationPlan
from . import checks, dependents
from .checks import CHECK
from .facts import RotationFacts, RotationMachine, RotationRequest
from .record import (
    DROP,
    EXTEND,
    FINISH,
    LEAK,
    NEW,
    OLD,
    PREPARE,
    PROOF,
    ROTATE,
    SERVICE_ACCOUNT,
    SIGN,
    STAGES,
    SUBJECTS,
    TRUST,
    UNSIGN,
    UNTRUST,
)
from .slots import KUBELET, PARTS, restarted_pods, slots_of

PREFIX = "kube_rotate_"
# The playbook makes three passes over the hosts. A rollback and an extension reuse them.
PASS_OF = {TRUST: TRUST, UNSIGN: TRUST, SIGN: SIGN, DROP: DROP, UNTRUST: DROP, EXTEND: DROP}
GOALS = {
    TRUST: "Trust the old and the new keys",
    SIGN: "Sign with the new keys, and replace every certificate and pod token",
    DROP: "Stop trusting the old keys. This cannot be undone",
    EXTEND: "Reissue the CAs for ten years with the same keys, and replace expired certificates",
    UNSIGN: "Sign with the old keys again, and replace every certificate and token",
    UNTRUST: "Stop trusting the new keys",
}
ACTIONS = {
    LOAD_BALANCER: "reload HAProxy on {hosts}",
    MONITOR: "update the monitors {hosts}",
    ETCD: "restart etcd on {hosts}, {pace}",
    CONTROL_PLANE: "restart {pods} on {hosts}, {pace}",
    KUBELET: "restart the kubelet on {hosts}; pods keep running",
}
MAX_HOSTS = 8
# With fewer control planes, the API may be down while one restarts.
QUORUM_SURVIVES = 3


def route(stage: str, mode: str, request: RotationRequest) -> tuple[str, ...]:
    """The stages of this run. The current one comes first, because it may be incomplete or unproven."""
    if stage == FINISH:
        return ()
    if request.rollback:
        return {PREPARE: (), SIGN: (UNSIGN, UNTRUST), UNSIGN: (UNSIGN, UNTRUST)}.get(stage, (UNTRUST,))
    if mode == EXTEND:
        return (EXTEND,)
    drops = request.drop or mode == LEAK or stage == DROP
    stages = (TRUST, SIGN, DROP) if drops else (TRUST, SIGN)
    return tuple(one for one in stages if STAGES.index(one) >= STAGES.index(stage or PREPARE))


class _Planner:
    def __init__(self, facts: RotationFacts, request: RotationRequest) -> None:
        self.facts, self.request, rotation = facts, request, facts.rotation
        self.mode = rotation.mode if rotation else request.mode or ROTATE
        defaults = tuple(name for name in SUBJECTS if self.mode != EXTEND or name != SERVICE_ACCOUNT)
        self.subjects = rotation.subjects if rotation else tuple(filter((request.subjects or defaults).count, SUBJECTS))
        # A control plane whose pods are stopped comes first, because no other one may stop until it is back.
        # Otherwise the first kubelet to restart is a worker's.
        self.machines = sorted(facts.machines, key=lambda one: (not one.stopped, CONTROL_PLANE in one.roles))
        self.stages = route(facts.stage, self.mode, request)
        self.starts = facts.stage in ("", PREPARE) and not request.rollback
        self.finishes = not self.stages or self.stages[-1] != SIGN
        self.outage = self.mode == EXTEND and bool(checks.expired_cas(facts, self.subjects))

    def pending(self, stage: str, part: str) -> list[str]:
        return [
            one.name for one in self.machines if part in one.parts(self.subjects) and self._is_due(one, stage, part)
        ]

    @staticmethod
    def _is_due(machine: RotationMachine, stage: str, part: str) -> bool:
        if not (machine.record and machine.record.has_completed(stage, part)):
            return True
        return any(slot.part == part and slot.path in machine.outdated for slot in slots_of(machine.roles))

    def findings(self) -> Iterator[Finding]:
        facts, request = self.facts, self.request
        yield from checks.check_unread(facts, request)
        yield from checks.check_machines(facts, request, self.subjects)
        yield from checks.check_progress(facts)
        if self.starts:
            yield from checks.check_start(facts, request, self.mode, self.subjects)
        if facts.cluster.problem and not self.outage and not any(machine.stopped for machine in facts.machines):
            yield fatal("", CHECK, f"the API does not work: {facts.cluster.problem}", "See docs/troubleshooting.md")
        if request.drop and self.mode == ROTATE and facts.stage not in (DROP, FINISH) and not self._is_paused():
            yield fatal("", CHECK, "not every host signs with the new keys yet", f"Continue: {request.command()}")
        elif not any(machine.problem for machine in facts.machines):
            yield from self._dependents()

    def _is_paused(self) -> bool:
        return all(one.record and one.record.has_completed(SIGN, PROOF) for one in self.facts.machines if one.files)

    def _dependents(self) -> Iterator[Finding]:
        """Only a drop is refused. A leak and a rollback are urgent, so they name what they break and continue."""
        facts, request, rotation = self.facts, self.request, self.facts.rotation
        age, level = NEW if request.rollback else OLD, WARNING
        outgoing = {
            name: rotation.certificates[name][age] if rotation else facts.current(name) for name in self.subjects
        }
        if self.mode == EXTEND or facts.stage in (DROP, UNTRUST, FINISH) or not all(outgoing.values()):
            return
        if self.mode == ROTATE and not request.rollback and self._is_paused():
            found = list(dependents.before_drop(facts, request, outgoing))
            level = FATAL if request.drop and not request.force else WARNING
            yield from dependents.blind_spots(facts)
        else:
            found = list(dependents.in_objects(facts, outgoing))
            if SERVICE_ACCOUNT in outgoing:
                start = rotation.started if rotation and request.rollback else 0
                found += dependents.issued_kubeconfigs(facts, request, start, facts.now)
        yield from (Finding("", CHECK, level, text, step) for text, step in found)

    def groups(self) -> dict[str, list[str]]:
        everyone = [machine.name for machine in self.facts.machines if machine.files]
        planes = [machine.name for machine in self.facts.machines if CONTROL_PLANE in machine.roles]
        groups = {
            "all": everyone,
            "prepare": everyone if self.stages else [],
            "leak": planes if self.mode == LEAK and self.stages else [],
            "finish": everyone if self.finishes else [],
            # The backup at the start is skipped if every minute counts. The one at the end has the new keys.
            "backup_first": planes if self.starts and self.mode == ROTATE else [],
            "backup_last": planes if self.finishes and (self.stages or self.facts.stage == FINISH) else [],
        }
        for stage in self.stages:
            name = PASS_OF[stage]
            groups |= {f"{name}_{part}": self.pending(stage, part) for part in PARTS}
            groups |= {f"{name}_api": planes[:1], f"{name}_all": everyone}
        # A kubelet with an expired certificate exits, and would not start the static pods.
        groups["outage"] = planes if self.outage else []
        groups["revive"] = self.pending(EXTEND, KUBELET) if self.outage and self.stages else []
        position = {machine.name: number for number, machine in enumerate(self.machines)}
        return {f"{PREFIX}{name}": sorted(hosts, key=position.__getitem__) for name, hosts in groups.items() if hosts}

    def lines(self) -> Iterator[str]:
        verb = "Roll back the rotation of" if self.request.rollback else "Extend" if self.mode == EXTEND else "Rotate"
        yield f"{verb} {', '.join(self.subjects)}" + (
            f" (now at the stage {self.facts.stage})" if self.facts.stage else ""
        )
        if self.starts:
            first = {ROTATE: "Take a backup, and generate the new keys", LEAK: "Generate the new keys"}
            yield f"  {PREPARE}: {first.get(self.mode, 'Record the new certificates')}"
        if self.mode == LEAK and self.stages:
            yield "  shut out: Unbind the group of admin.conf, reissue that file, and delete the bootstrap tokens"
        for stage in self.stages:
            yield f"  {stage}: {GOALS[stage]}"
            yield from (f"    - {action}" for action in self._actions(stage))
        yield f"  {FINISH}: Delete the keys that are no longer trusted" if self.finishes else "  pause"

    def _actions(self, stage: str) -> Iterator[str]:
        pods = [name for name in restarted_pods(self.subjects) if name != ETCD or self._is_stacked()]
        pace = "all at once, because the API is down" if self.outage else "one at a time"
        for part in PARTS:
            if hosts := self.pending(stage, part):
                names = ", ".join(hosts) if len(hosts) <= MAX_HOSTS else f"{len(hosts)} hosts"
                yield ACTIONS[part].format(hosts=names, pods=", ".join(pods), pace=pace)
        if stage in (SIGN, UNSIGN) and SERVICE_ACCOUNT in self.subjects and self._reissues_token_secrets():
            yield "reissue the token Secrets"
        yield "prove it on every host"

    def _is_stacked(self) -> bool:
        return any({CONTROL_PLANE, ETCD} <= set(machine.roles) for machine in self.facts.machines)

    def _reissues_token_secrets(self) -> bool:
        return self.request.token_secrets or self.request.rollback or self.mode == LEAK

    def summary(self) -> list[str]:
        request = self.request
        if not self.finishes:
            return [
                "The new keys sign, and the old ones still work. Give your users and pipelines new credentials.",
                f"List what still depends on the old keys: {request.command(rotate_drop=True)} --check",
                f"Finish: {request.command(rotate_drop=True)}",
                f"Or roll back: {request.command(rotate_rollback=True)}",
            ]
        if request.rollback:
            return ["The rotation is rolled back. Credentials that were issued with the new keys no longer work."]
        if self.mode == EXTEND:
            return ["The CAs are extended. Clients and pods need the new ca.crt before the previous one expires."]
        return [
            "The old keys no longer work. Earlier backups still contain them, so delete those when you can.",
            *(["A rotation removes nothing that an intruder has left. See docs/ca-rotation.md."] * (self.mode == LEAK)),
        ]

    def values(self) -> dict[str, Any]:
        facts = self.facts
        planes = [one.name for one in facts.machines if CONTROL_PLANE in one.roles]
        down = planes if self.outage else [one.name for one in facts.machines if one.stopped]
        due = {part: {name for stage in self.stages for name in self.pending(stage, part)} for part in PARTS}
        holders = {one.name for subject in self.subjects for one in facts.holders(subject)}
        return {
            "mode": self.mode,
            "subjects": list(self.subjects),
            "starts": self.starts,
            "stages": {PASS_OF[stage]: stage for stage in self.stages},
            "holders": sorted(holders) if self.stages else [],
            "outage": self.outage,
            # These control planes skip the safety check and the drain in the first pass, because they serve nothing.
            "down": {PASS_OF[stage]: down if stage == self.stages[0] else [] for stage in self.stages},
            "undrained": [name for name in planes if name not in down] if facts.stage in PASS_OF else [],
            "locked": planes if self.outage or len(planes) < QUORUM_SURVIVES else [],
            # These hosts are checked before the first change, and again before each restart.
            "checked_planes": [] if down else sorted(due[CONTROL_PLANE]),
            "checked_members": [] if self.outage else sorted(due[ETCD]),
            "restarts_etcd": ETCD in restarted_pods(self.subjects) and self._is_stacked(),
            "token_secrets": self._reissues_token_secrets(),
            "summary": self.summary(),
        }


def plan_rotation(facts: RotationFacts, request: RotationRequest) -> OperationPlan:
    if refusals := list(checks.check_request(facts, request)):
        return OperationPlan(refusals)
    planner = _Planner(facts, request)
    if not facts.stage and (request.drop or request.rollback):
        # A host that cannot be read may have a record.
        planner.stages, planner.starts = (), False
        unread = list(checks.check_unread(facts, request))
        return OperationPlan(unread, ["No CA rotation is in progress. Nothing to do."], values=planner.values())
    return OperationPlan(list(planner.findings()), list(planner.lines()), planner.groups(), values=planner.values())
