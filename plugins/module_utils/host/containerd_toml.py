# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write containerd's configuration, and convert an older format to config version 3. Pure.

Before 2.3, containerd merges all files first and migrates the result. It then drops a version 2 table, such as
`runtimes`, if the version 3 main file has that table too. So the collection writes only version 3.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

Key = tuple[str, ...]

HEADER = re.compile(r"\s*\[{1,2}([^\[\]]+)\]{1,2}\s*(?:#.*)?")
STRING = r"\"([^\"]*)\"|'([^']*)'"
KEY = re.compile(rf"{STRING}|([\w-]+)")
_PART = r"""(?:"[^"]*"|'[^']*'|[\w-]+)"""
ASSIGNMENT = re.compile(rf"\s*({_PART}(?:\s*\.\s*{_PART})*)\s*=\s*(.*)")
TOKEN = re.compile(r"""\"(?:[^"\\]|\\.)*"|'[^']*'|#.*|[\[\]{}=,\n]|[^\s"'#\[\]{}=,]+""")
BARE_KEY = re.compile(r"[A-Za-z0-9_-]+")
# Version 3 splits the CRI plugin in three. The server keeps the name that the whole plugin has in version 2.
RUNTIME_PLUGIN, IMAGES_PLUGIN = "io.containerd.cri.v1.runtime", "io.containerd.cri.v1.images"
SERVER_PLUGIN = "io.containerd.grpc.v1.cri"
OLD_CRI_PLUGINS = (SERVER_PLUGIN, "cri")
SERVER_SETTINGS = (
    "disable_tcp_service",
    "enable_tls_streaming",
    "stream_idle_timeout",
    "stream_server_address",
    "stream_server_port",
    "x509_key_pair_streaming",
)
IMAGE_SETTINGS = (
    "image_decryption",
    "image_pull_progress_timeout",
    "image_pull_with_sync_fs",
    "max_concurrent_downloads",
    "registry",
    "stats_collect_period",
)
# The settings that also change their table or their name.
RENAMED_IMAGE_SETTINGS: dict[Key, Key] = {
    ("sandbox_image",): ("pinned_images", "sandbox"),
    ("containerd", "disable_snapshot_annotations"): ("disable_snapshot_annotations",),
    ("containerd", "discard_unpacked_layers"): ("discard_unpacked_layers",),
    ("containerd", "snapshotter"): ("snapshotter",),
}


def unquoted(match: re.Match[str]) -> str:
    """The text of a match of KEY or STRING."""
    return next((group for group in match.groups() if group is not None), "")


def split_key(text: str) -> list[str]:
    """The parts of a dotted TOML key, without their quotes."""
    return [unquoted(match) for match in KEY.finditer(text)]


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


def statements(text: str) -> Iterator[list[str]]:
    """Yield the tokens of each statement, without comments. A list may span several lines."""
    words: list[str] = []
    depth = 0
    for word in TOKEN.findall(f"{text}\n"):
        depth += (word in ("[", "{")) - (word in ("]", "}"))
        if word == "\n" and depth <= 0:
            yield words
            words, depth = [], 0
        elif word[0] not in "#\n":
            words.append(json.dumps(word[1:-1], ensure_ascii=False) if word[0] == "'" else word)
    yield words


def _table(document: dict[str, Any], key: Sequence[str]) -> dict[str, Any]:
    for part in key:
        entry = document.setdefault(part, {})
        document = entry[-1] if isinstance(entry, list) else entry
    return document


def _take_setting(words: list[str], table: dict[str, Any]) -> None:
    equals = words.index("=")
    *parents, name = split_key("".join(words[:equals]))
    del words[: equals + 1]
    _table(table, parents)[name] = _take_value(words)


def _take_value(words: list[str]) -> Any:
    first = words.pop(0)
    if first not in ("[", "{"):
        return json.loads(first)
    entries: list[Any] = []
    table: dict[str, Any] = {}
    while words[0] not in ("]", "}"):
        if words[0] == ",":
            words.pop(0)
        elif first == "[":
            entries.append(_take_value(words))
        else:
            _take_setting(words, table)
    words.pop(0)
    return entries if first == "[" else table


def parse_toml(text: str) -> dict[str, Any]:
    """Parse TOML as containerd and this collection write it."""
    document: dict[str, Any] = {}
    table = document
    for words in statements(text):
        if words[:2] == ["[", "["]:
            *parents, name = split_key("".join(words))
            table = {}
            _table(document, parents).setdefault(name, []).append(table)
        elif words[:1] == ["["]:
            table = _table(document, split_key("".join(words)))
        elif "=" in words:
            _take_setting(words, table)
    return document


def toml_value(value: Any) -> str:
    if value is None:
        raise ValueError("a setting has no value. Give it one, or remove it")
    if isinstance(value, Mapping):
        settings = (f"{json.dumps(str(name))} = {toml_value(entry)}" for name, entry in value.items())
        return f"{{{', '.join(settings)}}}"
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(toml_value, value))}]"
    # Strings, numbers and booleans are written alike in JSON and TOML.
    return json.dumps(value, ensure_ascii=False)


def toml_lines(document: Mapping[str, Any], table: Key = ()) -> list[str]:
    """The lines of a file with these settings. Their order does not depend on the mapping's."""
    entries = sorted((str(name), value) for name, value in document.items())
    lines = [f"{_dotted((name,))} = {toml_value(value)}" for name, value in entries if not isinstance(value, Mapping)]
    if table and lines:
        lines = ["", f"[{_dotted(table)}]", *lines]
    for name, value in entries:
        lines += toml_lines(value, (*table, name)) if isinstance(value, Mapping) else []
    return lines


def _written_values(text: str) -> dict[Key, str]:
    """Each value by its full key, exactly as it is written. It may span several lines."""
    values: dict[Key, str] = {}
    for table, lines in tables(text):
        key: Key = ()
        for line in lines:
            if assignment := ASSIGNMENT.fullmatch(line):
                key = (*table, *split_key(assignment[1]))
                values[key] = assignment[2]
            elif key and line.strip():
                values[key] += f"\n{line}"
    return values


def _is_old_cri(key: Key) -> bool:
    return len(key) > 2 and key[0] == "plugins" and key[1] in OLD_CRI_PLUGINS


def version_3_key(key: Key) -> Key:
    if not _is_old_cri(key):
        return key
    setting = key[2:]
    if setting in RENAMED_IMAGE_SETTINGS:
        return ("plugins", IMAGES_PLUGIN, *RENAMED_IMAGE_SETTINGS[setting])
    if setting[0] in IMAGE_SETTINGS:
        return ("plugins", IMAGES_PLUGIN, *setting)
    if setting[0] in SERVER_SETTINGS:
        return ("plugins", SERVER_PLUGIN, *setting)
    if setting[-1] == "sandbox_mode":
        return ("plugins", RUNTIME_PLUGIN, *setting[:-1], "sandboxer")
    return ("plugins", RUNTIME_PLUGIN, *setting)


def _dotted(key: Key) -> str:
    return ".".join(part if BARE_KEY.fullmatch(part) else json.dumps(part) for part in key)


def _version_3_lines(values: dict[Key, str]) -> list[str]:
    # Top-level settings must precede every table.
    by_table: dict[Key, dict[str, str]] = {(): {}}
    for old_key, value in values.items():
        key = version_3_key(old_key)
        by_table.setdefault(key[:-1], {})[_dotted(key[-1:])] = value
    lines = []
    for table, settings in by_table.items():
        if table:
            lines.append(f"[{_dotted(table)}]")
        lines += [f"{name} = {value}" for name, value in settings.items()]
    return lines


def as_version_3(lines: Sequence[str]) -> list[str]:
    """Convert these lines of a version 1 or 2 file."""
    return _version_3_lines(_written_values("\n".join(lines)))


def cri_as_version_3(text: str) -> list[str]:
    """Convert the CRI settings of a version 1 or 2 file, and leave out the rest."""
    return _version_3_lines({key: value for key, value in _written_values(text).items() if _is_old_cri(key)})
