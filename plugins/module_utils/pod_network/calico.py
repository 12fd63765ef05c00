# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adapt Calico's upstream manifest to a cluster. Pure."""

from __future__ import annotations

import copy
from collections.abc import Iterable
from typing import Any

from ..common.next_steps import OR, NextStep, SetVariable
from ..errors import InputError
from ..kube.pod_templates import containers, field_at
from ..releases.pod_networks import RELEASES
from .settings import CALICO, VXLAN, PodNetwork

Object = dict[str, Any]
NODE, INSTALLER, CONFIG = "calico-node", "install-cni", "calico-config"
ENDPOINT = "kubernetes-services-endpoint"
SKIP_BINARIES = "SKIP_CNI_BINARIES"
# Calico's image has copies of these plugins, which the collection installs and verifies.
OWN_BINARIES = ("flannel", "host-local", "loopback", "portmap", "tuning")
MTU_ANNOTATION = "quorum.kubeadm/mtu"
MIN_MTU, MAX_MTU = 576, 65535


def _environment(network: PodNetwork) -> dict[str, str]:
    return {
        "CALICO_IPV4POOL_CIDR": network.pod_cidr,
        # Pod traffic is encapsulated always or never, so that nothing depends on which nodes share a subnet.
        "CALICO_IPV4POOL_VXLAN": "Always" if network.backend == VXLAN else "Never",
        "CALICO_IPV4POOL_IPIP": "Never",
        # Calico must use the node's cluster address. By default it takes the first address that it finds.
        "IP_AUTODETECTION_METHOD": "kubernetes-internal-ip",
    }


def _endpoint(network: PodNetwork) -> Object:
    """Point Calico at the kubelets' endpoint, so that it does not depend on a Service and kube-proxy."""
    host, port = network.endpoint
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": ENDPOINT, "namespace": "kube-system"},
        "data": {"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": str(port)},
    }


def _use_service(objects: Iterable[Object]) -> None:
    """A pod with its own network cannot reach the node's loopback address, so it must use the Service."""
    for obj in objects:
        for one in () if field_at(obj, "spec", "template", "spec", "hostNetwork") else containers(obj):
            if "envFrom" in one:
                one["envFrom"] = [row for row in one["envFrom"] if field_at(row, "configMapRef", "name") != ENDPOINT]


def _set_environment(container: Object, given: dict[str, str]) -> None:
    if given:
        kept = [entry for entry in container.get("env") or () if entry["name"] not in given]
        container["env"] = [*kept, *({"name": name, "value": value} for name, value in given.items())]


def parse_mtu(network: PodNetwork) -> int:
    """0 if Calico detects the MTU."""
    if not (network.mtu == "0" or (network.mtu.isdecimal() and MIN_MTU <= int(network.mtu) <= MAX_MTU)):
        raise InputError(
            "Calico cannot use this MTU",
            where="kube_cni_calico_mtu",
            found=network.mtu[:40],
            next_step=f"Give a whole number from {MIN_MTU} to {MAX_MTU}, or 0 to let Calico detect it",
        )
    return int(network.mtu)


def _set_mtu(obj: Object, mtu: str) -> None:
    """Calico reads the ConfigMap only at startup, so an annotation restarts it."""
    named = obj["kind"], obj["metadata"]["name"]
    if named == ("ConfigMap", CONFIG):
        obj["data"]["veth_mtu"] = mtu
    elif named == ("DaemonSet", NODE):
        meta = obj["spec"]["template"].setdefault("metadata", {})
        meta["annotations"] = {**(meta.get("annotations") or {}), MTU_ANNOTATION: mtu}


def fit_manifest(published: Iterable[Object], network: PodNetwork) -> list[Object]:
    """Pin the images and configure the pool. `published` is the upstream manifest for this backend."""
    objects = copy.deepcopy(list(published))
    pins = {image.by_tag: f"{image.by_tag}@{image.digest}" for image in RELEASES[CALICO].images}
    found = [one for obj in objects for one in containers(obj)]
    nodes = [one for one in found if one.get("name") == NODE]
    if not nodes:
        raise InputError(
            "This is not Calico's manifest",
            where="kube_cni_release_file",
            found=f"no container {NODE}",
            next_step=NextStep(
                "Provide the upstream file",
                OR,
                ", or ",
                SetVariable("kube_cni", "manifest").saying("use kube_cni: manifest"),
            ),
        )
    for one in found if not network.bundled else ():
        one["image"] = pins.get(one["image"], one["image"])
    environments = {NODE: _environment(network), INSTALLER: {SKIP_BINARIES: ",".join(OWN_BINARIES)}}
    for one in found:
        _set_environment(one, environments.get(one.get("name", ""), {}))
    _use_service(objects if network.local_proxy_port else ())
    mtu = parse_mtu(network)
    for obj in objects if mtu else ():
        _set_mtu(obj, str(mtu))
    return [_endpoint(network), *objects]
