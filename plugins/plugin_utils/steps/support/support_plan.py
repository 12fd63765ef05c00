# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the request for a support bundle, before any host is contacted.

Options:
    since: The start of the time span, as an age or a time.
    end: Its end. Empty for now.
    max_mib: The size limit.
    namespaces: More namespaces whose pod logs are collected.
    directory: Where the archive is written.
    cluster_name: The name of the cluster.

Results:
    request: `since` and `until` in seconds since the epoch (0 for now), `namespaces`, `max_bytes`, and the
        archive's `directory` and `name`.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Mapping
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.input_types import as_list
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.times import (
    format_stamp,
    format_time,
    try_parse_time,
)
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import InputError
from ansible_collections.quorum.kubeadm.plugins.module_utils.pod_network.running import DAEMONS
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.plan_action import PlanAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.playbooks.controller_paths import write_obstacle
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.support.archive import safe_path

SPEC: dict[str, Any] = {
    "since": {"type": "str", "required": True},
    "end": {"type": "str", "default": ""},
    "max_mib": {"type": "int", "required": True},
    "namespaces": {"type": "raw", "default": []},
    "directory": {"type": "path", "default": "."},
    "cluster_name": {"type": "str", "required": True},
}
UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def parse_moment(option: str, text: str, now: float) -> float:
    age, moment = re.fullmatch(r"(\d{1,4})([smhd])", text, re.ASCII), try_parse_time(text)
    if age:
        return now - int(age[1]) * UNITS[age[2]]
    if moment is None:
        step = "Give an age such as 30m, 2h or 1d, or a time such as 2026-01-31T12:00:00Z"
        raise InputError("This is neither an age nor a time", where=option, found=repr(text), next_step=step)
    return moment.timestamp()


def parse_namespaces(value: Any) -> list[str]:
    given = [str(name) for name in as_list(value)]
    if invalid := [name for name in given if not re.fullmatch(r"[a-z0-9-]{1,63}", name)]:
        step = "List exact names, separated by commas"
        raise InputError("This is not a namespace", where="support_namespaces", found=repr(invalid[0]), next_step=step)
    return sorted({"kube-system", *(namespace for namespace, _name in DAEMONS.values()), *given})


def make_request(options: Mapping[str, Any], now: float) -> dict[str, Any]:
    since = parse_moment("support_since", options["since"], now)
    until = min(parse_moment("support_end", options["end"], now), now) if options["end"] else now
    if since >= until:
        found = f"it starts at {format_time(since)} and ends at {format_time(until)}"
        raise InputError("The time span is empty", where="support_since", found=found, next_step="Start earlier")
    if obstacle := write_obstacle(options["directory"]):
        step = "Choose another directory"
        raise InputError("The bundle cannot be written", where="support_directory", found=obstacle, next_step=step)
    limit = options["max_mib"] << 20
    return {
        "since": since,
        "until": until if until < now else 0,
        "namespaces": parse_namespaces(options["namespaces"]),
        "max_bytes": limit,
        "directory": os.path.abspath(options["directory"]),
        "name": safe_path(f"support-{options['cluster_name']}-{format_stamp(now)}".replace("/", "_")),
    }


class Step(PlanAction):
    SPEC = SPEC

    def plan(self, options: dict[str, Any], _task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return {"request": make_request(options, time.time())}
