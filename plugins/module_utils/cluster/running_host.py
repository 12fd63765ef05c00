# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a control plane's running settings and the cluster's stored ones, for comparison with the inventory.

Most come from files, so they are available while the API is down. The rest come from a background query to the local
API server.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from ..common.urls import https_url
from ..common.x509 import names_of
from ..common.yaml_source import load_yaml
from ..errors import KubeadmError
from ..host.host import Host
from ..host.kubeadm_files import ENCRYPTION_MARKER, read_kubelet_config, read_static_pods
from ..host.kubernetes import yaml_scalar
from ..host.manifest import parse_flags
from ..host.network_probes import API_TIMEOUT, BackgroundProbes
from ..kube.client import KubeApi, open_api
from .setting_documents import API, without_secrets

ADMIN = "/etc/kubernetes/admin.conf"
API_CERTIFICATE = "/etc/kubernetes/pki/apiserver.crt"
PROBE = "stored"
# Each ConfigMap and the key that holds its configuration, or "" if all keys together form it.
STORED = {
    "cluster": ("/api/v1/namespaces/kube-system/configmaps/kubeadm-config", "ClusterConfiguration"),
    "kube_proxy": ("/api/v1/namespaces/kube-system/configmaps/kube-proxy", "config.conf"),
    "flannel": ("/api/v1/namespaces/kube-flannel/configmaps/flannel", "net-conf.json"),
    "cilium": ("/api/v1/namespaces/kube-system/configmaps/cilium-config", ""),
    "calico": ("/api/v1/namespaces/kube-system/configmaps/calico-config", ""),
}
FLANNEL = "/apis/apps/v1/namespaces/kube-flannel/daemonsets/flannel"
# The keys that define a pod network's transport and address allocation.
NETWORK_KEYS = ("routing-mode", "calico_backend", "ipam", "cluster-pool-ipv4-cidr")


def read_stored(api: KubeApi, names: tuple[str, ...] = tuple(STORED)) -> dict[str, Any]:
    """The cluster's stored configurations, without secrets. A missing or unreadable one is null."""
    found = {name: api.find(STORED[name][0]) for name in names}
    stored: dict[str, Any] = {name: _configuration(found[name], STORED[name][1]) for name in names}
    if flannel := api.find(FLANNEL):
        stored["flannel_image"] = flannel["spec"]["template"]["spec"]["containers"][0]["image"]
    kubeconfig = ((found.get("kube_proxy") or {}).get("data") or {}).get("kubeconfig.conf")
    return stored | ({"kube_proxy_server": yaml_scalar(kubeconfig, "server")} if kubeconfig else {})


def _configuration(config_map: dict[str, Any] | None, key: str) -> dict[str, Any] | None:
    data = (config_map or {}).get("data") or {}
    if not key:
        return {name: data[name] for name in NETWORK_KEYS if name in data} or None
    try:
        value = load_yaml(data.get(key) or "")
    except ValueError:
        return None
    return without_secrets(value) if isinstance(value, dict) else None


def _ask(url: str) -> dict[str, Any] | None:
    try:
        return read_stored(open_api({"kubeconfig": ADMIN, "endpoints": [url], "timeout": 0}, dry_run=True))
    except KubeadmError:
        return None


def read_running(host: Host, background: BackgroundProbes) -> dict[str, Any] | None:
    """None on a host without an API server. `add_stored` completes the result."""
    pods = read_static_pods(host)
    if API not in pods:
        return None
    flags = {flag.name: flag.value for flag in parse_flags(pods[API]["args"] or ())}
    url = https_url(flags.get("advertise-address") or "127.0.0.1", int(flags.get("secure-port") or 6443))
    background.start(PROBE, partial(_ask, url), None, 2 * API_TIMEOUT)
    return {
        "static_pods": pods,
        "kubelet": read_kubelet_config(host),
        "enabling_encryption": host.read_text(ENCRYPTION_MARKER) is not None,
        "certificate_names": sorted(names_of(host.read_text(API_CERTIFICATE) or "")),
    }


def add_stored(running: dict[str, Any] | None, answers: dict[str, Any]) -> dict[str, Any] | None:
    """answers: the results of the background queries."""
    return None if running is None else {**running, "stored": answers[PROBE]}
