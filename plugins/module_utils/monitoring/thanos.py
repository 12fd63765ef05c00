# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Thanos on the monitors: its release, its paths and ports, and which monitor runs the compactor. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import NextStep, Playbook, Shell
from ..releases.checksums import CHECKSUMS
from ..releases.download_sources import mirrored

VERSION = "0.42.4"
RELEASE = f"https://github.com/thanos-io/thanos/releases/download/v{VERSION}"
PROGRAMS = "/usr/local/lib/quorum-kubeadm/thanos"
DIRECTORY = "/etc/quorum-kubeadm/monitoring/thanos"
BUCKET_FILE, BUCKET_CA, ENDPOINTS = (
    f"{DIRECTORY}/{name}" for name in ("bucket.json", "bucket-ca.crt", "endpoints.json")
)
CERTIFICATE, CA = "/etc/quorum-kubeadm/monitoring/client.pem", "/etc/quorum-kubeadm/monitoring/ca.crt"
COMPACTOR_UNIT = "/etc/systemd/system/quorum-kubeadm-thanos-compact.service"
# The only port that other monitors connect to. Each monitor has its own store gateway.
SIDECAR_PORT, STORE_PORT = 10901, 10905
HTTP_PORTS = {"sidecar": 10902, "query": 10904, "store": 10906, "compact": 10912}
# The name in a monitor's certificate. It resolves nowhere, so the certificate cannot impersonate a cluster component.
SERVER_NAME = "thanos.quorum-kubeadm.invalid"
REPLICA_LABEL = "replica"


def release_file(arch: str, base: str, checksums: Mapping[str, str]) -> dict[str, Any]:
    """The release archive, in the format of the release_files module. base: a mirror's URL, or ""."""
    name = f"thanos-{VERSION}.linux-{arch}"
    url = f"{RELEASE}/{name}.tar.gz"
    return {
        "path": f"downloads/{name}.tar.gz",
        "urls": [mirrored(url, base)],
        "sha256": {**CHECKSUMS, **checksums}.get(url, ""),
        "sums_urls": [mirrored(f"{RELEASE}/sha256sums.txt", base)],
        "component": "thanos",
        "version": VERSION,
        "members": {f"{name}/thanos": binary_path(downloaded=True)},
        "roles": ["monitor"],
    }


def binary_path(*, downloaded: bool) -> str:
    """release_files chooses the directory of a download."""
    return f"{PROGRAMS}/programs/thanos-{VERSION}/thanos" if downloaded else f"{PROGRAMS}/thanos"


@dataclass(frozen=True)
class CompactorChoice:
    """`host` is "" if this run must not start a compactor, and `warning` then says why."""

    host: str
    warning: str = ""


def choose_compactor(has_compactor: Mapping[str, bool | None], former: Collection[str]) -> CompactorChoice:
    """Keep the compactor where it is, and start none in doubt: two corrupt a bucket, while none only delays cleanup.

    has_compactor: by monitor, None for one that this run has not read.
    former: the addresses of former monitors that still run Thanos.
    """
    holders = sorted(name for name, found in has_compactor.items() if found)
    unread = sorted(name for name, found in has_compactor.items() if found is None)
    if holders:
        return CompactorChoice(holders[0])
    if unread:
        return CompactorChoice(
            "",
            NextStep(
                f"No Thanos compactor was started, because {', '.join(unread)} may have one and is not part of "
                "this run. Run ",
                Playbook("monitoring"),
                " again with all monitors, or remove a lost one from kube_monitor",
            ),
        )
    if former:
        return CompactorChoice(
            "",
            NextStep(
                f"No Thanos compactor was started, because the former monitor at {', '.join(sorted(former))} "
                "still runs Thanos. There, run: ",
                Shell("systemctl disable --now quorum-kubeadm-thanos-{compact,sidecar,store,query}"),
                ". Then run ",
                Playbook("monitoring"),
                " again. To undo that, make the machine a monitor again",
            ),
        )
    return CompactorChoice(min(has_compactor))
