# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a run of apt or dnf durable, and repair one that was interrupted.

apt and dnf do not sync their indexes and downloads, and rpm does not sync the files that it installs. A record exists
from before their first write until everything is on disk, and tells the next run what it cannot trust.
"""

from __future__ import annotations

import glob
import json
import os
import re
import time
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from ..common.next_steps import THEN_RERUN, Manual, NextStep, Shell
from ..common.paths import PACKAGE_RECORD
from ..errors import CommandError
from .atomic_write import make_folders, remove, sync_files, write_file
from .facts import read_identity, read_packages
from .file_cache import json_object
from .host import Host, Result
from .package_manager import (
    INSTALL,
    INSTALL_SECONDS,
    WAIT_STEP,
    Sleep,
    is_locked,
    last_lines,
    refresh_lists,
    run_unlocked,
)

# A repair must not change the version of these.
PINNED = ("kubeadm", "kubelet", "kubectl", "kubernetes-cni", "cri-tools")
CACHES = ("/var/lib/apt/lists", "/var/cache/apt", "/var/cache/dnf", "/var/cache/libdnf5")
# The package databases, and where the packages' scripts write.
WRITTEN = ("/etc", "/var/lib/dpkg", "/var/lib/rpm", "/usr/lib/sysimage", "/var/lib/dnf", "/var/lib/selinux")
# dnf refuses to run if one of these is malformed.
DNF_LOCKS = ("/var/cache/dnf/*_lock.pid", "/var/lib/dnf/*_lock.pid", "/var/log/log_lock.pid")
# Makes rpm sync each file before it replaces the old one. dnf has no option for this.
RPM_MACROS = "/etc/rpm/macros.quorum-kubeadm"
# rpm keeps several versions of these on purpose.
PARALLEL_VERSIONS = ("kernel", "kmod", "gpg-pubkey")
UNFINISHED_STATES = ("half-installed", "unpacked", "half-configured")
# A line of `dpkg --verify` or `rpm --verify` about content. A configuration file would have a letter before its path,
# and minimal systems omit the documentation.
DAMAGED_FILE = re.compile(r"^(?:missing|..5\S{6}) +/(?!usr/share/)", re.MULTILINE)


def _dpkg_entries(host: Host, path: str = "/var/lib/dpkg/status") -> list[tuple[str, str, str]]:
    """The name, version and state of each package that has files on the host."""
    entries = []
    for paragraph in (host.read_text(path) or "").split("\n\n"):
        fields = dict(re.findall(r"^(Package|Version|Status): (.*)$", paragraph, re.MULTILINE))
        state = fields.get("Status", "not-installed").split()[-1]
        if state not in ("not-installed", "config-files"):
            entries.append((fields.get("Package", ""), fields.get("Version", ""), state))
    return entries


def _unfinished_debs(host: Host) -> list[str]:
    return [name for name, _version, state in _dpkg_entries(host) if state in UNFINISHED_STATES]


def _journal(host: Host) -> list[str]:
    """The changes that an interrupted dpkg has not yet merged into its status file, oldest first."""
    return [f"/var/lib/dpkg/updates/{name}" for name in sorted(host.names("/var/lib/dpkg/updates")) if name.isdigit()]


def _refuse_foreign_debs(host: Host) -> None:
    """apt would run their scripts, or upgrade them, on a node that is in service."""
    paths = ("/var/lib/dpkg/status", *_journal(host))
    states = {name: state for path in paths for name, _version, state in _dpkg_entries(host, path)}
    if foreign := [name for name, state in states.items() if state in UNFINISHED_STATES and name not in PINNED]:
        raise CommandError(
            "Another installation has left packages unfinished. No package was changed",
            where="dpkg",
            found=", ".join(f"{name} is {states[name]}" for name in foreign),
            next_step=NextStep(Manual("Finish or remove them as `dpkg --audit` describes"), ", ", THEN_RERUN),
        )


def is_interrupted(host: Host) -> bool:
    """Whether one of the collection's own runs of the package manager has not finished."""
    return host.exists(PACKAGE_RECORD)


def read_finished_packages(host: Host, names: list[str]) -> dict[str, str | None]:
    """Like read_packages, but the `names` of an interrupted run count as missing."""
    unfinished = json_object(host.read_text(PACKAGE_RECORD)).get("names", ())
    return {name: None if name in unfinished else version for name, version in read_packages(host, names).items()}


def _files_since(host: Host, folders: Iterable[str], since_ns: int) -> list[str]:
    """This uses the change time, because package managers set the modification time."""
    found = []
    for top in folders:
        for folder, folders_below, names in os.walk(host.real(top)):
            for path in (os.path.join(folder, name) for name in (*folders_below, *names)):
                with suppress(OSError):
                    if os.lstat(path).st_ctime_ns >= since_ns:
                        found.append(path)
    return found


def _apt_repair(current: Mapping[str, str], newer: Mapping[str, str], kept: Collection[str]) -> list[list[str]]:
    pinned = {name: f"{newer[name]}-*" if name in newer else current[name] for name in current if name in PINNED}
    exact = {name: current[name] for name in current if name in kept} | pinned
    specs = [f"{name}={exact[name]}" if name in exact else name for name in current]
    # apt refuses every command if it cannot download a half-installed package in the version that our preference holds.
    options = ["-o", "Dir::Etc::PreferencesParts=/dev/null", "--allow-change-held-packages"] if pinned else []
    return [[*INSTALL["apt"], "--reinstall", "--no-remove", "--no-install-recommends", *options, *specs]]


def _dnf_repair(current: Mapping[str, str], newer: Mapping[str, str]) -> list[list[str]]:
    same = {name: version for name, version in current.items() if name not in newer}
    dnf = ["dnf", "--assumeyes", "--setopt=keepcache=1", "--disableexcludes=all"]
    return [
        [*dnf, verb, *(f"{name}-{version}" for name, version in packages.items())]
        for verb, packages in (("install", newer), ("reinstall", same))
        if packages
    ]


class PackageTransactions:
    """Runs of one package manager. A package is identified by its name and version, with rpm also its architecture."""

    def __init__(self, host: Host, manager: str, sleep: Sleep = time.sleep) -> None:
        self.host = host
        self.is_apt = manager == "apt"
        self.manager = manager
        self.sleep = sleep

    @contextmanager
    def recorded(
        self, names: Sequence[str] = (), versions: Mapping[str, str] | None = None, holds: Sequence[str] = ()
    ) -> Iterator[None]:
        """Everything that the package manager writes inside this block is on disk afterwards. Call `recover` first.

        names: packages that it installs in any version or repairs, which count as missing until then.
        versions: the Kubernetes packages that it installs.
        holds: the user's holds, which apt releases.
        """
        record = self._begin(names=list(names), versions=dict(versions or {}), holds=list(holds))
        try:
            yield
        except CommandError:
            self._finish(record)
            raise
        self._finish(record)

    def recover(self) -> None:
        """Repair what an interrupted run has left. Of another installation, only Kubernetes packages are repaired."""
        record = json_object(self.host.read_text(PACKAGE_RECORD))
        if not (is_interrupted(self.host) or _journal(self.host) or _unfinished_debs(self.host)):
            return
        # A download installs nothing, so it cannot have left a package unfinished.
        if self.is_apt and not (record.get("names") or record.get("versions")):
            # This waits for an installation that is still running, and runs no script.
            self._require_lock(self._run(["apt-get", "check"]))
            _refuse_foreign_debs(self.host)
        record = record or self._begin()
        if record.get("boot_id") != read_identity(self.host)["boot_id"]:
            self._discard_downloads()
        if self.is_apt:
            # This fails for a half-installed package, which is then installed again.
            self._require_lock(self._run(["dpkg", "--force-confold", "--configure", "--pending"]))
        else:
            self._remove_replaced_rpms(record)
        damaged = [name for name in self._touched(record) if self._has_damaged_files(name)]
        # These were there before, so they are the user's, and must not be upgraded.
        kept = {name for name, _version in record.get("before", ())}.difference(record.get("names", ()))
        try:
            self.reinstall([*_unfinished_debs(self.host), *damaged], record.get("versions"), kept)
        finally:
            if record.get("holds"):
                self.host.run(["apt-mark", "hold", *record["holds"]])
        self._finish(record)

    def reinstall(
        self, names: Sequence[str], versions: Mapping[str, str] | None = None, kept: Collection[str] = ()
    ) -> None:
        """Install packages again.

        versions: those that were being installed, as the old ones may be unavailable.
        kept: the packages that must keep their version.
        """
        if not names:
            return
        refresh_lists(self.host, self.manager, self.sleep)
        current = {name: version for name, version in self._installed() if name in names}
        newer = {
            name: version
            for name, version in (versions or {}).items()
            if name in current and not current[name].startswith(f"{version}-")
        }
        for command in _apt_repair(current, newer, kept) if self.is_apt else _dnf_repair(current, newer):
            answer = self._run(command)
            self._require_lock(answer)
            if answer.code:
                check = Shell("dpkg --audit" if self.is_apt else "dnf check")
                raise CommandError(
                    f"Cannot repair the damaged or half-installed packages {', '.join(current)}",
                    where=self.manager,
                    found=f"exit status {answer.code}: {last_lines(answer)}",
                    next_step=NextStep("Check the repositories and the output of ", check, ", ", THEN_RERUN),
                )

    def _run(self, command: Sequence[str]) -> Result:
        return run_unlocked(self.host, command, INSTALL_SECONDS, self.sleep)

    def _require_lock(self, answer: Result) -> None:
        if is_locked(answer):
            what = "The package manager is in use"
            raise CommandError(what, where=self.manager, found=last_lines(answer), next_step=WAIT_STEP)

    def _installed(self) -> list[tuple[str, str]]:
        if self.is_apt:
            return [(name, version) for name, version, _state in _dpkg_entries(self.host)]
        answer = self.host.run(["rpm", "--query", "--all", "--qf", "%{NAME} %{VERSION}-%{RELEASE}.%{ARCH}\n"])
        return re.findall(r"^(\S+) (\S+)$", answer.out, re.MULTILINE)

    def _begin(self, **details: Any) -> dict[str, Any]:
        record = {"boot_id": read_identity(self.host)["boot_id"], "before": self._installed(), **details}
        make_folders(os.path.dirname(self.host.real(PACKAGE_RECORD)))
        write_file(self.host.real(PACKAGE_RECORD), json.dumps(record), 0o644)
        if not self.is_apt and self.host.exists(os.path.dirname(RPM_MACROS)):
            write_file(self.host.real(RPM_MACROS), "%_flush_io 1\n", 0o644)
        return record

    def _started_ns(self) -> int:
        return os.stat(self.host.real(PACKAGE_RECORD)).st_mtime_ns

    def _finish(self, record: Mapping[str, Any]) -> None:
        recent = _files_since(self.host, (*CACHES, *WRITTEN), self._started_ns())
        sync_files([*map(self.host.real, self._files_of(self._touched(record))), *recent])
        remove(self.host.real(RPM_MACROS))
        remove(self.host.real(PACKAGE_RECORD))

    def _touched(self, record: Mapping[str, Any]) -> list[str]:
        """The installed packages that the run has asked for or has changed."""
        before, asked = (
            {tuple(row) for row in record["before"]},
            {*record.get("names", ()), *record.get("versions", ())},
        )
        return sorted({name for name, version in self._installed() if name in asked or (name, version) not in before})

    def _files_of(self, names: Sequence[str]) -> list[str]:
        if self.is_apt:
            lists = [name for name in self.host.names("/var/lib/dpkg/info") if name.endswith(".list")]
            lists = [name for name in lists if name.removesuffix(".list").partition(":")[0] in names]
            text = "".join(self.host.read_text(f"/var/lib/dpkg/info/{name}") or "" for name in lists)
        else:
            text = self.host.run(["rpm", "--query", "--list", "--", *names]).out if names else ""
        return [line for line in text.splitlines() if line.startswith("/")]

    def _has_damaged_files(self, name: str) -> bool:
        command = ["dpkg", "--verify"] if self.is_apt else ["rpm", "--verify", "--nodeps", "--noscripts"]
        return bool(DAMAGED_FILE.search(self.host.run([*command, "--", name], INSTALL_SECONDS).out))

    def _discard_downloads(self) -> None:
        """apt trusts an index that exists, and a package that has the right size. Earlier downloads are on disk."""
        for path in _files_since(self.host, CACHES, self._started_ns()):
            if os.path.isfile(path) and not path.endswith(("/lock", ".pid")):
                remove(path)
        for path in (path for pattern in DNF_LOCKS for path in glob.glob(glob.escape(self.host.root) + pattern)):
            if b"\0" in (self.host.read_bytes(path.removeprefix(self.host.root)) or b""):
                remove(path)

    def _remove_replaced_rpms(self, record: Mapping[str, Any]) -> None:
        """rpm installs all new versions before it removes the old ones, so an interruption leaves both."""
        before, now = {tuple(row) for row in record["before"]}, self._installed()
        new = {(name, version.rpartition(".")[2]) for name, version in now if (name, version) not in before}
        replaced = [
            f"{name}-{version}"
            for name, version in now
            if (name, version) in before
            and (name, version.rpartition(".")[2]) in new
            and not name.startswith(PARALLEL_VERSIONS)
        ]
        if replaced:
            self._run(["rpm", "--erase", "--nodeps", "--noscripts", "--", *replaced])
