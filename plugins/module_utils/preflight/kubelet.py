# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check each node's kubelet settings, and find out which defaults its cluster was created with."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ..addons.names import CLOUD_PROVIDER
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.kubelet_checks import cluster_problems, node_problems
from ..common.kubelet_settings import NEW_CLUSTER_DEFAULTS, SHUTDOWN, KubeletSettings, MachineSize, parse_settings
from ..common.next_steps import OR, NextStep, SetVariable
from ..common.node_result import kubernetes_of
from ..common.report_rows import names
from ..common.unchecked import items, mapping, number
from ..common.version import Version
from ..errors import InputError

CHECK = "kubelet"
Facts = Mapping[str, Any]


def is_joined(node: Facts) -> bool:
    return bool(kubernetes_of(node).get("kubelet_conf"))


def _kubelet(node: Facts) -> Facts:
    return mapping(kubernetes_of(node).get("kubelet"))


def recorded_defaults(nodes: Iterable[Facts]) -> list[str]:
    """The defaults that the nodes of a cluster have recorded. nodes: results of node_info."""
    records = (_kubelet(node).get("cluster_defaults") for node in nodes if is_joined(node))
    return sorted({str(name) for record in records for name in items(record)})


def joining_defaults(nodes: Iterable[Facts], *, is_new: bool) -> list[str]:
    """The defaults of the nodes that join. A cluster that is restored from a backup is not new."""
    return sorted(NEW_CLUSTER_DEFAULTS) if is_new else recorded_defaults(nodes)


def read_settings(raw: Mapping[str, Any]) -> KubeletSettings | None:
    """None if a variable has the wrong form, which the validation of role arguments reports."""
    try:
        return parse_settings(raw)
    except (InputError, TypeError, ValueError):
        return None


def check_node(
    host: str, raw: Mapping[str, Any], node: Facts, version: Version | None, cluster_defaults: Collection[str]
) -> Iterator[Finding]:
    """raw: see parse_settings. cluster_defaults: those that the node gets if it joins."""
    settings, minor = read_settings(raw), (version.major, version.minor) if version else None
    if settings is None:
        return
    defaults = recorded_defaults([node]) if is_joined(node) else cluster_defaults
    machine = MachineSize(number(node.get("cpu_count")) or 0, number(node.get("memory_mib")) or 0)
    for problem in node_problems(settings, machine, defaults, minor):
        yield fatal(host, CHECK, problem.found, problem.next_step)
    # A default is reported only when the node joins, and not in every later run.
    if settings.uses(SHUTDOWN, () if is_joined(node) else defaults) and _kubelet(node).get("logind") is False:
        found = f"{host} has no graceful node shutdown, because D-Bus is not running or systemd-logind is masked"
        yield warning(
            host,
            CHECK,
            found,
            NextStep(
                "Enable both and restart the kubelet", OR, ", or ", SetVariable("kubelet_graceful_shutdown", False)
            ),
        )


def check_cluster(raw: Mapping[str, Any], version: Version | None, *, is_new: bool) -> Iterator[Finding]:
    """A running cluster may have had an unknown field for years, so that is no reason to refuse it."""
    settings, minor = read_settings(raw), (version.major, version.minor) if version else None
    for problem in cluster_problems(settings.cluster_config, minor) if settings else ():
        level = FATAL if is_new else problem.level
        yield Finding("", CHECK, level, problem.found, problem.next_step)


def _is_external(raw: Mapping[str, Any]) -> bool:
    settings = read_settings({"extra_args": raw.get("kubelet_extra_args")}) or KubeletSettings()
    return raw.get("kubelet_cloud_provider") == "external" or "--cloud-provider=external" in settings.extra_args


def check_cloud_provider(hosts: Mapping[str, Mapping[str, Any]], addons: Mapping[str, Any]) -> Iterator[Finding]:
    """hosts: the inputs of a new cluster's nodes. Only a warning, because a later play may install the controller."""
    summaries = addons.get("addons") or ()
    waiting = [name for name, raw in hosts.items() if _is_external(raw)]
    if waiting and not any(CLOUD_PROVIDER in one.get("provides", ()) for one in summaries):
        blocked = ["CoreDNS", *(one["name"] for one in summaries if one["needs_nodes"])]
        found = (
            f"{names(waiting)} will stay tainted until a cloud controller manager runs, and no add-on provides one. "
            f"Until then, these cannot start there: {names(blocked)}"
        )
        step = NextStep(
            SetVariable("kube_addons").saying(f"Add the controller to kube_addons with provides: [{CLOUD_PROVIDER}]"),
            OR,
            ", or install it after this run",
        )
        yield warning("", "cloud-provider", found, step)
