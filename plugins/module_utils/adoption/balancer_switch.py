# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch one load balancer to its original, bridged or managed files, and switch it back if the VIP suffers.

Each file is replaced before its service reads it, and HAProxy has its health port for as long as keepalived asks for
it. A kill or a reboot at any point therefore leaves a working load balancer in the previous or the next state.
"""

from __future__ import annotations

import errno
import os
import re
import socket
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ..common import polling
from ..common.host_timeouts import scaled
from ..common.next_steps import OR, NextStep, Playbook, Rerun, Shell
from ..common.paths import HAPROXY_SOCKET
from ..common.secret_text import MASK, hide_shapes
from ..errors import CommandError, KubeadmError
from ..host.atomic_write import make_folders, new_file
from ..host.host import Host, Labeller
from ..host.keepalived_config import parse
from ..host.network import parse_addresses
from ..host.systemd import UnitPlan, apply_units
from ..load_balancer.haproxy_servers import SendCommand, read_servers
from ..load_balancer.haproxy_socket import AdminSocket
from ..reset import owned
from . import balancer_files as files
from .balancer_config import bridge_config
from .balancer_files import BRIDGED, HAPROXY, KEEPALIVED, MANAGED, ORIGINAL

BACKEND, VRRP = "kube_api", 112
ADMIN_SOCKET = AdminSocket(HAPROXY_SOCKET)
UNIT_SECONDS, BACKEND_SECONDS, CONNECT_SECONDS, POLL_SECONDS = 60.0, 15.0, 1.0, 0.1
# A keepalived that hears no holder takes the VIP within four intervals.
INTERVALS, MARGIN_SECONDS = 4, 1.5
VALIDATORS = {HAPROXY: ("haproxy", "-c", "-f"), KEEPALIVED: ("keepalived", "-t", "-f")}
RESUME = NextStep(
    "Find the reason with ",
    Shell("journalctl -u keepalived -u haproxy"),
    ", then ",
    Rerun(),
    OR,
    ". To give up: ",
    Playbook("adopt", adopt_vip_rollback=True),
)
# The content and the mode of each file, by path.
Files = Mapping[str, tuple[bytes, int]]


def accepts(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), timeout=CONNECT_SECONDS).close()
    except OSError:
        return False
    return True


def hears(vip: str, vrid: int, seconds: float) -> bool:
    """Whether a VRRP 3 advertisement with this router ID passes the firewall."""
    family = socket.AF_INET6 if ":" in vip else socket.AF_INET
    try:
        listener = socket.socket(family, socket.SOCK_RAW, VRRP)
    except OSError as exc:
        # Without raw sockets nothing is known, and the check after the switch decides.
        return exc.errno in (errno.EPERM, errno.EACCES)
    with listener:
        listener.settimeout(POLL_SECONDS)
        for _attempt in polling.attempts(seconds, 0):
            with suppress(socket.timeout):
                packet = listener.recv(2048)
                start = 0 if family == socket.AF_INET6 else (packet[0] & 15) * 4
                if packet[start : start + 2] == bytes((0x31, vrid)):
                    return True
    return False


@dataclass(frozen=True)
class SwitchIo:
    """Calls that go beyond the host's files and commands. Tests replace them."""

    send: SendCommand = ADMIN_SOCKET
    accepts: Callable[[str, int], bool] = accepts
    hears: Callable[[str, int, float], bool] = hears
    clock: polling.Clock = polling.SYSTEM_CLOCK
    label: Labeller = None


class BalancerSwitch:
    def __init__(self, host: Host, managed: Sequence[Mapping[str, Any]], io: SwitchIo) -> None:
        """managed: the files of the kube_lb role, each with `path`, `content` and an optional `mode`."""
        self._host, self._io, self._record = host, io, files.read_record(host)
        self._managed = {one["path"]: (one["content"].encode(), int(one.get("mode", "0644"), 8)) for one in managed}
        self._instance = parse(self._managed[KEEPALIVED][0].decode().splitlines()).named("vrrp_instance")[0]
        if not self._record:
            raise KubeadmError("The original files of keepalived and HAProxy are not saved", next_step=RESUME)

    def _read(self, sources: Mapping[str, str]) -> Files:
        """sources: by path, the file whose content and mode it gets."""
        return {
            path: (self._host.read_bytes(source) or b"", os.stat(self._host.real(source)).st_mode & 0o7777)
            for path, source in sources.items()
        }

    def _files(self, state: str) -> Files:
        if state == ORIGINAL:
            return self._read(files.SAVED)
        content, mode = self._managed[KEEPALIVED]
        bridge = bridge_config(content.decode(), self._record["wire"]).encode()
        return {**self._managed, KEEPALIVED: (bridge if state == BRIDGED else content, mode)}

    def _write(self, path: str, content: bytes, mode: int) -> None:
        def finish(written: str) -> None:
            # keepalived runs with settings that its own test rejects, so the originals are not tested.
            if path in VALIDATORS and owned.is_marked(content.decode(errors="replace")):
                answer = self._host.run([*VALIDATORS[path], written])
                if answer.code:
                    # keepalived quotes a line that it rejects, which may have the original password.
                    found = hide_shapes(re.sub(r"auth_pass.*", f"auth_pass {MASK}", answer.text))[-500:]
                    raise CommandError(f"The new {path} is not valid", found=found)
            if self._io.label:
                self._io.label(written, path)

        with new_file(self._host.real(path), mode, finish=finish) as stream:
            stream.write(content)

    def _apply(self, wanted: Files) -> None:
        is_original = not owned.is_marked(wanted[KEEPALIVED][0].decode(errors="replace"))
        for path in (path for path in wanted if path not in VALIDATORS):
            self._write(path, *wanted[path])
        for path in (KEEPALIVED, HAPROXY) if is_original else (HAPROXY, KEEPALIVED):
            self._write(path, *wanted[path])
            if path == HAPROXY:
                self._reload_haproxy(is_original=is_original)
            else:
                # Its last advertisement hands the VIP over at once. A reload would drop a VIP that two instances share.
                apply_units(self._host, UnitPlan((("restart", (owned.KEEPALIVED,)),)), UNIT_SECONDS)

    def _reload_haproxy(self, *, is_original: bool) -> None:
        make_folders(os.path.dirname(self._host.real(HAPROXY_SOCKET)))
        apply_units(self._host, UnitPlan((("reload-or-restart", (owned.HAPROXY,)),)), UNIT_SECONDS)
        problem = (
            "" if is_original else polling.wait(self._backend_problem, scaled(BACKEND_SECONDS), clock=self._io.clock)
        )
        if problem:
            raise CommandError("HAProxy reaches no API server", found=problem)

    def _backend_problem(self) -> str:
        """A server counts as up until its first check, so only a passed check proves anything."""
        try:
            servers = read_servers(self._io.send, BACKEND)
        except KubeadmError as exc:
            return exc.found or exc.what
        if any(server.check.startswith("L7OK") for server in servers.values()):
            return ""
        return "; ".join(f"{name}: {server.check}" for name, server in servers.items()) or "it has no servers"

    def _holds_vip(self) -> bool:
        addresses, _macs = parse_addresses(self._host.run(["ip", "-j", "addr"]).out)
        return any(entry["address"] == self._record["vip"] for entry in addresses)

    def _watch(self, state: str) -> None:
        """An original keepalived may preempt. The others take the VIP only if they hear no holder."""
        original = float(parse(self._record["wire"]).value("advert_int"))
        stays_backup = state != ORIGINAL and bool(self._instance.named("unicast_peer"))
        seconds = INTERVALS * max(original, float(self._instance.value("advert_int"))) + MARGIN_SECONDS
        for _attempt in polling.attempts(seconds, POLL_SECONDS, self._io.clock):
            if stays_backup and self._holds_vip():
                raise CommandError("keepalived has taken the VIP", found="it hears no other load balancer hold it")
        vip, port = self._record["vip"], self._record["port"]
        if polling.wait(lambda: not self._io.accepts(vip, port), seconds, POLL_SECONDS, self._io.clock):
            raise CommandError("The VIP accepts no connection", found=f"{vip}, port {port}")

    def _check_hearing(self) -> None:
        """Without the bridge, a machine whose firewall drops the new advertisements would become a second holder."""
        vrid, seconds = int(self._instance.value("virtual_router_id")), 10 * float(self._instance.value("advert_int"))
        is_standby = bool(self._instance.named("unicast_peer")) and not self._holds_vip()
        if is_standby and not self._io.hears(self._record["vip"], vrid, scaled(seconds)):
            step = NextStep("Allow unicast VRRP (IP protocol 112) between the load balancers, then ", Rerun())
            found = "no advertisement of the VIP's holder arrives by unicast"
            raise KubeadmError("This load balancer keeps the original VRRP too", found=found, next_step=step)

    def reach(self, state: str) -> None:
        if state == MANAGED:
            self._check_hearing()
        previous, was_switching = self._read({path: path for path in files.SAVED}), files.is_switching(self._host)
        files.mark(self._host, files.SWITCHING)
        try:
            self._apply(self._files(state))
            self._watch(state)
        except KubeadmError as exc:
            outcome = self._undo(previous, was_switching=was_switching)
            raise CommandError(f"{exc.what}. {outcome}", where=exc.where, found=exc.found, next_step=RESUME) from exc
        files.mark(self._host, "")

    def _undo(self, previous: Files, *, was_switching: bool) -> str:
        try:
            self._apply(previous)
        except KubeadmError as exc:
            return f"Switching this load balancer back has failed too ({exc.what}: {exc.found})"
        files.mark(self._host, files.SWITCHING if was_switching else "")
        return "This load balancer has its previous configuration again"
