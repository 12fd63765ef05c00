# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a function in a child process that has given up root. Only JSON passes between the two processes."""

from __future__ import annotations

import json
import os
import socket
import traceback
from collections.abc import Callable
from typing import Any

# The user and the group nobody.
NOBODY = 65534


class Unprivileged:
    """Create it before reading any secret or starting a thread, because the child is a copy of this process."""

    def __init__(self, function: Callable[[Any], Any], timeout: float) -> None:
        own, childs = socket.socketpair()
        if os.fork() == 0:
            own.close()
            _serve(childs, function)
        childs.close()
        own.settimeout(timeout)
        self._stream = own.makefile("rw", encoding="utf-8")

    def __call__(self, argument: Any) -> Any:
        """Raises OSError if the child has exited or does not answer in time."""
        self._stream.write(json.dumps(argument) + "\n")
        self._stream.flush()
        answer = self._stream.readline()
        if not answer:
            raise ChildProcessError("The unprivileged process has exited")
        return json.loads(answer)


def _serve(connection: socket.socket, function: Callable[[Any], Any]) -> None:
    """Answer until the parent has exited. This never returns, because the caller's code belongs to the parent."""
    try:
        os.setgroups([])
        os.setgid(NOBODY)
        os.setuid(NOBODY)
        for line in connection.makefile(encoding="utf-8"):
            connection.sendall(json.dumps(function(json.loads(line))).encode() + b"\n")
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(1)
