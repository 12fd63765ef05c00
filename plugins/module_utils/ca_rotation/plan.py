# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a run of rotate_ca: which stages it passes, and which parts of which hosts each one restarts. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from ..certificates.inventory import LOCAL_PROXY
from ..common.findings import FATAL, WARNING, Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, MONITOR
from ..common.next_steps import NextStep, Playbook
from ..common.times import format_minute
from ..common.x509 import expiry_of
from ..etcd.quorum import quorum
from ..operation.plan import OperationPlan
from . import checks, dependents
from .checks import CHECK
from .facts import QUORUM_SURVIVES, RotationFacts, RotationMachine, RotationRequest
from .record import (
    CAS,
    CLUSTER_CA,
    DROP,
    EXTEND,
    FINISH,
    LEAK,
    NEW,
    OLD,
    PREPARE,
    ROLLBACK_STAGES,
    ROTATE,
    SERVICE_ACCOUNT,
    SIGN,
    STAGES,
    SUBJECTS,
    TRUST,
    UNSIGN,
    UNTRUST,
    Rotation,
)
from .slots import ADMIN_CONF, KUBELET, PARTS, restarted_pods, slots_of

# The playbook makes three passes over the hosts. A rollback and an extension reuse them.
PASS_OF = {TRUST: TRUST, UNSIGN: TRUST, SIGN: SIGN, DROP: DROP, UNTRUST: DROP, EXTEND: DROP}
# phases/rotate_ca_stage.yml is imported once for each pass, so each of its plays has one group in each pass.
PASS_GROUPS = {
    TRUST: {
        LOAD_BALANCER: "kube_rotate_trust_load_balancer",
        LOCAL_PROXY: "kube_rotate_trust_local_proxy",
        MONITOR: "kube_rotate_trust_monitor",
        ETCD: "kube_rotate_trust_etcd",
        CONTROL_PLANE: "kube_rotate_trust_control_plane",
        KUBELET: "kube_rotate_trust_kubelet",
        "api": "kube_rotate_trust_api",
        "all": "kube_rotate_trust_all",
    },
    SIGN: {
        LOAD_BALANCER: "kube_rotate_sign_load_balancer",
        LOCAL_PROXY: "kube_rotate_sign_local_proxy",
        MONITOR: "kube_rotate_sign_monitor",
        ETCD: "kube_rotate_sign_etcd",
        CONTROL_PLANE: "kube_rotate_sign_control_plane",
        KUBELET: "kube_rotate_sign_kubelet",
        "api": "kube_rotate_sign_api",
        "all": "kube_rotate_sign_all",
    },
    DROP: {
        LOAD_BALANCER: "kube_rotate_drop_load_balancer",
        LOCAL_PROXY: "kube_rotate_drop_local_proxy",
        MONITOR: "kube_rotate_drop_monitor",
        ETCD: "kube_rotate_drop_etcd",
        CONTROL_PLANE: "kube_rotate_drop_control_plane",
        KUBELET: "kube_rotate_drop_kubelet",
        "api": "kube_rotate_drop_api",
        "all": "kube_rotate_drop_all",
    },
}
GOALS = {
    TRUST: "Trust the old and the new keys",
    SIGN: "Sign with the new keys, and replace every certificate and pod token",
    DROP: "Stop trusting the old keys. This cannot be undone",
    EXTEND: "Reissue the CAs with the same keys, and replace expired certificates",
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
FILES_ONLY = "wait for nothing and start no stopped pod, because etcd needs a restore or a recovery first"
SHUT_OUT = "Shut out the leaked admin.conf: unbind its group, delete the bootstrap tokens, and reissue it on {hosts}"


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


def _mode_of(facts: RotationFacts, request: RotationRequest) -> str:
    """Without rotate_mode, a run continues what is unfinished."""
    if request.mode:
        return request.mode
    if facts.rotation:
        return facts.rotation.mode
    return LEAK if facts.leak_group and not (request.drop or request.rollback) else ROTATE


def _check_options(facts: RotationFacts, request: RotationRequest) -> list[Finding]:
    """A run that continues an unfinished mode must meet that mode's conditions too."""
    mode = request.mode if request.drop or request.rollback else _mode_of(facts, request)
    return list(checks.check_options(facts, replace(request, mode=mode)))


def _skipped(facts: RotationFacts, request: RotationRequest) -> list[str]:
    """The hosts that an extension leaves out. It keeps the keys, so they are not cut off."""
    if _mode_of(facts, request) != EXTEND:
        return []
    if checks.is_outage(facts):
        return [machine.name for machine in facts.machines if checks.is_absent(machine) or machine.marker == "join"]
    # A half-joined control plane cannot be restarted. With a valid CA, it can finish its join afterwards. So can one
    # that has only downloaded the CAs, because it downloads them again.
    joining = [plane for plane in facts.having(CONTROL_PLANE) if plane.marker == "join" and not plane.record]
    return [plane.name for plane in joining if plane.name not in facts.expired or not plane.files.get(ADMIN_CONF)]


def _needs_recovery(facts: RotationFacts, skipped: list[str]) -> bool:
    """Whether etcd stays down even with valid certificates, until a restore or a recovery has run."""
    voters = [machine.name for machine in facts.machines if ETCD in machine.roles]
    has_quorum = not voters or len(set(voters).difference(skipped)) >= quorum(len(voters))
    return not has_quorum or any(machine.is_fenced for machine in facts.machines)


def _has_expired(extension: Rotation, now: float) -> bool:
    return any(expiry_of(certificates[NEW]) <= now for certificates in extension.certificates.values())


def _starts_over(facts: RotationFacts, request: RotationRequest) -> bool:
    """Whether an extension replaces the rotation in progress, which is safe while each CA has a single key."""
    if (
        facts.rotation
        and facts.rotation.mode == _mode_of(facts, request) == EXTEND
        and _has_expired(facts.rotation, facts.now)
    ):
        return True
    if not facts.rotation or request.mode != EXTEND:
        return False
    if facts.rotation.mode != EXTEND:
        return facts.stage in (PREPARE, FINISH)
    return any(subject not in facts.rotation.subjects for subjects in facts.expired.values() for subject in subjects)


class _Planner:
    def __init__(self, inventory: RotationFacts, request: RotationRequest) -> None:
        self.skipped = _skipped(inventory, request)
        self.outage = _mode_of(inventory, request) == EXTEND and checks.is_outage(inventory)
        self.files_only = self.outage and _needs_recovery(inventory, self.skipped)
        facts = (inventory.without_records() if _starts_over(inventory, request) else inventory).without(self.skipped)
        self.inventory, self.facts, self.request, rotation = inventory, facts, request, facts.rotation
        self.mode = rotation.mode if rotation else _mode_of(facts, request)
        # An extension during a rotation reissues the CAs in its record, and repeats the current stage with them.
        self.amends = request.mode == EXTEND and self.mode != EXTEND
        self.subjects = self._subjects()
        # renew_certificates is refused during a rotation, so this run must revive a host that has missed an extension.
        lapsed = [machine.name for machine in facts.machines if rotation and machine.serves_nothing(facts.now)]
        self.expired = {*facts.expired, *lapsed}
        # A host that serves nothing comes first, because no other one may stop until it is back.
        # Otherwise the first kubelet to restart is a worker's.
        self.idle = [machine.name for machine in facts.machines if machine.stopped or machine.name in self.expired]
        self.machines = sorted(facts.machines, key=lambda one: (one.name not in self.idle, CONTROL_PLANE in one.roles))
        self.stages = (facts.stage,) if self.amends else route(facts.stage, self.mode, request)
        self.starts = facts.stage in ("", PREPARE) and not request.rollback
        is_last = not self.stages or self.stages[-1] in (DROP, UNTRUST, EXTEND)
        self.finishes = is_last and not (self.amends and self.skipped) and not self.files_only

    def _subjects(self) -> tuple[str, ...]:
        rotation, requested = self.facts.rotation, self.request.subjects
        if rotation is None:
            subjects = requested or (CAS if self.mode == EXTEND else SUBJECTS)
        elif self.amends:
            subjects = (*rotation.subjects, *(requested or filter(self.facts.holders, CAS)))
        else:
            subjects = rotation.subjects
        return tuple(name for name in SUBJECTS if name in subjects)

    @property
    def _extends(self) -> bool:
        return self.mode == EXTEND or self.amends

    def pending(self, stage: str, part: str) -> list[str]:
        return [
            one.name for one in self.machines if part in one.parts(self.subjects) and self._is_due(one, stage, part)
        ]

    def _is_due(self, machine: RotationMachine, stage: str, part: str) -> bool:
        if self.amends or not (machine.record and machine.record.has_completed(stage, part)):
            return True
        return any(slot.part == part and slot.path in machine.outdated for slot in slots_of(machine.roles))

    def blockers(self) -> list[Finding]:
        """The first kind of problem that must be solved before any other. Its next step is not refused in turn."""
        facts, request = self.facts, self.request
        conflicts = checks.check_conflicts(facts, facts.rotation, request) if facts.rotation and not self.amends else ()
        return (
            list(checks.check_expiry(facts, request, self.subjects if self._extends else ()))
            or ([] if self.outage else list(checks.check_absent(self.inventory)))
            or list(conflicts)
        )

    def findings(self) -> Iterator[Finding]:
        facts, request = self.facts, self.request
        for name in self.skipped:
            step = NextStep("When it is back, run ", self.inventory.command(rotate_mode=EXTEND))
            yield warning(name, CHECK, "it is down or has not joined, so it keeps its previous CA", step)
        for name in (machine.name for machine in self.machines if machine.haproxy_stopped):
            step = NextStep("Repair it: ", Playbook("repair_node", nodes=name))
            yield warning(name, CHECK, "its HAProxy is stopped", step)
        yield from checks.check_connections(facts)
        yield from checks.check_keys(facts, self.subjects)
        yield from () if self.outage else checks.check_manifests(facts)
        yield from checks.check_progress(facts)
        if self.starts:
            yield from checks.check_start(facts, self.mode, self.subjects)
        # A rollback is the way out of a stage that has broken the API.
        if facts.cluster.problem and not (self.outage or request.rollback or any(one.stopped for one in self.machines)):
            step = NextStep("Find the cause: ", Playbook("verify"))
            yield fatal("", CHECK, f"the API does not work: {facts.cluster.problem}", step)
        if request.drop and self.mode == ROTATE and facts.stage not in (DROP, FINISH) and not facts.is_paused:
            yield fatal(
                "", CHECK, "not every host signs with the new keys yet", NextStep("Continue: ", facts.command())
            )
        else:
            yield from self._dependents()

    def _dependents(self) -> Iterator[Finding]:
        """Only a drop is refused. A leak and a rollback are urgent, so they name what they break and continue."""
        facts, request, rotation = self.facts, self.request, self.facts.rotation
        age, level = NEW if request.rollback else OLD, WARNING
        if rotation:
            outgoing = {name: rotation.certificates[name][age] for name in rotation.replaced}
        else:
            outgoing = {name: facts.current(name) for name in self.subjects}
        if self._extends or facts.stage in (DROP, UNTRUST, FINISH) or not all(outgoing.values()):
            return
        if self.mode == ROTATE and not request.rollback and facts.is_paused:
            found = list(dependents.before_drop(facts, request, outgoing))
            level = FATAL if request.drop and not request.force else WARNING
            yield from dependents.blind_spots(facts)
        else:
            found = list(dependents.in_objects(facts, outgoing))
            if SERVICE_ACCOUNT in outgoing:
                start = rotation.started if rotation and request.rollback else 0
                found += dependents.issued_kubeconfigs(facts, start, facts.now)
        yield from (Finding("", CHECK, level, text, step) for text, step in found)

    def groups(self) -> dict[str, list[str]]:
        everyone = [machine.name for machine in self.facts.machines if machine.files]
        planes = [machine.name for machine in self.facts.having(CONTROL_PLANE)]
        groups = {
            "kube_rotate_all": everyone,
            "kube_rotate_prepare": everyone if self.stages else [],
            "kube_rotate_leak": planes if self.mode == LEAK and self.stages and self.finishes else [],
            "kube_rotate_finish": everyone if self.finishes else [],
            # The backup at the start is skipped if every minute counts. The one at the end has the new keys.
            "kube_rotate_backup_first": planes if self.starts and self.mode == ROTATE else [],
            "kube_rotate_backup_last": planes if self._ends_with_backup() else [],
        }
        for stage in self.stages:
            group_of = PASS_GROUPS[PASS_OF[stage]]
            groups |= {group_of[part]: self.pending(stage, part) for part in PARTS}
            # There is a proxy on every node, so they reload in batches.
            haproxies = groups[group_of[LOAD_BALANCER]]
            groups[group_of[LOAD_BALANCER]], groups[group_of[LOCAL_PROXY]] = self._split_off_proxies(haproxies)
            groups |= {group_of["api"]: [self.facts.api_host], group_of["all"]: everyone}
        # A kubelet with an expired certificate exits, and would not start the static pods.
        kubelets = self.pending(self.stages[0], KUBELET) if self.stages else []
        groups["kube_rotate_revive"] = [name for name in kubelets if self.outage or name in self.expired]
        groups["kube_rotate_outage"] = planes if self.outage else []
        if self.files_only and self.stages:
            group_of = PASS_GROUPS[PASS_OF[self.stages[0]]]
            groups["kube_rotate_files"] = [*groups.pop(group_of[ETCD]), *groups.pop(group_of[CONTROL_PLANE])]
            groups |= {group_of[part]: [] for part in (KUBELET, "api", "all")}
        position = {machine.name: number for number, machine in enumerate(self.machines)}
        return {name: sorted(hosts, key=position.__getitem__) for name, hosts in groups.items() if hosts}

    def _split_off_proxies(self, hosts: list[str]) -> tuple[list[str], list[str]]:
        proxies = {machine.name for machine in self.facts.having(LOCAL_PROXY)}
        return [name for name in hosts if name not in proxies], [name for name in hosts if name in proxies]

    def _ends_with_backup(self) -> bool:
        """backup_etcd needs all of its hosts."""
        return self.finishes and bool(self.stages or self.facts.stage == FINISH) and not self.skipped

    def lines(self) -> Iterator[str]:
        verb = "Roll back the rotation of" if self.request.rollback else "Extend" if self._extends else "Rotate"
        subjects = [name for name in self.subjects if name in CAS or not self._extends]
        yield f"{verb} {', '.join(subjects)}" + (f" (now at the stage {self.facts.stage})" if self.facts.stage else "")
        if self.starts or self.amends:
            first = {ROTATE: "Take a backup, and generate the new keys", LEAK: "Generate the new keys"}
            yield f"  {PREPARE}: {'Record the extended certificates' if self._extends else first[self.mode]}"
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
        if CLUSTER_CA in self.subjects and (stage in (DROP, EXTEND) or self.amends) and not self.files_only:
            yield "restart kube-proxy, CoreDNS and the pod network, which may read the CA only once"
        yield FILES_ONLY if self.files_only else "prove it on every host"

    def _is_stacked(self) -> bool:
        return any({CONTROL_PLANE, ETCD} <= set(machine.roles) for machine in self.facts.machines)

    def _reissues_token_secrets(self) -> bool:
        return self.request.token_secrets or self.request.rollback or self.mode == LEAK

    def summary(self) -> list[str]:
        facts = self.inventory
        is_rollback = self.request.rollback or self.facts.stage in ROLLBACK_STAGES
        if self._extends and not self.finishes:
            resume = facts.command(rotate_rollback=True) if is_rollback else facts.command()
            return [f"The CAs are extended. The rotation is still unfinished. Continue it: {resume}"]
        if not self.finishes:
            return [
                "The new keys sign, and the old ones still work. Give your users and pipelines new credentials.",
                *self._deadline(),
                f"List what still depends on the old keys: {facts.command(rotate_drop=True, check=True)}",
                f"Finish: {facts.command(rotate_drop=True)}",
                f"Or roll back: {facts.command(rotate_rollback=True)}",
            ]
        if facts.leak_group and self.mode != LEAK:
            return [f"The keys have not been replaced since the leak. Replace them: {facts.command(rotate_mode=LEAK)}"]
        if is_rollback:
            return ["The rotation is rolled back. Credentials that were issued with the new keys no longer work."]
        if self.mode == EXTEND:
            return ["The CAs are extended. Clients and pods need the new ca.crt before the previous one expires."]
        return [
            "The old keys no longer work. Earlier backups still contain them, so delete those when you can.",
            *(["A rotation removes nothing that an intruder has left. See docs/ca-rotation.md."] * (self.mode == LEAK)),
        ]

    def _deadline(self) -> list[str]:
        rotation = self.facts.rotation
        if CLUSTER_CA not in (rotation.replaced if rotation else self.subjects):
            return []
        old = rotation.certificates[CLUSTER_CA][OLD] if rotation else self.facts.oldest(CLUSTER_CA)
        return [f"Finish before the old cluster CA expires, at {format_minute(expiry_of(old))}."] if old else []

    def _due(self, part: str) -> list[str]:
        """The hosts on which some stage of this run changes this part."""
        return sorted({name for stage in self.stages for name in self.pending(stage, part)})

    def values(self) -> dict[str, Any]:
        facts = self.facts
        planes = [machine.name for machine in facts.having(CONTROL_PLANE)]
        down = [name for name in planes if self.outage or name in self.idle]
        serving = [name for name in planes if name not in down]
        holders = {machine.name for subject in self.subjects for machine in facts.holders(subject)}
        is_emergency = self.outage or bool(facts.expired)
        # No safety check can pass in an emergency, unless only workers or monitors have an expired CA.
        servers = [machine.name for role in (CONTROL_PLANE, ETCD, LOAD_BALANCER) for machine in facts.having(role)]
        skips_checks = self.outage or any(name in facts.expired for name in servers)
        skips_plane_checks = skips_checks or bool(down)
        due_planes, due_members = self._due(CONTROL_PLANE), self._due(ETCD)
        # Control planes that are down serve nothing, so the first pass neither checks nor drains them.
        down_by_pass: dict[str, list[str]] = {PASS_OF[stage]: [] for stage in self.stages}
        if self.stages:
            down_by_pass[PASS_OF[self.stages[0]]] = down
        may_lose_api = self.outage or len(planes) < QUORUM_SURVIVES
        return {
            "mode": self.mode,
            "subjects": list(self.subjects),
            "starts": self.starts,
            "amends": self.amends,
            "stages": {PASS_OF[stage]: stage for stage in self.stages},
            "holders": sorted(holders) if self.stages else [],
            "skipped": self.skipped,
            "api_host": facts.api_host,
            "balancers": [machine.name for machine in facts.having(LOAD_BALANCER) if not machine.haproxy_stopped],
            "outage": self.outage,
            "down": down_by_pass,
            "undrained": serving if facts.stage in PASS_OF else [],
            "locked": planes if may_lose_api else [],
            # These hosts are checked before the first change, and again before each restart.
            "checked_planes": [] if skips_plane_checks else due_planes,
            "checked_members": [] if skips_checks else due_members,
            # The control planes that a local proxy must be able to spare. In an emergency, site cannot update one.
            "restarting": [] if is_emergency else due_planes,
            "restarts_etcd": ETCD in restarted_pods(self.subjects) and self._is_stacked(),
            "token_secrets": self._reissues_token_secrets(),
            "summary": self.summary(),
        }


def plan_shut_out(facts: RotationFacts, request: RotationRequest, new_group: str) -> OperationPlan:
    """The first step after a leak. It needs only the API and one control plane, so nothing else can refuse it."""
    is_over = facts.stage == FINISH and facts.rotation is not None and facts.rotation.mode == LEAK
    if _mode_of(facts, request) != LEAK or is_over:
        return OperationPlan()
    if refusals := [*_check_options(facts, request), *checks.check_connections(facts)]:
        return OperationPlan(refusals)
    planes = [
        plane
        for plane in facts.having(CONTROL_PLANE)
        if CLUSTER_CA not in plane.missing_keys and plane.files.get(ADMIN_CONF, {}).get("cert")
    ]
    # A control plane that has missed an earlier shut-out cannot bind the group, so it comes after one that can.
    planes.sort(key=lambda plane: not plane.reaches_api)
    if not planes or not planes[0].reaches_api:
        # The plan of the rotation reports why.
        return OperationPlan()
    names = [plane.name for plane in planes]
    lines, values = [SHUT_OUT.format(hosts=", ".join(names))], {"group": facts.leak_group or new_group}
    return OperationPlan((), lines, {"kube_rotate_shut_out": names}, values=values)


def waits_for_others(facts: RotationFacts, request: RotationRequest) -> bool:
    """Whether other unfinished operations come first. None can be finished while a CA is expired."""
    if _check_options(facts, request) or (not facts.stage and (request.drop or request.rollback)):
        return False
    return bool(_Planner(facts, request).stages) and not (facts.expired or checks.is_outage(facts))


def plan_rotation(facts: RotationFacts, request: RotationRequest) -> OperationPlan:
    if refusals := _check_options(facts, request):
        return OperationPlan(refusals)
    planner = _Planner(facts, request)
    if not facts.stage and (request.drop or request.rollback):
        # A host that cannot be read may have a record.
        planner.stages, planner.starts = (), False
        unread = list(checks.check_absent(facts)) if any(machine.problem for machine in facts.machines) else []
        return OperationPlan(unread, ["No CA rotation is in progress. Nothing to do."], values=planner.values())
    findings = planner.blockers() or list(planner.findings())
    if any(finding.level == FATAL for finding in findings):
        return OperationPlan(findings)
    return OperationPlan(findings, list(planner.lines()), planner.groups(), values=planner.values())
