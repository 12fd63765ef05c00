# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes version of an existing cluster, for inventories that do not set kube_version. Pure.

The default of kube_version changes with the collection, so it applies only to new clusters.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ..cluster.facts import KubernetesFacts
from ..common.next_steps import NextStep, Playbook
from ..common.version import Version, image_version, known_version
from ..errors import InputError
from ..releases.version_skew import upgrade_command
from ..releases.versions import newest_version
from .evidence import traces


@dataclass(frozen=True)
class ClusterVersion:
    version: Version
    # Where it was read, for messages.
    source: str

    def announcement(self) -> str:
        return f"kube_version is not set: using {self.version}, the version of {self.source}."


def _newest(versions: Mapping[str, Version | None], component: str) -> ClusterVersion | None:
    """Versions differ only during an upgrade. Kubernetes cannot be downgraded, so the newest one is its target."""
    known = {host: version for host, version in versions.items() if version}
    if not known:
        return None
    newest = max(known.values())
    hosts = ", ".join(host for host, version in known.items() if version == newest)
    return ClusterVersion(newest, f"{component} on {hosts}")


def from_control_planes(hosts: Mapping[str, KubernetesFacts]) -> ClusterVersion | None:
    """Uses files, so the API may be down.

    A control plane has no manifest during a restore, or after an interrupted init. Its kubelet is used instead, unless
    the machine has no trace of a cluster: `reset` leaves the binaries installed.
    """
    servers = {name: image_version(facts.api_image) for name, facts in hosts.items()}
    kubelets = {name: known_version(facts.kubelet_version) for name, facts in hosts.items() if traces(facts)}
    return _newest(servers, "the API server") or _newest(kubelets, "the kubelet")


def from_etcd_machines(hosts: Mapping[str, KubernetesFacts]) -> ClusterVersion | None:
    """For a first run that was interrupted after it had started an external etcd."""
    members = {name: known_version(facts.kubeadm_version) for name, facts in hosts.items() if traces(facts)}
    return _newest(members, "kubeadm")


def missing_target(playbook: str, running: ClusterVersion | None, hosts: Collection[KubernetesFacts]) -> InputError:
    """The error for an upgrade without kube_version. hosts: the control planes."""
    installed = {image_version(facts.api_image) for facts in hosts}
    installed |= {known_version(facts.kubelet_version) for facts in hosts if facts.has_kubelet_conf}
    versions = sorted(version for version in installed if version)
    if running and len(versions) > 1:
        found = f"an incomplete upgrade from {versions[0]} to {running.version}"
        step = NextStep("To complete it: ", upgrade_command(str(running.version)))
    else:
        found = f"the cluster runs {running.version}" if running else "the cluster's version could not be read"
        command = (
            Playbook("upgrade_etcd", kube_version="VERSION")
            if playbook == "upgrade_etcd"
            else upgrade_command("VERSION")
        )
        step = NextStep(f"Choose a version (the newest supported one is {newest_version()}), then run ", command)
    what = f"{playbook} needs a target version, and kube_version is not set. Nothing was changed"
    return InputError(what, where="kube_version", found=found, next_step=step)
