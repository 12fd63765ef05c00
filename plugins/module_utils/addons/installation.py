# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and apply all add-ons of a cluster. Everything that leaves this file is redacted."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import Any

from ..errors import KubeadmError
from ..kube.client import KubeApi
from . import apply_report
from .apply_plan import AddonPlan, plan_addons, plan_for_new_cluster
from .apply_run import apply_addon
from .redaction import Redactor, secret_values
from .rendered import RenderedAddon
from .waiting import Waiter


class Installation:
    """The waiter's `report` prints the plan and the progress. warn: prints a warning."""

    def __init__(
        self, addons: Sequence[RenderedAddon], waiter: Waiter, warn: Callable[[str], None], *, diff: bool = False
    ) -> None:
        self._addons = addons
        self._settings = Redactor(secret for addon in addons for secret in addon.secrets)
        # Charts also put names and addresses into Secrets. Hiding those everywhere would garble plans and diffs.
        self._messages = Redactor(text for one in addons for text in (*one.secrets, *secret_values(one.objects)))
        self._print = waiter.report
        self._waiter = replace(waiter, report=lambda text: self._print(self._messages.text(text)))
        self._warn = warn
        self._diff = diff

    def preview(self) -> dict[str, Any]:
        """The result for a cluster that does not exist yet."""
        return self._announce([plan_for_new_cluster(addon) for addon in self._addons], objects=True)

    def run(self, api: KubeApi, nodes: Collection[str] = ()) -> dict[str, Any]:
        """nodes: those of the inventory."""
        try:
            plans = plan_addons(api, self._addons)
            result = self._announce(plans, objects=api.dry_run)
            for plan in () if api.dry_run else plans:
                apply_addon(api, plan, self._waiter, nodes)
        except KubeadmError as exc:
            raise self._messages.error(exc) from None
        return result

    def _announce(self, plans: Sequence[AddonPlan], *, objects: bool) -> dict[str, Any]:
        """Print the plan. A real run names only the objects that it deletes."""
        shown = [line for plan in plans for line in apply_report.describe(plan, objects=objects)]
        self._print(self._settings.text("\n  ".join(["Add-ons:", *shown])))
        for warning in (warning for plan in plans for warning in plan.warnings):
            self._warn(self._settings.text(warning))
        result = {
            "changed": any(plan.changed for plan in plans),
            "changed_addons": [plan.addon.name for plan in plans if plan.has_work],
            "plan": [self._settings.text(line) for plan in plans for line in apply_report.describe(plan)],
        }
        if self._diff:
            result["diff"] = [entry for plan in plans for entry in apply_report.diffs(plan, self._settings)]
        return result
