# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade to a preview of the next version, then roll back by wiping the machines and restoring from a backup."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from lab.releases import RELEASES
from tests.e2e.support import Site
from tests.e2e.upgrading import GENTLY
from tests.faults.install.reset import CONFIRM, RESET
from tests.faults.support import numbered_steps
from tests.faults.support.cases import fetch_backup, install, other_kubelets, restore_cluster
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import problem_of
from tests.faults.upgrade.upgrades import UPGRADE
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
PLANES = MACHINES[1:4]
PREVIEW = next(version for version in RELEASES if "-" in version)
KEPT, LOST = "before-the-backup", "after-the-upgrade"
SETUP = (
    "1 load balancer, 3 control planes and 1 worker. Kubernetes cannot be downgraded, so the rollback restores a "
    "backup onto wiped machines."
)


class PreviewCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.site.admin = "cp1"

    def write(self, name: str) -> None:
        self.site.kubectl("create", "configmap", name)

    def begin(self) -> str:
        if problem := install(self.site):
            return problem
        self.write(KEPT)
        return fetch_backup(self.site, PLANES)

    def upgrade(self) -> str:
        self.site.version = PREVIEW
        problem = problem_of(self.site.play(UPGRADE, *GENTLY)) or other_kubelets(self.site, self.site.version)
        if not problem:
            self.write(LOST)
        return problem

    def unchanged(self) -> str:
        return problem_of(self.site.play("site.yml"), unchanged=True)

    def clean(self) -> str:
        """Kubelets on the newer version have to be removed too."""
        return self.site.play(RESET, "-e", "nodes=all", *CONFIRM).problem()

    def go_back(self) -> str:
        self.site.version = KUBE_VERSION
        problem = restore_cluster(self.site, PLANES) or other_kubelets(self.site, self.site.version)
        objects = self.site.kubectl("get", "configmap", "-o", "name") if not problem else ""
        if not problem and (KEPT not in objects or LOST in objects):
            problem = f"not the objects of the backup: {objects.split()}"
        return problem

    def steps(self) -> Steps:
        return (
            (f"`site` with {KUBE_VERSION}, `backup_etcd`", self.begin),
            (f"`upgrade` to {PREVIEW}", self.upgrade),
            ("`site`: nothing changes", self.unchanged),
            ("`reset` of all machines", self.clean),
            (f"`restore_cluster` with {KUBE_VERSION}", self.go_back),
            ("`site`: nothing changes", self.unchanged),
        )


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: PreviewCampaign(site).steps()}, only)
