# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check sysctls from the inventory. YAML has booleans and lists, but the kernel accepts only text. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..errors import InputError
from .live_settings import SYSCTL


def _advice(value: Any) -> str:
    """How to write the value, or "" if the kernel can read it."""
    if isinstance(value, bool) or str(value).lower() in ("true", "false"):
        return f"Write {int(str(value).lower() == 'true')}"
    if isinstance(value, (list, tuple)):
        return f'Write one string: "{" ".join(map(str, value))[:60]}"'
    return "" if isinstance(value, (str, int)) and "\n" not in str(value).strip() else "Write a number or one line"


def check_sysctls(sysctls: Mapping[Any, Any]) -> None:
    for name, value in sysctls.items():
        if not SYSCTL.fullmatch(str(name)):
            step = "Write the full name, such as net.core.somaxconn"
            raise InputError("This is not the name of a sysctl", found=repr(name)[:60], next_step=step)
        if step := _advice(value):
            raise InputError(f"The kernel would refuse {name}", found=repr(value)[:40], next_step=step)
