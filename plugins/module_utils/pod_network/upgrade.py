# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the running pod network can be upgraded to the release that this collection pins. Pure."""

from __future__ import annotations

from dataclasses import dataclass, replace

from ..common.next_steps import OR, NextStep, Rerun, SetVariable, UnsetVariable
from ..common.version import known_version
from ..errors import InputError, RefusedError
from ..releases.chosen_versions import VARIABLES
from ..releases.pod_networks import RELEASES
from .flannel import WIREGUARD
from .running import RunningNetworks
from .settings import CALICO, CILIUM, FLANNEL, MANIFEST, PodNetwork

TITLES = {FLANNEL: "flannel", CILIUM: "Cilium", CALICO: "Calico"}
WATCHED = "one node at a time, while probing the API and a test workload"
WIREGUARD_RESTART = "With WireGuard, a node's pods cannot reach other nodes while its flannel pod is replaced."


@dataclass(frozen=True)
class NetworkUpgrade:
    provider: str
    # A version is "" if it is unknown. flannel's target is also "" if the inventory names another image.
    running: str = ""
    target: str = ""

    def text(self, flannel_backend: str = "") -> str:
        if self.provider == MANIFEST:
            return "Pod network: kube_cni_manifest is applied. Its DaemonSets control how many nodes change at a time."
        title = f"Pod network: {TITLES[self.provider]} {self.running}".rstrip()
        if self.provider == FLANNEL:
            interruption = f" {WIREGUARD_RESTART}" if flannel_backend == WIREGUARD else ""
            if self.target not in ("", self.running):
                return f"{title} will be replaced with {self.target}, {WATCHED}.{interruption}"
            return f"{title}. Changes to its manifest are applied {WATCHED}.{interruption}"
        if self.running == self.target:
            return f"{title} is up to date. Changed settings are applied {WATCHED}."
        return f"{title} will be upgraded to {self.target}, {WATCHED}."


def plan_network_upgrade(running: RunningNetworks, network: PodNetwork) -> NetworkUpgrade:
    """Plan the upgrade. Raises RefusedError for an upgrade path that upstream does not support."""
    if network.provider == MANIFEST:
        return NetworkUpgrade(MANIFEST)
    if network.provider not in running.versions:
        known = ", ".join(running.versions) or "no known pod network"
        raise RefusedError(
            "There is nothing to upgrade",
            where=f"kube_cni: {network.provider}",
            found=f"the cluster runs {known}",
            next_step="Upgrade the pod network with the tool that installed it",
        )
    if network.provider in RELEASES:
        _check_versions(running.versions[network.provider], network)
    return NetworkUpgrade(network.provider, running.versions[network.provider], network.version)


def plan_flannel_version(plan: NetworkUpgrade, version: str, *, is_chosen: bool, is_typed: bool) -> NetworkUpgrade:
    """version: "" for a custom image. is_typed: whether it is on the command line, which allows a rollback."""
    variable = VARIABLES[FLANNEL]
    if is_chosen and not version:
        raise InputError(
            "Two variables select different versions of flannel",
            where=variable,
            found="kube_cni_flannel_image names another image",
            next_step=NextStep(UnsetVariable("kube_cni_flannel_image"), OR, ", or ", UnsetVariable(variable)),
        )
    running, target = known_version(plan.running), known_version(version)
    if running and target and running > target and not is_typed:
        roll_back = Rerun(**{variable: version})
        raise RefusedError(
            "The cluster runs a newer flannel than this run would install",
            where=variable,
            found=f"{running} instead of {target}",
            next_step=NextStep(SetVariable(variable, str(running)), OR, ". To roll back: ", roll_back),
        )
    return replace(plan, target=version)


def _check_versions(running: str, network: PodNetwork) -> None:
    title, where = TITLES[network.provider], f"kube_cni: {network.provider}"
    current, target = known_version(running), known_version(network.version)
    oldest = known_version(RELEASES[network.provider].upgrades_from)
    if current and target and current > target:
        raise RefusedError(
            f"The cluster runs a newer {title} than this collection pins",
            where=where,
            found=f"{current}, and the collection has {target}",
            next_step="Use a newer release of the collection",
        )
    if current and oldest and current < oldest:
        raise RefusedError(
            f"{title} cannot be upgraded from {current} to {target} in one step",
            where=where,
            found=f"upstream supports this upgrade only from {oldest.series} or newer",
            next_step=f"Upgrade to the latest {oldest.series} release first, following the upstream guide",
        )
