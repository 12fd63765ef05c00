# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A proposal as the files of an inventory, and as a report. Pure."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import HOSTS_SHOWN, aligned, host_list
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.adoption.inventory_file import InventoryDumper
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import GIVEN, Proposal

HEADER = ("---", "# Written by quorum.kubeadm.init. This file is yours.")
WIDTH = 118
# The records of other playbooks, and the cluster's admin kubeconfig.
GITIGNORE = ".drills/\n.kube/\n.upgrades/\n"


def _wrapped(text: str, indent: str) -> list[str]:
    """Text from a machine must not end a comment, or control the terminal."""
    printable = "".join(character if character.isprintable() else "?" for character in text)
    return textwrap.wrap(printable, WIDTH, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False)


def yaml_lines(values: Mapping[str, Any], indent: str = "") -> list[str]:
    text = str(yaml.dump(dict(values), Dumper=InventoryDumper, sort_keys=False, width=WIDTH))
    return [indent + line for line in text.removesuffix("...\n").splitlines()]


def _host_reasons(proposal: Proposal) -> list[str]:
    """The reasons for the names, and for the variables that differ between the hosts."""
    shared = proposal.shared()
    hosts: dict[tuple[str, str], list[str]] = {}
    for host, values in proposal.values.items():
        hosts.setdefault(("Node name", f"{proposal.name_reasons[host]}."), []).append(host)
        for name in (name for name, chosen in values.items() if name not in shared and chosen.reason != GIVEN):
            hosts.setdefault((name, values[name].reason), []).append(host)
    lines = [
        f"{name} of {'each machine' if len(names) == len(proposal.machines) > 1 else host_list(names)}: {reason}"
        for (name, reason), names in sorted(hosts.items(), key=lambda entry: entry[0][0])
    ]
    if any(host != machine.node.hostname for host, machine in proposal.machines.items()):
        lines.append("site sets each machine's hostname to its Node name.")
    return lines


def _hosts_file(proposal: Proposal) -> Iterator[str]:
    shared = proposal.shared()
    yield from (*HEADER, "all:")
    for reason in _host_reasons(proposal):
        yield from _wrapped(reason, "  # ")
    hosts = {
        host: {name: value for name, value in proposal.variables(host).items() if name not in shared}
        for host in proposal.machines
    }
    yield from (*yaml_lines({"hosts": hosts}, "  "), "  children:")
    for group, (members, reason) in proposal.groups.items():
        yield from _wrapped(reason, "    # ")
        lines = yaml_lines({group: {"hosts": dict.fromkeys(members)}}, "    ")
        yield from (line.removesuffix(" null") for line in lines)


def secrets_note(names: Sequence[str]) -> str:
    return (
        f"Not written, because they may be secret: {', '.join(names)}. Pass them to every playbook as you did to init, "
        "or keep them in an Ansible Vault file."
    )


def _settings_file(proposal: Proposal, secrets: Sequence[str]) -> Iterator[str]:
    yield from HEADER
    shared = proposal.shared()
    if given := {name: chosen.value for name, chosen in shared.items() if chosen.reason == GIVEN}:
        yield from ("", "# As you gave them to init.", *yaml_lines(given))
    for name, chosen in shared.items():
        if name not in given:
            yield from ("", *_wrapped(chosen.reason, "# "), *yaml_lines({name: chosen.value}))
    if secrets:
        yield from ("", *_wrapped(secrets_note(secrets), "# "))


def inventory_files(proposal: Proposal, secrets: Sequence[str] = ()) -> dict[str, str]:
    """The content of each file, by its path in the inventory directory."""
    return {
        "hosts.yml": "\n".join(_hosts_file(proposal)) + "\n",
        "group_vars/all.yml": "\n".join(_settings_file(proposal, secrets)) + "\n",
        ".gitignore": GITIGNORE,
    }


def machine_table(proposal: Proposal) -> str:
    rows = [("  NAME", "SSH", "NODE ADDRESS", "GROUPS")]
    for host, machine in list(proposal.machines.items())[:HOSTS_SHOWN]:
        groups = ", ".join(group for group in proposal.groups if host in proposal.members(group))
        rows.append((f"  {host}", machine.target, str(proposal.variables(host).get("kube_node_ip", "")), groups))
    more = len(proposal.machines) - HOSTS_SHOWN
    return "\n".join(["Machines", *aligned(rows), *([f"  and {more} more"] if more > 0 else [])])


def report(proposal: Proposal) -> str:
    lines = [machine_table(proposal), ""]
    groups = [f"{group}: {reason}" for group, (_members, reason) in proposal.groups.items()]
    lines += [line for reason in (*_host_reasons(proposal), *groups) for line in _wrapped(reason, "  ")]
    lines += ["", "Settings"]
    for name, chosen in proposal.shared().items():
        lines += yaml_lines({name: chosen.value}, "  ")
        lines += [] if chosen.reason == GIVEN else _wrapped(chosen.reason, "      ")
    return "\n".join(lines)
