# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the unquoted values in the user's files whose text YAML or Ansible's INI parser does not preserve.

After parsing, 010 cannot be told from 8, or 1.30 from 1.3. Only the files still have the difference.
"""

from __future__ import annotations

import ast
import io
import os
import shlex
import warnings
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.module_utils.common.yaml import SafeLoader, yaml_load
from ansible.parsing.splitter import parse_kv

from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.inventory_files import files_of

# The keys and list positions that lead to a value.
KeyPath = tuple[str, ...]
CONVERTED_TAGS = tuple(f"tag:yaml.org,2002:{kind}" for kind in ("bool", "int", "float", "timestamp"))
YAML_SUFFIXES = ("", ".yml", ".yaml", ".json")
COMMAND_LINE = "the command line"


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


def in_yaml(text: str, source: str) -> list[ConvertedScalar]:
    """Ansible itself reports a broken file, if it needs that file."""
    with suppress(yaml.YAMLError, ValueError, RecursionError):
        # The C parser refuses the subclasses of str that Ansible passes.
        return list(_in_node(yaml.compose(io.StringIO(text), SafeLoader), (), source))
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


def read_source(path: str, loader: Any) -> str:
    """The loader decrypts Vault files in memory. A pipe cannot be read a second time."""
    with suppress(AnsibleError, OSError, UnicodeError):
        return str(loader.get_text_file_contents(os.path.abspath(path))) if os.path.isfile(path) else ""
    return ""


def variable_files(source: str) -> Iterator[str]:
    base = source if os.path.isdir(source) else os.path.dirname(source)
    for name in ("group_vars", "host_vars") if os.path.exists(source) else ():
        for folder, _folders, files in os.walk(os.path.join(base, name), followlinks=True):
            # A file without a suffix may be named after a host, such as cp1.example.com.
            is_top = Path(folder).name == name
            yield from (os.path.join(folder, file) for file in files if is_top or Path(file).suffix in YAML_SUFFIXES)


def _in_extra_variables(arguments: Iterable[str], loader: Any) -> Iterator[ConvertedScalar]:
    for argument in arguments:
        if argument.startswith("@"):
            yield from in_yaml(read_source(os.path.expanduser(argument[1:]), loader), argument[1:])
        elif argument.startswith("{"):
            yield from in_yaml(argument, COMMAND_LINE)
        else:
            for name, text in parse_kv(argument).items():
                yield from in_literal(name, text, COMMAND_LINE)


def find_converted_scalars(
    inventories: Sequence[str], playbooks: Sequence[str], extra_variables: Sequence[str], loader: Any
) -> Iterator[ConvertedScalar]:
    """The first three arguments are those of ansible-playbook."""
    for path in (path for source in inventories for path in files_of(source)):
        text = read_source(path, loader)
        yield from in_yaml(text, path) if Path(path).suffix in YAML_SUFFIXES else ()
        yield from in_ini(text, path) if Path(path).suffix not in YAML_SUFFIXES[1:] else ()
    for path in dict.fromkeys((*(path for source in inventories for path in variable_files(source)), *playbooks)):
        yield from in_yaml(read_source(path, loader), path)
    yield from _in_extra_variables(extra_variables, loader)
