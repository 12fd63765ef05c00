# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Point apt's sources for Debian's own repositories to the next release, and leave all others alone. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping

from ..software.apt_sources import FIELD

OLD, NEW = "bookworm", "trixie"
# A URL cannot tell a mirror of Debian from another repository with the same suite, but the Release file can.
ORIGINS = ("Debian", "Debian Backports")
LIST_TARGETS = ("apt-get", "indextargets", "--format", "$(ORIGIN)|$(CODENAME)|$(RELEASE)|$(SOURCESENTRY)")
ONE_LINE = re.compile(r"(\s*deb(?:-src)?\s+(?:\[[^\]]*\]\s*)?\S+\s+)(\S+)")
# The new names of the suites in each entry of a file. apt numbers the lines of a list, and deb822's stanzas.
Renames = Mapping[int, Mapping[str, str]]


def plan_renames(targets: str) -> dict[str, Renames]:
    """The suites to rename in each file, given the output of LIST_TARGETS. An alias such as oldstable is one too."""
    files: dict[str, dict[int, dict[str, str]]] = {}
    for line in targets.splitlines():
        found = re.fullmatch(rf"([^|]*)\|{OLD}([^|]*)\|([^|]*)\|(.+):(\d+)", line)
        if found and found[1] in ORIGINS:
            files.setdefault(found[4], {}).setdefault(int(found[5]), {})[found[3]] = NEW + found[2]
    return dict(files)


def renamed(path: str, text: str, renames: Renames) -> str:
    lines = re.findall(r"[^\n]*\n|[^\n]+", text)
    if path.endswith(".sources"):
        return "".join(_stanzas(lines, renames))
    return "".join(_one_line(line, renames.get(number, {})) for number, line in enumerate(lines, start=1))


def _one_line(line: str, suites: Mapping[str, str]) -> str:
    found = ONE_LINE.match(line)
    return found[1] + suites.get(found[2], found[2]) + line[found.end() :] if found else line


def _words(text: str, suites: Mapping[str, str]) -> str:
    return re.sub(r"\S+", lambda word: suites.get(word[0], word[0]), text)


def _stanzas(lines: list[str], renames: Renames) -> list[str]:
    result, number, field = [], 0, ""
    for line in lines:
        start = 0
        if found := FIELD.match(line):
            number += not field
            field, start = found[1].lower(), found.start(2)
        elif not line.strip("\r\n"):
            field = ""
        is_suite = field == "suites" and not line.startswith("#")
        result.append(line[:start] + _words(line[start:], renames.get(number, {})) if is_suite else line)
    return result
