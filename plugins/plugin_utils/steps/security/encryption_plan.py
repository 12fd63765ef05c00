# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a key rotation or the enabling of encryption, and check before each stage whether it is safe.

Reads the results of `encryption_key` with `state=queried` from all `hosts`, by the name in `register`. With
`stage=begin` it prints the keys of all control planes and the steps of a new rotation, or the remaining steps of an
interrupted one. The other stages fail when their step is not safe. Every API server must be able to read what any other
one writes, at all times. It fails if a control plane does not respond, if the configurations differ in more than their
keys, or if two keys share a name.

Options:
    operation: `enable` plans how a cluster starts to encrypt, from the results of `encryption_enable`. Its plan has the
        `donor` of the key, the `restarting` hosts, and those that can be `checked` for a safe restart up front.
    stage: The next step. Before `promote` all API servers must read `new`. Before `rewrite` all of them must encrypt
        with it. Before `drop` no value in etcd may need another key. `finish` is the last stage of `operation=enable`,
        and requires that no Secret in etcd is plaintext.
    hosts: Names of all control planes in the inventory.
    nodes: Names of all control planes in the cluster. One that is not among `hosts` is refused.
    cluster: `cluster_info#module:cluster`, used if `nodes` is empty.
    new: Name of the new key, from the `plan` of `stage=begin`.
    stored: `encryption_stored#module:counts`, for `stage=drop`.
    names: `encryption_stored#module:names`, for `stage=drop`.
    register: Name of the variable in which every host registered its keys.

Results:
    members: The hosts of each play in order, each with its `name` and `group`. Empty in check mode.
    interrupted: Whether an interrupted run had left an API server stopped.
    plan: Only with `stage=begin`. `new` is the name of the new key, `makes` whether it has to be created, and `old` the
        names of the other keys. `add`, `promote` and `drop` are the hosts of each stage, in order. `keys` are the names
        of each host's keys after `add`, and `promoted` those after `promote`. `donor` is the host that has all keys.
        `groups` are the inventory groups for the plays of the three stages. Empty in check mode.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import plan as rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.plan import OperationPlan
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    ENCRYPTION_KEYS,
    ROTATION_STOPPED_PODS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.encryption import enabling
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.encryption.host_results import key_results, parse_keys
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.operation.step import OperationStep

SPEC: dict[str, Any] = {
    "operation": {"type": "str", "choices": ["rotate", "enable"], "default": "rotate"},
    "stage": {"type": "str", "choices": ["begin", "promote", "rewrite", "drop", "finish"], "required": True},
    "hosts": {"type": "list", "elements": "str", "required": True},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "cluster": {"type": "dict", "default": {}},
    "new": {"type": "str", "default": ""},
    "stored": {"type": "dict", "default": {}},
    "names": {"type": "dict", "default": {}},
    "register": {"type": "str", "default": ENCRYPTION_KEYS},
}


def parse_servers(given: Mapping[str, Any], hostvars: Mapping[str, Any]) -> list[rotation.ApiServerKeys]:
    """The keys of every control plane. Raises RefusedError if any of them could not be read."""
    servers = []
    for name, result in key_results(given, hostvars, given["register"]).items():
        loaded = None if result["loaded"] is None else parse_keys(result["loaded"])
        servers.append(rotation.ApiServerKeys(name, parse_keys(result["keys"]), loaded, result["rest"]))
    return servers


def decide(given: Mapping[str, Any], hostvars: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Return the plan (empty except in the first stage) and the lines to print."""
    servers, new = parse_servers(given, hostvars), given["new"]
    if given["stage"] == "begin":
        plan = rotation.plan_rotation(servers)
        keys = [f"  {server.name}: {rotation.describe_keys(server)}" for server in servers]
        # Ansible's filters accept lists, but not tuples.
        return plain(plan.result()), [
            "",
            "KEYS OF THE API SERVERS",
            *keys,
            "STEPS",
            *(f"  {step}" for step in plan.steps()),
            "",
        ]
    if given["stage"] == "promote":
        rotation.require_promotable(servers, new)
        return {}, []
    rotation.require_rewritable(servers, new)
    if given["stage"] == "drop":
        others = [name for key, found in given["names"].items() if key != f"secretbox:{new}" for name in found]
        rotation.require_unused({name: int(count) for name, count in given["stored"].items()}, others, new)
        return {}, [f"etcd: {', '.join(f'{count} with {name}' for name, count in given['stored'].items())}"]
    return {}, []


def all_groups(groups: Mapping[str, Sequence[str]], hosts: Sequence[str]) -> dict[str, Sequence[str]]:
    """Add the groups of the plays between the restarts."""
    dropping = groups.get("kube_rotate_drop", ())
    return {
        **groups,
        "kube_rotate_promote_check": hosts if groups.get("kube_rotate_promote") else (),
        "kube_rotate_rewrite": hosts if dropping else (),
        "kube_rotate_report": dropping[:1],
    }


class Step(OperationStep):
    """Fails when the next stage is not safe. Only the first stage has a plan."""

    SPEC = SPEC
    STATIC_POD_GROUPS = (
        "kube_encryption_decrypt",
        "kube_encryption_encrypt",
        "kube_rotate_add",
        "kube_rotate_promote",
        "kube_rotate_drop",
    )
    # This plan refuses with an error instead of findings.
    REPORTS_NO_FINDINGS = False

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hostvars, hosts = task_vars["hostvars"], options["hosts"]
        planner = enabling.decide if options["operation"] == "enable" else decide
        values, lines = planner(options, hostvars)
        if not values:
            if lines:
                self.messages.display("\n".join(lines))
            return {"plan": {}}
        groups = all_groups(values["groups"], hosts)
        if self._task.check_mode:
            values["groups"] = {}
        interrupted = any(result_of(hostvars[name], [ROTATION_STOPPED_PODS]).get("held") for name in hosts)
        return self.present(OperationPlan(lines=lines, groups=groups, values=values), task_vars) | {
            "interrupted": interrupted
        }
