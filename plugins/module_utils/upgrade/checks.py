# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the cluster can be upgraded to the target version now. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from ..common.findings import Finding, fatal, warning
from ..common.version import Version, known_version, parse_version
from ..etcd.membership_plan import quorum_summary
from ..etcd.quorum import Cluster, Member, check_restart
from ..releases import version_skew as skew
from ..releases.versions import release_for
from .order import TODO, NodeToUpgrade, UpgradeTarget, state_of

AGAIN = "then run the same playbook again"
# With fewer control planes the API is unavailable during the upgrade. Stacked etcd must keep its quorum. With an
# external etcd, a second API server is enough.
STACKED_FOR_NO_DOWNTIME, EXTERNAL_FOR_NO_DOWNTIME = 3, 2


@dataclass(frozen=True)
class BalancerStatus:
    name: str
    # Whether HAProxy sends requests to each control plane. Empty if it does not respond.
    servers: Mapping[str, bool] = field(default_factory=dict)
    problem: str = ""


@dataclass(frozen=True)
class ClusterUpgradeFacts:
    nodes: tuple[NodeToUpgrade, ...]
    target: UpgradeTarget
    etcd: Cluster = field(default_factory=lambda: Cluster(()))
    # Why the etcd members could not be read.
    etcd_problem: str = ""
    balancers: tuple[BalancerStatus, ...] = ()
    # Hosts without facts, and why.
    unreachable: Mapping[str, str] = field(default_factory=dict)
    # Inventory hosts that are not in the cluster.
    missing: tuple[str, ...] = ()
    inventory: tuple[str, ...] = ()
    allow_downtime: bool = False

    @property
    def control_planes(self) -> tuple[NodeToUpgrade, ...]:
        return tuple(node for node in self.nodes if node.is_control_plane)

    @property
    def todo(self) -> tuple[NodeToUpgrade, ...]:
        return tuple(node for node in self.nodes if state_of(node, self.target) == TODO)


def check(cluster: ClusterUpgradeFacts) -> list[Finding]:
    findings = _hosts(cluster)
    findings += _versions(cluster)
    if cluster.todo:
        findings += [*_nodes(cluster), *_etcd(cluster), *_balancers(cluster), *_downtime(cluster)]
    return findings


def _hosts(cluster: ClusterUpgradeFacts) -> list[Finding]:
    return [
        *(
            fatal(name, "unreachable", f"it does not respond: {why}", f"Make it reachable, or use remove_node; {AGAIN}")
            for name, why in cluster.unreachable.items()
        ),
        *(
            fatal(name, "node", "it is in the inventory but not a node of the cluster", f"Run site first, {AGAIN}")
            for name in cluster.missing
        ),
    ]


def _versions(cluster: ClusterUpgradeFacts) -> list[Finding]:
    wanted = parse_version(cluster.target.version)
    findings = [*skew.preview(wanted), *_upgrade_path(cluster, wanted)]
    oldest = min((one for node in cluster.control_planes if (one := known_version(node.api))), default=None)
    for node in cluster.nodes:
        kubelet = known_version(node.kubelet)
        # The kubelet of a control plane is upgraded together with its own API server, while other servers may be older.
        api_server = known_version(node.api) if node.is_control_plane else oldest
        if kubelet:
            findings += _kubelet(node.name, kubelet, wanted, api_server)
    return findings + _etcd_versions(cluster, wanted)


def _kubelet(name: str, kubelet: Version, wanted: Version, api_server: Version | None) -> Iterable[Finding]:
    """Check the kubelet's version skew. `api_server` is the version of the API server that it currently uses."""
    newer = (
        skew.kubelet_with_api(kubelet, api_server)
        if api_server and kubelet.minors_after(api_server) > 0
        else skew.ALLOWED
    )
    behind = skew.kubelet_with_api(kubelet, wanted)
    if kubelet > wanted:
        found = f"its kubelet runs {kubelet}, which is newer than {wanted}, and Kubernetes cannot be downgraded"
        yield fatal(name, "skew", found, f"Set kube_version to {kubelet} or newer, {AGAIN}")
    elif not newer.allowed:
        step = f"Reinstall kubelet {api_server}, run systemctl restart kubelet, {AGAIN}"
        yield fatal(name, "skew", newer.reason, step)
    elif not behind.allowed:
        path = skew.upgrade_path(kubelet, wanted)
        step = f"Upgrade this node first, one minor version at a time: {' -> '.join(path[:-1])}; {AGAIN}"
        yield fatal(name, "skew", behind.reason, step)


def _upgrade_path(cluster: ClusterUpgradeFacts, wanted: Version) -> Iterable[Finding]:
    """Refuse to skip minor versions and to downgrade. Control planes may run different versions."""
    by_version: dict[Version, list[str]] = {}
    for node in cluster.control_planes:
        running = known_version(node.api)
        if running:
            by_version.setdefault(running, []).append(node.name)
    for running, names in sorted(by_version.items()):
        verdict = skew.upgrade(running, wanted)
        if not verdict.allowed:
            commands = [skew.upgrade_command(version, cluster.inventory) for version in verdict.path]
            step = (
                f"Upgrade {' -> '.join(verdict.path)}: {', then '.join(commands)}"
                if verdict.path
                else f"Set kube_version to {running} or newer, {AGAIN}"
            )
            yield fatal(", ".join(names), "version", f"the API server: {verdict.reason}", step)


def _etcd_versions(cluster: ClusterUpgradeFacts, wanted: Version) -> list[Finding]:
    findings = []
    for member in cluster.etcd.members:
        running = known_version(member.version)
        if running is None:
            continue
        if not cluster.target.etcd:
            verdict = skew.etcd_with_kubernetes(running, wanted)
            step = f"Upgrade etcd first, {AGAIN}"
        else:
            verdict = skew.etcd_upgrade(running, parse_version(cluster.target.etcd))
            step = _etcd_step(cluster, running, verdict.path)
        if not verdict.allowed:
            findings.append(fatal(member.name or member.id, "etcd-version", verdict.reason, step))
    return findings


def _etcd_step(cluster: ClusterUpgradeFacts, running: Version, path: tuple[str, ...]) -> str:
    """An upgrade to the running Kubernetes version installs its etcd, which is often the missing step."""
    if not path:
        return f"Set kube_control_plane_etcd_image_tag to {running}-0 or newer"
    kube = max((one for node in cluster.control_planes if (one := known_version(node.api))), default=None)
    if kube and skew.is_supported(kube):
        pinned = parse_version(release_for(kube).etcd)
        steps = ((running, pinned), (pinned, parse_version(cluster.target.etcd)))
        if all(skew.etcd_upgrade(*step).allowed for step in steps):
            return f"Install etcd {pinned} first: {skew.upgrade_command(str(kube), cluster.inventory)}, {AGAIN}"
    return f"Set kube_control_plane_etcd_image_tag: {' -> '.join(path)}, one upgrade each"


def _nodes(cluster: ClusterUpgradeFacts) -> list[Finding]:
    """Every node has to be healthy, except those that an interrupted run has left unfinished."""
    findings = []
    for node in cluster.nodes:
        if node.is_unfinished:
            what = "its static pods are being changed" if node.interrupted else "it is out of service"
            step = "Nothing: this run continues with it"
            findings.append(warning(node.name, "resume", f"an earlier run was interrupted here: {what}", step))
        elif not node.ready:
            step = f"Find the cause with kubectl describe node {node.name} and fix it, {AGAIN}"
            findings.append(fatal(node.name, "ready", "the node is not Ready", step))
        elif node.is_control_plane and not node.api:
            step = f"Find the cause with journalctl -u kubelet and fix it, {AGAIN}"
            findings.append(fatal(node.name, "api", "its API server does not respond", step))
    return findings


def _etcd(cluster: ClusterUpgradeFacts) -> list[Finding]:
    """Check for each member that etcd keeps its quorum while this member restarts."""
    if not cluster.etcd.members:
        found = f"cannot read the etcd members: {cluster.etcd_problem or 'no member responded'}"
        return [fatal("", "etcd", found, f"Fix this problem, {AGAIN}")]
    reasons: dict[str, list[str]] = {}
    # The run first completes the node that an interrupted run has left unfinished, so its member counts as healthy.
    unfinished = {node.name for node in cluster.nodes if node.is_unfinished}
    etcd = Cluster(
        tuple(replace(m, healthy=m.healthy or m.name in unfinished, leader=False) for m in cluster.etcd.members)
    )
    for node in cluster.todo:
        member = _member(etcd, node.name)
        if member is None or not node.is_control_plane:
            continue
        gate = check_restart(etcd, member.id, allow_downtime=cluster.allow_downtime)
        for reason in gate.reasons:
            reasons.setdefault(reason.replace(str(member), "the member that restarts"), []).append(node.name)
    if not cluster.target.etcd and not cluster.etcd.has_quorum:
        reasons["the quorum is lost"] = []
    return [
        fatal(", ".join(names), "etcd", f"{reason} ({quorum_summary(cluster.etcd)})", f"Fix this problem, {AGAIN}")
        for reason, names in reasons.items()
    ]


def _member(etcd: Cluster, name: str) -> Member | None:
    return next((member for member in etcd.members if member.name == name), None)


def _balancers(cluster: ClusterUpgradeFacts) -> list[Finding]:
    findings = []
    unfinished = {node.name for node in cluster.nodes if node.is_unfinished}
    for balancer in cluster.balancers:
        if balancer.problem:
            step = f"Run systemctl status haproxy there and fix the cause, {AGAIN}"
            findings.append(fatal(balancer.name, "haproxy", f"HAProxy does not respond: {balancer.problem}", step))
            continue
        absent = sorted(node.name for node in cluster.control_planes if node.name not in balancer.servers)
        down = sorted(name for name, up in balancer.servers.items() if not up and name not in unfinished)
        if absent:
            found = f"its HAProxy is not configured for {', '.join(absent)}"
            findings.append(fatal(balancer.name, "haproxy", found, f"Run site, {AGAIN}"))
        if down:
            found = f"its HAProxy has {', '.join(down)} out of service"
            findings.append(fatal(balancer.name, "haproxy", found, f"Fix what its health check reports, {AGAIN}"))
    return findings


def _downtime(cluster: ClusterUpgradeFacts) -> list[Finding]:
    count = len(cluster.control_planes)
    needed = STACKED_FOR_NO_DOWNTIME if cluster.target.etcd else EXTERNAL_FOR_NO_DOWNTIME
    if count >= needed or not any(node.is_control_plane for node in cluster.todo):
        return []
    found = f"with {count} control plane(s), the API is unavailable while one of them restarts"
    if cluster.allow_downtime:
        return [warning("", "gap", found, "Nothing: upgrade_allow_downtime accepts it")]
    step = f"Add control planes until there are {needed}, or accept the downtime: -e upgrade_allow_downtime=true"
    return [fatal("", "gap", found, step)]
