# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a quorum recovery: check that quorum is really lost, and choose the data to recover from. Pure.

When in doubt, nothing is recovered: an unreachable host may still be running unless the user has confirmed that
it is lost, and a majority that can be started again is not lost.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook, Rerun, Shell
from ..common.paths import STATIC_PODS, STATIC_PODS_KEPT
from ..etcd.quorum import quorum
from .data_dir_plan import ACTIVATED, PREPARED
from .recover_facts import (
    RECONCILE_STEP,
    EtcdHost,
    RecoverRequest,
    data_loss,
    describe_host,
    plan_steps,
    required_confirmation,
)
from .revisions import revision_problems


@dataclass(frozen=True)
class RecoverPlan:
    survivor: str = ""  # the host that the new cluster starts on
    confirmation: str = ""  # the text that the user has to repeat
    voters: tuple[str, ...] = ()
    report: tuple[str, ...] = ()
    refusals: tuple[str, ...] = ()
    steps: tuple[str, ...] = ()
    fence: tuple[str, ...] = ()  # reachable hosts whose etcd is stopped permanently
    others: tuple[str, ...] = ()  # all members but the survivor
    confirmed: bool = False  # nothing is refused, and the user has confirmed it
    finishes: bool = False  # only starts what an interrupted run has stopped
    token: str = ""  # of the new cluster; empty if an interrupted run has chosen it

    def as_dict(self) -> dict[str, Any]:
        """The `plan` result of recover_plan."""
        return {
            "survivor": self.survivor,
            "confirmation": self.confirmation,
            "report": list(self.report),
            "refusals": list(self.refusals),
            "steps": list(self.steps),
            "fence": list(self.fence),
            "others": list(self.others),
            "confirmed": self.confirmed,
            "finishes": self.finishes,
            "token": self.token,
        }


def find_voters(hosts: Sequence[EtcdHost]) -> tuple[str, ...]:
    """The voters that a survivor knows; the inventory's hosts when no member answers."""
    known = max((host.voters for host in hosts), key=len, default=())
    return tuple(sorted(known or {host.name for host in hosts}))


def majority_problems(hosts: Sequence[EtcdHost], voters: Sequence[str]) -> list[str]:
    """Reasons to refuse because quorum is intact or can be regained. Empty if it is really lost."""
    size, need = len(voters), quorum(len(voters))
    serving = [host.name for host in hosts if host.has_quorum]
    if serving:
        return [f"etcd still has its majority: {', '.join(serving)} answers for {need} of {size} voters"]
    startable = _startable(hosts, voters)
    # Prepared data is not activated yet, so every member still has its old data.
    if len(startable) >= need and not any(host.phase == ACTIVATED for host in hosts):
        return [
            _held_problem([host.name for host in hosts if host.is_held and host.name in startable])
            or NextStep(
                f"{len(startable)} of {size} voters still have their data ({', '.join(startable)}), and {need} "
                "are a majority, so nothing is lost. Start etcd on these hosts: ",
                Shell("systemctl start kubelet"),
                " on control plane nodes, ",
                Shell("systemctl start etcd"),
                " on external etcd machines",
            )
        ]
    return []


def _held_problem(names: Sequence[str]) -> NextStep:
    """The kubelet does not start these, and neither does this playbook, because they were fenced."""
    if not names:
        return NextStep()
    command = f"mv {STATIC_PODS_KEPT}/*.yaml {STATIC_PODS}/ && rm -r {STATIC_PODS_KEPT}"
    return NextStep(
        f"a majority of voters still have their data, but the static pods on {', '.join(names)} are stopped. "
        "If restore_etcd was interrupted, repeat its command",
        OR,
        ". After an interrupted restart, run this playbook without --check",
        OR,
        ". Otherwise, start them there: ",
        NextStep.of(command, [[Shell(command, name) for name in names]]),
    )


def restarted_plan(hosts: Sequence[EtcdHost], report: tuple[str, ...]) -> RecoverPlan | None:
    """There is nothing to recover if the pods that this run has started have brought the quorum back."""
    restarted = [host.name for host in hosts if host.was_restarted]
    if not restarted or not any(host.has_quorum for host in hosts):
        return None
    lost = tuple(host.name for host in hosts if not host.reachable)
    lines = [
        f"Started the static pods that an interrupted run had stopped on {', '.join(restarted)}.",
        "etcd has its quorum, and nothing is lost.",
        *(NextStep(f"If {name} is lost, replace it: ", Playbook("replace_node", nodes=name)) for name in lost),
        NextStep("Find the run to resume: ", Playbook("verify")),
    ]
    return RecoverPlan(voters=find_voters(hosts), report=(*report, *lines), others=lost)


def _startable(hosts: Sequence[EtcdHost], voters: Sequence[str]) -> list[str]:
    """The largest group of voters with data of the same cluster."""
    clusters: dict[str, list[str]] = {}
    for host in hosts:
        if host.has_data and host.name in voters:
            clusters.setdefault(str(host.etcd.get("cluster_id")), []).append(host.name)
    return max(clusters.values(), key=len, default=[])


def unfenced_problems(
    hosts: Sequence[EtcdHost], voters: Sequence[str], lost: Sequence[str], option: str = "lost_nodes"
) -> list[str]:
    """Members that may still be running. `option` is the variable that names the lost hosts."""
    by_name = {host.name: host for host in hosts}
    names = sorted({*voters, *by_name})
    unreachable = [name for name in names if not (name in by_name and by_name[name].reachable)]
    problems = [
        f"{name} is listed in {option}, but its host is reachable: remove it from the list, this playbook stops it"
        for name in lost
        if name in by_name and by_name[name].reachable
    ]
    problems += [f"{option} lists {name}, which is not a member" for name in lost if name not in names]
    unconfirmed = [name for name in unreachable if name not in lost]
    if unconfirmed:
        problems.append(
            NextStep(
                f"{', '.join(unconfirmed)} cannot be reached and may still be running. Only if these machines cannot "
                "be brought back, power them off or disconnect them, so that they never return with their data, then "
                "confirm it with ",
                Rerun(**{option: unreachable}),
            )
        )
    answering = sorted({url for host in hosts for url in host.answering})
    return problems + [f"a member that Ansible cannot reach still answers at {url}" for url in answering]


def unread_hosts(hosts: Sequence[EtcdHost], lost: Sequence[str]) -> list[str]:
    """The hosts that may still have their data: they could not be read, and the user has not given them up."""
    return [host.name for host in hosts if not host.reachable and host.name not in lost]


def _no_survivor(hosts: Sequence[EtcdHost], request: RecoverRequest) -> str:
    if unread := unread_hosts(hosts, request.lost):
        return f"no usable etcd data was found, but {', '.join(unread)} could not be read and may still have it"
    return NextStep(
        "no host has etcd data that can be used. Recover from a snapshot: ",
        Rerun(snapshot="PATH"),
        OR,
        ". If all control plane nodes are lost: ",
        Playbook("restore_cluster", snapshot="PATH", pki_archive="PATH"),
    )


def choose_survivor(
    hosts: Sequence[EtcdHost], voters: Sequence[str], request: RecoverRequest
) -> tuple[EtcdHost | None, str]:
    """The host to recover from, or why there is none."""
    activated = [host for host in hosts if host.phase == ACTIVATED]
    if len(activated) == 1 and request.survivor in ("", activated[0].name):
        return _resume(activated[0])
    if request.snapshot:
        return _with_snapshot(hosts, request)
    usable = [host for host in hosts if host.usable and host.name in voters]
    if not usable:
        return None, _no_survivor(hosts, request)
    if len({host.etcd.get("cluster_id") for host in usable}) > 1 and not activated:
        found = ", ".join(f"{host.name} {host.etcd.get('cluster_id')}" for host in usable)
        return (
            None,
            f"the hosts have data of more than one cluster: {found}. Move away the data of other clusters",
        )
    return _newest(usable, request)


def _resume(host: EtcdHost) -> tuple[EtcdHost | None, str]:
    source = str((host.etcd.get("restored") or {}).get("source"))
    if host.snapshot and source != f"snapshot:{host.snapshot.get('sha256')}":
        return None, f"{host.name} has data from another unfinished restore: finish it first, without -e snapshot="
    return host, ""


def _newest(usable: Sequence[EtcdHost], request: RecoverRequest) -> tuple[EtcdHost | None, str]:
    best = max(usable, key=lambda host: (host.last_entry, host.name == request.survivor, host.name))
    chosen = next((host for host in usable if host.name == (request.survivor or best.name)), None)
    if chosen is None:
        return (
            None,
            NextStep(f"{request.survivor} has no usable data, but {best.name} has: use ", Rerun(survivor=best.name)),
        )
    if chosen.last_entry < best.last_entry:
        return None, (
            NextStep(
                f"{best.name} has newer data (entry {best.last_entry[1]} of term {best.last_entry[0]}) than "
                f"{chosen.name} (entry {chosen.last_entry[1]} of term {chosen.last_entry[0]}): use ",
                Rerun(survivor=best.name),
            )
        )
    return chosen, ""


def _with_snapshot(hosts: Sequence[EtcdHost], request: RecoverRequest) -> tuple[EtcdHost | None, str]:
    owners = [host for host in hosts if host.reachable and host.snapshot and request.survivor in ("", host.name)]
    if len(owners) == 1:
        return owners[0], ""
    if owners:
        names = ", ".join(host.name for host in owners)
        return None, NextStep(f"{names} all have {request.snapshot}: choose one with ", Rerun(survivor=owners[0].name))
    errors = "; ".join(f"{host.name}: {host.error}" for host in hosts if host.reachable and host.error)
    return None, f"no host has a usable snapshot {request.snapshot} ({errors or 'no such file'})"


def resume_plan(
    hosts: Sequence[EtcdHost],
    report: tuple[str, ...],
    stopped: Mapping[str, Sequence[str]],
    *,
    is_recorded: bool = False,
) -> RecoverPlan | None:
    """The remaining steps of an interrupted run once etcd is a single-member cluster. Fenced hosts stay stopped."""
    recovered = next((host for host in hosts if host.has_quorum and host.voters == (host.name,)), None)
    if recovered is None:
        return None
    others = tuple(host.name for host in hosts if host is not recovered)
    fence = tuple(host.name for host in hosts if host is not recovered and host.reachable)
    steps = tuple(
        f"{name}: start {', '.join(components)}: etcd has already been recovered"
        for name, components in stopped.items()
        if components and name not in others
    )
    if not steps and not is_recorded:
        return None
    steps = (*steps, RECONCILE_STEP)
    return RecoverPlan(
        recovered.name, "", (recovered.name,), report, (), steps, fence, others, confirmed=True, finishes=True
    )


def _choose_token(hosts: Sequence[EtcdHost], chosen: EtcdHost, new_token: str, now: float) -> tuple[str, list[str]]:
    """The token and the reasons to refuse it. Once old data has been moved, the recovery has to be finished."""
    if chosen.phase == ACTIVATED or (chosen.phase == PREPARED and not chosen.etcd.get("data")):
        return "", []
    source = int(chosen.snapshot["revision"]) if chosen.snapshot else chosen.revision
    return new_token, revision_problems(hosts, source, new_token, now)


def _obstacles(chosen: EtcdHost) -> list[str]:
    """Data that an interrupted run has restored needs neither more space nor etcdutl."""
    if chosen.lacks_manifest:
        return [
            NextStep(
                f"{chosen.name} has no manifest for etcd, so its member cannot start. If restore_cluster was "
                "interrupted, this prints its command: ",
                Playbook("reconcile"),
            )
        ]
    return [f"{chosen.name} {chosen.obstacle}"] if chosen.obstacle and chosen.phase not in (PREPARED, ACTIVATED) else []


def plan_recovery(
    hosts: Sequence[EtcdHost],
    request: RecoverRequest,
    now: float,
    stopped: Mapping[str, Sequence[str]] | None = None,
    new_token: str = "",
    *,
    is_recorded: bool = False,
) -> RecoverPlan:
    """`stopped`: components that an earlier run has stopped, by control plane. `new_token`: an unused cluster token.

    `is_recorded`: a control plane has the record of a run that did not reach its end.
    """
    voters = find_voters(hosts)
    report = tuple(describe_host(host, now) for host in hosts)
    interrupted = resume_plan(hosts, report, stopped or {}, is_recorded=is_recorded) or restarted_plan(hosts, report)
    if interrupted:
        return interrupted
    recovered = [host.name for host in hosts if host.has_quorum and host.etcd.get("was_restored")]
    if recovered and len(voters) == 1:
        done = f"etcd has already been recovered on {recovered[0]}: there is nothing to do."
        return RecoverPlan(voters=voters, report=(*report, done))
    refusals = majority_problems(hosts, voters)
    if refusals:
        return RecoverPlan(voters=voters, report=report, refusals=tuple(refusals))
    chosen, problem = choose_survivor(hosts, voters, request)
    refusals = ([problem] if problem else []) + unfenced_problems(hosts, voters, request.lost)
    if chosen is None:
        return RecoverPlan(voters=voters, report=report, refusals=tuple(refusals))
    others = sorted({*voters, *(host.name for host in hosts)} - {chosen.name})
    fence = tuple(host.name for host in hosts if host.reachable and host.name != chosen.name)
    confirmation = required_confirmation(chosen, others)
    if request.confirmation and request.confirmation != confirmation:
        refusals.append(f"confirm is {request.confirmation!r}, but what would be lost now is {confirmation}")
    token, problems = _choose_token(hosts, chosen, new_token, now)
    refusals += [*problems, *_obstacles(chosen)]
    lost = f"Quorum is lost: it needs {quorum(len(voters))} of {len(voters)} voters ({', '.join(voters)})."
    return RecoverPlan(
        survivor=chosen.name,
        confirmation=confirmation,
        voters=voters,
        report=(*report, lost, *data_loss(chosen, others, voters, request, now)),
        refusals=tuple(refusals),
        steps=tuple(plan_steps(chosen, fence, request)),
        fence=fence,
        others=tuple(others),
        confirmed=not refusals and request.confirmation == confirmation,
        token=token,
    )
