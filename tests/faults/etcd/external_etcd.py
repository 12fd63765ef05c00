# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd on dedicated machines. One cluster is reconfigured and scaled, and another is upgraded and loses members."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from bench.probing import ASKED, probing, report
from lab import faults
from lab.releases import release
from lab.shell import say
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, Watched
from tests.faults.nodes.losses import LossCampaign
from tests.faults.recovery.recover_other import RecoveryCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.cases import ETCDCTL
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import problem_of
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

MACHINES = ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", *(f"etcd{number}" for number in range(1, 6)))
# Has the smallest number of control planes that can be upgraded without an outage.
UPGRADED = ("lb1", "cp1", "cp2", "w1", "etcd1", "etcd2", "etcd3")
# The longest allowed time without any response: shorter than an API server restart, but longer than the delays on a
# busy machine.
OUTAGE_SECONDS = 3.0
PROBES_PER_SECOND = 2.0
CONFIGURED = ("-e", "etcd_heartbeat_ms=150")
SCALE = "playbooks/scale_etcd.yml"
STARTED = ("systemctl", "show", "--property=ActiveEnterTimestampMonotonic", "--value", "etcd")
SETUP = (
    "2 load balancers, 3 control planes, 1 worker and 5 etcd machines, of which 3 are in the first inventory. etcd's "
    "member list and the API servers' command lines are checked after each change."
)
UPGRADED_SETUP = (
    "1 load balancer, 2 control planes, 1 worker and 3 etcd machines, each limited to one core. etcd's version is that "
    "of the running processes. After a recovery, exactly the expected objects must exist, and the worker's containers "
    "must be the same. From step 121 on, there is a third control plane, and the losses are probed as in `losses`."
)


def members(count: int) -> Callable[[dict[str, Any]], None]:
    """An inventory whose etcd group contains only the first few machines."""

    def change(children: dict[str, Any]) -> None:
        children["etcd"]["hosts"] = {f"etcd{n}": children["etcd"]["hosts"][f"etcd{n}"] for n in range(1, count + 1)}

    return change


class ExternalEtcdCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.arguments: tuple[str, ...] = ()

    def play(self, playbook: str, count: int, *arguments: str) -> Run:
        inventory: Path = self.site.edit(members(count))
        return self.site.play(playbook, *self.arguments, *arguments, inventory=inventory)

    def converge(self, playbook: str, count: int, *arguments: str, unchanged: bool = False) -> str:
        """Run the playbook and return any problem. verify must report the etcd members that the inventory lists."""
        run = self.play(playbook, count, *arguments)
        problem = problem_of(run, unchanged=unchanged)
        calls = {host: number for host, number in run.calls().items() if host.startswith("etcd") and number > 1}
        return problem or (f"more than one call: {calls}" if unchanged and calls else "")

    def healthy(self, want: int) -> str:
        """Query the etcd member list from a machine that is never removed."""
        listed = self.site.on("etcd1", *ETCDCTL.split(), "member", "list")
        voters = [line for line in listed.splitlines() if "started" in line and line.strip().endswith("false")]
        return "" if len(voters) == len(listed.splitlines()) == want else f"members: {listed}"

    def used(self, want: int) -> str:
        """Check the etcd servers on the command line of every API server."""
        for name in ("cp1", "cp2", "cp3"):
            running = self.site.on(name, "sh", "-c", "tr '\\0' '\\n' < /proc/$(pidof kube-apiserver)/cmdline")
            servers = next((line for line in running.splitlines() if line.startswith("--etcd-servers=")), "")
            if len(servers.split(",")) != want:
                return f"{name} runs with {servers or 'no etcd'}"
        return ""

    def begin(self) -> str:
        self.site.cluster.recreate()
        return self.converge("site.yml", 3) or self.healthy(3)

    def configure(self) -> str:
        names = ("etcd1", "etcd2", "etcd3")
        before = {name: self.site.on(name, *STARTED) for name in names}
        self.arguments = CONFIGURED
        problem = self.converge("site.yml", 3)
        same = [name for name in names if self.site.on(name, *STARTED) == before[name]]
        return problem or (f"not restarted: {', '.join(same)}" if same else "")

    def grow(self) -> str:
        return self.converge(SCALE, 5) or self.healthy(5) or self.used(5)

    def refuse_even(self) -> str:
        run = self.play(SCALE, 5, "-e", "etcd_remove=etcd5")
        told = "4 etcd members without etcd5" in " ".join(run.text.split())
        if not run.status or run.changed() or not told:
            return f"status {run.status}, changed {run.changed()}"
        return self.healthy(5)

    def shrink(self) -> str:
        problem = self.converge(SCALE, 5, "-e", "etcd_remove=etcd4,etcd5") or self.healthy(3) or self.used(3)
        kept = self.site.on("etcd4", "ls", "/var/lib/etcd")
        return problem or ("" if "member-removed-" in kept else f"its data is gone: {kept}")

    def replace(self) -> str:
        faults.kill(self.site.settings, ["etcd3"])
        return self.converge(SCALE, 4, "-e", "etcd_remove=etcd3") or self.healthy(3) or self.used(3)

    def five(self) -> str:
        self.site.cluster.recreate()
        self.arguments = ()
        return self.converge("site.yml", 5) or self.healthy(5) or self.used(5)

    def runs(self, version: str) -> str:
        """Check whether any machine runs an etcd version that does not belong to this Kubernetes version."""
        want = release(version).etcd
        for name in ("etcd1", "etcd2", "etcd3"):
            found = self.site.on(name, "sh", "-c", "/proc/$(pidof etcd)/exe --version | head -n 1").split()[-1]
            if found != want:
                return f"{name} runs etcd {found}, not {want}"
        return ""

    def older(self) -> str:
        self.site.cluster.recreate()
        self.site.version = KUBE_VERSION_BEFORE
        return self.converge("site.yml", 3) or self.runs(KUBE_VERSION_BEFORE)

    def upgrade_etcd(self) -> str:
        self.site.version = KUBE_VERSION
        return self.converge("playbooks/upgrade_etcd.yml", 3) or self.healthy(3) or self.runs(KUBE_VERSION)

    def between(self) -> str:
        """Running `site` after the etcd upgrade but before the Kubernetes upgrade must not downgrade etcd."""
        self.site.version = KUBE_VERSION_BEFORE
        return self.converge("site.yml", 3, unchanged=True) or self.healthy(3) or self.runs(KUBE_VERSION)

    def upgrade(self) -> str:
        self.site.version = KUBE_VERSION
        seen = Watched(self.site.work / "probes")
        with probing(self.site.cluster, seen.out, PROBES_PER_SECOND, ASKED):
            problem = self.converge("playbooks/upgrade.yml", 3, *GENTLY)
        seen.api = report(seen.out)
        say(silence := f"the API did not answer for {seen.silence:.2f} s")
        outage = silence if seen.silence > OUTAGE_SECONDS else ""
        return problem or outage or "; ".join(seen.ledger) or self.healthy(3)

    def steps(self) -> Steps:
        return (
            ("`site` from fresh machines, 3 members", self.begin),
            (
                "`site` again: nothing changes, one call a machine",
                lambda: self.converge("site.yml", 3, unchanged=True),
            ),
            ("another heartbeat: every member restarted behind the gate", self.configure),
            ("`scale_etcd`: 3 members become 5, the API servers use them", self.grow),
            ("`scale_etcd` to 4: refused, nothing changes", self.refuse_even),
            ("`scale_etcd`: 5 become 3, the data is kept", self.shrink),
            ("a machine killed for good, another one in its place", self.replace),
            ("`site` from fresh machines, 5 members", self.five),
            ("`site` again: nothing changes", lambda: self.converge("site.yml", 5, unchanged=True)),
        )

    def upgrades(self) -> Steps:
        """Upgrade from the previous version: etcd first, then Kubernetes."""
        return (
            (f"`site` from fresh machines with Kubernetes {KUBE_VERSION_BEFORE}, 3 members", self.older),
            (f"`upgrade_etcd`: {release(KUBE_VERSION).etcd} under the older Kubernetes", self.upgrade_etcd),
            ("`site` with the older Kubernetes: nothing changes", self.between),
            (f"`upgrade` to {KUBE_VERSION}: no outage, no write is lost", self.upgrade),
            # Nothing has been verified for the new release yet, so this run makes more than one call.
            ("`site`: nothing changes", lambda: problem_of(self.play("site.yml", 3), unchanged=True)),
        )


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: ExternalEtcdCampaign(site).steps()}, only)


def upgraded_rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    losses = LossCampaign(site)
    groups: dict[int, Steps] = {
        1: ExternalEtcdCampaign(site).upgrades(),
        11: RecoveryCampaign(site, "etcd1", ("etcd2", "etcd3")).external_steps(),
        21: [
            ("a third control plane joins, and a workload starts", lambda: losses.join("cp3") or losses.serve()),
            ("`replace_node` replaces a lost etcd machine under its name", partial(losses.replace, "etcd2")),
            ("`replace_node` replaces another under a new name", partial(losses.replace, "etcd3", "etcd4")),
        ],
    }
    return numbered_steps.run(site, groups, only)
