# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade to a preview of the next version, then roll back by wiping the machines and restoring from a backup."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from lab.releases import RELEASES
from tests.e2e.support import Site, extra_vars
from tests.e2e.upgrading import GENTLY
from tests.faults.install.reset import CONFIRM, RESET
from tests.faults.recovery.restore import CLUSTER
from tests.faults.support import numbered_steps
from tests.faults.support.cases import install, newest_backup, other_kubelets
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import problem_of
from tests.faults.upgrade.upgrades import UPGRADE
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
PLANES = MACHINES[1:4]
PREVIEW = next(version for version in RELEASES if "-" in version)
# The backup's files and their names on the controller.
FILES = {"db": "snapshot.db", "pki.tar.gz": "pki.tar.gz"}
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
        return install(self.site) or self.back_up()

    def back_up(self) -> str:
        """Write an object, take a backup and fetch its files to the controller."""
        self.write(KEPT)
        if problem := self.site.play("backup_etcd").problem():
            return problem
        for ending, name in FILES.items():
            host, path = newest_backup(self.site, PLANES, ending)
            self.site.save(self.site.work / name, host, f"cat {path}")
        return ""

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
        given = {
            "snapshot": self.site.work / FILES["db"],
            "pki_archive": self.site.work / FILES["pki.tar.gz"],
            "confirm": f"lost-{','.join(PLANES)}",
        }
        words = extra_vars(*(f"{name}={value}" for name, value in given.items()))
        problem = problem_of(self.site.play(CLUSTER, *words)) or other_kubelets(self.site, self.site.version)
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
