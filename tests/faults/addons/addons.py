# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The add-on catalog: every proof, then changes, interruptions, removal and a rebuilt cluster.

It needs the files that the lab cannot build (see ADDON_FILES in lab/README.md). With --keep, it can resume at any step:

    python3 -m tests.faults addons --keep --points 1-3
    python3 -m tests.faults addons --keep --points 4-61
"""

from __future__ import annotations

import json
import random
import re
import shutil
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from lab import addon_files, addons, cilium, inventory, nodes, s3
from lab.cache import file_sha256
from lab.errors import LabError
from lab.podman import containers
from lab.releases import release
from lab.settings import CHECKOUT
from lab.shell import run as run_command
from lab.shell import wait_for
from tests.e2e.support import Run, Site
from tests.faults.addons import addons_apps as apps
from tests.faults.addons import addons_availability, addons_example, addons_thanos
from tests.faults.recovery.restore import RESTORE, SNAPSHOT, RestoreCampaign
from tests.faults.support import numbered_steps
from tests.faults.support.cases import newest_backup, save_text
from tests.faults.support.killing import kill_when
from tests.faults.support.numbered_steps import NumberedStep, Steps, running_version
from tests.faults.support.objects import Object, api_object
from tests.faults.support.steps import Passed, StepAction, problem_of, refused
from tests.faults.vms.vm import MadeLab
from tests.lanes import KUBE_VERSION, KUBE_VERSION_BEFORE

# Two more control planes would use half a core when idle, and no add-on runs on them. Steps 52 and 53 have three.
MACHINES = ("lb1", "lb2", "cp1", "w1", "w2")
MINUTES = 40
SECONDS = 400.0
STORE, CANARY, CHART = "store", "canary", "greeter"
BACKUP = "store"
# The same bytes in every step, so that each step can run alone.
CONTENT = random.Random(0).randbytes(8 << 20)
DENIAL = "must not be privileged"
REMOVE = "playbooks/remove_addon.yml"
SETTINGS = {"traefik": {"crds": True}}
SETUP = (
    "2 load balancers that are also the monitors, 1 control plane (3 in steps 52 and 53), 2 workers, and an S3 "
    "server outside the cluster. The images are the lab's own builds. Requests come from the lab's host."
)


class AddonCampaign:
    """`reuse` means that the cluster is already running."""

    machines: Sequence[str] = MACHINES
    # See lab.addons.prepare.
    network = ""
    # The versions that get a bundle in addition to the running one.
    later_versions: Sequence[str] = (KUBE_VERSION,)

    def __init__(self, site: Site, *, reuse: bool = False) -> None:
        self.site, self.reuse = site, reuse
        site.admin, site.minutes = "cp1", MINUTES
        site.programs = self.helm_directory()
        site.version = (
            running_version(site) if (site.inventory / ".kube" / "config").exists() and reuse else KUBE_VERSION_BEFORE
        )

    def helm_directory(self) -> str:
        return str(cilium.helm(self.site.settings.cache))

    def groups(self) -> dict[int, Steps]:
        """The steps, by the number of the first in each group. A new step does not renumber the other groups."""
        availability = addons_availability.steps(self.site)
        return {
            1: [
                ("`site` installs MetalLB, Traefik and local-path, and `verify` runs their proofs", self.install_web),
                ("a LoadBalancer Service answers from outside the cluster", self.load_balancer),
                ("data uploaded over HTTPS outlives its pod", self.outlives_pod),
                ("`site` is killed between two of Gatekeeper's steps, and the next run finishes it", self.killed),
                ("an Ingress and an HTTPRoute answer over HTTP, and over TLS with our certificate", self.routes),
                ("a privileged pod is denied, except in `kube-system`", self.policy),
                ("a user's chart changes version: `--check` shows what is pruned, and its claim stays", self.pruned),
                ("`remove_addon` refuses add-ons that are required or in use", self.removal_refused),
            ],
            10: [
                ("`site` adds Velero and Argo Rollouts", self.install_all),
                ("`site` again: nothing changes", self.unchanged),
                ("a bad canary is aborted while the old pods keep serving", self.canary),
                ("a namespace with a volume is backed up, deleted and restored byte for byte", self.restored),
            ],
            20: addons_thanos.steps(self.site),
            30: [(f"{name}, under Gatekeeper", partial(self.under_policy, action)) for name, action in availability],
            50: [
                ("`restore_etcd` under Gatekeeper: the application and the policy return", self.etcd_restored),
                ("`remove_addon` removes all seven once nothing uses them", self.removed),
                ("`make lab ADDONS=web` builds a new cluster on fresh machines", self.rebuilt),
                ("Velero is added, and restores the old cluster's backup byte for byte", self.restored_elsewhere),
            ],
            60: [
                ("`example-production` on fresh machines, from a bundle file, with backups to S3", self.example),
                ("the manual's application is served over HTTPS, backed up and restored", self.example_restored),
            ],
        }

    # Access to the cluster

    def choose(self, names: Sequence[str], settings: Mapping[str, Mapping[str, Any]] | None = None) -> None:
        """Put these add-ons into the inventory, with bundles for the running version and for the upgrade."""
        versions = dict.fromkeys((self.site.version, *self.later_versions))
        site = self.site
        addons.prepare(site.settings, names, list(versions), site.inventory, settings or {}, network=self.network)

    def field(self, namespace: str, name: str, path: str) -> str:
        """A field of an object, or "" if the object or the field is missing."""
        return self.site.kubectl("-n", namespace, "get", name, "--ignore-not-found", "-o", f"jsonpath={{{path}}}")

    def delete_namespace(self, name: str) -> None:
        self.site.kubectl("delete", "namespace", name, "--ignore-not-found", f"--timeout={SECONDS:.0f}s")

    @staticmethod
    def wait(what: str, ready: Callable[[], object]) -> None:
        wait_for(what, lambda: bool(ready()), SECONDS, 2.0)

    @property
    def image(self) -> str:
        return release(self.site.version).test_image

    def request(self, name: str, path: str, *, tls: bool = True, upload: bytes | None = None) -> bytes | None:
        ca = addons.certificate(self.site.settings.cache) if tls else None
        address = addons.ingress_address(self.site.settings)
        return apps.request(address, f"{name}.{addons.DOMAIN}", path, ca=ca, upload=upload)

    # The stateful application

    def uploads(self) -> list[str]:
        """Wait until the application answers, and list its files."""
        self.wait("The application", lambda: self.request(STORE, f"{apps.DATA}/"))
        return re.findall(r'href="([^"]+)"', (self.request(STORE, f"{apps.DATA}/") or b"").decode())

    def deploy(self) -> None:
        """Create the application and upload the content, unless that has been done."""
        self.site.apply(*apps.file_store(self.image, f"{STORE}.{addons.DOMAIN}"))
        self.site.kubectl("-n", STORE, "rollout", "status", f"deployment/{STORE}", f"--timeout={SECONDS:.0f}s")
        if not self.uploads() and self.request(STORE, "/upload", upload=CONTENT) is None:
            raise LabError("The upload failed.")

    def has_content(self) -> str:
        # Velero leaves a marker directory in a restored volume.
        files = [name for name in self.uploads() if not name.startswith(".velero")]
        if len(files) != 1:
            return f"the volume has these files: {files}"
        found = self.request(STORE, f"{apps.DATA}/{files[0]}")
        return Passed(f"{len(CONTENT) >> 20} MiB, identical") if found == CONTENT else "the file's content differs"

    def store_pod(self) -> str:
        return self.field(STORE, "pods", ".items[*].metadata.name")

    # The steps

    def recreate_machines(self) -> None:
        nodes.down(self.site.settings)
        shutil.rmtree(self.site.inventory / ".kube", ignore_errors=True)
        nodes.up(self.site.settings, self.machines)

    def install_web(self) -> str:
        if not self.reuse:
            self.recreate_machines()
            inventory.write(self.site.settings, self.site.inventory)
        self.choose(addons.WEB)
        return self.installed(addons.WEB)

    def installed(self, names: Sequence[str]) -> str:
        """Run site. Its verify must pass without a warning about these add-ons, and their records must be complete."""
        if problem := problem_of(self.site.play("site.yml")):
            return problem
        states = self.records()
        return "" if states == dict.fromkeys(names, "applied") else f"the add-on records: {states}"

    def unchanged(self) -> str:
        return problem_of(self.site.play("site.yml"), unchanged=True)

    def records(self) -> dict[str, str]:
        items = self.site.get("-n", "kube-system", "configmaps", "-l", "quorum.kubeadm/addon-record")["items"]
        return {one["name"]: one["state"] for one in (json.loads(item["data"]["record.json"]) for item in items)}

    def load_balancer(self) -> str:
        self.deploy()
        self.site.apply(apps.load_balancer(STORE))
        address = partial(self.field, STORE, "service/direct", ".status.loadBalancer.ingress[0].ip")
        self.wait("The Service's address", address)
        assigned, pod = address(), self.store_pod().encode()
        self.wait(assigned, lambda: apps.request(assigned, assigned, "/hostname", port=8080) == pod)
        self.site.kubectl("-n", STORE, "delete", "service/direct")
        return ""

    def outlives_pod(self) -> str:
        self.deploy()
        before = self.store_pod()
        self.site.kubectl("-n", STORE, "delete", "pod", before)
        self.wait("A new pod", lambda: self.request(STORE, "/hostname") not in {None, before.encode()})
        return self.has_content()

    def install_all(self) -> str:
        self.choose(addons.ALL, SETTINGS)
        return self.installed(addons.ALL)

    def killed(self) -> str:
        names = (*addons.WEB, "gateway-api", "gatekeeper")
        self.choose(names, SETTINGS)
        started = partial(self.field, "gatekeeper-system", "deployment/gatekeeper-audit", ".metadata.name")
        if started():
            return "Gatekeeper is already installed"
        run = kill_when(self.site, "site.yml", lambda: bool(started()))
        if not run.reached:
            return f"site ended before it installed Gatekeeper: {run.text[-300:]}"
        state, templates = (
            self.records().get("gatekeeper"),
            self.site.kubectl("get", "constrainttemplates", "-o", "name"),
        )
        if state != "applying" or templates:
            return f"the point was not reached: the record is {state}, and the templates are {templates!r}"
        return self.installed(names)

    def routes(self) -> str:
        self.deploy()
        self.site.apply(apps.route(STORE, f"route.{addons.DOMAIN}"))
        pod = self.store_pod().encode()

        def answers(name: str, tls: bool) -> bool:
            return self.request(name, "/hostname", tls=tls) == pod

        for name in (STORE, "route"):
            for tls in (False, True):
                self.wait(f"{name} with tls={tls}", partial(answers, name, tls))
        self.site.kubectl("-n", STORE, "delete", "httproute", STORE)
        return "a host without a route is served" if self.request("unknown", "/hostname") else ""

    def denial(self, namespace: str, *options: str) -> str:
        """Try to create a pod in a dry run. Returns the error, or "" if it is accepted."""
        try:
            self.site.kubectl("-n", namespace, "run", "policy", f"--image={self.image}", "--dry-run=server", *options)
        except LabError as exc:
            return str(exc)
        return ""

    def policy(self) -> str:
        if DENIAL not in (answer := self.denial("default", "--privileged")):
            return f"a privileged pod is not denied: {answer or 'it is accepted'}"
        return self.denial("default") or self.denial("kube-system", "--privileged")

    def under_policy(self, action: StepAction) -> str:
        """Run a step, and check that the policy is enforced before and after it."""
        if problem := self.policy():
            return problem
        result = action()
        if not result:
            self.wait("The policy", lambda: not self.policy())
        return result

    def canary(self) -> str:
        version = partial(apps.rollout, CANARY, self.image, f"{CANARY}.{addons.DOMAIN}")
        status = partial(self.field, CANARY, f"rollout/{CANARY}")
        self.delete_namespace(CANARY)
        self.site.apply(*version(broken=False))
        self.wait("The first version", lambda: status(".status.phase") == "Healthy")
        self.wait("Its Ingress", lambda: self.request(CANARY, "/hostname"))
        old = {name.encode() for name in self.field(CANARY, "pods", ".items[*].metadata.name").split()}
        self.site.apply(*version(broken=True))
        answers: list[bytes | None] = []

        def aborted() -> bool:
            for _request in range(20):
                answers.append(self.request(CANARY, "/hostname"))
                time.sleep(0.1)
            return status(".status.abort") == "true"

        wait_for("The abort", aborted, SECONDS)
        aborted()
        self.delete_namespace(CANARY)
        if wrong := [answer for answer in answers if answer not in old]:
            return f"{len(wrong)} of {len(answers)} requests were not answered by the old pods"
        return Passed(f"the old pods answered all {len(answers)} requests")

    def finished(self, kind: str, name: str) -> str:
        """Wait for a backup or restore. Returns the problem, or ""."""
        phase = partial(self.field, "velero", f"{kind}.velero.io/{name}", ".status.phase")
        self.wait(f"The {kind}", lambda: phase() in {"Completed", "PartiallyFailed", "Failed", "FailedValidation"})
        return "" if phase() == "Completed" else self.field("velero", f"{kind}.velero.io/{name}", ".status")

    def backups(self) -> list[str]:
        """This campaign's backups, oldest first."""
        names = self.field("velero", "backups.velero.io", ".items[*].metadata.name").split()
        return sorted(name for name in names if name.startswith(f"{BACKUP}-"))

    def restore(self, backup: str) -> str:
        if self.field(STORE, f"namespace/{STORE}", ".metadata.name"):
            return "the namespace exists before the restore"
        name = f"{backup}-{int(time.time())}"
        self.site.apply(api_object("velero.io/v1", "Restore", name, "velero", spec={"backupName": backup}))
        if problem := self.finished("restore", name):
            return problem
        # The nodes have only the test image of their own Kubernetes version, and the backup may be older.
        self.site.kubectl("-n", STORE, "set", "image", f"deployment/{STORE}", f"*={self.image}")
        return self.has_content()

    def back_up(self, bucket: str) -> str:
        self.deploy()
        name, spec = f"{BACKUP}-{int(time.time())}", {"includedNamespaces": [STORE]}
        self.site.apply(api_object("velero.io/v1", "Backup", name, "velero", spec=spec))
        if problem := self.finished("backup", name):
            return problem
        return "" if name in s3.entries(self.site.settings, bucket, "backups") else "it is not in the bucket"

    def restored(self, bucket: str = addons.BUCKET) -> str:
        if problem := self.back_up(bucket):
            return problem
        volume = self.field(STORE, f"pvc/{STORE}", ".spec.volumeName")
        node, path = (
            self.field(STORE, "pods", ".items[0].spec.nodeName"),
            self.field(STORE, f"pv/{volume}", ".spec.local.path"),
        )
        self.delete_namespace(STORE)
        self.wait("The deletion of the volume", lambda: not self.field(STORE, f"pv/{volume}", ".metadata.name"))
        self.site.on(node, "test", "-n", path, "-a", "!", "-e", path)
        return self.restore(self.backups()[-1])

    def with_chart(self, version: str, objects: list[Object]) -> tuple[str, str]:
        """Pack a chart. Returns the arguments that add it to the inventory's add-ons."""
        archive = self.site.work / f"{CHART}-{version}.tgz"
        cilium.pack(apps.write_chart(self.site.work / version / CHART, version, objects), CHART, archive)
        entry = {"name": CHART, "version": version, "chart": str(archive), "sha256": file_sha256(archive)}
        entry_with_values = {**entry, "namespace": CHART, "values": {"greeting": "hello"}}
        listed = self.site.work / f"{CHART}-{version}.json"
        listed.write_text(json.dumps({"kube_addons": [*addons.listed(self.site.inventory), entry_with_values]}))
        return "-e", f"@{listed}"

    def pruned(self) -> str:
        data = {"text": "{{ .Values.greeting }} from {{ .Chart.Version }}"}
        kept, old, new = (api_object("v1", "ConfigMap", name, data=data) for name in ("kept", "old", "new"))
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        first = self.with_chart("1.0.0", [kept, old, api_object("v1", "PersistentVolumeClaim", "data", spec=claim)])
        second = self.with_chart("2.0.0", [kept, new])

        def found() -> list[str]:
            names = self.field(CHART, "configmaps,pvc", ".items[*].metadata.name").split()
            return [*sorted(set(names) - {"kube-root-ca.crt"}), self.field(CHART, "configmap/kept", ".data.text")]

        if problem := problem_of(self.site.play("site.yml", *first)):
            return problem
        check = self.site.play("site.yml", *second, "--check")
        if check.status or not re.search(
            rf"prune.{{0,200}}ConfigMap {CHART}/old", check.text, re.IGNORECASE | re.DOTALL
        ):
            return check.problem() or "--check does not name the ConfigMap that is pruned"
        if found() != ["data", "kept", "old", "hello from 1.0.0"]:
            return f"after --check: {found()}"
        if problem := problem_of(self.site.play("site.yml", *second)):
            return problem
        if found() != ["data", "kept", "new", "hello from 2.0.0"]:
            return f"after the change: {found()}"
        self.site.kubectl("-n", CHART, "delete", "pvc/data")
        return self.remove(CHART).problem()

    def remove(self, name: str) -> Run:
        """Run remove_addon as a user would, with the add-on no longer in kube_addons."""
        rest = self.site.work / "rest.json"
        installed = set(self.records()) - {name}
        entries = [entry for entry in addons.listed(self.site.inventory) if entry["name"] in installed]
        rest.write_text(json.dumps({"kube_addons": entries}))
        return self.site.play(REMOVE, "-e", f"@{rest}", "-e", f"addon={name} confirm=kubernetes")

    def removal_refused(self) -> str:
        self.deploy()
        before = self.records()
        for name, reason in (
            ("metallb", "traefik"),
            ("traefik", f"{STORE}/{STORE}"),
            ("local-path", f"{STORE}/{STORE}"),
        ):
            if problem := refused(self.remove(name), reason):
                return f"{name}: {problem}"
        return self.has_content() if self.records() == before else f"the records changed: {self.records()}"

    def etcd_restored(self) -> str:
        self.deploy()
        delete_ingress = partial(self.site.kubectl, "-n", STORE, "delete", "ingress", STORE)
        return self.restore_under_policy(delete_ingress) or self.has_content()

    def restore_under_policy(self, mistake: Callable[[], object]) -> str:
        """Back up etcd, make the mistake, and restore the backup. The policy must be enforced before and after."""
        if problem := self.policy() or self.site.play("backup_etcd").problem():
            return problem
        mistake()
        host, path = newest_backup(self.site, [self.site.admin], "db")
        self.site.on(host, "install", "-D", "-m", "0600", path, SNAPSHOT)
        acknowledgement = RestoreCampaign(self.site).acknowledgement()
        if problem := self.site.play(RESTORE, "-e", f"snapshot={SNAPSHOT}", "-e", acknowledgement).problem():
            return problem
        self.wait("The policy", lambda: not self.policy())
        return problem_of(self.site.play("verify"))

    def removed(self) -> str:
        for name in (STORE, "availability"):
            self.delete_namespace(name)
        if "velero" in self.records():
            self.site.kubectl("-n", "velero", "delete", "restores.velero.io", "--all")
        self.wait("The deletion of the volumes", lambda: not self.site.kubectl("get", "pv", "-o", "name"))
        for name in reversed(addons.ALL):
            if name in self.records() and (problem := self.remove(name).problem()):
                return f"{name}: {problem}"
        kinds = (
            "deployments,daemonsets,services,clusterroles,storageclasses,ingressclasses,"
            "validatingwebhookconfigurations,mutatingwebhookconfigurations,validatingadmissionpolicies"
        )
        left = self.site.kubectl("get", kinds, "-l", "quorum.kubeadm/addon", "--all-namespaces", "-o", "name").split()
        return f"left: {[*left, *self.records()]}" if left or self.records() else self.denial("default", "--privileged")

    def rebuilt(self) -> str:
        """Only the S3 server survives."""
        settings = self.site.settings
        nodes.remove(settings, [name for name, one in containers(settings).items() if one.node.group])
        shutil.rmtree(self.site.inventory / ".kube", ignore_errors=True)
        (self.site.inventory / addons_thanos.INVENTORY_FILE).unlink(missing_ok=True)
        folder = self.site.inventory.relative_to(CHECKOUT)
        variables = [f"LAB_NAME={settings.name}", f"INVENTORY={folder}", f"KUBE_VERSION={KUBE_VERSION}"]
        began = time.monotonic()
        no_files = {addon_files.VARIABLE: ""}
        done = run_command(["make", "lab", "ADDONS=web", *variables], cwd=CHECKOUT, env=no_files, check=False)
        seconds, self.site.version = time.monotonic() - began, KUBE_VERSION
        save_text("addons-make-lab", done.stdout + done.stderr)
        if done.returncode or "verify: passed" not in done.stdout:
            return (done.stdout + done.stderr)[-400:]
        if self.records() != dict.fromkeys(addons.WEB, "applied"):
            return f"the add-on records: {self.records()}"
        return Passed(f"{seconds:.0f} s with the binaries already built")

    def restored_elsewhere(self) -> str:
        names = (*addons.WEB, "velero")
        self.choose(names)
        if problem := self.installed(names):
            return problem
        self.wait("The backup in the bucket", self.backups)
        return self.restore(self.backups()[-1])

    def example(self) -> str:
        self.recreate_machines()
        self.site.version, folder = KUBE_VERSION, self.site.work / "prod"
        vault = addons_example.write(self.site, MACHINES, folder)
        for playbook in ("site.yml", "playbooks/backup_etcd.yml"):
            run = self.site.play(playbook, *vault, inventory=folder)
            if run.status:
                return run.problem()
        if self.records() != dict.fromkeys(addons_example.names(), "applied"):
            return f"the add-on records: {self.records()}"
        return "" if s3.entries(self.site.settings, addons_example.ETCD_BUCKET) else "etcd's bucket is empty"

    def example_restored(self) -> str:
        self.site.version = running_version(self.site)
        return self.policy() or self.restored(addons_example.VELERO_BUCKET)


def rows(site: Site, only: Collection[int], *, reuse: bool) -> Iterator[NumberedStep]:
    """A lab from `make lab` can be reused, and needs `up --monitors` for the Thanos steps."""
    lab = MadeLab(replace(site.settings, monitored=True), MACHINES, site.work)
    return numbered_steps.run(lab, AddonCampaign(lab, reuse=reuse).groups(), only)
