# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings about an API endpoint that cluster machines serve with a hand-built keepalived. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Iterable, Iterator, Mapping

from ..common.addresses import is_address
from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, THEN_RERUN, AddHost, NextStep, Playbook, Rerun
from ..common.reversible import disable_unit, with_rollback
from ..common.text_tables import host_list
from .facts import NodeInfo

CHECK = "vip"
SERVES = "it serves the API's VIP with a keepalived that no playbook manages"
TAKE_OVER = Playbook("adopt", adopt_vip=True)


def takeover_step(hosts: Collection[str]) -> NextStep:
    add = AddHost(",".join(hosts), "kube_lb").saying(f"Add {host_list(list(hosts))} to kube_lb")
    return NextStep(add, ", and take the VIP over: ", TAKE_OVER)


def serving_hosts(vips: Mapping[str, Collection[str]], endpoint: Iterable[str]) -> list[str]:
    """vips: those of each host's own keepalived. endpoint: the endpoint's name or address, and what it resolves to."""
    addresses = {str(ipaddress.ip_address(one)) for one in endpoint if is_address(one)}
    return [name for name, own in vips.items() if addresses.intersection(own)]


def foreign_balancers(nodes: Mapping[str, NodeInfo], vip: str) -> list[str]:
    resolved = [address for node in nodes.values() for address in node.kubernetes.endpoint_addresses]
    return serving_hosts({name: node.origin.foreign_vips for name, node in nodes.items()}, [vip, *resolved])


def check_reboot(serving: Collection[str], rebooting: Collection[str], *, allow_downtime: bool) -> Iterator[Finding]:
    for name in (name for name in serving if name in rebooting):
        if len(serving) > 1:
            found = f"{SERVES}, so nothing checks that another machine takes over"
            yield warning(name, CHECK, found, takeover_step(serving))
        else:
            found = f"{SERVES}, and no other machine is known to, so the endpoint may be down during its reboot"
            step = NextStep("Start keepalived on another machine", OR, ", or accept it: ", Rerun(allow_downtime=True))
            yield (warning if allow_downtime else fatal)(name, CHECK, found, step)


def check_removal(
    serving: Collection[str], leaving: Collection[str], listed: Collection[str], control_planes: Collection[str]
) -> Iterator[Finding]:
    """listed: the machines in kube_lb, whose files a removal rewrites. control_planes: those among `leaving`."""
    staying = [name for name in serving if name not in leaving]
    for name in serving:
        if name in listed:
            yield fatal(name, CHECK, f"it is in kube_lb, but {SERVES}", NextStep("Take the VIP over: ", TAKE_OVER))
        elif name in leaving and staying:
            found = f"{SERVES}, and no new machine takes its place: that leaves {host_list(staying)}"
            yield warning(name, CHECK, found, takeover_step(serving))
        elif name in leaving:
            stop, start = disable_unit("keepalived", name)
            step = NextStep(
                takeover_step(serving), OR, ". If other machines serve it, run ", stop, " there, ", THEN_RERUN, "."
            )
            step = with_rollback(step, start)
            yield fatal(name, CHECK, f"{SERVES}, and no remaining machine is known to", step)
    # A lost control plane cannot say whether it served the VIP.
    if staying and control_planes and not listed and set(serving).isdisjoint(leaving):
        found = (
            f"the API's VIP is served only by {host_list(staying)}, whose keepalived and HAProxy no playbook updates"
        )
        yield warning("", CHECK, found, takeover_step(staying))
