# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What several campaigns do: install a cluster, lose a machine, and describe what the clients saw."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence

from lab import faults, inventory, nodes
from lab.errors import LabError
from tests.e2e.support import LOGS, Site, extra_vars
from tests.e2e.upgrading import Watched
from tests.faults.support.steps import problem_of

BACKUPS = "/var/backups/kubernetes"
# The endings of the files that restore_cluster needs, by its options.
BACKUP_FILES = {"snapshot": "db", "pki_archive": "pki.tar.gz"}
ETCD_PKI = "/etc/kubernetes/pki/etcd"
# For the member on the machine that runs it.
ETCDCTL = (
    f"etcdctl --endpoints=https://127.0.0.1:2379 --cacert={ETCD_PKI}/ca.crt "
    f"--cert={ETCD_PKI}/healthcheck-client.crt --key={ETCD_PKI}/healthcheck-client.key"
)
# The delay between losing a machine and running the command, which is refused until the machine's Lease is old enough
# to consider it dead.
UNSEEN_SECONDS = 60.0


def slug(name: str) -> str:
    """Turn a case name into part of a file name."""
    return re.sub("[^a-z0-9]+", "-", name.lower()).strip("-")


def save_text(name: str, text: str) -> None:
    """Save output to .build/logs for later inspection."""
    LOGS.mkdir(parents=True, exist_ok=True)
    (LOGS / f"{name}.log").write_text(text, encoding="utf-8")


def install(site: Site, *arguments: str) -> str:
    """Run `site` on fresh machines."""
    site.cluster.recreate()
    return problem_of(site.play("site.yml", *arguments))


def containers(site: Site) -> dict[str, list[object]]:
    """The containers of all pods on workers, with restart count and start time."""
    listed = site.get("pods", "-A")["items"]
    return {
        f"{pod['metadata']['namespace']}/{pod['metadata']['name']}": [
            [one["name"], one["restartCount"], one["state"].get("running", {}).get("startedAt")]
            for one in pod["status"].get("containerStatuses", [])
        ]
        for pod in listed
        if pod["spec"].get("nodeName", "").startswith("w")
        # verify's own pods are being deleted.
        and not pod["metadata"]["namespace"].startswith("quorum-verify-")
    }


def other_kubelets(site: Site, version: str) -> str:
    """The problem if any kubelet runs another version, or ""."""
    found = {node["status"]["nodeInfo"]["kubeletVersion"] for node in site.get("nodes")["items"]}
    return "" if found == {f"v{version}"} else f"the kubelets run {sorted(found)}"


def observed(seen: Watched) -> str:
    """What the prober and the workload's client saw, for a step's note."""
    api, shop = seen.api, seen.shop
    return (
        f"gap {api['longest_gap']} s; {api['failed_share']:.3%} of the probes failed; "
        f"{api['ledger']['acknowledged']} writes acknowledged; "
        f"{len(shop['failed'])} of {shop['asked']} workload requests failed"
    )


def lose(site: Site, name: str) -> None:
    """Destroy a machine. By the time the cluster considers it dead, a fresh one has its name and address."""
    faults.kill(site.settings, [name])
    time.sleep(UNSEEN_SECONDS)
    nodes.recreate(site.settings, [name])
    inventory.write(site.settings, site.inventory)


def fetch_backup(site: Site, planes: Sequence[str]) -> str:
    """Take a backup, and fetch its files for restore_cluster."""
    if problem := site.play("backup_etcd").problem():
        return problem
    for ending in BACKUP_FILES.values():
        host, path = newest_backup(site, planes, ending)
        site.save(site.work / f"backup.{ending}", host, f"cat {path}")
    return ""


def restore_cluster(site: Site, planes: Sequence[str]) -> str:
    """Restore the backup that fetch_backup has fetched."""
    files = (f"{option}={site.work}/backup.{ending}" for option, ending in BACKUP_FILES.items())
    return problem_of(site.play("restore_cluster", *extra_vars(*files, f"confirm=lost-{','.join(planes)}")))


def newest_backup(site: Site, hosts: Sequence[str], ending: str) -> tuple[str, str]:
    """The first of these hosts that has backups, and its newest file with this suffix."""
    for host in hosts:
        if path := site.on(host, "sh", "-c", f"ls -t {BACKUPS}/*.{ending} 2>/dev/null | head -n 1"):
            return host, path
    raise LabError(f"There is no {BACKUPS}/*.{ending} on {', '.join(hosts)}.")
