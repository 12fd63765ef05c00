# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two workloads of the adoption campaign, and what their client saw.

`shop` has two replicas on any nodes, so it must answer throughout. `ledger` stores uploads in a local volume of the
only worker, so it pauses while that node is drained, and must keep every upload that it has acknowledged.
"""

from __future__ import annotations

import itertools
import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from lab.shell import run
from tests.e2e import workload
from tests.e2e.support import Site

SHOP, LEDGER = workload.NAME, "ledger"
VOLUME = "/srv/ledger"
UNIT, CLIENT, LOG = "adoption-client", "/run/adoption-client.py", "/srv/adoption-client.jsonl"


def documents(image: str, node: str) -> list[dict[str, Any]]:
    """node: where the local volume is."""
    shop = workload.manifests(image)
    shop[0]["spec"]["template"]["spec"]["tolerations"] = [
        {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
    ]
    deployment, service, _budget = json.loads(json.dumps(workload.manifests(image)).replace(SHOP, LEDGER))
    deployment["spec"]["replicas"] = 1
    pod = deployment["spec"]["template"]["spec"]
    pod["nodeSelector"] = {"kubernetes.io/hostname": node}
    pod["volumes"] = [{"name": "data", "hostPath": {"path": VOLUME, "type": "DirectoryOrCreate"}}]
    pod["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/uploads"}]
    return [*shop, deployment, service]


@dataclass
class Traffic:
    """By Service: the requests, those that failed, and the longest time in seconds without an answer."""

    asked: dict[str, int] = field(default_factory=dict)
    failed: dict[str, int] = field(default_factory=dict)
    gap: dict[str, float] = field(default_factory=dict)
    # These two cover all uploads since the cluster was built.
    acknowledged: int = 0
    lost: int = 0

    def note(self) -> str:
        services = (
            f"{name} gap {gap} s, {self.failed[name]} of {self.asked[name]} failed" for name, gap in self.gap.items()
        )
        return "; ".join([*services, f"{self.acknowledged - self.lost} uploads kept so far"])


@contextmanager
def traffic(site: Site, node: str) -> Iterator[Traffic]:
    """Send requests from this node to both Services. The result is filled in when the block exits."""
    addresses = site.kubectl("get", "service", SHOP, LEDGER, "-o", "jsonpath={.items[*].spec.clusterIP}").split()
    source = (Path(__file__).parent / "adoption_client.py").read_bytes()
    run(["podman", "exec", "-i", site.settings.container(node), "tee", CLIENT], stdin=source)
    site.on(node, "sh", "-c", f"systemctl stop {UNIT} 2>/dev/null || true")
    site.on(node, "systemd-run", "--quiet", "--collect", "--unit", UNIT, "python3", CLIENT, LOG, *addresses)
    time.sleep(2)
    seen, began = Traffic(), time.time()
    try:
        yield seen
    finally:
        ended = time.time()
        site.on(node, "systemctl", "stop", UNIT)
    rows = [json.loads(line) for line in site.on(node, "cat", LOG).splitlines()]
    for name in (SHOP, LEDGER):
        own = [row for row in rows if row["service"] == name and began <= row["end"] <= ended]
        answered = [began, *sorted(row["end"] for row in own if row["ok"]), ended]
        seen.asked[name], seen.failed[name] = len(own), sum(not row["ok"] for row in own)
        seen.gap[name] = round(max(after - before for before, after in itertools.pairwise(answered)), 1)
    stored = set(site.on(node, "sh", "-c", f"find {VOLUME} -type f -exec cat {{}} +").split())
    acknowledged = {row["id"] for row in rows if row["service"] == LEDGER and row["ok"]}
    seen.acknowledged, seen.lost = len(acknowledged), len(acknowledged - stored)
