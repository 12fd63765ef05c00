# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report inventory variables that cannot be read, and names that no role defines."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import SetVariable


def find_unreadable(hosts: Mapping[str, Any]) -> Iterable[Finding]:
    """Variables whose template has failed. The message shows the reason instead of the value."""
    for name, raw in hosts.items():
        for key, reason in (raw.get("unreadable") or {}).items():
            yield fatal(
                name,
                "input",
                f"{key} cannot be used: {reason}",
                SetVariable(key).saying(f"Correct {key} in the inventory"),
            )


def find_unknown(hosts: Mapping[str, Any]) -> Iterable[Finding]:
    """Variables that have a role's prefix, but that the role does not define."""
    for name, raw in hosts.items():
        for key in raw.get("unknown") or []:
            similar = (raw.get("similar") or {}).get(key)
            found = f"no role has the variable {key}" + (f": did you mean {similar}?" if similar else "")
            yield warning(name, "input", found, "Correct its name, or remove it")
