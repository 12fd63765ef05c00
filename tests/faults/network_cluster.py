# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with one of the pod networks, a workload on it, and every node that asks this workload."""

from __future__ import annotations

import gzip
import json
import platform
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import bracketed, host_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import CILIUM, FLANNEL
from lab import cilium
from lab.releases import release
from lab.settings import DUAL, IPV6
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, watched
from tests.e2e.workload import NAME, PORT, Workload
from tests.faults.cases import save_output, slug
from tests.faults.steps import StepAction, StepResult, run_steps

Steps = Sequence[tuple[str, StepAction]]
TITLES = {FLANNEL: "flannel", CILIUM: "Cilium"}
FAMILIES = {"": "IPv4", IPV6: "IPv6", DUAL: "both"}
VERSIONS = {"": [4], IPV6: [6], DUAL: [4, 6]}
# Until every node knows the way to pods that have just started.
REACHED_SECONDS = 90.0
# Ten requests of each kind in a second take one of two slow processors: the prober would measure itself.
RATE = 3.0
# The playbooks that change the pod network have a prober of their own.
FEW_REQUESTS = ("-e", "kube_cni_client_rate=2")
# Four nodes that compile Cilium's programs on two slow processors need more than the usual ten minutes.
SETTLE_SECONDS = 1000
ASK = """
import sys, urllib.request
for url in sys.argv[1:]:
    try:
        urllib.request.urlopen(url, timeout=5).read()
    except OSError as exc:
        print(url, exc)
"""
# What the kernel has to have for features of Cilium and flannel: its option, and the feature.
KERNEL = {
    "GENEVE": "Geneve tunnels",
    "INET_ESP": "encryption with IPsec",
    "NETKIT": "netkit devices",
    "NET_SCH_FQ": "the bandwidth manager",
    "WIREGUARD": "encryption with WireGuard",
}


def missing_features(config: str) -> list[str]:
    """What this kernel cannot do. config: its configuration."""
    enabled = {line.partition("=")[0] for line in config.splitlines() if line.endswith(("=y", "=m"))}
    return [feature for option, feature in KERNEL.items() if f"CONFIG_{option}" not in enabled]


def kernel_config() -> str:
    """Of the kernel that all nodes share."""
    packed = Path("/proc/config.gz")
    if packed.exists():
        return gzip.decompress(packed.read_bytes()).decode()
    return Path(f"/boot/config-{platform.release()}").read_text(encoding="utf-8")


def urls(service: Mapping[str, Any], pods: Iterable[Mapping[str, Any]]) -> list[str]:
    """The addresses of the workload, as the API has it: those of its Service, and those of each pod."""
    found = [f"http://{bracketed(address)}/" for address in service["spec"]["clusterIPs"]]
    running = [pod for pod in pods if not pod["metadata"].get("deletionTimestamp")]
    return found + [
        f"http://{host_port(one['ip'], PORT)}/" for pod in running for one in pod["status"].get("podIPs", [])
    ]


def missing_families(found: Collection[str], family: str) -> str:
    """What is wrong with the families of these URLs, "" if nothing is."""
    seen = sorted({6 if "[" in url else 4 for url in found})
    return "" if seen == VERSIONS[family] else f"the workload has addresses of IPv{' and IPv'.join(map(str, seen))}"


class NetworkCluster:
    # Of a table; "" for one that is named by its network and addresses.
    name = ""

    def __init__(self, site: Site, provider: str) -> None:
        self.site = site
        self.provider = provider
        self.workload = Workload(site)
        # The longest time in seconds without an answer of the API, while clients were watched.
        self.gap: float | None = None
        # What they must not have seen.
        self.suffered = ""

    @property
    def title(self) -> str:
        return self.name or f"{TITLES[self.provider]}, {FAMILIES[self.site.settings.family]}"

    def use(self, version: str, network: str = cilium.VERSION) -> None:
        """Build what the next runs need. version: of Kubernetes; network: of Cilium."""
        self.site.version = version
        if self.provider != CILIUM:
            return
        cache, wanted = self.site.settings.cache, release(version)
        cilium.make_cilium_bundle(cache, wanted, network)
        self.site.programs = str(cilium.helm(cache))
        self.site.variables = cilium.variables(cache, wanted, network) | {"verify_timeout": SETTLE_SECONDS}

    def play(self, name: str, playbook: str, *arguments: str) -> Run:
        run = self.site.play(playbook, *GENTLY, *FEW_REQUESTS, *arguments)
        save_output(slug(f"networks {self.title} {name}"), run)
        return run

    def watch(self, name: str, work: Callable[[], str]) -> str:
        """Work while clients ask the API and the workload. Returns the problem of the work itself."""
        with watched(self.site, self.workload, slug(f"networks {self.title} {name}"), RATE) as seen:
            problem = work()
        self.gap, self.suffered = seen.api["longest_gap"], "; ".join(seen.problems)
        return problem

    def run(self, steps: Steps) -> Iterator[tuple[StepResult, float | None]]:
        """Each step with its gap. One in which only clients suffered has failed, but the next ones can still run."""
        for step in run_steps(steps):
            yield replace(step, problem="; ".join(filter(None, [step.problem, self.suffered]))), self.gap
            self.gap, self.suffered = None, ""

    def serve(self, image: str) -> str:
        """Start the workload, with a Service of all families that the cluster has. Returns what cannot reach it."""
        self.workload.start(image)
        self.site.kubectl("patch", "service", NAME, "--patch", '{"spec": {"ipFamilyPolicy": "PreferDualStack"}}')
        return self.unreached()

    def spread(self) -> str:
        """Start its pods again: Kubernetes moves none to a new node. Returns what cannot reach them."""
        self.site.kubectl("rollout", "restart", f"deployment/{NAME}")
        self.site.kubectl("rollout", "status", f"deployment/{NAME}", "--timeout=300s")
        return self.unreached()

    def unreached(self) -> str:
        """Ask the Service and each pod from every node. Returns what fails, "" if nothing does."""
        deadline = time.monotonic() + REACHED_SECONDS
        while True:
            service = json.loads(self.site.kubectl("get", "service", NAME, "-o", "json"))
            pods = json.loads(self.site.kubectl("get", "pods", "-l", f"app={NAME}", "-o", "json"))["items"]
            asked = urls(service, pods)
            nodes = [name for name in self.site.cluster.names if not name.startswith("lb")]
            failed = {name: self.site.on(name, "python3", "-c", ASK, *asked) for name in nodes}
            told = [f"{name}: {' '.join(text.split())}" for name, text in failed.items() if text]
            if not told or time.monotonic() > deadline:
                return "; ".join(told) or missing_families(asked, self.site.settings.family)
            time.sleep(2)
