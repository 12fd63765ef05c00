# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Try the upgrade to Debian 13 with a copy of apt's sources, so that a refusal leaves a working Debian 12."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Mapping

from ..host.atomic_write import write_file
from ..host.host import Host
from ..host.package_manager import REFRESH_SECONDS, run_unlocked
from ..host.source_files import APT_SOURCE
from ..power.os_packages import APT_UPDATE, pinning_apt, require
from ..software.other_sources import SOURCES_DIRECTORY, SOURCES_FILE
from . import debian_checks as checks
from .debian_sources import LIST_TARGETS, plan_renames, renamed

SCRATCH = "/var/tmp"  # noqa: S108 - the parent of a private directory. /tmp may be too small for the indexes


def new_sources(host: Host) -> dict[str, bytes]:
    """The content of the source files that change. Needs the package indexes."""
    targets = require(host.run(list(LIST_TARGETS)), "Cannot list apt's sources", "apt-get indextargets")
    files = {}
    for path, renames in plan_renames(targets).items():
        text = (host.read_bytes(path) or b"").decode("utf-8", "surrogateescape")
        files[path] = renamed(path, text, renames).encode("utf-8", "surrogateescape")
    return files


def _copy_sources(host: Host, folder: str, changed: Mapping[str, bytes]) -> list[str]:
    """Return the options that make apt use the copy."""
    os.makedirs(f"{folder}/parts")
    os.makedirs(f"{folder}/lists/partial")
    os.chmod(folder, 0o711)  # noqa: S103 - apt downloads as another user. The sources themselves stay private
    copies = {f"{SOURCES_DIRECTORY}/{name}": f"parts/{name}" for name in host.names(SOURCES_DIRECTORY)}
    for path, copy in {**copies, SOURCES_FILE: "sources.list"}.items():
        if path != APT_SOURCE:
            write_file(f"{folder}/{copy}", changed.get(path) or host.read_bytes(path) or b"")
    settings = {
        "Dir::Etc::SourceList": f"{folder}/sources.list",
        "Dir::Etc::SourceParts": f"{folder}/parts",
        "Dir::State::Lists": f"{folder}/lists",
        "Dir::Cache::pkgcache": f"{folder}/pkgcache.bin",
        "Dir::Cache::srcpkgcache": "",
    }
    return [word for name, value in settings.items() for word in ("-o", f"{name}={value}")]


def read_filesystem(host: Host, path: str) -> checks.Filesystem:
    usage = os.statvfs(host.real(path))
    return checks.Filesystem(os.stat(host.real(path)).st_dev, usage.f_bavail * usage.f_frsize)


def try_upgrade(host: Host, sources: Mapping[str, bytes]) -> list[str]:
    """Raise if the upgrade cannot work with these sources. Return the packages that it removes."""
    with tempfile.TemporaryDirectory(prefix="quorum-kubeadm-", dir=host.real(SCRATCH)) as folder:
        options = _copy_sources(host, folder, sources)
        answer = run_unlocked(host, [*APT_UPDATE, *options], REFRESH_SECONDS)
        require(answer, "Cannot read the package index of Debian 13, so the sources were not changed", "apt-get update")
        with pinning_apt(host) as apt:
            answer = run_unlocked(host, [*apt, *options, "--simulate", "full-upgrade"], REFRESH_SECONDS)
            simulation = require(answer, checks.REFUSED, "apt-get --simulate full-upgrade")
            checks.check_simulation(simulation)
            # A simulation prints no sizes.
            answer = run_unlocked(host, [*apt, *options, "--print-uris", "--yes", "full-upgrade"], REFRESH_SECONDS)
            summary = require(answer, checks.REFUSED, "apt-get --print-uris full-upgrade")
    needed = checks.needed_space(summary, has_kernel=bool(re.search(r"^Inst linux-image-", simulation, re.MULTILINE)))
    checks.check_space(needed, {path: read_filesystem(host, path) for path in needed})
    return checks.removals(simulation)
