# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Destroy two of three control planes during writes, recover, and then lose each kind of machine on that cluster.

Every write that the survivor received must be preserved.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial

from ansible_collections.quorum.kubeadm.plugins.module_utils.drills import probe_files
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.ledger import (
    AcknowledgedWrite,
    numbers,
    read_ledger,
)
from lab import faults, nodes
from tests.e2e.support import Site
from tests.e2e.upgrading import watched
from tests.faults.nodes.losses import LossCampaign, gap_within
from tests.faults.support import numbered_steps
from tests.faults.support.cases import containers
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import outcome
from tests.lanes import KUBE_VERSION_BEFORE

RECOVER = "playbooks/recover_quorum.yml"
SURVIVOR, DESTROYED = "cp1", ("cp2", "cp3")
# By this time, a leader without followers has stepped down and stopped writing.
STILL_SECONDS = 5.0
# Finds the prober's writes in the raw bytes of the survivor's log, independently of the reader that the recovery uses.
LOG_SCRIPT = r"""
import glob, json, re
found = {}
for path in sorted(glob.glob("/var/lib/etcd/member/wal/*.wal")):
    data = open(path, "rb").read()
    for match in re.finditer(rb"/registry/configmaps/lab-probe/probe-(new|kept).{0,2000}?written\x12", data, re.S):
        at, size, shift, byte = match.end(), 0, 0, 128
        while byte > 127:
            byte = data[at]
            size |= (byte & 127) << shift
            at, shift = at + 1, shift + 7
        last = re.split(rb"[,-]", data[at:at + size])[-1]
        found.setdefault(match.group(1).decode(), set()).add(int(last or 0))
print(json.dumps({stream: sorted(numbers) for stream, numbers in found.items()}))
"""
SETUP = (
    "2 load balancers, 3 control planes and 2 workers, each limited to one core. Four clients read or write ten times "
    "a second through the VIP, and another calls a Deployment. A minute after a loss, a fresh machine is there and "
    "one command runs. The survivor's writes are read from the raw bytes of its log, and the workers' containers must "
    "survive the recovery."
)


def compare_writes(
    acks: Iterable[AcknowledgedWrite], received: Mapping[str, Sequence[int]], final: Mapping[str, str]
) -> tuple[int, list[str]]:
    """The number of acknowledged writes that only the destroyed machines had, and the problems.

    received: the numbers of the writes in the survivor's log, by stream.
    final: the numbers in the cluster at the end, by stream, such as `1-4,6`.
    """
    only_there, wrong = 0, []
    for ack in acks:
        if ack.stream in final and ack.seq in numbers(final[ack.stream]):
            continue
        if ack.stream not in final or ack.seq in received.get(ack.stream, ()):
            wrong.append(f"{ack.stream}: write {ack.seq}, acknowledged and received by the survivor, is lost")
        else:
            only_there += 1
    return only_there, wrong


class QuorumLossCampaign:
    def __init__(self, losses: LossCampaign) -> None:
        self.losses = losses
        self.site = losses.site

    def steps(self) -> Steps:
        losses = self.losses
        joins = [
            (f"{name} is replaced", partial(losses.case, f"join {name}", partial(self.join, name), limits=(4.0, 4.0)))
            for name in DESTROYED
        ]
        return [
            ("`site` installs the cluster, and a workload starts", lambda: losses.install() or losses.serve()),
            ("two control planes are destroyed, and `recover_quorum` recovers from the third", self.recovered),
            *joins,
            ("`site` passes", lambda: self.site.play("site.yml").problem() or losses.serve()),
            *losses.stacked_steps(),
        ]

    def join(self, name: str) -> str:
        """Replace one control plane. After the last replacement, verify must report a complete cluster."""
        run = self.losses.work("playbooks/replace_node.yml", "-e", f"nodes={name}")
        return self.losses.settled(run) if name == DESTROYED[-1] else ""

    def recovered(self) -> str:
        """Destroy the control planes, read the plan and recover. The gap runs from the command to the first write."""
        self.site.admin = SURVIVOR
        before = containers(self.site)
        with watched(self.site, self.losses.workload, "quorum-lost") as seen:
            time.sleep(10)
            faults.kill(self.site.settings, list(DESTROYED))
            time.sleep(STILL_SECONDS)
            received = json.loads(self.site.on(SURVIVOR, "python3", "-c", LOG_SCRIPT))
            nodes.remove(self.site.settings, DESTROYED)
            plan = self.losses.play(RECOVER, "-e", f"lost_nodes={','.join(DESTROYED)}")
            acknowledgement = re.search(r"confirm=(\S+)", plan.text)
            began = time.monotonic()
            problem = (
                "recover_quorum did not ask for an acknowledgement" if not acknowledgement or plan.changed() else ""
            )
            if acknowledgement:
                run = self.losses.play(
                    RECOVER, "-e", f"survivor={SURVIVOR}", "-e", f"lost_nodes={','.join(DESTROYED)}",
                    "-e", f"confirm={acknowledgement[1]}",
                )  # fmt: skip
                problem = problem or run.problem()
            ended = time.monotonic()
            # Keep writing, to confirm that the objects are still writable.
            time.sleep(10)
        out = seen.out
        probes = probe_files.load_lines(out / probe_files.PROBES)
        only_there, wrong = compare_writes(
            read_ledger(out / probe_files.LEDGER), received, probe_files.load(out / probe_files.FINAL)
        )
        after = containers(self.site)
        wrong += [f"{pod} was {found}, is {after.get(pod)}" for pod, found in before.items() if after.get(pod) != found]
        wrong += seen.unserved
        wrong += [] if received else ["no write was found in the survivor's log, so nothing was tested"]
        started = probe_files.load(out / probe_files.META)["started"]
        note = (
            f"gap of the loss {gap_within(probes, started, began)} s; the recovery took {ended - began:.0f} s, with a "
            f"gap of {gap_within(probes, began, ended)} s; {only_there} of {seen.api['ledger']['acknowledged']} "
            f"acknowledged writes were only on the destroyed machines; {len(before)} pods were on the workers"
        )
        self.losses.blank(*DESTROYED)
        return outcome([problem, *wrong], note, is_recoverable=not problem)


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    site.version = KUBE_VERSION_BEFORE
    return numbered_steps.run(site, {1: QuorumLossCampaign(LossCampaign(site)).steps()}, only)
