# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the migration from flannel to Cilium, or back, from the cluster's current state. Pure.

This follows Cilium's migration guide. Cilium runs alongside flannel with a separate CIDR and tunnel port, and takes
over one node at a time. Pods can reach each other throughout, whichever network they use. No state is kept between
runs, because a node's label and the addresses of its pods show which network it uses.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from ..common.addresses import overlap, split
from ..common.findings import FATAL, Finding, fatal, warning
from ..common.next_steps import CONTROLLER, OR, AddHost, NextStep, Playbook, Rerun, SetVariable, Shell, UnsetVariable
from ..common.pools import Pools
from ..common.text_tables import natural
from .running import SERVED_LABEL, NodeNetwork, RunningNetworks
from .settings import CILIUM, FLANNEL, VXLAN, PodNetwork

CHECK = "migration"
# Cilium allocates a subnet of this size to each node.
NODE_PREFIX = 24
# On labeled nodes, this makes the agent write its CNI configuration and so take over new pods.
NODE_CONFIG: dict[str, Any] = {
    "apiVersion": "cilium.io/v2",
    "kind": "CiliumNodeConfig",
    "metadata": {"namespace": "kube-system", "name": "cilium-default"},
    "spec": {
        "nodeSelector": {"matchLabels": {SERVED_LABEL: "true"}},
        "defaults": {
            "write-cni-conf-when-ready": "/host/etc/cni/net.d/05-cilium.conflist",
            "custom-cni-conf": "false",
            "cni-chaining-mode": "none",
            "cni-exclusive": "true",
        },
    },
}

CILIUM_FILE, FLANNEL_FILE = "/etc/cni/net.d/05-cilium.conflist", "/etc/cni/net.d/10-flannel.conflist"
RENAMED_FLANNEL_FILE = f"{FLANNEL_FILE}.cilium_bak"
# The CNI files that the removed provider leaves behind, by target provider. The runtime uses the first file it finds.
LEFTOVERS = {CILIUM: [FLANNEL_FILE, RENAMED_FLANNEL_FILE], FLANNEL: [CILIUM_FILE, RENAMED_FLANNEL_FILE]}


@dataclass(frozen=True)
class MigrationRequest:
    """The desired state, from the inventory."""

    network: PodNetwork
    control_planes: tuple[str, ...]
    workers: tuple[str, ...]
    # The networks that Cilium's pool must not overlap, by name.
    others: Mapping[str, str]
    # The last node of this run; "" for all.
    until: str = ""
    pools: Pools = field(default_factory=Pools)

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys((*self.control_planes, *self.workers)))


@dataclass(frozen=True)
class MigrationPlan:
    # The provider that all nodes will use.
    target: str
    findings: tuple[Finding, ...] = ()
    # The nodes to move in this run (in order), those already moved, and those left for a later run.
    nodes: tuple[str, ...] = ()
    done: tuple[str, ...] = ()
    later: tuple[str, ...] = ()
    # Whether Cilium must be started alongside flannel.
    prepares: bool = False
    # Whether the other provider is removed at the end.
    finishes: bool = False
    # Cilium's dedicated pod CIDR.
    pool: str = ""

    @property
    def is_fatal(self) -> bool:
        return any(finding.level == FATAL for finding in self.findings)

    def as_dict(self) -> dict[str, Any]:
        return {
            **asdict(self),
            "findings": [finding.as_dict() for finding in self.findings],
            "has_work": bool(self.nodes or self.prepares or self.finishes),
            "removed": FLANNEL if self.target == CILIUM else CILIUM,
            "node_config": NODE_CONFIG,
            "leftovers": LEFTOVERS.get(self.target, []),
        }


def is_cilium_first(running: RunningNetworks) -> bool:
    """Whether Cilium serves the new pods of every node, and not only of labeled nodes."""
    return CILIUM in running.versions and not running.is_second


def is_moved(node: NodeNetwork, target: str, *, is_first: bool) -> bool:
    """Whether the node is fully migrated. Having no pods is not enough, because later drains will send it some."""
    if node.cordoned:
        return False
    if target == FLANNEL:
        return not node.switched and not node.inside
    # Once Cilium is the primary network it serves every node, including unlabeled ones that joined later.
    return not node.outside and (node.switched or is_first)


def _order(request: MigrationRequest, running: RunningNetworks, target: str) -> tuple[list[str], list[str]]:
    """Return the remaining and the finished nodes. Interrupted nodes go first and control planes go last."""

    def rank(name: str) -> tuple[bool, bool, list[tuple[int, int, str]]]:
        return not running.nodes[name].cordoned, name in request.control_planes, natural(name)

    known = sorted((name for name in request.names if name in running.nodes), key=rank)
    done = [name for name in known if is_moved(running.nodes[name], target, is_first=is_cilium_first(running))]
    return [name for name in known if name not in done], done


def plan_migration(request: MigrationRequest, running: RunningNetworks) -> MigrationPlan:
    """Plan the migration. If it is not possible, the plan contains a fatal finding."""
    target = request.network.provider
    findings = [*_possible(request, running)]
    if any(finding.level == FATAL for finding in findings) or set(running.versions) == {target}:
        leftover = any(node.switched if target == CILIUM else node.tainted for node in running.nodes.values())
        return MigrationPlan(target, tuple(findings), finishes=not findings and leftover)
    todo, done = _order(request, running, target)
    todo, deferred = request.pools.arrange(todo, [name for name in todo if running.nodes[name].cordoned])
    # Without its agent, a node cannot reach pods that still use Cilium, so it is rolled back after the others.
    todo = sorted(todo, key=lambda name: target == FLANNEL and running.nodes[name].agent_down)
    if request.until and request.until not in (*todo, *done):
        problem = "is not in roll_only" if request.until in deferred else "is not a node"
        findings.append(fatal("", CHECK, f"roll_until: {request.until} {problem}", f"Use one of {', '.join(todo)}"))
    last = todo.index(request.until) + 1 if request.until in todo else 0 if request.until in done else len(todo)
    if target == CILIUM:
        findings += _consequences(request, running)
    return MigrationPlan(
        target,
        tuple(findings),
        tuple(todo[:last]),
        tuple(done),
        (*todo[last:], *deferred),
        # Once Cilium is the primary network, it must not be demoted again, because other nodes rely on it.
        prepares=target == CILIUM and last > 0 and not is_cilium_first(running),
        finishes=last == len(todo) and not deferred,
        pool=running.pool or request.network.pool,
    )


def _possible(request: MigrationRequest, running: RunningNetworks) -> Iterator[Finding]:
    target, versions = request.network.provider, running.versions
    if target not in (FLANNEL, CILIUM) or not set(versions) <= {FLANNEL, CILIUM} or not versions:
        found = f"kube_cni is {target}, and the cluster runs {', '.join(versions) or 'no known pod network'}"
        yield fatal("", CHECK, found, "Only flannel to Cilium is supported. Otherwise, build a new cluster")
        return
    if target == FLANNEL and CILIUM in versions and not (FLANNEL in versions and running.is_second):
        found = "Cilium is already the primary pod network, so a rollback to flannel is no longer possible"
        command = Playbook("migrate_cni")
        step = NextStep(SetVariable("kube_cni", "cilium"), ", then finish the migration: ", command)
        yield fatal("", CHECK, found, step)
    unlisted = sorted(set(running.nodes) - set(request.names))
    if unlisted and set(versions) != {target}:
        found = "is in the cluster, but not in the inventory, so its pods would lose connectivity"
        yield from (
            fatal(
                name,
                CHECK,
                found,
                NextStep(
                    AddHost(name).saying("Add it to the inventory"),
                    OR,
                    ", or remove the node: ",
                    Playbook("remove_node", nodes=name),
                ),
            )
            for name in unlisted
        )
    if target == CILIUM and FLANNEL in versions:
        yield from _settings(request, running)


def _settings(request: MigrationRequest, running: RunningNetworks) -> Iterator[Finding]:
    """Check the settings that Cilium needs to run alongside flannel."""
    network = request.network
    if not network.kube_proxy:
        found = "kube_proxy is false, but kube-proxy continues to handle Services"
        yield fatal(
            "",
            CHECK,
            found,
            NextStep(SetVariable("kube_proxy", True).saying("Set kube_proxy: true"), " in the inventory"),
        )
    if any(":" in one for one in split(network.pod_cidr)):
        found = f"kube_pod_cidr is {network.pod_cidr}, but only IPv4-only clusters can be migrated"
        yield fatal(
            "",
            CHECK,
            found,
            NextStep(
                SetVariable("kube_cni", "flannel").saying("Set kube_cni back to flannel"),
                OR,
                ", or build a new cluster with Cilium",
            ),
        )
    if network.routing != VXLAN:
        found = f"kube_cni_cilium_routing is {network.routing}, but Cilium must use VXLAN alongside flannel"
        yield fatal("", CHECK, found, UnsetVariable("kube_cni_cilium_routing").saying("Remove kube_cni_cilium_routing"))
    if not network.pool:
        found = "Cilium needs a separate pod CIDR, because flannel's pods keep their addresses during the migration"
        yield fatal(
            "",
            CHECK,
            found,
            NextStep(SetVariable("kube_cni_cilium_pod_cidr"), " to a free network, for example 10.245.0.0/16"),
        )
    elif CILIUM in running.versions and running.pool != network.pool:
        found = f"kube_cni_cilium_pod_cidr is {network.pool}, but Cilium runs with {running.pool}"
        yield fatal("", CHECK, found, "Restore the previous value")
    else:
        yield from _pool(request)


def _known_networks(values: Mapping[str, str]) -> Iterator[tuple[str, Any]]:
    """Parse the networks, skipping hosts that are addressed by name."""
    for name, text in values.items():
        try:
            yield name, ipaddress.ip_network(text)
        except ValueError:
            continue


def _pool(request: MigrationRequest) -> Iterator[Finding]:
    pool = ipaddress.ip_network(request.network.pool)
    for name, other in _known_networks(request.others):
        if overlap(other, pool):
            yield fatal(
                "", CHECK, f"kube_cni_cilium_pod_cidr {pool} overlaps {name} {other}", "Choose a different network"
            )
    fits = 2 ** (NODE_PREFIX - pool.prefixlen) if pool.prefixlen <= NODE_PREFIX else 0
    if fits < len(request.names):
        found = f"kube_cni_cilium_pod_cidr {pool} is enough for {fits} nodes, but there are {len(request.names)}"
        yield fatal("", CHECK, found, "Choose a larger network")


def _consequences(request: MigrationRequest, running: RunningNetworks) -> Iterator[Finding]:
    if running.policies:
        found = f"flannel does not enforce the {running.policies} NetworkPolicies of this cluster. Cilium will"
        yield warning(
            "", CHECK, found, NextStep("Review them first: ", Shell("kubectl get networkpolicies -A", CONTROLLER))
        )
    if len(request.names) == 1:
        found = "there is no other node for its pods, so clients wait while the pods restart"
        yield warning(
            request.names[0],
            CHECK,
            found,
            NextStep("Use a maintenance window and raise the limit: ", Rerun(kube_cni_client_seconds="900")),
        )


def migration_text(plan: MigrationPlan, nodes: Mapping[str, NodeNetwork]) -> str:
    """Format the steps of this run for the operator."""
    title = {CILIUM: "Cilium", FLANNEL: "flannel"}[plan.target]
    if not (plan.nodes or plan.prepares or plan.finishes or plan.later):
        return f"All nodes use {title}. There is nothing to do."
    steps = [f"Start Cilium alongside flannel, with the pod CIDR {plan.pool}. It serves no pods yet."]
    steps = steps if plan.prepares else []
    for name in plan.nodes:
        moving = nodes[name].outside if plan.target == CILIUM else nodes[name].inside
        steps.append(f"{name}: drain, {title} serves its pods ({moving} now), test, return to service.")
    if plan.finishes:
        last = "Make Cilium the primary network, which enforces NetworkPolicies, and remove flannel."
        steps.append(last if plan.target == CILIUM else "Remove Cilium.")
    lines = [f"Pod network: all nodes will use {title}."]
    lines += [f"{number:3}. {step}" for number, step in enumerate(steps, 1)]
    for word, names in (("Done", plan.done), ("Later", plan.later)):
        lines += [f"{word}: {', '.join(names)}"] if names else []
    return "\n".join([*lines, *_rollback_hint(plan)])


def _rollback_hint(plan: MigrationPlan) -> Sequence[str]:
    if plan.target != CILIUM or not (plan.nodes or plan.later):
        return ()
    return ("Rollback is possible until the last node is done: set kube_cni to flannel and run the same playbook.",)
