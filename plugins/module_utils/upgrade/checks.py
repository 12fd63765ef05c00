# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that a change of the nodes' software adds to the common ones. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ..common.findings import Finding, fatal
from ..common.lost_machine import leave_out, reach_or, remove_first, replace_first
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import OR, Manual, NextStep, Rerun, SetVariable, Shell, join_steps
from ..common.unchecked import mapping
from ..common.version import Version, known_version, parse_version
from ..operation.checks import AGAIN, Snapshot, serves_only_clients
from ..operation.snapshot import Machine
from ..releases import version_skew as skew
from ..releases.chosen_versions import ETCD, ETCD_TAG, VARIABLES
from ..releases.versions import release_for
from ..site.evidence import traces
from .order import RUNTIME, NodeToUpgrade, UpgradeTarget


@dataclass(frozen=True)
class UpgradeScope:
    """The nodes of a cluster, and the versions that they must reach."""

    snapshot: Snapshot
    nodes: tuple[NodeToUpgrade, ...]
    target: UpgradeTarget
    # Whether the inventory selects etcd by its image tag, which takes precedence over kube_etcd_version.
    has_etcd_tag: bool = False

    @property
    def control_planes(self) -> tuple[NodeToUpgrade, ...]:
        return tuple(node for node in self.nodes if node.is_control_plane)

    @property
    def api_versions(self) -> list[Version]:
        return [version for node in self.control_planes if (version := known_version(node.api))]


def check(cluster: UpgradeScope) -> list[Finding]:
    return [*_reinstalled_nodes(cluster), *_versions(cluster)]


def _is_reinstalled(machine: Machine) -> bool:
    return bool(machine.node) and not (machine.problem or machine.is_ready or traces(machine.facts.kubernetes))


def _reinstalled_nodes(cluster: UpgradeScope) -> Iterator[Finding]:
    for machine in filter(_is_reinstalled, cluster.snapshot.nodes):
        step = NextStep("If it was reinstalled, ", _if_lost(cluster, machine))
        yield fatal(machine.name, "node", "a fresh machine responds at the address of this node", step)


def advice(cluster: UpgradeScope) -> dict[tuple[str, str], str]:
    """The next steps that replace those of the common findings. No machine can join in the middle of an upgrade."""
    snapshot = cluster.snapshot
    steps: dict[tuple[str, str], str] = {}
    for machine in snapshot.machines:
        name = machine.name
        if machine.problem and not serves_only_clients(snapshot, machine):
            steps[name, "unreachable"] = reach_or(name, machine.problem, _if_lost(cluster, machine))
        elif machine.is_node and machine.node is None and not _join_version(cluster):
            steps[name, "node"] = NextStep("It cannot join before the upgrade is finished. First ", leave_out(name))
    return steps


def _join_version(cluster: UpgradeScope) -> str:
    """The version with which a machine can join now. Empty while the control planes differ.

    The kubelet of a lost control plane counts too, because its upgrade has changed the stored configuration.
    """
    versions = {version for node in cluster.control_planes for version in (node.api, node.kubelet) if version}
    stored = mapping(cluster.snapshot.api.report.get("cluster_configuration")).get("kubernetesVersion")
    versions |= {str(stored).removeprefix("v")} if stored else set()
    return versions.pop() if len(versions) == 1 else ""


def _if_lost(cluster: UpgradeScope, machine: Machine) -> NextStep:
    name, snapshot = machine.name, cluster.snapshot
    planes = snapshot.names(CONTROL_PLANE) if CONTROL_PLANE in machine.roles else ()
    # One by one, they could not return, because a join that leaves an even number of control planes is refused.
    others = [one.name for one in snapshot.nodes if one.name != name and one.name in planes and _is_reinstalled(one)]
    # Two stacked etcd members lose their quorum when one restarts.
    needed = 3 if cluster.target.etcd else 2
    has_downtime = bool(planes) and len(planes) - len(others) <= needed
    accept = NextStep("continue with a short API outage: ", Rerun(allow_downtime=True))
    remove = remove_first(name, accept if has_downtime else Rerun(), others)
    version = _join_version(cluster)
    if not version:
        return remove
    options = {} if version == cluster.target.version else {"kube_version": version}
    return NextStep(replace_first(name, **options), OR, ". Or ", remove)


def _versions(cluster: UpgradeScope) -> list[Finding]:
    wanted = parse_version(cluster.target.version)
    findings = [*skew.preview(wanted), *_upgrade_path(cluster, wanted)]
    newest = max(cluster.api_versions, default=None)
    for node in cluster.nodes:
        kubelet = known_version(node.kubelet)
        # The kubelet of a control plane is upgraded together with its own API server. A worker may have joined while
        # the older servers were down, and only finishing the upgrade ends that skew.
        api_server = known_version(node.api) if node.is_control_plane else newest
        if kubelet:
            findings += _kubelet(node.name, kubelet, wanted, api_server)
    return findings + _etcd_versions(cluster, wanted)


def _kubelet(name: str, kubelet: Version, wanted: Version, api_server: Version | None) -> Iterable[Finding]:
    """Check the kubelet's version skew. `api_server` is the newest version among the API servers it may use."""
    newer = (
        skew.kubelet_with_api(kubelet, api_server)
        if api_server and kubelet.minors_after(api_server) > 0
        else skew.ALLOWED
    )
    behind = skew.kubelet_with_api(kubelet, wanted)
    if kubelet > wanted:
        found = f"its kubelet runs {kubelet}, which is newer than {wanted}, and Kubernetes cannot be downgraded"
        yield fatal(name, "skew", found, NextStep(SetVariable("kube_version", str(kubelet)), " or newer, ", AGAIN))
    elif not newer.allowed:
        step = NextStep(
            Manual(f"Reinstall kubelet {api_server}"), ", run ", Shell("systemctl restart kubelet"), ", ", AGAIN
        )
        yield fatal(name, "skew", newer.reason, step)
    elif not behind.allowed:
        path = skew.upgrade_path(kubelet, wanted)
        step = NextStep(f"Upgrade this node first, one minor version at a time: {' -> '.join(path[:-1])}; ", AGAIN)
        yield fatal(name, "skew", behind.reason, step)


def _upgrade_path(cluster: UpgradeScope, wanted: Version) -> Iterable[Finding]:
    """Refuse to skip minor versions and to downgrade. Control planes may run different versions."""
    by_version: dict[Version, list[str]] = {}
    for node in cluster.control_planes:
        running = known_version(node.api)
        if running:
            by_version.setdefault(running, []).append(node.name)
    for running, names in sorted(by_version.items()):
        verdict = skew.upgrade(running, wanted)
        if not verdict.allowed:
            commands = [skew.upgrade_command(version) for version in verdict.path]
            step = (
                NextStep(f"Upgrade {' -> '.join(verdict.path)}: ", join_steps(", then ", commands))
                if verdict.path
                else NextStep(SetVariable("kube_version", str(running)), " or newer, ", AGAIN)
            )
            yield fatal(", ".join(names), "version", f"the API server: {verdict.reason}", step)


def _etcd_versions(cluster: UpgradeScope, wanted: Version) -> list[Finding]:
    findings = []
    for member in cluster.snapshot.etcd.members:
        running = known_version(member.version)
        # upgrade_containerd leaves etcd as it is.
        if running is None or cluster.target.restart_step == RUNTIME:
            continue
        if not cluster.target.etcd:
            verdict = skew.etcd_with_kubernetes(running, wanted)
            step: str = NextStep("Upgrade etcd first, ", AGAIN)
        else:
            verdict = skew.etcd_upgrade(running, parse_version(cluster.target.etcd))
            step = _etcd_step(cluster, running, verdict.path)
        if not verdict.allowed:
            findings.append(fatal(member.name or member.id, "etcd-version", verdict.reason, step))
    return findings


def _etcd_step(cluster: UpgradeScope, running: Version, path: tuple[str, ...]) -> str:
    """An upgrade to the running Kubernetes version installs its etcd, which is often the missing step."""
    if not path:
        return NextStep(_set_etcd(cluster, str(running)), " or newer")
    kube = max(cluster.api_versions, default=None)
    if kube and skew.is_supported(kube):
        pinned = parse_version(release_for(kube).etcd)
        steps = ((running, pinned), (pinned, parse_version(cluster.target.etcd)))
        if all(skew.etcd_upgrade(*step).allowed for step in steps):
            return NextStep(f"Install etcd {pinned} first: ", skew.upgrade_command(str(kube)), ", ", AGAIN)
    return NextStep(_set_etcd(cluster), f": {' -> '.join(path)}, one upgrade each")


def _set_etcd(cluster: UpgradeScope, version: str = "") -> SetVariable:
    variable, suffix = (ETCD_TAG, "-0") if cluster.has_etcd_tag else (VARIABLES[ETCD], "")
    return SetVariable(variable, version + suffix) if version else SetVariable(variable)
