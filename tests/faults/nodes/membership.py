# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One small cluster is partitioned, loses its quorum, grows to five control planes, shrinks, and is reset."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import partial

from tests.e2e.support import Site
from tests.faults.install.reset import ResetCampaign
from tests.faults.nodes import partition
from tests.faults.nodes.losses import LossCampaign
from tests.faults.recovery.recover_other import RecoveryCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep

MACHINES = partition.MACHINES
# A per-machine limit, so that a starting control plane does not slow down the ones that are serving.
CPUS = 1.0
SETUP = (
    "1 load balancer, 3 control planes and 1 worker, each limited to one core. The controller reaches both sides of "
    "the partition. While the cluster grows and shrinks, clients send five requests a second. After each `reset`, the "
    "test searches for interfaces, rules, mounts, processes, files and addresses without the playbook's report."
)


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    """Each group needs a healthy cluster with three control planes, and leaves one."""
    losses = LossCampaign(site)
    groups: dict[int, numbered_steps.Steps] = {
        1: [("`site` installs the cluster", losses.install), *partition.PartitionCampaign(site).steps()],
        11: RecoveryCampaign(site, "cp1", ("cp2", "cp3")).stacked_steps(),
        21: losses.resizing_steps(),
        31: [("`add_nodes` adds a second worker", partial(losses.join, "w2")), *ResetCampaign(site).steps()],
    }
    return numbered_steps.run(site, groups, only)
