# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The release set, and the campaigns that it leaves out. Each campaign must be in one of the two."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Job:
    """A campaign, or some of its rows, on one cluster. An interrupted job starts over.

    estimate: in minutes, until a run has recorded its duration. Most are the step times in results/details.md, plus the
        installation and the waits between the steps.
    after: a campaign whose results this one reads.
    shares: a campaign whose cluster this one continues on, if that has just passed.
    """

    campaign: str
    estimate: int
    points: tuple[int, ...] = ()
    after: str = ""
    shares: str = ""
    new_seed: bool = False

    @property
    def selected(self) -> str:
        """The argument of --points."""
        starts = [point for point in self.points if point - 1 not in self.points]
        ends = [point for point in self.points if point + 1 not in self.points]
        return ",".join(str(one) if one == end else f"{one}-{end}" for one, end in zip(starts, ends, strict=True))

    @property
    def title(self) -> str:
        return f"{self.campaign} --points {self.selected}" if self.points else self.campaign


# The campaigns that most changes affect come first, so that their failures show early.
JOBS = (
    Job("model", 3),
    Job("planted-bugs", 8),
    Job("released", 30),
    Job("upgrade", 14),
    Job("upgrades-killed", 30, after="upgrade"),
    Job("upgrades-stopped", 28, after="upgrade"),
    Job("quorum-lost", 11),
    Job("losses", 10, shares="quorum-lost"),
    Job("resized", 9),
    Job("secrets", 15),
    Job("pairs", 15, shares="secrets"),
    Job("restore", 23),
    Job("rollback", 10),
    Job("recover-other", 20),
    # One round of the drills, and all five of the two that take a worker away.
    Job("drills", 32, (1, 2, 3, 4, 5, 9, 10, 14, 15, 19, 20, 24, 25)),
    Job("renewal", 30),
    Job("debian-13", 25),
    Job("soak", 70, new_seed=True),
    # Half of its rounds.
    Job("soak-proxies", 35, (1, 2, 3, 4, 5, 6), new_seed=True),
    # The installation, the API gaps and the upgrade.
    Job("local-proxies", 31, (1, 2, 3, 4)),
    # An etcd member with another member's certificate.
    Job("incidents", 9, (17,)),
    # Cilium with IPv6, and with dual-stack.
    Job("networks", 23, (5,)),
    Job("networks", 29, (6,)),
)
LEFT_OUT = {
    "The release set or `make test-all` runs the same playbooks, with fewer variants": (
        "interrupted colocated lifecycle worker partition reset reset-keys rotate-key retired-key losses-external "
        "etcd-truth snapshot-flips"
    ),
    "They take from half an hour to several hours. Run those whose subject has changed": (
        "anywhere-site anywhere-remove anywhere-replace external-etcd operations rotate_ca diagnosis alerts addons "
        "adoption adoption-ha adoption-kubespray move deliberate"
    ),
    "They test one optional feature or layout. Run those whose subject has changed": (
        "external-upgrade sources-trixie sources-bookworm sources-broken metrics-server endpoint local-proxies-move "
        "own_ca adoption-keepalived adoption-external awkward zones ordinary"
    ),
    "They test Kubernetes itself. Run them for a new Kubernetes version": "conformance queries previews",
    "They need VMs, supplied images or a package index": (
        "vm power-cuts own-kernel supplied untested-addons first-use cloud systems"
    ),
    "It needs a package index. Run it before every release": "quick-start",
}
