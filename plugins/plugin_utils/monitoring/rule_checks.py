# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the user's rules can be read, have samples to work on, and reach a receiver."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.common.findings import Finding, fatal, warning
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.next_steps import SetVariable
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring import extra_metrics
from ansible_collections.quorum.kubeadm.plugins.module_utils.monitoring.config import PAGE, SEVERITIES, TICKET
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.monitoring.rule_files import RuleFile, read_rule_files

VARIABLE = "kube_monitor_rule_files"


def check_rules(host: str, value: Callable[[str, str], Any]) -> Iterator[Finding]:
    """host: a monitor. value: returns a host's variable."""
    try:
        files = read_rule_files(value(host, VARIABLE))
    except KubeadmError as exc:
        parts = [part for part in (VARIABLE, exc.what, exc.where, exc.found) if part]
        yield fatal(host, "monitoring", ": ".join(parts), exc.next_step)
        return
    # The user's own Prometheus may have other routes and scrape jobs.
    if value(host, "kube_monitor_server"):
        yield from _unrouted(host, files)
        yield from _without_samples(host, files, extra_metrics.parse_extra_metrics(value(host, extra_metrics.VARIABLE)))


def _unrouted(host: str, files: Sequence[RuleFile]) -> Iterator[Finding]:
    for file in files:
        for rule in file.rules:
            if rule.is_alert and rule.severity not in SEVERITIES and "{{" not in rule.severity:
                severity = f"the severity {rule.severity}" if rule.severity else "no severity"
                found = f"the alert {rule.name} in {file.source} has {severity}, so no receiver would get it"
                yield fatal(host, "monitoring", found, f"Set its label severity to {PAGE} or {TICKET}")


def _without_samples(host: str, files: Sequence[RuleFile], extra: Mapping[str, Sequence[str]]) -> Iterator[Finding]:
    rules = [rule for file in files for rule in file.rules]
    recorded = {rule.name for rule in rules if not rule.is_alert}
    for rule in rules:
        for metric, job in extra_metrics.dropped_metrics(rule.expression, extra).items():
            if metric not in recorded:
                step = SetVariable(extra_metrics.VARIABLE).saying(f"Add it to {job} in {extra_metrics.VARIABLE}")
                yield warning(host, "monitoring", f"the rule {rule.name} uses {metric}, which the monitors drop", step)
