# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what adopt needs to know about a node and its cluster.

The texts may contain secrets. The adopt_info action reduces them on the controller to a Survey, which has none.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from typing import Any

from ..common.paths import ADMIN_CONF, VIP_RECORD
from ..common.unchecked import mapping, rows
from ..common.x509 import names_of
from ..drift.node_files import CONFIG_MAPS, Generate, read_unmanaged
from ..errors import KubeadmError
from ..host.containerd_runtimes import CONFIG as CONTAINERD_CONFIG
from ..host.containerd_runtimes import too_new_imports
from ..host.facts import read_hardware
from ..host.host import Host
from ..host.kernel import read_sysctl
from ..host.kubeadm_files import COMPONENTS, KUBELET_CONFIG, MANIFESTS
from ..host.kubelet_files import EXTRA_FLAGS, KUBEADM_FLAGS, read_kubelet_service
from ..host.kubernetes import PROGRAMS, manifest_image, parse_version, read_versions, yaml_scalar
from ..host.manifest_flags import flag
from ..host.network_probes import resolve
from ..host.node_name import node_name
from ..host.other_tools import TOOLS
from ..host.second_manifests import report_second_manifests
from ..host.software_origin import KUBEADM
from ..host.systemd import DesiredUnit, read_units, stale_units
from ..kube.client import KubeApi, node_path, open_api
from ..kube.node import read_node
from ..kube.node_labels import ManagedSettings, managed_settings
from ..kubeadm.config import API_VERSION, AUDIT_POLICY
from ..kubeadm.mounted_files import named_files, used_sockets
from ..kubeadm.static_pods import API, ETCD
from ..node_facts.host_queries import endpoint_name
from ..reset.origin import read_foreign_vips
from ..reset.owned import KEEPALIVED, KUBELET_CONF, PKI
from . import kubespray, layout, record
from .containerd_config import RESTRICTS_OOM, SANDBOX, SYSTEMD_CGROUP, effective, nested, short_name
from .containerd_host import NodeContainerd
from .etcd_files import read_etcd, read_found_etcd
from .host_settings import LIMITS, WRITEBACK
from .proxy_host import adopted_endpoint
from .service_files import drop_in_files, read_service_files
from .stored import DocumentError, cluster_document, document_of
from .survey import NOT_A_NODE

Document = dict[str, Any]
API_SECONDS = 30
# The files that each service reads when it starts.
SERVICES = {"kubelet": (KUBELET_CONFIG, KUBEADM_FLAGS, *EXTRA_FLAGS), "containerd": (CONTAINERD_CONFIG,)}
# The ConfigMaps that adopt replaces.
REPLACED = ("kubeadm-config", "kubelet-config")
CA_KEYS = (f"{PKI}/ca.key", f"{PKI}/front-proxy-ca.key", f"{PKI}/etcd/ca.key")
# The workers of KubeOne's machine-controller have these. Their kubelet.conf is not a kubeconfig.
MACHINE_FILES = ("/opt/bin/kubelet", "/var/lib/kubelet/kubeconfig")
POD_NETWORKS = ("antrea", "calico", "canal", "cilium", "flannel", "kube-ovn", "kube-router", "weave")


def _texts(host: Host, paths: list[str]) -> dict[str, str]:
    texts = {path: host.read_text(path) for path in paths}
    return {path: text for path, text in texts.items() if text is not None}


def _read_service(host: Host, name: str, reads: tuple[str, ...]) -> Document:
    """The service's unit files, the command line of its process, and a file that changed after it started."""
    unit = f"{name}.service"
    state = read_units(host, [unit])
    shown = host.run(["systemctl", "show", "--value", "-p", "FragmentPath", "-p", "DropInPaths", unit]).out
    return {
        "command": layout.running_command(host, name),
        "unit_files": _texts(host, shown.split()),
        "stale": stale_units(host, [DesiredUnit(unit, reads=reads)], state, set()).get(unit, ""),
    }


def _read_containerd(host: Host) -> Document:
    containerd = NodeContainerd(host)
    settings = effective(containerd.dump)
    docker = host.run([layout.program(host, "ctr"), "-n", "moby", "containers", "list", "-q"])
    return {
        **_read_service(host, "containerd", SERVICES["containerd"]),
        "rejects_config": not containerd.dump,
        "systemd_cgroup": bool(settings.get(SYSTEMD_CGROUP)),
        "restricts_oom": bool(settings.get(RESTRICTS_OOM)),
        "sandbox": settings.get(SANDBOX, ""),
        "settings": nested(containerd.public_settings),
        "secret_settings": [short_name(key) for key in containerd.secret_settings],
        "uncarried": containerd.uncarried(),
        "too_new_imports": too_new_imports(host),
        "docker_containers": len(docker.out.split()),
    }


def _read_kubelet(host: Host, reads: tuple[str, ...]) -> Document:
    """Raises DocumentError if this host, which later compares the settings, cannot parse one of the files."""
    drop_ins = _texts(host, drop_in_files(host, layout.running_command(host, "kubelet")))
    files = _texts(host, [*SERVICES["kubelet"], *reads])
    for path, text in (files | drop_ins).items():
        if path in (KUBELET_CONFIG, kubespray.KUBELET_FILE, *drop_ins):
            document_of(text, path)
    return {**_read_service(host, "kubelet", (*reads, *drop_ins)), "files": files, "drop_ins": list(drop_ins.values())}


def _read_stored(api: KubeApi, *, is_control_plane: bool) -> Document:
    """The data of kubeadm's ConfigMaps. A kubelet may not read kube-proxy's."""
    names = [*REPLACED, *(["kube-proxy"] if is_control_plane else [])]
    return {name: dict(mapping(mapping(api.find(f"{CONFIG_MAPS}/{name}")).get("data"))) for name in names}


def read_found(host: Host, api: KubeApi) -> Document:
    """Everything that adopt changes. The record keeps it, so that a resumed run derives the same inventory."""
    own = layout.read_kubespray(host)
    reads = (kubespray.KUBELET_ENV, kubespray.KUBELET_FILE) if own else SERVICES["kubelet"]
    found = {
        kubespray.NAME: own,
        "etcd": read_found_etcd(host),
        "local_programs": layout.local_programs(host),
        "sysctls": {name: read_sysctl(host, name) or "0" for name in (*LIMITS, *WRITEBACK)},
        "versions": _versions(host),
        "kubelet": _read_kubelet(host, reads),
        "containerd": _read_containerd(host),
        "stored": _read_stored(api, is_control_plane=is_control_plane(host)),
        "hostname": os.uname().nodename,
        "encryption_config": flag(host.read_text(f"{MANIFESTS}/{API}.yaml") or "", "encryption-provider-config"),
        "has_swap": bool(read_hardware(host)["swap"]),
        "server": _server(host),
    }
    return found | read_service_files(host, found)


def _versions(host: Host) -> dict[str, str]:
    versions = {name.removesuffix("_version"): version or "" for name, version in read_versions(host).items()}
    for name, (usual, *arguments) in PROGRAMS.items():
        if (path := layout.program(host, name)) != usual:
            versions[name] = parse_version(host.run([path, *arguments]).out) or ""
    return versions


def _server(host: Host) -> str:
    return yaml_scalar(host.read_text(KUBELET_CONF) or "", "server") or ""


def is_control_plane(host: Host) -> bool:
    return host.exists(f"{MANIFESTS}/{API}.yaml")


def connect(host: Host) -> KubeApi:
    kubeconfig = ADMIN_CONF if is_control_plane(host) else KUBELET_CONF
    return open_api({"kubeconfig": kubeconfig, "endpoints": [], "timeout": API_SECONDS}, dry_run=False)


def image_tag(manifest: str) -> str:
    return (manifest_image(manifest) or "").partition("@")[0].rpartition(":")[2]


def plain_documents(
    node: str, stored: Mapping[str, Any], manifests: Mapping[str, str], etcd: str = ""
) -> list[Document]:
    """kubeadm's configuration for this control plane, without custom flags, volumes and environment variables.

    etcd: the version of a member that is not a static pod yet. kubeadm chooses its flags by the version.
    """
    kept = ("clusterName", "controlPlaneEndpoint", "imageRepository", "networking")
    endpoint = {
        "advertiseAddress": flag(manifests[API], "advertise-address"),
        "bindPort": int(flag(manifests[API], "secure-port") or 6443),
    }
    return [
        {
            "apiVersion": API_VERSION,
            "kind": "InitConfiguration",
            "localAPIEndpoint": endpoint,
            "nodeRegistration": {"name": node},
        },
        {
            "apiVersion": API_VERSION,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": f"v{parse_version(image_tag(manifests[API]))}",
            "etcd": {"local": {"imageTag": f"{etcd}-0" if etcd else image_tag(manifests.get(ETCD, ""))}},
            **{name: stored[name] for name in kept if stored.get(name)},
        },
    ]


def _node(node: Mapping[str, Any]) -> Document:
    addresses = rows(mapping(node.get("status")).get("addresses"))
    taints = rows(mapping(node.get("spec")).get("taints"))
    return {
        "ready": read_node(node).ready,
        "address": ",".join(str(one["address"]) for one in addresses if one.get("type") == "InternalIP"),
        "is_tainted": any(one.get("key") == "node-role.kubernetes.io/control-plane" for one in taints),
        "has_managed_settings": managed_settings(node) != ManagedSettings(),
    }


def _pod_networks(api: KubeApi) -> list[str]:
    found = []
    for one in api.list("/apis/apps/v1/daemonsets"):
        name, containers = one["metadata"]["name"], one["spec"]["template"]["spec"]["containers"]
        if any(word in name for word in POD_NETWORKS):
            found.append(f"{one['metadata']['namespace']}/{name} ({containers[0]['image']})")
    return found


def _read_control_plane(host: Host, node: str, found: Mapping[str, Any], api: KubeApi, generate: Generate) -> Document:
    stored, etcd = found["stored"], found.get("etcd", {}).get("member", {}).get("version", "")
    texts = _texts(host, [f"{MANIFESTS}/{name}.yaml" for name in COMPONENTS])
    running = {os.path.basename(path).removesuffix(".yaml"): text for path, text in texts.items()}
    try:
        configuration = cluster_document(stored["kubeadm-config"])
        plain, problem = generate(plain_documents(node, configuration, running, etcd)), ""
    except DocumentError as exc:
        plain, problem = {}, str(exc)
    except (KubeadmError, ValueError) as exc:
        # The survey first looks for a simpler reason, such as an old kubeadm or a missing ConfigMap.
        plain, problem = {}, (exc.found if isinstance(exc, KubeadmError) else str(exc))[-500:]
    return {
        "running": running,
        "plain": plain,
        "plain_problem": problem,
        "named_files": sorted({path for text in running.values() for path in named_files(host, text)}),
        "sockets": used_sockets(host, running[API]),
        "has_audit_policy": host.exists(AUDIT_POLICY),
        "stored_now": _read_stored(api, is_control_plane=False)["kubeadm-config"],
        "adopted_endpoint": adopted_endpoint(host),
        "missing_keys": [path for path in CA_KEYS if not host.exists(path)],
        "certificate_names": sorted(names_of(host.read_text(f"{PKI}/apiserver.crt") or "")),
        "nodes": {one["metadata"]["name"]: _node(one) for one in api.list(node_path())},
        "pod_networks": _pod_networks(api),
        "endpoint_addresses": resolve(name) if (name := endpoint_name(host)) else [],
    }


def read_node_files(host: Host, connect: Callable[[], KubeApi], generate: Generate) -> Document:
    tool = next((tool for tool in TOOLS if any(map(host.exists, tool.traces))), KUBEADM)
    files: Document = {"state": record.read_state(host), "tool": tool.name}
    files["foreign_vips"] = read_foreign_vips(host, read_units(host, [KEEPALIVED])[KEEPALIVED].main_pid)
    files["has_saved_balancer"] = host.exists(VIP_RECORD)
    recorded = record.read_record(host).get("found")
    files["etcd"] = read_etcd(host, recorded.get("etcd", {}) if recorded else None)
    if files["etcd"].get("is_machine"):
        return files | {"state": NOT_A_NODE}
    if files["state"] == NOT_A_NODE or tool.has_own_kubelet:
        return files
    if all(map(host.exists, MACHINE_FILES)):
        return files | {"state": NOT_A_NODE, "is_machine": True}
    files |= {
        "node": node_name(host, host.read_text(KUBELET_CONF) or "") or "",
        "is_control_plane": is_control_plane(host),
        "versions": _versions(host),
        "server": _server(host),
        "static_pods": [path for path in read_unmanaged(host) if path.startswith(MANIFESTS)],
        **report_second_manifests(host),
        "node_ip": read_kubelet_service(host)["node_ip"],
        "missing_copies": record.missing_copies(host),
    }
    try:
        api = connect()
        found = files["found"] = record.read_record(host).get("found") or read_found(host, api)
        if files["is_control_plane"]:
            files["control_plane"] = _read_control_plane(host, files["node"], found, api, generate)
    except DocumentError as exc:
        files["unparsable"] = [exc.where, exc.found, exc.next_step]
    except KubeadmError as exc:
        files["problem"] = f"{exc.what}: {exc.found}"
    return files


def changed_stored(host: Host, api: KubeApi) -> list[str]:
    """The ConfigMaps that differ from before the adoption."""
    before, now = record.read_record(host)["found"]["stored"], _read_stored(api, is_control_plane=False)
    return [name for name in REPLACED if before[name] != now[name]]


def restore_stored(host: Host, api: KubeApi, name: str) -> None:
    api.patch(f"{CONFIG_MAPS}/{name}", {"data": record.read_record(host)["found"]["stored"][name]})
