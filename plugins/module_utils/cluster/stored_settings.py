# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare kubeadm's stored configuration, from which a control plane joins, with a running control plane. Pure."""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Mapping

from ..common.unchecked import mapping
from ..common.version import Version, image_version, known_version
from ..kubeadm import components, tolerations
from ..kubeadm.component_files import directory
from .foreign import OWN_FLAG
from .input_differences import ENCRYPTION_FLAG
from .running_settings import ETCD, ControlPlaneSettings, extra_args
from .setting_documents import API, SECTIONS, Document

Flags = Mapping[str, str]
# adopt stores these before it regenerates a manifest.
ADOPTION_FLAGS = ("profiling", OWN_FLAG)
# kubeadm never sets these, so they are custom even if the inventory no longer has them.
DEDICATED_FLAGS = frozenset({
    *ADOPTION_FLAGS, *tolerations.FLAGS, *(document.flag for document in components.DOCUMENTS), ENCRYPTION_FLAG,
    "audit-log-maxage", "audit-log-maxbackup", "audit-log-maxsize", "audit-log-path", "kubelet-certificate-authority",
})  # fmt: skip
# A join or a CA rotation changes these on each host.
HOST_FLAGS = frozenset(
    {"cluster-signing-cert-file", "cluster-signing-key-file", "initial-cluster", "initial-cluster-state", "name"}
)


def flags_to_store(running: Flags, stored: Flags, desired: Flags, defaults: Flags | None = None) -> dict[str, str]:
    """The extraArgs with which kubeadm writes the running flags. A running flag without a value may be secret.

    defaults: the flags that kubeadm writes without extraArgs. If they are unknown, a flag counts as custom only if the
    stored configuration, the inventory or DEDICATED_FLAGS has it.
    """

    def is_custom(name: str, value: str) -> bool:
        if name in DEDICATED_FLAGS or value in (desired.get(name), stored.get(name)):
            return True
        return name in stored if defaults is None else value != defaults.get(name)

    compared = {name: value for name, value in running.items() if value and name not in HOST_FLAGS}
    kept = {name: value for name, value in stored.items() if name in running or name in ADOPTION_FLAGS}
    return {
        **{name: value for name, value in kept.items() if name not in compared},
        **{name: value for name, value in compared.items() if is_custom(name, value)},
    }


def differing_flags(stored: Flags, wanted: Flags) -> list[str]:
    return [f"--{name}" for name in sorted({*stored, *wanted}) if stored.get(name) != wanted.get(name)]


def stored_etcd(cluster: Document) -> Version | None:
    """The version of stacked etcd that a joining control plane gets."""
    tag = mapping(mapping(cluster.get(ETCD)).get("local")).get("imageTag")
    return image_version(f"{ETCD}:{tag or ''}")


def is_etcd_outdated(cluster: Document, image: str) -> bool:
    """A newer stored version is not a problem: an adopted cluster stores the one of its release."""
    stored, running = stored_etcd(cluster), image_version(image)
    return bool(stored and running and stored < running)


def stored_differences(settings: ControlPlaneSettings) -> Iterator[str]:
    """What a joining control plane would get that this one does not run. Names no value, which may be secret."""
    running, cluster = settings.running, settings.running.cluster
    stored, version = known_version(cluster.get("kubernetesVersion")), image_version(running.images.get(API, ""))
    if stored and version and stored != version:
        yield f"Kubernetes {stored} instead of {version}"
    if is_etcd_outdated(cluster, running.images.get(ETCD, "")):
        yield "an older etcd"
    for component in (name for name in (*SECTIONS, ETCD) if name in running.flags):
        flags, desired = extra_args(cluster, component), extra_args(settings.desired.cluster, component)
        wanted = flags_to_store(running.flags[component], flags, desired)
        # adopt moves a file into the inventory, and a joining control plane gets it from there.
        copies = {name: f"{directory(component)}/{posixpath.basename(value)}" for name, value in wanted.items()}
        wanted |= {name: path for name, path in copies.items() if path == flags.get(name) == desired.get(name)}
        if names := differing_flags(flags, wanted):
            yield f"other flags for {component} ({', '.join(names)})"
