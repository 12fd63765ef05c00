# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the controller can open a TCP connection to a machine."""

from __future__ import annotations

import errno
import ipaddress
import selectors
import socket
import time
from collections.abc import Collection, Iterable
from contextlib import ExitStack
from urllib.parse import urlsplit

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
    """Connect to all at once, until the first machine answers. An invalid URL or an unknown name does not."""
    with ExitStack() as stack, selectors.DefaultSelector() as waiting:
        for url in endpoints:
            try:
                parts = urlsplit(url)
                address = socket.getaddrinfo(parts.hostname, parts.port or 443, type=socket.SOCK_STREAM)[0]
            except (OSError, ValueError):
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
