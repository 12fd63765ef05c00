# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cuts the power at seeded points of every operation that writes keys, software or data, and just after its success.

The run ends with the cut. Its rerun gets the next cut, and the last rerun must succeed. The campaign stops at the first
failure, and can resume at that step. Once step 12 has passed, the groups from 20 to 70 can run in any order. Steps 80
and 90 replace the lab with HA clusters:

    python3 -m tests.faults power-cuts --keep --points 1-12
    python3 -m tests.faults power-cuts --keep --points 60-63

.build/logs/power-cuts.log has the progress, and power-cuts-NN.log the output of each step's playbooks.
"""

from __future__ import annotations

import contextlib
import json
import re
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.paths import PACKET_FILTER_TABLE
from ansible_collections.quorum.kubeadm.plugins.module_utils.run_lock.host_lock_file import LOCK_FILE
from bench.health import BACKENDS
from lab import faults
from lab.errors import LabError
from tests.e2e.support import Run, Site
from tests.faults.runs.anywhere import LOCKED, last_task
from tests.faults.support import cut_points
from tests.faults.support.cut_points import BACKUPS, PKI, PLANE, PLANES, Awaited, CutPoint, Operation, Window
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import Failed, Passed, StepAction, problem_of
from tests.faults.vms import api_ledger
from tests.faults.vms.vm_cluster import PATIENT, VmCluster
from tests.lanes import KUBE_VERSION

NAME = "power-cuts"
# By default the kernel writes a file back after 30 s, which is less than a closing verify takes on these machines. A
# missing sync would go unnoticed. This setting lasts until the next boot.
WRITEBACK_MINUTES = 15
DELAY_WRITEBACK = f"echo {WRITEBACK_MINUTES * 6000} >/proc/sys/vm/dirty_expire_centisecs"
CONTROL = "/var/lib/lab-control"
WRITE_CONTROL = (
    f"rm -f {CONTROL}-*; echo kept >{CONTROL}-synced; sync {CONTROL}-synced /var/lib; echo lost >{CONTROL}-not"
)
KEYS = f"cd {PKI} && sha256sum ca.crt ca.key etcd/ca.crt etcd/ca.key front-proxy-ca.crt front-proxy-ca.key sa.key"
BACKUP_NAME = re.compile(r"etcd-[\w.-]+-r(\d+)-\d{8}T\d{6}Z")
CONFIRMATION = re.compile(r"confirm=(give-up-[\w,-]+)")
# Prints for each backup set that has a manifest whether all its files match their checksums.
CHECK_BACKUPS = """
import hashlib, json, pathlib, sys
def is_intact(manifest):
    try:
        files = json.loads(manifest.read_text())["files"]
        read = {name: hashlib.sha256(manifest.with_name(name).read_bytes()).hexdigest() for name in files}
    except (OSError, ValueError):
        return False
    return all(read[name] == files[name]["sha256"] for name in files)
print(json.dumps({path.stem: is_intact(path) for path in pathlib.Path(sys.argv[1]).glob("etcd-*.json")}))
"""
ATTEMPTS, RETRY_SECONDS = 3, 20
SETUP = (
    "One control plane and one worker in VMs, installed from the mock upstream's packages by a sudo user. From "
    "step 80 on, the VM is the third control plane of a cluster of containers, installed from the bundle. A cut "
    f"loses a VM's page cache, whose writeback is delayed by {WRITEBACK_MINUTES} minutes. A container only loses its "
    "processes. The rerun after a cut is the next step. No acknowledged write or finished backup may be lost, and "
    "only `rotate_ca` may change a CA."
)


def is_refusal(run: Run) -> bool:
    """Whether the run has failed without a change, or on a lock. The operator then waits, and tries again."""
    has_changed = re.search(r"^\S+ +: ok=\d+ +changed=[1-9]", run.text, re.MULTILINE)
    return bool(run.status) and (LOCKED in " ".join(run.text.lower().split()) or not (has_changed or run.verify))


def backup_problems(finished: Collection[str], found: Mapping[str, bool]) -> list[str]:
    """A backup with a manifest counts as finished too, even if its run was cut."""
    problems = [f"the backup {name} is gone" for name in finished if name not in found]
    return problems + [f"the backup {name} is damaged" for name, is_intact in found.items() if not is_intact]


class PowerCuts:
    def __init__(self, cluster: VmCluster, seed: int) -> None:
        self.cluster, self.site, self.seed = cluster, cluster.site, seed
        self.ledger = api_ledger.Ledger(cluster.directory / "ledger")

    def control(self) -> str:
        self.cluster.power_on()
        self.cluster.on_each(f"{DELAY_WRITEBACK}; {WRITE_CONTROL}")
        faults.kill(self.site.settings, self.cluster.vms())
        self.cluster.boot(self.cluster.vms(), Awaited.SSH)
        found = self.cluster.on_each(f"cat {CONTROL}-* | tr -d '\\0'; rm {CONTROL}-*")
        return "; ".join(f"{name} has {text!r} instead of 'kept'" for name, text in found.items() if text != "kept")

    def prepare(self, operation: Operation) -> contextlib.AbstractContextManager[None]:
        """Get ready for a run. Returns the context in which the writer works."""
        self.cluster.power_on()
        self.cluster.on_each(DELAY_WRITEBACK)
        if operation.playbook != "site" and not self.cluster.state.keys:
            # Another campaign has built the cluster.
            self.check_keys()
        if operation is cut_points.UPGRADE:
            self.cluster.state.version = KUBE_VERSION
            self.cluster.save()
        if operation is not cut_points.RESTORE:
            return self.ledger.writing(self.site.cluster.kubeconfig)
        if not self.cluster.state.restore:
            self.plan_restore()
        # A write during the restore may or may not be rolled back.
        return contextlib.nullcontext()

    def play(self, operation: Operation, point: CutPoint | None = None) -> tuple[Run, str]:
        """Run the operation, and follow the advice of a refusal: wait, or delete a killed run's lock file."""
        options = [*operation.options, *([PATIENT] if operation.verifies else [])]
        if operation is cut_points.RESTORE:
            options += [f"{name}={value}" for name, value in self.cluster.state.restore.items()]
        run, cause = self.cluster.play(operation.playbook, *options, point=point)
        for _attempt in range(ATTEMPTS - 1):
            if cause or not is_refusal(run):
                break
            self.cluster.progress(f"refused: {run.problem()}")
            if LOCK_FILE in run.text:
                self.cluster.on_each(f"rm -f {LOCK_FILE}")
            else:
                time.sleep(RETRY_SECONDS)
            run, cause = self.cluster.play(operation.playbook, *options, point=point)
        return run, cause

    def cut_during(self, operation: Operation, window: Window) -> str:
        point = cut_points.draw(self.seed, operation, window)
        note = f"seed {self.seed}: {point}"
        with self.prepare(operation):
            run, cause = self.play(operation, point)
        if not cause:
            return Failed(run.problem() or "the run ended without reaching the point", note)
        self.cluster.progress(f"last task: {last_task(run.text)}")
        self.cluster.boot(point.machines, window.awaited)
        # From its first start on, the cluster must keep its keys.
        has_started = bool(self.cluster.state.keys) or window.awaited is not Awaited.SSH
        problem = self.check_keys() if has_started and operation is not cut_points.CA_ROTATION else ""
        return Failed(problem, note) if problem else Passed(note)

    def complete(self, operation: Operation) -> str:
        with self.prepare(operation):
            return problem_of(self.play(operation)[0])

    def cut_after(self, operation: Operation, check: Callable[[Run], str], machines: Sequence[str] = ()) -> str:
        """Complete the operation, and cut the power of these machines or of all VMs. They must need no repair."""
        machines = machines or self.cluster.vms()
        with self.prepare(operation):
            run, _cause = self.play(operation)
            if problem := problem_of(run) if operation.verifies else run.problem():
                return problem
            if operation is cut_points.RESTORE:
                # The restored etcd must keep its first write too.
                self.finish_restore()
            faults.kill(self.site.settings, machines)
        self.cluster.boot(machines, Awaited.NODES)
        if not self.cluster.is_serving():
            return "the API has not come back"
        return self.cluster.verify() or check(run) or self.check_keys() or self.check_data()

    def check_keys(self) -> str:
        state, found = self.cluster.state, self.cluster.on(PLANE, KEYS)
        state.keys = state.keys or found
        self.cluster.save()
        changed = [line.split()[1] for line in found.splitlines() if line not in state.keys]
        return f"changed outside a CA rotation: {', '.join(changed)}" if changed else ""

    def check_data(self) -> str:
        with self.site.api() as api:
            lost = self.ledger.lost(api_ledger.stored(api))
        writes = len(self.ledger.acknowledged())
        backups = json.loads(self.site.on(PLANE, "python3", "-c", CHECK_BACKUPS, BACKUPS))
        problems = backup_problems(self.cluster.state.backups, backups)
        problems += [f"{len(lost)} of {writes} acknowledged writes are lost, such as {lost[0]}"] if lost else []
        problems += [] if writes else ["no write was acknowledged"]
        return "; ".join(problems) or Passed(f"writes kept: {writes}; intact backups: {len(backups)}")

    def record_backup(self, run: Run) -> str:
        names = [match[0] for match in BACKUP_NAME.finditer(run.text)]
        if not names:
            return run.problem() or "backup_etcd has not named its backup"
        self.cluster.state.backups[names[-1]] = self.site.version
        self.cluster.save()
        return ""

    def plan_restore(self) -> None:
        """Choose the newest finished backup of this version, write something after it, and preview the restore."""
        state = self.cluster.state
        if self.site.version not in state.backups.values() and (
            problem := self.record_backup(self.play(cut_points.BACKUP)[0])
        ):
            raise LabError(problem)
        with self.site.api() as api:
            self.ledger.write(api, secret=False)
        snapshot = f"{BACKUPS}/{list(state.backups)[-1]}.db"
        preview, _cause = self.cluster.play("restore_etcd", f"snapshot={snapshot}")
        found = CONFIRMATION.search(preview.text)
        if preview.status or not found:
            raise LabError(preview.problem() or "The preview of the restore asks for no confirmation.")
        state.restore = {"snapshot": snapshot, "confirm": found[1]}
        self.cluster.save()

    def finish_restore(self) -> None:
        """Check that the writes after the snapshot are gone, and forget them."""
        name = BACKUP_NAME.search(self.cluster.state.restore["snapshot"])
        assert name
        self.cluster.state.restore = {}
        self.cluster.save()
        discarded = self.ledger.roll_back(int(name[1]))
        with self.site.api() as api:
            if survivors := set(discarded) & set(api_ledger.stored(api)):
                raise LabError(f"The restore has kept {len(survivors)} writes from after the snapshot.")
            self.ledger.write(api, secret=True)

    def accept_new_keys(self, _run: Run) -> str:
        state, found = self.cluster.state, self.cluster.on(PLANE, KEYS)
        if kept := [line.split()[1] for line in found.splitlines() if line in state.keys]:
            return f"not rotated: {', '.join(kept)}"
        state.keys = found
        return ""

    def check_joined_keys(self, _run: Run) -> str:
        is_same = self.cluster.on(cut_points.THIRD_PLANE, KEYS) == self.cluster.on(PLANE, KEYS)
        return "" if is_same else f"{cut_points.THIRD_PLANE} has other keys than {PLANE}"

    def check_filters_and_proxies(self, run: Run) -> str:
        script = f"nft list table {PACKET_FILTER_TABLE} >/dev/null && {BACKENDS}"
        # HAProxy also prints a line for the backend itself.
        wrong = [name for name in PLANES if self.cluster.on(name, script) != str(len(PLANES) + 1)]
        return f"not all backends are up on {', '.join(wrong)}" if wrong else self.check_joined_keys(run)

    def cuts_during(self, operation: Operation) -> list[tuple[str, StepAction]]:
        return [
            (f"cut in `{operation.playbook}`, {window.name}", partial(self.cut_during, operation, window))
            for window in operation.windows
        ]

    def chain(self, operation: Operation, check: Callable[[Run], str] = lambda _run: "") -> Steps:
        name = f"cut just after `{operation.playbook}` has succeeded, and `verify` passes"
        return [*self.cuts_during(operation), (name, partial(self.cut_after, operation, check))]

    def groups(self) -> dict[int, Steps]:
        def holds(_run: Run) -> str:
            return self.cluster.holds()

        return {
            1: [
                ("two fresh VMs, and the mock upstream", self.cluster.create),
                ("control: a cut loses a file that was not synced, and keeps one that was", self.control),
                *self.chain(cut_points.SITE, holds),
            ],
            20: self.chain(cut_points.BACKUP, self.record_backup),
            30: self.chain(cut_points.RESTORE),
            40: self.chain(cut_points.RENEWAL),
            50: self.chain(cut_points.KEY_ROTATION),
            60: self.chain(cut_points.UPGRADE, holds),
            70: [
                *self.cuts_during(cut_points.CA_ROTATION),
                ("`rotate_ca` reaches its pause before the drop", partial(self.complete, cut_points.CA_ROTATION)),
                *self.chain(cut_points.CA_DROP, self.accept_new_keys),
            ],
            80: [
                ("fresh machines for three control planes, the last of them in a VM", self.cluster.create_ha),
                *self.chain(cut_points.JOIN, self.check_joined_keys),
            ],
            90: [
                ("fresh machines with local proxies and the packet filter", self.cluster.create_default),
                *self.cuts_during(cut_points.DEFAULT_SITE),
                (
                    "cut of all control plane nodes just after `site` has succeeded, and `verify` passes",
                    partial(self.cut_after, cut_points.DEFAULT_SITE, self.check_filters_and_proxies, PLANES),
                ),
            ],
        }


def rows(site: Site, only: Collection[int], *, seed: int) -> Iterator[NumberedStep]:
    cluster = VmCluster(site.settings, site.work, NAME)
    return cluster.rows(PowerCuts(cluster, seed).groups(), only)
