# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the plan of `site` into the groups that its plays run on and the inputs that they pass to the roles. Pure.

plan: the `plan` result of site_plan. layout: the fields of ClusterLayout. nodes: the facts of the hosts in the run.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import pem
from ..common.node_result import kubernetes_of
from ..common.urls import host_port
from .etcd_actions import JOIN as ETCD_JOIN
from .etcd_actions import KEEP as ETCD_KEEP
from .etcd_plan import ETCD_ACTION_GROUPS, STACKED
from .node_actions import INIT, JOIN_CONTROL_PLANE, KEEP
from .plan import EXISTING, NEW, UNREACHABLE
from .run_groups import (
    BEGIN_GROUP,
    INIT_GROUP,
    JOIN_CONTROL_PLANE_GROUP,
    JOIN_WORKER_GROUP,
    PREPARE_GROUP,
    PRESENT_GROUP,
    SHARE_GROUP,
    SoftwareDelivery,
    run_groups,
)

Facts = Mapping[str, Any]
BUNDLE_SHARE_PORT = 8406
# The plan of site checks these stages itself, so that their findings are in its table.
CHECKED_BY_PLAN = ("kubelets", "backups")


@dataclass(frozen=True)
class SiteRequest:
    """How the calling playbook wants `site` to run."""

    # Prepare and configure only these machines. None means all.
    new: Collection[str] | None = None
    software: SoftwareDelivery = field(default_factory=SoftwareDelivery)
    share_port: int = BUNDLE_SHARE_PORT
    # True for restore_cluster.
    restores: bool = False
    # Import the images while preparing the hosts, instead of while the first control plane starts.
    images_early: bool = False
    check_mode: bool = False
    # Hosts whose inventory sets the variable that enables each timer, to true or to false.
    with_backups: Collection[str] = ()
    with_renewal_timer: Collection[str] = ()
    with_defrag_timer: Collection[str] = ()


def _configured(present: Iterable[str], plan: Facts, request: SiteRequest) -> set[str]:
    staying = set(present).difference(plan["etcd_leave"])
    return staying if request.new is None else staying.intersection(request.new)


def _reached(plan: Facts) -> set[str]:
    return {name for name, action in plan["hosts"].items() if action != UNREACHABLE}


def _monitored(plan: Facts, layout: Facts) -> set[str]:
    """Includes idle workers, because their receipts do not cover monitoring."""
    return _reached(plan).union(layout["monitors"]) if layout["monitors"] else set()


def stage_hosts(plan: Facts, layout: Facts, request: SiteRequest) -> dict[str, list[str]]:
    """The hosts to check for each later stage. The plan may be a refused one."""
    present = _reached(plan).difference(plan["idle"])
    return {
        "etcd_members": sorted(present.intersection(layout["etcd_hosts"])),
        "kubelets": sorted(present.intersection(layout["nodes"])),
        "backups": sorted(_configured(present, plan, request).intersection(request.with_backups)),
        "monitoring": sorted(_monitored(plan, layout)),
    }


def filter_inputs(filters: Facts, name: str) -> dict[str, Any]:
    """The input of tasks/cluster/packet_filter.yml. filters: that part of the plan."""
    change = filters.get("changes", {}).get(name)
    return {"change": change, "required": filters["required"], "leaving": filters["leaving"]} if change else {}


class SiteSchedule:
    def __init__(self, plan: Facts, layout: Facts, nodes: Mapping[str, Facts], request: SiteRequest) -> None:
        self._plan, self._layout, self._nodes, self._request = plan, layout, nodes, request
        self._groups = run_groups(plan, layout, request.new, request.software)
        self._hosts: dict[str, set[str]] = {}
        for name, groups in self._groups.items():
            for group in groups:
                self._hosts.setdefault(group, set()).add(name)
        self._cluster_nodes = set(layout["nodes"])
        self._proxies = set(layout["local_proxies"])
        self._filters = plan.get("filters") or {}
        # A running cluster has no start during which the images could load.
        self._images_early = request.images_early or not self._in(INIT_GROUP)

    def groups(self) -> dict[str, list[str]]:
        """The groups of each host, in the order in which the plays take the hosts."""
        if self._ends_after_plan():
            return {}
        found = {name: list(groups) for name, groups in self._groups.items()}
        for group, names in self._derived_groups().items():
            for name in sorted(names):
                found.setdefault(name, []).append(group)
        return found

    def _ends_after_plan(self) -> bool:
        """Check mode installs nothing, so no later step could run on a machine that is not in the cluster yet."""
        plan = self._plan
        has_new_machines = plan["state"] == NEW or plan["joined"] or plan["etcd_joining_addresses"]
        return bool(self._request.check_mode and has_new_machines and not self._request.restores)

    def _in(self, *groups: str) -> set[str]:
        return set().union(*(self._hosts.get(group, ()) for group in groups))

    def _derived_groups(self) -> dict[str, set[str]]:
        request, layout = self._request, self._layout
        present, first, joining = (
            self._in(PRESENT_GROUP),
            self._in(INIT_GROUP),
            self._in(JOIN_CONTROL_PLANE_GROUP, JOIN_WORKER_GROUP),
        )
        configured = self._configured(present)
        planes, balancers = present.intersection(layout["control_planes"]), present & set(layout["load_balancers"])
        return {
            "kube_site_etcd_guard": {name for name in planes if self._is_unguarded(name)},
            "kube_site_eviction_guard": self._in(PREPARE_GROUP).intersection(layout["control_planes"]),
            "kube_site_etcd_configured": self._in(PREPARE_GROUP) & self._in(ETCD_ACTION_GROUPS[ETCD_KEEP]),
            "kube_site_packet_filter": set(self._filters.get("changes", ())),
            "kube_site_has_bundle": set() if request.software.fetched else first | joining,
            "kube_site_new_cluster": present if first else set(),
            "kube_site_load_balancer": {name for name in balancers if not self._is_serving(name)},
            **self._proxy_groups(),
            **self._endpoint_checks(first, joining),
            "kube_site_restore": first if request.restores else set(),
            "kube_site_start": first if self._images_early else self._in(BEGIN_GROUP),
            "kube_site_stale_node": joining if request.restores else set(),
            "kube_site_backups": configured.intersection(request.with_backups),
            "kube_site_renewal_timer": configured.intersection(request.with_renewal_timer),
            "kube_site_defrag_timer": configured.intersection(request.with_defrag_timer),
            "kube_site_monitored": set() if request.check_mode else self._monitoring_hosts(),
        }

    def _monitoring_hosts(self) -> set[str]:
        """Only monitors may read a machine's metrics, so a new one also concerns the machines outside the run."""
        plan, layout = self._plan, self._layout
        hosts = _monitored(plan, layout)
        if not set(layout["monitors"]).isdisjoint(self._request.new or ()):
            hosts |= {*layout["roles"], *layout["workers"]}.difference(plan["hosts"])
        return hosts.difference(plan["due"])

    def _is_serving(self, name: str) -> bool:
        """Whether a load balancer is up to date. Its receipts cover all inputs but those that come from the cluster."""
        plan = self._plan
        if name not in plan["prepared"] or plan["second_endpoint"] or not plan["ca_pem"]:
            return False
        config = (self._nodes.get(name, {}).get("origin") or {}).get("haproxy") or {}
        return pem.certificate_bodies(config.get("ca_pem")) == pem.certificate_bodies(plan["ca_pem"])

    def receipts(self, name: str, inputs: str) -> dict[str, Any]:
        """inputs: the host's digest. It does not cover a second endpoint, so a receipt for one must not have it."""
        is_temporary = self._plan["second_endpoint"] and name in self._layout["load_balancers"]
        return {"proven": self._nodes.get(name, {}).get("receipts") or {}, "inputs": "" if is_temporary else inputs}

    def _proxy_groups(self) -> dict[str, set[str]]:
        """The nodes whose proxy this run configures. On a load balancer, it is part of the same HAProxy."""
        plan = self._plan
        proxies = self._proxies.difference(self._layout["load_balancers"])
        # Without the CA, the run cannot tell whether a node belongs to this cluster.
        if not proxies or (plan["state"] == EXISTING and not plan["ca_pem"]):
            return {}
        return {
            "kube_site_local_proxy": proxies
            & self._in(PREPARE_GROUP, INIT_GROUP, JOIN_CONTROL_PLANE_GROUP, JOIN_WORKER_GROUP).union(
                plan["proxies_outdated"]
            ),
            "kube_site_other_proxies": proxies.difference(_reached(plan), plan["due"])
            if self._in(JOIN_CONTROL_PLANE_GROUP)
            else set(),
        }

    def _endpoint_checks(self, first: set[str], joining: set[str]) -> dict[str, set[str]]:
        """Nodes with proxies need no route to the VIP, so one of them is enough to show that keepalived serves it."""
        is_balanced = bool(self._layout["load_balancers"])
        if self._layout["local_proxy_url"]:
            return {
                "kube_site_check_vip": first if is_balanced else set(),
                "kube_site_check_proxy": (first | joining) & self._proxies,
            }
        return {
            "kube_site_check_vip" if is_balanced else "kube_site_check_endpoint": first | joining if first else set()
        }

    def _configured(self, present: Iterable[str]) -> set[str]:
        """The hosts whose timers this run configures."""
        return _configured(present, self._plan, self._request)

    def _is_unguarded(self, name: str) -> bool:
        """Whether a stacked member would start without its data. New members are guarded by their init or join."""
        start = kubernetes_of(self._nodes.get(name, {})).get("etcd_start") or {}
        return bool(start.get("without_data", "refuses") != "refuses")

    def stages(self) -> dict[str, list[str]]:
        """The hosts that stage_check checks, by stage."""
        return stage_hosts(self._plan, self._layout, self._request)

    def needs_stage_check(self) -> bool:
        """Whether any stage is left after the plan's own checks. etcd's has only membership changes to simulate."""
        plan = self._plan
        joins = JOIN_CONTROL_PLANE in plan["hosts"].values() or ETCD_JOIN in plan["etcd"].values()
        return bool(joins or plan["etcd_leave"] or plan["etcd_lost"] or self._layout["monitors"])

    def needs_dry_run(self) -> bool:
        """Not while nodes cannot reach the API: this run may be the repair, and webhooks may fail until it is done."""
        plan = self._plan
        has_work = plan["joined"] or plan["etcd_leave"] or len(plan["prepared"]) < len(plan["hosts"])
        is_reached = not plan["proxies_cut_off"] if self._layout["local_proxy_url"] else plan["vip_live"]
        return bool(plan["state"] == EXISTING and is_reached and has_work)

    def _bundle_urls(self, name: str) -> list[str]:
        """A host with another architecture than the sharing one gets its own bundle from the controller."""
        sharing = [host for host in self._in(SHARE_GROUP) if self._arch(host) == self._arch(name)]
        return [f"http://{host_port(self._plan['node_ips'][host], self._request.share_port)}" for host in sharing]

    def _arch(self, name: str) -> str:
        return str(self._nodes.get(name, {}).get("release_arch"))

    def inputs(self, name: str) -> dict[str, Any]:
        """The values that the plays pass to the roles on this host."""
        plan, layout = self._plan, self._layout
        marker = kubernetes_of(self._nodes.get(name, {})).get("marker")
        return {
            "seed": plan["seed"],
            "seed_address": layout["control_plane_addresses"].get(plan["seed"], ""),
            "ca_pem": plan["ca_pem"] or "",
            "second_endpoint": plan.get("second_endpoint") or {},
            "firewall_openings": (plan.get("openings") or {}).get(name, []),
            "packet_filter": filter_inputs(self._filters, name),
            "bundle_urls": self._bundle_urls(name),
            "shared_roles": ["control_plane", "worker", *(["etcd"] if layout["external_etcd"] else [])],
            "preparations": self._preparations(name),
            # Running nodes get new settings without a restart, because it would hit all of them at once.
            "restarts": plan["hosts"].get(name) != KEEP,
            "starts_cluster": plan["hosts"].get(name) == INIT,
            # After an interrupted init, the data is already there. restore_cluster restores an external etcd itself.
            "restores_snapshot": marker is None and plan["topology"] == STACKED,
            "resumes_join": name in plan["resumes"],
            "etcd": {
                "topology": plan["topology"],
                "started": plan["etcd"].get(name) == ETCD_KEEP,
                "ca_host": plan["etcd_ca_host"],
                "reader": plan["etcd_reader"],
                "members": plan["etcd_members"],
                "initial_members": plan["etcd_initial"],
                "joining": plan["etcd_joining_addresses"],
                "lost": [{"name": member, "peer_url": url} for member, url in plan["etcd_lost"].items()],
                "endpoints": plan["etcd_endpoints"],
            },
        }

    def _preparations(self, name: str) -> list[str]:
        """The task files that prepare the host for its roles."""
        needs = {
            "site/prepare_lb": name in self._layout["load_balancers"] or name in self._proxies,
            "site/prepare_etcd": name in self._layout["etcd_machines"],
            "site/prepare_node": name in self._cluster_nodes,
            "software/load_images": name in self._hosts.get(BEGIN_GROUP if self._images_early else INIT_GROUP, ()),
        }
        return [tasks for tasks, is_needed in needs.items() if is_needed]
