# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts about a host: system, memory, disks, identity, clock, packages."""

from __future__ import annotations

import ctypes
import os
import re
import time
from collections.abc import Iterator
from typing import Any

from ..common.node_result import NodeResult
from ..common.paths import CONTAINERD_CONFIG, CONTAINERD_IMPORTS, CONTAINERD_ROOT
from .host import Host

FAMILIES = {"debian": "Debian", "ubuntu": "Debian", "rhel": "RedHat", "fedora": "RedHat", "centos": "RedHat"}
STA_UNSYNC = 0x40
TIMEX_SIZE, TIMEX_STATUS = 256, 40
ROOT_SETTING = re.compile(r"""^\s*root\s*=\s*["'](/[^"']*)""", re.MULTILINE)
TOML_TABLE = re.compile(r"^\s*\[", re.MULTILINE)
# The flags in /proc/cpuinfo that each x86-64 microarchitecture level adds, starting with level 1.
CPU_LEVELS = (
    {"lm", "sse2"},
    {"cx16", "lahf_lm", "pni", "popcnt", "sse4_1", "sse4_2", "ssse3"},
    {"abm", "avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "movbe", "xsave"},
)
# kubeadm's preflight requires these.
COMMANDS = ("cp", "losetup", "mount")
COMMAND_DIRECTORIES = ("/usr/bin", "/usr/sbin", "/bin", "/sbin", "/usr/local/bin", "/usr/local/sbin")
CGROUP_ROOT = "/sys/fs/cgroup"
HELD = re.compile(rb"\nStatus: hold ok installed(\n|$)")


def parse_os_release(text: str) -> dict[str, str]:
    """Parse /etc/os-release."""
    pairs: dict[str, str] = {}
    for line in text.splitlines():
        key, separator, value = line.strip().partition("=")
        if separator and key and not key.startswith("#"):
            value = value.strip()
            if len(value) >= 2 and value[0] == value[-1] and value[0] in "\"'":
                value = value[1:-1]
            pairs[key] = value
    return pairs


def os_family(release: dict[str, str]) -> str:
    """Debian, RedHat or "", from ID and ID_LIKE."""
    for name in [release.get("ID", ""), *release.get("ID_LIKE", "").split()]:
        if name.lower() in FAMILIES:
            return FAMILIES[name.lower()]
    return ""


def parse_swaps(text: str) -> list[str]:
    """The devices and files in /proc/swaps."""
    return [line.split()[0] for line in text.splitlines()[1:] if line.strip()]


def parse_meminfo(text: str) -> int:
    """MemTotal in MiB."""
    found = re.search(r"^MemTotal:\s+(\d+) kB", text, re.MULTILINE)
    return int(found.group(1)) // 1024 if found else 0


def parse_cpu_level(text: str) -> int | None:
    """The x86-64 level in /proc/cpuinfo, up to 3. None on other architectures, and if the kernel lists no flags."""
    found = re.search(r"^flags\s*:(.*)$", text, re.MULTILINE)
    flags = set(found[1].split()) if found else set()
    return next((level for level, added in enumerate(CPU_LEVELS) if not added <= flags), len(CPU_LEVELS)) or None


def read_cgroup_controllers(host: Host) -> list[str] | None:
    """The enabled controllers, counted as kubeadm does. None if the kernel does not list them."""
    unified = host.read_text(f"{CGROUP_ROOT}/cgroup.controllers")
    if unified is None:
        rows = [line.split() for line in (host.read_text("/proc/cgroups") or "").splitlines()[1:]]
        return [row[0] for row in rows if row[3:4] == ["1"]] or None
    # cgroup v2 lists neither devices nor freezer. Every cgroup but the root has the freezer's file.
    scope = f"{CGROUP_ROOT}/init.scope"
    can_freeze = host.exists(f"{scope}/cgroup.freeze") or not host.exists(scope)
    return [*unified.split(), "devices", *(["freezer"] if can_freeze else [])]


def read_prerequisites(host: Host) -> NodeResult:
    """Prerequisites of kubeadm and the images, apart from the kernel's features."""
    return {
        "cgroup_controllers": read_cgroup_controllers(host),
        "cpu_level": parse_cpu_level(host.read_text("/proc/cpuinfo") or ""),
        "missing_commands": [
            name for name in COMMANDS if not any(host.exists(f"{folder}/{name}") for folder in COMMAND_DIRECTORIES)
        ],
    }


def _paragraphs(content: bytes, name: str) -> Iterator[bytes]:
    """Yield a package's dpkg status entries, one per architecture."""
    for found in re.finditer(rb"\nPackage: " + re.escape(name.encode()) + rb"\n", content):
        end = content.find(b"\n\n", found.end())
        yield content[found.start() : end if end >= 0 else len(content)]


def parse_dpkg_status(content: bytes, names: list[str]) -> dict[str, str | None]:
    """Versions of the named packages that are installed, from /var/lib/dpkg/status."""
    versions: dict[str, str | None] = {}
    content = b"\n" + content
    for name in names:
        versions[name] = None
        # The same name may occur once per architecture; any installed one counts.
        for paragraph in _paragraphs(content, name):
            version = re.search(rb"\nVersion: ([^\n]+)", paragraph)
            if version and re.search(rb"\nStatus: [a-z]+ ok installed(\n|$)", paragraph):
                versions[name] = version.group(1).decode("ascii", "replace")
    return versions


def parse_dpkg_holds(content: bytes, names: list[str]) -> list[str]:
    """The named packages that are on hold (apt-mark hold), from /var/lib/dpkg/status."""
    content = b"\n" + content
    return [name for name in names if any(HELD.search(paragraph) for paragraph in _paragraphs(content, name))]


def parse_rpm_query(text: str, names: list[str]) -> dict[str, str | None]:
    """Versions from `rpm -q --qf '%{NAME} %{VERSION}-%{RELEASE}\\n'`. Other lines report missing packages."""
    versions: dict[str, str | None] = dict.fromkeys(names)
    for line in text.splitlines():
        words = line.split()
        if len(words) == 2 and words[0] in versions:
            versions[words[0]] = words[1]
    return versions


def read_packages(host: Host, names: list[str]) -> dict[str, str | None]:
    if not names:
        return {}
    status = host.read_bytes("/var/lib/dpkg/status")
    if status is not None:
        return parse_dpkg_status(status, names)
    answer = host.run(["rpm", "-q", "--qf", "%{NAME} %{VERSION}-%{RELEASE}\n", "--", *names])
    return parse_rpm_query(answer.out, names)


def read_held_packages(host: Host, names: list[str]) -> list[str]:
    """The named packages that are on hold, on Debian and Ubuntu."""
    return parse_dpkg_holds(host.read_bytes("/var/lib/dpkg/status") or b"", names) if names else []


def read_version_locks(host: Host, names: list[str]) -> list[str]:
    """The named packages that are locked with dnf's versionlock plugin."""
    text = host.read_text("/etc/dnf/plugins/versionlock.list") or ""
    return [name for name in names if re.search(rf"^{re.escape(name)}-\d", text, re.MULTILINE)]


def read_os(host: Host) -> dict[str, Any]:
    release = parse_os_release(host.read_text("/etc/os-release") or host.read_text("/usr/lib/os-release") or "")
    kernel = os.uname()
    codenames = (release.get(f"{prefix}_CODENAME") for prefix in ("UBUNTU", "DEBIAN", "VERSION"))
    return {
        "id": release.get("ID", ""),
        "version": release.get("VERSION_ID", ""),
        "codename": release.get("VERSION_CODENAME", ""),
        "base_codename": next(filter(None, codenames), ""),
        "like": release.get("ID_LIKE", "").split(),
        "platform": release.get("PLATFORM_ID", ""),
        "name": release.get("PRETTY_NAME", ""),
        "family": os_family(release),
        "arch": kernel.machine,
        # A 32-bit system can run on a 64-bit kernel.
        "bits": 8 * ctypes.sizeof(ctypes.c_void_p),
        "kernel": kernel.release,
    }


def actual_path(host: Host, path: str) -> str:
    """The path itself, unless it is containerd's default root and the configuration has moved that."""
    if path != CONTAINERD_ROOT:
        return path
    texts = [host.read_text(CONTAINERD_CONFIG) or ""]
    if f"{CONTAINERD_IMPORTS}/*.toml" in texts[0]:
        names = sorted(name for name in host.names(CONTAINERD_IMPORTS) if name.endswith(".toml"))
        texts += [host.read_text(f"{CONTAINERD_IMPORTS}/{name}") or "" for name in names]
    roots = [root for text in texts for root in ROOT_SETTING.findall(TOML_TABLE.split(text)[0])]
    return roots[-1] if roots else path


def read_disk(host: Host, path: str) -> dict[str, Any]:
    """Size and free space of the file system that holds `path`, or its nearest existing parent."""
    path = actual_path(host, path)
    while not host.exists(path) and path != "/":
        path = os.path.dirname(path)
    here = os.path.realpath(host.real(path) or "/")
    space = os.statvfs(here)
    mount = here
    while not os.path.ismount(mount):
        mount = os.path.dirname(mount)
    return {
        "mount": mount,
        "total_bytes": space.f_blocks * space.f_frsize,
        "free_bytes": space.f_bavail * space.f_frsize,
        "inodes_total": space.f_files,
        "inodes_free": space.f_favail,
        "writable": os.access(here, os.W_OK),
    }


def clock_synchronized() -> bool | None:
    """Whether the clock is synchronized, from the kernel (adjtimex): chrony, timesyncd and ntpd all report there."""
    buffer = ctypes.create_string_buffer(TIMEX_SIZE)
    try:
        answer = ctypes.CDLL(None, use_errno=True).adjtimex(buffer)
    except (OSError, AttributeError):
        return None
    if answer < 0 or ctypes.sizeof(ctypes.c_long) != 8:
        return None
    status = int.from_bytes(buffer.raw[TIMEX_STATUS : TIMEX_STATUS + 4], "little")
    return not status & STA_UNSYNC


def read_identity(host: Host) -> NodeResult:
    """The machine's hostname and IDs. In a container, product_uuid is None because DMI describes the host."""
    container = _line(host, "/run/systemd/container")
    product = None if container else _line(host, "/sys/class/dmi/id/product_uuid")
    return {
        "hostname": os.uname().nodename,
        "machine_id": _line(host, "/etc/machine-id"),
        "product_uuid": product.lower() if product else None,
        "boot_id": _line(host, "/proc/sys/kernel/random/boot_id"),
        "container": container,
        "init": "systemd" if host.exists("/run/systemd/system") else _line(host, "/proc/1/comm"),
        "cgroup": "v2" if host.exists(f"{CGROUP_ROOT}/cgroup.controllers") else "v1",
    }


def read_hardware(host: Host) -> NodeResult:
    return {
        "cpu_count": os.cpu_count() or 0,
        "memory_mib": parse_meminfo(host.read_text("/proc/meminfo") or ""),
        "swap": parse_swaps(host.read_text("/proc/swaps") or ""),
        "time": {"epoch": time.time(), "synchronized": clock_synchronized()},
    }


def _line(host: Host, path: str) -> str | None:
    text = host.read_text(path)
    return text.strip() or None if text is not None else None
