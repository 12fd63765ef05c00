# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a snapshot to the controller, with constant memory whether or not the task uses become."""

from __future__ import annotations

import base64
import os
from collections.abc import Callable
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.modules.snapshot_fetch import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.base import CollectionAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.compression import without_compression
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import without_module_output
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain


def copy_parts(read: Callable[[int], dict[str, Any]], dest: str) -> dict[str, Any]:
    """`read` runs the module for an offset. Returns its result if it fails. The restore verifies the content."""
    with open(dest, "wb") as stream:
        while True:
            result = read(stream.tell())
            if result.get("failed"):
                # The raw output of a module that was cut off would show a part of the snapshot.
                return {key: result[key] for key in ("failed", "msg", "error") if key in result}
            written = stream.write(base64.b64decode(result["part"]))
            if not written or stream.tell() >= result["size"]:
                return {"size": stream.tell()}


class ActionModule(CollectionAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars) | {"changed": False}
        options = plain(self.validate_argument_spec(SPEC)[1])
        if self._task.check_mode:
            return result

        def read(offset: int) -> dict[str, Any]:
            with without_module_output():
                return self._execute_module(
                    module_name="quorum.kubeadm.snapshot_fetch",
                    module_args=options | {"offset": offset},
                    task_vars=task_vars,
                )

        dest = options["dest"]
        try:
            Path(dest).touch(mode=0o600)
            if self._connection.become:
                return result | copy_parts(read, dest)
            with nullcontext() if options["compress"] else without_compression(self._connection):
                self._connection.fetch_file(options["src"], dest)
            return result | {"size": os.path.getsize(dest)}
        except OSError as exc:
            step = NextStep("Make room for the snapshot in that directory, ", THEN_RERUN)
            error = KubeadmError(
                "The Ansible host cannot store the snapshot", where=dest, found=str(exc), next_step=step
            )
            return result | {"failed": True, **error.result()}
