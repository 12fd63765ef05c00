# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""For each input that shapes a running cluster: the playbook that applies a change, or why none can. Pure.

The running cluster is the source of truth. A change that no playbook can apply stops the run before anything is
written. A change that another playbook applies is reported with that playbook's command.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..common.findings import FATAL, WARNING, Finding, fatal
from ..common.next_steps import CONTROLLER, NextStep, Playbook, SetVariable, Shell
from . import input_differences as differences
from . import proxy_differences
from .component_findings import component_findings
from .running_settings import ETCD, ControlPlaneSettings
from .setting_documents import API, MANAGER, SCHEDULER

SITE, ROLLING_RESTART, UPGRADE, RENEW = "site", "rolling_restart", "upgrade", "renew_certificates"
MIGRATE, ENCRYPT, ENDPOINT = "migrate_cni", "enable_encryption", "change_endpoint"
UPGRADE_CNI = "upgrade_cni"
ROLLING = (ROLLING_RESTART, UPGRADE)
CHECK = "running-cluster"
DIFFERENCES_SHOWN = 4


@dataclass(frozen=True)
class LiveInput:
    variables: tuple[str, ...]
    compare: differences.Compare
    # The playbooks that apply a new value to a running cluster. The first one is recommended.
    applied_by: tuple[str, ...] = ()
    # Without a playbook: why there is none, or what to do instead.
    instead: str = ""
    # No playbook applies it, but some would write it, which breaks the cluster.
    fixed: bool = False
    # Only the playbooks in `applied_by` may write it.
    stops_others: bool = False


_NO_MOVE = "Running pods and Services have addresses from it"
_NO_ROUTE = "Pods on different nodes could no longer reach each other"
INPUTS = (
    LiveInput(("kube_pod_cidr",), differences.pod_cidr, instead=_NO_MOVE, fixed=True),
    LiveInput(("kube_service_cidr",), differences.service_cidr, instead=_NO_MOVE, fixed=True),
    LiveInput(
        ("kube_dns_domain",),
        differences.dns_domain,
        instead="Pods and certificates use names in this domain",
        fixed=True,
    ),
    LiveInput(
        ("kube_cluster_name",),
        differences.cluster_name,
        instead="A different name means a different cluster",
        fixed=True,
    ),
    LiveInput(("kube_vip", "kube_api_port"), differences.endpoint, (ENDPOINT,), stops_others=True),
    LiveInput(
        ("kube_local_proxy", "kube_local_proxy_port"), proxy_differences.node_endpoint, (ENDPOINT,), stops_others=True
    ),
    LiveInput(
        ("kube_vip", "kube_control_plane_endpoint"), proxy_differences.client_endpoint, (ENDPOINT,), stops_others=True
    ),
    LiveInput(("kube_local_proxy",), proxy_differences.kube_proxy_server, (ENDPOINT,)),
    LiveInput(("kube_vip", "kube_api_port"), differences.local_proxy, (ENDPOINT,)),
    LiveInput(("kube_control_plane_endpoint",), differences.endpoint_name, (ENDPOINT,), stops_others=True),
    LiveInput(("kube_control_plane_endpoint",), differences.unused_endpoint_name, (ENDPOINT,)),
    LiveInput(
        ("kube_node_ip", "kube_api_bind_port"),
        differences.own_address,
        instead="The load balancers and the control plane node's own kubeconfigs connect to the API server there",
        fixed=True,
    ),
    LiveInput(
        ("etcd", "kube_control_plane_etcd_external"),
        differences.etcd_place,
        instead="It is fixed when the cluster is created",
        fixed=True,
    ),
    LiveInput(
        ("kube_control_plane_encryption_at_rest",),
        differences.encryption,
        instead="The API servers could no longer read the stored Secrets",
        fixed=True,
    ),
    LiveInput(("kube_control_plane_encryption_at_rest",), differences.new_encryption, (ENCRYPT,), stops_others=True),
    LiveInput(("kube_control_plane_encryption_at_rest",), differences.moved_encryption, ROLLING, stops_others=True),
    LiveInput(("kube_control_plane_encryption_at_rest",), differences.unfinished_encryption, (ENCRYPT,)),
    LiveInput(
        ("kube_cni", *differences.TRANSPORTS.values()),
        differences.pod_network,
        instead=_NO_ROUTE,
        fixed=True,
    ),
    LiveInput(("kube_cni_flannel_port",), differences.flannel_port, instead=_NO_ROUTE, fixed=True),
    LiveInput(("kube_cni_flannel_backend",), differences.flannel_backend, (UPGRADE_CNI,), stops_others=True),
    LiveInput(("kube_cni",), differences.migration, (MIGRATE,), stops_others=True),
    LiveInput(("kube_cni_cilium_pod_cidr",), differences.pod_pool, instead=_NO_MOVE, fixed=True),
    LiveInput(("kube_proxy",), differences.kube_proxy_runs, instead="Services would stop working", fixed=True),
    LiveInput(("kube_control_plane_cert_sans",), differences.certificate_names, (RENEW, ENDPOINT)),
    LiveInput(
        ("kube_control_plane_api_server_args", "kube_control_plane_audit", "kube_control_plane_toleration_seconds"),
        differences.flags(API),
        ROLLING,
    ),
    LiveInput(
        (
            "kube_control_plane_files",
            "kube_control_plane_audit_policy",
            "kube_control_plane_authentication",
            "kube_control_plane_authorization",
            "kube_control_plane_admission",
            "kube_control_plane_pod_security",
        ),
        differences.files,
        ROLLING,
    ),
    LiveInput(("kube_control_plane_volumes",), differences.volumes, ROLLING),
    LiveInput(("kube_control_plane_patches", "kube_control_plane_host_files"), differences.no_difference, ROLLING),
    LiveInput(("kube_control_plane_etcd_args",), differences.flags(ETCD), ROLLING),
    LiveInput(("kube_control_plane_controller_manager_args",), differences.flags(MANAGER), ROLLING),
    LiveInput(("kube_control_plane_scheduler_args",), differences.flags(SCHEDULER), ROLLING),
    LiveInput(
        ("kube_control_plane_coredns",),
        differences.coredns,
        instead=NextStep(
            Shell("kubectl -n kube-system edit configmap kubeadm-config", CONTROLLER),
            ", and set dns.disabled in ClusterConfiguration",
        ),
    ),
    LiveInput(
        ("kube_control_plane_kubelet_config", "kube_kubelet_serving_certificates"), differences.kubelets, ROLLING
    ),
    LiveInput(("kube_image_repository",), differences.image_repository, ROLLING),
    LiveInput(("kube_control_plane_kube_proxy_config",), differences.kube_proxy, (SITE,)),
    LiveInput(
        (
            "kube_control_plane_coredns_replicas",
            "kube_control_plane_coredns_resources",
            "kube_control_plane_coredns_forward_zones",
        ),
        differences.no_difference,
        (SITE,),
    ),
    LiveInput(("kube_node_labels", "kube_node_taints"), differences.no_difference, (SITE,)),
    LiveInput(("kube_control_plane_schedulable",), differences.no_difference, (SITE,)),
    LiveInput(
        ("kube_control_plane_eviction_guard", "kube_control_plane_eviction_guard_seconds"),
        differences.no_difference,
        (SITE,),
    ),
    LiveInput(("kube_addons",), differences.no_difference, (SITE,)),
)


def _next_step(entry: LiveInput) -> str:
    if entry.fixed:
        set_back = SetVariable(entry.variables[0]).saying("Set it back")
        return NextStep(
            set_back, f": no playbook can change it. {entry.instead}. Or is this the inventory of another cluster?"
        )
    if entry.applied_by:
        return NextStep("This run does not change it. Apply it: ", Playbook(entry.applied_by[0]))
    return NextStep("No playbook changes it. By hand: ", entry.instead)


def _finding(host: str, entry: LiveInput, found: Sequence[str]) -> Finding:
    more = [f"{len(found) - DIFFERENCES_SHOWN} more"] if len(found) > DIFFERENCES_SHOWN else []
    text = "; ".join([*found[:DIFFERENCES_SHOWN], *more])
    level = FATAL if entry.fixed or entry.stops_others else WARNING
    return Finding(host, CHECK, level, text, _next_step(entry))


def find_differences(host: str, settings: ControlPlaneSettings, playbook: str) -> Iterator[Finding]:
    """The changes that `playbook` would not apply to this control plane, and those that it must not write."""
    if settings.desired.problem:
        found = f"its settings cannot be derived from the inventory: {settings.desired.problem}"
        yield fatal(host, CHECK, found, "Correct this variable")
        return
    yield from component_findings(host, settings, applies=playbook in ROLLING)
    # An invalid variable leaves no configuration to compare.
    if settings.desired.problems and not settings.desired.cluster:
        return
    for entry in INPUTS:
        differing = () if playbook in entry.applied_by else tuple(entry.compare(settings))
        if differing:
            yield _finding(host, entry, differing)
