# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the add-ons and run their proofs, on the controller."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.conditions import SHOWN
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.configured import ConfiguredAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.proof_spec import parse_proof
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.record import AddonRecord, read_records
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.redaction import HIDDEN, Redactor
from ansible_collections.quorum.kubeadm.plugins.module_utils.addons.rendered import RenderedAddon
from ansible_collections.quorum.kubeadm.plugins.module_utils.common.report_rows import names
from ansible_collections.quorum.kubeadm.plugins.module_utils.errors import KubeadmError
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.addon_report import AddonVerification
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.clients import clean_termination
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.proof_network import WebClient
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.web_request import WebRequest, WebResponse, fetch
from ansible_collections.quorum.kubeadm.plugins.modules.addon_verify import SPEC
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.controller_api import ControllerApiAction
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.actions.in_process import CONTROLLER
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.addons import published
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.certificate import make_certificate


def catalog_notes(configured: Sequence[ConfiguredAddon], addons: Sequence[RenderedAddon]) -> list[str]:
    """These facts come from the add-on files and never change, so they get one line each instead of rows."""
    unpinned = [addon.name for addon in addons if addon.unpinned]
    untested = [addon.release.name for addon in configured if addon.release.untested]
    notes = [f"add-ons with images that are not pinned by digest: {', '.join(unpinned)}"] if unpinned else []
    return notes + ([f"add-ons that are marked untested: {', '.join(untested)}"] if untested else [])


def hide(text: str, secrets: Sequence[str]) -> str:
    """Also hide the start of a secret at the end of what a condition shows, where the rest was cut off."""
    text = Redactor(secrets).text(text)
    for secret in secrets if "..." in text else ():
        for length in range(min(len(secret), SHOWN), 2, -1):
            text = text.replace(f"{secret[:length]}...", f"{HIDDEN}...")
    return text


def _readable_records(api: KubeApi) -> dict[str, AddonRecord]:
    try:
        return read_records(api)
    except KubeadmError:
        return {}  # The checks read them again, and report the error as a row.


class ActionModule(ControllerApiAction):
    SPEC = SPEC
    CHANGES = False

    def work(self, api: KubeApi, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        variables = published.addon_variables(task_vars, self._templar.template)
        configured = published.configure_addons(
            variables, nodes=options["nodes"], installed=lambda: _readable_records(api)
        )
        addons = [addon.describe() for addon in configured]
        secrets = [secret for addon in addons for secret in addon.secrets]
        changed = options["changed_addons"]
        verification = AddonVerification(
            api,
            self._web_client(task_vars),
            options["image"],
            options["wait_seconds"],
            is_advisory=lambda name: bool(options["concerned"]) and name not in changed,
            nodes=options["nodes"],
        )
        proven = [addon for addon in addons if addon.proofs and (options["probe_pods"] or addon.name in changed)]
        # Without this note, rerunning site after a failed proof would look like a repair.
        if skipped := [addon.name for addon in addons if addon.proofs and addon not in proven]:
            verification.notes.append(f"add-on proofs: not run for {names(skipped)}; a full verify runs them")
        if proven and self._task.check_mode:
            verification.notes.append(f"add-on proofs: not run in check mode: {names(one.name for one in proven)}")
            proven = []
        try:
            proofs = {addon.name: [parse_proof(raw, addon.name) for raw in addon.proofs] for addon in proven}
            with clean_termination():
                rows = [row.result() for row in verification.run(addons, proofs)]
        except KubeadmError as exc:
            raise Redactor(secrets).error(exc) from None
        return {
            "rows": [row | {key: hide(row[key], secrets) for key in ("found", "next_step")} for row in rows],
            "notes": verification.notes + catalog_notes(configured, addons),
            "seconds": verification.seconds,
        }

    def _web_client(self, task_vars: Mapping[str, Any]) -> WebClient:
        node = self._task.delegate_to
        if not node or node in CONTROLLER:
            return WebClient(fetch, make_certificate)

        def fetch_on_node(request: WebRequest) -> WebResponse:
            name = "quorum.kubeadm.web_request"
            result = self._execute_module(module_name=name, module_args=asdict(request), task_vars=task_vars)
            return WebResponse(**result.get("response") or {"connected": False, "error": str(result.get("msg"))})

        return WebClient(fetch, make_certificate, str(node), fetch_on_node)
