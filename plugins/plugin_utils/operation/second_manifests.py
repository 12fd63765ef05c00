# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the hosts on which a run replaces, restarts or stops static pods for a second manifest of a pod."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ...module_utils.common.findings import Finding
from ...module_utils.common.unchecked import mapping
from ...module_utils.host.second_manifests import KEY, SecondManifest, parse_second_manifests
from ..actions.host_results import result_of, untemplated
from ..actions.plain_values import plain
from ..actions.registers import CA_ROTATION_STATE, PREFLIGHT_FACTS


def registered_copies(variables: Mapping[str, Any]) -> tuple[SecondManifest, ...]:
    """From ca_rotation_info in a CA rotation, otherwise from node_info. Empty if neither has a result."""
    node = mapping(result_of(variables, [PREFLIGHT_FACTS]).get("node"))
    facts = result_of(variables, [CA_ROTATION_STATE]) or mapping(node.get("kubernetes"))
    return parse_second_manifests({KEY: plain(facts.get(KEY))})


def check_second_manifests(hosts: Iterable[str], hostvars: Mapping[str, Any]) -> list[Finding]:
    return [
        copy.finding(name) for name in dict.fromkeys(hosts) for copy in registered_copies(untemplated(hostvars, name))
    ]
