# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the places on a host that hold the endpoint."""

from __future__ import annotations

import json
import os
import ssl
import stat
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from ..certificates.read import NoCertificateError, handshake
from ..cluster.facts import READY_STATUS
from ..common import paths, x509
from ..common.host_timeouts import scaled
from ..common.http_client import Connection, answered, client_context
from ..common.next_steps import OR, THEN_RERUN, Manual, NextStep, Shell
from ..common.polling import Clock, wait
from ..common.urls import split_endpoint
from ..errors import CommandError, KubeadmError, UnreachableError
from ..host.atomic_write import make_folders, remove, write_file
from ..host.host import Host
from ..host.kubeconfig_text import server_of, with_server
from ..host.kubernetes import parse_kubeconfig, read_endpoint_change
from ..host.network_probes import resolve
from ..host.served_endpoints import read_proxy_ports, read_served
from ..kubeadm.kubelet import KubeletService
from ..kubeadm.kubelet_lease import lease_problem
from ..load_balancer.endpoint_record import RECORD
from .names import ADMIN_CONFS, COMPONENT_CONFS, KUBELET_CONF, OTHER_CA, REACHED

KUBERNETES = "/etc/kubernetes"
# Exists from the edit of kubelet.conf until the restarted kubelet has renewed its Lease.
RESTART_DUE = paths.ENDPOINT_RESTART_DUE
PROBE_SECONDS = scaled(2.0)
# OpenSSL's X509_V_ERR_HOSTNAME_MISMATCH and X509_V_ERR_IP_ADDRESS_MISMATCH.
WRONG_NAME = (62, 64)


def probe_server(server: str, ca_pem: str) -> str:
    """Why no API server of this cluster is ready at HOST:PORT, or REACHED."""
    name, port = split_endpoint(server)
    try:
        connection = Connection((name, int(port)), PROBE_SECONDS, client_context(ca_pem))
        with answered(connection, "GET", "/readyz") as response:
            return REACHED if response.status in READY_STATUS else f"/readyz returned {response.status}"
    except ssl.SSLCertVerificationError as exc:
        return f"the certificate is not valid for {name}" if exc.verify_code in WRONG_NAME else OTHER_CA
    except (OSError, ValueError) as exc:
        return str(exc) or type(exc).__name__


def served_names(address: str, port: int) -> frozenset[str]:
    """The names in the certificate that the local API server presents. Empty if it does not respond."""
    try:
        return x509.names_of(handshake(address, port, None, PROBE_SECONDS))
    except (OSError, NoCertificateError, KubeadmError):
        return frozenset()


class EndpointHost:
    """One machine. timeout: how long each step waits for its effect."""

    def __init__(self, host: Host, timeout: float, sleep: Callable[[float], None] = time.sleep) -> None:
        self._host, self._timeout, self._sleep = host, timeout, sleep
        self._kubelet = KubeletService(host)

    def _text(self, name: str) -> str:
        return self._host.read_text(f"{KUBERNETES}/{name}") or ""

    def _ca_pem(self) -> str:
        return (parse_kubeconfig(self._text(KUBELET_CONF), self._host.read_text) or {}).get("ca_pem") or ""

    def read(self, servers: Sequence[str]) -> dict[str, Any]:
        """servers: the new endpoint, with its name, with its address and at the local proxy."""
        names = (KUBELET_CONF, *ADMIN_CONFS, *COMPONENT_CONFS)
        kubeconfigs = {name: server_of(text) for name in names if (text := self._text(name))}
        is_node, is_due = KUBELET_CONF in kubeconfigs, self._host.exists(RESTART_DUE)
        hosts = [split_endpoint(server)[0] for server in servers]
        return {
            "change": read_endpoint_change(self._host),
            "kubeconfigs": kubeconfigs,
            "restart_due": is_due,
            "kubelet_outdated": self._kubelet.restart_reason() if is_node and not is_due else "",
            "has_ca_key": self._host.exists(f"{KUBERNETES}/pki/ca.key"),
            "balancer": read_served(self._host),
            "proxy_ports": read_proxy_ports(self._host),
            "resolved": {name: resolve(name) for name in hosts},
            "probes": {server: probe_server(server, self._ca_pem()) for server in servers if is_node},
        }

    def record(self, change: Mapping[str, Any]) -> bool:
        """An empty change deletes the record."""
        if (read_endpoint_change(self._host) or {}) == change:
            return False
        if change:
            self._write(RECORD, json.dumps(change, indent=2, sort_keys=True) + "\n", 0o644)
        else:
            remove(self._host.real(RECORD))
        return True

    def _write(self, path: str, text: str, mode: int) -> None:
        make_folders(os.path.dirname(self._host.real(path)))
        write_file(self._host.real(path), text, mode)

    def _wait(self, problem: Callable[[], str]) -> str:
        return wait(problem, self._timeout, clock=Clock(sleep=self._sleep))

    def reissue(self, issue: Callable[[], tuple[int, str]], is_served: Callable[[], bool]) -> bool:
        """The API server reloads its certificate, so nothing restarts."""
        if is_served():
            return False
        code, printed = issue()
        if problem := printed if code else self._wait(lambda: "" if is_served() else "it still presents the old one"):
            raise CommandError(
                "The API server did not get a certificate with the new names",
                where=f"{KUBERNETES}/pki/apiserver.crt",
                found=problem,
                next_step=NextStep("Check the API server's log, ", THEN_RERUN),
            )
        return True

    def require_reachable(self, servers: Sequence[str], probe: Callable[[str, str], str] = probe_server) -> None:
        for server in servers:
            if problem := self._wait(partial(probe, server, self._ca_pem())):
                raise UnreachableError(
                    "This node cannot use the new endpoint, so no node was switched to it",
                    where=server,
                    found=problem,
                    next_step=NextStep(
                        "Check the load balancers, the firewalls and DNS, ",
                        THEN_RERUN,
                        OR,
                        ". To roll back, first restore the old endpoint in the inventory",
                    ),
                )

    def set_server(self, name: str, server: str) -> bool:
        path, text = f"{KUBERNETES}/{name}", self._text(name)
        edited = with_server(text, server, path)
        if edited != text:
            self._write(path, edited, stat.S_IMODE(os.stat(self._host.real(path)).st_mode))
        return edited != text

    def switch_admins(self, server: str) -> bool:
        edited = [self.set_server(name, server) for name in ADMIN_CONFS if self._text(name)]
        return any(edited)

    def switch_kubelet(self, server: str) -> bool:
        """Pods keep running. If the kubelet does not come back, it returns to its previous server."""
        previous = server_of(self._text(KUBELET_CONF))
        if previous == server and not self._host.exists(RESTART_DUE):
            return False
        # After an interruption, the marker still has the server that worked.
        previous = (self._host.read_text(RESTART_DUE) or previous).strip()
        self._write(RESTART_DUE, f"{previous}\n", 0o644)
        if problem := self._restart_kubelet(server):
            log = self._kubelet.recent_log()
            if not self._restart_kubelet(previous):
                remove(self._host.real(RESTART_DUE))
            raise CommandError(
                f"The kubelet did not work with the new endpoint, and was returned to {previous}",
                where=server,
                found=f"{problem}\n{log}",
                next_step=NextStep(
                    Manual("Fix the problem in its log"), " (", Shell("journalctl -u kubelet"), "), ", THEN_RERUN
                ),
            )
        remove(self._host.real(RESTART_DUE))
        return True

    def _restart_kubelet(self, server: str) -> str:
        self.set_server(KUBELET_CONF, server)
        self._kubelet.restart()
        started = time.time()
        return self._wait(lambda: self.lease_problem(started))

    def lease_problem(self, since: float) -> str:
        return lease_problem(self._host, since)
