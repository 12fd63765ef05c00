# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the control plane through the API: leaders, restarts, aggregated APIs and the deletion of namespaces. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any

from ..common.log_lines import shortened
from ..common.next_steps import CONTROLLER, OR, Manual, NextStep, Playbook, Shell
from ..common.report_rows import Row, names
from ..common.reversible import save_and_delete
from ..common.times import try_parse_time
from ..host.component_health import LOG_PATTERN
from ..kube.client import FIELD_MANAGER
from ..kube.node import condition
from ..kube.node_heartbeat import lease_age
from .checks import PATIENCE_SECONDS

Object = Mapping[str, Any]
# The check, and what stops without a leader, by component.
LEADERS = {
    "kube-controller-manager": ("controllers", "Deployments, endpoints and the state of nodes are not updated"),
    "kube-scheduler": ("scheduling", "new pods stay Pending"),
}
# After a Lease has expired, this allows for the next election and for clocks that differ.
ELECTION_SECONDS = 30
# Upgrades and reboots also restart a component, so only several restarts up to a recent one count.
MANY_RESTARTS, RECENT = 3, timedelta(hours=1)
SLOW_DELETION = timedelta(minutes=10)


def component_log(component: str) -> Shell:
    return Shell(f"kubectl -n kube-system logs -l component={component} --prefix", CONTROLLER)


def check_leader(component: str, lease: Object | None, pods: Sequence[Object], now: datetime) -> Iterator[Row]:
    """pods: the mirror pods of the control planes."""
    check, effect = LEADERS[component]
    age = lease_age(lease, now)
    commands = (pod["spec"]["containers"][0].get("command") or () for pod in pods)
    if (
        lease is None
        or age is None
        or any(component in words and "--leader-elect=false" in words for words in commands)
    ):
        return
    holder = str(lease["spec"].get("holderIdentity") or "").partition("_")[0]
    if age <= (lease["spec"].get("leaseDurationSeconds") or 0) + ELECTION_SECONDS:
        yield Row(check, component, "ok", f"{holder} leads" if holder else "an election is in progress")
        return
    step = NextStep("Find out why it is not elected: ", component_log(component))
    yield Row(check, component, "fail", f"has had no leader for {age:.0f} s, so {effect}", step, PATIENCE_SECONDS)


def check_restarts(pods: Sequence[Object], now: datetime) -> Iterator[Row]:
    for pod in pods:
        for status in (pod.get("status") or {}).get("containerStatuses") or ():
            last = (status.get("lastState") or {}).get("terminated") or {}
            exited = try_parse_time(last.get("finishedAt"))
            # The reason is Unknown if the machine was rebooted.
            has_crashed = last.get("exitCode") and last.get("reason") != "Unknown"
            if has_crashed and exited and now - exited < RECENT and status["restartCount"] >= MANY_RESTARTS:
                node, minutes = pod["spec"]["nodeName"], max(0, (now - exited) // timedelta(minutes=1))
                found = (
                    f"{status['name']} has restarted {status['restartCount']} times, last {minutes} min ago "
                    f"({last.get('reason')}, exit code {last['exitCode']})"
                )
                log = Shell(f"tail -n 20 {LOG_PATTERN.format(component=status['name'])}", node)
                yield Row("restarts", node, "warn", found, NextStep("A slow etcd is the usual cause. See ", log))


def check_aggregated_apis(api_services: Sequence[Object]) -> list[Row]:
    """One that is unavailable breaks API discovery, and with it the deletion of every namespace."""
    aggregated = [api for api in api_services if (api.get("spec") or {}).get("service")]
    rows = [_unavailable(api) for api in aggregated if condition(api, "Available").get("status") != "True"]
    if rows or not aggregated:
        return rows
    return [Row("aggregated apis", names(api["metadata"]["name"] for api in aggregated), "ok", "available")]


def _unavailable(api: Object) -> Row:
    name, service, available = api["metadata"]["name"], api["spec"]["service"], condition(api, "Available")
    delete = save_and_delete({**api, "kind": "APIService"})
    repair = Manual(f"Repair the pods of the Service {service['namespace']}/{service['name']}")
    step = NextStep(repair, OR, ". If its application was uninstalled: ", delete)
    if any(entry.get("manager") == FIELD_MANAGER for entry in api["metadata"].get("managedFields") or ()):
        step = NextStep(repair, OR, ". If a part of its add-on was deleted, run ", Playbook("site"))
    elif available.get("reason") == "ServiceNotFound":
        step = NextStep("Its Service is gone. Unless you install its application again, save and delete it: ", delete)
    found = f"is unavailable ({available.get('reason')}), so no namespace can be deleted"
    evidence = (shortened(available["message"]),) if available.get("message") else ()
    return Row("aggregated apis", name, "fail", found, step, PATIENCE_SECONDS, evidence)


def check_namespaces(terminating: Sequence[Object], now: datetime) -> Iterator[Row]:
    """Only a warning, because the finalizers belong to the user's applications."""
    stuck = [
        namespace
        for namespace in terminating
        if now - (try_parse_time(namespace["metadata"].get("deletionTimestamp")) or now) > SLOW_DELETION
    ]
    if stuck:
        conditions = (entry for namespace in stuck for entry in namespace["status"].get("conditions") or ())
        reasons = dict.fromkeys(
            shortened(entry.get("message", "")) for entry in conditions if entry["status"] == "True"
        )
        listed = [namespace["metadata"]["name"] for namespace in stuck]
        step = NextStep("Remove what it waits for: ", Shell(f"kubectl describe namespace {listed[0]}", CONTROLLER))
        found = "Terminating for more than 10 minutes"
        yield Row("namespaces", names(listed), "warn", found, step, evidence=tuple(reasons)[:3])
