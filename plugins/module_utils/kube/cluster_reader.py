# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API requests that cluster_info makes."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..common.cluster_result import ClusterResult
from ..common.times import format_time
from ..common.x509 import ca_hash
from ..errors import KubeadmError
from . import cluster_info
from .client import KubeApi, node_path, secret_path, token_secrets
from .uploaded_certs import CERTS_SECRET

MAX_PARALLEL = 16


def version_of(api: KubeApi) -> dict[str, Any]:
    """The version of one endpoint, or why it could not be read."""
    try:
        return {"version": str(api.get("/version").get("gitVersion", "")).lstrip("v"), "error": ""}
    except KubeadmError as exc:
        return {"version": "", "error": exc.found or str(exc)}


def ask_all(
    ask: Callable[[KubeApi], dict[str, Any]], urls: list[str], single: Callable[[str], KubeApi]
) -> dict[str, dict[str, Any]]:
    """Query all endpoints in parallel, each once."""
    with ThreadPoolExecutor(max_workers=min(MAX_PARALLEL, len(urls))) as pool:
        return dict(zip(urls, pool.map(lambda url: ask(single(url)), urls)))


def read(api: KubeApi, ca_pem: str) -> ClusterResult:
    """Read the cluster-wide state, which any one endpoint can provide."""
    nodes = sorted(map(cluster_info.node, api.list(node_path())), key=lambda node: str(node["name"]))
    return {
        "nodes": nodes,
        "endpoint": api.endpoint,
        "cluster_configuration": cluster_info.cluster_configuration(api.find(cluster_info.KUBEADM_CONFIG)),
        "tokens": cluster_info.bootstrap_tokens(token_secrets(api), api.now()),
        "certs_secret": api.find(secret_path(CERTS_SECRET)) is not None,
        "ca_sha256": ca_hash(ca_pem) if ca_pem else "",
        "server_time": format_time(api.now()),
    }
