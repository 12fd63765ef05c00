# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with one of the pod networks and a workload that is probed from every node."""

from __future__ import annotations

import gzip
import platform
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common import polling
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import bracketed, host_port
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.settings import CILIUM, FLANNEL
from lab import cilium
from lab.releases import release
from lab.settings import DUAL, IPV6
from tests.e2e.support import Run, Site
from tests.e2e.upgrading import GENTLY, watched
from tests.e2e.workload import NAME, PORT, Workload
from tests.faults.support.cases import slug
from tests.faults.support.steps import StepAction, outcome

TITLES = {FLANNEL: "flannel", CILIUM: "Cilium"}
FAMILIES = {"": "IPv4", IPV6: "IPv6", DUAL: "dual-stack"}
VERSIONS = {"": [4], IPV6: [6], DUAL: [4, 6]}
# Time allowed for every node to get routes to newly started pods.
REACHED_SECONDS = 90.0
# Ten requests per second of each kind would saturate one of two slow CPUs, and the prober would measure itself.
RATE = 3.0
# The playbooks that change the pod network run their own prober.
FEW_REQUESTS = ("-e", "kube_cni_client_rate=2")
# Four nodes compiling Cilium's BPF programs on two slow CPUs need more than the usual ten minutes.
SETTLE_SECONDS = 1000
ASK = """
import sys, urllib.request
for url in sys.argv[1:]:
    try:
        urllib.request.urlopen(url, timeout=5).read()
    except OSError as exc:
        print(url, exc)
"""
# Kernel options that Cilium and flannel features depend on, each with the feature that needs it.
KERNEL = {
    "GENEVE": "Geneve tunnels",
    "INET_ESP": "encryption with IPsec",
    "NETKIT": "netkit devices",
    "NET_SCH_FQ": "the bandwidth manager",
    "WIREGUARD": "encryption with WireGuard",
}


def missing_features(config: str) -> list[str]:
    """The features that a kernel with this configuration does not support."""
    enabled = {line.partition("=")[0] for line in config.splitlines() if line.endswith(("=y", "=m"))}
    return [feature for option, feature in KERNEL.items() if f"CONFIG_{option}" not in enabled]


def kernel_config() -> str:
    """The configuration of the kernel that all nodes share."""
    packed = Path("/proc/config.gz")
    if packed.exists():
        return gzip.decompress(packed.read_bytes()).decode()
    return Path(f"/boot/config-{platform.release()}").read_text(encoding="utf-8")


def urls(service: Mapping[str, Any], pods: Iterable[Mapping[str, Any]]) -> list[str]:
    """The workload's addresses according to the API: those of its Service and those of each pod."""
    found = [f"http://{bracketed(address)}/" for address in service["spec"]["clusterIPs"]]
    running = [pod for pod in pods if not pod["metadata"].get("deletionTimestamp")]
    return found + [
        f"http://{host_port(one['ip'], PORT)}/" for pod in running for one in pod["status"].get("podIPs", [])
    ]


def missing_families(found: Collection[str], family: str) -> str:
    """Check the IP families of these URLs. Returns the problem, or ""."""
    seen = sorted({6 if "[" in url else 4 for url in found})
    return "" if seen == VERSIONS[family] else f"the workload has addresses of IPv{' and IPv'.join(map(str, seen))}"


class NetworkCluster:
    # The cluster's name, or "" if it is named after its pod network and IP families.
    name = ""
    machines: tuple[str, ...] = ("lb1", "cp1", "cp2", "cp3", "w1")

    def __init__(self, site: Site, provider: str) -> None:
        self.site = site
        self.provider = provider
        self.workload = Workload(site)
        # The longest API gap in seconds while clients were being monitored.
        self.gap: float | None = None
        # Any unacceptable disruption that those clients saw.
        self.suffered = ""

    @property
    def title(self) -> str:
        return self.name or f"{TITLES[self.provider]}, {FAMILIES[self.site.settings.family]}"

    def use(self, version: str, network: str = cilium.VERSION) -> None:
        """Build what the next runs need. `version` is the Kubernetes version and `network` the Cilium version."""
        self.site.version = version
        if self.provider != CILIUM:
            return
        cache, wanted = self.site.settings.cache, release(version)
        cilium.make_cilium_bundle(cache, wanted, network)
        self.site.programs = str(cilium.helm(cache))
        self.site.variables = cilium.variables(cache, wanted, network) | {"verify_timeout": SETTLE_SECONDS}

    def play(self, playbook: str, *arguments: str) -> Run:
        return self.site.play(playbook, *GENTLY, *FEW_REQUESTS, *arguments)

    def watch(self, name: str, work: Callable[[], str]) -> str:
        """Do the work while clients probe the API and the workload. Returns only the work's own problem."""
        with watched(self.site, self.workload, slug(f"networks {self.title} {name}"), RATE) as seen:
            problem = work()
        self.gap, self.suffered = seen.api["longest_gap"], "; ".join(seen.problems)
        return problem

    def step(self, action: StepAction) -> str:
        """Run a step and note its gap. A step that only disrupted clients fails, but later steps still run."""
        self.gap, self.suffered = None, ""
        problem = action()
        note = "" if self.gap is None else f"gap {self.gap} s"
        return outcome([problem, self.suffered], note, is_recoverable=not problem)

    def serve(self, image: str) -> str:
        """Start the workload with a Service for all of the cluster's IP families. Returns any connectivity failures."""
        self.workload.start(image)
        self.site.kubectl("patch", "service", NAME, "--patch", '{"spec": {"ipFamilyPolicy": "PreferDualStack"}}')
        return self.unreached()

    def unwanted_kube_proxy(self) -> str:
        """Cilium replaces kube-proxy."""
        found = self.site.kubectl("-n", "kube-system", "get", "daemonset", "kube-proxy", "--ignore-not-found")
        return "kube-proxy runs" if found and self.provider == CILIUM else ""

    def spread(self) -> str:
        """Restart the pods, as Kubernetes does not move them to a new node. Returns any connectivity failures."""
        self.site.kubectl("rollout", "restart", f"deployment/{NAME}")
        self.site.kubectl("rollout", "status", f"deployment/{NAME}", "--timeout=300s")
        return self.unreached()

    def unreached(self) -> str:
        """Probe the Service and each pod from every node. Returns the failures, or ""."""
        for _attempt in polling.attempts(REACHED_SECONDS, 2.0):
            service = self.site.get("service", NAME)
            pods = self.site.get("pods", "-l", f"app={NAME}")["items"]
            asked = urls(service, pods)
            nodes = [name for name in self.site.cluster.names if not name.startswith("lb")]
            failed = {name: self.site.on(name, "python3", "-c", ASK, *asked) for name in nodes}
            told = [f"{name}: {' '.join(text.split())}" for name, text in failed.items() if text]
            if not told:
                return missing_families(asked, self.site.settings.family)
        return "; ".join(told)
