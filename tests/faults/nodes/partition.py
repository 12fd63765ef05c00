# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Isolate one control plane from all other machines, but not from the controller. The others must keep serving."""

from __future__ import annotations

from lab import faults
from lab.errors import LabError
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.e2e.upgrading import members
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import (
    problem_of,
    refused,
)

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
ISOLATED = "cp1"
OTHERS = tuple(name for name in MACHINES if name != ISOLATED)
# HAProxy and the etcd election need less than this. The controller managers' Leases expire after 15 s.
SERVES_SECONDS = 30
WRITTEN = "quorum.test/by=the-majority"
THROUGH_ALONE = ("-e", f"kube_api_via={ISOLATED}")


class PartitionCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.before: dict[str, str] = {}

    def known(self) -> dict[str, str]:
        """The etcd members and the Nodes, with their IDs."""
        path = r"jsonpath={range .items[*]}{.metadata.name}={.metadata.uid}{'\n'}{end}"
        nodes = dict(line.split("=") for line in self.site.kubectl("get", "nodes", "-o", path).split())
        return {**{f"member {name}": member for name, member in members(self.site).items()}, **nodes}

    def cut(self) -> str:
        """Isolate the control plane. The others must accept writes through the VIP."""
        self.before = self.known()
        faults.partition(self.site.settings, [ISOLATED], OTHERS)
        wait_for("a write through the VIP", self.written, SERVES_SECONDS, pause=0.5)
        return ""

    def written(self) -> bool:
        """Whether the API accepted a write."""
        try:
            self.site.kubectl("annotate", "--overwrite", "--request-timeout=2s", "namespace", "default", WRITTEN)
        except LabError:
            return False
        return True

    def through_alone(self, playbook: str, *arguments: str) -> str:
        """A playbook that uses the isolated API server must change nothing."""
        return refused(self.site.play(playbook, *THROUGH_ALONE, *arguments), ISOLATED) or self.changed()

    def from_outside(self) -> str:
        """`site` reaches both sides. It must report the isolated machine, and remove and change nothing."""
        return refused(self.site.play("site.yml"), ISOLATED) or self.changed()

    def changed(self) -> str:
        now = self.known()
        return "" if now == self.before else f"etcd members and Nodes changed from {self.before} to {now}"

    def healed(self) -> str:
        """Heal the partition. The same members must form one cluster again and keep the writes made meanwhile."""
        faults.heal(self.site.settings, MACHINES)
        problem = problem_of(self.site.play("site.yml"), unchanged=True)
        found = self.site.kubectl_from(
            ISOLATED, "get", "namespace", "default", "-o", "jsonpath={.metadata.annotations}"
        )
        lost = "" if WRITTEN.partition("=")[2] in found else f"the write of the other side is missing: {found}"
        return problem or lost or self.changed()

    def steps(self) -> Steps:
        remove, site = "playbooks/remove_node.yml", "site.yml"
        return (
            (f"{ISOLATED} is cut off: the others serve", self.cut),
            (
                f"`remove_node` of the worker through {ISOLATED}: refused",
                lambda: self.through_alone(remove, "-e", "nodes=w1"),
            ),
            (f"`site` through {ISOLATED}: refused", lambda: self.through_alone(site)),
            ("`site` as always: refused, and no machine is removed", self.from_outside),
            ("the partition is healed, `site`: nothing changes", self.healed),
        )
