# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reset one host: run the safety checks and the steps, and build the result of node_reset."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ..common.times import format_stamp
from ..host.host import Host
from .checks import check_membership, check_name, check_node, check_owner, read_etcd_urls
from .cluster import ResetDependencies
from .facts import ResetFacts
from .leftovers import leftovers, service_leftovers
from .links import check_links
from .plan import apply, plan
from .run import ResetRunner
from .scan import archived_etcd, read_facts, read_monitor_facts
from .sensitive import ETCD_DATA


def check_host(host: Host, params: Mapping[str, Any], dependencies: ResetDependencies) -> ResetFacts:
    """The host's facts. Raises RefusedError if it must not be reset."""
    name = params["name"]
    check_name(name, params["confirm"])
    if params["monitor_only"]:
        return read_monitor_facts(host)
    facts = read_facts(host, params["vip"], params["cni_files"])
    check_owner(name, facts)
    check_links(name, host)
    if not params["force"]:
        if not params["leaving"]:
            check_node(name, facts, lambda node: dependencies.has_node(params["api_endpoints"], node))
        if facts.disk.etcd_data:
            check_membership(read_etcd_urls(host, params["etcd_endpoints"]), name, dependencies.observe)
    return facts


def reset(
    host: Host, params: Mapping[str, Any], *, check_mode: bool, dependencies: ResetDependencies | None = None
) -> dict[str, Any]:
    dependencies = dependencies or ResetDependencies()
    facts = check_host(host, params, dependencies)
    stamp = format_stamp(time.time())
    steps = plan(facts, stamp=stamp, delete_data=params["delete_data"])
    networks, grace, timeout = facts.network.networks, params["grace_seconds"], params["timeout"]
    runner = ResetRunner(host, networks, grace=grace, timeout=timeout, kill=dependencies.kill)
    done = apply(steps, runner.run_step, check_mode=check_mode)
    archived = () if params["monitor_only"] else archived_etcd(host)
    # In check mode, the data has been neither renamed nor deleted.
    planned = () if params["delete_data"] else (*archived, *filter(None, [facts.disk.etcd_data]))
    kept_data = planned if check_mode else archived
    return {
        "changed": bool(done),
        "steps": done,
        "leftovers": [] if check_mode else _leftovers(host, facts, params),
        "left_alone": list(facts.left_alone),
        "etcd_data": list(archived),
        "sensitive": [*facts.sensitive, *(f"{path}: {ETCD_DATA}" for path in kept_data)],
    }


def _leftovers(host: Host, before: ResetFacts, params: Mapping[str, Any]) -> list[str]:
    if params["monitor_only"]:
        return service_leftovers(host, before.services)
    return leftovers(host, before, params["ports"])
