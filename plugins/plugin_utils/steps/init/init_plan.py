# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose an inventory for the machines of the play, check it with the preflight of site, print it and write it.

Reads the results of init_login and node_info. Writes nothing if a machine could not be read, or in check mode.

Options:
    directory: The inventory directory to write.
    network: The network of the nodes' addresses, or "".
    control_planes: The machines that the user has selected as control planes.
    add: The machines to add to the inventory of the run.

Results:
    files: The content of each file of the inventory, by its path in `directory`.
    findings: Why nothing was written, or else what site will find.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible import constants, context

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.layout import address_of, given_address
from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import PLANES, every_machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.addresses import Network
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import FATAL, Finding
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import (
    CONTROLLER,
    THEN_RERUN,
    Manual,
    NextStep,
    Playbook,
    Shell,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import aligned, host_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.network_probes import resolve
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.module_utils.preflight.connections import Probe
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.findings_display import show_findings, show_plan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of, untemplated
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import INIT_LOGIN, PREFLIGHT_FACTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init import extension, files, given, text
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.known_hosts import (
    KeyProbe,
    accept_command,
    fingerprint,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.login import Login, failure_finding
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.machines import (
    InspectedMachine,
    existing_clusters,
    groups_meant,
    listed_twice,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.proposal import CERT_SANS, Proposal, propose
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.review import refuses_inventory, review
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import read_extra_variables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.port_results import lost_probes
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.steps.init.init_request import SPEC, wanted_network

SHOW_FINGERPRINTS = "for key in /etc/ssh/ssh_host_*.pub; do ssh-keygen -lf $key; done"


def read_machines(task_vars: Mapping[str, Any]) -> tuple[list[InspectedMachine], list[Finding], list[str]]:
    """The machines with facts, why the others have none, and the names of the secret variables."""
    hostvars, groups = task_vars["hostvars"], groups_meant(task_vars["groups"])
    machines: list[InspectedMachine] = []
    findings: list[Finding] = []
    secrets: set[str] = set()
    for host in map(str, task_vars["ansible_play_hosts_all"]):
        raw = untemplated(hostvars, host)
        access, result = plain(result_of(raw, [INIT_LOGIN])), plain(result_of(raw, [PREFLIGHT_FACTS]))
        findings += map(Finding.from_dict, access.get("findings", ()))
        if "node" in result:
            variables, secret = given.read_variables(host, raw, hostvars[host])
            variables = plain(given.from_command_line(context.CLIARGS)) | variables
            own = [name for name, members in groups.items() if host in members]
            machines.append(InspectedMachine(host, variables, own, Login(**access["login"]), result))
            secrets.update(secret)
        elif access.get("is_ready", True):
            findings.append(failure_finding(host, problem_of(result or access)[1]))
    return machines, findings, sorted(secrets)


def with_network_facts(machines: Sequence[InspectedMachine], lost: Sequence[Probe]) -> list[InspectedMachine]:
    """A name without a dot is probably an SSH alias."""
    return [
        replace(
            machine,
            unreached=[probe["address"] for probe in lost if probe["target"] == machine.typed],
            resolved=resolve(machine.target) if "." in machine.target else (),
        )
        for machine in machines
    ]


def omission_notes(task_vars: Mapping[str, Any]) -> list[str]:
    read = set(task_vars["ansible_play_hosts_all"])
    omitted = [str(host) for host in task_vars["groups"].get("all", ()) if host not in read]
    return [f"Left out, because of --limit or their groups: {host_list(omitted)}."] if omitted else []


def unknown_keys(task_vars: Mapping[str, Any]) -> dict[str, KeyProbe]:
    hostvars, hosts = task_vars["hostvars"], task_vars["ansible_play_hosts_all"]
    found = {str(host): result_of(untemplated(hostvars, host), [INIT_LOGIN]).get("unknown_key") for host in hosts}
    return {host: KeyProbe(**plain(probe)) for host, probe in found.items() if probe}


def keys_text(keys: Mapping[str, KeyProbe]) -> str:
    rows = [(f"  {host}", shown) for host, probe in keys.items() for shown in set(map(fingerprint, probe.lines))]
    return "\n".join(
        [
            "The Ansible host does not know these SSH host keys:",
            *aligned(rows),
            f"Compare them with what each machine prints on its console: {SHOW_FINGERPRINTS}",
            "If they match, this command accepts exactly these keys:",
            "",
            f"  {accept_command(keys.values())}",
            "",
        ]
    )


def access_notes(proposal: Proposal) -> list[str]:
    servers = {host: proposal.machines[host] for host in proposal.members(PLANES)}
    addresses = {host: str(proposal.variables(host)["kube_node_ip"]).split(",") for host in servers}
    if "kube_node_client_address" in proposal.cluster:
        return []
    if any(not one.login.server or one.login.server in addresses[host] for host, one in servers.items()):
        return []
    return [
        "SSH does not arrive at the node addresses. kubectl needs a route to them, or must run on a control plane node."
    ]


def next_command(playbook: Playbook, machines: Sequence[InspectedMachine], arguments: Mapping[str, Any]) -> str:
    """The inventory holds no password, so it must ask too. Only the password prompt of sudo is detected."""
    asked = arguments.get("become_ask_pass") and arguments.get("become_method") != "sudo"
    flags = ["-k"] if arguments.get("ask_pass") else []
    flags += ["-K"] if asked or any(machine.login.needs_password for machine in machines) else []
    return " ".join([str(playbook), *flags])


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        machines, findings, secrets = read_machines(task_vars)
        findings += (*listed_twice(machines), *existing_clusters(machines))
        hosts = len(task_vars["ansible_play_hosts_all"])
        if keys := unknown_keys(task_vars):
            raise self._key_refusal(keys, findings, hosts)
        if findings:
            return self._refuse(findings, hosts)
        machines = with_network_facts(machines, lost_probes(task_vars, self.messages.warning))
        wanted, planes = wanted_network(options["network"]), as_names(options["control_planes"])
        if as_names(options["add"]):
            return self._extend(machines, wanted, planes, task_vars)
        proposal = propose(machines, wanted, planes, options["directory"])
        findings = review(proposal)
        if any(map(refuses_inventory, findings)):
            # The findings use the proposed names.
            self.messages.display(text.machine_table(proposal))
            return self._refuse(findings, hosts)
        content = text.inventory_files(proposal, secrets)
        self.messages.display(f"{text.report(proposal)}\n\n")
        show_findings(self.messages, findings, hosts)
        notes = [
            *access_notes(proposal),
            *omission_notes(task_vars),
            *([text.secrets_note(secrets)] if secrets else []),
        ]
        notes += given.misspelled_notes(untemplated(task_vars["hostvars"], task_vars["inventory_hostname"]))
        notes += self._write(options["directory"], content, str(task_vars.get("ansible_config_file") or ""))
        lead = "Fix the fatal findings above. Then build" if any(one.level == FATAL for one in findings) else "Build"
        command = next_command(Playbook("site", inventory=[options["directory"]]), machines, context.CLIARGS)
        closing = [] if self._task.check_mode else [f"{lead} the cluster:", f"  {command}"]
        self.messages.display("\n".join(["", *notes, *closing]))
        return {"changed": True, "files": content, "findings": [finding.as_dict() for finding in findings]}

    def _extend(
        self,
        machines: Sequence[InspectedMachine],
        wanted: Network | None,
        planes: Sequence[str],
        task_vars: Mapping[str, Any],
    ) -> dict[str, Any]:
        """add_nodes runs the preflight checks, because they need the facts of the cluster."""
        groups, hostvars, check_mode = task_vars["groups"], task_vars["hostvars"], self._task.check_mode
        owners = {address_of(host, hostvars[host]): str(host) for host in every_machine(groups)}
        node_ips = [given_address(host, hostvars[host]) for host in groups[PLANES]]
        cert_sans = as_names(hostvars[groups[PLANES][0]].get(CERT_SANS))
        proposal = extension.propose_additions(machines, groups, node_ips, wanted, planes, cert_sans=cert_sans)
        extra = read_extra_variables(self._loader).typed
        hosts = {}
        for host, machine in proposal.machines.items():
            if owner := owners.get(address_of(host, proposal.variables(host))):
                step = NextStep("To join it, run ", Playbook("add_nodes", nodes=owner))
                raise InputError(
                    f"The inventory already has this machine as {owner}", where=machine.typed, next_step=step
                )
            typed = [
                "ansible_host",
                "ansible_port",
                *given.split_login(machine.typed),
                *given.from_command_line(context.CLIARGS),
            ]
            hosts[host] = extension.own_variables(proposal, host, [*typed, *extra])
        self.messages.display(text.machine_table(proposal))
        path = str(hostvars[groups[PLANES][0]]["inventory_file"])
        members = {group: proposal.members(group) for group in proposal.groups}
        files.edit_hosts_file(
            path, lambda content: extension.extend_hosts(content, path, hosts, members), check_mode=check_mode
        )
        if proposal.findings:
            show_findings(self.messages, proposal.findings, len(machines))
        command = next_command(Playbook("add_nodes", nodes=list(hosts)), machines, context.CLIARGS)
        closing = f"Added to {path}. To join the cluster, run:\n  {command}"
        self.messages.display(f"Without --check, init would add this to {path}." if check_mode else closing)
        return {"changed": True}

    def _refuse(self, findings: Sequence[Finding], hosts: int) -> dict[str, Any]:
        plan = OperationPlan(tuple(findings))
        show_plan(self.messages, plan, hosts)
        return plan.verdict()

    def _key_refusal(self, keys: Mapping[str, KeyProbe], findings: Sequence[Finding], hosts: int) -> RefusedError:
        if findings:
            show_findings(self.messages, findings, hosts)
        self.messages.display(keys_text(keys))
        accept = Shell(accept_command(keys.values()), CONTROLLER).saying("run the command above")
        return RefusedError(
            "The SSH host keys of these machines are not known. Nothing was written",
            where=host_list(keys),
            next_step=NextStep(Manual("Compare the fingerprints"), ", ", accept, ", ", THEN_RERUN),
        )

    def _write(self, directory: str, content: Mapping[str, str], configuration: str) -> list[str]:
        check_mode = self._task.check_mode
        if not check_mode:
            files.write_inventory(directory, content)
        paths = " and ".join(os.path.join(directory, name) for name in content if not name.startswith("."))
        is_recommended = str(constants.config.get_config_value("DEFAULT_STDOUT_CALLBACK")) == "quorum.kubeadm.progress"
        return [
            f"Without --check, init would write {paths}." if check_mode else f"Wrote {paths}.",
            *files.provide_configuration(configuration, is_recommended=is_recommended, check_mode=check_mode),
        ]
