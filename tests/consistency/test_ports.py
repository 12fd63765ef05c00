"""The requirements page lists the same ports that preflight and the firewall rules are built from."""

from __future__ import annotations

import re

from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall import ports as pt
from ansible_collections.quorum.kubeadm.plugins.module_utils.firewall.rules import IP_PROTOCOLS
from tests.consistency.repo import ROOT

PAGE = ROOT / "docs" / "requirements.md"
# How the page names each source of connections.
WORDS = {
    pt.CONTROLLER: "controller",
    pt.CLIENTS: "clients",
    pt.PODS: "pods",
    pt.MACHINES: "every machine",
    pt.NODES: "nodes",
    pt.CONTROL_PLANES: "control planes",
    pt.LOAD_BALANCERS: "load balancers",
    pt.MEMBERS: "etcd members",
    pt.MONITORS: "monitors",
}


def expected(port: pt.Port) -> tuple[str, str, str]:
    """The first three cells of the port's row."""
    low, high = port.ports
    number = (
        f"IP protocol {IP_PROTOCOLS[port.protocol]} ({port.protocol.upper()})"
        if port.protocol in IP_PROTOCOLS
        else f"{low}{f' to {high}' if high > low else ''}/{port.protocol}"
    )
    variable = f"`{port.variable}`, " if port.variable else ""
    return ", ".join(WORDS[source] for source in port.sources), WORDS[port.target], variable + number


def test_the_page_has_every_port_and_no_other() -> None:
    section = PAGE.read_text().split("\n## Ports\n")[1].split("\n## ")[0]
    rows = [
        tuple(cell.strip() for cell in line.split("|")[1:4]) for line in re.findall(r"^\| .*", section, re.MULTILINE)
    ]
    assert rows[1:] == [expected(port) for port in pt.TABLE], "docs/requirements.md: as firewall/ports.py has it"
