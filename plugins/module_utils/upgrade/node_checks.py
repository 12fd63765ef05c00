# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check each node's files and settings before a run rewrites them. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ..cluster import live_inputs
from ..cluster.node_address import check_address, lost_addresses, settings_before_move
from ..cluster.running_settings import ControlPlaneSettings, extra_args
from ..cluster.setting_documents import API
from ..common.findings import Finding, warning
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import NextStep, SetVariable
from ..common.version import parse_version
from ..operation.checks import Snapshot
from . import host_checks, removed_features
from .cluster import deprecated_findings
from .facts import parse_upgrade_facts
from .operations import NodeOperation

KUBELET_CA = "kubelet-certificate-authority"


def check_hosts(
    snapshot: Snapshot,
    operation: NodeOperation,
    ignored_checks: Collection[str] = (),
    *,
    allow_deprecated: bool = False,
) -> Iterator[Finding]:
    """Check certificates, disk space, and APIs and settings that the target version has removed."""
    target, cluster = parse_version(operation.version), snapshot.api.report
    yield from deprecated_findings(cluster.get("deprecated_apis") or [], target, allow_deprecated=allow_deprecated)
    yield from removed_features.find_in_configuration(cluster.get("cluster_configuration"), target)
    for machine in snapshot.nodes:
        if facts := parse_upgrade_facts(machine.name, machine.report):
            yield from removed_features.find(facts, target, ignored_checks)
            yield from host_checks.check_host(facts, now=snapshot.now, renews=operation.CHANGES_VERSION)


def check_inventory(snapshot: Snapshot, operation: NodeOperation) -> Iterator[Finding]:
    """Check that each host has its node's address, and find settings that this run would not apply."""
    playbook = live_inputs.UPGRADE if operation.CHANGES_VERSION else live_inputs.ROLLING_RESTART
    for machine in snapshot.responding:
        facts = machine.facts
        yield from check_address(machine.name, (), facts)
        if facts.settings and CONTROL_PLANE in machine.roles:
            settings = settings_before_move(facts.settings, facts) if lost_addresses(facts) else facts.settings
            yield from live_inputs.find_differences(machine.name, settings, playbook)
            if operation.RUNS_KUBEADM:
                yield from check_kubelet_verification(settings)


def check_kubelet_verification(settings: ControlPlaneSettings) -> Iterator[Finding]:
    """The control planes go first, so their API servers would reject the kubelets that have not restarted yet."""
    desired, running = settings.desired, settings.running
    verifies = extra_args(desired.cluster, API).get(KUBELET_CA)
    requests = desired.kubelet.get("serverTLSBootstrap")
    if verifies and requests and running.kubelet and not running.kubelet.get("serverTLSBootstrap"):
        edit = SetVariable("kube_control_plane_api_server_args").saying(
            f'set {KUBELET_CA} to "" in kube_control_plane_api_server_args'
        )
        yield warning(
            "",
            "serving-certificates",
            "the API servers start to verify the kubelets, so kubectl logs and exec fail on each node until it has "
            "restarted and its certificate is approved. Pods keep running",
            NextStep("To avoid that, ", edit, " for a first rolling_restart (docs/certificates.md)"),
        )
