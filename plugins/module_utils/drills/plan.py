# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a drill: which machine, whether it is allowed, how long clients should wait, and how it ends. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..common.commands import playbook_command
from ..common.report_rows import Row
from ..errors import InputError
from .catalog import CONTROL_PLANE, DRILLS, LOAD_BALANCER, MAX_SECONDS, MIN_SECONDS, Drill
from .checks import DrillFacts, check_cluster
from .expected import ExpectedGap, FailoverSettings, expected_gap

# The machine waits so much longer for the controller before it ends the drill itself.
GRACE_SECONDS = 10
LOCALHOST = "localhost"
# Requests of each kind in a second. With fewer, the time between two would look like a client that waits.
RATE, MIN_RATE = 10, 3


@dataclass(frozen=True)
class DrillRequest:
    drill: Drill
    host: str  # empty if the plan chooses it
    seconds: int
    confirmation: str
    cluster: str
    allowed: bool
    rate: int = RATE


@dataclass(frozen=True)
class DrillPlan:
    drill: Drill
    host: str
    roles: tuple[str, ...]
    seconds: int
    expected: ExpectedGap
    prober: str  # the host that measures
    rows: tuple[Row, ...]
    rate: int = RATE

    @property
    def refusals(self) -> list[Row]:
        return [row for row in self.rows if row.status == "fail"]

    @property
    def armed_seconds(self) -> int:
        """After this time the machine ends the drill without a controller."""
        return self.seconds + GRACE_SECONDS

    def as_dict(self) -> dict[str, Any]:
        return {
            "drill": self.drill.name,
            "host": self.host,
            "roles": list(self.roles),
            "seconds": self.seconds,
            "armed_seconds": self.armed_seconds,
            "expected": self.expected.as_dict(),
            "prober": self.prober,
            "rate": self.rate,
            "drained": self.drill.drained,
            "failure": self.drill.failure,
            "end": self.drill.end,
            "checks": [row.result() for row in self.rows],
        }


def parse_drill(name: str, host: str, seconds: int, hosts: Mapping[str, Sequence[str]]) -> Drill:
    """Refuse what no cluster has. hosts: the machines by role."""
    drill = DRILLS.get(name)
    if drill is None:
        raise InputError(
            "There is no such drill" if name else "No drill was named",
            where="drill",
            found=repr(name[:80]) if name else "nothing",
            next_step=f"Add -e drill= with one of {', '.join(DRILLS)}. The first one on a cluster should be api_server",
        )
    known = list(hosts.get(drill.role) or ())
    if not known or (host and host not in known):
        kind = drill.role.replace("_", " ")
        raise InputError(
            f"{host[:80]} is no {kind}" if known else f"The inventory has no {kind}",
            where="drill_host" if known else "drill",
            found=f"the inventory has {', '.join(known) or 'none'}",
            next_step="Name one of them, or leave drill_host out" if known else "Choose another drill",
        )
    if seconds and not MIN_SECONDS <= seconds <= MAX_SECONDS:
        raise InputError(
            "A drill has a limited time",
            where="drill_seconds",
            found=f"{seconds} s",
            next_step=f"Give {MIN_SECONDS} to {MAX_SECONDS} seconds, or leave it out for {drill.seconds}",
        )
    return drill


def parse_rate(rate: int) -> int:
    if not MIN_RATE <= rate <= RATE:
        raise InputError(
            "The prober cannot measure at this rate",
            where="drill_rate",
            found=f"{rate} requests a second",
            next_step=f"Give {MIN_RATE} to {RATE}, or leave it out for {RATE}",
        )
    return rate


def choose_host(drill: Drill, hosts: Sequence[str], facts: DrillFacts) -> str:
    """The load balancer with the virtual address, or a control plane that does not lead etcd, or the first worker."""
    if drill.role == LOAD_BALANCER:
        return next((one.name for one in facts.balancers if one.has_address), hosts[0])
    if drill.role == CONTROL_PLANE:
        return next((name for name in hosts if name != facts.etcd_leader), hosts[0])
    return hosts[0]


def plan_drill(
    request: DrillRequest, hosts: Mapping[str, Sequence[str]], facts: DrillFacts, settings: FailoverSettings, via: str
) -> DrillPlan:
    """via: the host that reaches the API. If it is the machine of the drill, another control plane measures."""
    drill = request.drill
    host = request.host or choose_host(drill, hosts[drill.role], facts)
    leads = host == facts.etcd_leader
    has_address = any(one.has_address and one.name == host for one in facts.balancers)
    roles = ((leads, "etcd's leader"), (has_address, "has the virtual address"))
    others = [name for name in hosts[CONTROL_PLANE] if name != host]
    rows = [*_permission(request), *check_cluster(drill, host, facts)]
    if drill.role == LOAD_BALANCER and not has_address:
        found = "does not have the virtual address, so its failure would show nothing"
        rows.append(Row("machine", host, "fail", found, "Leave drill_host out"))
    return DrillPlan(
        drill,
        host,
        tuple(text for applies, text in roles if applies),
        request.seconds or drill.seconds,
        expected_gap(drill, settings, leads_etcd=leads),
        others[0] if via == host and others else via,
        tuple(rows),
        request.rate,
    )


def _permission(request: DrillRequest) -> list[Row]:
    rows = []
    if not request.allowed:
        step = "If this cluster may be drilled, set it to true in its inventory"
        rows.append(Row("permission", request.cluster, "fail", "kube_drill_allowed is not true", step))
    if request.confirmation and request.confirmation != request.cluster:
        found = f"drill_confirm is {request.confirmation[:80]!r}, and the cluster is {request.cluster!r}"
        rows.append(Row("permission", request.cluster, "fail", found, "Check which inventory this is"))
    return rows


def plan_text(plan: DrillPlan) -> list[str]:
    """For a terminal, above the checks."""
    roles = f" ({', '.join(plan.roles)})" if plan.roles else ""
    expected, prober = plan.expected, "this controller" if plan.prober == LOCALHOST else plan.prober
    return [
        f"Drill {plan.drill.name} on {plan.host}{roles}, for {plan.seconds} s",
        f"  failure    {plan.drill.failure}",
        f"  expected   clients wait at most {expected.failure:g} s, and {expected.end:g} s when it ends: "
        f"{expected.reason}",
        f"  measured   by {prober}: reads, writes and readiness {plan.rate} times a second, "
        "after 30 s without a failure",
        f"  ends       {plan.drill.end}",
        f"             {plan.host} does so itself after {plan.armed_seconds} s at the latest, also when this run is "
        "killed, and when it boots",
        f"             at once when clients wait {expected.limit:g} s, or when another machine fails",
        f"             by hand: systemctl start quorum-kubeadm-drill on {plan.host}",
    ]


def confirm_command(request: DrillRequest, plan: DrillPlan, inventory: Sequence[str]) -> str:
    """The command that carries the plan out."""
    options: dict[str, object] = {"drill": plan.drill.name, "drill_confirm": request.cluster}
    if request.host:
        options["drill_host"] = request.host
    if request.seconds:
        options["drill_seconds"] = request.seconds
    if request.rate != RATE:
        options["drill_rate"] = request.rate
    return playbook_command("drill", inventory=inventory, **options)
