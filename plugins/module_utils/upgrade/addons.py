# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the installed add-ons support the target version. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ..addons.compatibility import KubernetesRange
from ..common.findings import Finding, fatal, warning
from ..common.next_steps import OR, Manual, NextStep, Playbook, Rerun
from ..common.version import Version, known_version

CHECK = "add-on"
OPTION = "upgrade_allow_unsupported_addons"


def addon_findings(
    installed: Iterable[Mapping[str, Any]], target: Version, running: Iterable[str], *, allowed: bool
) -> Iterator[Finding]:
    """installed: the `installed` result of addon_gate. running: the versions of the API servers."""
    # Once an API server runs the target's minor version, a refusal could only block a patch or a resumed upgrade.
    reached = any(target.minors_after(version) <= 0 for version in filter(None, map(known_version, running)))
    for addon in installed:
        if not addon["kubernetes"]:
            continue
        supported, name = KubernetesRange(**addon["kubernetes"]), f"{addon['name']} {addon['version']}"
        if supported.too_new(target):
            found = f"{name} supports Kubernetes up to {supported.newest}, and the target is {target}"
            step = NextStep(
                Manual(f"Install a release of {addon['name']} that supports {target.major}.{target.minor}"),
                " with ",
                Playbook("site"),
            )
            if allowed or reached:
                yield warning("", CHECK, found, step)
            else:
                yield fatal(
                    "",
                    CHECK,
                    found,
                    NextStep(
                        step, ", then ", Rerun().saying("upgrade"), OR, ". To upgrade anyway: ", Rerun(**{OPTION: True})
                    ),
                )
        elif supported.untested(target):
            found = f"{name} is tested up to Kubernetes {supported.tested}, and the target is {target}"
            yield warning("", CHECK, found, "Check the add-on's release notes, or try the upgrade on a test cluster")
