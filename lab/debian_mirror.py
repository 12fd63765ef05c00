# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small mirror of Debian 12 and 13, with which nodes can upgrade from one to the other without leaving the lab."""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from email.utils import formatdate
from pathlib import Path

from lab import nodeimage, packages
from lab.cache import cached, content_key, file_sha256
from lab.podman import inside
from lab.settings import Settings
from lab.shell import parallel, run

# This path is inside the nodes.
PLACE = "/srv/debian"
# Debian 12 is up to date in the node image, and only needs an index.
CONTENT = {"bookworm": ("base-files",), "trixie": ("?essential", "?priority(required)", "apt", *nodeimage.PACKAGES)}
INDEX = "main/binary-amd64/Packages"
# A node shares the host's kernel, so the upgrade must not bring back the settings that the node image has removed.
# It also shares the disk, where dpkg's thousands of syncs would delay the etcd members of the other nodes.
PREPARE = """
(echo 'path-exclude=/usr/lib/sysctl.d/*'; echo force-unsafe-io) >/etc/dpkg/dpkg.cfg.d/lab-upgrade
grep -rlsE 'https?://' /etc/apt/sources.list /etc/apt/sources.list.d | xargs -r rm
"""


def tree(settings: Settings) -> Path:
    """Download or reuse the packages, and arrange them as Debian's archive does."""
    repositories = {suite: packages.repository(settings, suite, names) for suite, names in CONTENT.items()}
    key = content_key([path.name for path in repositories.values()], Path(__file__))

    def make(work: Path) -> None:
        for suite, repository in repositories.items():
            _add_suite(work, suite, repository)

    return cached(settings.cache, "packages", "debian-mirror", key, make)


def _add_suite(work: Path, suite: str, repository: Path) -> None:
    pool, index = work / "pool" / suite, work / "dists" / suite / INDEX
    pool.mkdir(parents=True)
    index.parent.mkdir(parents=True)
    for package in repository.glob("*.deb"):
        shutil.copyfile(package, pool / package.name)
    entries = (repository / "Packages").read_text(encoding="utf-8")
    index.write_text(entries.replace("\nFilename: ./", f"\nFilename: pool/{suite}/"), encoding="utf-8")
    fields = {"Origin": "Debian", "Label": "Debian", "Codename": suite, "Date": formatdate(0, usegmt=True)}
    fields |= {"Architectures": "amd64", "Components": "main"}
    release = "".join(f"{name}: {value}\n" for name, value in fields.items())
    checksums = f"SHA256:\n {file_sha256(index)} {index.stat().st_size} {INDEX}\n"
    (work / "dists" / suite / "Release").write_text(release + checksums, encoding="ascii")


def offer(settings: Settings, names: Sequence[str]) -> None:
    """Copy the mirror to PLACE on these nodes, and remove their remote sources. The caller adds a source for it."""
    mirror = tree(settings)

    def copy(name: str) -> None:
        run(["podman", "cp", f"{mirror}/.", f"{settings.container(name)}:{PLACE}"])
        inside(settings, name, f"chmod -R a+rX {PLACE}\n{PREPARE}")

    parallel(copy, names)
