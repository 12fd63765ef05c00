# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the add-ons are installed as the inventory lists them, and that they are healthy."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any

from ..addons.conditions import unmet
from ..addons.names import LABEL
from ..addons.record import APPLYING, REMOVING, AddonRecord, read_records
from ..addons.rendered import RenderedAddon
from ..common.next_steps import CONTROLLER, OR, NextStep, Playbook, Shell
from ..common.report_rows import Row, counted, names
from ..errors import ApiError, InputError, UnreachableError
from ..kube.client import KubeApi
from ..kube.node import is_ready, read_node, replicas
from ..kube.pod_templates import label_selector
from . import placement
from .addons import CHECK, NOT_INSTALLED, NOT_LISTED, count_ready, pod_counts, workload_row
from .causes import suspect
from .checks import PATIENCE_SECONDS, SHORT_PATIENCE_SECONDS, SITE

Object = Mapping[str, Any]
WORKLOADS = ("Deployment", "DaemonSet", "StatefulSet")


@dataclass
class AddonChecks:
    """One round of checks reads the records, the workloads, and the objects that the conditions name."""

    api: KubeApi
    expected: Sequence[RenderedAddon]
    # The nodes of the inventory. If empty, all nodes count as that.
    nodes: Collection[str] = ()
    # After a round: the add-ons that are installed at the inventory's version. The inventory's proofs apply to them.
    current: set[str] = field(default_factory=set)
    _reached: bool = False
    # By workload: why the scheduler finds no node for its pods.
    _unplaced: dict[str, str] = field(default_factory=dict)

    def run_checks(self, _elapsed: float = 0.0) -> list[Row]:
        self.current, self._unplaced = set(), {}
        try:
            return self._rows()
        except (ApiError, UnreachableError) as exc:
            # The cluster's checks have already waited for an API that was down from the start.
            patience = SHORT_PATIENCE_SECONDS if self._reached else 0
            return [Row(CHECK, "cluster", "fail", f"not checked: {exc.what}: {exc.found}", exc.next_step, patience)]
        except InputError as exc:
            return [Row(CHECK, "cluster", "fail", f"{exc.what}: {exc.where}: {exc.found}", exc.next_step)]

    def _rows(self) -> list[Row]:
        records = read_records(self.api)
        self._reached = True
        workloads: dict[str, list[Object]] = {}
        for kind in WORKLOADS:
            for one in self.api.list(f"/apis/apps/v1/{kind.lower()}s", {"labelSelector": LABEL}):
                workloads.setdefault(one["metadata"]["labels"][LABEL], []).append({**one, "kind": kind})
        nodes_down = cache(lambda: {read_node(raw).name for raw in self.api.list("/api/v1/nodes") if not is_ready(raw)})
        rows = []
        for addon in self.expected:
            rows += self._listed(addon, records.get(addon.name), workloads.get(addon.name, ()), nodes_down)
        if self._unplaced:
            found = f"no node has room for the pods of {names(self._unplaced)}: {next(iter(self._unplaced.values()))}"
            rows.append(suspect(placement.CHECK, "nodes", found, placement.MAKE_ROOM))
        unlisted = {*records, *workloads} - {addon.name for addon in self.expected}
        return rows + [_unlisted(name, records.get(name)) for name in sorted(unlisted)]

    def _listed(
        self,
        addon: RenderedAddon,
        record: AddonRecord | None,
        workloads: Sequence[Object],
        nodes_down: Callable[[], set[str]],
    ) -> list[Row]:
        """Earlier releases wrote no record. Their add-ons are found by the label on the workloads."""
        name = addon.name
        if record is None and not workloads:
            return [Row(CHECK, name, "warn", NOT_INSTALLED, NextStep("Run ", SITE))]
        if record is not None and record.state == REMOVING:
            return [_partly_removed(name)]
        rows = _record_rows(addon, record, workloads) if record else []
        if not rows:
            self.current.add(name)
        rows += [row for one in workloads if (row := self._workload_row(name, one, nodes_down))]
        logs = _logs(workloads)
        rows += [
            Row(CHECK, name, "fail", f"{path} does not respond: {error}", logs, PATIENCE_SECONDS)
            for path in addon.apis
            if (error := self._request(path))
        ]
        # The conditions of another version may name objects that this one does not have.
        health = (record if record and record.version != addon.rules.version else addon.rules).health
        try:
            rows += [
                Row(CHECK, name, "fail", str(one), one.condition.hint or logs, PATIENCE_SECONDS)
                for one in unmet(self.api, health)
            ]
        except InputError as exc:
            rows.append(Row(CHECK, name, "fail", f"{exc.what}: {exc.where}", exc.next_step))
        passed = [record.version if record else "", names(map(count_ready, workloads))]
        passed += [f"{path} responds" for path in addon.apis] + [one.name for one in health]
        if record and not workloads:
            passed.insert(1, counted(len(record.objects), "object"))
        return rows or [Row(CHECK, name, "ok", "; ".join(filter(None, passed)))]

    def _workload_row(self, name: str, workload: Object, nodes_down: Callable[[], set[str]]) -> Row | None:
        """The pods of a failing workload show whether the cause is in the cluster and not in the add-on."""
        row = workload_row(name, workload, lambda: len(nodes_down()))
        if row is None or row.status != "fail":
            return row
        metadata, labels = workload["metadata"], workload["spec"]["selector"].get("matchLabels") or {}
        path = f"/api/v1/namespaces/{metadata['namespace']}/pods"
        pods = self.api.list(path, {"labelSelector": label_selector(labels)}) if labels else []
        failing = [pod for pod in replicas(pods) if not is_ready(pod)]
        if not failing or not all(self._is_excused(pod, nodes_down()) for pod in failing):
            return row
        if workload["kind"] == "DaemonSet" and pod_counts(workload)[0]:
            found = f"{row.found}; the other nodes are full, down or not in the inventory"
            return replace(row, status="warn", found=found, patience=0.0)
        if reason := next(filter(None, map(placement.lack_of_room, failing)), ""):
            self._unplaced[metadata["name"]] = reason
        return row

    def _is_excused(self, pod: Object, nodes_down: Collection[str]) -> bool:
        if node := pod["spec"].get("nodeName"):
            return node in nodes_down or (bool(self.nodes) and node not in self.nodes)
        return bool(placement.lack_of_room(pod))

    def _request(self, path: str) -> str:
        """Return the error, or "" if the path responds."""
        try:
            self.api.parsed(self.api.raw("GET", path, retry=False), "GET", path)
        except ApiError as exc:
            return exc.found or exc.what
        return ""


def _record_rows(addon: RenderedAddon, record: AddonRecord, workloads: Sequence[Object]) -> list[Row]:
    """Compare the record with the inventory, and with the workloads that exist."""
    name = addon.name
    if record.state == APPLYING:
        found = "partly applied: a run of site was interrupted, has failed or is still running"
        return [Row(CHECK, name, "fail", found, NextStep("Run ", SITE))]
    rows = []
    if record.version != addon.rules.version:
        found = f"{record.version} is installed, but the inventory has {addon.rules.version}"
        rows.append(Row(CHECK, name, "warn", found, NextStep("Run ", SITE)))
    present = {("apps", one["kind"], one["metadata"]["namespace"], one["metadata"]["name"]) for one in workloads}
    # The record also lists objects of kept kinds that have left the add-on. The user may have deleted those.
    kinds = set(WORKLOADS) - set(record.keep)
    wanted = [ref for ref in record.objects if ref.identity[0] == "apps" and ref.kind in kinds]
    missing = [str(ref) for ref in wanted if ref.identity not in present]
    return rows + ([Row(CHECK, name, "fail", f"missing: {names(missing)}", NextStep("Run ", SITE))] if missing else [])


def _logs(workloads: Sequence[Object]) -> str:
    if not workloads:
        return NextStep("Run ", SITE)
    kind, metadata = workloads[0]["kind"], workloads[0]["metadata"]
    return NextStep(Shell(f"kubectl -n {metadata['namespace']} logs {kind.lower()}/{metadata['name']}", CONTROLLER))


def _partly_removed(name: str) -> Row:
    found = "partly removed: a run of remove_addon was interrupted, has failed or is still running"
    return Row(CHECK, name, "fail", found, NextStep("Run ", Playbook("remove_addon", addon=name)))


def _unlisted(name: str, record: AddonRecord | None) -> Row:
    """Only warn. `site` never removes an add-on, because workloads may depend on it."""
    if record is not None and record.state == REMOVING:
        return _partly_removed(name)
    return Row(
        CHECK, name, "warn", NOT_LISTED, NextStep("Add it back", OR, ", or run ", Playbook("remove_addon", addon=name))
    )
