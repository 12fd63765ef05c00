# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check kubeadm's requirements for an upgrade before the first node is drained. Pure.

kubeadm's own preflight phase is skipped, because it runs on a node that is already out of service. The checks of
inventory nodes are in checks.py. These cover the rest: CoreDNS, other nodes, and the objects that kubeadm updates.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..common.findings import Finding, fatal, warning
from ..common.machine_roles import CONTROL_PLANE
from ..common.next_steps import CONTROLLER, OR, AddHost, Manual, NextStep, Playbook, SetVariable, Shell
from ..common.unchecked import mapping
from ..common.version import Version, image_version, known_version, parse_version
from ..kubeadm.proxy_mode import check_proxy_mode
from ..operation.checks import Snapshot
from ..releases import version_skew as skew
from ..releases.versions import component
from .cluster import ADDONS
from .order import is_at

COREDNS, KUBE_PROXY = "coredns", "kube-proxy"
# The section of the ClusterConfiguration that disables each add-on.
SECTIONS = {COREDNS: "dns", KUBE_PROXY: "proxy"}
CONFIG_MAPS = ("kubeadm-config", "kubelet-config")
NAMESPACE = "kube-system"


def _versions(version: str) -> dict[str, str]:
    return {COREDNS: component(version, COREDNS), KUBE_PROXY: version}


def _image(cluster: Mapping[str, Any], addon: str) -> str:
    return str(cluster["addons"][addon].get("image") or "")


def outdated_addons(cluster: Mapping[str, Any], version: str) -> tuple[str, ...]:
    """CoreDNS and kube-proxy, if kubeadm manages them and they run another version's image."""
    stored, found = mapping(cluster.get("cluster_configuration")), mapping(cluster.get("addons"))
    return tuple(
        name
        for name, desired in _versions(version).items()
        if found.get(name)
        and not mapping(stored.get(SECTIONS[name])).get("disabled")
        and not is_at(_image(cluster, name), desired)
    )


def pending_addons(cluster: Mapping[str, Any], names: Collection[str], version: str) -> list[str]:
    """The add-ons among `names` that have not finished rolling out the image for this Kubernetes version."""
    found, desired = mapping(cluster.get("addons")), _versions(version)
    return [
        name
        for name in names
        if found.get(name) and not (found[name].get("complete") and is_at(_image(cluster, name), desired[name]))
    ]


def check_coredns(cluster: Mapping[str, Any], version: str) -> Iterator[Finding]:
    """kubeadm migrates the Corefile only from an older release. Otherwise the new CoreDNS is never rolled out."""
    # A downgrade of Kubernetes is refused anyway, and must not get the advice to downgrade CoreDNS.
    stored = known_version(mapping(cluster.get("cluster_configuration")).get("kubernetesVersion"))
    if COREDNS not in outdated_addons(cluster, version) or (stored and stored > parse_version(version)):
        return
    image, desired = _image(cluster, COREDNS), parse_version(_versions(version)[COREDNS])
    running = image_version(image)
    if running is None or running > desired:
        problem = "is newer" if running else "has no version tag"
        found = f"kubeadm {version} cannot migrate CoreDNS to {desired}: its image {image} {problem}"
        step = NextStep(
            "Run ",
            Shell(
                f"kubectl -n {NAMESPACE} set image deployment/coredns coredns={_with_tag(image, str(desired))}",
                CONTROLLER,
            ),
            OR,
            ". To manage CoreDNS yourself, ",
            SetVariable("kube_control_plane_coredns", False).saying("set kube_control_plane_coredns: false"),
            ", and dns.disabled in the ConfigMap kubeadm-config",
        )
        yield fatal("", COREDNS, found, step)


def with_own_dns(cluster: Mapping[str, Any]) -> dict[str, Any]:
    """The cluster as it will be once the first control plane has stored kube_control_plane_coredns: false."""
    return {
        **cluster,
        "cluster_configuration": {**mapping(cluster.get("cluster_configuration")), "dns": {"disabled": True}},
    }


def _managed_coredns(cluster: Mapping[str, Any]) -> Mapping[str, Any]:
    disabled = mapping(mapping(cluster.get("cluster_configuration")).get(SECTIONS[COREDNS])).get("disabled")
    return {} if disabled else mapping(mapping(cluster.get("addons")).get(COREDNS))


def coredns_patch(cluster: Mapping[str, Any], addons: Collection[str]) -> list[dict[str, Any]]:
    """The JSON patch with which kubeadm keeps CoreDNS's resources and scheduling.

    kubeadm replaces the Deployment whenever it upgrades either add-on, so the pods never run with its default limit.
    """
    return list(_managed_coredns(cluster).get("kept") or ()) if addons else []


def check_coredns_changes(cluster: Mapping[str, Any], version: str) -> Iterator[Finding]:
    """Name the manual changes that are lost when kubeadm replaces the Deployment."""
    discarded = _managed_coredns(cluster).get("discarded")
    if discarded and outdated_addons(cluster, version):
        found = f"the upgrade discards these manual changes to its Deployment: {', '.join(discarded)}"
        step = NextStep(
            "Apply them again afterwards",
            OR,
            ". To manage CoreDNS yourself, ",
            SetVariable("kube_control_plane_coredns", False).saying("set kube_control_plane_coredns: false"),
        )
        yield warning("", COREDNS, found, step)


def check_kube_proxy(snapshot: Snapshot) -> list[Finding]:
    """Its ConfigMap can outlive the DaemonSet, as when Cilium has replaced it."""
    if not mapping(snapshot.api.report.get("addons")).get(KUBE_PROXY):
        return []
    settings = (machine.facts.settings for machine in snapshot.responding)
    configs = (one.running.kube_proxy for one in settings if one)
    return check_proxy_mode(next(filter(None, configs), {}))


def check_other_nodes(cluster: Mapping[str, Any], inventory: Collection[str], version: str) -> Iterator[Finding]:
    """Nodes that are missing from the inventory keep their version."""
    for node in cluster.get("nodes") or []:
        kubelet = known_version(node.get("kubelet_version"))
        if node["name"] in inventory or kubelet is None:
            continue
        problem = _left_behind(node, kubelet, parse_version(version))
        if_gone = (OR, ". If the machine is gone, run ", Playbook("remove_node", nodes=node["name"]))
        if problem:
            step = NextStep(AddHost(node["name"]).saying("Add it to the inventory"), *if_gone)
            yield fatal(str(node["name"]), "node", f"this node is not in the inventory, and {problem}", step)
        elif not node.get("ready") and KUBE_PROXY in outdated_addons(cluster, version):
            # One unavailable pod uses up the DaemonSet's maxUnavailable, so no other node gets the new version.
            found = "this node is not in the inventory and not Ready, which can stall the rollout of kube-proxy"
            yield warning(str(node["name"]), "node", found, NextStep(Manual("Repair the node"), *if_gone))


def _left_behind(node: Mapping[str, Any], kubelet: Version, target: Version) -> str:
    if node.get("role") == CONTROL_PLANE:
        if kubelet != target:
            return f"kubeadm upgrades CoreDNS and kube-proxy only when all control plane nodes run {target}"
        return "" if node.get("ready") else "it is a control plane node that is not Ready"
    verdict = skew.kubelet_with_api(kubelet, target)
    return "" if verdict.allowed or not node.get("ready") else verdict.reason


def _with_tag(image: str, version: str) -> str:
    registry, slash, name = image.partition("@")[0].rpartition("/")
    return f"{registry}{slash}{name.partition(':')[0]}:v{version}"


def updated_objects(
    cluster: Mapping[str, Any], version: str, addons: Collection[str], *, stores_configuration: bool
) -> list[dict[str, Any]]:
    """The objects that kubeadm updates. A server-side dry run shows whether an admission policy would deny them."""
    objects: list[dict[str, Any]] = [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": NAMESPACE}}
        for name in (CONFIG_MAPS if stores_configuration else ())
    ]
    for name in addons:
        container = {"name": name, "image": _with_tag(_image(cluster, name), _versions(version)[name])}
        objects.append(
            {
                "apiVersion": "apps/v1",
                "kind": ADDONS[name][0],
                "metadata": {"name": name, "namespace": NAMESPACE},
                "spec": {"template": {"spec": {"containers": [container]}}},
            }
        )
    return objects
