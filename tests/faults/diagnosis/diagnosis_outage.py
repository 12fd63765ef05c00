# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""status and support_bundle, first on a healthy cluster and then without the API and with a dead machine."""

from __future__ import annotations

import json
import statistics
import tarfile
import time
from pathlib import Path
from typing import Any

from lab import faults
from tests.e2e.support import PRIVATE, Site
from tests.faults.diagnosis.diagnosis_faults import MANIFESTS, PLANES
from tests.faults.support.steps import Passed

DEAD = "w2"
API_MANIFEST = f"{MANIFESTS}/kube-apiserver.yaml"
TIMINGS = 3
PLANTED = "a node joins with"


def seconds_of(site: Site, playbook: str) -> float:
    began = time.monotonic()
    run = site.play(playbook)
    return float("inf") if run.status else time.monotonic() - began


def status_is_fast(site: Site) -> str:
    pairs = [[seconds_of(site, name) for name in ("playbooks/status.yml", "site.yml")] for _turn in range(TIMINGS)]
    status, noop = (statistics.median(times) for times in zip(*pairs, strict=True))
    text = f"medians of {TIMINGS}: `status` {status:.1f} s, no-op `site` {noop:.1f} s"
    return Passed(text) if status <= noop < float("inf") else text


def read_status(site: Site) -> dict[str, Any]:
    path = site.work / "status.json"
    run = site.play("status", "-e", f"output_file={path}")
    return {} if run.status else dict(json.loads(path.read_text(encoding="utf-8"))["status"])


def read_bundle(site: Site) -> dict[str, str]:
    folder = Path(site.work, "bundle")
    folder.mkdir()
    site.play("support_bundle", "-e", f"support_directory={folder}")
    files: dict[str, str] = {}
    for path in folder.iterdir():
        with tarfile.open(path) as archive:
            streams = {member.name.partition("/")[2]: archive.extractfile(member) for member in archive}
            files |= {name: stream.read().decode("utf-8", "replace") for name, stream in streams.items() if stream}
    return files


def check_reports(site: Site, token: str) -> str:
    began = time.monotonic()
    status, seconds = read_status(site), time.monotonic() - began
    failures = {(row["check"], row["subject"]) for row in status.get("problems", ()) if row["status"] == "fail"}
    expected = {("hosts", DEAD), *(("kube-apiserver", name) for name in PLANES.split(","))}
    if not expected <= failures:
        return f"status reports {sorted(failures)}"
    files = read_bundle(site)
    parts = ("index.html", "status.json", "hosts/cp1/journal/kubelet", "hosts/cp1/pods/", "hosts/lb1/files/")
    if missing := [part for part in parts if not any(name.startswith(part) for name in files)]:
        return f"the bundle lacks {missing}"
    if not any(PLANTED in text for text in files.values()):
        return "the bundle lacks the planted line"
    if leaks := [name for name, text in files.items() if token in text or PRIVATE.search(text)]:
        return f"secrets in {leaks}"
    return Passed(f"`status` took {seconds:.1f} s; the bundle has {len(files)} files")


def work_in_an_outage(site: Site) -> str:
    """A join token is planted in the log of a system pod."""
    token = site.on(site.admin, "kubeadm", "token", "generate").strip()
    line = f"$(date -u +%FT%T.000000000Z) stderr F {PLANTED} {token}"
    site.on("cp1", "sh", "-c", f'echo "{line}" >>$(ls -t /var/log/pods/kube-system_etcd-*/etcd/*.log | head -1)')
    faults.kill(site.settings, [DEAD])
    for name in PLANES.split(","):
        site.on(name, "sh", "-c", f"mv {API_MANIFEST} /var/tmp/; pkill -KILL -x kube-apiserver")
    try:
        return check_reports(site, token)
    finally:
        for name in PLANES.split(","):
            site.on(name, "mv", "/var/tmp/kube-apiserver.yaml", API_MANIFEST)
        faults.start(site.settings, [DEAD])
