# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the static pods of a control plane report their health and write their logs. Pure."""

from __future__ import annotations

from ..common.urls import https_url
from .manifest_flags import flag

LOG_PATTERN = "/var/log/pods/kube-system_{component}-*/{component}/*.log"
# Default port and path of each component's health endpoint.
HEALTH_ENDPOINTS = {
    "kube-apiserver": ("6443", "/readyz"),
    "kube-controller-manager": ("10257", "/healthz"),
    "kube-scheduler": ("10259", "/livez"),
}


def health_url(component: str, manifest: str) -> str:
    if component == "etcd":
        urls = flag(manifest, "listen-metrics-urls") or "http://127.0.0.1:2381"
        url = urls.split(",")[0].replace("//0.0.0.0:", "//127.0.0.1:").replace("//[::]:", "//127.0.0.1:")
        # Like the kubelet's probes, ignore the NOSPACE alarm: API servers can still start and objects can be deleted.
        return f"{url}/health?exclude=NOSPACE"
    port, path = HEALTH_ENDPOINTS[component]
    address = flag(manifest, "bind-address")
    if address in ("", "0.0.0.0", "::"):  # noqa: S104 - compared with, not bound to
        address = "127.0.0.1"
    return f"{https_url(address, int(flag(manifest, 'secure-port') or port))}{path}"
