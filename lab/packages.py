# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A local apt repository with packages that nodes may install later. Nodes mount it as a directory.

A lab with monitors therefore works offline, and the node image stays small.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from lab import sid
from lab.cache import cached, content_key, file_sha256
from lab.debian import KEYRING, SUITES
from lab.errors import LabError
from lab.podman import inside
from lab.settings import Settings
from lab.shell import output, parallel, run

# The packages that the roles kube_monitor and etcd_backup install, and two tools that make a disk slow or full.
# The node image has HAProxy, but a test can remove it to see it installed.
PACKAGES = (
    "prometheus", "prometheus-alertmanager", "prometheus-node-exporter", "rclone", "openssh-client", "strace",
    "e2fsprogs", "haproxy",
)  # fmt: skip
MIRROR = "http://deb.debian.org/debian"
# These paths are inside the nodes.
PLACE = "/srv/packages"
SOURCE = "/etc/apt/sources.list.d/lab-packages.list"
# apt would wait for remote sources, so they are removed from fresh nodes.
OFFER = f"""
test ! -e {SOURCE} || exit 0
grep -rlsE 'https?://' /etc/apt/sources.list /etc/apt/sources.list.d | xargs -r rm
echo 'deb [trusted=yes] file:{PLACE} ./' >{SOURCE}
"""


def repository(settings: Settings, suite: str, names: Sequence[str] = PACKAGES) -> Path:
    """Download or reuse the packages, including all their dependencies."""
    if suite not in (*SUITES, sid.SUITE):
        raise LabError(f"There are no Prometheus packages for {suite}.", f"Use one of {', '.join(SUITES)}")
    key = content_key(suite, names, Path(__file__))
    return cached(settings.cache, "packages", suite, key, lambda work: _make(suite, work, names))


def offer(settings: Settings, names: Sequence[str]) -> None:
    """Add the repository to the apt sources of nodes that mount it."""
    parallel(lambda name: inside(settings, name, OFFER), names)


def _make(suite: str, work: Path, names: Sequence[str]) -> None:
    apt = work / "apt"
    for folder in ("lists/partial", "archives/partial"):
        (apt / folder).mkdir(parents=True)
    (apt / "status").touch()
    (apt / "sources.list").write_text(f"deb [signed-by={KEYRING}] {MIRROR} {suite} main\n", encoding="ascii")
    (apt / "apt.conf").write_text(configuration(apt), encoding="ascii")
    # This machine's own configuration may add a proxy.
    env = {"APT_CONFIG": str(apt / "apt.conf"), "DEBIAN_FRONTEND": "noninteractive"}
    run(["apt-get", "-q", "update"], env=env)
    run(["apt-get", "-qy", "install", "--download-only", "--no-install-recommends", *names], env=env)
    for package in sorted((apt / "archives").glob("*.deb")):
        os.chmod(package, 0o644)
        # apt would decode %3a in the file's URL to a colon, and then not find the file.
        package.rename(work / package.name.replace("%3a", "."))
    run(["rm", "-r", apt])
    (work / "Packages").write_text("\n".join(map(entry, sorted(work.glob("*.deb")))), encoding="utf-8")


def configuration(apt: Path) -> str:
    """Return an apt configuration that is confined to this directory and assumes that no package is installed."""
    settings = {
        "Dir::State::lists": apt / "lists",
        "Dir::State::status": apt / "status",
        "Dir::Cache::archives": apt / "archives",
        "Dir::Cache::pkgcache": "",
        "Dir::Cache::srcpkgcache": "",
        "Dir::Etc::sourcelist": apt / "sources.list",
        "Dir::Etc::sourceparts": "/dev/null",
        "Dir::Etc::preferences": "/dev/null",
        "Dir::Etc::preferencesparts": "/dev/null",
        # See debian.ANY_AGE.
        "Acquire::Check-Valid-Until": "false",
        "APT::Architecture": "amd64",
        "APT::Sandbox::User": "root",
        "APT::Update::Error-Mode": "any",
    }
    return "".join(f'{name} "{value}";\n' for name, value in settings.items())


def entry(package: Path) -> str:
    """Return a package's entry in the repository index."""
    control = output(["dpkg-deb", "--field", package])
    facts = {"Filename": f"./{package.name}", "Size": package.stat().st_size, "SHA256": file_sha256(package)}
    return "\n".join([control, *(f"{name}: {value}" for name, value in facts.items())]) + "\n"
