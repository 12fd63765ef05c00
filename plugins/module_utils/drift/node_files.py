# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a node's static pod manifests and kubelet files, and what kubeadm would write in their place.

The texts may contain secrets. The drift_info action compares them on the controller, and returns only the differences.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ..common.unchecked import mapping, rows
from ..common.urls import host_port
from ..common.yaml_source import load_yaml
from ..errors import KubeadmError
from ..host.host import Host
from ..host.kubeadm_files import COMPONENTS, KUBELET_CONFIG, MANIFESTS
from ..host.kubelet_files import KUBEADM_FLAGS, read_flags, read_receipt
from ..host.kubernetes import manifest_image, parse_version, read_ca_rotation, read_versions
from ..host.manifest_flags import flag
from ..kube.client import KubeApi
from ..kubeadm.component_files import directory
from ..kubeadm.mounted_files import additional_pods
from ..kubeadm.patches import with_stored
from ..kubeadm.run import find_document
from ..kubeadm.static_pods import API, ETCD

Document = dict[str, Any]
# Runs kubeadm's dry run on these documents, and returns the manifests by component.
Generate = Callable[[list[Document]], dict[str, str]]

CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
UNIT_DROP_INS = "/etc/systemd/system/kubelet.service.d"
MARK = "quorum.kubeadm"
ENDPOINT = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint"
REJECTED = "kubeadm rejects the {} configuration"


def read_stored(connect: Callable[[], KubeApi], name: str, key: str) -> tuple[str, str]:
    """The text in one of kubeadm's ConfigMaps, and why it is empty."""
    try:
        text = str(mapping(mapping(connect().find(f"{CONFIG_MAPS}/{name}")).get("data")).get(key) or "")
    except KubeadmError as exc:
        return "", f"cannot read the ConfigMap {name}: {exc.what}"
    return text, "" if text else f"the ConfigMap {name} is missing or empty"


def _tag(manifest: str) -> str:
    return (manifest_image(manifest) or "").partition("@")[0].rpartition(":")[2]


def _series(version: str | None) -> list[str]:
    return (version or "").split(".")[:2]


def as_running(init: Document, cluster: Document, manifests: Mapping[str, str]) -> list[Document]:
    """Use the node's running version and address, because changes to those are reported separately."""
    version = f"v{parse_version(_tag(manifests[API]))}"
    etcd = dict(mapping(cluster.get("etcd")))
    if cluster.get("kubernetesVersion") != version and "local" in etcd and ETCD in manifests:
        etcd["local"] = {**etcd["local"], "imageTag": _tag(manifests[ETCD])}
    endpoint = dict(init["localAPIEndpoint"])
    # If kubeadm has written the manifest for this address, another one in the flag is a manual edit.
    written_for = mapping(mapping(mapping(_parsed(manifests[API])).get("metadata")).get("annotations")).get(ENDPOINT)
    if written_for != host_port(endpoint["advertiseAddress"], endpoint.get("bindPort", 6443)):
        endpoint["advertiseAddress"] = flag(manifests[API], "advertise-address") or endpoint["advertiseAddress"]
    return [{**init, "localAPIEndpoint": endpoint}, {**cluster, "kubernetesVersion": version, "etcd": etcd}]


def _generated(generate: Generate, init: Document, cluster: Any, manifests: Mapping[str, str]) -> dict[str, str] | None:
    try:
        return generate(as_running(init, cluster, manifests)) if isinstance(cluster, dict) else None
    except KubeadmError:
        return None


def _parsed(text: str) -> Any:
    try:
        return load_yaml(text)
    except ValueError:
        return None


def read_manifests(host: Host, config: list[Document], stored: tuple[str, str], generate: Generate) -> Document:
    """The manifests on disk, and those that the stored and the desired configuration give. None means unknown."""
    texts = {name: host.read_text(f"{MANIFESTS}/{name}.yaml") for name in COMPONENTS}
    running = {name: text for name, text in texts.items() if text is not None}
    unknown = {"running": running, "stored": None, "desired": None}
    if API not in running:
        return {**unknown, "problem": f"{MANIFESTS}/{API}.yaml is missing"}
    kubeadm = read_versions(host)["kubeadm_version"]
    if _series(parse_version(_tag(running[API]))) != _series(kubeadm):
        return {**unknown, "problem": f"kubeadm {kubeadm} cannot generate manifests for {_tag(running[API])}"}
    init = find_document(config, "InitConfiguration") or {}
    before = _generated(generate, with_stored(host, init), _parsed(stored[0]), running)
    after = _generated(generate, init, find_document(config, "ClusterConfiguration"), running)
    problem = REJECTED.format("inventory's") if after is None else REJECTED.format("stored") if before is None else ""
    return {"running": running, "stored": before, "desired": after, "problem": stored[1] or problem}


def read_unmanaged(host: Host) -> list[str]:
    """Files that the kubelet or its service reads, but that neither kubeadm nor this collection has written."""
    own = {f"{name}.yaml" for name in COMPONENTS}
    # The kubelet reads every file here that is not hidden, including backup copies.
    paths = [f"{MANIFESTS}/{name}" for name in host.visible_names(MANIFESTS) if name not in own]
    drop_ins = [f"{UNIT_DROP_INS}/{name}" for name in host.names(UNIT_DROP_INS) if name.endswith(".conf")]
    listed = {file.get("path") for file in rows(read_receipt(host, "kube_host").get("files"))}
    drop_ins = [path for path in drop_ins if path not in listed]
    return paths + [path for path in drop_ins if MARK not in (host.read_text(path) or MARK) and "quorum-" not in path]


def read_newer_files(host: Host) -> list[str]:
    """Files of the components that are newer than their manifest. Playbooks write the manifest last."""

    def modified(path: str) -> int:
        return (host.identity(path) or [0, 0])[1]

    return [
        f"{directory(component)}/{name}"
        for component in COMPONENTS
        for name in host.names(directory(component))
        if modified(f"{directory(component)}/{name}") > modified(f"{MANIFESTS}/{component}.yaml")
    ]


def read_node_files(host: Host, config: list[Document], connect: Callable[[], KubeApi], generate: Generate) -> Document:
    """config: the documents for `kubeadm init` on a control plane, and empty on a worker."""
    kubelet, problem = read_stored(connect, "kubelet-config", "kubelet")
    files = {
        "kubelet": {"running": host.read_text(KUBELET_CONFIG), "stored": kubelet, "problem": problem},
        "kubelet_flags": read_flags(host, KUBEADM_FLAGS),
        "unmanaged": read_unmanaged(host),
    }
    if not config:
        return files
    stored = read_stored(connect, "kubeadm-config", "ClusterConfiguration")
    manifests = {**read_manifests(host, config, stored, generate), "is_rotating": bool(read_ca_rotation(host))}
    # A control plane's additional static pods are part of the cluster: a joining one gets them too.
    files["unmanaged"] = [path for path in read_unmanaged(host) if path not in additional_pods(host)]
    return {**files, "manifests": manifests, "newer_files": read_newer_files(host)}
