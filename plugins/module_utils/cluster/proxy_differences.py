# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe how kube_local_proxy and the endpoint of outside clients differ from the running cluster. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ..common.urls import split_endpoint
from ..common.x509 import comparable_name
from .input_differences import is_local
from .running_settings import ControlPlaneSettings


def _is_proxy(server: str, endpoint: str) -> bool:
    """Other tools write localhost instead of the address."""
    return is_local(server) and split_endpoint(server.removeprefix("https://"))[1] == split_endpoint(endpoint)[1]


def node_endpoint(settings: ControlPlaneSettings) -> Iterator[str]:
    proxy = settings.desired.local_endpoint
    desired, running = (
        str(one.cluster.get("controlPlaneEndpoint") or "") for one in (settings.desired, settings.running)
    )
    if proxy and running and not _is_proxy(running, proxy):
        yield f"the inventory has local proxies at {proxy}, but the running cluster's nodes use {running}"
    elif not proxy and is_local(running) and not is_local(desired or settings.desired.vip):
        yield f"kube_local_proxy is not set, but the running cluster's nodes use local proxies at {running}"


def client_endpoint(settings: ControlPlaneSettings) -> Iterator[str]:
    """With local proxies, only the certificate records the names that outside clients use."""
    desired, served = settings.desired, set(map(comparable_name, settings.running.certificate_names))
    given = dict.fromkeys(filter(None, (desired.vip, split_endpoint(desired.join_endpoint)[0])))
    missing = [name for name in given if comparable_name(name) not in served]
    if desired.local_endpoint and served and missing:
        yield f"clients would use {' and '.join(missing)}, for which the API server's certificate is not valid"


def kube_proxy_server(settings: ControlPlaneSettings) -> Iterator[str]:
    server, proxy = settings.running.kube_proxy_server, settings.desired.local_endpoint
    if proxy and server and not _is_proxy(server, proxy):
        yield f"kube-proxy reaches the API at {server} instead of through the local proxy"
