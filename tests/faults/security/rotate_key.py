# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rotate the encryption key for Secrets while the prober runs, then rotate it again and kill that run at many points.

After each kill, all Secrets are read through every API server. After each rotation, they are also read with etcdctl.
"""

from __future__ import annotations

import base64
import json
import time
from collections import Counter
from functools import partial

from bench.probing import RATE
from lab.errors import LabError
from tests.e2e.support import Site
from tests.faults.support.cases import ETCDCTL, install
from tests.faults.support.killing import Point, interrupt
from tests.faults.support.numbered_steps import Steps
from tests.faults.support.objects import api_object
from tests.faults.support.prober import probed
from tests.faults.support.steps import problem_of

PLANES = ("cp1", "cp2", "cp3")
ROTATE = "playbooks/rotate_encryption_key.yml"
SECRETS = 300
LONGEST_GAP = 1.0
WRITE, START = r"TASK .*encryption_key \| Write the encryption keys", r"TASK .*encryption_key \| Start the API server"
# Kill points of one rotation. Each run resumes where the previous one was killed, and `nth` counts within that run.
POINTS = (
    Point("the first API server is stopped and no key is made yet", r"TASK .*encryption_key \| Stop the API server", 6),
    Point("the first API server starts with the new key", START, 0.5),
    Point("the second API server is stopped", WRITE, 0.1),
    Point("the first API server is promoted", START, 0.5, 3),
    Point("everything is written again", r"TASK .*rewrite \| Write every object", 0.4),
    Point("the first API server drops the old key", START, 0.5),
)


class RotationCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site

    def build(self) -> str:
        """Install a cluster with Secrets."""
        if not (problem := install(self.site)):
            self.site.apply(
                *(api_object("v1", "Secret", f"kept-{n}", stringData={"n": str(n)}) for n in range(SECRETS))
            )
        return problem

    def stored(self) -> Counter[str]:
        """The number of Secrets in etcd by encryption provider and key."""
        found = json.loads(self.site.on("cp1", *ETCDCTL.split(), "get", "--prefix", "/registry/secrets/", "-w", "json"))
        heads = [base64.b64decode(pair["value"])[:60] for pair in found["kvs"]]
        return Counter(b":".join(head.split(b":")[:5]).decode("ascii", "replace") for head in heads)

    def keys(self) -> dict[str, list[str]]:
        """The names of the keys in every control plane's file."""
        keys = {}
        for name in PLANES:
            text = self.site.on(name, "sh", "-c", "cat /etc/kubernetes/encryption/config.yaml")
            (entry,) = json.loads(text)["resources"]
            keys[name] = [key["name"] for key in entry["providers"][0]["secretbox"]["keys"]]
        return keys

    def unreadable(self) -> str:
        """Check that every running API server can read all Secrets."""
        for name in PLANES:
            running = self.site.on(name, "sh", "-c", "pidof kube-apiserver || true").strip()
            if not running:
                continue
            server = ("--server", "https://127.0.0.1:6443")
            words = ("get", "secrets", "-n", "default", "-o", "jsonpath={range .items[*]}{.data.n} {end}")
            try:
                found = self.site.kubectl_from(name, *server, *words).split()
            except LabError as exc:
                return f"{name} cannot read all Secrets: {str(exc)[:200]}"
            if len(found) != SECRETS:
                return f"{name} reads {len(found)} of {SECRETS} Secrets"
        return ""

    def ends_with(self, key: str) -> str:
        """Check the final state: one key everywhere, used for all Secrets, private files, and no stopped static pod."""
        wrong = [f"{name} has {had}" for name, had in self.keys().items() if had != [key]]
        if set(self.stored()) != {f"k8s:enc:secretbox:v1:{key}"}:
            wrong.append(f"etcd has {dict(self.stored())}")
        for name in PLANES:
            modes = self.site.on(name, "sh", "-c", "stat -c '%a %n' /etc/kubernetes/encryption/*")
            wrong += [f"{name}: {line}" for line in modes.splitlines() if not line.startswith("600 ")]
            left = self.site.on(name, "sh", "-c", "ls -d /var/lib/quorum-kubeadm/manifests 2>/dev/null || true").strip()
            wrong += [f"{name}: {left}"] if left else []
        return "; ".join([*wrong, *filter(None, [self.unreadable()])])

    def planned(self) -> str:
        """`--check` must print the plan and change nothing."""
        run = self.site.play(ROTATE, "--check")
        wrong = [] if "create key2" in run.text and not run.status else [f"status {run.status}, or no plan"]
        return "; ".join(wrong) or (f"changed {run.changed()}" if run.changed() else "")

    def watched(self) -> str:
        """Rotate the key while the prober runs."""
        return probed(
            self.site, lambda: problem_of(self.site.play(ROTATE)) or self.ends_with("key2"), RATE, LONGEST_GAP
        )

    def kill(self, point: Point) -> str:
        """Kill the rotation at this point. The API servers that run afterwards must read all Secrets."""
        interrupt(self.site, ROTATE, point)
        time.sleep(5)
        return self.unreadable()

    def steps(self) -> Steps:
        return [
            (f"`site` installs the cluster, which gets {SECRETS} Secrets", self.build),
            ("`rotate_encryption_key --check` prints the plan, and changes nothing", self.planned),
            ("`rotate_encryption_key` under the prober", self.watched),
            *((f"the next rotation is killed when {point.name}", partial(self.kill, point)) for point in POINTS),
            ("that rotation finishes", lambda: problem_of(self.site.play(ROTATE)) or self.ends_with("key3")),
        ]
