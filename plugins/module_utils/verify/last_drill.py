# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The drill history. It is stored in the cluster so that every controller can read it."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from ..common.next_steps import NextStep, Playbook
from ..common.report_rows import Row

NAMESPACE, NAME, KEY = "kube-system", "quorum-kubeadm-drills", "drills"
CONFIG_MAP = f"/api/v1/namespaces/{NAMESPACE}/configmaps/{NAME}"
KEPT = 50
AS_EXPECTED = "as expected"
DAY = 86400.0


def parse_history(config_map: Mapping[str, Any] | None) -> list[dict[str, Any]]:
    """Return the entries, oldest first. Malformed entries are skipped."""
    text = ((config_map or {}).get("data") or {}).get(KEY)
    try:
        entries = json.loads(text or "[]")
    except ValueError:
        return []
    return [entry for entry in entries if _is_entry(entry)] if isinstance(entries, list) else []


def _is_entry(entry: Any) -> bool:
    numbers, texts = ("at", "gap", "expected"), ("drill", "host", "verdict")
    return (
        isinstance(entry, dict)
        and all(isinstance(entry.get(name), (int, float)) for name in numbers)
        and all(isinstance(entry.get(name), str) for name in texts)
    )


def history_object(earlier: Sequence[Mapping[str, Any]], entry: Mapping[str, Any]) -> dict[str, Any]:
    """Return the history ConfigMap with `entry` appended."""
    kept = [*earlier, entry][-KEPT:]
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": NAME, "namespace": NAMESPACE},
        "data": {KEY: json.dumps(kept)},
    }


def check_last_drill(history: Sequence[Mapping[str, Any]], now: float) -> list[Row]:
    """Report the latest drill. Drills are optional, so a cluster without any gets no row."""
    if not history:
        return []
    last = max(history, key=lambda entry: float(entry["at"]))
    days = max(now - float(last["at"]), 0.0) / DAY
    when = "today" if days < 1 else "yesterday" if days < 2 else f"{days:.0f} days ago"
    found = f"{last['drill']} on {last['host']} {when}: {last['verdict']}, clients waited {last['gap']:.1f} s"
    if last["verdict"] == AS_EXPECTED:
        return [Row("drills", "last one", "ok", found)]
    step = NextStep("Read its report, then repeat it: ", Playbook("drill", drill=last["drill"]))
    return [Row("drills", "last one", "warn", found, step)]
