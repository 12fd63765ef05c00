# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of `status` that says which components are behind. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import date
from typing import Any

from ..common.next_steps import NextStep, read_step, step_entries
from ..common.node_result import kubernetes_of
from ..common.report_rows import counted
from ..common.text_tables import host_list, wrap
from ..common.unchecked import mapping, rows
from ..common.version import Version, image_version, known_version
from ..releases.advisories import KUBERNETES, NEWEST, TABLE_DATE
from ..releases.chosen_versions import CONTAINERD, ETCD, FLANNEL, RUNC
from ..releases.updates import find_update
from .overview import WIDTH, Facts

STALE_DAYS = 90


def _running(nodes: Mapping[str, Facts | None], etcd: Facts) -> Iterator[tuple[str, Version | None, str]]:
    """Each component, its version and its host."""
    for name, node in nodes.items():
        facts = kubernetes_of(node)
        yield KUBERNETES, image_version(str(mapping(facts.get("manifests")).get("kube-apiserver") or "")), name
        # A load balancer or an etcd machine may have a container runtime that is not the cluster's.
        if facts.get("kubelet_conf"):
            yield KUBERNETES, known_version(facts.get("kubelet_version")), name
            yield CONTAINERD, known_version(facts.get("containerd_version")), name
            yield RUNC, known_version(facts.get("runc_version")), name
    for member in rows(etcd.get("members")):
        yield ETCD, known_version(member.get("version")), str(member.get("name") or member.get("id"))


def find_updates(
    nodes: Mapping[str, Facts | None],
    etcd: Facts,
    today: date,
    *,
    external_etcd: bool,
    has_etcd_tag: bool,
    flannel: str = "",
) -> dict[str, Any]:
    """nodes: from node_info. etcd: as etcd_info returns it. flannel: its version, if the collection selects it.

    Returns `updates` of the JSON document.
    """
    hosts: dict[str, dict[Version, set[str]]] = {component: {} for component in NEWEST}
    for component, version, host in (*_running(nodes, etcd), (FLANNEL, known_version(flannel), "all nodes")):
        if version:
            hosts[component].setdefault(version, set()).add(host)
    kube_version = str(max(hosts[KUBERNETES], default="VERSION"))
    entries = []
    for component, versions in hosts.items():
        for version in sorted(versions):
            update = find_update(component, version, today)
            if update is None:
                continue
            # An unfinished update must not be finished with an older version than the other hosts have.
            if update.target and max(versions) > update.target:
                update = replace(update, target=max(versions))
            step = update.setting(has_etcd_tag=has_etcd_tag)
            if update.target:
                step = NextStep(step, ", then run ", update.command(kube_version, external_etcd=external_etcd))
            entry = {"component": component, "version": str(version), "target": str(update.target or "")}
            entry |= {"hosts": host_list(versions[version]), "found": update.found}
            entries.append({**entry, "urgent": update.is_urgent, **step_entries(step)})
    age = max((today - TABLE_DATE).days, 0)
    return {"table_date": TABLE_DATE.isoformat(), "table_age_days": age, "behind": entries}


def updates_text(updates: Facts) -> list[str]:
    age = updates["table_age_days"]
    title = f"Updates, by the collection's table of {updates['table_date']} ({counted(age, 'day')} old)"
    lines = [f"{title}:" if updates["behind"] else f"{title}: none"]
    for entry in updates["behind"]:
        text = f"{'URGENT: ' if entry['urgent'] else ''}{entry['found']} ({entry['hosts']})"
        lines += wrap(text, WIDTH, initial_indent="  ", subsequent_indent="  ")
        lines += wrap(read_step(entry), WIDTH, initial_indent="    -> ", subsequent_indent="       ")
    if age > STALE_DAYS:
        lines.append("  Newer fixes are probably missing from the table. Update the collection.")
    return lines
