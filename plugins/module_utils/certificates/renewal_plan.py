# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a cluster-wide certificate renewal: the host order and any reasons to refuse. Pure.

While all certificates are valid, control planes are renewed and restarted one at a time, so that a problem affects only
one host. The safety checks between hosts need valid certificates, so after an expiry all files are renewed first. That
stops nothing, and the API servers and etcd reload most of the files without a restart. If etcd
cannot regain its quorum with them, the run does no more, so that a restore or a recovery can follow.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ..common.next_steps import OR, Manual, NextStep, Playbook, read_step
from ..etcd.quorum import quorum
from .host_renewal_plan import CLIENTS, FILES, JOIN, PODS, PROOF

NOTHING, ROLLING, EXPIRED = "nothing", "rolling", "expired"
# No component needs these.
UNUSED = ("super-admin.conf",)
# An API server is unusable once any of these has expired, even if it is running.
API_CERTIFICATES = ("apiserver", "apiserver-etcd-client", "etcd-server", "etcd-peer")
KUBELET_CERTIFICATES = ("kubelet.conf", "kubelet-client", "kubelet-serving")
FILES_ONLY = (
    "Too few etcd members can start, or a restore has stopped them, so this run renews only the files. Bring etcd "
    "back, then run it again for the restarts and the workers."
)
ETCD_STAYS = "etcd cannot spare a member, so it is not restarted. It reloads its certificates."


@dataclass(frozen=True)
class HostRenewal:
    """The results registered for one host."""

    name: str
    roles: tuple[str, ...]
    plan: Mapping[str, Any] | None = None  # result of certificate_renewal; None when the host could not be checked
    steps: tuple[str, ...] = ()
    error: str = ""  # why it could not be checked
    api_ready: bool = False
    drained_on: tuple[str, ...] = ()  # load balancers on which an interrupted run left it drained

    @property
    def returns_on(self) -> tuple[str, ...]:
        """The load balancers on which this run ends its drain. A wiped or fenced host has no API server to offer."""
        return self.drained_on if self.can_start else ()

    @property
    def all_steps(self) -> tuple[str, ...]:
        return (*self.steps, *(f"put back into service on {name}" for name in self.returns_on))

    def needs(self, *parts: str) -> bool:
        """Whether any of these parts of its plan is not empty."""
        return any((self.plan or {}).get(part) for part in parts)

    @property
    def expired(self) -> tuple[str, ...]:
        """Expired certificates that matter to the cluster. An expired kubelet certificate affects only its own node."""
        if self.plan is None or not {CONTROL_PLANE, ETCD} & set(self.roles):
            return ()
        return tuple(name for name in self.plan["expired"] if name not in (*UNUSED, *KUBELET_CERTIFICATES))

    @property
    def can_start(self) -> bool:
        """Whether its components can run once they have valid certificates."""
        return self.plan is not None and not self.needs("fenced", "fresh")

    @property
    def api_usable(self) -> bool:
        return self.api_ready and not set(self.expired) & set(API_CERTIFICATES)


@dataclass(frozen=True)
class RenewalPlan:
    mode: str
    api_down: bool = False  # no API server can be used, so a safety check has nothing to protect
    report: tuple[str, ...] = ()
    refusals: tuple[str, ...] = ()
    groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # the hosts of each play, in their order
    etcd_source: str = ""  # external etcd host that signs the control planes' client certificates
    checked_first: tuple[str, ...] = ()  # hosts whose safety check also runs before the first change
    restarts_etcd: bool = True  # false if that would cost the quorum that the new files have just brought back
    restarting: tuple[str, ...] = ()  # hosts that the local proxies must be able to spare

    @property
    def stages(self) -> list[str]:
        """The stages for a control plane. In EXPIRED mode, its files were already renewed in an earlier play."""
        return [PODS if self.restarts_etcd else CLIENTS, PROOF] if self.mode == EXPIRED else [FILES, PODS, PROOF]

    @property
    def gate_seconds(self) -> int:
        """How long to wait until a safety check allows the next restart."""
        if self.api_down:
            return 30
        # A controller manager exits when its certificate expires, and restarts a few minutes after the renewal.
        return 300 if self.mode == EXPIRED else 60

    @property
    def can_start(self) -> bool:
        return self.mode != NOTHING and not self.refusals

    def as_dict(self) -> dict[str, Any]:
        """The `plan` result of the renewal_plan module."""
        return {
            "mode": self.mode,
            "api_down": self.api_down,
            "has_work": self.can_start,
            "report": list(self.report),
            "refusals": list(self.refusals),
            "groups": {name: list(hosts) for name, hosts in self.groups.items()},
            "stages": self.stages,
            "gate_seconds": self.gate_seconds,
            "etcd_source": self.etcd_source,
            "checked_first": list(self.checked_first),
            "restarting": list(self.restarting),
        }


def host_roles(control_planes: Sequence[str], etcd: Sequence[str], workers: Sequence[str]) -> dict[str, list[str]]:
    """The roles of each host. With dedicated etcd hosts, control planes have no etcd member."""
    machines = [name for name in etcd if name not in control_planes]
    return {
        **{name: [CONTROL_PLANE] if machines else [CONTROL_PLANE, ETCD] for name in control_planes},
        **{name: [ETCD] for name in machines},
        **{name: [WORKER] for name in workers},
    }


def plan_renewal(
    hosts: Sequence[HostRenewal], leader: str = "", api_error: str = "", *, allow_downtime: bool = False
) -> RenewalPlan:
    """Plan the renewal. The etcd `leader` goes last. `api_error` says why the controller cannot reach the API.

    A control plane that is still drained goes first, because no other may stop until it is back in service.
    """
    ordered = sorted(hosts, key=lambda host: (not host.returns_on, host.name == leader, host.name))
    control_planes = [host for host in ordered if CONTROL_PLANE in host.roles]
    api_down = bool(api_error) and not any(host.api_usable for host in control_planes)
    expired = any(host.expired for host in ordered)
    has_steps = any(host.all_steps for host in ordered)
    mode = NOTHING
    refusals = [refusal for host in ordered for refusal in _host_refusals(host)]
    if has_steps:
        mode = EXPIRED if expired else ROLLING
        refusals += _other_causes(ordered, api_down, expired, api_error)

    voters = [host for host in hosts if ETCD in host.roles]
    spare_voters = sum(host.can_start for host in voters) - quorum(len(voters))
    all_voters_can_start = all(host.can_start for host in voters)
    has_fenced_host = any(host.needs("fenced") for host in hosts)
    files_only = api_down and expired and (spare_voters < 0 or has_fenced_host)
    restarts_etcd = not api_down or spare_voters > 0 or (allow_downtime and all_voters_can_start)

    groups = _groups(ordered, mode == EXPIRED, files_only=files_only) if has_steps else {}
    affected = tuple(dict.fromkeys(name for names in groups.values() for name in names))
    if affected:
        groups["kube_renew"] = affected
    if affected and api_down:
        groups["kube_renew_dead"] = affected
    etcd_source = next((host.name for host in hosts if host.plan is not None and _is_etcd_machine(host)), "")

    report = _report(ordered, mode, api_down)
    if files_only:
        report.append(FILES_ONLY)
    elif expired and not restarts_etcd and not etcd_source:
        report.append(ETCD_STAYS)
    return RenewalPlan(
        mode=mode,
        api_down=api_down,
        report=tuple(report),
        refusals=tuple(refusals),
        groups=groups,
        etcd_source=etcd_source,
        checked_first=_checked_first(ordered, mode),
        restarts_etcd=restarts_etcd,
        restarting=_restarting(ordered, mode),
    )


def _is_etcd_machine(host: HostRenewal) -> bool:
    return ETCD in host.roles and CONTROL_PLANE not in host.roles


def _restarting(hosts: Sequence[HostRenewal], mode: str) -> tuple[str, ...]:
    """An outdated local proxy must not delay the renewal of expired certificates, which site needs to update it."""
    return tuple(host.name for host in hosts if host.needs("restarts") and mode == ROLLING)


def _checked_first(hosts: Sequence[HostRenewal], mode: str) -> tuple[str, ...]:
    """The hosts that restart something. Empty if the run repairs a host, which may make the other restarts safe."""
    restarting = [host for host in hosts if host.needs("restarts")]
    resumes = any(host.returns_on or host.needs("interrupted") for host in hosts)
    repairs_api_server = any(CONTROL_PLANE in host.roles and not host.api_ready for host in restarting)
    if mode != ROLLING or resumes or repairs_api_server:
        return ()
    return tuple(host.name for host in restarting)


def _host_refusals(host: HostRenewal) -> list[str]:
    """Its refusals, with the actions that they recommend."""
    plan = host.plan or {}
    steps = {step: step for step in map(read_step, plan.get("refusal_steps") or ())}
    return [NextStep(f"{host.name}: ", steps.get(reason, reason)) for reason in plan.get("refusals") or ()]


def _other_causes(hosts: Sequence[HostRenewal], api_down: bool, expired: bool, api_error: str) -> list[str]:
    """Problems that a renewal does not solve."""
    found: list[str] = []
    if api_down and not expired:
        found.append(
            NextStep(
                f"no API server can be used ({api_error}), although no certificate has expired. Renewing "
                "certificates does not help: find the cause with ",
                Playbook("verify"),
            )
        )
    voters = [host for host in hosts if ETCD in host.roles]
    reachable = [host for host in voters if host.plan is not None]
    # Expired files are renewed even without a majority, because a recovery needs them.
    if api_down and len(reachable) < (1 if expired else quorum(len(voters))):
        found.append(
            NextStep(
                f"only {len(reachable)} of {len(voters)} etcd hosts can be reached, and {quorum(len(voters))} are "
                "needed. ",
                Manual("Start the others"),
                OR,
                ". If they are permanently lost: ",
                Playbook("recover_quorum"),
            )
        )
    return found


def _groups(hosts: Sequence[HostRenewal], files_first: bool, *, files_only: bool) -> dict[str, tuple[str, ...]]:
    def with_role(role: str, *parts: str) -> tuple[str, ...]:
        return tuple(host.name for host in hosts if role in host.roles and host.needs(*parts))

    due = set(with_role(CONTROL_PLANE, "renew", "carried", "restarts", "interrupted", "kept"))
    still_drained = {host.name for host in hosts if host.returns_on}
    control_planes = tuple(host.name for host in hosts if host.name in due or host.name in still_drained)
    machines = tuple(host.name for host in hosts if _is_etcd_machine(host) and host.needs("renew", "restarts", "kept"))
    workers = tuple(host.name for host in hosts if host.plan and host.plan["kubelet"] == JOIN)
    groups = {
        "kube_renew_etcd_files": machines if files_first else (),
        "kube_renew_files": with_role(CONTROL_PLANE, "renew", "carried", "kubelet") if files_first else (),
    }
    restarts = {
        "kube_renew_etcd": machines,
        "kube_renew_control_plane": control_planes,
        "kube_renew_kubelet": with_role(CONTROL_PLANE, "kubelet"),
        "kube_renew_worker": workers,
    }
    cannot_start = {host.name for host in hosts if host.expired and not host.can_start}
    for group, names in restarts.items():
        startable = tuple(name for name in names if name not in cannot_start)
        groups[group] = () if files_only else startable
    return groups


def _report(hosts: Sequence[HostRenewal], mode: str, api_down: bool) -> list[str]:
    lines = [f"{host.name}: could not be checked: {host.error}" for host in hosts if host.plan is None]
    for host in hosts:
        lines += [f"{host.name}: {step}" for step in host.all_steps]
    if mode == EXPIRED:
        expired = sorted({name for host in hosts for name in host.expired})
        lines.append(f"Expired: {', '.join(expired)}. All files are therefore renewed before anything is restarted.")
    if api_down:
        lines.append("No API server can be used, so the run lock is taken on the hosts, and safety checks are skipped.")
    return lines or ["no certificate is due"]
