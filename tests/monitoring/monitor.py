# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries a lab monitor's Prometheus and Alertmanager. They listen on loopback, so requests run on the host."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

import yaml

from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.jobs import ALERTMANAGER_PORT, PROMETHEUS_PORT

RULES = "/etc/quorum-kubeadm/monitoring/rules.yml"
FIRING = "firing"
# Go's templates write this where a label is missing.
UNFILLED = ("<no value>", "{{", "  ")
DURATION = {"s": 1, "m": 60, "h": 3600}
# The window of a rate, and what is before it.
RATE = re.compile(r"\b((?:rate|increase|changes)\([^()]*\[)(\w+)")
# A rate needs a few readings, and there is one every 15 s.
SHORTEST_RATE = 60


class Nodes(Protocol):
    """Runs programs on nodes and returns their output."""

    def on(self, node: str, *argv: str) -> str: ...


@dataclass(frozen=True)
class Monitor:
    nodes: Nodes
    name: str

    def get(self, port: int, path: str, **parameters: str) -> Any:
        words = [word for key, value in parameters.items() for word in ("--data-urlencode", f"{key}={value}")]
        url = f"http://127.0.0.1:{port}{path}"
        return json.loads(self.nodes.on(self.name, "curl", "-sSf", "--max-time", "60", "-G", *words, url))

    def query(self, expression: str) -> list[dict[str, Any]]:
        """The series of an instant query, with their labels and values."""
        answer = self.get(PROMETHEUS_PORT, "/api/v1/query", query=expression)
        return list(answer["data"]["result"])

    def count(self, expression: str) -> int:
        return len(self.query(expression))

    def alerts(self) -> list[dict[str, Any]]:
        """Those that are pending or fire."""
        return list(self.get(PROMETHEUS_PORT, "/api/v1/alerts")["data"]["alerts"])

    def received(self) -> set[str]:
        """Names of the alerts that Alertmanager has, including suppressed ones."""
        return {alert["labels"]["alertname"] for alert in self.get(ALERTMANAGER_PORT, "/api/v2/alerts")}

    def silences(self) -> dict[str, tuple[str, str]]:
        """Hosts and state of each silence, by its ID."""
        found = self.get(ALERTMANAGER_PORT, "/api/v2/silences")
        return {one["id"]: (one["matchers"][0]["value"], one["status"]["state"]) for one in found}

    def targets_down(self) -> list[str]:
        """Return the targets that are down, with their errors."""
        active = self.get(PROMETHEUS_PORT, "/api/v1/targets", state="active")["data"]["activeTargets"]
        return sorted(
            f"{target['labels']['job']} {target['labels']['instance']}: {target['lastError'] or target['health']}"
            for target in active
            if target["health"] != "up"
        )

    def fired(self, seconds: float) -> set[str]:
        """Names of all alerts that have fired within this time."""
        found = self.query(f'max by (alertname) (max_over_time(ALERTS{{alertstate="{FIRING}"}}[{seconds:.0f}s]))')
        return {series["metric"]["alertname"] for series in found}

    def dashboard(self) -> str:
        """The page as Prometheus has filled it in."""
        return self.nodes.on(self.name, "curl", "-sSf", f"http://127.0.0.1:{PROMETHEUS_PORT}/consoles/index.html")

    def use_rules(self, document: Mapping[str, Any]) -> None:
        """Replace the rules until the role kube_monitor writes them again. Unchanged alerts keep their state."""
        text = yaml.safe_dump(document, sort_keys=False, width=10000)
        if self.nodes.on(self.name, "cat", RULES).strip() != text.strip():
            self.nodes.on(self.name, "sh", "-ec", 'printf %s "$1" >"$2"', "-", text, RULES)
            self.nodes.on(self.name, "systemctl", "reload", "quorum-kubeadm-prometheus.service")


def names(alerts: Sequence[Mapping[str, Any]], state: str = FIRING) -> set[str]:
    """Names of the alerts in this state."""
    return {alert["labels"]["alertname"] for alert in alerts if alert["state"] == state}


def unfilled(alerts: Sequence[Mapping[str, Any]], wanted: Collection[str]) -> Iterator[str]:
    """Texts of these alerts in which something is missing, such as the host."""
    for alert in alerts:
        name = alert["labels"]["alertname"]
        for key, text in alert["annotations"].items():
            if name in wanted and any(part in text or text.endswith(" ") for part in UNFILLED):
                yield f"{name}: its {key} is incomplete: {text}"


def seconds(duration: str) -> int:
    """Convert a Prometheus duration to seconds. An empty one is 0."""
    return int(duration[:-1]) * DURATION[duration[-1]] if duration else 0


def looks_back(expression: str) -> int:
    """The seconds of its longest rate, 0 without one. The alert keeps firing that long after recovery."""
    return max((seconds(window) for _rate, window in RATE.findall(expression)), default=0)


def shortened(document: Mapping[str, Any], longest: int, factor: int) -> dict[str, Any]:
    """The same rules, but those that wait for longer than this wait for so many times less.

    Rates are over a minute, and their alerts wait for as many times less. So a short disturbance still fires none.
    """

    def rule(old: Mapping[str, Any]) -> dict[str, Any]:
        if "record" in old:
            return dict(old)
        waits, window = seconds(old.get("for", "")), looks_back(old["expr"])
        if window > SHORTEST_RATE:
            expression = RATE.sub(rf"\g<1>{SHORTEST_RATE}s", old["expr"])
            return {**old, "expr": expression, "for": f"{waits * SHORTEST_RATE // window}s"}
        return {**old, "for": f"{waits // factor}s"} if waits > longest else dict(old)

    return {"groups": [{**group, "rules": [rule(one) for one in group["rules"]]} for group in document["groups"]]}
