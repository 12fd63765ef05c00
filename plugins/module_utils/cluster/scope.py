# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts that a run needs when machines join or leave. Pure.

For a worker these are the worker itself and one control plane, however many workers there are.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

PLANES, WORKERS, BALANCERS, ETCD = "kube_control_plane", "kube_node", "kube_lb", "etcd"
MONITORS = "kube_monitor"
Groups = Mapping[str, Sequence[str]]


def _members(groups: Groups, group: str) -> list[str]:
    return list(groups.get(group) or [])


def every_machine(groups: Groups) -> list[str]:
    return list(dict.fromkeys(name for group in (BALANCERS, PLANES, WORKERS, ETCD) for name in _members(groups, group)))


def unknown_names(groups: Groups, names: Iterable[str]) -> list[str]:
    """Names that are in none of the groups. Only exact names count: node1 is not node10."""
    known = set(every_machine(groups))
    return [name for name in names if name not in known]


def join_scope(groups: Groups, names: Sequence[str], without: Iterable[str] = ()) -> list[str]:
    """The hosts that site must run on for these machines to join. without: hosts that are being removed.

    A control plane needs the load balancers, and the etcd machines, one of which has the etcd CA. An etcd machine needs
    the other ones, and the control planes, because the configuration of their API servers changes.
    """
    excluded = set(without)
    planes = [name for name in _members(groups, PLANES) if name not in excluded]
    balancers = [name for name in _members(groups, BALANCERS) if name not in excluded]
    etcd = [name for name in _members(groups, ETCD) if name not in {*excluded, *_members(groups, PLANES)}]
    new = set(names)
    scope = list(names)
    if new & set(etcd):
        scope += [*etcd, *planes]
    if new & set(planes):
        scope += [*balancers, *etcd]
    if new & set(balancers):
        scope += balancers
    # A control plane to join through. If it is dead, the facts of the new machine show another one.
    scope += [name for name in planes if name not in new][:1]
    return list(dict.fromkeys(scope))


def removal_scope(groups: Groups, names: Sequence[str], replacement: str = "") -> list[str]:
    """The hosts to check before these are removed: the hosts themselves, and those that the cluster depends on.

    To remove workers, the control planes are enough. After a recovery, any one of them may be the only one left.
    """
    planes, etcd = _members(groups, PLANES), _members(groups, ETCD)
    every = [*_members(groups, BALANCERS), *planes, *etcd]
    workers = [name for name in _members(groups, WORKERS) if name not in every]
    named = [name for name in (*names, replacement) if name in every or name in workers]
    if named and not replacement and set(names) <= set(workers):
        every = planes
    return list(dict.fromkeys([*every, *named]))


def staying_scope(groups: Groups, names: Sequence[str], joined: str = "") -> list[str]:
    """The hosts to report on after these were removed: those that the cluster depends on, and the joined one."""
    return [name for name in removal_scope(groups, names, joined) if name not in names]
