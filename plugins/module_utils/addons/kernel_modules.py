# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kernel modules that an add-on needs on every node. Pure."""

from __future__ import annotations

import re
from typing import Any

from ..common import validators as read
from . import fields

MODULE_NAME = read.text(re.compile(r"[a-z0-9][a-z0-9_-]{0,63}", re.ASCII), "a list of kernel module names")


def parse_module(raw: Any, where: str) -> str:
    return str(fields.read_fields(raw, {"name": MODULE_NAME}, ("name",), where, "kernel module")["name"])
