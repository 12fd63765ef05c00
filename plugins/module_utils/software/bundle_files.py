# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install a bundle's binaries. All files are verified before the first one is replaced."""

from __future__ import annotations

import hashlib
import os
import stat
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..common.next_steps import NextStep, Playbook, SetVariable
from ..common.paths import KUBELET_CONF
from ..common.version import parse_version
from ..errors import InputError, RefusedError
from ..host.atomic_write import flushing_stream, make_folders, move
from ..host.containerd_runtimes import runs_version_1
from ..host.file_cache import BLOCK, FileCache
from ..host.file_specs import check_path
from ..host.host import Host, Labeller
from ..host.kubernetes import BUNDLE_STATE, RUNC_PATHS, read_versions
from .bundle import Bundle, BundleFile, check_bundle, parse_bundle
from .packaged_files import OWNERS, packaged_paths

TEMPORARY = ".{}.quorum-new"
ETCD = "/usr/bin/etcd"
ETCD_MEMBER = "/var/lib/etcd/member"
CONTAINERD = "/usr/bin/containerd"
RUNTIME = ("containerd", "containerd-shim-runc-v2", "ctr", "runc")
RUNC = "/usr/bin/runc"


@dataclass(frozen=True)
class InstallPlan:
    """Binaries to copy, and binaries that only need a different mode or owner."""

    copies: tuple[BundleFile, ...]
    modes: tuple[BundleFile, ...]

    @property
    def installed(self) -> list[str]:
        return [f.install for f in (*self.copies, *self.modes)]

    def steps(self) -> list[str]:
        copies = [f"install {f.install} from {f.path}" for f in self.copies]
        return copies + [f"set mode of {f.install} to {f.mode:04o}" for f in self.modes]


def keeps_etcd(host: Host, cache: FileCache, offered: str | None, *, upgrades: bool) -> bool:
    """Only upgrade_etcd changes a member's version, and never to an older one, which could not read its data."""
    installed = cache.get(ETCD, "version")
    if not installed or not offered or not host.exists(ETCD_MEMBER):
        return False
    return parse_version(installed) > parse_version(offered) if upgrades else installed != offered


def kept_runtime(host: Host, cache: FileCache, offered: Mapping[str, str]) -> tuple[str, ...]:
    """The binaries that only upgrade_containerd may replace, because a joined node runs another version of them.

    A binary that reports no version is damaged, and is not kept.
    """
    if not cache.get(CONTAINERD, "version") and runs_version_1(host):
        return RUNTIME
    installed = read_versions(host) if host.exists(KUBELET_CONF) else {}

    def differs(component: str) -> bool:
        return component in offered and installed.get(f"{component}_version") not in (None, offered[component])

    if differs("containerd"):
        return RUNTIME
    return ("runc",) if differs("runc") else ()


def plan_install(host: Host, cache: FileCache, files: list[BundleFile]) -> InstallPlan:
    """Compare the installed binaries with the manifest."""
    copies, modes = [], []
    for file in files:
        try:
            info = os.lstat(host.real(file.install))
        except OSError:
            info = None
        if info is not None and stat.S_ISDIR(info.st_mode):
            next_step = "Move the directory out of the way"
            raise RefusedError(
                "A binary's install path is a directory", where=file.install, found="directory", next_step=next_step
            )
        if info is None or not stat.S_ISREG(info.st_mode) or cache.sha256(file.install) != file.sha256:
            copies.append(file)
        elif stat.S_IMODE(info.st_mode) != file.mode or info.st_uid != os.geteuid():
            modes.append(file)
    return InstallPlan(tuple(copies), tuple(modes))


def other_runcs(host: Host) -> list[str]:
    """The copies of runc that containerd would run instead of the installed one."""
    own = os.path.realpath(host.real(os.path.dirname(RUNC)))
    paths = [path for path in RUNC_PATHS if os.path.realpath(host.real(os.path.dirname(path))) != own]
    return [path for path in paths if host.exists(path) and not _links_to_runc(host.real(path))]


def _links_to_runc(path: str) -> bool:
    return os.path.islink(path) and os.readlink(path) == RUNC


def link_to_runc(host: Host, path: str) -> None:
    """Replace the file atomically, because running containers call it by this path."""
    temporary = _temporary(host, path)
    if os.path.lexists(temporary):
        os.unlink(temporary)
    os.symlink(RUNC, temporary)
    move(temporary, host.real(path))


def verify_sources(cache: FileCache, source: str, expected: dict[str, str]) -> None:
    """Verify the checksums of the bundle's files. A single error lists all mismatches."""
    wrong = []
    for path, sha256 in expected.items():
        try:
            actual = cache.sha256(f"{source}/{path}")
        except OSError as exc:
            wrong.append(f"{path}: {exc.strerror or exc}")
            continue
        if actual != sha256:
            wrong.append(_mismatch(path, sha256, actual))
    _refuse(source, wrong)


class Installer:
    """Stages and verifies all binaries next to their targets, then renames them into place.

    atomic_write.new_file is not used, because it would rename each file before the others were verified.
    """

    def __init__(self, host: Host, cache: FileCache, label: Labeller = None) -> None:
        self.host = host
        self.cache = cache
        self.label = label

    def install(self, bundle: Bundle, source: str, plan: InstallPlan) -> None:
        ready = {file: _temporary(self.host, file.install) for file in plan.copies}
        try:
            _refuse(source, [error for file, path in ready.items() for error in self._stage(source, file, path)])
            for file, path in ready.items():
                move(path, self.host.real(file.install))
                self.cache.put(file.install, sha256=file.sha256, version=bundle.version_of(file.install))
        finally:
            for path in ready.values():
                if os.path.lexists(path):
                    os.unlink(path)
        for file in plan.modes:
            os.chown(self.host.real(file.install), os.geteuid(), os.getegid())
            os.chmod(self.host.real(file.install), file.mode)

    def _stage(self, source: str, file: BundleFile, path: str) -> list[str]:
        """Copy a binary and verify the copy. Returns a list of errors."""
        try:
            actual = _copy(self.host.real(f"{source}/{file.path}"), path, file.mode)
        except OSError as exc:
            return [f"{file.path} -> {file.install}: {exc.strerror or exc}"]
        if self.label:
            self.label(path, file.install)
        return [] if actual == file.sha256 else [_mismatch(file.path, file.sha256, actual)]


def store_versions(cache: FileCache, bundle: Bundle, files: list[BundleFile]) -> None:
    """Cache the versions of the installed binaries, so that they need not be executed to find out."""
    for file in files:
        version = bundle.version_of(file.install)
        if version and cache.get(file.install, "version") != version:
            cache.put(file.install, version=version)


def _temporary(host: Host, install: str) -> str:
    folder, name = os.path.split(host.real(install))
    return os.path.join(folder, TEMPORARY.format(name))


def _copy(source: str, temporary: str, mode: int) -> str:
    """Copy and hash in one pass. Overwrites the leftovers of a killed run. Returns the checksum."""
    make_folders(os.path.dirname(temporary))
    if os.path.lexists(temporary):
        os.unlink(temporary)
    digest = hashlib.sha256()
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW
    with open(source, "rb", buffering=0) as reader, flushing_stream(os.open(temporary, flags, 0o600)) as writer:
        while block := reader.read(BLOCK):
            digest.update(block)
            writer.write(block)
        writer.flush()
        os.fchmod(writer.fileno(), mode)
        os.fsync(writer.fileno())
    return digest.hexdigest()


def _mismatch(path: str, expected: str, actual: str) -> str:
    return f"{path}: expected SHA-256 {expected}, found {actual}"


def _refuse(source: str, wrong: list[str]) -> None:
    if wrong:
        what = "The bundle cannot be used. Nothing was installed"
        raise InputError(what, where=source, found="; ".join(wrong), next_step="Copy the bundle to the host again")


def check_versions(bundle: Bundle, source: str, required: Mapping[str, object]) -> None:
    """Refuse a bundle that would install other versions than the user has chosen, or a plan has checked."""
    versions = {name: str(parse_version(str(value).strip(), name)) for name, value in required.items() if value}
    missing = [name for name, version in versions.items() if bundle.versions.get(name, version) != version]
    if missing:
        options = {f"kube_{name}_version": version for name, version in versions.items()}
        arguments = " ".join(f"-e {variable}={version}" for variable, version in options.items())
        lacking = ", ".join(f"{name} {versions[name]}" for name in missing)
        raise InputError(
            f"The bundle does not have {lacking}. Nothing was installed",
            where=source,
            found=", ".join(f"{name} {bundle.versions[name]}" for name in missing),
            next_step=NextStep(
                Playbook("bundle", **options).saying(f"Create a bundle with {arguments}"),
                ", and ",
                SetVariable("kube_bundle_file").saying("set kube_bundle_file to it"),
            ),
        )


def select_files(host: Host, bundle: Bundle, roles: list[str], only: list[str] | None) -> list[BundleFile]:
    """The binaries for this host. A downloaded release omits those that packages provide, and may not list them."""
    listed = {file.install for file in bundle.files}
    paths = {os.path.basename(path): path for path in OWNERS}
    unlisted = {paths[name] for name in only or () if name in paths} - listed
    kept = packaged_paths(host, unlisted | listed if bundle.keeps_packages else unlisted, bundle.kube_version)
    names = None if only is None else [name for name in only if paths.get(name) not in kept]
    return [file for file in bundle.files_for(roles, names) if file.install not in kept]


def install_bundle(host: Host, params: dict[str, Any], *, check_mode: bool, label: Labeller = None) -> dict[str, Any]:
    """Compare the binaries, verify the bundle, then install what differs."""
    source = check_path(params["source"])
    bundle = parse_bundle(host.read_text(f"{source}/manifest.json"), source)
    check_bundle(bundle, source, params["kube_version"], os.uname().machine)
    check_versions(bundle, source, {"containerd": params.get("containerd"), **(params.get("versions") or {})})
    cache = FileCache(host, BUNDLE_STATE)
    files = select_files(host, bundle, params["roles"], params["only"])
    if keeps_etcd(host, cache, bundle.version_of(ETCD), upgrades=params["only"] is not None):
        # upgrade_etcd installs all binaries for etcd hosts, including kubeadm.
        files = [file for file in files if "etcd" not in file.roles]
    if params["only"] is None:
        kept = kept_runtime(host, cache, bundle.versions)
        files = [file for file in files if os.path.basename(file.install) not in kept]
    plan = plan_install(host, cache, files)
    # Only upgrade_containerd names runc. adopt leaves other copies alone, because its rollback does not save them.
    links = other_runcs(host) if params["only"] and any(file.install == RUNC for file in files) else []
    steps = plan.steps() + [f"replace {path} with a link to {RUNC}" for path in links]
    archives = bundle.images_for(params["roles"]) if params["only"] is None else []
    expected = {archive.path: archive.sha256 for archive in archives}
    if check_mode:
        # A real run verifies the binaries while copying them.
        expected.update({file.path: file.sha256 for file in plan.copies})
    verify_sources(cache, source, expected)
    if not check_mode:
        Installer(host, cache, label).install(bundle, source, plan)
        for path in links:
            link_to_runc(host, path)
        store_versions(cache, bundle, files)
        cache.save()
    return {
        "changed": bool(steps),
        "installed": plan.installed,
        "steps": steps,
        "versions": {"kubernetes": bundle.kube_version, **bundle.versions},
    }
