# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the lab's dependencies on the host: Debian packages and Go."""

from __future__ import annotations

import os
import platform
import shutil
from collections.abc import Sequence

from lab.errors import LabError
from lab.golang import find_go
from lab.shell import run, say, step

PACKAGES = (
    "podman",
    "runc",
    "iproute2",
    "procps",
    "iptables",
    "nftables",
    "netavark",
    "aardvark-dns",
    "mmdebstrap",
    "debian-archive-keyring",
    "openssh-client",
    "rclone",
    "skopeo",
    "gcc",
    "libc6-dev",
    "libseccomp-dev",
    "pkg-config",
    "flex",
    "bison",
    "bc",
    "xz-utils",
)
GO_PACKAGE = "golang-go"


def missing_packages(wanted: Sequence[str] = PACKAGES) -> list[str]:
    """Return the Debian packages that are not installed."""
    query = run(["dpkg-query", "-W", "-f=${Package} ${db:Status-Status}\n", *wanted], check=False).stdout
    installed = {line.split()[0] for line in query.splitlines() if line.endswith(" installed")}
    missing = [package for package in wanted if package not in installed]
    return missing if find_go() else [*missing, GO_PACKAGE]


def check_machine() -> None:
    """Refuse a machine that does not support the lab."""
    if os.geteuid() != 0:
        raise LabError("The lab needs root: its nodes are privileged containers.", "Run it as root")
    if platform.machine() != "x86_64":
        raise LabError(f"The lab needs x86_64, but this machine is {platform.machine()}.")
    if shutil.which("apt-get") is None:
        raise LabError("The lab needs apt-get, which is not installed.", "Use Debian 12 or newer")


def install(wanted: Sequence[str] = PACKAGES) -> None:
    """Install missing packages. Does not use the network if nothing is missing."""
    check_machine()
    missing = missing_packages(wanted)
    if not missing:
        say("dependencies: all installed")
        return
    with step(f"installing {' '.join(missing)}"):
        quiet = {"DEBIAN_FRONTEND": "noninteractive"}
        # A broken repository that the lab does not need may fail the update. The installation must still succeed.
        run(["apt-get", "-q", "update"], env=quiet, check=False)
        run(["apt-get", "-qy", "install", "--no-install-recommends", *missing], env=quiet)
