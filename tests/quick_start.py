# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands with which the README and the install guide begin, as the campaigns read them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tests import page_commands

ROOT = Path(__file__).resolve().parent.parent
INSTALL_GUIDE = ROOT / "docs" / "install.md"
EXAMPLES = ("192.0.2.21", "192.0.2.22", "192.0.2.23")
ARCHIVE = "quorum-kubeadm-*.tar.gz"
MACHINES = re.compile(r"quorum\.kubeadm\.init -i (\S+)")


@dataclass(frozen=True)
class QuickStart:
    """unpack: what precedes the four commands if the user has the archive."""

    unpack: str
    install: str
    init: str
    site: str
    kubectl: str


def read(machines: Sequence[str] = EXAMPLES) -> QuickStart:
    """The README's commands for one or three machines, with these in place of the example addresses."""
    text = page_commands.section(ROOT / "README.md", "Quick start")
    install, _init, site, kubectl = page_commands.blocks(text)[0].splitlines()
    # The install guide has the variants: the archive, and one machine.
    commands = page_commands.commands(text) + page_commands.commands(INSTALL_GUIDE.read_text(encoding="utf-8"))
    (unpack,) = (command for command in commands if ARCHIVE in command)
    examples = EXAMPLES[: len(machines)]
    init = next(command for command in commands if machines_of(command) == examples)
    init = page_commands.substitute(init, dict(zip(examples, machines, strict=True)))
    return QuickStart(unpack, install, init, site, kubectl)


def machines_of(command: str) -> tuple[str, ...]:
    """The machines that a command passes to `init`."""
    found = MACHINES.search(command)
    return tuple(found[1].rstrip(",").split(",")) if found else ()


def own_project() -> list[str]:
    """The commands that install the archive in the current directory with ansible-galaxy."""
    commands = page_commands.commands(page_commands.section(INSTALL_GUIDE, "Your own project"))
    return [page_commands.substitute(command, {"PATH_TO_ARCHIVE_OR_CHECKOUT": ARCHIVE}) for command in commands]
