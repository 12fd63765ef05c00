# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect what every control plane has reported about its encryption keys."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.lost_machine import remove_first
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import OR, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption.config import EncryptionKey
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import RefusedError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of


def parse_keys(keys: Sequence[Mapping[str, str]]) -> tuple[EncryptionKey, ...]:
    return tuple(EncryptionKey(one["name"], one["mark"]) for one in keys)


def key_results(given: Mapping[str, Any], hostvars: Mapping[str, Any], register: str) -> dict[str, Any]:
    """The result of every control plane, by name. Raises RefusedError if any of them could not be read."""
    hosts, in_cluster = given["hosts"], (given.get("cluster") or {}).get("nodes") or []
    nodes = given.get("nodes") or [node["name"] for node in in_cluster if node["role"] == "control_plane"]
    results = {name: plain(hostvars.get(name, {}).get(register) or {}) for name in sorted(hosts)}
    problems = {name: problem_of(result)[1] for name, result in results.items() if "keys" not in result}
    problems |= dict.fromkeys(
        sorted(set(nodes) - set(hosts)), "a control plane node of the cluster that is not in the inventory"
    )
    if problems or not results:
        # A module's own refusal has its cause and its next step, which must not be cut off.
        problems |= {name: str(results[name]["msg"]) for name in problems if results.get(name, {}).get("error")}
        first = next(iter(problems), "NAME")
        raise RefusedError(
            "The encryption keys of all control plane nodes must be known",
            where=", ".join(problems) or "the group kube_control_plane",
            found="; ".join(f"{name}: {problem}" for name, problem in problems.items()) or "no control plane node",
            next_step=NextStep("Fix these hosts", OR, f". If {first} is permanently lost, ", remove_first(first)),
        )
    return results
