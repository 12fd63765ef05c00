# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install metrics-server as a user would, run `kubectl top`, autoscale, drain a worker, then remove the add-on."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator
from typing import Any

from lab import addons
from lab.releases import release
from lab.shell import say, wait_for
from tests.e2e.support import Run, Site
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.objects import Object, autoscaled
from tests.faults.support.steps import (
    problem_of,
    refused,
)
from tests.lanes import KUBE_VERSION

MACHINES = ("lb1", "cp1", "w1", "w2")
NODES = MACHINES[1:]
NAME = "busy"
MOST = 3
# Metrics are collected every 15 s, and the autoscaler syncs every 15 s.
SCALE_SECONDS = 300.0
BUSY = ["logs-generator", "--log-lines-total=3600000", "--run-duration=1h"]
IDLE = ["pause"]
REMOVAL = re.compile(r"kubectl (delete .*)")
SETUP = (
    "1 load balancer, 1 control plane and 2 workers. metrics-server's image is built from source, and its manifest "
    "has the checksum of the published one."
)


def workload(arguments: list[str]) -> list[Object]:
    """A Deployment whose per-pod load does not depend on the replica count, and its autoscaler."""
    image = release(KUBE_VERSION).test_image
    container = {"name": NAME, "image": image, "args": arguments, "resources": {"requests": {"cpu": "10m"}}}
    cpu = {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "AverageValue", "averageValue": "2m"}}}
    return autoscaled(NAME, container, cpu, MOST)


class MetricsServerCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.site.admin = "cp1"

    def build(self) -> str:
        """Build what only this campaign needs: one extra image and the upstream manifest."""
        self.site.cluster.recreate()
        # Other campaigns use this inventory directory too, so the add-on gets its own.
        addons.prepare(self.site.settings, ["metrics-server"], [KUBE_VERSION], self.site.work)
        return ""

    def play(self, **changed: Any) -> Run:
        return self.site.play("site.yml", "-i", str(self.site.work / addons.INVENTORY_FILE), "-e", json.dumps(changed))

    def unverified(self) -> str:
        run = self.play(kube_kubelet_serving_certificates=False)
        return refused(run, "verifies kubelet certificates", "kube_kubelet_serving_certificates: true")

    def install(self) -> str:
        run = self.play()
        return problem_of(run) or self.row(run, "ok")

    def again(self) -> str:
        return problem_of(self.play(), unchanged=True)

    @staticmethod
    def row(run: Run, status: str) -> str:
        """Check that verify's add-ons row has this status. Returns the problem, or ""."""
        rows = [row for row in run.verify.get("rows", []) if row["check"] == "add-ons"]
        return "" if [row["status"] for row in rows] == [status] else f"verify's rows: {rows}"

    def hosts(self) -> str:
        """The add-on must run as two pods on two workers."""
        path = "jsonpath={.items[*].spec.nodeName}"
        found = self.site.kubectl("-n", "kube-system", "get", "pods", "-l", "k8s-app=metrics-server", "-o", path)
        return "" if sorted(found.split()) == ["w1", "w2"] else f"its pods are on {found}"

    def top(self) -> str:
        """Every node must report metrics."""
        text = self.site.kubectl("top", "nodes")
        say(text)
        known = {line.split()[0]: line.split()[1:] for line in text.splitlines()[1:]}
        missing = [name for name in NODES if not known.get(name, ["<unknown>"])[0].endswith("m")]
        return f"no figures for {', '.join(missing)}" if missing else ""

    def scales_to(self, replicas: int) -> str:
        def scaled() -> bool:
            path = "jsonpath={.spec.replicas}"
            return self.site.kubectl("get", "deployment", NAME, "-o", path) == str(replicas)

        wait_for(f"{replicas} pods", scaled, SCALE_SECONDS, 2.0)
        say(self.site.kubectl("get", "horizontalpodautoscaler", NAME))
        return ""

    def grows(self) -> str:
        self.site.apply(*workload(BUSY))
        return self.scales_to(MOST)

    def shrinks(self) -> str:
        self.site.apply(*workload(IDLE))
        return self.scales_to(1)

    def drained(self) -> str:
        """Drain a worker. One of the two pods is evicted and cannot be rescheduled, so the other must respond."""
        self.site.kubectl("drain", "w1", "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=120s")
        try:
            return self.top()
        finally:
            self.site.kubectl("uncordon", "w1")

    def removed(self) -> str:
        """verify must print the command that removes the add-on, and that command must work."""
        run = self.play(kube_addons=[])
        if problem := problem_of(run) or self.row(run, "warn"):
            return problem
        (row,) = [row for row in run.verify["rows"] if row["check"] == "add-ons"]
        command = REMOVAL.search(row["next_step"])
        if not command:
            return f"no command: {row['next_step']}"
        say(self.site.kubectl(*command[1].split()))
        label = ("-l", "quorum.kubeadm/addon", "--all-namespaces", "-o", "name")
        left = self.site.kubectl("get", "apiservices,deployments,services,clusterroles,serviceaccounts", *label)
        return f"left: {left}" if left else ""

    def steps(self) -> Steps:
        return (
            ("its image and manifest are built, fresh machines started", self.build),
            ("kubelets that nobody can verify: `site` refuses it", self.unverified),
            ("`site` from fresh machines, with metrics-server", self.install),
            ("`site` again: nothing changes", self.again),
            ("its two pods are on two workers", self.hosts),
            ("`kubectl top nodes` has figures of every node", self.top),
            (f"busy pods: an autoscaler makes {MOST} of one", self.grows),
            ("idle pods: it makes one of them", self.shrinks),
            ("a worker is drained: `kubectl top nodes` still answers", self.drained),
            ("out of the list: `verify` says how to remove it, and the command does", self.removed),
        )


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: MetricsServerCampaign(site).steps()}, only)
