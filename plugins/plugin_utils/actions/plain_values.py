# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert Ansible's values to plain Python values."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def plain(value: Any) -> Any:
    """Copy a value into plain dicts, lists, strings and numbers. This evaluates lazy templates, which may raise."""
    if isinstance(value, Mapping):
        return {plain(key): plain(entry) for key, entry in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(entry) for entry in value]
    # Ansible marks the scalars from a file with subclasses, which PyYAML cannot write. bool has none.
    for kind in (bool, str, int, float):
        if isinstance(value, kind):
            return kind(value)
    return value
