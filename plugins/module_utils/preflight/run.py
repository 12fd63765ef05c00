# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run all preflight checks on the inputs and the facts of all hosts, and plan the run."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..cluster.backup_findings import check_destinations
from ..cluster.facts import NodeInfo, parse_node_info
from ..cluster.foreign import find_foreign, foreign_api
from ..cluster.inputs import GROUPS, SiteInputs, parse_inputs
from ..common.findings import FATAL, Finding
from ..common.machine_roles import CONTROL_PLANE, ETCD
from ..site.plan import NEW, SitePlan, plan_site
from . import cluster as preflight_cluster
from . import components as preflight_components
from . import delivered as preflight_delivered
from . import endpoint as preflight_endpoint
from . import etcd as preflight_etcd
from . import families as preflight_families
from . import firewall as preflight_firewall
from . import hosts as preflight_hosts
from . import kernel as preflight_kernel
from . import local_proxies as preflight_local_proxies
from . import network as preflight_network
from . import proxies as preflight_proxies
from . import public_addresses as preflight_public
from . import running_cluster as preflight_running_cluster
from . import software as preflight_software
from . import versions as preflight_versions
from .addons import addon_ports, check_addons
from .adoption import check_health
from .calico import check_calico
from .capacity import check_coredns_fits
from .connections import Probe, plan_probes
from .context import PreflightContext
from .forecast import after_removal
from .ignored_files import check_ignored_files
from .kept_versions import SiteVersions, plan_versions
from .kubelet import check_cloud_provider
from .kubespray import check_variables as check_kubespray_variables
from .packet_filter import FilterPlan, plan_filters
from .pod_network import check_cpu_levels, check_pod_network

CHECKS = (
    *preflight_cluster.CHECKS,
    *preflight_components.CHECKS,
    *preflight_delivered.CHECKS,
    *preflight_etcd.CHECKS,
    *preflight_families.CHECKS,
    *preflight_network.CHECKS,
    *preflight_firewall.CHECKS,
    *preflight_public.CHECKS,
    *preflight_hosts.CHECKS,
    *preflight_kernel.CHECKS,
    *preflight_software.CHECKS,
    *preflight_versions.CHECKS,
    *preflight_proxies.CHECKS,
    *preflight_endpoint.CHECKS,
    *preflight_local_proxies.CHECKS,
    *preflight_running_cluster.CHECKS,
)
# These cannot query another tool's etcd, and would take its machines for new ones. adopt has checked the members.
MEMBER_CHECKS = ("etcd", "etcd-data", "port")


@dataclass(frozen=True)
class PreflightResult:
    inputs: SiteInputs
    plan: SitePlan
    # Deduplicated, with fatal findings first.
    findings: tuple[Finding, ...]
    # The firewall openings that this run applies, by host.
    openings: Mapping[str, list[dict[str, Any]]]
    # The connections to test, by source.
    probes: Mapping[str, list[Probe]] = field(default_factory=dict)
    filters: FilterPlan = field(default_factory=FilterPlan)
    versions: SiteVersions = field(default_factory=SiteVersions)

    @property
    def fatal(self) -> tuple[Finding, ...]:
        return tuple(finding for finding in self.findings if finding.level == FATAL)

    def with_findings(self, more: Iterable[Finding]) -> PreflightResult:
        return replace(self, findings=tuple(sorted({*self.findings, *more}, key=_order)))


def _order(finding: Finding) -> tuple[bool, bool, str, str, str]:
    return finding.level != FATAL, bool(finding.host), finding.check, finding.host, finding.found


def _check_backups(
    raw_inputs: Mapping[str, Any], raw_nodes: Mapping[str, Mapping[str, Any]], inputs: SiteInputs
) -> list[Finding]:
    names = (*inputs.names(CONTROL_PLANE), *inputs.names(ETCD))
    destinations = {
        name: raw_inputs["hosts"][name].get("unencrypted_backups") or {} for name in names if name in raw_nodes
    }
    return check_destinations(destinations, raw_nodes, restores=bool(inputs.rules.restores))


def run_preflight(raw_inputs: Mapping[str, Any], raw_nodes: Mapping[str, Mapping[str, Any]]) -> PreflightResult:
    """raw_inputs: see parse_inputs. raw_nodes: `node` of node_info by host, of the hosts that have facts."""
    inputs, findings = parse_inputs(raw_inputs)
    if inputs.rules.replaced:
        raw_nodes = after_removal(raw_nodes, inputs.rules.replaced)
    nodes: dict[str, NodeInfo] = {
        name: parse_node_info(name, raw) for name, raw in raw_nodes.items() if name in inputs.hosts
    }
    # adopt has checked these members itself. Until it has converted them, they have other names and one may be down.
    for name in nodes.keys() & set(raw_inputs.get("converting") or ()) & set(inputs.names(CONTROL_PLANE)):
        nodes[name] = replace(nodes[name], etcd=None)
    # adopt checks the hosts as if they were already this collection's.
    foreign = find_foreign(
        {} if raw_inputs.get("adopting") else nodes, {group: inputs.names(group) for group in GROUPS}
    )
    others = [*foreign.findings("site"), *foreign_api(raw_inputs.get("cluster_configuration"))]
    # The remaining checks assume that this collection set the host up, and would suggest upgrading or resetting it.
    nodes = {name: node for name, node in nodes.items() if name not in foreign.hosts}
    plan = plan_site(inputs, nodes)
    others += check_pod_network(raw_inputs.get("pod_network") or {}, new=plan.state == NEW)
    context, addons = PreflightContext(inputs, nodes, plan), raw_inputs.get("addons") or {}
    levels = {host.name: node.cpu_level for host, node in context.kubernetes_hosts()}
    others += check_cpu_levels(inputs.cni, levels, joined=set(filter(context.is_joined, levels)))
    others += check_calico(context, raw_inputs.get("pod_network") or {})
    others += check_coredns_fits(context, {name: raw_inputs["hosts"][name].get("capacity") or {} for name in nodes})
    others += check_addons(addons, context)
    others += check_health(context) if raw_inputs.get("adopting") else ()
    if plan.state == NEW:
        joining = (host.name for host, _node in context.kubernetes_hosts())
        others += check_cloud_provider({name: raw_inputs["hosts"][name] for name in joining}, addons)
    # A restored or half-built cluster already has its settings.
    creates = plan.state == NEW and not inputs.rules.restores and not plan.ca_pem
    ignored = (host.get("kubespray") or {} for host in (raw_inputs.get("hosts") or {}).values())
    others += check_kubespray_variables(ignored, raw_inputs.get("cluster") or {}, creates=creates)
    others += check_ignored_files(raw_inputs.get("ignored_files") or {}, creates=plan.state == NEW)
    others += _check_backups(raw_inputs, raw_nodes, inputs)
    if foreign.is_only_cluster:
        return PreflightResult(inputs, plan, tuple(sorted({*findings, *others}, key=_order)), {})
    closed, openings = preflight_firewall.check_firewalls(context, addon_ports(addons))
    filters = plan_filters(context, raw_inputs.get("groups") or {})
    others += filters.findings
    every = {*findings, *plan.findings, *closed, *(finding for check in CHECKS for finding in check(context))}
    every = {finding for finding in every if finding.host not in foreign.hosts}
    if raw_inputs.get("adopting"):
        machines = {host.name for host, _node in context.etcd_machines()}
        every = {finding for finding in every if not (finding.host in machines and finding.check in MEMBER_CHECKS)}
    ordered = tuple(sorted({*every, *others}, key=_order))
    versions = plan_versions(context, has_flannel_image=bool(raw_inputs.get("has_flannel_image")))
    return PreflightResult(inputs, plan, ordered, openings, plan_probes(context), filters, versions)


def find(raw_inputs: Mapping[str, Any], raw_nodes: Mapping[str, Mapping[str, Any]]) -> list[Finding]:
    return list(run_preflight(raw_inputs, raw_nodes).findings)
