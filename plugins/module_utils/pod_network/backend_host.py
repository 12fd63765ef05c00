# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's part in a switch of flannel's backend: its record, the MTU of its pods, and the previous device.

flannel neither changes running pods nor removes a VXLAN device. That device's routes are more specific than
WireGuard's, so they carry the traffic, in clear text, until it is deleted.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ..common import polling
from ..common.next_steps import THEN_RERUN, NextStep
from ..common.paths import BACKEND_RECORD
from ..errors import CommandError
from ..host import atomic_write
from ..host.host import Host
from .flannel import DEVICES

BRIDGE, SUBNET_FILE = "cni0", "/run/flannel/subnet.env"
# Pods come and go while their interfaces are changed, so a failed command is repeated with a new listing.
ROUNDS = 3
FIX = NextStep("Fix the cause, ", THEN_RERUN)
Link = dict[str, Any]


@dataclass
class BackendHost:
    host: Host
    backend: str
    check_mode: bool = False
    clock: polling.Clock = polling.SYSTEM_CLOCK
    steps: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    def begin(self) -> None:
        if self.host.exists(BACKEND_RECORD):
            return
        self.steps.append(f"write {BACKEND_RECORD}")
        if not self.check_mode:
            atomic_write.make_folders(os.path.dirname(self.host.real(BACKEND_RECORD)))
            atomic_write.write_file(self.host.real(BACKEND_RECORD), "upgrade_cni is switching flannel's backend.\n")

    def adjust_mtu(self, seconds: float) -> None:
        """Give the running pods the MTU that new pods get."""
        if problem := polling.wait(self._not_started, seconds, clock=self.clock):
            step = NextStep("Check flannel's log on this node, ", THEN_RERUN)
            raise CommandError(f"flannel does not use {self.backend}", found=problem, next_step=step)
        mtu = self._device_mtu()
        for _round in range(ROUNDS):
            errors = [error for command in list(self._mtu_commands(mtu)) if (error := self._ip(*command))]
            if not errors:
                break
        else:
            raise CommandError("The pods' MTU cannot be changed", found=errors[0], next_step=FIX)
        ports = [] if self.check_mode else self._pod_ports()
        if left := [port["ifname"] for port in ports if port["mtu"] != mtu]:
            self.warnings.append(
                f"The pods at {', '.join(left)} keep their MTU until they are recreated, because their network "
                "namespaces are not in /run/netns."
            )

    def finish(self) -> None:
        """A device's routes and neighbors disappear with it."""
        previous = [name for backend, devices in DEVICES.items() if backend != self.backend for name in devices]
        for link in self._list("link", "show"):
            if link["ifname"] in previous and (error := self._ip("link", "delete", link["ifname"])):
                raise CommandError("The previous backend's device cannot be deleted", found=error, next_step=FIX)
        if self.host.exists(BACKEND_RECORD):
            self.steps.append(f"remove {BACKEND_RECORD}")
            if not self.check_mode:
                atomic_write.remove(self.host.real(BACKEND_RECORD))

    def _device_mtu(self) -> int:
        links = self._list("link", "show")
        return next((int(link["mtu"]) for link in links if link["ifname"] in DEVICES[self.backend]), 0)

    def _not_started(self) -> str:
        """flannel writes the file after it has set up its devices. Until then, new pods get the previous MTU."""
        mtu = self._device_mtu()
        if not mtu:
            return f"{DEVICES[self.backend][0]} does not exist"
        is_written = f"FLANNEL_MTU={mtu}" in (self.host.read_text(SUBNET_FILE) or "").split()
        return "" if is_written else f"{SUBNET_FILE} does not have the MTU {mtu}"

    def _pod_ports(self) -> list[Link]:
        return [link for link in self._list("link", "show") if link.get("master") == BRIDGE and "link_netnsid" in link]

    def _mtu_commands(self, mtu: int) -> Iterator[tuple[str, ...]]:
        """A veth pair drops what one end sends and the other finds too large, so both ends change or neither does."""
        ports = self._pod_ports()
        namespaces = {entry.get("id"): entry["name"] for entry in self._list("netns", "list")}
        for port in ports:
            if namespace := namespaces.get(port["link_netnsid"]):
                for peer in self._list("-netns", namespace, "link", "show", may_fail=True):
                    if peer["ifindex"] == port["link_index"] and (peer["mtu"], port["mtu"]) != (mtu, mtu):
                        yield "-netns", namespace, "link", "set", peer["ifname"], "mtu", str(mtu)
                        yield "link", "set", port["ifname"], "mtu", str(mtu)
        if any(link["ifname"] == BRIDGE and link["mtu"] != mtu for link in self._list("link", "show")):
            yield "link", "set", BRIDGE, "mtu", str(mtu)

    def _list(self, *words: str, may_fail: bool = False) -> list[Link]:
        result = self.host.run(["ip", "-json", *words])
        if result.code and not may_fail:
            raise CommandError(f"ip {' '.join(words)} failed", found=result.text, next_step=FIX)
        return [] if result.code else list(json.loads(result.out.strip() or "[]"))

    def _ip(self, *words: str) -> str:
        """Returns the error, or ""."""
        command = " ".join(("ip", *words))
        result = None if self.check_mode else self.host.run(["ip", *words])
        if result and result.code:
            return f"{command}: {result.text}"
        self.steps.append(command)
        return ""
