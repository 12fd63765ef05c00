# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preserve third-party runtimes when containerd's configuration is replaced.

Administrators and GPU tools add runtimes to config.toml. Each one is moved to a separate file in conf.d, which
containerd imports. Older formats need no conversion, because containerd migrates each imported file according to its
`version`.

Clusters created before the conf.d import was added keep their configuration until there is something to import, because
any change to it requires a restart on every node.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from .file_specs import FileSpec
from .host import Host
from .kubernetes import read_versions

CONFIG, FOLDER = "/etc/containerd/config.toml", "/etc/containerd/conf.d"
IMPORTED, OWN_FILE = f"{FOLDER}/*.toml", f"{FOLDER}/00-quorum-kubeadm.toml"
MARK = "# Kept by quorum.kubeadm."
KUBELET_CONF = "/etc/kubernetes/kubelet.conf"
# The name of the plugin that defines runtimes, in config versions 3, 2 and 1.
CRI = ("io.containerd.cri.v1.runtime", "io.containerd.grpc.v1.cri", "cri")
# Always configured by the role.
OWN_RUNTIME = "runc"
HEADER = re.compile(r"\s*\[{1,2}([^\[\]]+)\]{1,2}\s*(?:#.*)?")
STRING = r"\"([^\"]*)\"|'([^']*)'"
KEY = re.compile(rf"{STRING}|([\w-]+)")
VERSION = re.compile(r"^\s*version\s*=\s*(\d+)", re.MULTILINE)
# The config version of the main file. Newer containerd releases refuse to import a file with a higher version. The
# runtime syntax is the same in both.
HIGHEST_VERSION = 3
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


def _first(match: re.Match[str]) -> str:
    return next((group for group in match.groups() if group is not None), "")


def split_key(text: str) -> list[str]:
    """The parts of a dotted TOML key, without their quotes."""
    return [_first(match) for match in KEY.finditer(text)]


def tables(text: str) -> Iterator[tuple[list[str], list[str]]]:
    """Yield each TOML table as its key parts and its lines, including the header."""
    keys: list[str] = []
    lines: list[str] = []
    for line in text.splitlines():
        header = HEADER.fullmatch(line)
        if header:
            yield keys, lines
            keys, lines = split_key(header[1]), []
        lines.append(line)
    yield keys, lines


def read_runtimes(text: str) -> ContainerdRuntimes:
    """Find the runtimes in a containerd configuration file."""
    found = ContainerdRuntimes()
    for keys, lines in tables(text):
        if not keys:
            top = "\n".join(lines)
            version, imports = VERSION.search(top), IMPORTS.search(top)
            found.version = int(version[1]) if version else None
            found.imports = tuple(_first(match) for match in KEY.finditer(imports[1])) if imports else ()
        if keys[:1] != ["plugins"] or len(keys) < 3 or keys[1] not in CRI or keys[2] != "containerd":
            continue
        if len(keys) == 3:
            for match in filter(None, map(DEFAULT.fullmatch, lines)):
                found.default, found.default_lines = _first(match), (lines[0], match[0])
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
    own = read_runtimes(contents.get(OWN_FILE, ""))
    others = [name for name in host.names(FOLDER) if name.endswith(".toml") and f"{FOLDER}/{name}" != OWN_FILE]
    return not own.tables and own.default in ("", OWN_RUNTIME) and not others


def _settings(text: str) -> list[str]:
    """The lines without comments."""
    return [line.strip() for line in text.splitlines() if line.strip() and not line.strip().startswith("#")]


def kept_files(host: Host, desired: Sequence[FileSpec]) -> list[FileSpec]:
    """The conf.d files for runtimes and imports found only in the old config.toml. desired: this call's files."""
    new = next((spec for spec in desired if spec.path == CONFIG), None)
    text = host.read_text(CONFIG) or ""
    if new is None or text.encode() == new.content:
        return []
    old = read_runtimes(text)
    known = {OWN_RUNTIME}
    for content in _others(host, old, desired):
        known |= set(read_runtimes(content).tables)
    files = [
        _file(old, _path(name), [*(old.default_lines if name == old.default else ()), *lines])
        for name, lines in old.tables.items()
        if name not in known and FILE_NAME.fullmatch(name)
    ]
    imports = [path for path in old.imports if path.startswith("/") and path != IMPORTED]
    return files + ([_file(old, f"{FOLDER}/imports.toml", [f"imports = {json.dumps(imports)}"])] if imports else [])


def _path(name: str) -> str:
    return f"{FOLDER}/runtime-{name}.toml"


def _others(host: Host, old: ContainerdRuntimes, desired: Sequence[FileSpec]) -> Iterator[str]:
    """Yield the contents of the other conf.d files. Previously moved runtimes are skipped, so they are rewritten."""
    own = {_path(name) for name in old.tables} | {spec.path for spec in desired}
    yield from (
        (spec.content or b"").decode("utf-8", "replace") for spec in desired if spec.path.startswith(f"{FOLDER}/")
    )
    for name in host.names(FOLDER):
        if name.endswith(".toml") and f"{FOLDER}/{name}" not in own:
            yield host.read_text(f"{FOLDER}/{name}") or ""


def moved_text(old: ContainerdRuntimes, lines: Sequence[str]) -> str:
    """A file for conf.d with these lines of the old configuration."""
    version = [] if old.version is None else [f"version = {min(old.version, HIGHEST_VERSION)}"]
    head = [f"# Moved here from {CONFIG} by quorum.kubeadm. This file is yours.", *version, ""]
    return "\n".join([*head, *lines]).rstrip() + "\n"


def _file(old: ContainerdRuntimes, path: str, lines: Sequence[str]) -> FileSpec:
    return FileSpec(path, moved_text(old, lines).encode(), 0o644)
