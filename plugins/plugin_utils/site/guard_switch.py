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
    """False only if it is off on every control plane. `site` refuses values that differ."""
    hosts = [hostvars[name] for name in control_planes if name in hostvars]
    return not hosts or any(map(_is_on, hosts))


def _is_on(values: Mapping[str, Any]) -> bool:
    """With local proxies, no heartbeat depends on the endpoint."""
    has_proxies = boolean(values.get("kube_local_proxy", False), strict=False)
    return bool(boolean(values.get(SWITCH, True), strict=False)) and not has_proxies
