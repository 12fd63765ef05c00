# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A typical workload (two replicas, a Service and a PDB), and a client that sends it ten requests per second."""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.urls import bracketed
from lab.podman import exec_argv
from lab.shell import run, wait_for
from tests.e2e.support import Site

NAME = "shop"
PORT = 8080
RATE = 10
# A pod keeps serving this long after SIGTERM, so that every node can remove it from the Service first.
SHUTDOWN_DELAY_SECONDS = 5
CLIENT = """
import json, sys, time, urllib.request
url, rate, path, timeout = sys.argv[1], float(sys.argv[2]), sys.argv[3], float(sys.argv[4])
asked, failed, worst, since = 0, [], 0.0, None
began = time.monotonic()
while True:
    now = time.monotonic()
    try:
        with urllib.request.urlopen(url, timeout=timeout) as answer:
            good = answer.status == 200
    except OSError as exc:
        good = False
        failed.append([round(now - began, 2), str(exc)[:120]])
    asked += 1
    if good:
        since = None
    elif since is None:
        since = now
    if since is not None:
        worst = max(worst, time.monotonic() - since)
    with open(path + ".new", "w") as stream:
        json.dump({"asked": asked, "failed": failed, "worst": round(worst, 2)}, stream)
    import os
    os.replace(path + ".new", path)
    time.sleep(max(0.0, 1 / rate - (time.monotonic() - now)))
"""


def manifests(image: str, budget: int = 1, shutdown_seconds: int = SHUTDOWN_DELAY_SECONDS) -> list[dict[str, Any]]:
    """Return the Deployment, the Service and the PodDisruptionBudget."""
    labels = {"app": NAME}
    container = {
        "name": NAME,
        "image": image,
        "args": ["netexec", f"--http-port={PORT}", f"--delay-shutdown={shutdown_seconds}"],
        "readinessProbe": {"httpGet": {"path": "/healthz", "port": PORT}, "periodSeconds": 1},
        # Without a request the pod starves on a busy node, which looks like a network failure.
        "resources": {"requests": {"cpu": "50m"}},
    }
    spread = {
        "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": labels},
    }  # fmt: skip
    pod = {"containers": [container], "topologySpreadConstraints": [spread]}
    return [
        {
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": NAME, "namespace": "default"},
            "spec": {
                "replicas": 2, "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": pod},
            },
        },
        {
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": NAME, "namespace": "default"},
            "spec": {"selector": labels, "ports": [{"port": 80, "targetPort": PORT}]},
        },
        {
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
            "metadata": {"name": NAME, "namespace": "default"},
            "spec": {"minAvailable": budget, "selector": {"matchLabels": labels}},
        },
    ]  # fmt: skip


@dataclass
class Workload:
    """The workload on a lab, and its client on one of the nodes."""

    site: Site
    # The client runs on this node, which must stay up.
    node: str = "cp1"
    # The Service that the client connects to.
    service: str = NAME
    # The client counts a request as failed after this time.
    request_seconds: float = 2.0
    shutdown_seconds: int = SHUTDOWN_DELAY_SECONDS

    def start(self, image: str, budget: int = 1) -> None:
        """Create the workload and wait until both replicas are available."""
        with self.site.api() as api:
            for manifest in manifests(image, budget, self.shutdown_seconds):
                api.apply(manifest)
            api.wait_for_deployment("default", NAME)

    def apply(self, manifest: dict[str, Any]) -> None:
        """Create or update one object."""
        with self.site.api() as api:
            api.apply(manifest)

    def reach(self) -> str:
        """Wait until the node reaches the Service, and return its cluster IP as the host part of a URL."""
        with self.site.api() as api:
            address = bracketed(api.core.read_namespaced_service(self.service, "default").spec.cluster_ip)
        answers = f"import urllib.request; urllib.request.urlopen('http://{address}/', timeout=2)"
        known = exec_argv(self.site.settings, self.node, ["python3", "-c", answers])
        wait_for(f"the Service {self.service} on {self.node}", lambda: run(known, check=False).returncode == 0, 60)
        return address

    def ask(self) -> subprocess.Popen[bytes]:
        """Start the client, which sends requests from the node to the cluster IP."""
        address = self.reach()
        command = ["python3", "-c", CLIENT, f"http://{address}/", str(RATE), self.path, str(self.request_seconds)]
        argv = exec_argv(self.site.settings, self.node, command)
        return subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def leave(self, client: subprocess.Popen[bytes]) -> None:
        """Stop the client. Killing only the local process would leave it running on the node."""
        run(exec_argv(self.site.settings, self.node, ["pkill", "-KILL", "-f", self.path]), check=False)
        client.kill()
        client.wait()

    @property
    def path(self) -> str:
        """The path of the client's results on its node."""
        return f"/run/{self.service}-asked.json"

    def told(self) -> dict[str, Any]:
        """Return the client's results so far."""
        found: dict[str, Any] = json.loads(self.site.on(self.node, "cat", self.path))
        return found
