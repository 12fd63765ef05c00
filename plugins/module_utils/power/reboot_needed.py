# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether installed updates are waiting for a reboot."""

from __future__ import annotations

import os
import re

from ..common.text_tables import host_list, natural
from ..host.host import Host

FLAG, FLAG_PACKAGES = "/run/reboot-required", "/run/reboot-required.pkgs"
NEEDS_RESTARTING = ("dnf", "--disablerepo=*", "needs-restarting", "--reboothint")
INSTALL_PLUGIN = "dnf install --assumeyes dnf-plugins-core"
KERNEL = "vmlinuz-"
# The cgroup of a system service. Containers and login sessions do not match.
SERVICE_CGROUP = re.compile(r":/system\.slice/(?:[^/\n]+\.slice/)*([^/\n]+)\.service$", re.MULTILINE)
DELETED_LIBRARY = re.compile(r" /(?:usr/)?lib(?:64)?/\S+\.so\S* \(deleted\)$", re.MULTILINE)


def flavor(release: str) -> str:
    """The variant of a kernel, such as cloud-amd64 or x86_64+debug. Only kernels of one variant replace each other."""
    if re.search(r"\.el\d", release):
        return release.rpartition(".")[2]
    return re.sub(r"^[\d.]+(\+[a-z]+\d*(\+\d+)?)?(-\d+(\.deb\d+\.\d+)?)?-?", "", release)


def newer_kernel(running: str, files: list[str]) -> str:
    """The newest installed kernel of the running variant, if it is newer than the running one."""
    releases = [name[len(KERNEL) :] for name in files if name.startswith(KERNEL) and "rescue" not in name]
    newest = max((one for one in releases if flavor(one) == flavor(running)), key=_version, default=running)
    return newest if _version(newest) > _version(running) else ""


def _version(release: str) -> list[tuple[int, int, str]]:
    """Only the numbers count. The distribution tag is dropped, so that 427.13.1.el9_4 is newer than 427.el9."""
    return [part for part in natural(re.sub(r"\.el\d.*", "", release)) if not part[2]]


def _replaced_since_boot(host: Host, running: str) -> bool:
    """Debian can update a kernel without renaming it. The file's mtime is its build time, so its ctime is used."""
    booted = re.search(r"^btime (\d+)$", host.read_text("/proc/stat") or "", re.MULTILINE)
    try:
        return booted is not None and os.stat(host.real(f"/boot/{KERNEL}{running}")).st_ctime > int(booted[1])
    except OSError:
        return False


def _debian(host: Host, running: str) -> list[str]:
    # Debian creates the flag file only if unattended-upgrades is installed, so the kernel is checked as well.
    if host.exists(FLAG):
        packages = dict.fromkeys((host.read_text(FLAG_PACKAGES) or "").split())
        return [f"updated {', '.join(packages)}" if packages else f"{FLAG} exists"]
    return [f"kernel {running} was updated"] if _replaced_since_boot(host, running) else []


def _red_hat(host: Host) -> tuple[list[str], str]:
    answer = host.run(list(NEEDS_RESTARTING), timeout=120)
    # dnf also exits with 1 if it lacks the plugin.
    if answer.code == 1 and "Reboot is required" in answer.out:
        packages = re.findall(r"^\s*\* (\S+)", answer.out, re.MULTILINE)
        return [f"updated {', '.join(packages) or 'core packages'}"], ""
    return [], f"dnf needs-restarting failed: {answer.text[:200]}" if answer.code else ""


def outdated_services(host: Host) -> list[str]:
    """The services that still run on a library that an update has replaced."""
    services = set()
    for pid in filter(str.isdigit, host.names("/proc")):
        service = SERVICE_CGROUP.search(host.read_text(f"/proc/{pid}/cgroup") or "")
        if service and DELETED_LIBRARY.search(host.read_text(f"/proc/{pid}/maps") or ""):
            services.add(service[1])
    return sorted(services)


def reboot_reasons(host: Host, manager: str) -> tuple[list[str], str]:
    """Why the machine needs a reboot, and the problem if only its kernel could be checked."""
    running = (host.read_text("/proc/sys/kernel/osrelease") or "").strip()
    newer = newer_kernel(running, host.names("/boot"))
    reasons, problem = _red_hat(host) if manager == "dnf" else (_debian(host, running), "")
    if services := outdated_services(host):
        reasons.append(f"replaced libraries are in use by {host_list(services)}")
    return [*([f"kernel {newer} is installed"] if newer else []), *reasons], problem
