# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watch an operation as a user of the cluster would, by probing the API and a workload throughout."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import https_url
from ansible_collections.quorum.kubeadm.plugins.module_utils.drills.probe_files import PROBES, SUMMARY
from bench.probing import ASKED, RATE, probing, report
from lab.background import repeating
from lab.probe_control import longest_outage
from lab.settings import IPV6
from tests.e2e.support import Site
from tests.e2e.workload import Workload

# The prober's summary is refreshed this often, so that the upgrade record can include it.
SUMMARY_SECONDS = 60.0
# End-to-end tests fail if clients get no answer for this long. A control plane takes three times as long to restart, so
# a missing failover exceeds it. The campaigns check the much shorter targets, which need an idle host.
OUTAGE_SECONDS = 10.0
# A busy host can delay kube-proxy's updates by more than the workload's usual shutdown delay.
SHUTDOWN_SECONDS = 15
# The nodes share two cores, so only two of them work at a time.
GENTLY = ("--forks", "2", "-e", "verify_pods_at_once=1")
# End-to-end tests look for outages of OUTAGE_SECONDS, so they need neither serial probe pods nor many probes. At this
# rate the prober sends four requests per second. The campaigns' rate costs a third of a two-core host.
TWO_AT_A_TIME = GENTLY[:2]
E2E_RATE = 1.0
# For a run whose cluster has just passed verify with probe pods.
NO_PROBE_PODS = ("-e", "verify_probe_pods=false")
ALL_UP = ["cp1,UP", "cp2,UP", "cp3,UP"]


@dataclass
class Watched:
    """The observations made while the block ran. `api` is the prober's report, `shop` that of the workload client."""

    out: Path
    api: dict[str, Any] = field(default_factory=dict)
    shop: dict[str, Any] = field(default_factory=dict)

    @property
    def summary(self) -> Path:
        """The file with the prober's summary, which is refreshed periodically."""
        return self.out / SUMMARY

    @property
    def silence(self) -> float:
        """The longest time in seconds without any answered request. It excludes mere slowness and host stalls."""
        rows = map(json.loads, (self.out / PROBES).read_text(encoding="utf-8").splitlines())
        return longest_outage(self.out, (row["end"] for row in rows if row["outcome"] in {"ok", "conflict"}))

    @property
    def problems(self) -> list[str]:
        """Violations of the availability goals for an upgrade."""
        found = []
        if self.api["longest_gap"] > 1.0:
            found.append(f"the API's longest gap is {self.api['longest_gap']} s")
        if self.api["failed_share"] > 0.001:
            found.append(f"{self.api['failed_share']:.2%} of the probes failed")
        return found + self.lost

    @property
    def lost(self) -> list[str]:
        """Failures that no operation may cause: lost writes and failed workload requests."""
        return self.ledger + self.unserved

    @property
    def ledger(self) -> list[str]:
        """Lost writes, and reads that revealed them."""
        return [f"the ledger: {problem}" for problem in self.api["ledger"]["problems"]]

    @property
    def unserved(self) -> list[str]:
        """Requests to the workload that failed."""
        failed = self.shop["failed"]
        return [f"{len(failed)} requests to the workload failed: {failed[:3]}"] if failed else []


@contextmanager
def watched(site: Site, workload: Workload, name: str, rate: float = RATE) -> Iterator[Watched]:
    """Probe the API `rate` times per second, and the workload, until the block exits."""
    out = site.cluster.work / "probes" / name
    shutil.rmtree(out, ignore_errors=True)
    seen = Watched(out)
    client = workload.ask()
    try:
        with probing(site.cluster, out, rate, ASKED), repeating(lambda: report(out), SUMMARY_SECONDS):
            yield seen
            seen.shop = workload.told()
    finally:
        workload.leave(client)
    seen.api = report(out)


def state(site: Site) -> dict[str, Any]:
    """Collect the state that must match after equivalent runs: versions, cordons, manifests, backends and add-ons."""
    with site.api() as api:
        nodes = api.nodes()
        addons = [
            *api.apps.list_namespaced_deployment("kube-system").items,
            *api.apps.list_namespaced_daemon_set("kube-system").items,
        ]
    planes = [name for name in site.cluster.names if name.startswith("cp")]
    return {
        "nodes": {
            name: (
                node.status.node_info.kubelet_version,
                bool(node.spec.unschedulable),
                "quorum.kubeadm/cordoned" in (node.metadata.annotations or {}),
            )
            for name, node in nodes.items()
        },
        "manifests": {
            name: site.on(name, "sh", "-c", "cd /etc/kubernetes/manifests && sha256sum *.yaml | grep -v etcd")
            for name in planes
        },
        "left behind": {
            name: site.on(
                name, "sh", "-c", "ls -d /var/lib/quorum-kubeadm/manifests /etc/kubernetes/quorum-kubeadm.json 2>&1 | "
                "grep -v 'No such' || true"
            )
            for name in planes
        },
        "backends": {name: backends(site, name) for name in site.haproxy_nodes},
        "addons": sorted(f"{one.metadata.name}={one.spec.template.spec.containers[0].image}" for one in addons),
    }  # fmt: skip


def backends(site: Site, node: str) -> list[str]:
    """Return each API server's state in a node's HAProxy, such as `cp1,UP`."""
    show = "echo 'show stat' | socat - UNIX-CONNECT:/run/haproxy/admin.sock | grep '^kube_api,cp' | cut -d, -f2,18"
    return sorted(site.on(node, "sh", "-c", show).split())


def members(site: Site, node: str = "") -> dict[str, str]:
    """Return the etcd member IDs by name, as etcdctl reports them on this node."""
    pki, node = "/etc/kubernetes/pki/etcd", node or site.admin
    # On loopback, kubeadm's etcd listens only on the cluster's primary IP family.
    url = https_url("::1" if site.settings.family == IPV6 and node.startswith("cp") else "127.0.0.1", 2379)
    words = ["etcdctl", f"--endpoints={url}", f"--cacert={pki}/ca.crt", "-w", "json", "member", "list"]
    words += [f"--cert={pki}/healthcheck-client.crt", f"--key={pki}/healthcheck-client.key", "--hex"]
    listed = json.loads(site.on(node, *words))["members"]
    return {row.get("name", ""): str(row["ID"]) for row in listed}
