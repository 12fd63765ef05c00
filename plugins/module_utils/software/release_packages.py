# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install Kubernetes' packages: configure their repository, then download and install them."""

from __future__ import annotations

import contextlib
import glob
import os
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ..common.next_steps import OR, THEN_RERUN, NextStep
from ..common.proxies import Proxy
from ..errors import CommandError
from ..host.facts import read_packages
from ..host.file_specs import FilePlan, FileSpec
from ..host.files import Files
from ..host.host import Host, Result
from ..host.package_manager import INSTALL_SECONDS, WAIT_STEP, is_locked, last_lines, refresh_lists, run_unlocked
from ..host.package_transactions import PackageTransactions, is_interrupted
from .downloads import Opener
from .other_sources import hold, read_held, switched_off
from .package_repository import MANAGERS, Repository, parse_repository
from .packaged_files import damaged_packages, installed_version, overwritten_packages
from .repository_key import KEY_LIMIT, USE_BINARIES, KeyCopy, KeySource, find_key
from .rpm_keys import outdated_keys, replace_keys

REFRESH_SECONDS = 180.0
# The exit status of dpkg-deb for an archive that it cannot read.
DAMAGED_DEB = 2
# Messages of apt and dnf when they cannot verify an index or a package.
UNVERIFIED_MESSAGES = (
    "is not signed", "NO_PUBKEY", "EXPKEYSIG", "BADSIG", "signature verification", "Clearsigned file isn't valid",
    "Hash Sum mismatch", "GPG check FAILED", "Public key for",
)  # fmt: skip
CORRECT = NextStep("Correct the repository or its key (kube_source_*), ", THEN_RERUN)


@dataclass(frozen=True)
class PackagePlan:
    """Configuration files to change, and packages to install or to change to another version."""

    files: FilePlan
    packages: tuple[str, ...]
    # Outdated keys in the RPM database.
    rpm_keys: tuple[str, ...] = ()
    # Packages that have the right version, but a damaged binary.
    damaged: tuple[str, ...] = ()
    is_interrupted: bool = False

    def steps(self) -> list[str]:
        keys = [f"renew {name} in the RPM database" for name in self.rpm_keys]
        recovery = ["finish the interrupted run of the package manager"] if self.is_interrupted else []
        packages = [f"install {name}" for name in self.packages] + [f"repair {name}" for name in self.damaged]
        return [*self.files.steps(), *keys, *recovery, *packages]


class PackageStore:
    """Plans and installs packages with one package manager."""

    def __init__(self, host: Host, files: Files, manager: str, sleep: Callable[[float], None] = time.sleep) -> None:
        self.host = host
        self.files = files
        self.kind, self.manager = manager, MANAGERS[manager]
        self.sleep = sleep
        self.transactions = PackageTransactions(host, manager, sleep)

    def key_source(self, params: Mapping[str, Any]) -> KeySource:
        path = self.manager.key_path
        stored = KeyCopy(self.host.read_text(path, KEY_LIMIT) or "", path)
        return KeySource(stored, params["key_urls"], params["fingerprint"], params["key"], self.manager.keeps_old_keys)

    def repository(
        self,
        params: dict[str, Any],
        opener: Opener | None,
        login: tuple[str, str] | None = None,
        proxy: Proxy | None = None,
    ) -> tuple[Repository, list[str]]:
        """The repository with its validated key, and any warnings.

        An expired key is an error only if a package must be installed, so that a running node can still be configured.
        """
        key = find_key(self.key_source(params), opener, time.time())
        repository = parse_repository(params, key.text, login, proxy)
        if key.error and self.missing(repository):
            raise key.error
        return repository, [key.warning] if key.warning else []

    def plan(self, repository: Repository) -> PackagePlan:
        directories = [FileSpec(path, None, 0o755) for path in self.manager.directories if not self.host.exists(path)]
        # Disable other definitions first, so that apt never sees the same repository twice.
        desired = [*switched_off(self.host, self.manager, repository), *self.manager.files(repository)]
        unused = [path for path in self.manager.optional if path not in {spec.path for spec in desired}]
        files = self.files.plan(directories, desired, unused)
        rpm_keys = outdated_keys(self.host, repository.key) if self.kind == "dnf" else ()
        missing = self.missing(repository)
        damaged = tuple(name for name in damaged_packages(self.host, repository.packages) if name not in missing)
        return PackagePlan(files, missing, rpm_keys, damaged, is_interrupted(self.host))

    def missing(self, repository: Repository) -> tuple[str, ...]:
        """The packages that are not installed in the repository's version."""
        installed = read_packages(self.host, list(repository.packages))
        versions = {name: installed_version(installed[name]) for name in repository.packages}
        overwritten = overwritten_packages(self.host, repository.packages, repository.version)
        return tuple(name for name, version in versions.items() if version != repository.version or name in overwritten)

    def write(self, plan: PackagePlan) -> None:
        self.files.apply(plan.files)
        if plan.rpm_keys:
            replace_keys(self.host, plan.rpm_keys, self.manager.key_path)

    def download(self, repository: Repository) -> None:
        """Update the repository's index and download the packages. No service is changed."""
        refresh = self.manager.refresh()
        answer = run_unlocked(self.host, refresh, REFRESH_SECONDS, self.sleep)
        _require_download(answer, refresh, repository, "The package repository cannot be used")
        command = self.manager.install(repository, download_only=True)
        answer = run_unlocked(self.host, command, INSTALL_SECONDS, self.sleep)
        if answer.code and not is_locked(answer):
            # Dependencies come from the distribution, whose package index is empty on a fresh machine.
            refresh_lists(self.host, self.kind, self.sleep)
            answer = run_unlocked(self.host, command, INSTALL_SECONDS, self.sleep)
        _require_download(answer, command, repository, "The packages cannot be downloaded")

    def install(self, repository: Repository) -> None:
        """Install the downloaded packages."""
        command = self.manager.install(repository, download_only=False)
        answer = run_unlocked(self.host, command, INSTALL_SECONDS, self.sleep)
        _require(answer, command, repository, "The packages cannot be installed")

    def restore_overwritten(self, repository: Repository) -> None:
        """Reinstall the packages that already had this version, but the binary of another release."""
        names = overwritten_packages(self.host, repository.packages, repository.version)
        if names:
            command = self.manager.reinstall(replace(repository, packages=names))
            answer = run_unlocked(self.host, command, INSTALL_SECONDS, self.sleep)
            _require(answer, command, repository, "The packages cannot be installed")

    def repair(self, repository: Repository) -> None:
        """Reinstall the packages with a damaged binary."""
        names = damaged_packages(self.host, repository.packages)
        self.transactions.reinstall(names)
        if names and damaged_packages(self.host, repository.packages):
            raise CommandError(
                f"Cannot repair the damaged packages {', '.join(names)}",
                where=repository.url,
                found="the package manager did not restore their binaries",
                next_step=NextStep("Make sure that the repository has the installed versions, ", THEN_RERUN),
            )

    def _find(self, pattern: str) -> list[str]:
        return glob.glob(glob.escape(self.host.root) + pattern)

    def install_staged(self, repository: Repository, names: tuple[str, ...]) -> bool:
        """Install what an earlier call has downloaded. Returns False if a download is needed.

        The node may be drained by now, so it must not depend on the repository.
        """
        if not all(self._find(self.manager.staged_file(name, repository.version)) for name in names):
            return False
        command = self.manager.install_staged(repository)
        answer = run_unlocked(self.host, command, INSTALL_SECONDS, self.sleep)
        if is_locked(answer):
            _require(answer, command, repository, "The packages cannot be installed")
        if answer.code and self.kind == "apt":
            self._remove_damaged_debs(repository, names)
        return not answer.code

    def _remove_damaged_debs(self, repository: Repository, names: tuple[str, ...]) -> None:
        """apt would use a damaged download again and again, as long as it has the right size."""
        for path in (path for name in names for path in self._find(self.manager.staged_file(name, repository.version))):
            if self.host.run(["dpkg-deb", "--contents", path], INSTALL_SECONDS).code == DAMAGED_DEB:
                os.unlink(path)

    def remove_downloads(self, repository: Repository) -> None:
        """Remove this repository's downloads once the last package is installed. `dnf clean` would remove more."""
        paths = self._find(self.manager.kept_downloads) if self.manager.kept_downloads else []
        if paths and not self.missing(replace(repository, packages=repository.held)):
            for path in paths:
                # A file that stays only takes up space, so it must not fail an upgrade.
                with contextlib.suppress(OSError):
                    os.unlink(path)


def _require(answer: Result, command: list[str], repository: Repository, what: str, step: str = CORRECT) -> None:
    if answer.code:
        raise CommandError(
            what,
            where=repository.url,
            found=f"`{command[0]} {command[1]}` failed with exit status {answer.code}: {last_lines(answer)}",
            next_step=WAIT_STEP if is_locked(answer) else step,
        )


def _require_download(answer: Result, command: list[str], repository: Repository, what: str) -> None:
    if any(words in answer.text for words in UNVERIFIED_MESSAGES):
        what, step = "The packages cannot be verified", NextStep(USE_BINARIES, OR, ". To keep the packages: ", CORRECT)
    else:
        step = NextStep(CORRECT, OR, ". ", USE_BINARIES)
    _require(answer, command, repository, f"{what}. No service was changed", step)


def _install(store: PackageStore, repository: Repository, plan: PackagePlan) -> None:
    names, held = plan.packages, read_held(store.host, repository)
    with store.transactions.recorded(plan.damaged, dict.fromkeys(names, repository.version), held):
        try:
            if names and not store.install_staged(repository, names):
                store.download(repository)
                store.install(repository)
            store.restore_overwritten(repository)
            store.repair(repository)
        finally:
            # apt releases the user's holds, even if the installation then fails.
            hold(store.host, held)
    store.remove_downloads(repository)


def install_packages(store: PackageStore, repository: Repository, *, install: bool, check_mode: bool) -> dict[str, Any]:
    """Configure the repository, download the packages and, with `install`, install them."""
    plan = store.plan(repository)
    if not check_mode:
        store.write(plan)
        if plan.packages or plan.damaged or plan.is_interrupted:
            store.transactions.recover()
        if (plan.packages or plan.damaged) and install:
            _install(store, repository, plan)
        elif plan.packages:
            with store.transactions.recorded():
                store.download(repository)
    return {"changed": bool(plan.steps()), "steps": plan.steps()}
