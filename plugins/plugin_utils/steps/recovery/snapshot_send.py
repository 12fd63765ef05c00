# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a snapshot from the controller to the host, for its owner only.

Unlike `ansible.builtin.copy`, it uses SSH's compression only if the file shrinks, and compares no checksums: the
restore verifies the copy's SHA-256.

Options:
    src: Absolute path on the controller.
    dest: Path on the host. Its directory must exist.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import nullcontext
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import THEN_RERUN, NextStep
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.snapshot.compressibility import is_compressible
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.compression import without_compression
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction

SPEC: dict[str, Any] = {"src": {"type": "str", "required": True}, "dest": {"type": "str", "required": True}}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if self._task.check_mode:
            return {"changed": True}
        try:
            compress = is_compressible(options["src"])
        except OSError as exc:
            step = NextStep("Check that the file is still there, ", THEN_RERUN)
            raise InputError(
                "The Ansible host cannot read the snapshot", where=options["src"], found=str(exc), next_step=step
            ) from exc
        folder = self._make_tmp_path()
        try:
            with nullcontext() if compress else without_compression(self._connection):
                sent = self._transfer_file(options["src"], f"{folder.rstrip('/')}/snapshot.db")
            arguments = {"src": sent, "dest": options["dest"], "mode": "0600"}
            return self._execute_module(
                module_name="ansible.legacy.copy", module_args=arguments, task_vars=dict(task_vars)
            )
        finally:
            self._remove_tmp_path(folder)
