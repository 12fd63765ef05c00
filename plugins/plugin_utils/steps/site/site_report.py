# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print how to reach the cluster and what to do next. Prints nothing if a host of the play has failed.

Delegate it to a control plane. It reads the settings of that connection, and never opens it.

Options:
    cluster: The `layout` result of `cluster_layout`.
    kubeconfig: The value of `kube_kubeconfig`.
    api_via: The value of `kube_api_via`.
    is_full: Print every way in, and explain each next step. Otherwise, print at most two lines.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.kubeconfig import load
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.closing_message import (
    Access,
    full_message,
    short_message,
    suggestions,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.site.ssh_login import SshLogin
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import shown_path
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.admin_kubeconfig import read_replaceable
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.client_servers import (
    ClientServers,
    current_server,
    listed_control_planes,
    name_for,
    usual_context,
)

SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "kubeconfig": {"type": "path", "required": True},
    "api_via": {"type": "str", "default": "localhost"},
    "is_full": {"type": "bool", "default": False},
}


def login_of(connection: Any) -> SshLogin | None:
    """The connection has merged the inventory, the command line and ansible.cfg."""
    if connection.transport != "ssh":
        return None

    def option(name: str) -> str:
        return str(connection.get_option(name) or "")

    become = connection.become
    return SshLogin(
        host=option("host"),
        user=option("remote_user"),
        port=option("port"),
        key_file=os.path.expanduser(option("private_key_file")),
        arguments=" ".join(map(option, ("ssh_args", "ssh_common_args", "ssh_extra_args"))),
        become=str(become.name).rpartition(".")[2] if become else "",
        asks_password=bool(become and become.get_option("become_pass")),
    )


def saved_path(kubeconfig: str) -> str:
    """Empty if the file is deleted with the run."""
    return "" if kubeconfig == run_kubeconfig.path() else shown_path(kubeconfig)


def other_contexts(kubeconfig: str, servers: ClientServers) -> list[str]:
    """The names come from the file, because users may rename its contexts."""
    if servers.endpoint:
        return []
    try:
        stored = read_replaceable(kubeconfig, load(kubeconfig).ca_pem, servers.urls)
    except KubeadmError:
        return []
    if stored is None:
        return []
    usual, in_use = usual_context(stored.tree), current_server(stored.tree)
    listed = listed_control_planes(stored.tree, usual)
    return sorted(name_for(usual, name) for name, url in listed.items() if url != in_use)


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # The error must stay the last thing on the screen.
        if len(task_vars["ansible_play_hosts"]) < len(task_vars["ansible_play_hosts_all"]):
            return {}
        layout, hostvars, kubeconfig = options["cluster"], task_vars["hostvars"], options["kubeconfig"]
        access = Access(
            control_plane=self.messages.host,
            login=login_of(self._connection),
            kubeconfig=saved_path(kubeconfig),
            has_kubectl=shutil.which("kubectl") is not None,
            is_direct=options["api_via"] == "localhost",
            other_contexts=other_contexts(kubeconfig, ClientServers(**layout["client_servers"])),
        )
        # kube_addons is not an option, because it may hold secrets.
        addons = as_list(self._templar.template(task_vars["kube_addons"]))
        suggested = suggestions(
            [hostvars[name] for name in layout["backups"]],
            [hostvars[name] for name in layout["control_planes"]],
            [str(entry.get("name") if isinstance(entry, Mapping) else entry) for entry in addons],
        )
        self.messages.display((full_message if options["is_full"] else short_message)(access, suggested))
        return {}
