# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico and the add-ons that the lab does not build, from the files and image archives in ADDON_FILES.

See lab/README.md for the directory's layout. Step 1 builds the cluster, and each group needs only that step:

    python3 -m tests.faults supplied --keep --points 1
    python3 -m tests.faults supplied --keep --points 10-19

Without Calico's images, skip its steps. The first step of another group then builds the cluster with flannel.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import replace

from lab.podman import containers
from tests.e2e.support import Site
from tests.faults.supplied import (
    supplied_calico,
    supplied_cert_manager,
    supplied_chaos_mesh,
    supplied_falco,
    supplied_fluent_bit,
    supplied_kyverno,
    supplied_metrics,
    supplied_rook,
)
from tests.faults.supplied.supplied_cluster import FLANNEL, SuppliedCluster
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.vms.vm import MadeLab

# The groups, by the number of their first step.
GROUPS: dict[int, Callable[[SuppliedCluster], Steps]] = {
    1: supplied_calico.steps,
    10: supplied_cert_manager.steps,
    20: supplied_fluent_bit.steps,
    30: supplied_kyverno.steps,
    40: supplied_metrics.adapter_steps,
    50: supplied_chaos_mesh.steps,
    60: supplied_rook.steps,
    70: supplied_metrics.opencost_steps,
    80: supplied_falco.steps,
}
SETUP = (
    "1 load balancer, 1 control plane and 2 workers (3 for Rook), with Calico in VXLAN mode unless a step "
    "says otherwise. The images come from the archives in `ADDON_FILES`."
)


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    """Run the steps with these numbers, or all. `reuse` means that the machines are already running."""
    site = MadeLab(site.settings, site.cluster.names, site.work)
    cluster = SuppliedCluster(site, only, reuse=reuse)
    for step in numbered_steps.run(site, {first: GROUPS[first](cluster) for first in sorted(GROUPS)}, only):
        if cluster.network == FLANNEL:
            workers = sum(name.startswith("w") for name in containers(site.settings))
            yield replace(step, name=f"{step.name} (flannel, workers: {workers})")
        else:
            yield step
