# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the host key of this task's machine, log in without sudo, and find out how to become root there.

Never fails, because init_plan reports the problems of all machines together. It takes no options.

Results:
    unknown_key: The `lines` for the known_hosts `file`, if the controller does not know the host key.
    findings: Other reasons why no module can run there.
    login: See `Login`.
    is_ready: Whether modules can run, with the values of `become`, `become_exe` and `python`.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any, ClassVar

from ansible import context
from ansible.errors import AnsibleError

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.known_hosts import KeyProbe, probe_host_key
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.init.login import (
    SCRIPT,
    Login,
    failure_finding,
    parse_login,
    python_findings,
    sudo_findings,
)
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site.unreachable_hosts import problem_of

PASSWORDS = ("ansible_become_password", "ansible_become_pass", "ansible_sudo_pass")
PASSWORD_OPTIONS = ("become_ask_pass", "become_password_file")
NOT_READY = {"is_ready": False, "become": False, "become_exe": None, "python": None}


def ssh_arguments(options: Mapping[str, Any]) -> list[str]:
    """What decides on the host and its key, in the order of Ansible's ssh plugin. The first value of an option wins."""
    own = {"Port": options["port"], "User": options["remote_user"], "ConnectTimeout": options["timeout"]}
    return [
        *shlex.split(options["ssh_args"] or ""),
        *(word for name, value in own.items() if value for word in ("-o", f"{name}={value}")),
        *shlex.split(options["ssh_common_args"] or ""),
        *shlex.split(options["ssh_extra_args"] or ""),
        "--",
        str(options["host"]),
    ]


def login_result(host: str, login: Login, variables: Mapping[str, Any], arguments: Mapping[str, Any]) -> dict[str, Any]:
    """arguments: those of ansible-playbook."""
    uses_sudo = str(variables.get("ansible_become_method") or arguments.get("become_method") or "sudo").endswith("sudo")
    has_password = any(name in variables for name in PASSWORDS) or any(map(arguments.get, PASSWORD_OPTIONS))
    findings = list(python_findings(host, login, variables))
    if uses_sudo and not login.is_root:
        findings += sudo_findings(host, login, has_password=has_password)
    return {
        "login": asdict(login),
        "findings": [finding.as_dict() for finding in findings],
        "is_ready": not findings,
        "become": not login.is_root,
        "become_exe": plain(variables.get("ansible_become_exe")) or (login.sudo if uses_sudo else "") or None,
        "python": plain(variables.get("ansible_python_interpreter")) or login.python,
    }


class Step(PlanAction):
    SIDE_EFFECTS = True
    SPEC: ClassVar[dict[str, Any]] = {}

    def plan(self, _options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        host = str(task_vars["inventory_hostname"])
        probe = self._probe_key()
        if probe.lines:
            return {**NOT_READY, "unknown_key": asdict(probe)}
        login, problem = (None, probe.problem) if probe.problem else self._log_in()
        if login is None:
            return {**NOT_READY, "findings": [failure_finding(host, problem).as_dict()]}
        return login_result(host, login, task_vars["hostvars"][host], context.CLIARGS)

    def _probe_key(self) -> KeyProbe:
        option = self._connection.get_option
        if self._connection.transport != "ssh" or not option("host_key_checking"):
            return KeyProbe()
        names = ("host", "port", "remote_user", "timeout", "ssh_args", "ssh_common_args", "ssh_extra_args")
        arguments = ssh_arguments({name: plain(option(name)) for name in names})
        # Each jump host may take as long as the machine.
        return probe_host_key(str(option("ssh_executable")), arguments, 3 * float(option("timeout") or 10))

    def _log_in(self) -> tuple[Login | None, str]:
        try:
            _code, output, errors = self._connection.exec_command(f"/bin/sh -c {shlex.quote(SCRIPT)}", sudoable=False)
        except AnsibleError as exc:
            return None, problem_of({"unreachable": True, "msg": str(exc)})[1]
        printed = output.decode(errors="replace")
        failure = {"msg": errors.decode(errors="replace") or "the login ran no command", "module_stdout": printed}
        return parse_login(printed), problem_of(failure)[1]
