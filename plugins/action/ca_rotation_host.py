# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Issue the certificates that a step of a CA rotation needs, and run that step on the host."""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.files import Contents
from ansible_collections.quorum.kubeadm.plugins.module_utils.ca_rotation.record import (
    CLUSTER_CA,
    KEY_HOLDERS,
    PREPARE,
    RUN_AGAIN,
    parse_record,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import CommandError, KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kubeadm.lifetimes import LEAF
from ansible_collections.quorum.kubeadm.plugins.modules.ca_rotation_host import REQUIRED, SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.host_results import result_of
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.registers import (
    CA_ROTATION_HOST_KEYS,
    CA_ROTATION_KEYS,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.run_lock_guard import FencedAction

READ_FILES = ("apply", "prove", "admit", "readmit")


def issued_for(
    options: Mapping[str, Any], keyring: Mapping[str, Any], files: Contents, days: object = LEAF.default
) -> dict[str, Any]:
    """A host gets only the CA keys that it already has a predecessor of.

    keyring: the result of ca_rotation_keys. For `admit`, which needs no rotation, the host's own keys instead.
    """
    # ansible-test imports plugins where the cryptography package is not installed.
    from ansible_collections.quorum.kubeadm.plugins.plugin_utils.ca_rotation.changes import HostStage, admitted  # noqa: PLC0415 - see above

    step, roles = options["step"], options["roles"]
    if step == "admit":
        key = keyring["rotation"]["current"][CLUSTER_CA]
        return {"changes": admitted(files, key, options["group"], datetime.now(UTC))}
    keys = keyring["private"]
    if step == "prepare":
        return {"record": keyring["record"], "keys": {name: keys[name] for name in keys if KEY_HOLDERS[name] in roles}}
    rotation = parse_record(keyring["record"]).rotation
    stage = HostStage(rotation, options["stage"] or PREPARE, roles, files, datetime.now(UTC), keys, LEAF.parse(days))
    if step == "apply":
        return {"changes": stage.changes(options["part"])}
    if step == "readmit":
        return {"changes": stage.readmitted()}
    if outdated := stage.outdated():
        what = f"The stage {options['stage']} is not in effect on this host"
        raise CommandError(what, found=f"outdated files: {', '.join(outdated)}", next_step=RUN_AGAIN)
    return {"probes": stage.probes()}


class ActionModule(FencedAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(SPEC, required_if=REQUIRED)
        arguments, options, files = plain(self._task.args), plain(options), {}
        if self._task.check_mode:
            return result | {"changed": False, "skipped": True, "msg": "This step does not run in check mode"}
        if options["step"] in READ_FILES:
            read = self._module("ca_rotation_info", {"roles": options["roles"], "scope": "files"}, task_vars)
            if "rotation" not in read:
                return result | read
            files = plain(read["rotation"]["files"])
        if options["step"] in ("prepare", *READ_FILES):
            register = CA_ROTATION_HOST_KEYS if options["step"] == "admit" else CA_ROTATION_KEYS
            try:
                days = self._templar.template((task_vars or {}).get(LEAF.variable, LEAF.default))
                issued = issued_for(options, plain(result_of(task_vars or {}, [register])), files, days)
            except KubeadmError as exc:
                return result | {"failed": True, **exc.result()}
            arguments["issued_b64"] = base64.b64encode(json.dumps(issued).encode()).decode()
        return result | self._module("ca_rotation_host", arguments, task_vars)

    def _module(self, name: str, arguments: dict[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        return self._execute_module(module_name=f"quorum.kubeadm.{name}", module_args=arguments, task_vars=task_vars)
