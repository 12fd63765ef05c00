# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Client for HAProxy's admin socket. HAProxy closes the connection after each response, so each command reconnects."""

from __future__ import annotations

import socket

from ..common.next_steps import NextStep, Shell
from ..errors import UnreachableError

TIMEOUT = 5.0
NEXT_STEP = NextStep(
    "Check the service: ",
    Shell("systemctl status haproxy"),
    ". If it is running, haproxy.cfg needs a stats socket here",
)


class AdminSocket:
    """A callable that sends one command to HAProxy and returns the response."""

    def __init__(self, path: str, seconds: float = TIMEOUT) -> None:
        self.path = path
        self.seconds = seconds

    def __call__(self, command: str) -> str:
        try:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.settimeout(self.seconds)
                connection.connect(self.path)
                connection.sendall(f"{command}\n".encode())
                response = b"".join(iter(lambda: connection.recv(65536), b""))
        except OSError as exc:
            found = "no response in time" if isinstance(exc, socket.timeout) else exc.strerror or str(exc)
            raise UnreachableError(
                "HAProxy does not answer", where=self.path, found=found, next_step=NEXT_STEP
            ) from exc
        return response.decode("utf-8", "replace")
