# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of every preflight check."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Callable

from ..cluster.facts import NodeInfo
from ..cluster.inputs import HostInputs, SiteInputs
from ..common.findings import FATAL, WARNING, Finding
from ..common.kubelet_settings import merge
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import SetVariable
from ..errors import InputError
from ..releases.chosen_versions import chosen_release
from ..releases.versions import ComponentVersions
from ..site.etcd_plan import NEW_MEMBER
from ..site.plan import EXISTING, SitePlan


@dataclass(frozen=True)
class PreflightContext:
    inputs: SiteInputs
    # Only the hosts whose facts were collected.
    nodes: Mapping[str, NodeInfo]
    plan: SitePlan

    @cached_property
    def release(self) -> ComponentVersions | None:
        """The component versions that new machines get. None if an input is invalid, which another check reports."""
        try:
            return chosen_release(str(self.inputs.version), self.inputs.source.chosen)
        except InputError:
            return None

    def hosts_with_facts(self) -> Iterator[tuple[HostInputs, NodeInfo]]:
        for name, node in self.nodes.items():
            if name in self.inputs.hosts:
                yield self.inputs.hosts[name], node

    def kubernetes_hosts(self) -> Iterator[tuple[HostInputs, NodeInfo]]:
        """Hosts that are, or will become, Kubernetes nodes."""
        return ((host, node) for host, node in self.hosts_with_facts() if host.is_kubernetes)

    def etcd_machines(self) -> Iterator[tuple[HostInputs, NodeInfo]]:
        """The hosts of an external etcd cluster."""
        return ((host, node) for host, node in self.hosts_with_facts() if host.is_etcd_machine)

    def kubelet_config(self, host: str) -> Mapping[str, Any]:
        """The fields of this host's KubeletConfiguration that the host checks use."""
        return merge(self.inputs.rules.kubelet_config, self.inputs.hosts[host].kubelet_config)

    def ignored_checks(self, host: str) -> Sequence[str]:
        own = self.inputs.hosts[host].ignored_checks
        return self.inputs.ignored_checks if own is None else own

    def ignores(self, host: str, check: str) -> bool:
        """Whether kubeadm will ignore the errors of this preflight check on this host."""
        return bool({check.lower(), "all"} & {name.lower() for name in self.ignored_checks(host)})

    def ignoring(self, host: str, check: str) -> SetVariable:
        """The setting that makes kubeadm ignore this check too."""
        return SetVariable("kube_ignore_preflight_errors", [*self.ignored_checks(host), check])

    def is_new(self, host: str) -> bool:
        """Whether this run makes the host a Kubernetes node or an etcd member."""
        return self.plan.joins(host) or self.plan.etcd.actions.get(host) in NEW_MEMBER

    def severity(self, host: str) -> str:
        """Fatal only for new machines. Stopping the run would not help a host that is already in the cluster."""
        return FATAL if self.is_new(host) else WARNING

    @property
    def is_established(self) -> bool:
        """Whether the cluster already has its settings, because it runs or is restored from a backup."""
        return self.plan.state == EXISTING or bool(self.inputs.rules.restores)

    @property
    def cluster_severity(self) -> str:
        """For a setting that cannot be changed later. Another check compares it with the running cluster."""
        return WARNING if self.is_established else FATAL

    def is_joined(self, host: str) -> bool:
        """Whether the host is already a node."""
        return host in self.nodes and self.nodes[host].kubernetes.has_kubelet_conf and not self.plan.joins(host)

    def joined_control_planes(self) -> Iterator[tuple[HostInputs, NodeInfo]]:
        return (
            (host, node)
            for host, node in self.kubernetes_hosts()
            if CONTROL_PLANE in host.groups and self.is_joined(host.name)
        )


Check = Callable[[PreflightContext], Iterator[Finding]]
