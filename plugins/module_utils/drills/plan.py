# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans a drill: the target host, the safety checks, the expected client wait and the recovery."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..common.findings import FATAL, WARNING, Finding
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import OR, NextStep, Playbook, Rerun
from ..common.report_rows import Row
from ..errors import InputError
from ..host.operations import END_DRILL
from ..operation.plan import OperationPlan
from .catalog import DRILLS, MAX_SECONDS, MIN_SECONDS, NODE, Drill
from .checks import DrillFacts, check_cluster
from .expected import ExpectedGap, FailoverSettings, expected_gap
from .ingress import IngressFacts, check_ingress
from .partition import check_partition, target_refusals

# The host gives the controller this many extra seconds before it rolls back on its own.
GRACE_SECONDS = 10
LOCALHOST = "localhost"
# Requests of each type per second. At a lower rate, the pause between requests would look like an outage.
RATE, MIN_RATE = 10, 3
LEVELS = {"fail": FATAL, "warn": WARNING}


@dataclass(frozen=True)
class DrillRequest:
    drill: Drill
    host: str  # empty if the plan chooses it
    seconds: int
    confirmation: str
    cluster: str
    allowed: bool
    rate: int = RATE
    service: str = ""  # the ingress controller's Service, if the user has named it


@dataclass(frozen=True)
class DrillPlan:
    drill: Drill
    host: str
    roles: tuple[str, ...]
    seconds: int
    expected: ExpectedGap
    prober: str  # the host that runs the prober
    rows: tuple[Row, ...]
    rate: int = RATE
    ingress: IngressFacts | None = None
    server: str = ""  # the URLs that the prober uses if there is no VIP

    @property
    def refusals(self) -> list[Row]:
        return [row for row in self.rows if row.status == "fail"]

    @property
    def armed_seconds(self) -> int:
        """Seconds after which the host rolls back without the controller."""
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
            **({"server": self.server} if self.server else {}),
            "rate": self.rate,
            "drained": self.drill.drained,
            "ingress": self.ingress.as_dict() if self.ingress else {},
            "failure": self.drill.failure,
            "end": self.drill.end,
            "checks": [row.result() for row in self.rows],
        }


def parse_drill(name: str, host: str, seconds: int, hosts: Mapping[str, Sequence[str]]) -> Drill:
    """Validate the drill's options. `hosts` maps each role to its hosts."""
    drill = DRILLS.get(name)
    if drill is None:
        raise InputError(
            "There is no such drill" if name else "No drill was specified",
            where="drill",
            found=repr(name[:80]) if name else "nothing",
            next_step=Rerun(drill="NAME").saying(
                f"Add -e drill= with one of {', '.join(DRILLS)}. Start with api_server on a new cluster"
            ),
        )
    known = list(hosts.get(drill.role) or ())
    if not known or (host and host not in known):
        kind = "control plane node" if drill.role == CONTROL_PLANE else drill.role.replace("_", " ")
        raise InputError(
            f"{host[:80]} is not a {kind}" if known else f"The inventory has no {kind}",
            where="nodes" if known else "drill",
            found=f"the inventory has {', '.join(known) or 'none'}",
            next_step="Choose one of them, or omit -e nodes" if known else "Choose another drill",
        )
    if seconds and not MIN_SECONDS <= seconds <= MAX_SECONDS:
        raise InputError(
            "The drill's duration is out of range",
            where="drill_seconds",
            found=f"{seconds} s",
            next_step=f"Use {MIN_SECONDS} to {MAX_SECONDS} seconds, or omit it for the default of {drill.seconds}",
        )
    return drill


def check_service(drill: Drill, service: str) -> None:
    if service and drill.role != NODE:
        step = NextStep("Omit it", OR, ", or add ", Rerun(drill="ingress"))
        raise InputError(
            "Only the ingress drill uses a Service", where="drill_service", found=service[:80], next_step=step
        )


def parse_rate(rate: int) -> int:
    if not MIN_RATE <= rate <= RATE:
        raise InputError(
            "The prober cannot measure at this rate",
            where="drill_rate",
            found=f"{rate} requests per second",
            next_step=f"Use {MIN_RATE} to {RATE}, or omit it for the default of {RATE}",
        )
    return rate


def choose_host(drill: Drill, hosts: Sequence[str], facts: DrillFacts) -> str:
    """Choose the holder of the address, a control plane that is not the etcd leader, or the first worker."""
    if facts.ingress:
        return facts.ingress.node
    if drill.role == LOAD_BALANCER:
        return next((one.name for one in facts.balancers if one.has_address), hosts[0])
    if drill.role == CONTROL_PLANE:
        if facts.partition:
            hosts = [name for name in hosts if not target_refusals(name, facts.partition)] or hosts
        return next((name for name in hosts if name != facts.etcd_leader), hosts[0])
    return hosts[0]


def plan_drill(
    request: DrillRequest, hosts: Mapping[str, Sequence[str]], facts: DrillFacts, settings: FailoverSettings, via: str
) -> DrillPlan:
    """Build the plan. The prober runs on `via`, or on another control plane if `via` is the target."""
    drill = request.drill
    host = request.host or choose_host(drill, hosts[drill.role], facts)
    leads = host == facts.etcd_leader
    has_address = any(one.has_address and one.name == host for one in facts.balancers)
    roles = ((leads, "etcd leader"), (has_address, "holds the VIP"), (facts.ingress, "holds the ingress address"))
    others = [name for name in hosts[CONTROL_PLANE] if name != host]
    rows = [*_permission(request), *check_cluster(drill, host, facts)]
    if drill.role == LOAD_BALANCER and not has_address:
        found = "does not hold the VIP, so its failure would not affect clients"
        rows.append(Row("machine", host, "fail", found, "Omit -e nodes"))
    prober = others[0] if via == host and others else via
    rows += check_ingress(facts.ingress, prober, hosts[NODE]) if facts.ingress else []
    rows += check_partition(host, facts.partition) if facts.partition else []
    return DrillPlan(
        drill,
        host,
        tuple(text for applies, text in roles if applies),
        request.seconds or drill.seconds,
        expected_gap(drill, settings, leads_etcd=leads),
        prober,
        tuple(rows),
        request.rate,
        facts.ingress,
    )


def without_vip(plan: DrillPlan, proxy_url: str, proxies: Sequence[str], api_urls: Mapping[str, str]) -> DrillPlan:
    """Measure what the nodes notice, through the proxy of another control plane. Workers have no credentials for it.

    api_urls: by control plane.
    """
    survivors = [name for name in api_urls if name != plan.host]
    if plan.ingress:
        # This prober must stay outside the cluster, and the API is not its subject.
        return replace(plan, server=",".join(api_urls[name] for name in survivors or api_urls))
    probers = [name for name in survivors if name in proxies]
    if probers:
        return replace(plan, prober=plan.prober if plan.prober in probers else probers[0], server=proxy_url)
    found = "tries the API servers in turn, because no other control plane node runs a proxy"
    row = Row("prober", plan.prober, "warn", found, "The workers' proxies may fail over faster or more slowly")
    return replace(plan, server=",".join(api_urls.values()), rows=(*plan.rows, row))


def _permission(request: DrillRequest) -> list[Row]:
    rows = []
    if not request.allowed:
        step = "To allow drills on this cluster, set it to true in the inventory"
        rows.append(Row("permission", request.cluster, "fail", "kube_drill_allowed is not true", step))
    if request.confirmation and request.confirmation != request.cluster:
        found = f"confirm is {request.confirmation[:80]!r}, but the cluster is {request.cluster!r}"
        rows.append(Row("permission", request.cluster, "fail", found, "Check that this is the right inventory"))
    return rows


def plan_text(plan: DrillPlan) -> list[str]:
    """Format the plan that is printed above the checks."""
    roles = f" ({', '.join(plan.roles)})" if plan.roles else ""
    expected, prober = plan.expected, "the Ansible host" if plan.prober == LOCALHOST else plan.prober
    prober += f", through {plan.server}" if plan.server else ""
    web = [f"and requests through an Ingress to two replicas, one of them on {plan.host}"] if plan.ingress else []
    return [
        f"Drill {plan.drill.name} on {plan.host}{roles}, for {plan.seconds} s",
        f"  failure    {plan.drill.failure}",
        f"  expected   clients wait at most {expected.failure:g} s, and {expected.end:g} s during recovery: "
        f"{expected.reason}",
        f"  measured   by {prober}: reads, writes and readiness {plan.rate} times per second, after a 30 s baseline",
        *(f"             {line}" for line in web),
        f"  recovery   {plan.drill.end}",
        f"             {plan.host} does this on its own after {plan.armed_seconds} s or a reboot, "
        "even if this run is killed",
        f"             immediately if clients wait {expected.limit:g} s or another host fails",
        f"             manually: {END_DRILL} on {plan.host}",
    ]


def confirm_command(request: DrillRequest, plan: DrillPlan) -> Playbook:
    """Return the command that runs this plan."""
    options: dict[str, object] = {"drill": plan.drill.name, "confirm": request.cluster}
    if request.host:
        options["nodes"] = request.host
    if request.service:
        options["drill_service"] = request.service
    if request.seconds:
        options["drill_seconds"] = request.seconds
    if request.rate != RATE:
        options["drill_rate"] = request.rate
    return Playbook("drill", **options)


def _finding_text(row: Row, host: str) -> str:
    topic = row.check if row.subject in (host, "cluster") else f"{row.check} ({row.subject})"
    return f"{topic}: {row.found.removeprefix(f'{topic}: ')}"


def operation_plan(request: DrillRequest, plan: DrillPlan) -> OperationPlan:
    """The checks that did not pass are the findings. The others are printed below the plan."""
    findings, passed = [], []
    for row in plan.rows:
        text = _finding_text(row, plan.host)
        if row.status in LEVELS:
            host = plan.host if row.subject == plan.host else ""
            findings.append(Finding(host, row.check, LEVELS[row.status], text, row.next_step))
        else:
            passed.append(f"  passed     {text}")
    lines = [*plan_text(plan), *passed]
    if not plan.refusals:
        lines.append(f"drill: possible. {confirm_command(request, plan)}")
    return OperationPlan(findings, lines, {"kube_drill": [plan.host]}, values=plan.as_dict())
