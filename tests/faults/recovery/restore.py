# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore etcd from a snapshot: with the playbook, with plain commands, with kills, and onto fresh control planes."""

from __future__ import annotations

import json
import re
import subprocess
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.background import in_background
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import read_ledger
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_files import FINAL, LEDGER, load
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.backend_host import SUBNET_FILE
from bench.probing import probing
from lab import faults, nodes, sshkey
from lab.errors import LabError
from lab.podman import exec_argv
from lab.releases import release
from lab.settings import CHECKOUT
from lab.shell import output
from tests.e2e.support import Run, Site, extra_vars
from tests.e2e.workload import NAME, Workload
from tests.faults.recovery import restore_phases
from tests.faults.recovery.restored_ledger import RestoredLedger, check_restored
from tests.faults.support import numbered_steps
from tests.faults.support.cases import ETCDCTL, install, save_text, slug
from tests.faults.support.killing import Point, kill_at
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Passed, outcome, problem_of

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1", "w2")
PLANES = MACHINES[1:4]
CPUS = 1.0
RESTORE, CLUSTER = "playbooks/restore_etcd.yml", "playbooks/restore_cluster.yml"
SNAPSHOT = "/var/backups/etcd/restored.db"
BUMP = 1_000_000_000
# Random values of 1 MB each.
VALUES = 100
VALUE = "head -c 750000 /dev/urandom | base64 -w0"
FILL = "for n in $(seq {values}); do {value} | {etcdctl} put /ballast/$n >/dev/null; done"
SAVE = f"mkdir -p -m 0700 /var/backups/etcd && rm -f {SNAPSHOT} && umask 077 && {ETCDCTL} snapshot save {SNAPSHOT}"
HAPROXY = "echo '{}' | socat - UNIX-CONNECT:/run/haproxy/admin.sock"
DRAIN = HAPROXY.format("set server kube_api/cp1 state drain; set server kube_api/cp3 state drain")
DRAINED = (
    HAPROXY.format("show servers state kube_api") + """ 2>/dev/null | awk '$2 == "kube_api" && $7 != 0 {print $4}'"""
)
ARCHIVE = "tar -C / -cz etc/kubernetes/pki $(cd / && ls -d etc/kubernetes/encryption 2>/dev/null || true)"
FLIP = """
import sys
with open(sys.argv[1], "r+b") as stream:
    stream.seek(5_000_000)
    byte = stream.read(1)[0]
    stream.seek(5_000_000)
    stream.write(bytes([byte ^ 4]))
"""
# playbooks/tasks/restore/copy_snapshot.yml stages a snapshot here while copying it from one machine to the others.
CARRIED = Path.home() / ".ansible" / "quorum-kubeadm"
# Seconds of writes before and after the snapshot.
WRITES = 8.0
# The longest time for which a node's flannel is frozen.
FROZEN_SECONDS = 300
# Both methods are measured again, alternating, because the speed of a shared machine varies.
AGAIN = ("the second time", "the third time")
API_MANIFEST, ADMISSION_FLAG = "/etc/kubernetes/manifests/kube-apiserver.yaml", "--admission-control-config-file"
POD_SECURITY = json.dumps(
    {
        "kube_control_plane_pod_security": {
            "defaults": {"enforce": "baseline"},
            "exemptions": {"namespaces": ["kube-flannel"]},
        }
    }
)
PLAYBOOK, SCRIPT = "restore_etcd.yml", "the bare commands"
POINTS = (
    Point("the snapshot is brought to the members", r"TASK .*copy_snapshot \| Copy the snapshot to the host", 0.5),
    Point("it is restored beside the data", r"TASK .*restore_prepare \| Restore the snapshot", 1.0),
    Point("the control planes are stopped", r"TASK .*stop_static_pods \| Stop", 3.0),
    Point("the data are put into their place", r"TASK .*restore_activate \| Activate", 0.7),
    Point("etcd starts", r"TASK .*Restore \| Wait", 1.0),
    Point(
        "the API servers start",
        r"TASK .*Control plane nodes \| Start the control plane|TASK .*start_static_pods \| Start",
        2.0,
        2,
    ),
)
SETUP = (
    "1 load balancer, 3 control planes and 2 workers, with 100 MB in etcd. The prober writes ten times a second "
    "through the VIP, on new and on persistent connections. Every write that was acknowledged before the snapshot "
    "must survive, and no later one without those before it. All members must have the same hash, and the workload's "
    "pods must be the same."
)


@dataclass(frozen=True)
class Timing:
    """The seconds from the start of a restore to the first write through the VIP, in total and by phase."""

    first: float
    phases: dict[str, float]


def comparison(playbook: Sequence[Timing], script: Sequence[Timing]) -> str:
    """The medians of both methods. docs/reference/figures.yml reads this text."""
    ours, bare = (median(timing.first for timing in timings) for timings in (playbook, script))
    text = (
        f"To the first write the playbook took {ours:.0f} s, {ours / bare:.2f} times as long as {SCRIPT} with "
        f"{bare:.0f} s. Medians of {len(playbook)} and {len(script)}."
    )
    for name, timings in ((PLAYBOOK, playbook), (SCRIPT, script)):
        seconds = {phase: median(timing.phases.get(phase, 0) for timing in timings) for phase in timings[0].phases}
        phases = ", ".join(f"{phase} {value:.0f} s" for phase, value in seconds.items())
        text += f" Median phases of {name}, until the first write: {phases}."
    return text


class RestoreCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.timings: dict[str, list[Timing]] = {PLAYBOOK: [], SCRIPT: []}
        # The latest restore's seconds, in total and until the first write.
        self.seconds = self.first = 0.0

    def play(self, *words: str, playbook: str = RESTORE, callback: str = "default") -> Run:
        """Run the playbook with these extra variables."""
        return self.site.play(playbook, *extra_vars(*words), callback=callback)

    def build(self) -> str:
        """Install a cluster with a workload and 100 MB in etcd."""
        return install(self.site) or self.furnish()

    def furnish(self) -> str:
        """Start the workload and write the data."""
        image = release(self.site.version).test_image
        Workload(self.site).start(image)
        self.site.on("cp1", "sh", "-c", FILL.format(values=VALUES, value=VALUE, etcdctl=ETCDCTL))
        return ""

    def containers(self) -> Any:
        """The workload's pods, with their containers and start times."""
        pods = json.loads(self.site.kubectl_from("cp1", "get", "pods", "-l", f"app={NAME}", "-o", "json"))["items"]
        return sorted(
            (
                pod["metadata"]["name"],
                pod["metadata"]["uid"],
                pod["status"]["containerStatuses"][0]["containerID"],
                pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"],
            )
            for pod in pods
        )

    def acknowledgement(self, *given: str) -> str:
        """The acknowledgement that the plan asks for. The plan must change nothing."""
        run = self.play(f"snapshot={SNAPSHOT}", *given)
        found = re.search(r"confirm=(\S+)", run.text)
        if run.status or run.changed() or not found:
            raise LabError(f"the plan: status {run.status}, changed {run.changed()}: {run.problem()}")
        return f"confirm={found.group(1)}"

    def same_hash(self) -> str:
        """Compare the members' hashes at the newest revision that all of them have, because writes continue."""
        asked, revision = f"{ETCDCTL} endpoint hashkv --cluster -w json", 0
        for _look in range(2):
            rows = json.loads(self.site.on("cp1", "sh", "-c", f"{asked} --rev {revision}"))
            revision = min(row["HashKV"]["header"]["revision"] for row in rows)
        hashes = {(row["HashKV"]["hash"], row["HashKV"]["header"]["cluster_id"]) for row in rows}
        return (
            ""
            if len(rows) == len(PLANES) and len(hashes) == 1
            else f"the members have different data: {sorted(hashes)}"
        )

    def watched(self, name: str, act: Callable[[], str], prepare: Callable[[], str] = lambda: "") -> str:
        """Take a snapshot and run the action during continuous writes, then check the ledger of writes."""
        out = self.site.cluster.work / "probes" / slug(name)
        pods = self.containers()
        with probing(self.site.cluster, out, 10.0, ("write",), ("--goes-back",)):
            time.sleep(WRITES)
            taken = time.monotonic()
            self.site.on("cp1", "sh", "-c", SAVE)
            time.sleep(WRITES)
            problem = prepare()
            began = time.monotonic()
            problem = problem or act()
            self.seconds = time.monotonic() - began
            time.sleep(WRITES)
            problem = problem or self.same_hash()
        found: RestoredLedger = check_restored(read_ledger(out / LEDGER), load(out / FINAL), taken, began, BUMP)
        problems = [problem, *found.problems]
        problems += ["the workload's pods were replaced"] if not problem and self.containers() != pods else []
        self.first = round(found.first - began, 1) if found.first else 0.0
        note = f"first write after {self.first:.0f} s; {found.before} writes kept, {found.given_up} discarded"
        return outcome(problems, note)

    def by_playbook(self, which: str = "") -> str:
        """Restore with the playbook."""
        words: list[str] = []
        printed: list[str] = []

        def read_plan() -> str:
            words.append(self.acknowledgement())
            return ""

        def act() -> str:
            run = self.play(f"snapshot={SNAPSHOT}", *words, callback="quorum.kubeadm.progress")
            printed.append(run.text)
            return run.problem()

        result = self.watched(f"{PLAYBOOK}{which}", act, read_plan)
        phases = restore_phases.of_playbook("".join(printed), self.seconds, self.first)
        self.timings[PLAYBOOK].append(Timing(self.first, phases))
        return result

    def by_script(self, which: str = "") -> str:
        """Restore with the plain commands in bench/restore.sh."""
        printed: list[str] = []

        def act() -> str:
            script = [str(CHECKOUT / "bench" / "restore.sh"), str(self.site.cluster.machines()), "cp1", SNAPSHOT]
            env = {"SSH_KEY": str(sshkey.ensure(self.site.settings)), "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
            done = subprocess.run(script, env=env, capture_output=True, text=True, timeout=900, check=False)
            printed.append(done.stdout)
            save_text("restore-script", done.stdout + done.stderr)
            return f"status {done.returncode}: {done.stderr[-300:]}" if done.returncode else ""

        result = self.watched(f"{SCRIPT}{which}", act)
        self.timings[SCRIPT].append(Timing(self.first, restore_phases.of_script("".join(printed), self.first)))
        return result

    def compare(self) -> str:
        if not all(self.timings.values()):
            return "this run has not timed both methods"
        return Passed(comparison(self.timings[PLAYBOOK], self.timings[SCRIPT]))

    def again(self) -> str:
        """Running the same command again must not lose newer writes."""
        run = self.play(f"snapshot={SNAPSHOT}", "confirm=give-up-nothing-after-revision-0")
        problem = run.problem() or (f"changed {run.changed()}" if run.changed() else "")
        if not problem and "There is nothing to do" not in run.text:
            problem = "the run does not say that there is nothing to do"
        return problem

    def damaged(self) -> str:
        """A flipped bit and a truncated file must be refused before anything is stopped."""
        problems = []
        bad = "/var/backups/etcd/bad.db"
        for how in (["python3", "-c", FLIP, bad], ["truncate", "-s", "-4096", bad]):
            self.site.on("cp1", "cp", SNAPSHOT, bad)
            self.site.on("cp1", *how)
            run = self.play(f"snapshot={bad}", "confirm=x")
            if not run.status or run.changed() or "no usable snapshot" not in " ".join(run.text.split()):
                problems.append(f"{how[0]}: status {run.status}, changed {run.changed()}")
        self.site.on("cp1", "rm", bad)
        return outcome(problems)

    def killed(self) -> str:
        """Kill the restore at every point, resuming with the same command each time."""
        told: list[str] = []

        def act() -> str:
            words = self.acknowledgement()
            given = ("-e", f"snapshot={SNAPSHOT}", "-e", words)
            for point in POINTS:
                if not kill_at(self.site, RESTORE, point, *given).reached:
                    told.append(f"the run ended before this point: {point.name}")
            return self.play(f"snapshot={SNAPSHOT}", words).problem()

        result = self.watched("killed", act)
        # A snapshot contains every Secret, so a kill during the copy must not leave it on the controller.
        told += [f"left on the controller: {path}" for path in CARRIED.glob("*-snapshot")]
        return outcome([result, *told]) if told else result

    def from_nothing(self) -> str:
        """Replace all control planes with fresh machines, keeping only a snapshot and a PKI archive.

        Interrupted runs have left two API servers drained in HAProxy, including the one that is restored first.
        """
        work, pods, running = self.site.work, self.containers(), self.running()
        self.site.on("cp1", "sh", "-c", SAVE)
        for name, script in (("snapshot.db", f"cat {SNAPSHOT}"), ("pki.tar.gz", ARCHIVE)):
            self.site.save(work / name, "cp1", script)
        self.site.on("lb1", "sh", "-c", DRAIN)
        if (drained := self.drained()) != ["cp1", "cp3"]:
            raise LabError(f"HAProxy has drained {drained} instead of cp1 and cp3")
        nodes.recreate(self.site.settings, list(PLANES))
        words = f"confirm=lost-{','.join(PLANES)}"
        given = (f"snapshot={work / 'snapshot.db'}", f"pki_archive={work / 'pki.tar.gz'}", words)
        run = self.play(*given, playbook=CLUSTER)
        problem = problem_of(run) or self.same_hash()
        if not problem and self.containers() != pods:
            problem = "the workload's pods were replaced"
        if not problem and (after := self.running()) != running:
            problem = f"processes of the workload were restarted: {running} became {after}"
        if not problem and (drained := self.drained()):
            problem = f"still drained in HAProxy: {drained}"
        return problem

    def drained(self) -> list[str]:
        return self.site.on("lb1", "sh", "-c", DRAINED).split()

    def changed_settings(self) -> str:
        """A control plane that joins after the restore must get a flag that is newer than the snapshot."""
        self.site.on("cp1", "sh", "-c", SAVE)
        planes = f"nodes={','.join(PLANES)}"
        problem = self.play(planes, POD_SECURITY, playbook="playbooks/rolling_restart.yml").problem()
        problem = problem or self.play(f"snapshot={SNAPSHOT}", self.acknowledgement()).problem()
        replaced = ("nodes=cp3", "replace_anew=true", POD_SECURITY)
        problem = problem or self.play(*replaced, playbook="playbooks/replace_node.yml").problem()
        if not problem and ADMISSION_FLAG not in self.site.on("cp3", "cat", API_MANIFEST):
            problem = f"cp3 runs without {ADMISSION_FLAG}"
        return problem

    def replaced_worker(self) -> str:
        """The other worker's flannel is frozen while the subnet changes back, as if it were slow to reconnect."""
        self.site.on("cp1", "sh", "-c", SAVE)
        subnet = self.subnet("w1")
        nodes.recreate(self.site.settings, ["w1"])
        if problem := self.play("nodes=w1", playbook="playbooks/replace_node.yml").problem():
            return problem
        if self.subnet("w1") == subnet:
            raise LabError(f"w1 has got its previous subnet {subnet} again")

        def thaw_flannel() -> None:
            try:
                polling.wait(lambda: self.subnet("w1") != subnet, FROZEN_SECONDS)
            finally:
                faults.signal_process(self.site.settings, "w2", "flanneld", "CONT")

        words = self.acknowledgement()
        faults.signal_process(self.site.settings, "w2", "flanneld", "STOP")
        thawed = in_background(thaw_flannel)
        problem = self.play(f"snapshot={SNAPSHOT}", words).problem()
        thawed.result()
        return problem or problem_of(self.play(playbook="playbooks/verify.yml"))

    def subnet(self, node: str) -> str:
        """The one that flannel uses."""
        return self.site.on(node, "grep", "^FLANNEL_SUBNET=", SUBNET_FILE).partition("=")[2].strip()

    def reconciled(self) -> str:
        """The first run may find the annotations of a flannel that has restarted since the restore."""
        runs = [self.play(playbook="playbooks/reconcile.yml") for _run in range(2)]
        changed = runs[-1].changed()
        return outcome([*(run.problem() for run in runs), f"the second run changed {changed}" if changed else ""])

    def running(self) -> dict[str, list[str]]:
        """The workload's processes on the workers, with their start times.

        Verify's probe pods run the same server and can outlive the playbook, but they have no shutdown delay.
        """
        pids = "pgrep -f '[n]etexec .*--delay-shutdown' || true"
        script = f"for p in $({pids}); do echo $p $(cut -d' ' -f22 /proc/$p/stat); done"
        told = {name: output(exec_argv(self.site.settings, name, ["sh", "-c", script])) for name in ("w1", "w2")}
        if not any(told.values()):
            raise LabError("the workers run no process of the workload")
        return {name: sorted(text.splitlines()) for name, text in told.items()}

    def steps(self) -> Steps:
        methods = ((PLAYBOOK, self.by_playbook), (SCRIPT, self.by_script))
        return [
            ("a cluster with 100 MB in etcd", self.build),
            (PLAYBOOK, self.by_playbook),
            ("the same snapshot again, with an outdated confirmation: nothing changes", self.again),
            ("a flipped bit, and a truncated file: refused, nothing changes", self.damaged),
            (SCRIPT, self.by_script),
            *((f"{name}, {which}", partial(restore, f", {which}")) for which in AGAIN for name, restore in methods),
            (f"killed {len(POINTS)} times, then finished by the same command", self.killed),
            ("`restore_cluster` onto fresh control planes, two of them drained; the pods survive", self.from_nothing),
            ("a snapshot from before a new flag: the next control plane joins with the flag", self.changed_settings),
            ("the playbook compared with the bare commands", self.compare),
        ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    campaign = RestoreCampaign(site)
    replaced = [
        ("a snapshot from before a worker's replacement: all nodes reach its pods", campaign.replaced_worker),
        ("a repeated `reconcile` changes nothing", campaign.reconciled),
    ]
    return numbered_steps.run(site, {1: campaign.steps(), 21: replaced}, only)
