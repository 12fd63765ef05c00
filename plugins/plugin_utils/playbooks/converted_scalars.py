# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the unquoted values in the user's files whose text YAML or Ansible's INI parser does not preserve.

After parsing, 010 cannot be told from 8, or 1.30 from 1.3. Only the files still have the difference.
"""

from __future__ import annotations

import ast
import shlex
import warnings
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from ansible.module_utils.common.yaml import yaml_load
from ansible.parsing.splitter import parse_kv

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.variable_sources import (
    COMMAND_LINE,
    INVENTORY,
    PAIRS,
    YAML_SUFFIXES,
    Source,
    extra_sources,
    file_sources,
)

# The keys and list positions that lead to a value.
KeyPath = tuple[str, ...]
CONVERTED_TAGS = tuple(f"tag:yaml.org,2002:{kind}" for kind in ("bool", "int", "float", "timestamp"))


@dataclass(frozen=True)
class ConvertedScalar:
    """path starts at the top of the file. text is what the user wrote, and value is what Ansible has made of it."""

    path: KeyPath
    text: str = field(repr=False)
    value: Any = field(repr=False)
    where: str
    is_key: bool = False
    # On a host's line in an INI inventory, Ansible removes one pair of quotes before it converts the value.
    needs_two_quotes: bool = False


def _differs(text: str, value: Any) -> bool:
    return text.lower() != str(value).lower()


def _scalar(node: Any, path: KeyPath, source: str, *, is_key: bool = False) -> Iterator[ConvertedScalar]:
    if isinstance(node, yaml.ScalarNode) and node.tag in CONVERTED_TAGS and not node.style:
        value = yaml_load(node.value)
        if _differs(node.value, value):
            where = source if source == COMMAND_LINE else f"{source}:{node.start_mark.line + 1}"
            yield ConvertedScalar((*path, str(value)) if is_key else path, node.value, value, where, is_key)


def _in_node(node: Any, path: KeyPath, source: str) -> Iterator[ConvertedScalar]:
    yield from _scalar(node, path, source)
    if isinstance(node, yaml.SequenceNode):
        for number, entry in enumerate(node.value):
            yield from _in_node(entry, (*path, str(number)), source)
    for key, entry in node.value if isinstance(node, yaml.MappingNode) else ():
        if key.value == "<<":
            for merged in entry.value if isinstance(entry, yaml.SequenceNode) else [entry]:
                yield from _in_node(merged, path, source)
        else:
            yield from _scalar(key, path, source, is_key=True)
            yield from _in_node(entry, (*path, str(key.value)), source)


def _in_yaml(source: Source) -> list[ConvertedScalar]:
    with suppress(yaml.YAMLError, ValueError, RecursionError):
        return list(_in_node(source.document(), (), source.name))
    return []


def _numbers(node: ast.expr, path: KeyPath) -> Iterator[tuple[KeyPath, ast.expr]]:
    if isinstance(node, ast.Dict):
        for key, entry in zip(node.keys, node.values):
            yield from _numbers(entry, (*path, str(getattr(key, "value", ""))))
    elif isinstance(node, (ast.List, ast.Tuple)):
        for number, entry in enumerate(node.elts):
            yield from _numbers(entry, (*path, str(number)))
    else:
        unsigned = node.operand if isinstance(node, ast.UnaryOp) else node
        if isinstance(unsigned, ast.Constant) and isinstance(unsigned.value, (int, float, complex)):
            yield path, node


def in_literal(name: str, text: str, where: str, *, is_host_line: bool = False) -> Iterator[ConvertedScalar]:
    """Ansible reads an INI value as a Python literal if it can. The collection also reads JSON."""
    with suppress(SyntaxError, ValueError, RecursionError), warnings.catch_warnings():
        # Python warns about text such as 1in or "\d".
        warnings.simplefilter("ignore")
        for path, node in list(_numbers(ast.parse(text, mode="eval").body, (name,))):
            written, value = ast.get_source_segment(text, node) or "", ast.literal_eval(node)
            if _differs(written, value):
                yield ConvertedScalar(path, written, value, where, needs_two_quotes=is_host_line and len(path) == 1)


def in_ini(text: str, source: str) -> Iterator[ConvertedScalar]:
    is_vars = False
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        if line.startswith("[") and "=" not in line.partition("#")[0]:
            is_vars = ":vars]" in line
        elif "=" in line and not line.startswith(("#", ";")):
            with suppress(ValueError):
                for entry in [line] if is_vars else shlex.split(line, comments=True)[1:]:
                    name, _equals, value = entry.partition("=")
                    yield from in_literal(name.strip(), value.strip(), f"{source}:{number}", is_host_line=not is_vars)


def find_converted_scalars(
    inventories: Sequence[str], playbooks: Sequence[str], extra_variables: Sequence[str], loader: Any
) -> Iterator[ConvertedScalar]:
    """The first three arguments are those of ansible-playbook."""
    for source in (*file_sources(inventories, playbooks, loader), *extra_sources(extra_variables, loader)):
        yield from _in_yaml(source)
        if source.kind == PAIRS:
            for name, text in parse_kv(source.text).items():
                yield from in_literal(name, text, COMMAND_LINE)
        elif source.kind == INVENTORY and Path(source.name).suffix not in YAML_SUFFIXES[1:]:
            yield from in_ini(source.text, source.name)
