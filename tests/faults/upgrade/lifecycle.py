# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs each lifecycle operation once, as a quick check that a new release works."""

from __future__ import annotations

from collections.abc import Iterator

from tests.e2e.support import Run, Site
from tests.e2e.upgrading import members
from tests.faults.recovery.restore import RESTORE, SNAPSHOT, RestoreCampaign
from tests.faults.security import renewal
from tests.faults.support.cases import lose, newest_backup, save_output
from tests.faults.support.steps import StepAction, StepResult, problem_of, run_steps

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
PLANES = MACHINES[1:4]
CPUS = 0.0
KEPT, LOST = "before-the-backup", "after-the-backup"


class LifecycleCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site

    def play(self, name: str, playbook: str, *variables: str) -> Run:
        run = self.site.play(playbook, *(word for variable in variables for word in ("-e", variable)))
        save_output(f"lifecycle-{name}", run)
        return run

    def backup_etcd(self) -> str:
        return self.play("backup", "playbooks/backup_etcd.yml").problem()

    def back_up(self, take_backup: StepAction) -> str:
        self.site.kubectl("create", "secret", "generic", KEPT, "--from-literal=a=b")
        problem = take_backup()
        self.site.kubectl("create", "secret", "generic", LOST, "--from-literal=a=b")
        return problem

    def renew(self) -> str:
        certificates = renewal.RenewalCampaign(self.site)
        before = certificates.files()
        if problem := self.play("renew", renewal.PLAYBOOK, "renew_all=true").problem():
            return problem
        old = [
            f"{name} keeps {path}"
            for name, files in certificates.files().items()
            for path in renewal.SERVED.values()
            if files[path] == before[name][path]
        ]
        return "; ".join([*old, *certificates.wrong()])

    def restore(self) -> str:
        host, path = newest_backup(self.site, PLANES, "db")
        self.site.on(host, "install", "-D", "-m", "0600", path, SNAPSHOT)
        etcd = RestoreCampaign(self.site)
        run = self.play("restore", RESTORE, f"snapshot={SNAPSHOT}", etcd.acknowledgement("lifecycle"))
        if problem := run.problem() or etcd.same_hash():
            return problem
        found = self.site.kubectl("get", "secrets", "-o", "name").split()
        return "" if found == [f"secret/{KEPT}"] else f"not the objects of the backup: {found}"

    def replace(self) -> str:
        before = members(self.site)
        lose(self.site, "cp1")
        if problem := problem_of(self.play("replace", "playbooks/replace_node.yml", "nodes=cp1")):
            return problem
        after = members(self.site)
        new = [name for name in after if after[name] != before.get(name)]
        return "" if set(after) == set(before) and new == ["cp1"] else f"members: {after}, before: {before}"

    def steps(self) -> Iterator[StepResult]:
        """Run the steps, stopping at the first failure."""
        self.site.cluster.recreate()
        yield from run_steps(
            (
                ("`site` from fresh machines", lambda: problem_of(self.play("site", "site.yml"))),
                ("`backup_etcd`", lambda: self.back_up(self.backup_etcd)),
                ("`renew_certificates`: every port serves a new one", self.renew),
                ("`restore_etcd`: the Secrets of the backup, and no later ones", self.restore),
                ("`replace_node`: cp1 is lost, and a fresh machine takes its place", self.replace),
                ("`site`: nothing changes", lambda: problem_of(self.play("end", "site.yml"), unchanged=True)),
            )
        )
