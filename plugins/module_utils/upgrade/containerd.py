# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check containerd's version before a Kubernetes upgrade, and its steps and settings before its own upgrade. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..common.findings import Finding, fatal, warning
from ..common.next_steps import Manual, NextAction, NextStep, Playbook, Rerun, SetVariable, join_steps
from ..common.version import Version, parse_version
from ..releases import version_skew as skew
from ..releases.chosen_versions import CONTAINERD, VARIABLES
from ..releases.versions import release_for

CHECK = "containerd"
CONFIG = "/etc/containerd/config.toml"
RUNTIME = re.compile(r"containerd://v?(\d{1,4}\.\d{1,4}\.\d{1,4})")
OOM_SETTING = "cri.restrict_oom_score_adj"
REGISTRY_SETTINGS = ("cri.registry.mirrors", "cri.registry.configs", "cri.registry.auths")


@dataclass(frozen=True)
class NodeRuntime:
    name: str
    # None if the version is unknown.
    containerd: Version | None
    kubelet: Version | None = None
    # The names of the settings that the collection's configuration would drop.
    lost_settings: tuple[str, ...] = ()


def is_kept(component: str, installed: Version | None, target: Version, *, may_roll_back: bool = False) -> bool:
    """Whether a node keeps its newer version. An older minor version of containerd may not read its data."""
    if installed is None or installed <= target:
        return False
    return not may_roll_back or (component == CONTAINERD and installed.minors_after(target) > 0)


def needs_upgrade(
    installed: Version | None, target: Version, runtime: str = "", *, may_roll_back: bool = False
) -> bool:
    """runtime: what the Node reports. It is older than the binary if a run was interrupted before the restart."""
    if installed != target:
        return not is_kept(CONTAINERD, installed, target, may_roll_back=may_roll_back)
    reported = RUNTIME.match(runtime)
    return reported is not None and parse_version(reported[1]) < target


def _commands(path: Sequence[str], pinned: str) -> str:
    """The runs that take containerd along this path. The collection installs no 1.x release."""
    steps: list[NextAction] = []
    for version in path:
        options = {} if version == pinned else {VARIABLES[CONTAINERD]: version}
        command = Playbook("upgrade_containerd", **options)
        steps.append(
            Manual(f"install containerd {version} with the package manager") if version.endswith(".x") else command
        )
    return join_steps(", then ", steps)


def check_minimum(node: NodeRuntime, target: Version) -> Iterator[Finding]:
    """A patch release needs no newer containerd than the kubelet that already runs."""
    if node.kubelet is None or node.containerd is None or target.minors_after(node.kubelet) <= 0:
        return
    verdict = skew.containerd_with_kubernetes(node.containerd, target)
    if not verdict.allowed:
        pinned = release_for(node.kubelet if skew.is_supported(node.kubelet) else target).containerd
        path = skew.containerd_upgrade(node.containerd, parse_version(pinned)).path or (pinned,)
        yield fatal(node.name, CHECK, verdict.reason, NextStep("Upgrade containerd first: ", _commands(path, pinned)))


def check_step(node: NodeRuntime, target: Version, pinned: str) -> Iterator[Finding]:
    """Check one run of upgrade_containerd. pinned: the version that it installs without an option."""
    if node.containerd is None:
        found = f"its containerd version is unknown, so the step to {target} cannot be checked"
        yield warning(node.name, CHECK, found, "Compare containerd --version with the steps in docs/upgrade.md")
        return
    verdict = skew.containerd_upgrade(node.containerd, target)
    if not verdict.allowed:
        step = NextStep(f"Upgrade {' -> '.join(verdict.path)}: ", _commands(verdict.path, pinned))
        yield fatal(node.name, CHECK, verdict.reason, step)


def check_settings(node: NodeRuntime) -> Iterator[Finding]:
    registry = [name for name in node.lost_settings if name in REGISTRY_SETTINGS]
    types = [name for name in node.lost_settings if name.endswith(".runtime_type")]
    others = [name for name in node.lost_settings if name not in (*registry, *types)]
    for names, advice in (
        (
            registry,
            NextStep(
                SetVariable("containerd_registry_mirrors"),
                " and kube_source_logins instead, and delete them from the file",
            ),
        ),
        (types, "Change the type to io.containerd.runc.v2, or delete the runtime"),
        (
            others,
            "To keep a setting, copy it with its table and the file's version line to "
            "/etc/containerd/conf.d/NAME.toml. To drop it, delete it from the file",
        ),
    ):
        if names:
            found = f"the new {CONFIG} would lose {', '.join(names)}"
            yield fatal(
                node.name, CHECK, found, NextStep(Manual(f"{advice}"), ". Do not restart containerd; ", Rerun())
            )
