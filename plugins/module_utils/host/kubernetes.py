# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubernetes' files on a host: versions, public certificates, kubeconfigs, static pods, data directories."""

from __future__ import annotations

import json
import re
from dataclasses import asdict
from typing import Any

from ..common import paths
from ..common.node_result import KubernetesResult, as_kubernetes
from ..common.paths import CA_ROTATION
from ..common.pem import only_certificates
from ..load_balancer.endpoint_record import RECORD as ENDPOINT_RECORD
from . import kubeconfig_text
from .damaged_files import read_damaged
from .etcd_start import read_etcd_start
from .file_cache import FileCache, json_object
from .host import Host
from .kubelet_facts import read_kubelet_facts
from .manifest import parse_flags, read_manifest
from .node_name import node_name
from .operations import read_unfinished
from .shared_keys import read_key_marks, read_missing_keys
from .stopped_pods import read_stopped_pods

MARKER = paths.MARKER
BUNDLE_STATE = "/var/lib/quorum-kubeadm/bundle.json"
# In /run, so reading a host's state leaves nothing on its disk.
VERSION_CACHE = "/run/quorum-kubeadm/versions.json"
# Written before an external etcd member's first start, and removed when the member is healthy.
ETCD_INITIAL = "/etc/etcd/initial.env"
# Data of a removed member, kept until the user deletes it. etcd ignores it.
KEPT_DATA = "member-removed-"
PROGRAMS = {
    "kubelet": ["/usr/bin/kubelet", "--version"],
    "kubeadm": ["/usr/bin/kubeadm", "version", "-o", "short"],
    "containerd": ["/usr/bin/containerd", "--version"],
}
# containerd runs the first runc in systemd's PATH. Debian and Ubuntu install theirs in /usr/sbin.
RUNC_PATHS = ("/usr/local/sbin/runc", "/usr/local/bin/runc", "/usr/sbin/runc", "/usr/bin/runc")
VERSION = re.compile(r"(?:^|[\sv])(\d+\.\d+\.\d+(?:-[0-9A-Za-z.-]+)?)")
# One line of YAML or formatted JSON with a key and a scalar.
SCALAR = r"""^[\s-]*["']?{key}["']?:[ \t]+["']?([^"'\s#,]+)"""

PATCHES = "/etc/kubernetes/component-patches"


def etcd_servers(text: str) -> list[str]:
    """The etcd servers from an API server's manifest, or from its command line with NUL separators."""
    flags = parse_flags(text.split("\0")) if "\0" in text else read_manifest(text).flags
    return [url for flag in flags if flag.name == "etcd-servers" for url in flag.value.split(",")]


def parse_version(text: str) -> str | None:
    """1.36.3 from "Kubernetes v1.36.3" or "containerd github.com/... v2.4.2 <commit>"."""
    found = VERSION.search(text)
    return found.group(1) if found else None


def yaml_scalar(text: str, key: str) -> str | None:
    """The first scalar with this key, for the simple files that kubeadm writes."""
    found = re.search(SCALAR.format(key=re.escape(key)), text, re.MULTILINE)
    return found.group(1) if found else None


def parse_kubeconfig(text: str, read_file: Any) -> dict[str, str | None] | None:
    """Server and CA of a kubeconfig, without its secrets. `read_file` reads a CA that is given as a path."""
    server = yaml_scalar(text, "server")
    if not server:
        return None
    authority = kubeconfig_text.first_field(text, "trust")
    path = yaml_scalar(text, "certificate-authority")
    if not authority and path and path.startswith("/"):
        authority = read_file(path)
    return {"server": server, "ca_pem": only_certificates(authority) or None}


def manifest_image(text: str) -> str | None:
    return read_manifest(text).image or None


def read_manifests(host: Host, folder: str = "/etc/kubernetes/manifests") -> dict[str, str | None]:
    """Images of the static pods by name. Skips hidden files, as the kubelet does."""
    manifests = {}
    for name in host.names(folder):
        stem, dot, suffix = name.rpartition(".")
        if suffix in ("yaml", "yml", "json") and dot and not name.startswith("."):
            manifests[stem] = manifest_image(host.read_text(f"{folder}/{name}") or "")
    return manifests


def proxied_pods(host: Host, folder: str = "/etc/kubernetes/manifests") -> list[str]:
    """Static pods with proxy variables that no patch sets. kubeadm copies them from its environment."""
    patches = [name for name in host.names(PATCHES) if '_proxy"' in (host.read_text(f"{PATCHES}/{name}") or "").lower()]
    unpatched = [name for name in read_manifests(host, folder) if not any(patch.startswith(name) for patch in patches)]
    pods = {name: read_manifest(host.read_text(f"{folder}/{name}.yaml") or "") for name in unpatched}
    return [
        name for name, pod in pods.items() if any(variable.lower().endswith("_proxy") for variable in pod.variables)
    ]


def read_marker(host: Host) -> dict[str, Any] | None:
    """The collection's unfinished operation on this host, if any."""
    text = host.read_text(MARKER)
    if text is None:
        return None
    try:
        marker = json.loads(text)
        return {"action": str(marker["action"]), "started": marker.get("started")}
    except (ValueError, KeyError, TypeError, AttributeError):
        return {"action": "unknown", "started": None}


def read_endpoint_change(host: Host) -> dict[str, Any] | None:
    """The record of an unfinished change_endpoint, if any. parse_change refuses a damaged one."""
    text = host.read_text(ENDPOINT_RECORD)
    try:
        return None if text is None else dict(json.loads(text))
    except (ValueError, TypeError):
        return {"text": text}


def is_kept(name: str) -> bool:
    """Whether an entry in etcd's data directory is something other than member data."""
    return name == "lost+found" or name.startswith(KEPT_DATA)


def directory_state(host: Host, path: str) -> str:
    """`absent`, `empty` (apart from lost+found and data of removed members) or `present`."""
    if not host.exists(path):
        return "absent"
    found = [name for name in host.names(path) if not is_kept(name)]
    return "present" if found else "empty"


def etcd_initial(host: Host) -> str:
    """The unfinished start of an external etcd member: `new` (bootstrap), `existing` (join), or ""."""
    text = host.read_text(ETCD_INITIAL)
    if text is None:
        return ""
    found = re.search(r"""^ETCD_INITIAL_CLUSTER_STATE=["']?(new|existing)["']?\s*$""", text, re.MULTILINE)
    return found.group(1) if found else "unknown"


def read_versions(host: Host) -> dict[str, str | None]:
    """Versions of the installed binaries. A binary is only executed if its version is not cached."""
    bundle, cache = FileCache(host, BUNDLE_STATE), FileCache(host, VERSION_CACHE)
    versions: dict[str, str | None] = {}
    started = {}
    programs = {**PROGRAMS, "runc": [next(filter(host.exists, RUNC_PATHS), RUNC_PATHS[-1]), "--version"]}
    for name, argv in programs.items():
        versions[name] = bundle.get(argv[0], "version") or cache.get(argv[0], "version")
        if not versions[name] and host.exists(argv[0]):
            started[name] = host.start([host.real(argv[0]), *argv[1:]])
    for name, process in started.items():
        versions[name] = parse_version(host.finish(process, timeout=20).out)
        cache.put(programs[name][0], version=versions[name])
    if started:
        cache.save()
    return {f"{name}_version": version for name, version in versions.items()}


def read_ca_rotation(host: Host) -> dict[str, Any] | None:
    """The unfinished CA rotation, if any. A damaged record still counts, as one that started long ago."""
    text = host.read_text(CA_ROTATION)
    if text is None:
        return None
    record = json_object(text)
    started = record.get("started")
    return {
        "started": started if isinstance(started, (int, float)) else 0,
        "stage": str(record.get("stage", "unknown")),
    }


def _second_manifests(host: Host) -> dict[str, Any]:
    if not host.visible_names(paths.STATIC_PODS):
        return {"second_manifests": []}
    from .second_manifests import report_second_manifests  # noqa: PLC0415 - most hosts have no static pods

    return report_second_manifests(host)


def read_kubernetes(host: Host) -> KubernetesResult:
    etc = "/etc/kubernetes"
    kubelet_conf = host.read_text(f"{etc}/kubelet.conf")
    marker, initial, unfinished = read_marker(host), etcd_initial(host), read_unfinished(host)
    return {
        **as_kubernetes(read_versions(host)),
        "ca_pem": only_certificates(host.read_text(f"{etc}/pki/ca.crt")) or None,
        "etcd_ca_pem": only_certificates(host.read_text(f"{etc}/pki/etcd/ca.crt")) or None,
        "front_proxy_ca_pem": only_certificates(host.read_text(f"{etc}/pki/front-proxy-ca.crt")) or None,
        "kubelet_conf": parse_kubeconfig(kubelet_conf, host.read_text) if kubelet_conf else None,
        "node_name": node_name(host, kubelet_conf) if kubelet_conf else None,
        "admin_conf": host.exists(f"{etc}/admin.conf"),
        "bootstrap_conf": host.exists(f"{etc}/bootstrap-kubelet.conf"),
        "manifests": read_manifests(host),
        **as_kubernetes(_second_manifests(host)),
        "proxied_pods": proxied_pods(host),
        "etcd_servers": etcd_servers(host.read_text(f"{etc}/manifests/kube-apiserver.yaml") or ""),
        "damaged": read_damaged(host.read_text) | read_missing_keys(host),
        # A CA rotation changes the keys one host at a time.
        "key_marks": {} if host.exists(CA_ROTATION) else read_key_marks(host),
        "marker": marker,
        "endpoint_change": read_endpoint_change(host),
        "ca_rotation": read_ca_rotation(host),
        "unfinished": unfinished,
        "stopped_pods": asdict(read_stopped_pods(host, unfinished)),
        "etcd_data": directory_state(host, "/var/lib/etcd"),
        "etcd_initial": initial,
        "etcd_start": read_etcd_start(host, marker["action"] if marker else "", initial),
        "kubelet": read_kubelet_facts(host),
        "pods_dir": directory_state(host, "/var/lib/kubelet/pods"),
    }
