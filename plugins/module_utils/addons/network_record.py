# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record and prune the objects of Cilium or Calico, as for an add-on.

The record has its own name and label, so nothing that reads the add-ons' records sees it. The objects get no label:
an object is ours while the collection's field manager owns fields of it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..common.timeouts import VARIABLE
from ..kube.client import KubeApi
from ..kube.manifest import group_kind, title
from ..kube.manifest_run import ManifestRun
from .apply_report import deletion_diff
from .field_owners import applied_fields
from .live import LiveObjects
from .names import RECORDS
from .pruning import Leftovers, delete_all, find_leftovers, finished_record, interim_record
from .readiness import ROLLED_OUT, rollout
from .record import AddonRecord, ObjectRef, config_map, parse_record
from .waiting import Waiter

Object = dict[str, Any]
NETWORK_LABEL = "quorum.kubeadm/pod-network-record"


def _name(provider: str) -> str:
    return f"quorum-pod-network-{provider}"


def _read(api: KubeApi, provider: str) -> AddonRecord | None:
    stored = api.find(f"{RECORDS}/{_name(provider)}")
    return parse_record(stored) if stored else None


def _write(api: KubeApi, record: AddonRecord) -> None:
    stored = config_map(record)
    stored["metadata"] |= {"name": _name(record.name), "labels": {NETWORK_LABEL: record.name}}
    api.apply(stored)


def _leftovers(api: KubeApi, old: AddonRecord | None, objects: Sequence[Object]) -> Leftovers:
    """A cluster that has no record yet has none."""
    if old is None:
        return Leftovers()
    live = LiveObjects(api)
    wanted = {live.key(ObjectRef.of(obj)) for obj in objects}
    return find_leftovers(live, old.objects, wanted, (), lambda obj: applied_fields(obj) is not None)


def _is_rolled_out(api: KubeApi, objects: Sequence[Object]) -> bool:
    workloads = (api.get(api.resource(obj).path(obj)) for obj in objects if group_kind(obj) in ROLLED_OUT)
    return not any(rollout(one)[0] for one in workloads)


def apply_network(api: KubeApi, provider: str, version: str, objects: list[Object], timeout: float) -> Object:
    """Apply without waiting for pods. After a version change, a later call prunes, once the old pods are gone."""
    old = _read(api, provider)
    leftovers = _leftovers(api, old, objects)
    record = finished_record(AddonRecord(provider, version, objects=tuple(map(ObjectRef.of, objects))), old, leftovers)
    interim = interim_record(record, old.version if old else "", leftovers)
    if old not in (record, interim):
        _write(api, interim)
    result = ManifestRun(api, objects, timeout).apply_all()
    upgrading = bool(leftovers.deleted) and interim.version != version and not api.dry_run
    later = upgrading and not _is_rolled_out(api, objects)
    pruned = () if later else leftovers.deleted
    if not (later or api.dry_run):
        delete_all(api, Waiter(timeout, setting=VARIABLE), provider, pruned)
    if old != record and not later:
        _write(api, record)
    verb = "prune" if api.dry_run else "pruned"
    return {
        **result,
        "changed": result["changed"] or old != (interim if later else record),
        "diff": [*result["diff"], *map(deletion_diff, pruned)],
        "plan": [f"{provider} {version}: {verb} {title(obj)}" for obj in pruned],
        "prunes_later": later,
        "dry_run": api.dry_run,
    }


def remove_recorded(api: KubeApi, provider: str, removed: Sequence[Object], timeout: float) -> list[str]:
    """Delete what the record lists besides `removed`, such as the objects of earlier settings, and then the record."""
    old = _read(api, provider)
    if old is None:
        return []
    deleted = _leftovers(api, old, removed).deleted
    if not api.dry_run:
        delete_all(api, Waiter(timeout, setting=VARIABLE), provider, deleted)
    api.delete(f"{RECORDS}/{_name(provider)}")
    return [*(f"delete {title(obj)}" for obj in deleted), f"delete ConfigMap kube-system/{_name(provider)}"]
