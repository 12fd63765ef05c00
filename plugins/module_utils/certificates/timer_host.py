# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""I/O for the renewal timer: the host's files, the Kubernetes API, etcd, and the cluster's run lock."""

from __future__ import annotations

import os
import secrets
import socket
import time
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime, timezone
from typing import Any
from urllib.parse import urlsplit

from ..common.machine_roles import ETCD
from ..common.next_steps import NextStep, Playbook
from ..common.urls import https_url
from ..errors import InputError
from ..etcd.control_plane_check import MIN_BACKENDS
from ..etcd.options import OPTIONS, connector
from ..host.kubernetes import etcd_servers
from ..host.lock import operation
from ..kube.client import KubeApi, node_path, open_api
from ..kube.cluster_info import cluster_configuration
from ..kube.node import read_node
from ..kubeadm.api_server import MANIFEST
from ..kubeadm.host import KubeadmHost
from ..kubeadm.kubelet import KubeletService
from ..kubeadm.node_health import NodeHealthCheck
from ..kubeadm.node_settled import wait_until_settled
from ..kubeadm.static_pod_host import health_error
from ..load_balancer.in_service import servers_behind
from ..run_lock import host_lock_file as run_claim
from ..run_lock.lease_holder import LeaseHolder
from ..run_lock.lock import LockHolder, RunIdentity
from .host import RenewalHost, RenewalSettings
from .host_renewal_plan import HostRenewalPlan, RenewalFacts
from .host_renewal_run import RenewalRunner
from .timer_kubelets import ApprovalReport, approve_kubelets, requests_certificates
from .timer_plan import TIMER_STAGES, UNIT, TimerConfig
from .timer_safety import ClusterClients, RestartSafetyCheck

LOCAL_ETCD = "https://127.0.0.1:2379"
API_CLIENT = "/etc/kubernetes/pki/apiserver-etcd-client"
CONFIG_MAP = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config"
KUBELET_CONFIG = "/var/lib/kubelet/config.yaml"
CRI_SOCKET = "unix:///run/containerd/containerd.sock"
# How long a node must stay healthy, and the timeout for that. Upgrades use the same values.
STABLE_SECONDS, SETTLE_SECONDS = 15.0, 180.0
Documents = list[dict[str, Any]]


class LockedRenewalHost(RenewalHost):
    """A host that stops making changes once the cluster lock is lost, but still restores files."""

    def __init__(self, settings: RenewalSettings, timeout: float, lock: int, require: Callable[[], None]) -> None:
        super().__init__(settings, timeout, lock)
        self._require = require

    def kubeadm(self, words: Sequence[str]) -> tuple[int, str]:
        self._require()
        return super().kubeadm(words)

    def make_api_certificate(self, edit_names: Callable[[Iterable[str]], Iterable[str]] = list) -> tuple[int, str]:
        self._require()
        return super().make_api_certificate(edit_names)

    def restart(self, names: Sequence[str]) -> None:
        self._require()
        super().restart(names)


class TimerHost:
    def __init__(self, config: TimerConfig) -> None:
        self._config = config
        run_id = f"root@{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(4)}"
        self._me = RunIdentity(run_id, UNIT)
        self._held = LeaseHolder(lambda: self._api(0), self._me)

    def _api(self, seconds: int) -> KubeApi:
        config = self._config
        given = {"kubeconfig": config.kubeconfig, "endpoints": list(config.endpoints), "timeout": seconds}
        return open_api(given, dry_run=False)

    def _settings(self, documents: Documents) -> RenewalSettings:
        config = self._config
        return RenewalSettings(config.roles, config.address, documents, api_port=config.api_port)

    def now(self) -> datetime:
        return datetime.now(tz=timezone.utc)

    def facts(self) -> RenewalFacts:
        return RenewalHost(self._settings([]), self._config.timeout).facts()

    def start_stopped_pods(self) -> None:
        with operation(self._config.timeout) as lock:
            RenewalHost(self._settings([]), self._config.timeout, lock).restart(())

    def claimant(self) -> LockHolder | None:
        mine = {"run": self._me.id, "place": self._me.id, "cluster": self._config.endpoints[0]}
        return run_claim.read_holder(mine, time.time())

    def lock(self) -> LeaseHolder:
        return self._held

    def documents(self) -> Documents:
        """Read kubeadm's configuration from the cluster, because upgrades change it there and not on the host."""
        cluster = cluster_configuration(self._api(30).find(CONFIG_MAP))
        if cluster is None:
            raise InputError(
                "kubeadm's configuration is missing from the cluster, or cannot be read",
                where="ConfigMap kube-system/kubeadm-config",
                next_step=NextStep("Upload it again: ", Playbook("site")),
            )
        own = {
            "apiVersion": cluster["apiVersion"],
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": self._config.address, "bindPort": self._config.api_port},
            "nodeRegistration": {"name": self._config.host, "criSocket": CRI_SOCKET},
        }
        return [own, cluster]

    def check_restart(self, restarts: Sequence[str]) -> None:
        files = {name: option["default"] for name, option in OPTIONS.items()}
        urls = [LOCAL_ETCD]
        if ETCD not in self._config.roles:
            files |= {"cert": f"{API_CLIENT}.crt", "key": f"{API_CLIENT}.key"}
            urls = etcd_servers(KubeadmHost().read(MANIFEST))
        url = urlsplit(self._config.endpoints[0])
        endpoint, own_server = (str(url.hostname), url.port or 443), (self._config.address, self._config.api_port)
        clients = ClusterClients(
            self._api(30),
            connector(files),
            urls,
            api_ready=lambda address: not health_error(f"{https_url(address, self._config.api_port)}/readyz"),
            backends_up=lambda: servers_behind(endpoint, own_server, MIN_BACKENDS),
        )
        RestartSafetyCheck(clients, self._config).require(restarts)

    def renew(self, plan: HostRenewalPlan, documents: Documents) -> None:
        timeout = self._config.timeout
        with operation(timeout) as lock:
            host = LockedRenewalHost(self._settings(documents), timeout, lock, self._held.require)
            RenewalRunner(host, timeout).run(plan, TIMER_STAGES)

    def approve_kubelets(self) -> ApprovalReport:
        if not requests_certificates(KubeadmHost().read_text(KUBELET_CONFIG)):
            return ApprovalReport()
        return approve_kubelets(lambda: self._api(30))

    def wait_until_stable(self) -> None:
        node = self._api(30).get(node_path(self._config.host))
        version = read_node(node).version.lstrip("v")
        wait_until_settled(
            NodeHealthCheck(self._config.host, version, 0.0),
            STABLE_SECONDS,
            SETTLE_SECONDS,
            KubeletService().recent_log,
        )
