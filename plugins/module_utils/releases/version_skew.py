# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Version skew policy: which versions may run together, and the upgrade path from one to another."""

from __future__ import annotations

from dataclasses import dataclass

from ..common.findings import Finding, warning
from ..common.next_steps import OR, NextStep, Playbook, SetVariable, join_steps
from ..common.version import Version, parse_version
from .versions import CONTAINERD_STEPS, RELEASES, release_for

KUBELET_MINORS_BEHIND = 3
# The oldest patch release of each etcd minor version that can be upgraded to the next. 3.5.32 migrates the v2 store,
# and before 3.5.26 removed members can reappear in 3.6. 3.6.11 accepts the flags of 3.7.
ETCD_UPGRADE_FROM = {"3.5": "3.5.32", "3.6": "3.6.11"}
# containerd supports upgrades to the next minor version, and from one long-term release to the next.
CONTAINERD_LONG_TERM = {"1.7": "2.3"}


@dataclass(frozen=True)
class VersionCheck:
    """Whether a version is allowed. If not: the reason, and in `path` the versions to upgrade through."""

    allowed: bool
    reason: str = ""
    path: tuple[str, ...] = ()


ALLOWED = VersionCheck(True)


def preview(target: Version) -> list[Finding]:
    """A warning for a pre-release, or for a release whose minor version the table knows only from one."""
    if not target.is_preview:
        known = parse_version(RELEASES[target.series].newest_patch) if is_supported(target) else target
        found = f"Kubernetes {target} is untested, because this release of the collection knows only {known}"
        step = "Update the collection, or try this version on a disposable cluster first"
        return [warning("", "version", found, step)] if known.is_preview else []
    found = f"Kubernetes {target} is a pre-release, and a cluster cannot be downgraded from it"
    return [warning("", "version", found, "Use it only for a disposable cluster")]


def kubelet_with_api(kubelet: Version, api: Version) -> VersionCheck:
    """A kubelet must not be newer than any API server, and at most three minor versions older."""
    if kubelet.minors_after(api) > 0:
        return VersionCheck(False, f"the kubelet ({kubelet}) is newer than the API server ({api})")
    if api.minors_after(kubelet) > KUBELET_MINORS_BEHIND:
        behind = api.minors_after(kubelet)
        return VersionCheck(
            False, f"the kubelet ({kubelet}) is {behind} minor versions older than the API server ({api})"
        )
    return ALLOWED


def etcd_with_kubernetes(etcd: Version, kube: Version) -> VersionCheck:
    """Whether this Kubernetes version supports this etcd version."""
    least = parse_version(release_for(kube).etcd_min)
    if etcd < least:
        return VersionCheck(False, f"etcd {etcd} is too old for Kubernetes {kube}, which needs {least} or newer")
    return ALLOWED


def is_supported(kube: Version) -> bool:
    return kube.series in RELEASES


def containerd_with_kubernetes(containerd: Version, kube: Version) -> VersionCheck:
    """Whether containerd supports this Kubernetes version."""
    least = parse_version(release_for(kube).containerd_min)
    if containerd < least:
        reason = f"containerd {containerd} is too old for Kubernetes {kube}, which needs {least} or newer"
        return VersionCheck(False, reason)
    return ALLOWED


def containerd_upgrade(running: Version, target: Version) -> VersionCheck:
    """Whether one upgrade can take containerd to a newer target. Steps before 2.0 have the form 1.7.x."""
    steps, current = [], running
    while target.minors_after(current) > 0:
        series = CONTAINERD_LONG_TERM.get(current.series, f"{current.major}.{current.minor + 1}")
        current = parse_version(f"{series}.0")
        steps.append(CONTAINERD_STEPS.get(series, f"{series}.x"))
    if current.minors_after(target) > 0 and steps:
        reason = f"containerd {running} cannot be upgraded to {target}, only to the long-term release {current.series}"
        return VersionCheck(False, reason, tuple(steps))
    if len(steps) > 1:
        reason = f"containerd does not support an upgrade from {running} directly to {target}"
        return VersionCheck(False, reason, (*steps[:-1], str(target)))
    return ALLOWED


def upgrade_path(running: Version, target: Version) -> tuple[str, ...]:
    """The versions to upgrade through, in order: the latest patch of each intermediate minor version."""
    steps = []
    if target.minors_after(running) > 0:
        for minor in range(running.minor, target.minor):
            series = f"{running.major}.{minor}"
            newest = RELEASES[series].newest_patch if series in RELEASES else f"{series}.x"
            if newest != str(running) and not _older(newest, running):
                steps.append(newest)
    return (*steps, str(target))


def _older(newest: str, running: Version) -> bool:
    return not newest.endswith(".x") and parse_version(newest) < running


def upgrade(running: Version, target: Version) -> VersionCheck:
    """Whether a single upgrade can go from the running version to the target."""
    if target < running:
        return VersionCheck(
            False, f"{target} is older than the running version {running}: Kubernetes cannot be downgraded"
        )
    ahead = target.minors_after(running)
    if ahead > 1:
        path = upgrade_path(running, target)
        return VersionCheck(False, f"{running} to {target} skips {ahead - 1} minor version(s)", path)
    return ALLOWED


def etcd_upgrade(running: Version, target: Version) -> VersionCheck:
    """Whether an etcd cluster can be upgraded to the target. running: the version of its oldest member."""
    if target < running:
        reason = f"etcd {target} is older than the running version {running}: the playbooks do not downgrade etcd"
        return VersionCheck(False, reason)
    ahead = target.minors_after(running)
    if ahead > 1:
        path = (f"{running.major}.{running.minor + 1}.x", str(target))
        return VersionCheck(False, f"etcd {running} to {target} skips {ahead - 1} minor version(s)", path)
    least = ETCD_UPGRADE_FROM.get(running.series) if ahead else None
    if least and running < parse_version(least):
        path = (least, str(target))
        return VersionCheck(
            False, f"etcd {running} must be upgraded to {least} or newer before upgrading to {target}", path
        )
    return ALLOWED


def upgrade_command(target: str) -> Playbook:
    return Playbook("upgrade", kube_version=target)


def keep_or_upgrade(running: Version, commands: str) -> str:
    """The next step when kube_version differs from the running version.

    The difference may be unintended, because updating the collection can change the default of kube_version.
    """
    return NextStep(
        f"To stay on {running}, ",
        SetVariable("kube_version", str(running)).saying(f"set kube_version: {running} in the inventory"),
        OR,
        ". To upgrade: ",
        commands,
    )


def site(running: Version, target: Version) -> VersionCheck:
    """`site` never upgrades, so only the running version is allowed. Otherwise `path` holds the next step."""
    if running == target:
        return ALLOWED
    verdict = upgrade(running, target)
    if not verdict.allowed and not verdict.path:
        return VersionCheck(
            False, verdict.reason, (SetVariable("kube_version", str(running)).saying(f"set kube_version to {running}"),)
        )
    reason = f"kube_version is {target}, but the cluster runs {running}, and site never upgrades"
    if verdict.path:
        commands = join_steps(", then ", (upgrade_command(step) for step in verdict.path))
        reason = f"{reason} ({verdict.reason}; the upgrade path is {' -> '.join(verdict.path)})"
    else:
        commands = NextStep(upgrade_command(str(target)))
    return VersionCheck(False, reason, (keep_or_upgrade(running, commands),))
