# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a component's version with the advisories, and find the command that updates it. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, timedelta

from ..common.next_steps import NextStep, Playbook, SetVariable, UnsetVariable
from ..common.version import Version
from .advisories import KUBERNETES, VULNERABILITIES, end_of_life, newest_patch
from .chosen_versions import ETCD, ETCD_TAG, FLANNEL, VARIABLES, supported_series
from .versions import supported

NOTICE = timedelta(days=90)
VARIABLE_OF = {KUBERNETES: "kube_version", **VARIABLES}


@dataclass(frozen=True)
class Update:
    component: str
    version: Version
    # The version to move to, or None if this release of the collection knows none.
    target: Version | None
    # Each continues a sentence that starts with the component and its version.
    reasons: tuple[str, ...]
    # Whether the version has a serious vulnerability, or gets no more security fixes.
    is_urgent: bool

    @property
    def found(self) -> str:
        return f"{self.component} {self.version} {', and '.join(self.reasons)}"

    def setting(self, *, has_etcd_tag: bool = False) -> NextStep:
        """The change of the inventory that selects the target."""
        if self.target is None:
            return NextStep("Update the collection")
        setting = SetVariable(VARIABLE_OF[self.component], str(self.target))
        if self.component == ETCD and has_etcd_tag:
            return NextStep(UnsetVariable(ETCD_TAG), ", and ", setting)
        return NextStep(setting)

    def command(self, kube_version: str, *, external_etcd: bool) -> Playbook:
        """The playbook that applies the setting to a running cluster."""
        if self.component == KUBERNETES:
            return Playbook("upgrade")
        if self.component == ETCD:
            return Playbook("upgrade_etcd" if external_etcd else "upgrade", kube_version=kube_version)
        return Playbook("upgrade_cni" if self.component == FLANNEL else "upgrade_containerd")


def find_update(component: str, version: Version, today: date) -> Update | None:
    """None if the version is up to date, as far as the table knows."""
    flaws = [flaw for flaw in VULNERABILITIES if flaw.component == component and flaw.affects(version)]
    reasons = [f"has {flaw.name} ({flaw.effect})" for flaw in flaws]
    end = end_of_life(component, version)
    has_ended = end is not None and end < today
    is_ending = end is not None and end < today + NOTICE
    if is_ending:
        day = "" if end == date.min else f" on {end}"
        reasons.append(f"{'reached' if has_ended else 'reaches'} its end of life{day}")
    newest = newest_patch(component, version.series)
    has_patch = newest is not None and newest > version and not newest.is_preview
    if has_patch and not reasons:
        reasons.append(f"is behind {newest}")
    if not reasons:
        return None
    can_stay = has_patch and not is_ending and version.series in _installable(component)
    target = newest if can_stay else _newer_series(component, version, today)
    return Update(component, version, target, tuple(reasons), is_urgent=bool(flaws) or has_ended)


def _installable(component: str) -> list[str]:
    return supported() if component == KUBERNETES else supported_series(component)


def _newer_series(component: str, version: Version, today: date) -> Version | None:
    """Kubernetes and etcd cannot skip a minor version. upgrade_containerd names the steps that containerd needs."""
    for series in _installable(component):
        newest = newest_patch(component, series)
        if newest is None or newest.is_preview or newest.minors_after(version) <= 0:
            continue
        end = end_of_life(component, newest)
        if component in (KUBERNETES, ETCD) or end is None or end >= today:
            return newest
    return None
