# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the steps of a reset from what was found on the host. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from ..host.systemd import DISABLED, Unit
from . import owned
from .facts import ResetFacts
from .services import SSHD_DROP_IN, SSHD_UNITS

NAMES_SHOWN = 6


@dataclass(frozen=True)
class ResetStep:
    # The ResetRunner method that runs the step, without the leading underscore.
    kind: str
    text: str
    # The targets of the step, in order.
    items: tuple[str, ...]


def plan(facts: ResetFacts, *, stamp: str, delete_data: bool = False) -> tuple[ResetStep, ...]:
    """The steps in order. After an interruption, the next run can tell from the leftovers what remains to be done.

    stamp: the timestamp for the renamed etcd data.
    """
    disk, network, runtime = facts.disk, facts.network, facts.runtime
    datapath = network.datapath
    pods = runtime.containers + tuple(str(pid) for pid in runtime.pod_pids)
    steps = [
        _stop(facts, owned.DRILL_TIMER),
        _stop(facts, owned.DRILL),
        _stop(facts, owned.RENEWAL),
        _stop(facts, owned.RENEWAL_RESUME),
        _stop(facts, owned.DEFRAG),
        _stop(facts, owned.EVICTION_GUARD),
        _stop(facts, owned.STATIC_PODS),
        *_services(facts),
        _stop(facts, owned.KUBELET),
        ResetStep("trees", "remove the static pods", tuple(path for path in disk.trees if path == owned.MANIFESTS)),
        ResetStep("pods", f"stop {len(runtime.containers)} containers and {len(runtime.pod_pids)} pod processes", pods),
        _stop(facts, owned.KEEPALIVED),
        _stop(facts, owned.HAPROXY),
        ResetStep(
            "vip",
            f"remove the VIP: {_names(f'{a} on {d}' for d, a in network.vip)}",
            tuple(f"{address} {device}" for device, address in network.vip),
        ),
        _stop(facts, owned.ETCD),
        *_etcd_data(facts, stamp, delete_data),
        _stop(facts, owned.CONTAINERD),
        ResetStep("shims", "stop leftover containerd shims", ("pods",) if pods or runtime.shim_pids else ()),
        ResetStep("netns", f"delete {len(network.netns)} pod network namespaces", network.netns),
        ResetStep("mounts", f"unmount {len(disk.mounts)} pod volumes and containers", disk.mounts),
        # The filters go before their maps, and the routes before the rules and files that identify them.
        ResetStep("filters", f"detach {len(datapath.filters)} of Cilium's tc filters", datapath.filters),
        ResetStep("routes", f"delete the routes to pods: {_names(datapath.routes)}", datapath.routes),
        ResetStep(
            "rules",
            f"remove {len(network.chains)} chains from iptables: {_names(c for _t, c in network.chains)}",
            tuple(dict.fromkeys(tool for tool, _chain in network.chains)),
        ),
        ResetStep("nft", f"delete nftables tables: {_names(network.nft_tables)}", network.nft_tables),
        ResetStep("ip_sets", f"destroy IP sets: {_names(datapath.ip_sets)}", datapath.ip_sets),
        ResetStep(
            "firewall", f"close the cluster's ports in the firewall: {'; '.join(network.firewall)}", network.firewall
        ),
        ResetStep("ipvs", f"clear IPVS: {_names(network.ipvs)}", network.ipvs),
        ResetStep("links", f"delete interfaces: {_names(network.links)}", network.links),
        _removal("trees", datapath.maps),
        _removal("files", disk.kubeconfigs),
        _removal("trees", disk.cni),
        _removal("trees", tuple(path for path in disk.trees if path != owned.MANIFESTS)),
        _removal("files", disk.configs),
        _removal("files", tuple(path for path in disk.files if path not in owned.LAST_FILES)),
        ResetStep(
            "empty_dirs",
            f"remove these directories if they are empty: {_names(disk.removed_if_empty)}",
            disk.removed_if_empty,
        ),
        ResetStep("reload", "reload the systemd units", ("daemon-reload",) if disk.files else ()),
        _removal("files", tuple(path for path in disk.files if path in owned.LAST_FILES)),
    ]
    return tuple(step for step in steps if step.items)


def _services(facts: ResetFacts) -> list[ResetStep]:
    """Backups and monitoring go first: no timer may start a backup, and no alert may fire, while the node is wiped."""
    found = facts.services
    busy = tuple(name for name, unit in found.units.items() if not _is_idle(unit))
    return [
        *(ResetStep("units", f"stop and disable {name}", (name,)) for name in busy),
        ResetStep("note_backups", f"record the backup directories: {_names(facts.backup_dirs)}", facts.backup_dirs),
        _removal("trees", found.trees),
        _removal("files", found.files),
        ResetStep("reload_sshd", "reload sshd", SSHD_UNITS if SSHD_DROP_IN in found.files else ()),
        ResetStep("forget_units", "unload the removed units", tuple(found.units)),
        ResetStep("accounts", f"delete the accounts {_names(found.accounts)}", found.accounts),
    ]


def _is_idle(unit: Unit) -> bool:
    return unit.active in ("inactive", "failed", "unknown") and unit.enabled in (*DISABLED, "not-found")


def _stop(facts: ResetFacts, name: str) -> ResetStep:
    """Stop and disable a service that this collection has installed, unless other software uses it as well."""
    unit = facts.runtime.units.get(name)
    is_owned = owned.UNIT_FILES[name] in facts.identity.marked_files
    shared = name == owned.CONTAINERD and facts.runtime.other_namespaces
    idle = unit is None or _is_idle(unit)
    return ResetStep("units", f"stop and disable {name}", () if idle or shared or not is_owned else (name,))


def _etcd_data(facts: ResetFacts, stamp: str, delete_data: bool) -> Sequence[ResetStep]:
    data, archived = facts.disk.etcd_data, facts.disk.archived_etcd
    if delete_data:
        items = (*((data,) if data else ()), *archived)
        return [ResetStep("trees", f"delete etcd's data: {_names(items)}", items)]
    text = f"keep etcd's data: {data} is renamed to a directory named ...-removed-{stamp}"
    return [ResetStep("archive_etcd", text, (data, stamp) if data else ())]


def _removal(kind: str, paths: tuple[str, ...]) -> ResetStep:
    return ResetStep(kind, f"remove {_names(paths)}", paths)


def _names(found: Iterable[str]) -> str:
    names = list(found)
    shown = ", ".join(names[:NAMES_SHOWN])
    return shown if len(names) <= NAMES_SHOWN else f"{shown} and {len(names) - NAMES_SHOWN} more"


def apply(steps: Sequence[ResetStep], run_step: Callable[[ResetStep], None], *, check_mode: bool) -> list[str]:
    """Run the steps, in check mode only list them."""
    for step in () if check_mode else steps:
        run_step(step)
    return [step.text for step in steps]
