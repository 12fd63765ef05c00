# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Operate a cluster that the last release has built, with that release's bundle and no kube_version in the inventory.

With --keep, it can resume at any step.
"""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Collection, Iterator
from dataclasses import replace
from pathlib import Path

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import pem
from bench.stats import restarted
from lab import bundle, inventory, nodes
from lab.releases import RELINKED, release
from lab.settings import CHECKOUT
from lab.shell import output
from tests.e2e.support import Run, Site, extra_vars
from tests.e2e.upgrading import members, watched
from tests.e2e.workload import NAME as WORKLOAD
from tests.e2e.workload import Workload
from tests.faults.recovery.restore import RestoreCampaign
from tests.faults.security.rotate_ca import PKI, no_remains
from tests.faults.support import numbered_steps
from tests.faults.support.cases import BACKUPS, containers, lose, newest_backup, observed
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import outcome, problem_of, refused, require
from tests.lanes import KUBE_VERSION

PLANES, WORKER = ("cp1", "cp2", "cp3"), "w1"
WITH_PROXIES, WITH_VIP = (*PLANES, WORKER), ("lb1", *PLANES, WORKER)
KEPT, LOST = "before-the-backup", "after-the-backup"
RELEASE, FLANNEL = "b1c059dc", "0.28.4"
# Older than the default, as it would be after updating the collection.
VERSION = RELINKED
BUNDLE_SUFFIX = f"-{RELEASE}"
# The changelog's step for restoring a cluster with a bundle of that release.
OLD_BUNDLE = f"kube_flannel_version={FLANNEL}"
# After a reload, the old HAProxy process keeps its connections for a minute.
RELOAD_SECONDS = 70
UPGRADING = Point("kubeadm upgrades the second node", r"TASK .*upgrade \| Run kubeadm upgrade node", 8, nth=2)
SIGNING = Point("the second node signs with the new key", r"TASK \[Control plane[^|]*\| Replace the files", 6, nth=5)
SETUP = (
    "Three control plane nodes and a worker, behind a load balancer or, from step 101, with local proxies. The "
    "inventory has no `kube_version`, and the cluster is older than the default. After each run, every kubelet and API "
    "server must still have the original version. Restarts are found by comparing the process IDs and start times."
)


class ReleasedCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        site.version, site.passes_version = VERSION, False
        site.cluster.proxy_node = WORKER if site.settings.routed else ""
        self.workload = Workload(site)
        self.collections = site.cluster.work / "released"
        self.checkout = self.collections / "ansible_collections" / "quorum" / "kubeadm"
        self.backup = site.cluster.work / "released-backup"
        # With this environment, a run cannot load anything from this checkout.
        self.only_released = {
            "ANSIBLE_CONFIG": str(self.checkout / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(self.collections),
            "ANSIBLE_COLLECTIONS_SCAN_SYS_PATH": "false",
        }

    def play(self, playbook: str, *variables: str) -> Run:
        return self.site.play(playbook, *extra_vars(*variables))

    def play_released(self, playbook: str, *variables: str) -> None:
        run = self.site.play(f"quorum.kubeadm.{playbook}", *extra_vars(*variables), environment=self.only_released)
        require(not run.status, f"{playbook} of {RELEASE} has failed. {run.problem()}")

    def interrupt_released(self, playbook: str, point: Point, *variables: str) -> None:
        interrupt(self.site, f"quorum.kubeadm.{playbook}", point, *extra_vars(*variables), **self.only_released)

    def build(self) -> str:
        site, archive = self.site, self.site.work / "released.tar"
        shutil.rmtree(self.collections, ignore_errors=True)
        self.checkout.mkdir(parents=True)
        output(["git", "-C", CHECKOUT, "archive", "--output", archive, RELEASE])
        output(["tar", "-xf", archive, "-C", self.checkout])
        for version in (VERSION, KUBE_VERSION):
            bundle.make_bundle(site.settings.cache, replace(release(version), flannel=FLANNEL), BUNDLE_SUFFIX)
        site.cluster.recreate()
        directory = {"kube_bundle_dir": "/srv/bundles/{{ kube_version }}" + BUNDLE_SUFFIX}
        inventory.write_variables(site.inventory / "bundle.json", directory)
        self.play_released("site", f"kube_version={VERSION}")
        self.workload.start(release(VERSION).test_image)
        return ""

    def back_up(self) -> str:
        self.site.kubectl("create", "secret", "generic", KEPT, "--from-literal=a=b")
        self.play_released("backup_etcd")
        self.site.kubectl("create", "secret", "generic", LOST, "--from-literal=a=b")
        host, path = newest_backup(self.site, PLANES, "db")
        shutil.rmtree(self.backup, ignore_errors=True)
        self.backup.mkdir()
        for name in self.site.on(host, "sh", "-c", f"ls {path.removesuffix('db')}*").split():
            self.site.save(self.backup / os.path.basename(name), host, f"cat {name}")
        return ""

    def restarts_nothing(self) -> str:
        """The first `site` may write files and reload HAProxy. The second must change nothing."""
        cluster = self.site.cluster
        before, pods = cluster.processes(), containers(self.site)
        require(all(before.values()), f"a machine has no process, so nothing is tested: {before}")
        with watched(self.site, self.workload, "released") as seen:
            problem = self.keeps_version("site")
            time.sleep(RELOAD_SECONDS)
        after = cluster.processes()
        # A reload keeps HAProxy's master, which is its oldest process.
        for processes in (*before.values(), *after.values()):
            processes["haproxy"] = sorted(processes.get("haproxy", []), key=lambda process: process[::-1])[:1]
        problems = [problem or problem_of(self.play("site"), unchanged=True), *seen.problems]
        problems += [f"restarted: {process}" for process in restarted(before, after)]
        problems += [] if containers(self.site) == pods else ["a pod of the worker has restarted"]
        return outcome(problems, observed(seen))

    def keeps_version(self, playbook: str, *variables: str) -> str:
        return problem_of(self.play(playbook, *variables)) or self.other_versions(VERSION)

    def versions(self) -> list[str]:
        """The versions of the kubelets and the API servers."""
        kubelets = self.site.kubectl("get", "nodes", "-o", "jsonpath={.items[*].status.nodeInfo.kubeletVersion}")
        images = "jsonpath={.items[*].spec.containers[*].image}"
        servers = self.site.kubectl("-n", "kube-system", "get", "pods", "-l", "component=kube-apiserver", "-o", images)
        return [word.rpartition(":")[2].removeprefix("v") for word in (*kubelets.split(), *servers.split())]

    def other_versions(self, version: str) -> str:
        found = self.versions()
        return "" if found == [version] * (len(WITH_PROXIES) + len(PLANES)) else f"versions: {found}"

    def backup_file(self, suffix: str) -> Path:
        (path,) = self.backup.glob(f"*.{suffix}")
        return path

    def other_objects(self) -> str:
        found = self.site.kubectl("get", "secrets", "-o", "name").split()
        return "" if found == [f"secret/{KEPT}"] else f"not the objects of the backup: {found}"

    def restore_etcd(self) -> str:
        snapshot, etcd = f"snapshot={BACKUPS}/{self.backup_file('db').name}", RestoreCampaign(self.site)
        run = self.play("restore_etcd", snapshot, etcd.acknowledgement(snapshot))
        return run.problem() or etcd.same_hash() or self.other_objects()

    def replace(self) -> str:
        before = members(self.site)
        lose(self.site, "cp3")
        if problem := self.keeps_version("replace_node", "nodes=cp3"):
            return problem
        after = members(self.site)
        new = [name for name in after if after[name] != before.get(name)]
        return "" if set(after) == set(before) and new == ["cp3"] else f"members: {after}, before: {before}"

    def restore_cluster(self) -> str:
        nodes.recreate(self.site.settings, list(PLANES))
        inventory.write(self.site.settings, self.site.inventory)
        confirmation = f"confirm=lost-{','.join(PLANES)}"
        given = (f"snapshot={self.backup_file('db')}", f"pki_archive={self.backup_file('pki.tar.gz')}")
        # The manifest may be missing. Without the confirmation, the run stops after it has read the version.
        manifest = self.backup_file("json")
        hidden = manifest.rename(self.backup.with_suffix(".manifest"))
        problem = refused(self.play("restore_cluster", *given), f"using {VERSION}, the version of the snapshot")
        hidden.rename(manifest)
        problem = problem or self.keeps_version("restore_cluster", *given, confirmation, OLD_BUNDLE)
        return problem or self.other_objects()

    def finish_upgrade(self) -> str:
        target = f"kube_version={KUBE_VERSION}"
        problem = refused(self.play("upgrade", target), f"2 are on {WORKER}, and no other node can run them")
        require(not problem, f"the only worker's budget: {problem}")
        self.site.kubectl("delete", "poddisruptionbudget", WORKLOAD)
        self.interrupt_released("upgrade", UPGRADING, target)
        require(set(self.versions()) == {VERSION, KUBE_VERSION}, f"the upgrade is not half done: {self.versions()}")
        self.site.version = KUBE_VERSION
        return problem_of(self.play("upgrade", target)) or self.other_versions(KUBE_VERSION)

    def finish_rotation(self) -> str:
        def authorities() -> list[str]:
            return pem.fingerprints(self.site.on(self.site.admin, "cat", f"{PKI}/ca.crt"))

        before, self.site.version = authorities(), KUBE_VERSION
        self.interrupt_released("rotate_ca", SIGNING, "rotate=ca")
        # The campaign itself has just used the old credentials.
        for drop in ((), ("rotate_drop=true", "rotate_force=true")):
            if problem := problem_of(self.play("rotate_ca", "rotate=ca", *drop)):
                return problem
        after = authorities()
        return no_remains(self.site) if len(after) == 1 and after != before else f"the CA is {after}, and was {before}"

    def groups(self) -> dict[int, Steps]:
        asks = ("upgrade needs a target version", f"the cluster runs {VERSION}")
        return {
            1: [
                (f"`site` of {RELEASE} with `-e kube_version={VERSION}`, and a workload", self.build),
                (f"`backup_etcd` of {RELEASE}", self.back_up),
                ("`upgrade` asks for a target and changes nothing", lambda: refused(self.play("upgrade"), *asks)),
                ("`site` under the prober restarts nothing, and then changes nothing", self.restarts_nothing),
                ("`restore_etcd` of that backup", self.restore_etcd),
                ("`replace_node` for a lost cp3", self.replace),
                ("`verify`", lambda: self.keeps_version("verify")),
                ("`restore_cluster` from that backup, after the loss of all control plane nodes", self.restore_cluster),
            ],
            11: [
                (f"`upgrade` of {RELEASE} is killed half-way, and this checkout finishes it", self.finish_upgrade),
                (f"`rotate_ca` of {RELEASE} is killed half-way, and this checkout finishes it", self.finish_rotation),
            ],
        }


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    site.settings = site.cluster.settings = replace(site.settings, routed=not site.haproxy_nodes)
    return numbered_steps.run(site, ReleasedCampaign(site).groups(), only)
