# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the variables that configure the pod network. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common import validators as read
from ..common.input_types import as_dict
from ..errors import InputError
from ..load_balancer import local_proxy
from ..releases.pod_networks import RELEASES

FLANNEL, CILIUM, CALICO, MANIFEST, NONE = "flannel", "cilium", "calico", "manifest", "none"
VXLAN, NATIVE, BGP = "vxlan", "native", "bgp"
BUNDLE = "bundle"


def _mapping(value: Any) -> dict[str, Any]:
    try:
        return as_dict(value)
    except TypeError as exc:
        raise ValueError(str(exc)) from exc


# The kube_cni role's variables, each with its parser and the role's default.
OWN: dict[str, tuple[read.Reader, Any]] = {
    "kube_cni_manifest": (str, ""),
    "kube_cni_release_file": (str, ""),
    "kube_cni_flannel_port": (str, 8472),
    "kube_cni_cilium_routing": (read.choice(VXLAN, NATIVE), VXLAN),
    "kube_cni_cilium_hubble": (read.truth, False),
    "kube_cni_cilium_l7": (read.truth, False),
    "kube_cni_cilium_values": (_mapping, {}),
    "kube_cni_cilium_pod_cidr": (read.optional(read.ipv4_network), ""),
    "kube_cni_is_second": (read.truth, False),
    "kube_cni_calico_backend": (read.choice(VXLAN, BGP), VXLAN),
    "kube_cni_calico_mtu": (str, 0),
    "kube_cni_nodes": (read.whole(1, 100000), 2),
}
SHARED: dict[str, tuple[read.Reader, Any]] = {
    "kube_cni": (str, FLANNEL),
    "kube_proxy": (read.truth, True),
    "kube_version": (str, ""),
    "kube_vip": (str, ""),
    "kube_api_port": (read.port, 6443),
    "kube_local_proxy": (read.truth, False),
    "kube_local_proxy_port": (read.port, local_proxy.PORT),
    "kube_pod_cidr": (str, ""),
    "kube_source": (str, ""),
}
# The settings of the client probe. A measured wait includes the interval between two requests.
WATCH: dict[str, read.Reader] = {
    "kube_cni_client_rate": read.whole(1, 10),
    "kube_cni_client_seconds": read.whole(2, 3600),
}


@dataclass(frozen=True)
class PodNetwork:
    provider: str = FLANNEL
    kube_proxy: bool = True
    kube_version: str = ""
    vip: str = ""
    api_port: int = 6443
    pod_cidr: str = ""
    # Whether images come from a bundle, which stores them by tag.
    bundled: bool = False
    nodes: int = 2
    manifest: str = ""
    # A copy of the upstream file on the controller, used instead of a download.
    release_file: str = ""
    routing: str = VXLAN
    hubble: bool = False
    l7: bool = False
    values: Mapping[str, Any] = field(default_factory=dict)
    # A dedicated CIDR that Cilium uses instead of pod_cidr.
    pool: str = ""
    # Whether Cilium runs alongside another provider and serves only migrated nodes.
    is_second: bool = False
    backend: str = VXLAN
    # Calico's MTU as given, because an invalid one must be refused. "0" leaves it to Calico.
    mtu: str = "0"
    # flannel's VXLAN port, also as given.
    flannel_port: str = "8472"
    # 0 without kube_local_proxy.
    local_proxy_port: int = 0

    @property
    def endpoint(self) -> tuple[str, int]:
        """The host and port at which pods in a node's own network reach the API."""
        return (local_proxy.ADDRESS, self.local_proxy_port) if self.local_proxy_port else (self.vip, self.api_port)

    @property
    def version(self) -> str:
        """The provider's pinned version, or "" if it has no pinned upstream release."""
        return RELEASES[self.provider].version if self.provider in RELEASES else ""

    @property
    def transport(self) -> str:
        return {CILIUM: self.routing, CALICO: self.backend}.get(self.provider, "")


def parse_pod_network(values: Mapping[str, Any]) -> PodNetwork:
    """Parse the variables. An invalid value falls back to the default, because preflight reports it."""

    def value(name: str) -> Any:
        reader, default = (OWN | SHARED)[name]
        try:
            return default if values.get(name) is None else reader(values[name])
        except ValueError:
            return default

    return PodNetwork(
        provider=value("kube_cni"),
        kube_proxy=value("kube_proxy"),
        kube_version=value("kube_version"),
        vip=value("kube_vip"),
        api_port=value("kube_api_port"),
        local_proxy_port=value("kube_local_proxy_port") if value("kube_local_proxy") else 0,
        pod_cidr=value("kube_pod_cidr"),
        bundled=value("kube_source") == BUNDLE,
        nodes=value("kube_cni_nodes"),
        manifest=value("kube_cni_manifest"),
        release_file=value("kube_cni_release_file"),
        routing=value("kube_cni_cilium_routing"),
        hubble=value("kube_cni_cilium_hubble"),
        l7=value("kube_cni_cilium_l7"),
        values=value("kube_cni_cilium_values"),
        pool=str(value("kube_cni_cilium_pod_cidr")),
        is_second=value("kube_cni_is_second"),
        backend=value("kube_cni_calico_backend"),
        mtu=str(value("kube_cni_calico_mtu")),
        flannel_port=str(value("kube_cni_flannel_port")),
    )


def check_watch(values: Mapping[str, Any]) -> None:
    """Raise InputError if a setting of the client probe is out of range."""
    for name in (name for name in WATCH if name in values):
        try:
            WATCH[name](values[name])
        except read.NotAllowedError as exc:
            raise InputError(
                "The client probe cannot use this value",
                where=name,
                found=read.show(values[name]),
                next_step=f"Give {exc}, or leave it out",
            ) from exc
