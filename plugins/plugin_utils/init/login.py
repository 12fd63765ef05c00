# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the login user of a machine sees: root or sudo, Python, the SSH connection and the routes. Pure.

A shell script reads this, because a module needs Python, and fails obscurely if sudo does not work.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import Network, parse_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.login_errors import login_step
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    OR,
    THEN_RERUN,
    Manual,
    NextStep,
    Rerun,
)

SYSTEM_PYTHON = "/usr/bin/python3"
# Each line starts with a tag, because the user's shell may print a greeting. One line also suits csh.
SCRIPT = "; ".join(
    (
        "export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin",
        'echo; echo "@user $(id -un)"; echo "@uid $(id -u)"; echo "@ssh $SSH_CONNECTION"',
        f'echo "@python $(command -v {SYSTEM_PYTHON} || command -v python3)"',
        'sudo=$(command -v sudo.ws || command -v sudo); echo "@sudo $sudo"',
        'if [ -n "$sudo" ] && [ "$(id -u)" != 0 ]; then said=$("$sudo" -n true 2>&1) || echo "@refusal ${said:-failed}"'
        ' | tr "\\n" " "; echo; fi',
        'for family in 4 6; do ip -o -$family route show table all | head -n 5000 | sed "s/^/@route /"; done',
    )
)
# The messages of sudo and of sudo-rs.
ASKS_FOR_PASSWORD = ("password is required", "authentication is required")
# VPNs replace the default route with a few such routes, which say nothing about the networks in use.
SHORTEST_PREFIX = 8


@dataclass(frozen=True)
class Login:
    user: str = ""
    is_root: bool = False
    python: str = ""
    # The path of sudo, and what it says if it does not work without a password.
    sudo: str = ""
    refusal: str = ""
    # The two ends of the SSH connection, as the machine sees them.
    client: str = ""
    server: str = ""
    port: int = 22
    routes: Sequence[str] = ()

    @property
    def needs_password(self) -> bool:
        return any(words in self.refusal for words in ASKS_FOR_PASSWORD)

    @property
    def networks(self) -> list[Network]:
        return [ipaddress.ip_network(route) for route in self.routes]


def _destination(route: str) -> Iterator[str]:
    """A type such as `blackhole` may come before the destination."""
    for word in route.split()[:2]:
        try:
            network = ipaddress.ip_network(word, strict=False)
        except ValueError:
            continue
        if network.prefixlen >= SHORTEST_PREFIX:
            yield str(network)


def _connection(text: str) -> dict[str, Any]:
    try:
        client, _client_port, server, port = text.split()
        return {"client": str(parse_address(client)), "server": str(parse_address(server)), "port": int(port)}
    except ValueError:
        return {}


def parse_login(output: str) -> Login | None:
    """None if SCRIPT has not run."""
    rows = [line.strip().partition(" ")[::2] for line in output.splitlines()]
    values = dict(rows)
    if "@uid" not in values:
        return None
    routes = (network for tag, text in rows if tag == "@route" for network in _destination(text))
    return Login(
        user=values.get("@user", ""),
        is_root=values["@uid"] == "0",
        python=values.get("@python", ""),
        sudo=values.get("@sudo", ""),
        refusal=values.get("@refusal", ""),
        routes=list(dict.fromkeys(routes)),
        **_connection(values.get("@ssh", "")),
    )


def sudo_findings(host: str, login: Login, *, has_password: bool) -> Iterator[Finding]:
    as_root = NextStep(", or ", Rerun().saying("log in as root with -u root"))
    if not login.sudo:
        step = NextStep(Manual(f"Install sudo and allow {login.user} to use it"), OR, as_root)
        yield fatal(host, "sudo", f"{login.user} is not root, and sudo is not installed", step)
    elif login.needs_password and not has_password:
        step = Rerun().saying("Add -K to this command, and later to every playbook. No password is written to a file")
        yield fatal(host, "sudo", f"sudo asks {login.user} for a password", step)
    elif login.refusal and not login.needs_password:
        step = NextStep(Manual(f"Allow {login.user} to run every command with sudo, without requiretty"), OR, as_root)
        yield fatal(host, "sudo", f"sudo refuses {login.user}: {login.refusal[:200]}", step)


def python_findings(host: str, login: Login, variables: Mapping[str, Any]) -> Iterator[Finding]:
    if not login.python and not variables.get("ansible_python_interpreter"):
        step = NextStep(Manual("Install the package python3"), ", ", THEN_RERUN)
        yield fatal(host, "python", "Python 3 is not installed", step)


def failure_finding(host: str, problem: str) -> Finding:
    """problem: why the machine could not be read."""
    advice = "Start the machine and check its address, or leave it out of -i"
    if "Permission denied" in problem or "login as" in problem:
        advice = "Name the image's user with -u (ubuntu, debian, rocky), and your key with --private-key"
    elif "sudo" in problem.lower():
        advice = "Check the password for -K, and that the user may use sudo"
    elif "[" in host:
        advice = "List each machine: Ansible expands ranges only in inventory files"
    step = login_step(problem) or NextStep(Manual(advice), ", ", THEN_RERUN)
    return fatal(host, "unreachable", f"cannot read the machine: {problem}", step)
