# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the zone examples from docs/examples, then power off a whole zone and bring it back."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.node import is_ready
from lab import faults
from lab.errors import LabError
from lab.settings import CHECKOUT
from lab.shell import wait_for
from tests.e2e.support import Site
from tests.e2e.workload import Workload
from tests.faults.support import numbered_steps
from tests.faults.support.numbered_steps import NumberedStep, Steps
from tests.faults.support.steps import problem_of

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1", "w2", "w3")
CPUS = 1.0
FOLDER = CHECKOUT / "docs" / "examples"
# The number of pods in each example.
EXAMPLES = {"web": 6, "store": 3}
# The client and kubectl run on control planes in the other zones.
LOST, LOST_MACHINES = "zone-c", ("cp3", "w3")
REQUESTS = 40
# The limit for a client in another zone. One request may be in flight to a pod that is being replaced.
LONGEST_GAP = 1.0
# Time allowed for the nodes to be marked as lost, their pods evicted and the replacements serving.
REPLACED_SECONDS = 300
ASK = """
import sys, urllib.request
for _number in range(int(sys.argv[2])):
    print(urllib.request.urlopen(sys.argv[1], timeout=2).read().decode())
"""
SETUP = (
    "1 load balancer, and a control plane and a worker in each of three zones. The examples are those of "
    "`docs/examples`, unchanged."
)


@dataclass(frozen=True)
class PlacedPod:
    name: str
    zone: str  # "" until the pod is scheduled
    ready: bool


def placed(pods: Collection[dict[str, Any]], zones: dict[str, str]) -> list[PlacedPod]:
    """The pods from an API listing, except terminating ones. `zones` maps nodes to zones."""
    return [
        PlacedPod(pod["metadata"]["name"], zones.get(pod["spec"].get("nodeName", ""), ""), is_ready(pod))
        for pod in pods
        if not pod["metadata"].get("deletionTimestamp")
    ]


def spread_problem(pods: Collection[PlacedPod], expected: dict[str, int]) -> str:
    """Check the spread of the pods. `expected` is the number of ready pods that each zone should have."""
    ready = Counter(pod.zone for pod in pods if pod.ready)
    return "" if ready == Counter(expected) else f"ready by zone: {dict(sorted(ready.items()))} instead of {expected}"


@dataclass
class ZoneCampaign:
    site: Site
    zones: dict[str, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        # Both run in zones that stay up.
        self.client = Workload(self.site, "cp1", "web")

    def steps(self) -> Steps:
        return [
            ("`site` from fresh machines in three zones", self.build),
            ("both examples run, spread evenly", self.apply),
            ("a client in each zone is served in its own zone", self.near),
            ("the budget lets one member of three go, and refuses the second", self.budget),
            (f"{LOST} loses its power: a client elsewhere waits {LONGEST_GAP:g} s at most", self.lose),
            ("the web server's pods run in the other zones, the lost member waits", self.replaced),
            ("the zone is back, the member too; after a restart the web server is spread again", self.back),
        ]

    def build(self) -> str:
        self.site.cluster.recreate()
        run = self.site.play("site.yml")
        nodes = self.site.get("nodes")["items"]
        self.zones = {
            node["metadata"]["name"]: node["metadata"]["labels"].get("topology.kubernetes.io/zone", "")
            for node in nodes
        }
        return problem_of(run)

    def pods(self, name: str) -> list[PlacedPod]:
        listed = self.site.get("pods", "-l", f"app={name}")["items"]
        return placed(listed, self.zones)

    def settled(self, name: str, expected: dict[str, int], seconds: int = 120) -> str:
        """Wait until the pods are spread as expected."""
        try:
            wait_for(f"the pods of {name}", lambda: not spread_problem(self.pods(name), expected), seconds, pause=2)
        except LabError:
            return f"{name}: {spread_problem(self.pods(name), expected)}"
        return ""

    def apply(self) -> str:
        for name in EXAMPLES:
            self.feed((FOLDER / f"zones-{name}.yml").read_text(encoding="utf-8"), "apply", "-f", "-")
        every = sorted(set(self.zones.values()))
        found = [self.settled(name, dict.fromkeys(every, count // 3)) for name, count in EXAMPLES.items()]
        return "; ".join(filter(None, found))

    def feed(self, text: str, *words: str) -> str:
        """Run kubectl with this text on standard input."""
        script = 'printf %s "$1" | { shift; kubectl --kubeconfig /etc/kubernetes/admin.conf "$@"; }'
        return self.site.on(self.site.admin, "sh", "-c", script, "x", text, *words)

    def near(self) -> str:
        """Requests must stay within the zone. A node routes its own requests the same way as those of its pods."""
        address = self.client.reach()
        zones = {pod.name: pod.zone for pod in self.pods("web")}
        problems = []
        for node in ("w1", "w2", "w3"):
            told = self.site.on(node, "python3", "-c", ASK, f"http://{address}/hostname", str(REQUESTS)).split()
            served = {zones.get(name, name) for name in told}
            if served != {self.zones[node]}:
                problems.append(f"{node} in {self.zones[node]} was served by {sorted(served)}")
        return "; ".join(problems)

    def budget(self) -> str:
        """Test the disruption budget through the eviction API, as a drain would."""
        refusal = ""
        for name in ("store-0", "store-1"):
            body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": "default"}}
            path = f"/api/v1/namespaces/default/pods/{name}/eviction"
            try:
                self.feed(json.dumps(body), "create", "--raw", path, "-f", "-")
            except LabError as exc:
                refusal = str(exc)
                if name == "store-0":
                    return f"the first one was refused: {refusal}"
        if "disruption budget" not in refusal:
            return f"the second one was not refused by the budget: {refusal or 'it went'}"
        return self.settled("store", dict.fromkeys(sorted(set(self.zones.values())), 1))

    def lose(self) -> str:
        asking = self.client.ask()
        try:
            time.sleep(5)
            faults.kill(self.site.settings, LOST_MACHINES)
            # Wait until every node knows that those pods are gone, and a little longer.
            time.sleep(90)
            told = self.client.told()
        finally:
            self.client.leave(asking)
        if told["asked"] < REQUESTS:
            return f"the client asked only {told['asked']} times"
        return f"a client waited {told['worst']} s: {told['failed'][:2]}" if told["worst"] > LONGEST_GAP else ""

    def replaced(self) -> str:
        left = sorted(set(self.zones.values()) - {LOST})
        problem = self.settled("web", dict.fromkeys(left, 3), REPLACED_SECONDS)
        return problem or self.settled("store", dict.fromkeys(left, 1))

    def back(self) -> str:
        faults.start(self.site.settings, LOST_MACHINES)
        every = sorted(set(self.zones.values()))
        problem = self.settled("store", dict.fromkeys(every, 1), REPLACED_SECONDS)
        if problem:
            return problem
        # Kubernetes does not rebalance running pods.
        self.site.kubectl("rollout", "restart", "deployment/web")
        self.site.kubectl("rollout", "status", "deployment/web", "--timeout=180s")
        return self.settled("web", dict.fromkeys(every, 2)) or problem_of(self.site.play("verify"))


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: ZoneCampaign(site).steps()}, only)
