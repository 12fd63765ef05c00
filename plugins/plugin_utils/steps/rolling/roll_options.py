# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate a host's pool and task file options.

Runs on every host before the plan of a rolling change, which reads the registered results.

Options:
    pools: Inventory groups in the order of the run, as a list or separated by commas.
    only: The inventory groups to change, as a list or separated by commas. Defaults to all.
    batches: The batch size of each inventory group.
    batch: The host's batch size, unless `batches` has one for its pool.
    before_tasks: Task files on the controller to run before the host is changed.
    drained_tasks: Task files on the controller to run while the host is out of service.
    after_tasks: Task files on the controller to run after the host has returned to service.

Results:
    pools: `pools` as a list.
    only: `only` as a list.
    batches: The value of `batches`.
    batch: The value of `batch`.
    before_tasks: The absolute paths of `before_tasks`.
    drained_tasks: The absolute paths of `drained_tasks`. Empty in a playbook without that option.
    drained_digest: Identifies the content of those files.
    after_tasks: The absolute paths of `after_tasks`.
    stops: What `drained_tasks` may stop, in addition to the operation's `service_stops`.
    pending_file: The file on the host that exists until `after_tasks` have succeeded.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_names
from ansible_collections.quorum.kubeadm.plugins.module_utils.operation.maintenance import DRAINED_TASK_PARTS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import specs
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.option_values import running_playbook
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.roll_options import (
    PENDING_FILE,
    digest,
    task_files,
)

SPEC: dict[str, Any] = {
    "pools": {"type": "raw"},
    "only": {"type": "raw"},
    "batches": {"type": "dict", "default": {}},
    "batch": {"type": "raw", "default": 1},
    "before_tasks": {"type": "raw"},
    "drained_tasks": {"type": "raw"},
    "after_tasks": {"type": "raw"},
}


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # An inventory may set the option for other playbooks.
        is_accepted = running_playbook(task_vars) in specs.playbooks_with("roll_drained_tasks")
        drained = task_files("roll_drained_tasks", options["drained_tasks"], self._load) if is_accepted else []
        return {
            "pools": as_names(options["pools"]),
            "only": as_names(options["only"]),
            "batches": options["batches"],
            "batch": options["batch"],
            "before_tasks": task_files("roll_before_tasks", options["before_tasks"], self._load),
            "drained_tasks": drained,
            "drained_digest": digest(drained),
            "after_tasks": task_files("roll_after_tasks", options["after_tasks"], self._load),
            "stops": list(DRAINED_TASK_PARTS) if drained else [],
            "pending_file": PENDING_FILE,
        }

    def _load(self, path: str) -> object:
        """Use Ansible's loader, which can read vaulted files."""
        try:
            return self._loader.load_from_file(path)
        except AnsibleError as exc:
            raise ValueError(str(exc)) from exc
