# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prove that a lab is routed: VRRP is dropped, other packets keep their source, and ARP does not cross."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence

from lab.podman import exec_argv, inside
from lab.settings import Settings
from lab.shell import run

# The second protocol is reserved for experiments. It is sent last, and shows that the packets before it had a route.
VRRP, CONTROL = 112, 253
RECEIVE = f"""
import select, socket, sys
sockets = [socket.socket(socket.AF_INET, socket.SOCK_RAW, protocol) for protocol in ({VRRP}, {CONTROL})]
print("ready", flush=True)
awaited = int(sys.argv[1])
while ready := select.select(sockets, [], [], 20 if awaited else 0.2)[0]:
    for one in ready:
        print(one.proto, one.recvfrom(99)[1][0])
        awaited -= one.proto == {CONTROL}
"""
SEND = f"""
import socket, sys
for protocol in ({VRRP}, {CONTROL}):
    socket.socket(socket.AF_INET, socket.SOCK_RAW, protocol).sendto(b"lab", (sys.argv[1], 0))
"""


def problem(settings: Settings, receiver: str, senders: Sequence[str]) -> str:
    """Send packets to one node from nodes in both subnets. Returns the problem, or ""."""
    target = settings.node(receiver).address
    argv = exec_argv(settings, receiver, ["python3", "-c", RECEIVE, str(len(senders))])
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, encoding="utf-8") as listener:
        assert listener.stdout
        listener.stdout.readline()
        for name in senders:
            run(exec_argv(settings, name, ["python3", "-c", SEND, target]))
        received = sorted(listener.stdout.read().splitlines())
    addresses = [settings.node(name).address for name in senders]
    if received != sorted(f"{CONTROL} {address}" for address in addresses):
        return f"{receiver} has received {received} (protocol and source) from {', '.join(addresses)}"
    neighbors = [one for one in addresses if inside(settings, receiver, f"arping -qfw1 {one} && echo yes", check=False)]
    return "" if 0 < len(neighbors) < len(addresses) else f"of {addresses}, {neighbors} answer {receiver}'s ARP"
