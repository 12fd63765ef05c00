# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the playbook options that only a later stage reads, such as the batch size of the workers. Pure."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

from ..common.findings import Finding, fatal
from ..kubeadm.static_pods import COMPONENTS

CHECK = "option"
_BOOLEANS = ("true", "false", "yes", "no", "on", "off", "y", "n", "t", "f", "1", "0")


@dataclass(frozen=True)
class OptionRule:
    expected: str
    accepts: Callable[[object], bool]


def _matches(pattern: str) -> Callable[[object], bool]:
    return lambda value: re.fullmatch(pattern, str(value).strip(), re.ASCII) is not None


def _is_duration(value: object) -> bool:
    try:
        return 0 <= float(str(value)) < math.inf
    except ValueError:
        return False


def _is_batch(value: object) -> bool:
    """What Ansible's `serial` takes, which may also be a list."""
    return all(map(_matches(r"\d+%?"), value if isinstance(value, list) else [value]))


BATCH = OptionRule("a number of nodes or a percentage", _is_batch)
BOOLEAN = OptionRule("true or false", lambda value: str(value).strip().lower() in _BOOLEANS)
COUNT = OptionRule("a whole number", _matches(r"\d+"))
FORMAT = OptionRule("table or json", lambda value: value in ("table", "json"))
SECONDS = OptionRule("a number of seconds without a unit", _is_duration)
STATIC_PODS = OptionRule(
    f"any of {', '.join(COMPONENTS)}, separated by commas without spaces",
    lambda value: isinstance(value, str) and set(value.split(",")) <= {"", *COMPONENTS},
)
RULES = {
    "drain_seconds": SECONDS,
    "drain_wait_seconds": SECONDS,
    "kube_worker_batch": BATCH,
    "migrate_batch": BATCH,
    "renew_allow_downtime": BOOLEAN,
    "restart_containerd": BOOLEAN,
    "restart_kubelet": BOOLEAN,
    "restart_pods": STATIC_PODS,
    "upgrade_batch": BATCH,
    "upgrade_drain_seconds": SECONDS,
    "upgrade_drain_wait_seconds": SECONDS,
    "upgrade_stage_batch": BATCH,
    "upgrade_worker_stable_seconds": SECONDS,
    "verify_output": FORMAT,
    "verify_pods_at_once": COUNT,
    "verify_probe_pods": BOOLEAN,
    "verify_sample": COUNT,
    "verify_timeout": SECONDS,
}


def check_options(values: Mapping[str, object]) -> Iterator[Finding]:
    """values: the options of RULES that are set."""
    for name, value in values.items():
        rule = RULES[name]
        if not rule.accepts(value):
            yield fatal("", CHECK, f"{name} is {value!r}", f"Set it to {rule.expected}")
