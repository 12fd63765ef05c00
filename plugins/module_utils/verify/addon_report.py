# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verify the add-ons: wait until they are healthy, run their proofs, and prepare the rows for the report."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

from ..addons.proof_spec import HttpProof, LoadBalancerProof, NetworkPolicyProof, Proof, VolumeProof
from ..addons.rendered import RenderedAddon
from ..common.next_steps import CONTROLLER, NextStep, Shell
from ..common.report_rows import Row, names
from ..errors import ApiError, UnreachableError
from ..kube.client import KubeApi
from .addon_health import AddonChecks
from .checks import SHORT_PATIENCE_SECONDS, has_failed
from .cluster import wait_until_settled
from .old_probes import delete_old_namespaces
from .proof_network import WebClient, http_trials, load_balancer_trials
from .proof_objects import objects_trials
from .proof_policy import policy_trials
from .proof_sandbox import Sandbox
from .proof_steps import CHECK, Trial, run_trials
from .proof_volume import volume_trials


@dataclass
class AddonVerification:
    api: KubeApi
    client: WebClient
    image: str
    timeout: float
    # Add-ons whose failures are only warnings, because the run that imported verify was about something else.
    is_advisory: Callable[[str], bool] = lambda _name: False
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep
    notes: list[str] = field(default_factory=list)
    seconds: dict[str, float] = field(default_factory=dict)
    nodes: Collection[str] = ()  # those of the inventory

    def run(self, expected: Sequence[RenderedAddon], proofs: Mapping[str, Sequence[Proof]]) -> list[Row]:
        """proofs: those to run, by add-on."""
        checks = AddonChecks(self.api, expected, self.nodes)

        def run_checks(elapsed: float) -> list[Row]:
            return list(map(self._with_less_patience, checks.run_checks(elapsed)))

        result = wait_until_settled(run_checks, self.clock, self.sleep, self.timeout)
        self.seconds |= result.seconds
        healthy = checks.current - {row.subject for row in result.rows if row.status == "fail"}
        if skipped := [name for name in proofs if name not in healthy]:
            self.notes.append(f"{CHECK}: not run for {names(skipped)}; see the rows of the check add-ons")
        rows = result.rows + self._prove(proofs, healthy)
        advisory = [row for row in rows if row.status == "fail" and self.is_advisory(row.subject)]
        if advisory:
            self.notes.append("add-ons: failures are warnings here, because this run concerns only some machines")
        return [replace(row, status="warn") if row in advisory else row for row in rows]

    def _with_less_patience(self, row: Row) -> Row:
        advisory = self.is_advisory(row.subject)
        return replace(row, patience=min(row.patience, SHORT_PATIENCE_SECONDS)) if advisory else row

    def _prove(self, proofs: Mapping[str, Sequence[Proof]], healthy: Collection[str]) -> list[Row]:
        box = Sandbox(self.api, f"quorum-verify-{secrets.token_hex(4)}", self.image, self.nodes)
        chosen = [(addon, proof) for addon, listed in proofs.items() if addon in healthy for proof in listed]
        trials = [trial for number, one in enumerate(chosen) for trial in self._trials(*one, f"proof-{number}", box)]
        if not trials:
            return []
        with suppress(ApiError, UnreachableError):
            deleted = delete_old_namespaces(self.api, self.api.now().timestamp())
            self.notes += [f"{CHECK}: deleted {name}, which an interrupted run left behind" for name in deleted]
        start = self.clock()
        try:
            rows = run_trials(trials, self.clock, self.sleep, self.timeout)
        finally:
            left = box.close()
        if not has_failed(rows):
            self.seconds[CHECK] = round(self.clock() - start, 1)
        found = "the temporary namespace could not be deleted"
        return rows + [
            Row(CHECK, name, "warn", found, NextStep(Shell(f"kubectl delete namespace {name}", CONTROLLER)))
            for name in left
        ]

    def _trials(self, addon: str, proof: Proof, name: str, box: Sandbox) -> list[Trial]:
        if isinstance(proof, LoadBalancerProof):
            return load_balancer_trials(addon, name, proof, box, self.client)
        if isinstance(proof, HttpProof):
            return http_trials(addon, name, proof, box, self.client)
        if isinstance(proof, VolumeProof):
            return volume_trials(addon, name, proof, box)
        if isinstance(proof, NetworkPolicyProof):
            return policy_trials(addon, name, box)
        return objects_trials(addon, proof, box)
