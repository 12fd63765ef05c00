# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive kubeadm's stored configurations from what a control plane runs. Pure.

The inventory is not the source: it may have changes that no playbook has applied, or lack those that came from -e.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..cluster.running_settings import ETCD, extra_args, flags_of
from ..cluster.setting_documents import API, SECTIONS
from ..cluster.stored_settings import differing_flags, flags_to_store, is_etcd_outdated
from ..common.flag_values import REPEATED
from ..common.secret_names import SECRET_FIELDS
from ..common.unchecked import items, mapping, rows
from ..common.version import image_version
from ..common.x509 import comparable_name
from ..host.delivered import RESOLVED_CONF
from ..host.kubeadm_files import command_line, parse_document
from ..host.manifest import main_container, read_manifest
from ..kubeadm.components import FILES_VOLUME, OWNED_VOLUMES

Document = dict[str, Any]
KUBEADM_VOLUMES = {*OWNED_VOLUMES, "etc-pki"} - {FILES_VOLUME, "audit-log", "audit-policy", "encryption"}
# kubeadm writes the first one for each node. The others may be secret.
NODE_FIELDS = ("containerRuntimeEndpoint", *SECRET_FIELDS)


@dataclass(frozen=True)
class RunningControlPlane:
    # The text of each manifest, and of the one that kubeadm writes without custom settings, if that is known.
    manifests: Mapping[str, str]
    defaults: Mapping[str, str] = field(default_factory=dict)
    certificate_names: Collection[str] = ()

    def flags(self, component: str) -> dict[str, str]:
        return _flags(self.manifests.get(component))

    def image(self, component: str) -> str:
        return read_manifest(self.manifests.get(component) or "").image

    def default_flags(self, component: str) -> dict[str, str] | None:
        """A flag with this host's address counts as a default, because it would be wrong on another host."""
        address = self.flags(API).get("advertise-address")
        own = {name: value for name, value in self.flags(component).items() if address and address in value}
        return {**_flags(self.defaults[component]), **own} if component in self.defaults else None


def _flags(manifest: str | None) -> dict[str, str]:
    return flags_of(command_line(manifest or ""))


def _section(cluster: Document, component: str) -> Document:
    parent, key = (cluster[ETCD], "local") if component == ETCD else (cluster, SECTIONS[component])
    section = parent[key] = dict(mapping(parent.get(key)))
    return section


def _components(cluster: Document) -> list[str]:
    return [*SECTIONS, *([ETCD] if "local" in mapping(cluster.get(ETCD)) else [])]


def without_custom_settings(cluster: Document) -> Document:
    """The configuration from which kubeadm writes its default manifests."""
    plain = copy.deepcopy(cluster)
    for component in _components(plain):
        section = _section(plain, component)
        section.pop("extraArgs", None)
        section.pop("extraVolumes", None)
    return plain


def _update_flags(cluster: Document, desired: Document, plane: RunningControlPlane, component: str) -> Iterator[str]:
    stored = extra_args(cluster, component)
    defaults = plane.default_flags(component)
    wanted = flags_to_store(plane.flags(component), stored, extra_args(desired, component), defaults)
    if names := differing_flags(stored, wanted):
        _section(cluster, component)["extraArgs"] = [
            {"name": name, "value": value}
            for name, values in sorted(wanted.items())
            for value in (values.split(" ") if name in REPEATED else [values])
        ]
        yield f"{component}'s {', '.join(names)}"


def _volumes(manifest: str | None) -> Iterator[Document]:
    """The manifest's host paths, as kubeadm stores extraVolumes."""
    pod = parse_document(manifest)
    volumes = rows(mapping(mapping(pod).get("spec")).get("volumes"))
    sources = {volume.get("name"): mapping(volume.get("hostPath")) for volume in volumes}
    for mount in rows(main_container(mapping(pod)).get("volumeMounts")):
        if source := sources.get(mount.get("name")):
            volume = {"name": mount["name"], "hostPath": source.get("path"), "mountPath": mount.get("mountPath")}
            optional = {"pathType": source.get("type"), "readOnly": mount.get("readOnly")}
            yield {**volume, **{key: value for key, value in optional.items() if value}}


def _mount(volume: Mapping[str, Any]) -> tuple[Any, Any, bool]:
    """The name does not count, because adopt may have stored another one."""
    return volume.get("hostPath"), volume.get("mountPath"), bool(volume.get("readOnly"))


def _update_volumes(cluster: Document, plane: RunningControlPlane, component: str) -> Iterator[str]:
    stored = rows(mapping(cluster.get(SECTIONS[component])).get("extraVolumes"))
    running = {_mount(volume): volume for volume in _volumes(plane.manifests.get(component))}
    own = {*KUBEADM_VOLUMES, *(volume["name"] for volume in _volumes(plane.defaults.get(component)))}
    kept = [volume for volume in stored if _mount(volume) in running]
    added = [
        volume for mount, volume in running.items() if mount not in map(_mount, kept) and volume["name"] not in own
    ]
    if added or len(kept) < len(stored):
        _section(cluster, component)["extraVolumes"] = [*kept, *added]
        yield f"{component}'s volumes"


def _update_images(cluster: Document, plane: RunningControlPlane) -> Iterator[str]:
    image, etcd_image = plane.image(API), plane.image(ETCD)
    version, repository = image_version(image), image.rpartition(f"/{API}")[0]
    for key, value in (("kubernetesVersion", f"v{version}" if version else ""), ("imageRepository", repository)):
        if value and cluster.get(key) != value:
            cluster[key] = value
            yield f"{key} {value}"
    if is_etcd_outdated(cluster, etcd_image):
        tag = _section(cluster, ETCD)["imageTag"] = etcd_image.partition("@")[0].rpartition(":")[2]
        yield f"etcd {tag}"


def _update_etcd_endpoints(cluster: Document, plane: RunningControlPlane) -> Iterator[str]:
    external, servers = mapping(cluster.get(ETCD)).get("external"), plane.flags(API).get("etcd-servers")
    if external and servers and set(items(external.get("endpoints"))) != set(servers.split(",")):
        external["endpoints"] = servers.split(",")
        yield "etcd's endpoints"


def _update_names(cluster: Document, desired: Document, served_names: Collection[str]) -> Iterator[str]:
    """A name that the inventory still has stays, even if no certificate has it yet."""
    stored, asked = (list(items(mapping(one.get(SECTIONS[API])).get("certSANs"))) for one in (cluster, desired))
    served = set(map(comparable_name, served_names))
    names = {name for name in (*stored, *asked) if comparable_name(name) in served} | (set(stored) & set(asked))
    if served and names != set(stored):
        _section(cluster, API)["certSANs"] = sorted(names)
        yield "the names in the API server's certificate"


def running_cluster(stored: Document, desired: Document, plane: RunningControlPlane) -> tuple[Document, list[str]]:
    """The ClusterConfiguration that describes this control plane, and what differs from the stored one."""
    cluster = copy.deepcopy(stored)
    changes = [
        *_update_images(cluster, plane),
        *_update_etcd_endpoints(cluster, plane),
        *_update_names(cluster, desired, plane.certificate_names),
    ]
    # A manifest that is stopped or cannot be parsed changes nothing.
    for component in filter(plane.flags, _components(cluster)):
        changes += _update_flags(cluster, desired, plane, component)
        if component != ETCD:
            changes += _update_volumes(cluster, plane, component)
    return cluster, changes


def running_kubelet(stored: Document, running: Document) -> tuple[Document, list[str]]:
    """The KubeletConfiguration from which kubeadm has written this node's file, and the fields that differ."""
    local = {*NODE_FIELDS, *(["resolvConf"] if running.get("resolvConf") == RESOLVED_CONF else [])}
    kubelet = {name: value for name, value in running.items() if name not in local}
    kubelet |= {name: value for name, value in stored.items() if name in local}
    return kubelet, [name for name in sorted({*stored, *kubelet}) if stored.get(name) != kubelet.get(name)]
