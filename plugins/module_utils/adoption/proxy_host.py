# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace kubespray's proxy on a node with the HAProxy of kube_lb, point admin.conf at it, and undo both."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from ..common.host_timeouts import scaled
from ..common.http_client import connect
from ..common.next_steps import THEN_RERUN, Manual, NextStep, Shell
from ..common.paths import HAPROXY_CA_FILE, HAPROXY_DROP_IN, HAPROXY_SCRIPT
from ..common.polling import wait
from ..common.urls import split_endpoint
from ..endpoint.cluster import ClusterEndpoint
from ..endpoint.host import KUBERNETES, EndpointHost
from ..endpoint.names import ADMIN_CONFS
from ..errors import CommandError, KubeadmError
from ..host.atomic_write import copy_file, make_folders, remove, write_file
from ..host.file_cache import json_object
from ..host.host import Host
from ..host.kubeconfig_text import server_of
from ..host.served_endpoints import HAPROXY
from ..host.software_origin import ADOPTION
from ..kube.client import KubeApi
from .kubespray import HAPROXY_POD, PROXY_PODS
from .stored import cluster_document

# Each exists from before the first change of its kind.
PROXY_RECORD, ENDPOINT_RECORD = f"{ADOPTION}/proxy.json", f"{ADOPTION}/endpoint.json"
COPIES, UNIT = f"{ADOPTION}/proxy", "haproxy.service"
# The static pods come last, because the kubelet starts them as soon as they are restored.
FILES = (HAPROXY, HAPROXY_CA_FILE, HAPROXY_SCRIPT, HAPROXY_DROP_IN, *PROXY_PODS)
SECONDS = scaled(60.0)


def _copy(host: Host, source: str, target: str) -> None:
    make_folders(host.real(target.rpartition("/")[0]))
    copy_file(host.real(source), host.real(target))


def _systemctl(host: Host, *words: str) -> int:
    return host.run(["systemctl", *words], SECONDS).code


def port_problem(server: str) -> str:
    name, port = split_endpoint(server)
    try:
        connect((name, int(port)), 2).close()
    except OSError:
        return ""
    return "another program still listens there"


def save_proxy(host: Host) -> None:
    """Precedes the installation of HAProxy, which would start with the static pod's configuration."""
    if not host.exists(PROXY_RECORD):
        saved = [path for path in FILES if host.exists(path)]
        for path in saved:
            _copy(host, path, COPIES + path)
        unit = {name: not _systemctl(host, f"is-{name}", UNIT) for name in ("enabled", "active")}
        write_file(host.real(PROXY_RECORD), json.dumps({"saved": saved, **unit}))
    if host.exists(HAPROXY_POD):
        remove(host.real(HAPROXY))


def _start_problem(host: Host, server: str) -> str:
    _systemctl(host, "daemon-reload")
    _systemctl(host, "reset-failed", UNIT)
    result = host.run(["systemctl", "enable", "--now", UNIT], SECONDS)
    if result.code:
        return result.text[-500:] or f"systemctl returned {result.code}"
    try:
        EndpointHost(host, SECONDS).require_reachable([server])
    except KubeadmError as exc:
        return exc.found
    return ""


def switch_proxy(host: Host, server: str, is_taken: Callable[[str], str] = port_problem) -> None:
    """One step on the host, so that an interrupted run cannot leave the node without a proxy."""
    _systemctl(host, "stop", UNIT)
    for path in PROXY_PODS:
        remove(host.real(path))
    if problem := wait(partial(is_taken, server), SECONDS) or _start_problem(host, server):
        restore_proxy(host)
        raise CommandError(
            "HAProxy could not take over the node's proxy, so the original one was restored",
            where=server,
            found=problem,
            next_step=NextStep(Manual("Fix the problem"), " (", Shell("journalctl -u haproxy"), "), ", THEN_RERUN),
        )


def restore_proxy(host: Host) -> None:
    record = json_object(host.read_text(PROXY_RECORD))
    _systemctl(host, "stop", UNIT)
    for path in FILES:
        if path in record["saved"]:
            _copy(host, COPIES + path, path)
        else:
            remove(host.real(path))
    _systemctl(host, "daemon-reload")
    _systemctl(host, "enable" if record["enabled"] else "disable", UNIT)
    if record["active"]:
        _systemctl(host, "start", UNIT)


def adopted_endpoint(host: Host) -> str:
    """The controlPlaneEndpoint that the adoption stores instead of the original one, or ""."""
    return str(json_object(host.read_text(ENDPOINT_RECORD)).get("server", ""))


def switch_admins(host: Host, server: str) -> None:
    if not host.exists(ENDPOINT_RECORD):
        servers = {name: server_of(host.read_text(f"{KUBERNETES}/{name}") or "") for name in ADMIN_CONFS}
        write_file(host.real(ENDPOINT_RECORD), json.dumps({"server": server, "kubeconfigs": servers}))
    EndpointHost(host, 0).switch_admins(server)


def restore_admins(host: Host) -> None:
    for name, server in json_object(host.read_text(ENDPOINT_RECORD))["kubeconfigs"].items():
        if server:
            EndpointHost(host, 0).set_server(name, server)


def restore_cluster_servers(api: KubeApi, stored: Mapping[str, Any]) -> None:
    """stored: the ConfigMaps before the adoption. cluster-info had the controlPlaneEndpoint."""
    cluster = ClusterEndpoint(api, "", None)
    if server := cluster_document(stored["kubeadm-config"]).get("controlPlaneEndpoint"):
        cluster.publish(str(server))
    if server := server_of(stored["kube-proxy"].get("kubeconfig.conf", "")):
        cluster.switch_kube_proxy(server)
