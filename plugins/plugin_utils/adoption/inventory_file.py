# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format and write the inventory of an adopted cluster."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml
from ansible import constants

from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError, RefusedError
from ansible_collections.quorum.kubeadm.plugins.module_utils.host.atomic_write import write_file

# Ansible reads a directory in alphabetical order, so a file such as hosts.yml takes precedence over this one.
NAME = "adopted.yml"
HEADER = "---\n# Written by quorum.kubeadm.adopt from the running cluster. This file is yours.\n"
TEMPLATE = re.compile(r"\{[{%#]")


class InventoryDumper(yaml.SafeDumper):
    def ignore_aliases(self, data: Any) -> bool:  # noqa: ARG002 - PyYAML's signature
        return True


def _represent_text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    """Ansible must not evaluate a template that comes from a node."""
    tag = "!unsafe" if TEMPLATE.search(text) else dumper.DEFAULT_SCALAR_TAG
    return dumper.represent_scalar(tag, text, style="|" if "\n" in text else None)


InventoryDumper.add_representer(str, _represent_text)


def render(inventory: Mapping[str, Any]) -> str:
    return HEADER + str(yaml.dump(inventory, Dumper=InventoryDumper, sort_keys=False, width=120))


def location(sources: Sequence[str]) -> Path:
    """In the first inventory directory, else next to the first file, else in the working directory."""
    paths = [Path(source) for source in sources if os.path.exists(source)]
    folders = [path for path in paths if path.is_dir()] + [path.parent for path in paths]
    return (folders[0] if folders else Path.cwd()) / NAME


def with_file(sources: Sequence[str], path: Path) -> list[str]:
    """The inventory sources with which Ansible reads the file."""
    return list(sources) if {str(path), str(path.parent)} & set(sources) else [str(path), *sources]


def write_preview(variables: Mapping[str, Any]) -> str:
    """Write variables to Ansible's private directory, which it deletes when it exits. Returns the file's path."""
    with tempfile.NamedTemporaryFile(
        "w", dir=constants.DEFAULT_LOCAL_TMP, suffix=".yml", delete=False, encoding="utf-8"
    ) as stream:
        stream.write(render(variables))
    return stream.name


def write(path: Path, text: str, missing: Sequence[str]) -> bool:
    """Create the file, and return whether it is new. An existing file is never replaced."""
    try:
        if not path.exists():
            write_file(str(path), text, None)
            return True
        if path.read_text(encoding="utf-8") == text:
            return False
    except OSError as exc:
        step = "Make the directory writable, or copy the inventory that --check prints into your own"
        raise InputError("The inventory cannot be written", where=str(path), found=str(exc), next_step=step) from exc
    raise RefusedError(
        "The inventory file exists with other content. Nothing was changed",
        where=str(path),
        found=f"the inventory of this run lacks {', '.join(missing)}",
        next_step="Pass the file with -i and add what is missing, or delete it so that adopt writes it again",
    )
