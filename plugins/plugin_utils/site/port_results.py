# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the results of tasks/cluster/probe_ports.yml."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ...module_utils.common.text_tables import host_list
from ...module_utils.preflight.connections import Probe
from ..actions.host_results import result_of, untemplated
from ..actions.plain_values import plain
from ..actions.registers import PORTS_CAPTURED, PORTS_EXPECTED


def results_of(task_vars: Mapping[str, Any], hosts: Iterable[str], register: str) -> dict[str, Any]:
    return {host: plain(result_of(untemplated(task_vars["hostvars"], host), [register])) for host in hosts}


def lost_probes(task_vars: Mapping[str, Any], warn: Callable[[str], None]) -> list[Probe]:
    """A capture counts only if the senders were still repeating their probes."""
    expected = plain(result_of(task_vars, [PORTS_EXPECTED]))
    if "by_target" not in expected:
        return []
    lost, untested = list(expected["unsent"]), list(expected["unread"])
    for host, result in results_of(task_vars, expected["by_target"], PORTS_CAPTURED).items():
        if "msg" in result or (result.get("missing") and time.time() > expected["deadline"]):
            untested.append(host)
        else:
            lost += result.get("missing", ())
    if untested:
        warn(f"The test of the cluster's ports did not finish on {host_list(untested)}, so some may be filtered.")
    return lost
