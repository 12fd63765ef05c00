# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two runbooks, followed as written: restoring a snapshot from before a key rotation, and rolling back an upgrade."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator
from pathlib import Path

from lab.errors import LabError
from tests.e2e.support import Run, Site
from tests.faults.recovery.restore import ARCHIVE
from tests.faults.support import numbered_steps
from tests.faults.support.cases import other_kubelets
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import (
    problem_of,
    refused,
)
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

ROTATED = ("lb1", "cp1", "cp2")
ROLLED_BACK = ("lb1", "cp1", "etcd1", "etcd2", "etcd3", "w1")
CPUS = 1.0
BACKUPS, KEYS = "/var/backups/kubernetes", "/etc/kubernetes/encryption"
BEFORE, AFTER = "before the backup", "after the backup"
MISSING = "secretbox:key1, which is missing"
ROTATED_SETUP = "1 load balancer and 2 control planes. A Secret from before the rotation must survive each restore."
ROLLED_BACK_SETUP = "1 load balancer, 1 control plane, 3 etcd machines and 1 worker."


class Runbook:
    """A small cluster with a Secret that is readable only with the right key and shows which data is being served."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.outputs: list[str] = []
        self.snapshot = ""
        self.planes = [name for name in site.cluster.names if name.startswith("cp")]
        site.admin = "cp1"
        site.variables |= {
            "allow_downtime": True,
            "etcd_allow_downtime": True,
            "kube_preflight_allow_even": True,
        }

    def play(self, playbook: str, *flags: str, **options: object) -> Run:
        run = self.site.play(playbook, *flags, "-e", json.dumps(options, default=str))
        self.outputs.append(run.text)
        return run

    def install(self) -> str:
        self.site.cluster.recreate()
        return problem_of(self.play("site"))

    def mark(self, text: str) -> None:
        self.site.kubectl("delete", "secret", "mark", "--ignore-not-found")
        self.site.kubectl("create", "secret", "generic", "mark", f"--from-literal=text={text}")

    def wrong_data(self) -> str:
        found = self.site.kubectl("get", "secret", "mark", "-o", "go-template={{.data.text | base64decode}}")
        return "" if found == BEFORE else f"the Secret says: {found}"

    def find(self, pattern: str) -> tuple[str, str]:
        """A machine that has such a backup file, and its path."""
        for name in self.site.cluster.names:
            paths = self.site.on(name, "sh", "-c", f"ls {BACKUPS}/{pattern} 2>/dev/null || true").split()
            if paths:
                return name, paths[-1]
        raise LabError(f"no machine has {BACKUPS}/{pattern}")

    def download(self, pattern: str, name: str) -> Path:
        host, path = self.find(pattern)
        self.site.save(self.site.work / name, host, f"cat {path}")
        return self.site.work / name

    def back_up(self) -> str:
        self.mark(BEFORE)
        if problem := self.play("backup_etcd").problem():
            return problem
        self.snapshot = self.find("*.db")[1]
        self.download("*.db", "snapshot.db")
        self.mark(AFTER)
        return ""

    def reset(self) -> str:
        return self.play("reset", nodes="all", confirm="kubernetes").problem()

    def restore_cluster(self, archive: Path, *flags: str, confirmed: bool = True) -> Run:
        confirmation = {"confirm": f"lost-{','.join(self.planes)}"} if confirmed else {}
        snapshot = self.site.work / "snapshot.db"
        return self.play("restore_cluster", *flags, snapshot=snapshot, pki_archive=archive, **confirmation)


class RetiredKeyCampaign(Runbook):
    """docs/encryption.md, "Snapshots that are older than a rotation"."""

    def archive(self, name: str) -> Path:
        self.site.save(self.site.work / name, "cp1", ARCHIVE)
        return self.site.work / name

    def rotate(self) -> str:
        """Only cp1 keeps its retired key, as if the others had been replaced after the rotation."""
        problem = self.play("rotate_encryption_key").problem()
        for name in self.planes[1:]:
            self.site.on(name, "sh", "-c", f"rm -f {KEYS}/retired-*.yaml")
        self.archive("rotated.tar.gz")
        return problem

    def refuse(self) -> str:
        self.site.on("cp1", "sh", "-c", f"mv {KEYS}/retired-*.yaml ~root")
        runs = [
            self.play("restore_etcd", "--check", snapshot=self.snapshot),
            self.restore_cluster(self.archive("incomplete.tar.gz"), "--check"),
        ]
        self.site.on("cp1", "sh", "-c", f"mv ~root/retired-*.yaml {KEYS}/")
        return "; ".join(filter(None, (refused(run, MISSING) for run in runs)))

    def keys(self) -> str:
        return self.site.on(self.planes[-1], "cat", f"{KEYS}/config.yaml")

    def leaked(self) -> str:
        secrets = re.findall(r'"secret": "(.+)"', self.keys())
        if len(secrets) != 2:
            return f"{self.planes[-1]} has {len(secrets)} keys, expected 2"
        return "a key is in the output" if any(one in text for one in secrets for text in self.outputs) else ""

    def restore_etcd(self) -> str:
        plan = self.play("restore_etcd", snapshot=self.snapshot)
        confirmation = re.search(r"confirm=(\S+)", plan.text)
        if not confirmation:
            return plan.problem() or "the plan names no confirmation"
        run = self.play("restore_etcd", "-v", snapshot=self.snapshot, confirm=confirmation.group(1))
        return run.problem() or self.wrong_data() or self.leaked()

    def rebuild(self) -> str:
        problem = self.reset() or problem_of(self.restore_cluster(self.site.work / "rotated.tar.gz", "-v"))
        return problem or self.wrong_data() or self.leaked()

    def retire(self) -> str:
        problem = self.play("rotate_encryption_key").problem() or self.wrong_data()
        return problem or ("key1 is still in use" if "key1" in self.keys() else "")

    def steps(self) -> Steps:
        return (
            ("`site`", self.install),
            ("`backup_etcd`", self.back_up),
            ("`rotate_encryption_key`", self.rotate),
            ("without the retired key, `--check` of both restores refuses the snapshot", self.refuse),
            ("`restore_etcd`, with the retired key on one control plane only", self.restore_etcd),
            ("`reset`, then `restore_cluster` with a PKI archive from after the rotation", self.rebuild),
            ("`rotate_encryption_key` retires the key again", self.retire),
        )


class RollbackCampaign(Runbook):
    """docs/upgrade.md, "Rollback", with an external etcd."""

    def upgrade(self) -> str:
        self.site.version = KUBE_VERSION
        return self.play("upgrade_etcd").problem() or problem_of(self.play("upgrade"))

    def check_files(self) -> str:
        self.site.version = KUBE_VERSION_BEFORE
        wrong = self.restore_cluster(self.download("etcd-*.pki.tar.gz", "etcd.tar.gz"), confirmed=False)
        right = self.restore_cluster(self.download("pki-*.pki.tar.gz", "pki.tar.gz"), confirmed=False)
        return refused(wrong, "archive of a control plane node") or refused(right, "passed their checks")

    def check(self) -> str:
        problem = self.restore_cluster(self.site.work / "pki.tar.gz", "--check").problem()
        return problem or self.site.on("cp1", "sh", "-c", "ls /etc/kubernetes/pki/ca.key 2>/dev/null || true")

    def restore(self) -> str:
        problem = problem_of(self.restore_cluster(self.site.work / "pki.tar.gz"))
        return problem or self.wrong_data() or other_kubelets(self.site, KUBE_VERSION_BEFORE)

    def steps(self) -> Steps:
        self.site.version = KUBE_VERSION_BEFORE
        return (
            (f"`site` with Kubernetes {KUBE_VERSION_BEFORE}", self.install),
            ("`backup_etcd`", self.back_up),
            (f"`upgrade_etcd` and `upgrade` to {KUBE_VERSION}", self.upgrade),
            ("`restore_cluster` checks the files while the cluster runs", self.check_files),
            ("`reset` of all machines", self.reset),
            ("`restore_cluster --check`", self.check),
            (f"`restore_cluster` with Kubernetes {KUBE_VERSION_BEFORE}", self.restore),
        )


def retired_key_rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: RetiredKeyCampaign(site).steps()}, only)


def rollback_rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: RollbackCampaign(site).steps()}, only)
