# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico in VXLAN mode: installation."""

from __future__ import annotations

from lab import inventory
from tests.faults.numbered_steps import Steps
from tests.faults.supplied_cluster import SuppliedCluster


class CalicoSteps:
    def __init__(self, cluster: SuppliedCluster) -> None:
        self.cluster, self.site = cluster, cluster.site

    def install(self) -> str:
        if not self.cluster.reuse:
            self.cluster.recreate_machines()
            inventory.write(self.site.settings, self.site.inventory)
            self.cluster.choose(())
        return self.cluster.install("calico", ())


def steps(cluster: SuppliedCluster) -> Steps:
    calico = CalicoSteps(cluster)
    return [("`site` builds a cluster with Calico, and `verify` passes", calico.install)]
