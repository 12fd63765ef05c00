# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the configuration of a keepalived that this collection has not set up. Its entries may contain a password."""

from __future__ import annotations

import glob
import ipaddress
import itertools
import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from .host import Host

CONFIG = "/etc/keepalived/keepalived.conf"
_WORD = re.compile(r'"[^"]*"|[{}]|[^\s{}]+')
_INCLUDE = re.compile(r"\s*include[abmrw]?\s+(\S+)")
_FILE_OPTION = re.compile(r"\0(?:-f\0?|--use-file[=\0])([^\0]+)")
MAX_INCLUDE_DEPTH = 8


@dataclass
class Entry:
    """A line, and the block that follows it."""

    words: list[str] = field(default_factory=list)
    entries: list[Entry] = field(default_factory=list)

    def named(self, keyword: str) -> list[Entry]:
        return [entry for entry in self.entries if entry.words[0] == keyword]

    def value(self, keyword: str, default: str = "") -> str:
        """The argument of the last line with this keyword."""
        return next((entry.words[1] for entry in reversed(self.named(keyword)) if entry.words[1:]), default)

    def block(self, keyword: str) -> Entry:
        """All blocks with this keyword as one."""
        return Entry([keyword], [inner for entry in self.named(keyword) for inner in entry.entries])


def config_path(host: Host, pid: int) -> str:
    option = _FILE_OPTION.search(host.read_text(f"/proc/{pid}/cmdline") or "")
    return option[1] if option else CONFIG


def read_lines(host: Host, path: str, depth: int = 0) -> Iterator[str]:
    """The file's lines, with those of the files that it includes."""
    for line in (host.read_text(path) or "").splitlines():
        include = _INCLUDE.match(line)
        if not include:
            yield line
        elif depth < MAX_INCLUDE_DEPTH:
            pattern = posixpath.join(posixpath.dirname(path), include[1].strip('"'))
            for found in sorted(glob.glob(glob.escape(host.root) + pattern)):
                yield from read_lines(host, found.removeprefix(host.root), depth + 1)


def _tokens(lines: Sequence[str]) -> Iterator[str]:
    for line in lines:
        yield from itertools.takewhile(lambda word: word[0] not in "#!", _WORD.findall(line))
        yield "\n"


def parse(lines: Sequence[str]) -> Entry:
    open_blocks, starts_entry = [Entry()], True
    for token in _tokens(lines):
        entries = open_blocks[-1].entries
        if token == "{":  # noqa: S105 - not a password
            open_blocks.append(entries[-1] if entries else Entry())
        elif token == "}":  # noqa: S105 - not a password
            open_blocks = open_blocks[:-1] or open_blocks
        elif token != "\n":  # noqa: S105 - not a password
            entries += [Entry()] if starts_entry else []
            entries[-1].words.append(token)
        starts_entry = token in ("{", "}", "\n")
    return open_blocks[0]


def addresses_in(block: Entry) -> list[str]:
    """The addresses with which the block's lines start, without their prefix length."""
    found = []
    for entry in block.entries:
        with suppress(ValueError):
            found.append(str(ipaddress.ip_interface(entry.words[0]).ip))
    return found


def read_vips(host: Host, pid: int) -> list[str]:
    """The VIPs in the configuration of the keepalived with this process ID."""
    instances = parse(list(read_lines(host, config_path(host, pid)))).named("vrrp_instance")
    return sorted({vip for instance in instances for vip in addresses_in(instance.block("virtual_ipaddress"))})
