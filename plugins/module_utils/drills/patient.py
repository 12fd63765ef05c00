# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Patient clients, which keep one connection and wait long for a response, as a kubelet does.

Such a client notices only the failure of its own API server, so a measurement needs one on each.
"""

from __future__ import annotations

from collections.abc import Callable

from ..common.next_steps import THEN_RERUN, Manual, NextStep
from ..errors import UnreachableError
from .channel import Channel, ProbeRequest

# The prefix of their connections' names in the recorded probes.
PATIENT = "patient"
# An HTTP/2 client of Kubernetes gives up on a silent connection after this long.
TIMEOUT = 45.0
# Writes are slower than reads, so that they add little load.
WRITES_PER_SECOND = 2.0
# With `leastconn`, the least used server gets every connection until it has caught up.
MAX_CONNECTIONS = 100


def one_on_each_server(new_channel: Callable[[], Channel], servers: int, where: str) -> list[Channel]:
    """Open connections until each API server has one. Their certificates tell them apart."""
    chosen: dict[bytes, Channel] = {}
    surplus: list[Channel] = []
    while len(chosen) < servers and len(chosen) + len(surplus) < MAX_CONNECTIONS:
        channel = new_channel()
        channel.send(ProbeRequest("GET", "/version"))
        certificate = channel.certificate()
        if certificate and certificate not in chosen:
            chosen[certificate] = channel
        else:
            surplus.append(channel)
    for channel in surplus:
        channel.close()
    if len(chosen) < servers:
        raise UnreachableError(
            "The prober did not reach every API server",
            where=where,
            found=f"{MAX_CONNECTIONS} connections reached {len(chosen)} of {servers}",
            next_step=NextStep(Manual("Bring all API servers into service"), ", ", THEN_RERUN),
        )
    return list(chosen.values())
