# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the eviction guard's switch in plays that do not load the role's defaults."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.eviction_guard import SWITCH


def wants_eviction_guard(control_planes: Iterable[str], hostvars: Mapping[str, Any]) -> bool:
    """False only if the inventory turns it off on every control plane. `site` refuses values that differ."""
    values = [hostvars[name].get(SWITCH, True) for name in control_planes if name in hostvars]
    return not values or any(boolean(value, strict=False) for value in values)
