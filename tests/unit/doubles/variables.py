# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe which hosts and variables a step reads. In Ansible, each lookup can render templates."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


class RecordingVariables(dict[str, Any]):
    """Replaces hostvars, or the variables of one host. `read` has the keys that were looked up by subscript."""

    def __init__(self, values: Mapping[str, Any]) -> None:
        super().__init__(values)
        self.read: set[str] = set()

    def __getitem__(self, name: str) -> Any:
        self.read.add(name)
        return super().__getitem__(name)
