# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preserve third-party runtimes when containerd's configuration is replaced.

Administrators and GPU tools add runtimes to config.toml. Each one is moved to a separate file in conf.d, which
containerd imports. They are converted to config version 3; see containerd_toml.

Clusters created before the conf.d import was added keep their configuration until there is something to import, because
any change to it requires a restart on every node.
"""

from __future__ import annotations

import fnmatch
import json
import posixpath
import re
from collections.abc import Sequence
from dataclasses import dataclass, field

from ..common.paths import CONTAINERD_CONFIG, CONTAINERD_IMPORTS, KUBELET_CONF
from .containerd_toml import KEY, STRING, as_version_3, cri_as_version_3, tables, unquoted
from .file_specs import FileSpec
from .host import Host
from .kubernetes import read_versions

CONFIG, FOLDER = CONTAINERD_CONFIG, CONTAINERD_IMPORTS
IMPORTED, OWN_FILE = f"{FOLDER}/*.toml", f"{FOLDER}/00-quorum-kubeadm.toml"
MARK = "# Kept by quorum.kubeadm."
# The name of the plugin that defines runtimes, in config versions 3, 2 and 1.
CRI = ("io.containerd.cri.v1.runtime", "io.containerd.grpc.v1.cri", "cri")
# Always configured by the role.
OWN_RUNTIME = "runc"
VERSION = re.compile(r"^\s*version\s*=\s*(\d+)", re.MULTILINE)
# The config version of the main file. Newer containerd releases refuse to import a file with a higher version. The
# runtime syntax is the same in both.
HIGHEST_VERSION = 3
# These releases can ignore an imported file with a lower version than the main file.
MERGES_BEFORE_MIGRATING = ("2.0.", "2.1.", "2.2.")
MOVED = "# Moved here from"
IMPORTS = re.compile(r"^\s*imports\s*=\s*\[([^\]]*)\]", re.MULTILINE)
DEFAULT = re.compile(rf"\s*default_runtime_name\s*=\s*(?:{STRING}).*")
FILE_NAME = re.compile(r"[\w.-]+")


@dataclass
class ContainerdRuntimes:
    """The runtimes in one file: their lines by name, and the default one with its table."""

    version: int | None = None
    imports: tuple[str, ...] = ()
    tables: dict[str, list[str]] = field(default_factory=dict)
    default: str = ""
    default_lines: tuple[str, ...] = ()

    @property
    def has_old_format(self) -> bool:
        return (self.version or 1) < HIGHEST_VERSION


def read_runtimes(text: str) -> ContainerdRuntimes:
    """Find the runtimes in a containerd configuration file."""
    found = ContainerdRuntimes()
    for keys, lines in tables(text):
        if not keys:
            top = "\n".join(lines)
            version, imports = VERSION.search(top), IMPORTS.search(top)
            found.version = int(version[1]) if version else None
            found.imports = tuple(unquoted(match) for match in KEY.finditer(imports[1])) if imports else ()
        if keys[:1] != ["plugins"] or len(keys) < 3 or keys[1] not in CRI or keys[2] != "containerd":
            continue
        if len(keys) == 3:
            for match in filter(None, map(DEFAULT.fullmatch, lines)):
                found.default, found.default_lines = unquoted(match), (lines[0], match[0])
        elif keys[3] == "runtimes" and len(keys) > 4:
            found.tables.setdefault(keys[4], []).extend(lines)
    return found


def plan_runtimes(
    host: Host, directories: list[FileSpec], desired: list[FileSpec]
) -> tuple[list[FileSpec], list[FileSpec]]:
    """The directories and files to write, including the files that preserve runtimes."""
    if runs_version_1(host) or _has_nothing_to_import(host, desired):
        unneeded = (CONFIG, FOLDER, OWN_FILE)
        left = [[spec for spec in specs if spec.path not in unneeded] for specs in (directories, desired)]
        return left[0], left[1]
    # Write the preserved runtimes first, so that an interrupted run cannot lose them.
    return directories, kept_files(host, desired) + desired


def runs_version_1(host: Host) -> bool:
    """containerd 1.x cannot read the collection's configuration, so a node keeps its own until upgrade_containerd."""
    if (host.read_text(CONFIG) or "").startswith(MARK) or not host.exists(KUBELET_CONF):
        return False
    return (read_versions(host)["containerd_version"] or "").startswith("1.")


def _has_nothing_to_import(host: Host, desired: Sequence[FileSpec]) -> bool:
    """Whether the host's configuration differs only by the import, and runc is the only runtime."""
    contents = {spec.path: (spec.content or b"").decode("utf-8", "replace") for spec in desired}
    text = host.read_text(CONFIG)
    if text is None or IMPORTS.search(text) or _settings(text) != _settings(IMPORTS.sub("", contents.get(CONFIG, ""))):
        return False
    own = [line for line in _settings(contents.get(OWN_FILE, "")) if not line.startswith("[")]
    others = [name for name in host.names(FOLDER) if name.endswith(".toml") and f"{FOLDER}/{name}" != OWN_FILE]
    return set(own) <= {f"version = {HIGHEST_VERSION}", f'default_runtime_name = "{OWN_RUNTIME}"'} and not others


def _settings(text: str) -> list[str]:
    """The lines without comments."""
    return [line.strip() for line in text.splitlines() if line.strip() and not line.strip().startswith("#")]


def kept_files(host: Host, desired: Sequence[FileSpec]) -> list[FileSpec]:
    """The conf.d files that keep the runtimes and imports of the old config.toml. desired: this call's files."""
    new = next((spec for spec in desired if spec.path == CONFIG), None)
    text = host.read_text(CONFIG) or ""
    if new is None or text.encode() == new.content:
        return []
    old = read_runtimes(text)
    files = _runtime_files(host, old, desired)
    if imports := _other_imports(old):
        files.append(_file(old, f"{FOLDER}/imports.toml", [f"imports = {json.dumps(imports)}"]))
    if not text.startswith(MARK):
        files += _converted_imports(host, {spec.path for spec in (*files, *desired)})
    return files


def _runtime_files(host: Host, old: ContainerdRuntimes, desired: Sequence[FileSpec]) -> list[FileSpec]:
    from_variables = [
        read_runtimes((spec.content or b"").decode("utf-8", "replace"))
        for spec in desired
        if spec.path.startswith(f"{FOLDER}/")
    ]
    # Previously moved runtimes are skipped, so they are rewritten.
    rewritten = {_path(name) for name in old.tables} | {spec.path for spec in desired}
    dropins = [read_runtimes(text) for path, text in imported_files(host).items() if path not in rewritten]
    known = {OWN_RUNTIME}.union(*(other.tables for other in (*from_variables, *dropins)))
    files = [
        _file(old, _path(name), [*(old.default_lines if name == old.default else ()), *lines])
        for name, lines in old.tables.items()
        if name not in known and FILE_NAME.fullmatch(name)
    ]
    is_default_in_dropin = old.default != OWN_RUNTIME and any(old.default in other.tables for other in dropins)
    if is_default_in_dropin and not any(other.default for other in dropins):
        files.append(_file(old, f"{FOLDER}/default-runtime.toml", old.default_lines))
    return files


def _path(name: str) -> str:
    return f"{FOLDER}/runtime-{name}.toml"


def _other_imports(old: ContainerdRuntimes) -> list[str]:
    """A relative path starts at the directory of the file that names it."""
    paths = [posixpath.normpath(posixpath.join(posixpath.dirname(CONFIG), path)) for path in old.imports]
    return [path for path in paths if path != IMPORTED]


def imported_files(host: Host) -> dict[str, str]:
    """The text of each file that the collection's config.toml will import, by path."""
    texts = {}
    for pattern in (IMPORTED, *_other_imports(read_runtimes(host.read_text(CONFIG) or ""))):
        folder, names = posixpath.split(pattern)
        for name in fnmatch.filter(host.names(folder), names):
            texts[f"{folder}/{name}"] = host.read_text(f"{folder}/{name}") or ""
    return texts


def too_new_imports(host: Host) -> list[str]:
    """The files that would keep containerd from starting with the collection's config.toml."""
    return [path for path, text in imported_files(host).items() if (read_runtimes(text).version or 1) > HIGHEST_VERSION]


def _converted_imports(host: Host, rewritten: set[str]) -> list[FileSpec]:
    """Version 3 copies of the CRI settings in older drop-ins, which belong to other tools and stay as they are.

    A copy sorts before its original, so the original takes precedence once containerd reads it.
    """
    copies = []
    for path, text in imported_files(host).items():
        lines = cri_as_version_3(text) if path not in rewritten and read_runtimes(text).has_old_format else []
        if lines:
            note = "containerd before 2.3 can ignore the original, so edit or delete both."
            head = [f"{MOVED} {path} by quorum.kubeadm, as a copy.", f"# {note}", f"version = {HIGHEST_VERSION}", ""]
            name = posixpath.basename(path).removesuffix(".toml")
            # The original may contain registry passwords.
            copies.append(FileSpec(f"{FOLDER}/{name}.3.toml", "\n".join([*head, *lines, ""]).encode(), 0o600))
    if copies and (read_versions(host)["containerd_version"] or "").startswith(MERGES_BEFORE_MIGRATING):
        return copies
    return []


def moved_text(old: ContainerdRuntimes, lines: Sequence[str]) -> str:
    """A file for conf.d with these lines of the old configuration."""
    head = [f"{MOVED} {CONFIG} by quorum.kubeadm. This file is yours.", f"version = {HIGHEST_VERSION}", ""]
    body = as_version_3(lines) if old.has_old_format else lines
    return "\n".join([*head, *body]).rstrip() + "\n"


def _file(old: ContainerdRuntimes, path: str, lines: Sequence[str]) -> FileSpec:
    return FileSpec(path, moved_text(old, lines).encode(), 0o644)
