# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks of the versions of containerd, runc and etcd that new machines get."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import date, datetime, timezone

from ..cluster.systems import UBUNTU
from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import NextStep, Playbook, SetVariable
from ..common.version import Version, known_version, parse_version
from ..errors import InputError
from ..releases.advisories import KUBERNETES, TABLE_DATE, newest_patch
from ..releases.chosen_versions import (
    CONTAINERD,
    ETCD,
    RUNC,
    VARIABLES,
    check_etcd_tag,
    chosen_release,
    supported_series,
)
from ..releases.updates import find_update
from ..releases.versions import DEFAULT_VERSION, RELEASES, for_new_clusters
from ..site.plan import NEW
from .context import Check, PreflightContext

CHECK = "version"
# Ubuntu's kernels stack AppArmor labels from this version on. These releases of containerd allow for that.
STACKING_KERNEL = (6, 17)
STACKING_CONTAINERD = {"2.3": Version(2, 3, 9), "2.4": Version(2, 4, 3)}


def valid_versions(context: PreflightContext) -> Iterator[Finding]:
    version, source = context.inputs.version, context.inputs.source
    if version is None or version.series not in RELEASES:
        return
    try:
        chosen_release(str(version), source.chosen)
        check_etcd_tag(source.chosen, source.etcd_tag)
    except InputError as error:
        yield fatal("", "input", f"{error.where} is {error.found}. {error.what}", error.next_step)


def _today(context: PreflightContext) -> date:
    sent = max((host.sent or 0 for host in context.inputs.hosts.values()), default=0)
    return max(datetime.fromtimestamp(sent, timezone.utc).date(), TABLE_DATE)


def urgent_updates(context: PreflightContext) -> Iterator[Finding]:
    """A new cluster should not start with a serious vulnerability, or without security fixes."""
    release, kubernetes = context.release, context.inputs.version
    if not release or not kubernetes or context.plan.state != NEW or context.inputs.rules.restores:
        return
    # Another check refuses such a cluster.
    if kubernetes.series not in for_new_clusters():
        return
    versions = {
        KUBERNETES: kubernetes,
        ETCD: known_version(context.inputs.source.etcd_tag) or parse_version(release.etcd),
        CONTAINERD: parse_version(release.containerd),
        RUNC: parse_version(release.runc),
    }
    default = parse_version(DEFAULT_VERSION)
    for component, version in versions.items():
        update = find_update(component, version, _today(context))
        if update is None or not update.is_urgent:
            continue
        # Unlike an upgrade, a new cluster can skip minor versions.
        if component == KUBERNETES and default.minors_after(version) > 0:
            update = replace(update, target=default)
        yield warning("", CHECK, update.found, update.setting(has_etcd_tag=bool(context.inputs.source.etcd_tag)))


def older_than_the_cluster(context: PreflightContext) -> Iterator[Finding]:
    """A patch that was applied with -e is not in the inventory, so a new node would not get it."""
    joining = [host for host, _node in context.kubernetes_hosts() if context.plan.joins(host.name)]
    if not joining or not context.release:
        return
    joined = [node for host, node in context.kubernetes_hosts() if context.is_joined(host.name)]
    planes = [] if context.inputs.source.etcd_tag else [host for host in joining if CONTROL_PLANE in host.groups]
    for component, hosts in ((CONTAINERD, joining), (RUNC, joining), (ETCD, planes)):
        offered = parse_version(getattr(context.release, component))
        newest = max(filter(None, (node.kubernetes.version_of(component) for node in joined)), default=offered)
        if newest > offered and newest.series in supported_series(component):
            found = f"the inventory gives it {component} {offered}, but other nodes run {newest}"
            step = NextStep(SetVariable(VARIABLES[component], str(newest)))
            yield from (warning(host.name, CHECK, found, step) for host in hosts)


def not_applied_yet(context: PreflightContext) -> Iterator[Finding]:
    for component in (CONTAINERD, RUNC):
        if not context.release or not context.inputs.source.chosen.get(component):
            continue
        chosen = parse_version(getattr(context.release, component))
        for host, node in context.kubernetes_hosts():
            installed = node.kubernetes.version_of(component)
            if context.is_joined(host.name) and installed and installed < chosen:
                found = f"{VARIABLES[component]} is {chosen}, but this run leaves {component} at {installed}"
                yield warning(host.name, CHECK, found, NextStep("Run ", Playbook("upgrade_containerd")))


def stacked_apparmor_labels(context: PreflightContext) -> Iterator[Finding]:
    """containerd's older AppArmor profile denies signals between the processes of an exec session."""
    if not context.release:
        return
    for host, node in context.kubernetes_hosts():
        kernel = node.kernel.version
        if node.os_base.line != UBUNTU or kernel < STACKING_KERNEL:
            continue
        is_joined = context.is_joined(host.name)
        version = node.kubernetes.version_of(CONTAINERD) if is_joined else parse_version(context.release.containerd)
        if version is None:
            continue
        fixed = STACKING_CONTAINERD.get(version.series, min(STACKING_CONTAINERD.values()))
        if version < fixed:
            found = (
                f"with Ubuntu's kernel {kernel[0]}.{kernel[1]}, the AppArmor profile of containerd {version} "
                "denies signals in kubectl exec and in exec probes"
            )
            step = NextStep(SetVariable(VARIABLES[CONTAINERD], str(newest_patch(CONTAINERD, fixed.series))))
            if is_joined:
                step = NextStep(step, ", run ", Playbook("upgrade_containerd"), ", and reboot the node")
            yield warning(host.name, "apparmor", found, step)


CHECKS: tuple[Check, ...] = (
    valid_versions,
    urgent_updates,
    older_than_the_cluster,
    not_applied_yet,
    stacked_apparmor_labels,
)
