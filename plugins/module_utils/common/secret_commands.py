# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the arguments of containers' commands in logs and events. Pure.

The kubelet quotes the whole command of a probe or a hook that fails. Every program has its own syntax for a password,
such as `-a VALUE` or `-pVALUE`, so all arguments count as secret.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

Span = tuple[int, int]
# A quote may be escaped, because logs embed strings in strings. Each level of nesting doubles the backslashes.
QUOTE = r"""\\{0,7}["']"""
# A string, without its closing quote. One that was cut off extends to the end of the line.
QUOTED = (
    r"""(?P<escape>\\{0,7})(?P<quote>["'])"""
    r"""(?P<secret>(?:(?P=escape)\\(?P=escape)[\\"']|(?!(?P=escape)(?P=quote)).)*)"""
)
_STRINGS = rf"(?P<words>(?:{QUOTED}(?:(?P=escape)(?P=quote))?(?:, ?)?)+)"
# The program's name and what separates it from the arguments. An assignment such as PGPASSWORD=VALUE is no name.
_PROGRAM = re.compile(rf"(?:{QUOTE})?[\w./-]+(?:\Z| |{QUOTE}(?:, ?|\Z))")
# Each has the command in the group `words`.
_QUOTED_COMMANDS = (
    re.compile(rf"(?:cmd|[cC]ommand)(?:=|{QUOTE}: ?)\[{_STRINGS}"),
    re.compile(rf"""(?:command timed out:|exec:|command(?= \\*")) (?P<words>{QUOTED})"""),
)
_QUOTED_ARGUMENTS = re.compile(rf"args{QUOTE}: ?\[{_STRINGS}")
# A script keeps its line breaks. klog indents the further lines of a value, and journalctl expands that tab.
_NEXT_ENTRY = r'\n(?=\d{4}-\d\d-\d\dT|[IWEF]\d{4} |\{"|time=)(?![^\n]{0,200}?(?:\t| {8}))'
_REST_OF_LINE = re.compile(r".*")


class _Unquoted(NamedTuple):
    """A command that Go has printed without escaping it, so that only the text around it shows where it ends."""

    before: str
    after: str
    has_program: bool = True
    # Whether other messages start in the same way.
    needs_end: bool = False


_UNQUOTED_COMMANDS = (
    _Unquoted(r"command '", r"' exited with ", needs_end=True),
    _Unquoted(r'": stat ', r": no such file", needs_end=True),
    _Unquoted(r"lifecycle hook \(\[", r"\]\) for Container "),
    _Unquoted(r"with command \[", r"\] and timeout "),
    _Unquoted(rf"(?:cmd|execCommand)=\[(?!{QUOTE})", r"\](?= containerName=|(?m:$))"),
    # The kubelet prints the specification of a container that fails to start.
    _Unquoted(r"Command:\[", r"\],(?:Args:\[|\})"),
    _Unquoted(r",Args:\[", r"\],WorkingDir:", has_program=False),
)


def _unquoted(text: str, form: _Unquoted) -> Iterator[Span]:
    ending = re.compile(f"(?P<end>{form.after})|{_NEXT_ENTRY}")
    # No part of the text is searched twice, however many commands start in it.
    searched = covered = 0
    for start in (match.end() for match in re.finditer(form.before, text)):
        if start >= searched:
            found = ending.search(text, start)
            searched = found.start() if found else len(text)
            if found and found["end"]:
                covered = searched
                yield start, covered
        if start > covered and not form.needs_end and (line := _REST_OF_LINE.match(text, start)):
            covered = line.end()
            yield start, covered


def _without_program(text: str, span: Span) -> Span:
    program = _PROGRAM.match(text, *span)
    return (program.end(), span[1]) if program else span


def argument_spans(text: str) -> Iterator[Span]:
    """The start and end of each command's arguments. A span is empty if there are none."""
    for pattern in _QUOTED_COMMANDS:
        yield from (_without_program(text, match.span("words")) for match in pattern.finditer(text))
    yield from (match.span("words") for match in _QUOTED_ARGUMENTS.finditer(text))
    for form in _UNQUOTED_COMMANDS:
        yield from (_without_program(text, span) if form.has_program else span for span in _unquoted(text, form))
