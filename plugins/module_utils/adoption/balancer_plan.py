# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the takeover of a hand-built VIP by kube_lb, or its rollback. Pure.

An original and a managed keepalived cannot hear each other, so every machine is bridged before any leaves the bridge.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..cluster.foreign_vip import CHECK, foreign_balancers, takeover_step
from ..common.addresses import is_address
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE, LOAD_BALANCER
from ..common.next_steps import (
    OR,
    THEN_RERUN,
    AddHost,
    Manual,
    NextStep,
    Playbook,
    RemoveHost,
    Rerun,
    SetVariable,
    Shell,
)
from ..common.text_tables import host_list
from ..load_balancer.vip import interface_for, vrid
from ..operation.plan import OperationPlan
from ..operation.snapshot import ClusterSnapshot, Machine
from .balancer_config import OriginalBalancer
from .balancer_files import BRIDGED, MANAGED, ORIGINAL

SERVICES = ("keepalived", "haproxy")
KEEP_OWN = RemoveHost("HOST", "kube_lb").saying("To keep your own load balancer, empty the group kube_lb")


@dataclass(frozen=True)
class Balancer:
    """The result of balancer_files.read_balancer, and the host's settings in the inventory."""

    state: str = ORIGINAL
    is_switching: bool = False
    is_unfinished: bool = False
    saved: Mapping[str, Any] = field(default_factory=dict)
    original: OriginalBalancer | None = None
    certificate_names: Sequence[str] = ()
    vrid: int = 0
    interface: str = ""
    health_port: int = 8405


@dataclass(frozen=True)
class VipRequest:
    cluster: ClusterSnapshot[Machine]
    # The load balancers and control planes that were read.
    balancers: Mapping[str, Balancer]
    port: int
    bind_port: int
    rollback: bool = False
    accepts_losses: bool = False

    @property
    def listed(self) -> dict[str, Balancer]:
        """The machines in kube_lb. The VIP's holder comes last, so that the VIP moves once in each stage."""
        names = sorted(self.cluster.names(LOAD_BALANCER), key=lambda name: name in self.holders)
        return {name: self.balancers[name] for name in names if name in self.balancers}

    @property
    def holders(self) -> list[str]:
        vip = self.cluster.vip
        return [one.name for one in self.cluster.responding if any(own.address == vip for own in one.facts.addresses)]

    @property
    def target(self) -> str:
        return ORIGINAL if self.rollback else MANAGED


def stages(request: VipRequest) -> tuple[list[str], list[str]]:
    """The machines to bridge, and those to switch to the target. A switch that was interrupted is repeated."""
    listed, target = request.listed, request.target
    bridge = [
        name for name, one in listed.items() if one.state != target and (one.state != BRIDGED or one.is_switching)
    ]
    final = [name for name, one in listed.items() if one.state != target or one.is_switching]
    return bridge if len(listed) > 1 else [], final


def _inventory(request: VipRequest) -> Iterator[Finding]:
    cluster = request.cluster
    serving = foreign_balancers({one.name: one.facts for one in cluster.responding}, cluster.vip)
    if not is_address(cluster.vip):
        step = NextStep(SetVariable("kube_vip"), " to the VIP, and kube_control_plane_endpoint to its name")
        yield fatal("", CHECK, "kube_vip is not an IP address", step)
    for name in (name for name in serving if name not in cluster.names(LOAD_BALANCER)):
        yield fatal(name, CHECK, "its keepalived also serves the VIP, but it is not in kube_lb", takeover_step(serving))
    if not serving and not cluster.names(LOAD_BALANCER):
        step = AddHost("HOST", "kube_lb").saying("Add the machines that serve the VIP to kube_lb")
        yield fatal("", CHECK, "kube_lb is empty", step)


def _reachable(request: VipRequest) -> Iterator[Finding]:
    for machine in request.cluster.machines:
        found = f"it could not be read: {machine.problem or 'its load balancer files are unknown'}"
        if LOAD_BALANCER in machine.roles and machine.name not in request.balancers:
            lost = RemoveHost(machine.name, "kube_lb").saying(". If it will never return, take it out of kube_lb")
            yield fatal(machine.name, CHECK, found, NextStep(Manual("Make it reachable", machine.name), OR, lost))
        elif machine.problem:
            yield warning(machine.name, CHECK, found, "If its keepalived also serves the VIP, disable that first")


def _services(request: VipRequest, machine: Machine) -> Iterator[Finding]:
    name, facts = machine.name, machine.facts
    stopped = " ".join(service for service in SERVICES if service not in facts.origin.running)
    if stopped and not request.balancers[name].is_switching:
        later = RemoveHost(name, "kube_lb").saying(". If it never served the VIP, add it to kube_lb afterwards")
        step = NextStep("Run ", Shell(f"systemctl start {stopped}", name), " there", OR, later)
        yield fatal(name, CHECK, f"these services are not running: {stopped}", step)
    if CONTROL_PLANE in machine.roles and request.port == request.bind_port:
        found = f"kube_lb's HAProxy listens on all addresses, and the API server here also has port {request.port}"
        yield fatal(name, CHECK, found, KEEP_OWN)
    for one in facts.listening:
        if one.port == request.balancers[name].health_port and one.process != "haproxy":
            step = NextStep(SetVariable("kube_lb_health_port"), " to a free port")
            yield fatal(name, CHECK, f"{one.process or 'another process'} listens on port {one.port}", step)


def _losses(request: VipRequest, name: str, original: OriginalBalancer) -> Iterator[Finding]:
    """A takeover that has begun must be able to finish."""
    is_accepted = request.accepts_losses or any(one.state != ORIGINAL for one in request.listed.values())
    for found in (*original.losses, *(original.hazards if is_accepted else ())):
        yield warning(name, CHECK, f"{found} is not carried over", "Nothing, unless you depend on it")
    step = NextStep(KEEP_OWN, OR, ". If you do not need it, add ", Rerun(adopt_vip_accept_losses=True))
    for found in () if is_accepted else original.hazards:
        yield fatal(name, CHECK, f"{found} would be dropped", step)


def _original(request: VipRequest, machine: Machine, original: OriginalBalancer) -> Iterator[Finding]:
    name, vip, balancer = machine.name, request.cluster.vip, request.balancers[machine.name]
    for found in original.refusals:
        yield fatal(
            name, CHECK, found, NextStep(Manual("Move everything else to other machines", name), OR, ". ", KEEP_OWN)
        )
    yield from _losses(request, name, original)
    if original.refusals:
        return
    if original.vrid == (balancer.vrid or vrid(vip)):
        step = NextStep(SetVariable("kube_lb_vrid"), " to an ID that is unused on this network")
        yield fatal(name, CHECK, f"kube_lb would also use the VRRP router ID {original.vrid}", step)
    if original.interface != (balancer.interface or interface_for(vip, machine.report["addresses"])):
        step = NextStep(SetVariable("kube_vip_interface", original.interface, name), " for this host")
        yield fatal(name, CHECK, f"keepalived puts the VIP on {original.interface}, but kube_lb would not", step)
    known = {own.address for one in request.cluster.having(LOAD_BALANCER) for own in one.facts.addresses}
    if others := [peer for peer in original.unicast_peers if peer not in known]:
        step = NextStep(AddHost("HOST", "kube_lb").saying("Add them"), OR, ", or remove them from unicast_peer")
        yield fatal(name, CHECK, f"keepalived has peers that are not in kube_lb: {', '.join(others)}", step)


def _vip(request: VipRequest) -> Iterator[Finding]:
    vip, originals = request.cluster.vip, [one.original for one in request.listed.values() if one.original]
    if len({(one.vrid, one.version, one.advert_seconds) for one in originals if not one.refusals}) > 1:
        found = "the machines differ in keepalived's router ID, VRRP version or advert_int"
        yield fatal("", CHECK, found, NextStep(Manual("Give them the same values"), ", ", THEN_RERUN))
    # After an interrupted switch, that switch may be the repair.
    if len(request.holders) != 1 and not any(one.is_switching for one in request.listed.values()):
        found = f"{vip} must be on exactly one machine, but is on {host_list(request.holders) or 'none'}"
        step = NextStep(Manual("Repair keepalived, and list every machine that shares the VIP"), ", ", THEN_RERUN)
        yield fatal("", CHECK, found, step)
    for name, balancer in request.balancers.items():
        if balancer.certificate_names and vip not in balancer.certificate_names:
            add = SetVariable("kube_control_plane_cert_sans").saying("add it to kube_control_plane_cert_sans")
            step = NextStep("With the previous inventory, ", add, ", and run ", Playbook("renew_certificates"))
            yield fatal(name, CHECK, f"the API server's certificate is not valid for {vip}", step)


def _takeover(request: VipRequest) -> Iterator[Finding]:
    yield from _vip(request)
    for name, balancer in request.listed.items():
        machine = request.cluster.by_name[name]
        yield from _services(request, machine)
        yield from _original(request, machine, balancer.original) if balancer.original else ()


def _saved(request: VipRequest, changing: Sequence[str]) -> Iterator[Finding]:
    """A machine that was set up by kube_lb can neither join the bridge nor be restored."""
    planes = sorted(request.cluster.control_plane_addresses.values())
    for name, balancer in request.listed.items():
        saved = balancer.saved
        if name not in changing or balancer.original:
            continue
        if not saved:
            step = "Keep the VIP as it is now, or remove this load balancer first"
            yield fatal(name, CHECK, "it has no saved files of a hand-built keepalived and HAProxy", step)
        elif (saved["vip"], saved["port"]) != (request.cluster.vip, request.port):
            found = (
                f"its saved files serve {saved['vip']}, port {saved['port']}, but the inventory has another endpoint"
            )
            yield fatal(name, CHECK, found, "Keep the VIP as it is now")
        elif request.rollback and saved["backends"] != planes:
            level = fatal if set(planes).isdisjoint(saved["backends"]) else warning
            found = f"its saved haproxy.cfg is from when the control plane nodes were {', '.join(saved['backends'])}"
            yield level(name, CHECK, found, "Keep the VIP as it is now, or correct that file's servers afterwards")


def _lines(request: VipRequest, bridge: Sequence[str], final: Sequence[str]) -> Iterator[str]:
    title = "Rollback of the takeover" if request.rollback else "Takeover"
    yield f"{title} of {request.cluster.vip}, port {request.port}, one machine at a time:"
    if bridge:
        yield f"  Run the original VRRP instance and that of kube_lb together on {host_list(bridge)}"
    if final:
        what = "Restore the original files" if request.rollback else "Keep only the configuration of kube_lb"
        yield f"  {what} on {host_list(final)}"
    if len(request.listed) == 1:
        yield "No other machine can hold the VIP, so it is down for a few seconds."
    else:
        yield "The VIP moves once in each stage, and its clients reconnect."
    yield "A machine outside kube_lb that shares this VIP would become a second holder."
    yield (
        "Afterwards, empty the group kube_lb."
        if request.rollback
        else f"Timers and monitors follow with: {Playbook('site')}"
    )


def plan_vip(request: VipRequest) -> OperationPlan:
    findings = [*_inventory(request), *_reachable(request)]
    if OperationPlan(findings).is_refused:
        return OperationPlan(findings)
    listed, (bridge, final) = request.listed, stages(request)
    if not final and not any(one.is_unfinished for one in listed.values()):
        done = "kube_lb does not manage the VIP." if request.rollback else "kube_lb already manages the VIP."
        return OperationPlan(findings, [done])
    findings += _saved(request, final)
    findings += () if request.rollback or not final else _takeover(request)
    groups = {
        "kube_vip_started": final,
        "kube_vip_bridge": bridge,
        "kube_vip_final": final,
        "kube_vip_finished": list(listed),
        "kube_vip_managed": [] if request.rollback else list(listed),
    }
    planes = (one.facts.kubernetes.ca_pem for one in request.cluster.responding if CONTROL_PLANE in one.roles)
    values = {"target": request.target, "ca_pem": next(filter(None, planes), "")}
    if not values["ca_pem"]:
        step = NextStep(Manual("Make a control plane node reachable"), ", ", THEN_RERUN)
        findings.append(fatal("", CHECK, "no control plane node with the cluster's CA could be read", step))
    return OperationPlan(findings, list(_lines(request, bridge, final)), groups, values=values).unless_refused()
