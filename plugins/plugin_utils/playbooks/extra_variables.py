# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the extra variables of the run, and tell those typed on the command line from those in an `-e @file`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible import context
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv
from ansible.utils.vars import load_extra_vars


@dataclass(frozen=True)
class ExtraVariables:
    """values: all of them, with templates not rendered. typed: the names whose value is on the command line itself."""

    values: Mapping[str, Any] = field(default_factory=dict)
    typed: frozenset[str] = frozenset()
    has_files: bool = False


def read_extra_variables(loader: DataLoader) -> ExtraVariables:
    """Ansible keeps what it has loaded, so a file or a pipe is not read a second time."""
    values = load_extra_vars(loader)
    inline: dict[str, Any] = {}
    arguments = context.CLIARGS.get("extra_vars") or ()
    for argument in arguments:
        if argument and not argument.startswith("@"):
            inline |= loader.load(argument) if argument.startswith("{") else parse_kv(argument)
    # A later file overrides an earlier argument.
    typed = frozenset(name for name, value in inline.items() if values.get(name) == value)
    return ExtraVariables(values, typed, any(argument.startswith("@") for argument in arguments))
