# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan a key rotation or the enabling of encryption, and check before each stage whether it is safe."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.plugins.action import ActionBase

from ansible_collections.quorum.kubeadm.plugins.module_utils.encryption import plan as rotation
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.group_members import group_members
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    ENCRYPTION_KEYS,
    ROTATION_STOPPED_PODS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.encryption import enabling
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.encryption.host_results import key_results, parse_keys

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


def schedule(groups: Mapping[str, Sequence[str]], hosts: Sequence[str], hostvars: Mapping[str, Any]) -> dict[str, Any]:
    """Add the groups of the plays between the restarts, and detect whether an interrupted run stopped an API server."""
    dropping = groups.get("kube_rotate_drop", ())
    return {
        "members": group_members(
            {
                **groups,
                "kube_rotate_promote_check": hosts if groups.get("kube_rotate_promote") else (),
                "kube_rotate_rewrite": hosts if dropping else (),
                "kube_rotate_report": dropping[:1],
            }
        ),
        "interrupted": any(result_of(hostvars[name], [ROTATION_STOPPED_PODS]).get("held") for name in hosts),
    }


class ActionModule(ActionBase):
    """Prints the plan. Fails when the next stage is not safe."""

    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, given = self.validate_argument_spec(SPEC)
        planner = enabling.decide if given["operation"] == "enable" else decide
        try:
            plan, lines = planner(given, (task_vars or {})["hostvars"])
        except KubeadmError as exc:
            return result | {"failed": True, **exc.result()}
        if lines:
            self._display.display("\n".join(lines))
        if self._task.check_mode and plan:
            plan["groups"] = {}
        if plan:
            result |= schedule(plan["groups"], plain(given["hosts"]), (task_vars or {})["hostvars"])
        return result | {"changed": False, "plan": plan}
