# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade a machine's OS packages, except those of Kubernetes and the container runtime."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError, RefusedError
from ..host.atomic_write import write_file
from ..host.facts import read_packages
from ..host.host import Host, Result
from ..host.other_tools import RUNTIME_PACKAGES
from ..host.package_manager import REFRESH_SECONDS, WAIT_STEP, Sleep, is_locked, last_lines, run_unlocked
from ..host.source_files import APT_SOURCE

# Only `upgrade` and `upgrade_containerd` may change what these packages contain.
PINNED = ("kubeadm", "kubelet", "kubectl", "kubernetes-cni", "cri-tools", *RUNTIME_PACKAGES, "runc")
UPGRADE_SECONDS = 3600.0
PREFERENCES = "/run/quorum-kubeadm/apt-preferences"
OTHER_SOURCES = "/run/quorum-kubeadm/apt-sources"
# dnf check-update exits with this status if there are updates.
HAS_UPDATES = 100
DNF = ("dnf", "--assumeyes", f"--exclude={','.join(PINNED)}")
APT_UPDATE = ("apt-get", "update", "-o", "APT::Update::Error-Mode=any")
# This installs new kernels, never removes a package, and keeps edited configuration files.
APT_UPGRADE = ("upgrade", "--with-new-pkgs", "--yes", "-o", "Dpkg::Options::=--force-confold")


def package_manager(host: Host) -> str:
    return "apt" if host.exists("/var/lib/dpkg/status") else "dnf"


def apt_pins(host: Host) -> str:
    """A replacement for /etc/apt/preferences that keeps PINNED. The first pin of a package wins."""
    installed = {name: version for name, version in read_packages(host, list(PINNED)).items() if version}
    pins = [f"Package: {name}\nPin: version {version}\nPin-Priority: 1001\n" for name, version in installed.items()]
    return "\n".join([*pins, host.read_text("/etc/apt/preferences") or ""])


@contextmanager
def pinning_apt(host: Host) -> Iterator[list[str]]:
    """Yield an apt-get command that keeps PINNED. Unlike apt-mark hold, this leaves nothing behind after a kill."""
    path = f"{PREFERENCES}.{os.getpid()}"
    os.makedirs(os.path.dirname(host.real(path)), mode=0o700, exist_ok=True)
    write_file(host.real(path), apt_pins(host))
    try:
        yield ["apt-get", "-o", f"Dir::Etc::Preferences={path}"]
    finally:
        with suppress(FileNotFoundError):
            os.unlink(host.real(path))


@contextmanager
def _without_kubernetes_source(host: Host) -> Iterator[list[str]]:
    """Yield apt options that skip the Kubernetes repository. Its packages are pinned, and its key can expire."""
    if not host.exists(APT_SOURCE):
        yield []
        return
    sources, skipped = os.path.split(APT_SOURCE)
    folder = f"{OTHER_SOURCES}.{os.getpid()}"
    os.makedirs(os.path.dirname(host.real(folder)), mode=0o700, exist_ok=True)
    os.makedirs(host.real(folder), exist_ok=True)
    try:
        for name in set(host.names(sources)) - {skipped, *host.names(folder)}:
            os.symlink(f"{sources}/{name}", host.real(f"{folder}/{name}"))
        # Without the second option, apt would delete the index of the skipped repository.
        yield ["-o", f"Dir::Etc::SourceParts={folder}", "-o", "APT::Get::List-Cleanup=false"]
    finally:
        for name in host.names(folder):
            os.unlink(host.real(f"{folder}/{name}"))
        os.rmdir(host.real(folder))


def require(answer: Result, what: str, command: str, accepted: Sequence[int] = (0,)) -> str:
    if answer.code not in accepted:
        raise CommandError(
            what,
            where=command,
            found=f"exit status {answer.code}: {last_lines(answer)}",
            next_step=WAIT_STEP
            if is_locked(answer)
            else NextStep(f"Fix the machine so that `{command}` succeeds on it, ", THEN_RERUN),
        )
    return answer.out


def refresh_apt(host: Host, sleep: Sleep = time.sleep) -> None:
    with _without_kubernetes_source(host) as options:
        answer = run_unlocked(host, [*APT_UPDATE, *options], REFRESH_SECONDS, sleep)
    require(answer, "Cannot refresh the package index", "apt-get update")


def _apt_updates(host: Host, sleep: Sleep, *, refresh: bool) -> list[str]:
    if refresh:
        refresh_apt(host, sleep)
    with pinning_apt(host) as apt:
        answer = run_unlocked(host, [*apt, "--simulate", *APT_UPGRADE], REFRESH_SECONDS, sleep)
    text = require(answer, "Cannot list the package updates", "apt-get --simulate upgrade")
    return re.findall(r"^Inst ([^\s:]+)", text, re.MULTILINE)


def _dnf_updates(host: Host, sleep: Sleep, *, refresh: bool) -> list[str]:
    command = [*DNF, "--quiet", *(["--refresh"] if refresh else []), "check-update"]
    answer = run_unlocked(host, command, REFRESH_SECONDS, sleep)
    text = require(answer, "Cannot list the package updates", "dnf check-update", (0, HAS_UPDATES))
    # A long name is followed by a line break, and the packages that an update obsoletes are indented.
    return re.findall(r"^(\S+)\.\w+\s+\d\S*-\S+\s+\S+ *$", text, re.MULTILINE)


def list_updates(host: Host, *, refresh: bool, sleep: Sleep = time.sleep) -> list[str]:
    """The packages that `upgrade_packages` would install."""
    read = _apt_updates if package_manager(host) == "apt" else _dnf_updates
    names = sorted(set(read(host, sleep, refresh=refresh)))
    pinned = [name for name in names if name in PINNED]
    if pinned:
        raise RefusedError(
            "The package upgrade would change Kubernetes or the container runtime",
            where=package_manager(host),
            found=f"it would install {', '.join(pinned)}",
            next_step=NextStep("Hold the packages that depend on these, ", THEN_RERUN),
        )
    return names


def is_consistent(host: Host) -> bool:
    """Whether no package is half installed. An interrupted dnf leaves both versions of a package in the database."""
    command = ["dpkg", "--audit"] if package_manager(host) == "apt" else ["dnf", "--quiet", "check", "--duplicates"]
    answer = host.run(command, timeout=REFRESH_SECONDS)
    return not answer.code and not answer.out.strip()


def upgrade_packages(host: Host, *, check_mode: bool, sleep: Sleep = time.sleep) -> list[str]:
    """Install the updates from the current package index, and return their names."""
    names = list_updates(host, refresh=False, sleep=sleep)
    if check_mode:
        return names
    if package_manager(host) == "apt":
        # This also runs without updates, because it fails if an interrupted upgrade left packages unconfigured.
        with pinning_apt(host) as apt:
            answer = run_unlocked(host, [*apt, *APT_UPGRADE], UPGRADE_SECONDS, sleep)
        require(answer, "The package upgrade failed, so the machine was not rebooted", "apt-get upgrade")
    elif names:
        answer = run_unlocked(host, [*DNF, "upgrade"], UPGRADE_SECONDS, sleep)
        require(answer, "The package upgrade failed, so the machine was not rebooted", "dnf upgrade")
    return names
