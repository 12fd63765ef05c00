# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the `help` playbook prints. `docs` is the path of the manual's directory."""

from __future__ import annotations

import difflib
import textwrap
from collections.abc import Iterable

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import NextStep, Playbook
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks import catalog, specs

WIDTH = 110
SUGGESTIONS_SHOWN = 6
# The similarity above which a word is probably a misspelling of a playbook's name.
SIMILAR = 0.7


def _wrapped(text: str, first_indent: str = "") -> list[str]:
    """Wrap Markdown as plain text. Further lines are aligned with the first."""
    return textwrap.wrap(
        text.replace("`", ""),
        WIDTH,
        initial_indent=first_indent,
        subsequent_indent=" " * len(first_indent),
        break_long_words=False,
        break_on_hyphens=False,
    )


def _columns(rows: Iterable[tuple[str, str]], width: int) -> list[str]:
    return [line for left, right in rows for line in _wrapped(right, f"  {left:{width}}  ")]


def overview(docs: str) -> str:
    width = max(map(len, catalog.names()))
    lines: list[str] = []
    for topic, names in catalog.names_by_topic().items():
        titles = [(name, catalog.playbook(name).title) for name in names]
        lines += [f"{topic}:", *_columns(titles, width), ""]
    lines += [
        f"Run a playbook:    {Playbook('status', inventory=['cluster'])}",
        f"Show its options:  {Playbook('help', playbook='status')}",
        f"Read the manual:   {docs}/index.md",
    ]
    return "\n".join(lines)


def _option_row(option: catalog.Option) -> tuple[str, str]:
    text = option.text
    if any(choice not in text for choice in option.choices):
        text += f" One of {', '.join(option.choices)}."
    if option.is_required:
        text += " Required."
    elif option.default and not option.is_switch:
        text += f" Default: {option.default}."
    return f"-e {option.name}={option.value}", text


def explain(name: str, docs: str) -> str:
    playbook = catalog.playbook(name)
    rows = [("--check", playbook.check)] if playbook.check else []
    rows += [_option_row(option) for option in playbook.options if not option.alias_of]
    width = max((len(usage) for usage, _text in rows), default=0)
    imported = [other for other in playbook.includes if catalog.playbook(other).options]

    sections = [
        [f"{name}: {playbook.title}"],
        _wrapped(f"{playbook.summary} {playbook.notes}"),
        _wrapped(playbook.changes, "Changes: "),
        ["Example:", textwrap.indent(playbook.command, "  ")],
    ]
    if rows:
        sections.append(["Options:", *_columns(rows, width)])
    if imported:
        sections.append([f"It also accepts the options of {' and '.join(imported)}."])
    if playbook.guide:
        sections.append([f"Guide: {docs}/{playbook.guide}"])
    return "\n\n".join("\n".join(section) for section in sections)


def similar_playbooks(word: str) -> list[str]:
    """Return the likely meanings: names that contain the word, names that resemble it, and titles that have it."""
    names = catalog.names()
    containing = [name for name in names if word in name]
    resembling = difflib.get_close_matches(word, names, SUGGESTIONS_SHOWN, SIMILAR)
    phrase = word.replace("_", " ")
    titled = [name for name in names if phrase in catalog.playbook(name).title.lower()]
    return list(dict.fromkeys(containing + resembling + titled))[:SUGGESTIONS_SHOWN]


def find_playbook(typed: str) -> str:
    """Return the playbook's name, which may have been typed in full or with dashes. Raise InputError if it has none."""
    name = typed.strip().lower().removeprefix("quorum.kubeadm.").removesuffix(".yml").replace("-", "_")
    if name in specs.public_playbooks():
        return name
    similar = similar_playbooks(name)
    suggestion = f"Did you mean {' or '.join(similar)}? " if similar else ""
    next_step = NextStep(f"{suggestion}To list all playbooks, run ", Playbook("help"))
    raise InputError(f"There is no playbook {typed}", next_step=next_step)
