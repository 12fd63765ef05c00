# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download URLs of all components, what is installed from each file, and which hosts need it. Pure.

A mirror stores each file under its upstream host name and path, so a single base URL describes it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..common.next_steps import NextStep, Playbook, SetVariable
from ..common.version import parse_version
from ..errors import InputError
from .versions import release_series

ARCHITECTURES = ("amd64", "arm64")
NODES = ("control_plane", "worker")
# Kubernetes' packages. They depend on kubernetes-cni, which has the CNI plugins.
PACKAGES = ("kubeadm", "kubelet", "kubectl")
# The key with which all repositories at https://pkgs.k8s.io are signed.
REPOSITORY = "https://pkgs.k8s.io/core:/stable:/v{series}/{kind}/"
REPOSITORY_KEYS = {"deb": "Release.key", "rpm": "repodata/repomd.xml.key"}
# How many newer minor releases to search for a renewed key. Kubernetes maintains three at a time, so one of these is
# still maintained more than a year after the requested one reaches end of life. They may be unknown to this collection.
NEWER_KEYS = 4
# OS families whose glibc (2.34) is older than the one that containerd's dynamic build requires (2.35).
STATIC_FAMILIES = ("RedHat",)


@dataclass(frozen=True)
class Publication:
    """One upstream release file.

    url, sums and members may contain {version}, {base} (the version up to its first dash), {arch}, and {static}, which
    is "static-" for the statically linked build.
    """

    component: str
    url: str
    # URL of the checksum.
    sums: str
    # Path in the archive -> install path. If this is empty, the file itself is the binary.
    members: Mapping[str, str] = field(default_factory=dict)
    install: str = ""
    roles: tuple[str, ...] = NODES
    # Not needed on nodes that use Kubernetes' packages.
    packaged: bool = False
    # Install path -> roles, for binaries that only some of `roles` need.
    narrow: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


_BINARIES = "https://dl.k8s.io/release/v{version}/bin/linux/{arch}/"
_CONTAINERD = "https://github.com/containerd/containerd/releases/download/v{version}/containerd-{static}{version}-linux-{arch}.tar.gz"
_RUNC = "https://github.com/opencontainers/runc/releases/download/v{version}/"
_CNI = "https://github.com/containernetworking/plugins/releases/download/v{version}/cni-plugins-linux-{arch}-v{version}.tgz"
_FLANNEL = (
    "https://github.com/flannel-io/cni-plugin/releases/download/v{version}/cni-plugin-flannel-linux-{arch}-v{base}.tgz"
)
_ETCD = "https://github.com/etcd-io/etcd/releases/download/v{version}/"
_CNI_PLUGINS = ("bandwidth", "bridge", "dhcp", "firewall", "host-device", "host-local", "ipvlan", "loopback", "macvlan",
                "portmap", "ptp", "sbr", "static", "tap", "tuning", "vlan", "vrf")  # fmt: skip

PUBLICATIONS = (
    *(
        Publication(
            "kubernetes",
            _BINARIES + name,
            _BINARIES + name + ".sha256",
            install=f"/usr/bin/{name}",
            # Hosts for external etcd need only kubeadm, to create the certificates.
            roles=(*NODES, "etcd") if name == "kubeadm" else NODES,
            packaged=True,
        )
        for name in PACKAGES
    ),
    Publication(
        "containerd",
        _CONTAINERD,
        _CONTAINERD + ".sha256sum",
        {f"bin/{name}": f"/usr/bin/{name}" for name in ("containerd", "containerd-shim-runc-v2", "ctr")},
    ),
    Publication("runc", _RUNC + "runc.{arch}", _RUNC + "runc.sha256sum", install="/usr/bin/runc"),
    Publication(
        "cni_plugins",
        _CNI,
        _CNI + ".sha256",
        {name: f"/opt/cni/bin/{name}" for name in _CNI_PLUGINS},
        packaged=True,
    ),
    Publication("flannel_cni", _FLANNEL, _FLANNEL + ".sha256", {"flannel-{arch}": "/opt/cni/bin/flannel"}),
    Publication(
        "etcd",
        _ETCD + "etcd-v{version}-linux-{arch}.tar.gz",
        _ETCD + "SHA256SUMS",
        {f"etcd-v{{version}}-linux-{{arch}}/{name}": f"/usr/bin/{name}" for name in ("etcd", "etcdctl", "etcdutl")},
        roles=("control_plane", "etcd"),
        # On control planes etcd runs in a container.
        narrow={"/usr/bin/etcd": ("etcd",)},
    ),
)


def uses_packages(roles: Sequence[str]) -> bool:
    """Whether hosts with these roles use Kubernetes' packages. Hosts with only external etcd do not."""
    return bool(set(roles) & set(NODES))


def mirrored(url: str, base: str) -> str:
    """The file's URL on a mirror: the base URL followed by the upstream host and path."""
    return f"{base.rstrip('/')}/{url.split('://', 1)[1]}" if base else url


def _row(
    one: Publication, version: str, build: Mapping[str, str], base: str, known: Mapping[str, str]
) -> dict[str, Any]:
    values = {"version": version, "base": version.split("-", maxsplit=1)[0], **build}
    url = one.url.format(**values)
    return {
        "path": f"downloads/{one.component}-{version}/{url.rsplit('/', 1)[1]}",
        "urls": [mirrored(url, base)],
        "sha256": known.get(url, ""),
        "sums_urls": [mirrored(one.sums.format(**values), base)],
        "component": one.component,
        "version": version,
        "members": {member.format(**values): install for member, install in one.members.items()},
        "install": one.install,
        "roles": list(one.roles),
        "narrow": {install: list(roles) for install, roles in one.narrow.items()},
    }


def repository_of(kube_version: str, kind: str, base: str = "") -> dict[str, Any]:
    """The url and key_urls of the package repository for a Kubernetes version.

    kind: deb or rpm. base: a mirror's URL, with the placeholders {series} and {kind}. All releases use the same key,
    but a renewed copy is only published for newer ones.
    """
    if parse_version(kube_version, "kube_version").is_preview:
        raise InputError(
            "Kubernetes' package repository has no pre-releases",
            where="kube_version",
            found=kube_version,
            next_step=NextStep(
                Playbook("bundle").saying("Create a bundle with the bundle playbook"),
                ", and ",
                SetVariable("kube_source", "bundle").saying("set kube_source: bundle"),
            ),
        )
    major, minor = release_series(kube_version).split(".")
    urls = [
        (base or REPOSITORY).replace("{series}", f"{major}.{newer}").replace("{kind}", kind).rstrip("/") + "/"
        for newer in range(int(minor), int(minor) + 1 + NEWER_KEYS)
    ]
    return {"url": urls[0], "key_urls": [url + REPOSITORY_KEYS[kind] for url in dict.fromkeys(urls)]}
