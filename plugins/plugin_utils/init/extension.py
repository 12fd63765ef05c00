# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add machines to an existing inventory, and leave every other line of its file as it is. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import PLANES, WORKERS
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import (
    Network,
    is_address,
    parse_address,
    split,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    Manual,
    NextStep,
    Playbook,
    SetVariable,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import networks
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import (
    InspectedMachine,
    choose_names,
    select_machines,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import (
    CERT_SANS,
    GIVEN,
    Proposal,
    choose_client_addresses,
    choose_connection,
    choose_host_settings,
    use_address,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.text import yaml_lines

CLIENT_ADDRESS = "kube_node_client_address"
REASON = "It is in the network of the other nodes."


def _client_addresses(proposal: Proposal, cert_sans: Collection[str]) -> None:
    """A joining node gets the running cluster's names, and add_nodes refuses any other client address."""
    choose_client_addresses(proposal)
    for host, values in proposal.values.items():
        chosen = values.get(CLIENT_ADDRESS)
        if chosen and chosen.reason != GIVEN and chosen.value not in cert_sans:
            del values[CLIENT_ADDRESS]
            found = f"kubectl cannot use it at {chosen.value} yet, because the API servers' certificates lack that name"
            step = NextStep(
                "After the join, ",
                SetVariable(CERT_SANS).saying(f"add it to {CERT_SANS}"),
                " and run ",
                Playbook("renew_certificates"),
                ". Then ",
                SetVariable(CLIENT_ADDRESS, chosen.value, host),
                " and run ",
                Playbook("site"),
            )
            proposal.findings.append(warning(host, "client-address", found, step))


def propose_additions(
    machines: Sequence[InspectedMachine],
    groups: Mapping[str, Sequence[str]],
    node_ips: Sequence[Any],
    wanted: Network | None = None,
    control_planes: Sequence[str] = (),
    *,
    cert_sans: Collection[str] = (),
) -> Proposal:
    """groups and cert_sans: those of the inventory. node_ips: the kube_node_ip of each of its control planes."""
    addresses = [own for own in map(split, node_ips) if own and all(map(is_address, own))]
    if not addresses:
        step = NextStep(SetVariable("kube_node_ip"), " for the control plane nodes")
        raise InputError("The inventory has no node address. Nothing was written", next_step=step)
    typed = {machine.typed for machine in machines}
    names = choose_names(machines, [str(host) for host in groups["all"] if host not in typed])
    planes = [names[name].name for name in select_machines(machines, control_planes)]
    is_schedulable = set(groups[PLANES]) <= set(groups.get(WORKERS, ()))
    workers = [name for name, _reason in names.values() if is_schedulable or name not in planes]
    proposal = Proposal(
        {names[machine.typed].name: machine for machine in machines},
        dict(names.values()),
        {group: (members, "") for group, members in ((PLANES, planes), (WORKERS, workers)) if members},
    )
    choose_connection(proposal)
    families = [parse_address(address).version for address in addresses[0]]
    for host, machine in proposal.machines.items():
        if wanted:
            own = networks.choose_network([machine], families[0], None, wanted).addresses[machine.typed]
        else:
            own = networks.join_network(machine, [primary for primary, *_second in addresses])
        use_address(proposal, host, own, REASON, families)
    _client_addresses(proposal, cert_sans)
    choose_host_settings(proposal, families)
    return proposal


def own_variables(proposal: Proposal, host: str, given: Sequence[str]) -> dict[str, Any]:
    """given: the variables from the command line. The user's other variables come from the inventory."""
    values = proposal.values[host].items()
    return {name: chosen.value for name, chosen in values if chosen.reason != GIVEN or name in given}


def _last_line(node: Any) -> int:
    """A block collection itself ends only at the next token, after the comments that belong to that."""
    if isinstance(node, yaml.ScalarNode) or node.flow_style:
        return int(node.end_mark.line - (node.end_mark.column == 0))
    last = node.value[-1]
    return max(map(_last_line, last)) if isinstance(node, yaml.MappingNode) else _last_line(last)


def _insert(text: str, path: Sequence[str], entries: Mapping[str, Any]) -> str:
    """Append the entries to the block mapping at this path. Raises ValueError if that would change anything else."""
    node: Any = yaml.compose(text, yaml.BaseLoader)
    expected = _untyped(text)
    parent, column = expected, 0
    for name in path:
        key, node = {key.value: (key, value) for key, value in node.value}[name]
        parent[name] = parent[name] or {}
        parent, column = parent[name], node.start_mark.column if node.value else key.start_mark.column + 2
    added = [line.removesuffix(" null") for line in yaml_lines(entries, " " * column)]
    parent.update(_untyped("\n".join(added)))
    lines, end = text.split("\n"), _last_line(node) + 1
    carriage_return = "\r" if lines[0].endswith("\r") else ""
    edited = "\n".join([*lines[:end], *(line + carriage_return for line in added), *lines[end:]])
    if _untyped(edited) != expected:
        raise ValueError(path)
    return edited


def _untyped(text: str) -> Any:
    """This loader also accepts Ansible's tags."""
    return yaml.load(text, yaml.BaseLoader)  # noqa: S506 - it creates only strings, lists and mappings


def extend_hosts(text: str, path: str, hosts: Mapping[str, Any], groups: Mapping[str, Sequence[str]]) -> str:
    """The file with these hosts and their variables. It must have the layout that init writes."""
    try:
        text = _insert(text, ("all", "hosts"), hosts)
        for group, members in groups.items():
            text = _insert(text, ("all", "children", group, "hosts"), dict.fromkeys(members))
    except (yaml.YAMLError, AttributeError, KeyError, TypeError, ValueError):
        raise InputError(
            "The inventory does not have the layout that init writes. Nothing was written",
            where=path,
            next_step=NextStep(Manual("Add the machines above yourself"), ", and ", SetVariable("kube_node_ip")),
        ) from None
    return text
