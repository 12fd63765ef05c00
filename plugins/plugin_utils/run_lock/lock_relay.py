# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reach the run lock's Lease through the control planes, for a controller that has only SSH access.

The lock process outlives every task, so it cannot run modules. It opens its own connections with Ansible's connection
and become plugins, and pipes a small program into the host's Python, as pipelining does.
"""

from __future__ import annotations

import base64
import json
import shlex
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.playbook.play_context import PlayContext
from ansible.plugins.loader import become_loader, connection_loader, init_plugin_loader

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError, UnreachableError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import REJECTED, KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.relay import RelayTransport
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plain_values import plain
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.run_lock.lock_client import NoCredentialsError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.software.host_program import DOTTED, build_program

# A host that loses power may cost this long, and the next one must still renew the Lease in time.
HOST_SECONDS = 10.0
# While a new cluster is being prepared, the hosts are asked for their kubeconfig only this often.
NO_CREDENTIALS_SECONDS = 10.0
# Login scripts and become methods may print other lines.
PREFIX = "quorum-kubeadm-relay "
# A memory file also works on a full disk, but Pythons that were built for an old glibc cannot create one.
PROGRAM = """
import base64, json, os, sys, tempfile
request, result = json.loads({request!r}), None
try:
    os.stat(request["kubeconfig"])
except FileNotFoundError:
    pass
else:
    code = open(os.memfd_create("relay"), "wb") if hasattr(os, "memfd_create") else tempfile.TemporaryFile()
    code.write(base64.b64decode({code!r}))
    code.flush()
    sys.path.insert(0, "/proc/self/fd/%d" % code.fileno())
    from {package}.kube.relay import send_request
    result = send_request(request)
print("\\n" + {prefix!r} + json.dumps(result))
"""


def prepare_process(program: str) -> None:
    """Prepare a process that Ansible has not started. program: the path of ansible-playbook."""
    # For password logins, the SSH plugin looks for its askpass helper next to this path.
    sys.argv[0] = program
    init_plugin_loader()


def describe_host(name: str, variables: Mapping[str, Any], task: Any, current: Any) -> dict[str, Any]:
    """Resolve a host's connection and become options, as a task delegated to it would.

    current: the connection of the running task, which has the passwords that were typed at a prompt.
    """
    kind = str(variables.get("ansible_connection") or task.connection)
    connection = connection_loader.get(kind, PlayContext())
    keywords = {"remote_user": task.remote_user, "password": _option(current, "password")}
    python = str(variables.get("ansible_python_interpreter") or constants.config.get_config_value("INTERPRETER_PYTHON"))
    host = {
        "name": name,
        "python": "python3" if python.startswith("auto") else python,
        "connection": kind,
        "options": _resolved(connection, keywords, variables),
    }
    if not boolean(variables.get("ansible_become", task.become) or False):
        return host
    method = str(variables.get("ansible_become_method") or task.become_method)
    keywords = {"become_user": task.become_user, "become_pass": _option(current.become, "become_pass")}
    options = _resolved(become_loader.get(method), keywords, variables)
    # Ansible also skips become for the login user, so such a host may not have sudo.
    is_login_user = options.get("become_user", "root") == _option(connection, "remote_user")
    return host if is_login_user else host | {"become": method, "become_options": options}


def _option(plugin: Any, name: str) -> Any:
    return plugin.get_option(name) if plugin and plugin.has_option(name) else None


def _resolved(plugin: Any, keywords: Mapping[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    plugin.set_options(task_keys={key: value for key, value in keywords.items() if value}, var_options=variables)
    return {key: plain(value) for key, value in plugin.get_options().items() if value is not None}


def run_python(host: Mapping[str, Any], program: str) -> str:
    """Run a program on a host of describe_host, and return its output. Raises AnsibleError if that fails."""
    connection = connection_loader.get(host["connection"], PlayContext())
    connection.set_options(direct={**host["options"], "reconnection_retries": 0, "verbosity": 0})
    command = host["python"]
    if "become" in host:
        become = become_loader.get(host["become"])
        become.set_options(direct=host["become_options"])
        connection.set_become_plugin(become)
        command = become.build_become_command(command, connection._shell)
    try:
        status, output, errors = connection.exec_command(
            f"/bin/sh -c {shlex.quote(command)}", in_data=program.encode(), sudoable="become" in host
        )
    finally:
        connection.close()
    if status:
        raise AnsibleError(errors.decode(errors="replace").strip().rpartition("\n")[2] or f"exit status {status}")
    return str(output.decode(errors="replace"))


class RelayClients:
    """API clients that try one host after the other, starting with the host and the endpoint that responded last."""

    def __init__(
        self,
        hosts: Sequence[Mapping[str, Any]],
        kubeconfig: str,
        endpoints: Sequence[str],
        run: Callable[[Mapping[str, Any], str], str] = run_python,
        seconds: float = HOST_SECONDS,
    ) -> None:
        self._hosts, self._run, self._seconds = list(hosts), run, seconds
        self._api = KubeApi(RelayTransport(self._relay, kubeconfig), endpoints, timeout=0)
        self._calls: dict[str, threading.Thread] = {}
        self._no_credentials_until = 0.0

    def open(self) -> KubeApi:
        return self._api

    def _relay(self, request: dict[str, Any]) -> Mapping[str, Any]:
        code = base64.b64encode(build_program("kube.relay")).decode()
        program = PROGRAM.format(request=json.dumps(request), code=code, package=DOTTED, prefix=PREFIX)
        problems, rejection = {}, None
        for host in list(self._hosts) if time.monotonic() >= self._no_credentials_until else []:
            try:
                result = self._ask(host, program)
            except (AnsibleError, OSError, ValueError) as exc:
                result, problems[host["name"]] = None, " ".join(str(exc).split())
            is_rejected = bool(result and result.get("status") in REJECTED)
            if not result or "send_error" in result or is_rejected:
                # This also moves on from a host that is cut off from the API servers, or has an outdated admin.conf.
                self._hosts.append(self._hosts.pop(0))
            if result and not is_rejected:
                return result
            rejection = result or rejection
        if rejection:
            return rejection
        raise self._failure(problems, request["kubeconfig"])

    def _failure(self, problems: Mapping[str, str], kubeconfig: str) -> KubeadmError:
        if problems:
            return UnreachableError(
                "No control plane node can relay the request",
                found="; ".join(f"{name}: {problem}" for name, problem in problems.items()),
                next_step="Check that Ansible can connect to a control plane node and become root there",
            )
        if time.monotonic() >= self._no_credentials_until:
            self._no_credentials_until = time.monotonic() + NO_CREDENTIALS_SECONDS
        return NoCredentialsError("No control plane node has a kubeconfig", where=kubeconfig)

    def _ask(self, host: Mapping[str, Any], program: str) -> Mapping[str, Any] | None:
        """The result of send_request, or None if the host has no kubeconfig."""
        outcome: list[str | Exception] = []

        def call() -> None:
            try:
                outcome.append(self._run(host, program))
            except (AnsibleError, OSError) as exc:
                outcome.append(exc)

        # Connection plugins have no timeout for commands. A request that arrives late fails its compare-and-swap.
        earlier = self._calls.get(host["name"])
        if not earlier or not earlier.is_alive():
            self._calls[host["name"]] = thread = threading.Thread(target=call, daemon=True)
            thread.start()
            thread.join(self._seconds)
        if not outcome:
            raise TimeoutError("no answer in time")
        if isinstance(outcome[0], Exception):
            raise outcome[0]
        result: Mapping[str, Any] | None = json.loads(outcome[0].rpartition(PREFIX)[2].partition("\n")[0])
        return result
