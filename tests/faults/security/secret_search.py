# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search for leaked secrets after both completed and killed runs.

All runs use maximum verbosity and logging. After each one, private keys, encryption keys for Secrets and bootstrap
tokens are read from every machine and searched for by value, along with those from earlier runs that have since been
replaced.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any
from unittest import mock

from lab.podman import exec_argv
from lab.shell import parallel, run
from tests.e2e.support import PRIVATE, TOKEN, ProcessWatch, Run, Site
from tests.faults.runs.pairs import ConcurrentRuns
from tests.faults.security import secret_scan
from tests.faults.security.renewal import KILLED as RENEW_POINTS
from tests.faults.security.rotate_key import POINTS as ROTATE_POINTS
from tests.faults.support import numbered_steps
from tests.faults.support.killing import KilledRun, Point, kill_at
from tests.faults.support.numbered_steps import NumberedStep, Steps

MACHINES = ("lb1", "cp1", "cp2", "cp3", "w1")
# The files where private keys belong. The search does not see into compressed PKI archives or the encrypted Secrets in
# snapshots.
PLACES = re.compile(
    r"/etc/kubernetes/(pki/.+\.key|encryption/(config|retired-\w+)\.yaml|[a-z-]+\.conf)$"
    r"|/var/lib/kubelet/pki/[^/]+\.pem$"
)
# Replaced keys, kept until the new ones are served. Only a killed renewal may leave them.
REPLACED = re.compile(r"/var/lib/quorum-kubeadm/certificates/")
LOUD = ("-vvvv", "--diff")
SITE, RENEW, ROTATE = "site.yml", "playbooks/renew_certificates.yml", "playbooks/rotate_encryption_key.yml"
BACKUP = "playbooks/backup_etcd.yml"
JOIN = Point("in the join of the second control plane", r"TASK .*kube_control_plane : join \| Join", 4)
SETUP = (
    "1 load balancer, 3 control planes and 1 worker. Up to step 7, every run has `-vvvv --diff`, a log and a fact "
    "cache. The private keys, encryption keys and tokens of all machines are then searched for in their files, "
    "journals and processes, and on the controller. They may only be in their own files, readable by root alone. The "
    "later steps test the run lock, with two home directories as two controllers."
)


class SecretSearchCampaign:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.known: set[str] = set()
        # Output of the runs since the last search.
        self.printed: list[str] = []
        self.processes: set[str] = set()
        # Ansible's fact cache and log.
        self.kept = site.work / "ansible"

    def asked(self, script: str) -> dict[str, Any]:
        """Run secret_scan.py on every machine with these known secrets."""

        def ask(name: str) -> Any:
            argv = exec_argv(self.site.settings, name, ["python3", "-"])
            argv.insert(2, "--interactive")
            return json.loads(run(argv, stdin=script.encode(), timeout=300).stdout)

        return dict(zip(MACHINES, parallel(ask, MACHINES), strict=True))

    def search(self, killed: bool = False) -> str:
        """Find secrets in places where they do not belong."""
        script = Path(secret_scan.__file__).read_text(encoding="utf-8")
        self.known = self.known.union(*self.asked(script).values())
        known = sorted(self.known)
        told = self.asked(script.replace('globals().get("KNOWN") or []', json.dumps(known)))
        wrong = [
            f"{name}: {path}{'' if private else ', which others can read'}"
            for name, places in told.items()
            for path, private in places.items()
            if not (private and (PLACES.match(path) or (killed and REPLACED.match(path))))
        ]
        wrong += [f"controller: {path}" for path in self.controller(known)]
        wrong += [f"process: {seen}" for seen in sorted(self.processes)]
        text = "\n".join(self.printed)
        wrong += ["the output contains a secret"] if any(one in text for one in known) else []
        wrong += (
            ["the output contains something that looks like a secret"]
            if TOKEN.search(text) or PRIVATE.search(text)
            else []
        )
        self.printed.clear()
        self.processes.clear()
        if len(known) < len(MACHINES):
            wrong.append(f"only {len(known)} secrets were found, so nothing was tested")
        return "; ".join(wrong)

    def controller(self, known: list[str]) -> list[str]:
        """Search the controller: the inventory, Ansible's log and fact cache, temporary files, leftovers of a kill.

        The only place for a key is the admin kubeconfig, readable by its owner alone.
        """
        where = [path for path in (Path.home() / ".ansible", Path("/tmp"), Path("/var/tmp")) if path.exists()]
        argv = ["grep", "-rlaF", "-D", "skip", "-f", "-", *map(str, [*where, self.kept, self.site.inventory])]
        told = subprocess.run(argv, input="\n".join(known), capture_output=True, text=True, check=False).stdout
        found = {Path(line) for line in told.splitlines()}
        return sorted(
            str(path) for path in found if path != self.site.cluster.kubeconfig or path.stat().st_mode & 0o077
        )

    def loud(self, act: Callable[[], Run | KilledRun]) -> Run | KilledRun:
        """Run with maximum verbosity, searching the command lines of all processes meanwhile."""
        self.kept.mkdir(exist_ok=True)
        environment = {
            "ANSIBLE_LOG_PATH": str(self.kept / "log"),
            "ANSIBLE_CACHE_PLUGIN": "jsonfile",
            "ANSIBLE_CACHE_PLUGIN_CONNECTION": str(self.kept),
        }
        with ExitStack() as stack:
            stack.enter_context(mock.patch.dict(os.environ, environment))
            watch = stack.enter_context(ProcessWatch())
            ended = act()
        self.processes |= watch.seen
        self.printed.append(ended.text)
        return ended

    def killed(self, playbook: str, point: Point, *arguments: str) -> str:
        """Kill the run at this point and search immediately."""
        ended = self.loud(lambda: kill_at(self.site, playbook, point, *LOUD, *arguments))
        reached = isinstance(ended, KilledRun) and ended.reached
        return self.search(killed=True) if reached else "the run ended before this point, so nothing was tested"

    def ended(self, playbook: str, *arguments: str) -> str:
        """Run the playbook to completion, then search."""
        done = self.loud(lambda: self.site.play(playbook, *LOUD, *arguments))
        problem = done.problem() if isinstance(done, Run) else ""
        return problem or self.search()

    def build(self) -> str:
        """Kill `site` on fresh machines."""
        self.site.cluster.recreate()
        return self.killed(SITE, JOIN)

    def steps(self) -> Steps:
        every = ("-e", "renew_all=true")
        return [
            (f"`site` killed {JOIN.name}", self.build),
            ("`site`, to its end", partial(self.ended, SITE)),
            ("`backup_etcd`", partial(self.ended, BACKUP)),
            (
                f"`renew_certificates` killed when {RENEW_POINTS[0].name}",
                partial(self.killed, RENEW, RENEW_POINTS[0], *every),
            ),
            ("`renew_certificates`, to its end", partial(self.ended, RENEW, *every)),
            (
                f"`rotate_encryption_key` killed when {ROTATE_POINTS[1].name}",
                partial(self.killed, ROTATE, ROTATE_POINTS[1]),
            ),
            ("`rotate_encryption_key`, to its end", partial(self.ended, ROTATE)),
        ]


def rows(site: Site, only: Collection[int]) -> Iterator[NumberedStep]:
    return numbered_steps.run(site, {1: SecretSearchCampaign(site).steps(), 11: ConcurrentRuns(site).steps()}, only)
