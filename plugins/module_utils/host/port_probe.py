# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether packets for a port get through the network, although nothing listens there yet.

A refusal proves an open path. Silence proves nothing: UDP services and host firewalls do not answer, and networks drop
ICMP. So the sender repeats the unanswered probes, and their target captures them ahead of its own firewall.
"""

from __future__ import annotations

import ctypes
import errno
import ipaddress
import os
import selectors
import socket
import struct
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from typing import Any

from ..common.polling import attempts

# Its keys are address, protocol and port. A probe that was sent also has the address of its sender.
Probe = Mapping[str, Any]
ANSWER_SECONDS, CAPTURE_SECONDS, PAUSE_SECONDS = 1.0, 4.0, 0.5
# Far below the usual limit of open files.
SOCKETS_AT_ONCE = 250
PROTOCOLS = {socket.IPPROTO_TCP: "tcp", socket.IPPROTO_UDP: "udp"}
ETHER_TYPES = {4: 0x0800, 6: 0x86DD}
SO_ATTACH_FILTER, LOAD_WORD, JUMP_IF_EQUAL, RETURN = 26, 0x20, 0x15, 0x06
HEADER_BYTES = 64


def _start(probe: Probe, stack: ExitStack) -> socket.socket | None:
    """None if this host cannot even send it."""
    family = socket.AF_INET6 if ":" in probe["address"] else socket.AF_INET
    kind = socket.SOCK_STREAM if probe["protocol"] == "tcp" else socket.SOCK_DGRAM
    with suppress(OSError):
        sock = stack.enter_context(socket.socket(family, kind))
        sock.setblocking(False)
        if sock.connect_ex((probe["address"], probe["port"])) in (0, errno.EINPROGRESS):
            if kind == socket.SOCK_DGRAM:
                sock.send(b"\0")
            return sock
    return None


def _events(selector: selectors.BaseSelector, seconds: float) -> Iterator[Any]:
    """The sockets that become ready, until none is registered or the time is up."""
    deadline = time.monotonic() + seconds
    while selector.get_map() and time.monotonic() < deadline:
        yield from (key.fileobj for key, _mask in selector.select(deadline - time.monotonic()))


def _send_batch(probes: Sequence[Probe]) -> list[dict[str, Any]]:
    results = [{**probe, "sender": "", "answered": False} for probe in probes]
    with ExitStack() as stack, selectors.DefaultSelector() as selector:
        for result in results:
            if sock := _start(result, stack):
                result["sender"] = sock.getsockname()[0]
                selector.register(
                    sock, selectors.EVENT_WRITE if result["protocol"] == "tcp" else selectors.EVENT_READ, result
                )
        for ready in _events(selector, ANSWER_SECONDS):
            error = ready.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            selector.unregister(ready).data["answered"] = error in (0, errno.ECONNREFUSED)
    return results


def _batches(probes: Sequence[Probe]) -> Iterator[Sequence[Probe]]:
    return (probes[start : start + SOCKETS_AT_ONCE] for start in range(0, len(probes), SOCKETS_AT_ONCE))


def send(probes: Sequence[Probe]) -> list[dict[str, Any]]:
    """Each probe with its `sender`, and whether it was `answered`."""
    return [result for batch in _batches(probes) for result in _send_batch(batch)]


def repeat_in_background(probes: Sequence[Probe], seconds: float) -> None:
    """The process listens on no port and writes no file, so it cannot disturb the rest of the run."""
    if child := os.fork():
        os.waitpid(child, 0)
        return
    try:
        os.setsid()
        if not os.fork():
            os.closerange(0, 3)
            for _attempt in attempts(seconds, PAUSE_SECONDS):
                for probe in probes:
                    with ExitStack() as stack:
                        _start(probe, stack)
    finally:
        os._exit(0)


def _capture_from(sender: str, stack: ExitStack) -> socket.socket:
    """The kernel filters by the last four bytes of the source address, because Python is too slow for a busy node."""
    address = ipaddress.ip_address(sender)
    sock = stack.enter_context(
        socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETHER_TYPES[address.version]))
    )
    program = [
        (LOAD_WORD, 0, 0, 12 if address.version == 4 else 20),
        (JUMP_IF_EQUAL, 0, 1, int(address) & 0xFFFFFFFF),
        (RETURN, 0, 0, HEADER_BYTES),
        (RETURN, 0, 0, 0),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in program))
    sock.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(program), ctypes.addressof(code)))
    return sock


def _flow_of_packet(packet: bytes) -> tuple[bytes, str, int]:
    """Both addresses, the protocol and the destination port."""
    packet = packet.ljust(HEADER_BYTES, b"\0")
    if packet[0] >> 4 == 6:
        addresses, protocol, payload = packet[8:40], packet[6], packet[40:]
    else:
        addresses, protocol, payload = packet[12:20], packet[9], packet[4 * (packet[0] & 15) :]
    return addresses, PROTOCOLS.get(protocol, ""), int.from_bytes(payload[2:4], "big")


def _flow(probe: Probe) -> tuple[bytes, str, int]:
    addresses = b"".join(ipaddress.ip_address(probe[end]).packed for end in ("sender", "address"))
    return addresses, probe["protocol"], probe["port"]


def _capture_batch(expected: Sequence[Probe]) -> list[Probe]:
    missing = {_flow(probe): probe for probe in expected}
    with ExitStack() as stack, selectors.DefaultSelector() as selector:
        for sender in {probe["sender"] for probe in missing.values()}:
            selector.register(_capture_from(sender, stack), selectors.EVENT_READ)
        for ready in _events(selector, CAPTURE_SECONDS):
            missing.pop(_flow_of_packet(ready.recv(HEADER_BYTES)), None)
            if not missing:
                break
    return list(missing.values())


def capture(expected: Sequence[Probe]) -> list[Probe]:
    """The probes that do not arrive. Needs root."""
    return [probe for batch in _batches(expected) for probe in _capture_batch(batch)]
