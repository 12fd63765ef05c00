# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base classes for action plugins that run one of this collection's modules on a host."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from ansible.plugins.action.normal import ActionModule as NormalAction
from ansible.plugins.loader import connection_loader, test_loader

from ansible_collections.quorum.kubeadm.plugins.module_utils.cluster.scope import every_machine
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.login_errors import NOT_ROOT
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.down_hosts import (
    SshRecord,
    connecting,
    running_playbook,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.old_names import add_old_results
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.timeout_factor import TimeoutsAction

# Ansible imports an action plugin before it forks a worker per host. Loading these here saves every worker the import.
connection_loader.get("ssh", class_only=True)
test_loader.get("defined")

NOT_ROOT_WARNING = "Ansible does not run as root on every host. Set `ansible_become: true` for those with another login"


class CollectionAction(TimeoutsAction):
    """Scales the module's timeouts by kube_timeout_factor, and adds deprecated return values to its result.

    It does not connect to a host that this run has found to be down, unless WAITS_FOR_HOST is set. In the
    collection's playbooks, it runs no module without root, because unreadable files would look like faults.
    """

    TRANSFERS_FILES = False
    WAITS_FOR_HOST = False

    def _execute_module(self, *args: Any, **kwargs: Any) -> dict[str, Any]:
        module = str(kwargs.get("module_name") or self._task.action).rpartition(".")[2]
        if self.timeout_factor > 1:
            arguments = kwargs.get("module_args")
            kwargs["module_args"] = self.with_timeouts(module, self._task.args if arguments is None else arguments)
        task_vars = kwargs.get("task_vars") or {}
        with self._unless_down(task_vars) as record:
            if record and self._lacks_root(record, task_vars):
                # Many tasks ignore their errors. Ansible prints the same warning only once.
                self._display.warning(NOT_ROOT_WARNING)
                return {"failed": True, "msg": NOT_ROOT}
            result = super()._execute_module(*args, **kwargs)
        return add_old_results(module, result)

    def _lacks_root(self, record: SshRecord, task_vars: Mapping[str, Any]) -> bool:
        """A task may be delegated to a machine outside the cluster, such as kube_api_via, which needs no root."""
        if self._connection.become:
            return False
        delegate = self._task.delegate_to
        is_outside = delegate and delegate not in every_machine(task_vars.get("groups", {}))
        return not (is_outside or record.logs_in_as_root(self._connection))

    def _unless_down(self, task_vars: Mapping[str, Any]) -> AbstractContextManager[SshRecord | None]:
        playbook = running_playbook(task_vars)
        if not playbook or self._connection.transport != "ssh":
            return nullcontext()
        host = str(self._task.delegate_to or task_vars["inventory_hostname"])
        return connecting(self._connection, playbook, host, self.timeout_factor, always=self.WAITS_FOR_HOST)


class CollectionModule(CollectionAction, NormalAction):
    """Runs the module that the task names, like Ansible's default action."""
