# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recover from quorum loss using a snapshot, and with external etcd. quorum_lost.py covers the usual case."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from lab import faults, nodes
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.e2e.upgrading import members
from tests.faults.support.cases import ETCDCTL, containers
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import problem_of

RECOVER, REPLACE, SCALE = (f"playbooks/{name}.yml" for name in ("recover_quorum", "replace_node", "scale_etcd"))
SNAPSHOT = "/var/backups/etcd/before.db"
WRITES = 12


@dataclass
class RecoveryCampaign:
    """The recovery campaign. `written` holds object names, grouped by when they were created."""

    site: Site
    survivor: str
    lost: tuple[str, ...]
    written: dict[str, list[str]] = field(default_factory=dict)
    before: dict[str, list[object]] = field(default_factory=dict)

    def write(self, when: str) -> None:
        """Create objects whose names reveal which point in time the recovery restored."""
        self.written[when] = [f"{when}-{number}" for number in range(WRITES)]
        for name in self.written[when]:
            self.site.kubectl("create", "configmap", name)

    def there(self) -> set[str]:
        listed = self.site.kubectl("get", "configmaps", "-o", "jsonpath={.items[*].metadata.name}").split()
        return {name for names in self.written.values() for name in names if name in listed}

    def snapshot(self) -> None:
        """Take a snapshot with etcdctl, on the machine from which the cluster will be recovered."""
        self.site.on(self.survivor, "mkdir", "-p", SNAPSHOT.rpartition("/")[0])
        self.site.on(self.survivor, *ETCDCTL.split(), "snapshot", "save", SNAPSHOT)

    def destroy(self) -> None:
        self.site.admin = "cp1"
        self.before = containers(self.site)
        faults.kill(self.site.settings, self.lost)
        nodes.remove(self.site.settings, self.lost)

    def recover(self, *source: str) -> str:
        """Run the playbook to get its plan, then rerun it with the acknowledgement that it asks for."""
        given = ["-e", f"lost_nodes={','.join(self.lost)}", "-e", f"survivor={self.survivor}", *source]
        plan = self.site.play(RECOVER, *given)
        acknowledgement = re.search(r"confirm=(\S+)", plan.text)
        if not acknowledgement or plan.changed():
            return f"the plan: status {plan.status}, changed {plan.changed()}, {plan.problem()}"
        run = self.site.play(RECOVER, *given, "-e", f"confirm={acknowledgement[1]}")
        return run.problem() or self.alone()

    def alone(self) -> str:
        """etcd must have the survivor as its only member."""
        listed = sorted(members(self.site, self.survivor))
        return "" if listed == [self.survivor] else f"members: {listed}"

    def kept(self, *whens: str) -> str:
        """Exactly the objects from these phases must exist, and the worker's pods must have kept running."""
        want = {name for when in whens for name in self.written[when]}
        if (found := self.there()) != want:
            return f"missing: {sorted(want - found)}; unexpected: {sorted(found - want)}"
        wait_for("the worker's pods as they were", lambda: containers(self.site) == self.before, 60, pause=1)
        return ""

    def from_snapshot(self) -> str:
        """Recover from a snapshot: only what was written after it may be lost."""
        self.write("old")
        self.snapshot()
        known = tuple(self.written)
        self.write("late")
        self.destroy()
        return self.recover("-e", f"snapshot={SNAPSHOT}") or self.kept(*known)

    def from_survivor(self) -> str:
        """Recover from the surviving member: everything written before the loss must be kept."""
        self.write("first")
        self.destroy()
        return self.recover() or self.kept("first")

    def rejoin(self) -> str:
        """Replace the control planes one at a time. verify reports a complete cluster only after the last one."""
        nodes.recreate(self.site.settings, self.lost)
        runs = [self.site.play(REPLACE, "-e", f"nodes={name}") for name in self.lost]
        left = sorted(members(self.site, self.survivor))
        return problem_of(runs[-1]) or ("" if left == sorted((self.survivor, *self.lost)) else f"members: {left}")

    def scale(self) -> str:
        """Replace the destroyed machines with fresh ones and scale etcd."""
        nodes.recreate(self.site.settings, self.lost)
        problem = problem_of(self.site.play(SCALE))
        left = sorted(members(self.site, self.survivor))
        return problem or ("" if left == sorted((self.survivor, *self.lost)) else f"members: {left}")

    def settled(self) -> str:
        """`site` must have nothing to do, and verify must pass."""
        return problem_of(self.site.play("site.yml"), unchanged=True)

    def stacked_steps(self) -> Steps:
        return (
            ("cp2 and cp3 are destroyed: `recover_quorum` from a snapshot", self.from_snapshot),
            ("`replace_node` replaces both", self.rejoin),
            ("`site` changes nothing", self.settled),
        )

    def external_steps(self) -> Steps:
        return (
            ("etcd2 and etcd3 are destroyed: `recover_quorum` from etcd1", self.from_survivor),
            ("`scale_etcd` replaces both", self.scale),
            ("both are destroyed again: `recover_quorum` from a snapshot", self.from_snapshot),
            ("`scale_etcd` replaces both again", self.scale),
            ("`site` changes nothing", self.settled),
        )
