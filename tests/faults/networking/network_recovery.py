# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups, restores and rotations on a cluster without flannel, kube-proxy or IPv4.

The dedicated campaigns inject faults into these operations and measure them, using flannel and IPv4. Here each runs
once and must succeed.
"""

from __future__ import annotations

import json
import re

from lab import nodes
from lab.errors import LabError
from lab.releases import release
from tests.faults.monitoring import drills
from tests.faults.networking.network_cluster import NetworkCluster
from tests.faults.recovery.restore import CLUSTER, PLANES, RESTORE
from tests.faults.security import renewal
from tests.faults.security.rotate_key import ROTATE
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.steps import problem_of
from tests.lanes import KUBE_VERSION

BACKUP, VERIFY = "playbooks/backup_etcd.yml", "playbooks/verify.yml"
FIND_SNAPSHOT = "ls /var/backups/kubernetes/*.db 2>/dev/null || true"
# The marker is a Secret, so it can be read only with the right key.
MARK, BEFORE, AFTER = "mark", "before the backup", "after the backup"
SERIAL = ("openssl", "x509", "-noout", "-serial", "-in", "/etc/kubernetes/pki/apiserver.crt")


class Recovery(NetworkCluster):
    """Disaster recovery and annual maintenance operations."""

    def steps(self) -> Steps:
        return (
            ("`site` with backups", self.install),
            ("`backup_etcd`", self.back_up),
            ("`restore_etcd`", self.go_back),
            ("`restore_cluster` onto three blank control planes", self.rebuild),
            ("`drill` of an API server", self.drill),
            ("`renew_certificates`", self.renew),
            ("`rotate_encryption_key`", self.rotate),
        )

    def prepare(self) -> None:
        self.use(KUBE_VERSION)
        self.site.variables["etcd_backup_enabled"] = True

    def install(self) -> str:
        return problem_of(self.play("site.yml")) or self.serve(release(KUBE_VERSION).test_image)

    def mark(self, text: str) -> None:
        self.site.kubectl("delete", "secret", MARK, "--ignore-not-found")
        self.site.kubectl("create", "secret", "generic", MARK, f"--from-literal=text={text}")

    def unmarked(self) -> str:
        """The Secret must have the value it had before the backup."""
        found = self.site.kubectl("get", "secret", MARK, "-o", "go-template={{.data.text | base64decode}}")
        return "" if found == BEFORE else f"the Secret says: {found}"

    def snapshot(self) -> tuple[str, str]:
        """The newest snapshot, and a control plane that has it."""
        found = [(path, name) for name in PLANES for path in self.site.on(name, "sh", "-c", FIND_SNAPSHOT).split()]
        if not found:
            raise LabError("no control plane has a snapshot")
        return max(found, key=lambda one: one[0].rpartition("-")[2])

    def back_up(self) -> str:
        self.mark(BEFORE)
        return self.play(BACKUP).problem() or problem_of(self.play(VERIFY))

    def go_back(self) -> str:
        self.mark(AFTER)
        given = ("-e", f"snapshot={self.snapshot()[0]}")
        plan = self.play(RESTORE, *given)
        confirmation = re.search(r"confirm=\S+", plan.text)
        if not confirmation:
            return plan.problem() or "the plan names no confirmation"
        run = self.play(RESTORE, *given, "-e", confirmation.group())
        return run.problem() or self.unmarked() or problem_of(self.play(VERIFY)) or self.unreached()

    def rebuild(self) -> str:
        """Rebuild from only the two backup files. The new control planes must not install kube-proxy."""
        self.mark(AFTER)
        path, host = self.snapshot()
        files = {"snapshot": path, "pki_archive": path.removesuffix(".db") + ".pki.tar.gz"}
        for name, source in files.items():
            self.site.save(self.site.work / name, host, f"cat {source}")
        nodes.recreate(self.site.settings, PLANES)
        given = {name: str(self.site.work / name) for name in files}
        given["confirm"] = f"lost-{','.join(PLANES)}"
        run = self.play(CLUSTER, "-e", json.dumps(given))
        return problem_of(run) or self.unmarked() or self.unwanted_kube_proxy() or self.unreached()

    def drill(self) -> str:
        given = ("-e", "drill=api_server", *drills.ALLOWED, *drills.FEW_REQUESTS)
        run, report = drills.play_drill(self.site, "networks", *given)
        return "; ".join(report["reasons"]) if report else run.problem() or "there is no report"

    def renew(self) -> str:
        before = {name: self.site.on(name, *SERIAL) for name in PLANES}
        run = self.play(renewal.PLAYBOOK, "-e", "renew_all=true")
        old = [f"{name} has its old certificate" for name in PLANES if self.site.on(name, *SERIAL) == before[name]]
        return run.problem() or "; ".join(old) or self.unreached()

    def rotate(self) -> str:
        return problem_of(self.play(ROTATE)) or self.unmarked() or self.unreached()
