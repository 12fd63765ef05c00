# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a flannel node's pods into the subnet of its restored Node.

A machine that was replaced after the snapshot got another subnet, and a Node's podCIDRs cannot be changed. flannel
follows the Node when it restarts, but the bridge keeps its address. New pods then fail, and the others are unreachable.
"""

from __future__ import annotations

import ipaddress
import json
import os
from collections.abc import Sequence
from dataclasses import dataclass

from ..common import polling
from ..common.next_steps import NextStep, Playbook
from ..common.unchecked import items, mapping, rows
from ..host.host import Host
from ..host.pod_addresses import reservations
from ..kube.client import KubeApi, node_path
from ..pod_network.backend_host import BRIDGE, SUBNET_FILE
from ..pod_network.migration import CILIUM_FILE, FLANNEL_FILE

FLANNEL_SECONDS = 120
SUBNET_KEYS = ("FLANNEL_SUBNET", "FLANNEL_IPV6_SUBNET")
TASKS = ("ctr", "--namespace", "k8s.io", "tasks")


def read_subnets(api: KubeApi) -> dict[str, list[str]]:
    """The podCIDRs of each Node."""
    return {
        node["metadata"]["name"]: list(items(mapping(node.get("spec")).get("podCIDRs")))
        for node in api.list(node_path())
    }


@dataclass(frozen=True)
class PodSubnet:
    host: Host
    subnets: Sequence[str]
    check_mode: bool = False
    clock: polling.Clock = polling.SYSTEM_CLOCK

    def restore(self) -> tuple[list[str], list[str]]:
        """Returns the steps and the notes. Raises nothing, because one node must not hold up the restore."""
        if not self.subnets or not self.host.exists(FLANNEL_FILE) or self.host.exists(CILIUM_FILE):
            return [], []
        # Until then, the next pod would create the bridge with the wrong address again.
        if problem := polling.wait(self._stale_flannel, 0 if self.check_mode else FLANNEL_SECONDS, clock=self.clock):
            return [], [self._failure(problem)]
        steps: list[str] = []
        for command in self._commands():
            result = None if self.check_mode else self.host.run(command)
            # The kubelet may have just removed the sandbox, if its pod is not in the snapshot.
            if result and result.code and command in self._commands():
                return steps, [self._failure(f"{' '.join(command)} failed: {result.text}")]
            steps.append(" ".join(command))
        note = f"The snapshot gives this node another pod subnet, so its pods restart in {', '.join(self.subnets)}"
        return steps, [note] if steps else []

    def _failure(self, problem: str) -> str:
        found = f"This node's pods may not work in its subnet {', '.join(self.subnets)}: {problem}. Check them: "
        return str(NextStep(found, Playbook("verify")))

    def _is_foreign(self, address: str) -> bool:
        try:
            parsed = ipaddress.ip_interface(address).ip
        except ValueError:
            return False
        return not any(parsed in ipaddress.ip_network(subnet) for subnet in self.subnets)

    def _stale_flannel(self) -> str:
        settings = (line.partition("=") for line in (self.host.read_text(SUBNET_FILE) or "").split())
        stale = [value for key, _equals, value in settings if key in SUBNET_KEYS and self._is_foreign(value)]
        return f"flannel still uses {', '.join(stale)}" if stale else ""

    def _commands(self) -> list[list[str]]:
        """The next pod recreates the bridge, and the kubelet replaces a sandbox whose process has ended."""
        shown = self.host.run(["ip", "-json", "address", "show", "dev", BRIDGE, "scope", "global"])
        links = [] if shown.code else rows(json.loads(shown.out.strip() or "[]"))
        addresses = [str(entry.get("local")) for link in links for entry in rows(link.get("addr_info"))]
        commands = [["ip", "link", "delete", BRIDGE]] if any(map(self._is_foreign, addresses)) else []
        owners = {owner for path, owner in reservations(self.host).items() if self._is_foreign(os.path.basename(path))}
        if owners:
            running = owners.intersection(self.host.run([*TASKS, "list", "--quiet"]).out.split())
            commands += [[*TASKS, "kill", "--signal", "KILL", sandbox] for sandbox in sorted(running)]
        return commands
