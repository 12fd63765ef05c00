# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inputs of a move's plan. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..cluster.facts import NodeInfo
from ..cluster.layout import ClusterLayout
from ..common.findings import Finding
from ..etcd.quorum import Cluster


@dataclass(frozen=True)
class MoveStatus:
    """The node's state, as move_host returns it."""

    old: Sequence[str] = ()
    new: Sequence[str] = ()
    # Whether an earlier run has started a move, and whether static pods are set aside.
    recorded: bool = False
    stopped: bool = False
    # Whether the node's files or static pods still have to change.
    outdated: bool = False
    # Whether its host-network pods have been recreated at the new address.
    recreated: bool = False
    # The addresses of the API endpoint, as the node resolves it.
    endpoint: Sequence[str] = ()
    other_uses: Sequence[str] = ()
    missing_keys: Sequence[str] = ()
    in_hosts_file: bool = False


@dataclass(frozen=True)
class MoveRequest:
    name: str
    vip: str = ""
    allow_downtime: bool = False
    drain_policy: str = "fail"


@dataclass(frozen=True)
class MoveFacts:
    layout: ClusterLayout
    # The facts of the hosts that responded.
    hosts: Mapping[str, NodeInfo]
    # None if the node could not be read.
    status: MoveStatus | None
    # The InternalIPs of each Node. None if the API is down.
    nodes: Mapping[str, Sequence[str]] | None
    # None if etcd did not respond, or was not queried because the node is a worker.
    etcd: Cluster | None = None
    # The findings of site's preflight, and the machines that site would join.
    preflight: Sequence[Finding] = ()
    joining: Sequence[str] = ()
    # The `blocked` result of kube_drain.
    blocked: Sequence[Mapping[str, str]] = field(default_factory=tuple)
