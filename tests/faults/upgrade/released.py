# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Operate a cluster built by the last release from this checkout, with no kube_version in the inventory."""

from __future__ import annotations

import json
import os
from collections.abc import Collection, Iterator
from dataclasses import replace
from pathlib import Path

from bench.stats import restarted
from lab import inventory, nodes
from lab.settings import CHECKOUT
from lab.shell import output
from tests.e2e.support import MINUTES, PLAYBOOK, Run, Site, first_errors, run_in_time
from tests.e2e.upgrading import members
from tests.faults.recovery.restore import SNAPSHOT, RestoreCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.cases import lose, newest_backup, save_output, save_text
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import (
    problem_of,
    refused,
)
from tests.lanes import KUBE_VERSION_BEFORE

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
PLANES = MACHINES[1:4]
KEPT, LOST = "before-the-backup", "after-the-backup"
RELEASE = "b23d1f26"
# Older than the default, as it would be after updating the collection.
VERSION = KUBE_VERSION_BEFORE
SETUP = (
    "1 load balancer, 3 control planes and 1 worker. The inventory has no `kube_version`, and the cluster is older "
    "than the default. After each run, every kubelet and API server must still have the original version. Restarts "
    "are found by comparing the process IDs and start times of all services."
)


class ReleasedCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        site.version = ""

    def play(self, playbook: str, *variables: str) -> Run:
        words = (word for variable in variables for word in ("-e", variable))
        run = self.site.play(f"playbooks/{playbook}.yml", *words)
        save_output(f"released-{playbook}", run)
        return run

    @property
    def collections(self) -> Path:
        return self.site.work / "released"

    @property
    def checkout(self) -> Path:
        return self.collections / "ansible_collections" / "quorum" / "kubeadm"

    def play_released(self, playbook: str, *arguments: str) -> str:
        """Run a playbook of the release. Returns its problem, or ""."""
        env = {
            **os.environ,
            "ANSIBLE_CONFIG": str(self.checkout / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(self.collections),
            "ANSIBLE_SSH_CONTROL_PATH_DIR": str(self.site.work),
            "ANSIBLE_NOCOLOR": "1",
        }
        argv = [str(PLAYBOOK), f"quorum.kubeadm.{playbook}", "-i", str(self.site.inventory), *arguments]
        done = run_in_time(argv, env, 60 * MINUTES)
        save_text(f"released-{RELEASE}-{playbook}", done.stdout)
        return (first_errors(done.stdout) or f"status {done.returncode}") if done.returncode else ""

    def build(self) -> str:
        self.site.cluster.recreate()
        archive = self.site.work / "released.tar"
        self.checkout.mkdir(parents=True)
        output(["git", "-C", CHECKOUT, "archive", "--output", archive, RELEASE])
        output(["tar", "-xf", archive, "-C", self.checkout])
        return self.play_released("site", "-e", f"kube_version={VERSION}")

    def back_up(self) -> str:
        self.site.kubectl("create", "secret", "generic", KEPT, "--from-literal=a=b")
        problem = self.play_released("backup_etcd")
        self.site.kubectl("create", "secret", "generic", LOST, "--from-literal=a=b")
        return problem

    def restore_etcd(self) -> str:
        host, path = newest_backup(self.site, PLANES, "db")
        self.site.on(host, "install", "-D", "-m", "0600", path, SNAPSHOT)
        etcd = RestoreCampaign(self.site)
        run = self.play("restore_etcd", f"snapshot={SNAPSHOT}", etcd.acknowledgement("released"))
        if problem := run.problem() or etcd.same_hash():
            return problem
        found = self.site.kubectl("get", "secrets", "-o", "name").split()
        return "" if found == [f"secret/{KEPT}"] else f"not the objects of the backup: {found}"

    def restarts_nothing(self) -> str:
        """The first `site` may write files, but must restart no process. The second must change nothing."""
        before = self.site.cluster.processes()
        if silent := [name for name, processes in before.items() if not processes]:
            return f"no process was found on {', '.join(silent)}, so nothing was tested"
        if problem := self.keeps_version("site") or problem_of(self.play("site"), unchanged=True):
            return problem
        found = restarted(before, self.site.cluster.processes())
        return f"restarted: {', '.join(found)}" if found else ""

    def keeps_version(self, playbook: str, *variables: str) -> str:
        """Check that every kubelet and API server still has the original version after a run. Returns any problem."""
        if problem := problem_of(self.play(playbook, *variables)):
            return problem
        listed = json.loads(self.site.kubectl("get", "nodes", "-o", "json"))["items"]
        found = [node["status"]["nodeInfo"]["kubeletVersion"] for node in listed]
        images = "jsonpath={.items[*].spec.containers[*].image}"
        servers = self.site.kubectl("-n", "kube-system", "get", "pods", "-l", "component=kube-apiserver", "-o", images)
        found += [image.rpartition(":")[2] for image in servers.split()]
        return "" if found == [f"v{VERSION}"] * (len(MACHINES[1:]) + len(PLANES)) else f"versions: {found}"

    def replace(self) -> str:
        before = members(self.site)
        lose(self.site, "cp1")
        if problem := self.keeps_version("replace_node", "nodes=cp1"):
            return problem
        after = members(self.site)
        new = [name for name in after if after[name] != before.get(name)]
        return "" if set(after) == set(before) and new == ["cp1"] else f"members: {after}, before: {before}"

    def restore(self) -> str:
        if problem := self.play("backup_etcd").problem():
            return problem
        host, path = newest_backup(self.site, PLANES, "db")
        stem = os.path.basename(path).removesuffix(".db")
        files = {suffix: self.site.work / f"{stem}.{suffix}" for suffix in ("db", "json", "pki.tar.gz")}
        for target in files.values():
            self.site.save(target, host, f"cat {os.path.dirname(path)}/{target.name}")
        nodes.recreate(self.site.settings, list(PLANES))
        inventory.write(self.site.settings, self.site.inventory)
        confirmation = f"confirm=lost-{','.join(PLANES)}"
        given = (f"snapshot={files['db']}", f"pki_archive={files['pki.tar.gz']}")
        # The manifest may be missing. Without the confirmation, the run stops after it has read the version.
        manifest = files["json"].rename(self.site.work / "manifest")
        if problem := refused(self.play("restore_cluster", *given), f"using {VERSION}, the version of the snapshot"):
            return problem
        manifest.rename(files["json"])
        return self.keeps_version("restore_cluster", *given, confirmation)

    def steps(self) -> Steps:
        asks = ("upgrade needs a target version", f"the cluster runs {VERSION}")
        return (
            (f"`site` of {RELEASE} with `-e kube_version={VERSION}`", self.build),
            (f"`backup_etcd` of {RELEASE}", self.back_up),
            ("`upgrade` asks for a target and changes nothing", lambda: refused(self.play("upgrade"), *asks)),
            ("`site` restarts no process, and then changes nothing", self.restarts_nothing),
            (f"`restore_etcd` of the backup of {RELEASE}", self.restore_etcd),
            ("`replace_node` for a lost cp1", self.replace),
            ("`verify`", lambda: self.keeps_version("verify")),
            ("`backup_etcd`, then `restore_cluster` after the loss of all control planes", self.restore),
        )


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    for row in numbered_steps.run(site, {1: ReleasedCampaign(site).steps()}, only):
        yield replace(row, kubernetes=VERSION)
