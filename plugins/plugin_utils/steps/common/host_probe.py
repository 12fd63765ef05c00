# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out in parallel which hosts are down. Changes nothing.

The collection's modules then fail on them at once, so a task that delegates to them in turn does not wait for each.
The connections to the others stay open. Runs on the controller.

Options:
    hosts: The hosts to probe. Those that Ansible does not reach over SSH are ignored.

Results:
    down: The hosts that are down, for tasks with Ansible's own modules.
"""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.down_hosts import SshRecord, running_playbook
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.timeout_factor import TimeoutsAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock.lock_relay import describe_host

SPEC: dict[str, Any] = {"hosts": {"type": "list", "elements": "str", "required": True}}
# By default, a jump host's sshd starts to drop connections when ten are waiting to log in. A probe can open two.
MAX_PARALLEL = 5


class Step(PlanAction, TimeoutsAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        playbook = running_playbook(task_vars)
        logins = {name: self._ssh_options(name, task_vars) for name in options["hosts"] if playbook}
        records = {name: SshRecord.of(playbook, name, login) for name, login in logins.items() if login}

        with ThreadPoolExecutor(max_workers=MAX_PARALLEL) as pool:
            list(pool.map(lambda name: records[name].probe(logins[name], self.timeout_factor), records))
        return {"down": [name for name, record in records.items() if record.error()]}

    def _ssh_options(self, name: str, task_vars: Mapping[str, Any]) -> Mapping[str, Any]:
        """Empty for another kind of connection, and for broken variables, which the host's own tasks report."""
        try:
            host = describe_host(name, task_vars["hostvars"][name], self._task, self._connection)
        except AnsibleError:
            return {}
        found: Mapping[str, Any] = host["options"]
        return found if host["connection"].rpartition(".")[2] == "ssh" else {}
