# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Typical user setups and actions, with their expected outcomes. To add a case, add an entry to CASES.

The cases run in order on three machines created by `python3 -m lab up --machines delivered`. Each machine is a control
plane, a worker and a load balancer. Cases before the first installation run on fresh machines.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from lab import faults
from tests.e2e.support import Site

MACHINES = ("cp1", "cp2", "cp3")
REFUSED, VERIFIED, UNCHANGED = "refused", "verified", "verified, nothing changed"
# The groups of the inventory by name, as Ansible reads them.
Groups = dict[str, Any]


@dataclass(frozen=True)
class OrdinaryCase:
    """One run of a playbook, as a user would start it."""

    name: str
    # REFUSED: the run fails without changing anything. VERIFIED: it leaves a cluster that passes `verify`.
    outcome: str
    # Phrases that the output must contain. The table shows the line with the first one.
    says: tuple[str, ...] = ()
    playbook: str = "site.yml"
    # Extra burdens from lab/delivered.py, on top of the machines' defaults. They are removed after the run.
    burdens: tuple[str, ...] = ()
    # Modifies the inventory for this case.
    inventory: Callable[[Groups], None] = lambda _groups: None
    # Setup that runs before the playbook.
    before: Callable[[Site], None] = lambda _site: None
    # Checks the machines after the run. Returns the problem, or "".
    after: Callable[[Site], str] = lambda _site: ""


def host(groups: Groups, name: str) -> dict[str, Any]:
    """The variables of a control plane in the inventory."""
    found: dict[str, Any] = groups["kube_control_plane"]["hosts"][name]
    return found


def name_instead_of_address(groups: Groups) -> None:
    """An inventory written for another tool: `ansible_host` is a host name and the internal address is in `ip`."""
    machine = host(groups, "cp2")
    machine["ip"] = machine["ansible_host"]
    # SSH still reaches the same machine. A name under `invalid` can never resolve to anything else.
    machine["ansible_ssh_extra_args"] = f"-o HostName={machine['ansible_host']}"
    machine["ansible_host"] = "cp2.invalid"


def address_behind_nat(groups: Groups) -> None:
    """The address in the inventory is not assigned to the machine."""
    machine = host(groups, "cp3")
    machine["kube_node_ip"] = machine["ansible_host"].rpartition(".")[0] + ".250"


def behind_a_jump_host(groups: Groups) -> None:
    """The other machines are reachable over SSH only through cp1."""
    options = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -i {{ ansible_ssh_private_key_file }}"
    jump = f"ssh {options} -W %h:%p {{{{ ansible_user }}}}@{host(groups, 'cp1')['ansible_host']}"
    for name in ("cp2", "cp3"):
        host(groups, name)["ansible_ssh_extra_args"] = f"-o ProxyCommand='{jump}'"


def leave_only_ssh(site: Site) -> None:
    """Make the machines drop all traffic from the controller except SSH."""
    for name in MACHINES:
        site.on(name, "sh", "-ec", f"iptables -w -I INPUT -s {site.settings.gateway} -p tcp ! --dport 22 -j DROP")


def open_again(site: Site) -> str:
    """Remove the firewall rule, and check that it stayed in place until the end."""
    rule = f"INPUT -s {site.settings.gateway} -p tcp ! --dport 22 -j DROP"
    left = [site.on(name, "sh", "-c", f"iptables -w -D {rule} && echo closed").strip() for name in MACHINES]
    return "" if left == ["closed"] * len(MACHINES) else "the controller reached the API after all"


def restart_one(site: Site) -> None:
    """Power-cycle a machine."""
    faults.kill(site.settings, ["cp2"])
    faults.start(site.settings, ["cp2"])


# Commands and their expected output on a rebooted machine.
AFTER_RESTART = {
    "hostname": "cp2",
    "sysctl -n net.ipv4.ip_forward": "1",
    "systemctl is-enabled srv-swapfile.swap || true": "disabled",
    "systemctl is-enabled swap.target || true": "masked",
    "grep -c old-name /etc/hosts || true": "0",
    "getent hosts cp2 >/dev/null && echo found": "found",
}


def settings_survive(site: Site) -> str:
    """The machine must not have reverted to its original settings."""
    found = {command: site.on("cp2", "sh", "-c", command).strip() for command in AFTER_RESTART}
    return "; ".join(
        f"`{line}` prints {found[line]}" for line, wanted in AFTER_RESTART.items() if found[line] != wanted
    )


CASES = (
    OrdinaryCase(
        "The machines ask a name server on 127.0.0.1",
        REFUSED,
        ("/etc/resolv.conf lists the name server 127.0.0.1", "nameserver ADDRESS"),
        burdens=("local-resolver",),
    ),
    OrdinaryCase(
        "`kube_node_ip` is an address that the machine does not have, and it has two networks",
        REFUSED,
        ("is not on any of its interfaces", "Set kube_node_ip to the address that the other machines reach"),
        inventory=address_behind_nat,
    ),
    OrdinaryCase(
        "New machines without package lists, with packages missing, dpkg's lock held by the first upgrade, swap by a "
        "systemd unit, no forwarding by `/etc/sysctl.conf`, an old name in `/etc/hosts`, and a sudo password",
        VERIFIED,
    ),
    OrdinaryCase("The same again", UNCHANGED),
    OrdinaryCase(
        "`ansible_host` is a DNS name, and the address is in `ip`, as other tools want it",
        UNCHANGED,
        inventory=name_instead_of_address,
    ),
    OrdinaryCase(
        "The same again by a controller that reaches nothing but SSH, two of the machines through a jump host",
        UNCHANGED,
        inventory=behind_a_jump_host,
        before=leave_only_ssh,
        after=open_again,
    ),
    OrdinaryCase(
        "One of them restarts",
        VERIFIED,
        playbook="playbooks/verify.yml",
        before=restart_one,
        after=settings_survive,
    ),
)
