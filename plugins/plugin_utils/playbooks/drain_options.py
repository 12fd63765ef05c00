# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The drain options of the rolling playbooks, and the warnings that their plans show about them."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Rerun
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.text_tables import host_list
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import PLAYBOOK_OPTIONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.extra_variables import ExtraVariables
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import (
    OptionVariables,
    running_playbook,
)

# The playbook option for each option of kube_drain.
VARIABLES = {
    "policy": "drain_policy",
    "drain_seconds": "drain_seconds",
    "drain_wait_seconds": "drain_wait_seconds",
    "unmanaged": "drain_unmanaged",
}
EFFECTS = {
    ("policy", "force"): "pods are deleted even if a PodDisruptionBudget forbids it",
    ("policy", "wait"): "a drain waits for pods that a PodDisruptionBudget protects",
    ("unmanaged", "delete"): "pods without a controller are deleted and not recreated",
}


def drain_variables(variables: Mapping[str, Any], playbook: str) -> dict[str, str]:
    """Return the kube_drain options that the user has set, each with the variable that it comes from."""
    # The drain options count wherever they are set, so the origin of a variable is irrelevant.
    reader = OptionVariables(variables, ExtraVariables())
    spellings = {option: reader.spelling(name, playbook, playbook) for option, name in VARIABLES.items()}
    return {option: spelling for option, spelling in spellings.items() if spelling}


def drain_warnings(nodes: Iterable[str], hostvars: Mapping[str, Any]) -> list[Finding]:
    """Report non-default drain behavior. The inventory may have set it with only remove_node in mind."""
    affected: dict[tuple[str, str, str], list[str]] = {}
    for node in nodes:
        of_host = hostvars[node]
        variables = ChainMap(dict(of_host.get(PLAYBOOK_OPTIONS, {}).get("passed", {})), of_host)
        sources = drain_variables(variables, running_playbook(of_host))
        for (option, value), effect in EFFECTS.items():
            if option in sources and variables[sources[option]] == value:
                affected.setdefault((sources[option], value, effect), []).append(node)
    return [
        warning(
            host_list(names),
            "drain",
            f"{name} is {value}: {effect}",
            NextStep("If this is not intended, add ", Rerun(**{name: "fail"})),
        )
        for (name, value, effect), names in affected.items()
    ]
