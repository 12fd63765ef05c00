# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the controller can reach the API servers' machines. Changes nothing.

Connects to the ports of the API servers. A refused connection counts as reached, because the machine has answered. The
check therefore works before the cluster exists. Behind a jump host, the machines are reachable only over SSH, so a
control plane must call the API.

Options:
    endpoints: URLs of the API servers.
    kubeconfig: The administrator's kubeconfig on the controller, to check whether the run has working credentials.
    only_if_listening: URLs of API servers. If none listens, the run needs no credentials, because it creates the
        cluster.
    timeout: Seconds to wait for the first answer.

Results:
    reached: Whether one of the machines has answered.
    needs_credentials: Whether `kubeconfig` is missing, unreadable, expired or for another cluster.
"""

from __future__ import annotations

import errno
import ipaddress
import os
import selectors
import socket
import time
from collections.abc import Collection, Iterable
from contextlib import ExitStack
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.step_action import StepAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.site import run_kubeconfig

SPEC: dict[str, Any] = {
    "endpoints": {"type": "list", "elements": "str", "required": True},
    "kubeconfig": {"type": "path"},
    "only_if_listening": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "float", "default": 2.0},
}

PENDING = (errno.EINPROGRESS, errno.EWOULDBLOCK)
# The machine has answered, even if nothing listens there yet.
ANSWERED = (0, errno.ECONNREFUSED, errno.ECONNRESET)
LISTENING = (0,)


def reaches_any(endpoints: Iterable[str], timeout: float, answers: Collection[int] = ANSWERED) -> bool:
    """Whether one of the machines answers. DNS names are tried last, because a dead DNS server costs many seconds."""
    named: dict[bool, list[str]] = {False: [], True: []}
    for url in endpoints:
        named[_has_name(url)].append(url)
    return any(_one_answers(urls, timeout, answers) for urls in named.values())


def _has_name(url: str) -> bool:
    try:
        ipaddress.ip_address(urlsplit(url).hostname or "")
    except ValueError:
        return True
    return False


def _one_answers(endpoints: Iterable[str], timeout: float, answers: Collection[int]) -> bool:
    """Connect to all at once, until the first machine answers. Names that cannot be resolved do not answer."""
    with ExitStack() as stack, selectors.DefaultSelector() as waiting:
        for url in endpoints:
            parts = urlsplit(url)
            try:
                address = socket.getaddrinfo(parts.hostname, parts.port or 443, type=socket.SOCK_STREAM)[0]
            except OSError:
                continue
            connection = stack.enter_context(socket.socket(*address[:3]))
            connection.setblocking(False)
            code = connection.connect_ex(address[4])
            if code in answers:
                return True
            if code in PENDING:
                waiting.register(connection, selectors.EVENT_WRITE, connection)
        until = time.monotonic() + timeout
        while waiting.get_map() and (left := until - time.monotonic()) > 0:
            for key, _events in waiting.select(left):
                if key.data.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) in answers:
                    return True
                waiting.unregister(key.data)
    return False


class Step(StepAction):
    """Runs on the controller."""

    SIDE_EFFECTS = True

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(SPEC)
        reached = reaches_any(options["endpoints"], options["timeout"])
        path = run_kubeconfig.in_use(options["kubeconfig"]) if options["kubeconfig"] else ""
        problem = path and run_kubeconfig.problem(path, options["endpoints"] if reached else [])
        servers = options["only_if_listening"]
        if problem and reached and servers and not reaches_any(servers, options["timeout"], LISTENING):
            problem = ""
        if problem and os.path.exists(path) and path != run_kubeconfig.path():
            self._display.warning(f"{path} cannot be used: {problem}. This run uses a control plane's credentials.")
        return result | {"changed": False, "reached": reached, "needs_credentials": bool(problem)}
