# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the results of site's tasks, run in check mode, into differences. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ..common.unchecked import items, rows
from .difference import ROLLING_RESTART, SITE, Difference

# site writes the files of these services, but never restarts them on a running node.
RESTARTED_LATER = ("containerd", "kubelet")
_SUBJECT = re.compile(r"(?<!\S)/[^\s:,]+|[\w@-]+\.(?:service|timer|socket)\b|(?<=^sysctl )[^\s:]+")
Result = Mapping[str, Any]


def _subject(step: str) -> str:
    """The first file, unit or sysctl that a step names."""
    found = _SUBJECT.search(step)
    return found.group(0) if found else "other"


def compare_steps(host: str, area: str, result: Result) -> Iterator[Difference]:
    """result: from host_config, host_firewall or packet_filter. Their steps name files, but never quote them."""
    steps = [str(step) for step in items(result.get("steps"))]
    files = [str(path) for path in items(result.get("changed_files"))]
    playbook = ROLLING_RESTART if area in RESTARTED_LATER and result.get("stale_units") else SITE
    for step in steps:
        is_outdated = "is running with an outdated" in step
        # These two follow from a changed file, which has its own step.
        if not files or not (step == "daemon-reload" or is_outdated):
            yield Difference(host, area, _subject(step), step if is_outdated else f"would {step}", playbook)


def compare_pod_network(result: Result) -> Iterator[Difference]:
    """result: from kube_apply or pod_network_apply."""
    for one in rows(result.get("objects")):
        if one["action"] != "unchanged":
            name = "/".join(filter(None, (one["kind"], one["namespace"], one["name"])))
            found = "the object is missing" if one["action"] == "created" else "the object differs from its manifest"
            yield Difference("", "pod-network", name, found, SITE)
    for line in items(result.get("plan")):
        yield Difference("", "pod-network", "obsolete", str(line), SITE)


def compare_core_addons(result: Result) -> Iterator[Difference]:
    """result: from core_addons, whose steps have the form "coredns: replicas 2 -> 3"."""
    for step in items(result.get("steps")):
        name, _colon, change = str(step).partition(": ")
        setting = change.partition(" ")[0] if " -> " in change else "configuration"
        yield Difference("", name, setting, f"pending: {change}", SITE)
    # A setting that site cannot apply has a note instead of a step.
    for note in items(result.get("notes")):
        found, has_advice, advice = str(note).partition(". Next: ")
        if has_advice:
            yield Difference("", "kube-proxy" if "kube-proxy" in found else "coredns", "blocked", found, "", advice)


def compare_addons(result: Result) -> Iterator[Difference]:
    """result: from addon_apply. Its plan has a line for each add-on, followed by indented lines for the objects."""
    lines: dict[str, list[str]] = {}
    current: list[str] = []
    for line in map(str, items(result.get("plan"))):
        if not line.startswith(" "):
            current = lines.setdefault(re.split("[ :]", line)[0], [])
        current.append(" ".join(line.split()))
    for name in map(str, items(result.get("changed_addons"))):
        yield Difference("", "add-ons", name, "; ".join(lines.get(name) or ["it differs from the inventory"]), SITE)
