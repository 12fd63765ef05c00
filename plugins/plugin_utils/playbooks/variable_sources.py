# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the files and command-line arguments in which the user sets variables."""

from __future__ import annotations

import io
import os
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.module_utils.common.yaml import SafeLoader

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.inventory_files import files_of

YAML_SUFFIXES = ("", ".yml", ".yaml", ".json")
COMMAND_LINE = "the command line"
# An inventory file, a YAML document with variables, and NAME=VALUE pairs.
INVENTORY, VARIABLES, PAIRS = "inventory", "variables", "pairs"


@dataclass(frozen=True)
class Source:
    """name: a path, or COMMAND_LINE."""

    kind: str
    name: str
    text: str = field(repr=False)

    def document(self) -> Any:
        """Its YAML nodes, or None. Ansible itself reports a broken file, if it needs that file."""
        if self.kind == VARIABLES or (self.kind == INVENTORY and Path(self.name).suffix in YAML_SUFFIXES):
            with suppress(yaml.YAMLError, ValueError, RecursionError):
                # The C parser refuses the subclasses of str that Ansible passes.
                return yaml.compose(io.StringIO(self.text), SafeLoader)
        return None


def _read(path: str, loader: Any) -> str:
    """The loader decrypts Vault files in memory. A pipe cannot be read a second time."""
    with suppress(AnsibleError, OSError, UnicodeError):
        return str(loader.get_text_file_contents(os.path.abspath(path))) if os.path.isfile(path) else ""
    return ""


def _variable_files(source: str) -> Iterator[str]:
    base = source if os.path.isdir(source) else os.path.dirname(source)
    for name in ("group_vars", "host_vars") if os.path.exists(source) else ():
        for folder, _folders, files in os.walk(os.path.join(base, name), followlinks=True):
            # A file without a suffix may be named after a host, such as cp1.example.com.
            is_top = Path(folder).name == name
            yield from (os.path.join(folder, file) for file in files if is_top or Path(file).suffix in YAML_SUFFIXES)


def file_sources(inventories: Sequence[str], playbooks: Sequence[str], loader: Any) -> Iterator[Source]:
    for path in (path for inventory in inventories for path in files_of(inventory)):
        yield Source(INVENTORY, path, _read(path, loader))
    variable_files = [path for inventory in inventories for path in _variable_files(inventory)]
    for path in dict.fromkeys((*variable_files, *playbooks)):
        yield Source(VARIABLES, path, _read(path, loader))


def extra_sources(arguments: Iterable[str], loader: Any) -> Iterator[Source]:
    """arguments: the values of -e."""
    for argument in arguments:
        if argument.startswith("@"):
            yield Source(VARIABLES, argument[1:], _read(os.path.expanduser(argument[1:]), loader))
        else:
            yield Source(VARIABLES if argument.startswith("{") else PAIRS, COMMAND_LINE, argument)
