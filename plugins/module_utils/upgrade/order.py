# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes that an upgrade has to change, and the steps on each. Pure.

No state is kept between runs, because the running versions show what is done. The next run therefore resumes an
interrupted one, and does not drain or restart a finished node again.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from ..common.machine_roles import CONTROL_PLANE
from ..common.text_tables import natural
from ..common.version import image_version, known_version
from ..etcd.quorum import Cluster, Member, quorum
from ..operation.schedule import Roll
from ..releases.versions import component

# FINISH means that the node is upgraded but not yet back in service.
DONE, FINISH, TODO = "done", "finish", "todo"
RESTART = "apply the inventory's settings, restart what uses them"
RUNTIME = "upgrade containerd and runc, restart containerd"
SERVERS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")


@dataclass(frozen=True)
class NodeToUpgrade:
    """The current state of a node. Versions have no "v" prefix, and are "" if unknown."""

    name: str
    role: str
    kubelet: str = ""
    # Images of the static pods by component.
    images: Mapping[str, str] = field(default_factory=dict)
    # The version that its own API server reports.
    api: str = ""
    ready: bool = False
    # Whether an interrupted run left it cordoned. Cordons by anyone else do not count.
    cordoned: bool = False
    # The load balancers on which it is drained.
    out_of_service: tuple[str, ...] = ()
    # Whether its static pods were being changed when a run was interrupted.
    interrupted: bool = False
    # Whether to restart it for changed settings, even though it is up to date.
    restart: bool = False

    @property
    def is_control_plane(self) -> bool:
        return self.role == CONTROL_PLANE

    @property
    def is_unfinished(self) -> bool:
        """Whether an interrupted run has changed it."""
        return self.interrupted or self.cordoned or bool(self.out_of_service)


@dataclass(frozen=True)
class UpgradeTarget:
    version: str
    # The version of stacked etcd, or "" for an external etcd.
    etcd: str = ""
    # The printed step for a node whose version stays the same.
    restart_step: str = RESTART
    # Whether load balancers drain each API server. Local proxies never do.
    leaves_haproxy: bool = True

    @classmethod
    def of(cls, version: str, external_etcd: bool, etcd_tag: str = "") -> UpgradeTarget:
        return cls(version, "" if external_etcd else (etcd_tag or component(version, "etcd")))

    @property
    def leave_step(self) -> str:
        return "leave HAProxy, cordon, drain" if self.leaves_haproxy else "cordon, drain"

    @property
    def return_step(self) -> str:
        return "stable, back into HAProxy, uncordon" if self.leaves_haproxy else "stable, uncordon"

    def changes_etcd(self, node: NodeToUpgrade) -> bool:
        """Whether this control plane gets another etcd. An upgrade of containerd leaves an outdated one as it is."""
        return bool(self.etcd) and self.restart_step != RUNTIME and not is_at(node.images.get("etcd", ""), self.etcd)


@dataclass(frozen=True)
class UpgradeStep:
    node: str
    does: str
    before: str = ""
    after: str = ""
    # The capacity that remains available during this step.
    left: str = ""


@dataclass(frozen=True)
class UpgradeOrder:
    """The node names in upgrade order."""

    control_planes: tuple[str, ...] = ()
    workers: tuple[str, ...] = ()
    # Upgraded nodes that only need to return to service.
    finishing: tuple[str, ...] = ()
    done: tuple[str, ...] = ()
    # Nodes that the options leave for a later run.
    later: tuple[str, ...] = ()
    steps: tuple[UpgradeStep, ...] = ()

    @property
    def first(self) -> str:
        """The control plane that runs `kubeadm upgrade apply`, which upgrades the cluster's own objects as well."""
        return self.control_planes[0] if self.control_planes else ""

    @property
    def todo(self) -> tuple[str, ...]:
        return (*self.finishing, *self.control_planes, *self.workers)


def is_at(image: str, version: str) -> bool:
    """Whether this is an image of this version."""
    return image_version(image) == known_version(version)


def is_at_target(node: NodeToUpgrade, target: UpgradeTarget) -> bool:
    """Whether every component that the upgrade changes on the node has the target version."""
    if node.restart or node.kubelet != target.version or not node.ready:
        return False
    if not node.is_control_plane:
        return True
    if node.interrupted or node.api != target.version:
        return False
    if target.changes_etcd(node):
        return False
    return all(is_at(node.images.get(name, ""), target.version) for name in SERVERS)


def state_of(node: NodeToUpgrade, target: UpgradeTarget) -> str:
    """DONE, FINISH or TODO."""
    if not is_at_target(node, target):
        return TODO
    return FINISH if node.is_unfinished else DONE


def order_of(roll: Roll, nodes: Sequence[NodeToUpgrade], target: UpgradeTarget, etcd: Cluster) -> UpgradeOrder:
    """Divide the machines of the run by role, and add their steps."""
    by_name = {node.name: node for node in nodes}
    later = (*roll.later, *roll.left_out)
    order = UpgradeOrder(
        control_planes=tuple(name for name in roll.changing if by_name[name].is_control_plane),
        workers=tuple(name for name in roll.changing if not by_name[name].is_control_plane),
        finishing=roll.finishing,
        done=tuple(sorted(set(by_name).difference(roll.order.hosts, later), key=natural)),
        later=later,
    )
    return replace(order, steps=_steps(order, roll.changing, by_name, target, etcd))


def _steps(
    order: UpgradeOrder,
    changing: Sequence[str],
    nodes: Mapping[str, NodeToUpgrade],
    target: UpgradeTarget,
    etcd: Cluster,
) -> tuple[UpgradeStep, ...]:
    steps: list[UpgradeStep] = []
    for name in order.finishing:
        steps.append(UpgradeStep(name, "return to service (nothing else is left to do)"))
    total = sum(node.is_control_plane for node in nodes.values())
    for name in changing:
        if is_at_target(replace(nodes[name], restart=False), target):
            steps += _restart_steps(nodes[name], total, target)
        elif nodes[name].is_control_plane:
            steps += _control_plane_steps(nodes[name], target, etcd, total, first=name == order.first)
        else:
            steps += _worker_steps(nodes[name], target)
    return tuple(steps)


def _restart_steps(node: NodeToUpgrade, total: int, target: UpgradeTarget) -> list[UpgradeStep]:
    """The steps that apply changed settings without changing the version."""
    if not node.is_control_plane:
        return [
            UpgradeStep(node.name, "cordon, drain"),
            UpgradeStep(node.name, target.restart_step),
            UpgradeStep(node.name, "stable, uncordon"),
        ]
    return [
        UpgradeStep(node.name, target.leave_step, left=f"{total - 1} of {total} API servers"),
        UpgradeStep(node.name, target.restart_step, left=f"{total - 1} of {total} API servers"),
        UpgradeStep(node.name, target.return_step, left=f"{total} of {total} API servers"),
    ]


def _control_plane_steps(
    node: NodeToUpgrade, target: UpgradeTarget, etcd: Cluster, total: int, *, first: bool
) -> list[UpgradeStep]:
    name, others = node.name, f"{total - 1} of {total} API servers"
    steps = [
        UpgradeStep(name, target.leave_step, left=others),
    ]
    if target.changes_etcd(node):
        before = str(image_version(node.images.get("etcd", "")) or "?")
        steps.append(
            UpgradeStep(name, "etcd: transfer leadership, restart", before, target.etcd, _etcd_left(etcd, name))
        )
    before = str(image_version(node.images.get("kube-apiserver", "")) or "?")
    apply = "apply" if first else "node"
    steps += [
        UpgradeStep(name, "API server, controller manager, scheduler", before, target.version, others),
        UpgradeStep(name, f"kubeadm upgrade {apply}, kubelet, kubectl", node.kubelet or "?", target.version, others),
        UpgradeStep(name, target.return_step, left=f"{total} of {total} API servers"),
    ]
    return steps


def _worker_steps(node: NodeToUpgrade, target: UpgradeTarget) -> list[UpgradeStep]:
    return [
        UpgradeStep(node.name, "cordon, drain"),
        UpgradeStep(node.name, "kubeadm upgrade node, kubelet, kubectl", node.kubelet or "?", target.version),
        UpgradeStep(node.name, "stable, uncordon"),
    ]


def _etcd_left(etcd: Cluster, name: str) -> str:
    """Describe etcd's fault tolerance while this member restarts, assuming that no other member changes."""
    member = next((one for one in etcd.members if one.name == name), Member(""))
    voters, left = len(etcd.voters), etcd.healthy(without=member.id)
    return f"etcd {left} of {voters} voters, {max(left - quorum(voters), 0)} can fail"
