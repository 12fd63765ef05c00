# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the files in the inventory before Ansible's argument specifications convert values to strings. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..common.input_types import as_dict, as_list
from ..errors import InputError
from .file_specs import check_path, parse_mode


def check_modes(value: Any) -> None:
    for file in map(as_dict, as_list(value)):
        if file.get("mode") not in (None, ""):
            parse_mode(file["mode"], str(file.get("path", ""))[:60])


def parse_user_files(value: Any) -> list[dict[str, Any]]:
    """Errors never quote a file's content."""
    files = [as_dict(entry) for entry in as_list(value)]
    check_modes(files)
    for file in files:
        path = check_path(str(file.get("path", "")))
        for key in ("content", "secret_b64"):
            if isinstance(file.get(key), (bool, list, Mapping)):
                step = "Put it in quotes, or convert it with the filter to_json or to_nice_yaml"
                raise InputError(f"The {key} of a file is not a string", where=path, next_step=step)
        if file.get("content") is None and file.get("secret_b64") is None:
            raise InputError("A file has no content", where=path, next_step='For an empty file, write content: ""')
    return files
