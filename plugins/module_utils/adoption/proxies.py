# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether kube_lb takes over the API proxies that kubespray runs on its workers. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ..cluster.setting_documents import API
from ..common.addresses import LOCAL_HOSTS
from ..common.urls import split_endpoint
from ..host.kubernetes import yaml_scalar
from ..host.manifest_flags import flag
from ..load_balancer import local_proxy
from . import kubespray
from .survey import MANAGED, Survey

WILDCARDS = ("", "::", "0.0.0.0")  # noqa: S104 - compared with, not bound to
NAMES = "kube_control_plane_cert_sans"


def _local_port(url: str) -> int:
    host, port = split_endpoint(url.removeprefix("https://"))
    return int(port or 0) if host in LOCAL_HOSTS else 0


def describe_proxy(files: Mapping[str, Any]) -> dict[str, Any]:
    """Survey.proxy. Empty for another tool, and if an earlier release has started the adoption."""
    found, plane = files["found"], files.get("control_plane")
    own = (found.get(kubespray.NAME) or {}).get("proxy")
    if not own:
        return {}
    if not plane:
        return {**own, "port": _local_port(found["server"])}
    server = yaml_scalar(str(found["stored"]["kube-proxy"].get("kubeconfig.conf", "")), "server") or ""
    return {
        **own,
        "port": _local_port(server),
        "listens_locally": flag(plane["running"][API], "bind-address") in WILDCARDS,
        "has_local_name": local_proxy.ADDRESS in plane["certificate_names"],
    }


def _accepts(survey: Survey, port: int) -> bool:
    proxy = survey.proxy
    if not survey.is_control_plane:
        return bool(proxy["pod"] and not proxy["has_own_haproxy"])
    uses_own_api = port == survey.cluster.get("bind_port")
    can_serve = proxy["listens_locally"] and not proxy["pod"] if uses_own_api else not proxy["has_own_haproxy"]
    return bool(can_serve and proxy["has_local_name"])


def proxy_port(nodes: Collection[Survey]) -> int:
    """The port of the proxies that are taken over, or 0. Without workers, kube-proxy shows it."""
    original = [survey for survey in nodes if survey.state != MANAGED]
    if not all(survey.proxy for survey in original):
        return 0
    workers = [survey for survey in original if not survey.is_control_plane]
    ports = {int(survey.proxy["port"]) for survey in workers or original}
    port = ports.pop() if len(ports) == 1 else 0
    return port if all(_accepts(survey, port) for survey in original) else 0


def with_proxies(variables: Mapping[str, Any], port: int, *, has_balancer: bool) -> dict[str, Any]:
    """Only a load balancer stays kube_vip. A control plane's address stays in the certificates, for its clients."""
    changed = {**variables, "kube_local_proxy": True, "kube_local_proxy_port": port}
    if not has_balancer:
        endpoint = changed.pop("kube_vip")
        del changed["kube_api_port"]
        changed |= {} if endpoint in LOCAL_HOSTS else {NAMES: sorted({*changed.get(NAMES, ()), endpoint})}
    return changed
