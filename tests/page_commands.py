# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extracts code from the pages of the manual, so that tests can run it as written."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Mapping
from pathlib import Path

BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^(#+) (.*)$", re.MULTILINE)
# A command is a line, the lines that continue it, and its here-document.
COMMAND = re.compile(
    r"^(?![ \t]*(?:#|$))(?:.*(?:\\|&&|\|)\n)*(?:.*(?<!<)<<-? *['\"]?(\w+)['\"]?.*\n(?:.*\n)*?\1$|.*)", re.MULTILINE
)
TRAILING_COMMENT = re.compile(r" {2,}# .*\Z")


def section(page: Path, heading: str) -> str:
    """The text below a heading, including its subsections."""
    text = page.read_text(encoding="utf-8")
    # A comment in a code block looks like a heading.
    headings = list(HEADING.finditer(BLOCK.sub(lambda block: " " * len(block[0]), text)))
    start = next((found for found in headings if found[2] == heading), None)
    if not start:
        raise LookupError(f"{page.name} has no heading {heading!r}")
    ends = [found.start() for found in headings if found.start() > start.start() and len(found[1]) <= len(start[1])]
    return text[start.end() : min(ends, default=len(text))]


def blocks(text: str, language: str = "sh") -> list[str]:
    """The code blocks in this language, including the indented ones of a list."""
    return [textwrap.dedent(code) for found, code in BLOCK.findall(text) if found == language]


def commands(text: str) -> list[str]:
    """Each command of the shell blocks, without comments."""
    return [TRAILING_COMMENT.sub("", found[0]) for block in blocks(text) for found in COMMAND.finditer(block)]


def substitute(text: str, values: Mapping[str, str]) -> str:
    """Replace example values with real ones. Only whole words match, and no replacement is replaced again."""
    if not values:
        return text
    examples = "|".join(map(re.escape, sorted(values, key=len, reverse=True)))
    return re.sub(rf"(?<!\w)(?:{examples})(?!\w)", lambda found: values[found[0]], text)
