# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's live settings: kernel modules, sysctls, SELinux booleans, swap, hostname."""

from __future__ import annotations

import os
import re
import socket
from dataclasses import dataclass

from ..common.next_steps import THEN_RERUN, NextStep
from ..errors import CommandError, InputError, RefusedError
from .atomic_write import sync_trees
from .facts import parse_swaps
from .file_specs import FileSpec
from .host import Host
from .kernel import LOADABLE, MISSING, Kernel, read_sysctl, sysctl_path

MODULE = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_-]{0,63}")
SYSCTL = re.compile(r"[a-z0-9_]+([./][A-Za-z0-9_-]+)+")
BOOLEAN = re.compile(r"[a-z][a-z0-9_]{0,63}")
BOOLEANS = "/sys/fs/selinux/booleans"
HOSTNAME = re.compile(r"(?=.{1,63}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*")


@dataclass(frozen=True)
class LiveSetting:
    """One live setting to change. kind: module, sysctl, boolean (of SELinux), swap or hostname."""

    kind: str
    name: str
    old: str | None
    new: str

    @property
    def text(self) -> str:
        if self.kind == "module":
            return f"load kernel module {self.name}"
        if self.kind == "swap":
            return f"swap off: {self.old}"
        return f"{self.kind} {self.name}: {'(none)' if self.old is None else self.old} -> {self.new}"


def plan_modules(kernel: Kernel, names: list[str]) -> list[LiveSetting]:
    """The kernel modules to load. Refuses modules that the kernel does not have."""
    for name in names:
        if not MODULE.fullmatch(name):
            raise InputError(
                "Invalid kernel module name",
                found=repr(name[:80]),
                next_step="Correct `kernel_modules`",
            )
    states = {name: kernel.state(name) for name in names}
    missing = [name for name, state in states.items() if state == MISSING]
    if missing:
        raise RefusedError(
            f"The kernel does not have {', '.join(missing)}. Nothing was changed",
            where=f"kernel {kernel.release}",
            found="not built in, not loaded, and not in /lib/modules",
            next_step="Install the kernel's extra modules, or boot a kernel that has them",
        )
    return [LiveSetting("module", name, None, "loaded") for name, state in states.items() if state == LOADABLE]


def plan_sysctls(host: Host, desired: dict[str, str], *, modules_pending: bool) -> list[LiveSetting]:
    """The sysctls to change. A missing sysctl is only allowed if a pending kernel module may provide it."""
    settings = []
    for name, value in desired.items():
        new = " ".join(str(value).split())
        if not SYSCTL.fullmatch(name) or len(new) > 1000:
            raise InputError(
                "Invalid sysctl name or value", found=repr(f"{name} = {value}"[:120]), next_step="Correct `sysctls`"
            )
        old = read_sysctl(host, name)
        if old is None and not modules_pending:
            next_step = "Correct the name, or add the module that provides it to `kernel_modules`"
            raise InputError(
                "The kernel does not have this sysctl", where=sysctl_path(name), found=name, next_step=next_step
            )
        if old == new:
            continue
        if old is not None and not os.access(host.real(sysctl_path(name)), os.W_OK):
            found = f"{name} is {old}, but should be {new}"
            next_step = "Run the task as root (become). In a container, mount /proc/sys read-write"
            raise RefusedError(
                "A sysctl is read-only. Nothing was changed", where=sysctl_path(name), found=found, next_step=next_step
            )
        settings.append(LiveSetting("sysctl", name, old, new))
    return settings


def plan_booleans(host: Host, names: list[str]) -> list[LiveSetting]:
    """The SELinux booleans to turn on. Unknown booleans, and hosts without SELinux, are skipped."""
    bad = [name for name in names if not BOOLEAN.fullmatch(name)]
    if bad:
        found = repr(bad[0][:80])
        raise InputError("Invalid SELinux boolean name", found=found, next_step="Correct `selinux_booleans`")
    have = {name: (host.read_text(f"{BOOLEANS}/{name}") or "").split() for name in names}
    return [LiveSetting("boolean", name, "off", "on") for name, values in have.items() if values and values[0] != "1"]


def plan_swap(host: Host) -> list[LiveSetting]:
    devices = parse_swaps(host.read_text("/proc/swaps") or "")
    return [LiveSetting("swap", "off", " ".join(devices), "off")] if devices else []


def plan_hostname(desired: str) -> list[LiveSetting]:
    if not HOSTNAME.fullmatch(desired):
        next_step = "Use lowercase letters, digits, '-' and '.'"
        raise InputError("Invalid hostname", found=repr(desired[:80]), next_step=next_step)
    current = os.uname().nodename
    return [] if current == desired else [LiveSetting("hostname", "live", current, desired)]


def without_swap(fstab: str) -> str:
    """/etc/fstab with its swap lines commented out."""
    lines = []
    for line in fstab.splitlines(keepends=True):
        words = line.split()
        is_swap = len(words) >= 3 and words[2] == "swap" and not words[0].startswith("#")
        lines.append(f"# {line}" if is_swap else line)
    return "".join(lines)


def replaced_content(host: Host, path: str, content: str) -> list[FileSpec]:
    """A spec that replaces a file's content and keeps its mode and owner. Empty if the file does not exist."""
    try:
        info = os.stat(host.real(path))
    except OSError:
        return []
    return [FileSpec(path, content.encode(), info.st_mode & 0o7777, str(info.st_uid), str(info.st_gid))]


def apply_settings(host: Host, settings: list[LiveSetting]) -> None:
    modules = [s.name for s in settings if s.kind == "module"]
    if modules:
        what = f"modprobe could not load {', '.join(modules)}"
        _run_or_fail(host, ["modprobe", "-a", "--", *modules], 60, what, "Check the output of `dmesg`")
    booleans = [f"{s.name}={s.new}" for s in settings if s.kind == "boolean"]
    if booleans:
        # -P makes the change persist across reboots.
        what = f"SELinux did not accept {', '.join(booleans)}"
        _run_or_fail(host, ["setsebool", "-P", *booleans], 120, what, "Check the output of `ausearch -m avc`")
        # This rewrites the policy, without which the machine would not boot.
        sync_trees(host.real("/etc/selinux"), host.real("/var/lib/selinux"))
    for setting in settings:
        if setting.kind == "sysctl":
            _write_sysctl(host, setting)
        elif setting.kind == "hostname":
            socket.sethostname(setting.new)
        elif setting.kind == "swap":
            what = f"Swap on {setting.old} could not be turned off"
            _run_or_fail(host, ["swapoff", "-a"], 600, what, NextStep("Free some memory, ", THEN_RERUN))


def _run_or_fail(host: Host, argv: list[str], timeout: float, what: str, next_step: str) -> None:
    answer = host.run(argv, timeout=timeout)
    if answer.code:
        raise CommandError(what, found=answer.text, next_step=next_step)


def _write_sysctl(host: Host, setting: LiveSetting) -> None:
    path = sysctl_path(setting.name)
    try:
        with open(host.real(path), "w", encoding="ascii") as stream:
            stream.write(setting.new + "\n")
    except (OSError, UnicodeError) as exc:
        found = f"{exc} for the value {setting.new!r}"
        raise CommandError(
            f"The sysctl {setting.name} could not be set", where=path, found=found, next_step="Correct the value"
        ) from exc
