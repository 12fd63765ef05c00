# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count the API servers that an HAProxy has in service, whatever its balancing rule."""

from __future__ import annotations

import socket
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial

from ..common.http_client import unverified_context
from ..common.paths import HAPROXY_SOCKET
from ..errors import UnreachableError
from .haproxy_servers import backends_up, read_servers
from .haproxy_socket import AdminSocket

HANDSHAKE_SECONDS = 5.0
# `leastconn` chooses another server only once the least used one has caught up. A process may open 1,024 files.
MAX_CONNECTIONS, MAX_FAILURES = 500, 3
Address = tuple[str, int]


def servers_in_service(path: str = HAPROXY_SOCKET) -> int:
    """The number of API servers to which this machine's HAProxy sends connections."""
    try:
        return backends_up(read_servers(AdminSocket(path), "kube_api"))
    except UnreachableError:
        return 0


def is_served_here(endpoint: Address) -> bool:
    """Whether this machine has the address. Connecting a UDP socket only selects the route, and sends nothing."""
    with suppress(OSError):
        family, kind, _protocol, _name, address = socket.getaddrinfo(*endpoint, type=socket.SOCK_DGRAM)[0]
        with socket.socket(family, kind) as probe:
            probe.connect(address)
            return bool(probe.getsockname()[0] == address[0])
    return False


def _certificate(held: ExitStack, address: Address) -> bytes | None:
    """Open a connection that lasts as long as `held`, and return the certificate of its server."""
    try:
        plain = held.enter_context(socket.create_connection(address, HANDSHAKE_SECONDS))
        return held.enter_context(unverified_context().wrap_socket(plain)).getpeercert(binary_form=True)
    except OSError:
        return None


def count_certificates(connect: Callable[[], bytes | None], own: bytes | None, enough: int) -> int:
    """Each API server has its own certificate. `own` counts as soon as the endpoint has served any."""
    seen: set[bytes] = set()
    failures = 0
    for _connection in range(MAX_CONNECTIONS):
        if certificate := connect():
            seen |= {certificate, own or certificate}
        else:
            failures += 1
        if len(seen) >= enough or failures >= MAX_FAILURES:
            break
    return len(seen)


def servers_behind(endpoint: Address, own_server: Address, enough: int, path: str = HAPROXY_SOCKET) -> int:
    """The number of API servers behind an endpoint, for a control plane that is about to stop `own_server`.

    Another machine's admin socket is out of reach, so connections are opened and held until `enough` servers are seen.
    """
    if is_served_here(endpoint):
        return servers_in_service(path)
    with ExitStack() as held:
        return count_certificates(partial(_certificate, held, endpoint), _certificate(held, own_server), enough)
