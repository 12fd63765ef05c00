# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn a removal plan into the groups and inputs of remove_node and replace_node. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..cluster.facts import parse_packet_filter
from ..cluster.inputs import GROUP_NAMES
from ..cluster.scope import staying_scope
from ..common.machine_roles import CONTROL_PLANE, ETCD, LOAD_BALANCER, WORKER
from ..firewall.packet_filter import parse_filter
from .machines import STAYING
from .plan import RemovalInputs, RemovalPlan
from .steps import FIRST, JOIN_GROUP, LAST, TURN_GROUPS, VERIFY_GROUP


@dataclass(frozen=True)
class RemovalSchedule:
    plan: RemovalPlan
    inputs: RemovalInputs
    monitors: Sequence[str] = ()
    check_mode: bool = False

    def as_dict(self) -> dict[str, Any]:
        names, planned = self.inputs.names, self.plan.as_dict()
        return {
            "members": self._members(planned["groups"]),
            "names": list(names),
            "retired": ",".join(self._retired),
            "due": list(self.plan.request.due),
            "silenced": list(dict.fromkeys(filter(None, [*names, self.inputs.replacement]))),
            "monitors": self._staying_monitors,
            "backup_peers": self._backup_peers(),
            "balancers_to_drain": {
                name: planned["drained_balancers"] if name in self._hosts_with(CONTROL_PLANE) else [] for name in names
            },
            "restarting": [
                entry["name"]
                for entry in planned["groups"]
                if TURN_GROUPS[self.plan.turn]["outdated"] in entry["groups"]
            ],
            "removed_before_join": self._removed_before_join,
            "removed_before_prepare": self._removed_before_join if self.plan.turn == FIRST else "",
        }

    @property
    def _retired(self) -> list[str]:
        """The machines that do not come back under the same name."""
        return [name for name in self.inputs.names if name != self.inputs.replacement]

    @property
    def _staying_monitors(self) -> list[str]:
        return [name for name in self.monitors if name not in self._retired]

    @property
    def _removed_before_join(self) -> str:
        machine = self.plan.request.machines[0]
        return machine.name if self.plan.turn != LAST and machine.state not in STAYING else ""

    def _hosts_with(self, *roles: str) -> set[str]:
        return {name for role in roles for name in self.inputs.groups.get(role, ())}

    def _backup_peers(self) -> list[str]:
        """The remaining hosts that may be copying their backups to a removed machine."""
        candidates = self._hosts_with(CONTROL_PLANE, ETCD)
        if candidates.isdisjoint(self.inputs.names):
            return []
        staying = sorted(candidates.difference(self.inputs.names))
        return [name for name in staying if isinstance(self.inputs.hosts.get(name, {}).get("backups"), Mapping)]

    def _filtered_hosts(self) -> list[str]:
        """The remaining hosts, if their packet filters admit a machine that leaves."""
        facts = (parse_packet_filter(node.get("packet_filter")) for node in self.inputs.hosts.values())
        filters = filter(None, (parse_filter(found.config) for found in facts))
        if not any(name in config.machines for config in filters for name in self._retired):
            return []
        return sorted(self._hosts_with(CONTROL_PLANE, WORKER, ETCD).difference(self._retired, self.plan.request.due))

    def _members(self, planned: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """The items for add_host. A host can appear several times, because each group has its own order."""

        def hosts_in(group: str) -> list[str]:
            return [entry["name"] for entry in planned if group in entry["groups"]]

        def entries(groups: Mapping[str, Sequence[str]]) -> list[dict[str, Any]]:
            return [{"name": name, "groups": [group]} for group, names in groups.items() for name in names]

        turn, replacement = self.plan.turn, self.inputs.replacement
        # If the new machine is prepared before the old one is removed, that stage runs the same checks.
        join_checks = {"kube_replace_check": hosts_in(JOIN_GROUP) if self.check_mode or turn == FIRST else []}
        if self.check_mode:
            return entries(join_checks)
        inventory = {GROUP_NAMES[role]: names for role, names in self.inputs.groups.items()}
        staying = staying_scope(inventory, self._retired, replacement)
        groups = {
            "kube_removal_report": [name for name in staying if name not in self.plan.request.due],
            "kube_removal_monitors": self._staying_monitors,
            "kube_removal_filters": self._filtered_hosts(),
        }
        if replacement:
            wiped_first = hosts_in(TURN_GROUPS[FIRST]["reset"])
            needs_software, balancers = self._hosts_with(CONTROL_PLANE, WORKER, ETCD), self._hosts_with(LOAD_BALANCER)
            groups |= {
                **join_checks,
                "kube_replace_fetch": [name for name in wiped_first if name in needs_software],
                "kube_replace_silence": [] if turn == FIRST else hosts_in(TURN_GROUPS[turn]["through"]),
                "kube_replace_balancers": [name for name in hosts_in(VERIFY_GROUP) if name in balancers],
            }
        return [*planned, *entries(groups)]
