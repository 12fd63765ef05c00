# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan an etcd restore: whether it is allowed, the hosts and steps, and what is lost. Pure.

Every reason to refuse is found before anything is stopped. An unreachable host may still be running unless the
user has confirmed that it is lost.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ..common.next_steps import OR, NextStep, Playbook, Rerun
from .data_dir_plan import initial_cluster
from .recover_facts import RECONCILE_STEP
from .recover_plan import unfenced_problems, unread_hosts
from .restore_facts import (
    RestoreHost,
    RestoreProgress,
    RestoreRequest,
    data_loss,
    describe_restore_host,
    find_progress,
    foreign_reason,
    is_finished,
    replaced_clusters,
    required_confirmation,
    source_name,
    space_problems,
    usable_progress,
    version_problems,
)
from .revisions import revision_problems

# Bytes that stay free on etcd's file system.
DISK_RESERVE = 256 << 20


@dataclass(frozen=True)
class RestorePlan:
    confirmation: str = ""  # the text that the user has to repeat
    report: tuple[str, ...] = ()
    refusals: tuple[str, ...] = ()
    steps: tuple[str, ...] = ()
    source: str = ""  # the host that has the snapshot
    on_controller: bool = False  # only the controller has it
    path: str = ""
    sha256: str = ""
    members: Mapping[str, str] = field(default_factory=dict)  # all members of the new cluster, name to peer URL
    token: str = ""
    copies: tuple[str, ...] = ()  # hosts that the snapshot is copied to
    prepare: tuple[str, ...] = ()  # hosts that restore it
    stop: tuple[str, ...] = ()
    start: tuple[str, ...] = ()  # hosts whose etcd is started
    serve: tuple[str, ...] = ()  # hosts whose API server is started
    later: tuple[str, ...] = ()  # fresh hosts, which join afterwards
    confirmed: bool = False  # nothing is refused, and the user has confirmed it
    finishes: bool = False  # only starts what an interrupted run has stopped

    def as_dict(self) -> dict[str, Any]:
        """The `plan` result of restore_plan."""
        return {name: list(value) if isinstance(value, tuple) else value for name, value in asdict(self).items()}


def choose_snapshot(hosts: Sequence[RestoreHost], request: RestoreRequest) -> tuple[RestoreHost | None, str]:
    """The host whose file is restored, or why there is none."""
    owners = [host for host in hosts if host.snapshot and request.snapshot_host in ("", host.name)]
    if len({host.snapshot["sha256"] for host in owners}) > 1:
        names = ", ".join(map(source_name, owners))
        return None, (
            NextStep(
                f"{names} have different files {request.snapshot}: choose one with ",
                Rerun(snapshot_host=owners[0].name),
                OR,
                f", or for the file on {source_name(owners[-1])} with ",
                Rerun(snapshot_host=owners[-1].name),
            )
        )
    if owners:
        return owners[0], ""
    examined = [host for host in hosts if host.reachable and request.snapshot_host in ("", host.name)]
    errors = "; ".join(f"{source_name(host)}: {host.error}" for host in examined if host.error)
    return None, f"there is no usable snapshot {request.snapshot} ({errors or 'no such file on any host'})"


def outsider_problems(hosts: Sequence[RestoreHost]) -> list[str]:
    """Running members that are not in the inventory: the playbook cannot stop them."""
    urls = sorted({url for host in hosts for url in host.outsiders})
    return [
        f"a member is running at {url}, which is not in the inventory: stop its etcd, and prevent it from "
        "starting again"
        for url in urls
    ]


def _members(hosts: Sequence[RestoreHost], request: RestoreRequest) -> list[RestoreHost]:
    return [host for host in hosts if host.can_run_etcd and host.name not in request.lost]


def host_problems(hosts: Sequence[RestoreHost], request: RestoreRequest) -> list[str]:
    """Reasons to refuse that do not depend on the snapshot."""
    voters = sorted({name for host in hosts for name in host.voters} | {host.name for host in hosts})
    problems = unfenced_problems(hosts, voters, request.lost, "lost_nodes") + outsider_problems(hosts)
    # A host that is wrongly listed as lost still has its data.
    if not any(host.can_run_etcd for host in hosts) and not unread_hosts(hosts, request.lost):
        problems.append(
            NextStep(
                "no host has an etcd that can be started. "
                "If all control plane nodes are lost, restore the whole cluster: ",
                Playbook("restore_cluster", snapshot="PATH", pki_archive="PATH"),
            )
        )
    return problems


def _steps(plan: RestorePlan) -> list[str]:
    members = ", ".join(plan.members)
    copy = [f"{name}: copy the snapshot to it, and compare the SHA-256" for name in plan.copies]
    prepare = [f"{name}: restore the snapshot next to the old data, as a member of {members}" for name in plan.prepare]
    stop = [f"{name}: stop all control plane components, and etcd" for name in plan.stop]
    activate = [] if plan.finishes else [f"{members}: rename the old data, and activate the restored data"]
    return [
        *copy,
        *prepare,
        *stop,
        "every reachable node: restart the kubelet, so that it reads the restored state",
        *activate,
        f"{members}: start etcd on all members together; compare their cluster ID and hashes",
        f"{', '.join(plan.serve) or 'no host'}: start the API server, the controller manager and the scheduler",
        RECONCILE_STEP,
    ]


def _cluster_size(members: Sequence[RestoreHost], later: Sequence[str]) -> list[str]:
    count = len(members)
    lines = [f"The new cluster: {', '.join(host.name for host in members)}."]
    lines += [f"Afterwards {', '.join(later)} can join as new machines."] if later else []
    return lines + ([f"With {count} members, none may fail until others have joined."] if count < 3 else [])


def plan_restore(
    hosts: Sequence[RestoreHost],
    request: RestoreRequest,
    now: float,
    new_token: str,
    controller: RestoreHost | None = None,
) -> RestorePlan:
    """`new_token` is a cluster token that was never used before. `controller` is only a source of the snapshot."""
    report = [describe_restore_host(host, now) for host in hosts]
    members = _members(hosts, request)
    refusals = host_problems(hosts, request)
    source, problem = choose_snapshot([*hosts, controller] if controller else hosts, request)
    if source is None or not members:
        return RestorePlan(report=tuple(report), refusals=(*refusals, *([problem] if problem else [])))
    urls = {host.name: host.peer_url for host in members}
    sha256 = str(source.snapshot["sha256"])
    progress = find_progress(members, sha256, initial_cluster(urls), new_token)
    foreign = foreign_reason(hosts, source.snapshot, request)
    lost_clusters = replaced_clusters(hosts, progress)
    confirmation = required_confirmation(lost_clusters, int(source.snapshot["revision"]), request, foreign)
    done = progress.complete and is_finished(hosts, members)
    report += ["This snapshot has already been restored, and etcd is serving it."] if done else []
    if done and request.confirmation not in ("", confirmation):
        return RestorePlan(report=(*report, "There is nothing to do."))
    if done or (progress.complete and request.confirmation == confirmation):
        # It was restored before, and clients have written to it since: restore it again, as a new cluster.
        progress = RestoreProgress(new_token)
    revision = int(source.snapshot["revision"])
    progress = usable_progress(progress, hosts, revision, new_token)
    # Once old data has been moved, the revision is fixed and the restore has to be finished.
    refusals += [] if progress.old_data_moved else revision_problems(hosts, revision, progress.token, now)
    later = tuple(host.name for host in hosts if host.etcd_host and host.reachable and not host.can_run_etcd)
    base = RestorePlan(
        confirmation=confirmation,
        refusals=tuple(refusals),
        report=(*report, *_cluster_size(members, later), *data_loss(hosts, source, foreign, now)),
        source=source.name,
        on_controller=source is controller,
        path=str(source.snapshot["path"]),
        sha256=sha256,
        members=urls,
        token=progress.token,
        later=later,
    )
    return _add_remaining_work(base, hosts, source.snapshot, progress, request)


def _add_remaining_work(
    base: RestorePlan,
    hosts: Sequence[RestoreHost],
    snapshot: Mapping[str, Any],
    progress: RestoreProgress,
    request: RestoreRequest,
) -> RestorePlan:
    """Add what depends on how far an earlier run got."""
    members, refusals = _members(hosts, request), list(base.refusals)
    prepare = [host for host in members if host.name not in progress.restored]
    have_file = [host.name for host in hosts if host.snapshot.get("sha256") == base.sha256]
    copies = tuple(host.name for host in prepare if host.name not in have_file)
    refusals += version_problems(members, snapshot) + space_problems(prepare, snapshot, copies, DISK_RESERVE)
    report, finishes = list(base.report), progress.complete
    if progress.old_data_moved:
        report.append("A restore of this snapshot was interrupted. The same command finishes it.")
    elif request.confirmation and request.confirmation != base.confirmation:
        refusals.append(f"confirm is {request.confirmation!r}, but what would be lost now is {base.confirmation}")
    plan = replace(
        base,
        report=tuple(report),
        refusals=tuple(refusals),
        copies=copies,
        prepare=tuple(host.name for host in prepare),
        stop=() if finishes else tuple(host.name for host in hosts if host.can_run_etcd or host.can_run_api),
        start=tuple(host.name for host in members),
        serve=tuple(host.name for host in hosts if host.can_run_api),
        confirmed=not refusals and bool(request.confirmation),
        finishes=finishes,
    )
    return replace(plan, steps=tuple(_steps(plan)))
