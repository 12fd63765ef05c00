# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prove that the servers of a host accept the keys that a stage trusts, and reject the others."""

from __future__ import annotations

import ssl
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ..certificates.inventory import ETCD_PORT, KUBELET_PORT, SCHEDULER
from ..common.host_timeouts import scaled
from ..common.http_client import Connection, answered, client_context, connect, present, ready_url, unverified_context
from ..common.machine_roles import CONTROL_PLANE, ETCD, WORKER
from ..common.memory_file import private_path
from ..host.component_health import health_url
from ..kube.client import KubeApi
from ..kubeadm.static_pods import API
from .record import CLUSTER_CA, ETCD_CA, FRONT_PROXY
from .tokens import key_id, token_part

USER = "quorum-kubeadm-probe"
SECONDS = scaled(5.0)
TOKEN_REQUEST = "/api/v1/namespaces/kube-system/serviceaccounts/default/token"  # noqa: S105 - a path, not a secret
Address = tuple[str, int]


@dataclass(frozen=True)
class Probe:
    """A client certificate without any permission, and whether the stage trusts its CA."""

    subject: str
    age: str
    trusted: bool
    pem: str = field(repr=False)


@dataclass(frozen=True)
class Server:
    name: str
    address: Address
    subjects: tuple[str, ...]  # the CAs that it authenticates clients with

    def is_tested_with(self, probe: Probe) -> bool:
        """A scheduler that starts before its API server is ready trusts no front proxy at all, and needs none."""
        return probe.subject in self.subjects and (self.name, probe.subject, probe.trusted) != (
            SCHEDULER,
            FRONT_PROXY,
            True,
        )


def servers_of(roles: Sequence[str], address: str, manifests: Mapping[str, str]) -> Iterator[Server]:
    for name, manifest in manifests.items():
        if name != ETCD and CONTROL_PLANE in roles:
            yield Server(name, ready_url(health_url(name, manifest))[:2], (CLUSTER_CA, FRONT_PROXY))
    if ETCD in roles:
        yield Server(ETCD, ("127.0.0.1", ETCD_PORT), (ETCD_CA,))
    if {CONTROL_PLANE, WORKER}.intersection(roles):
        yield Server("the kubelet", (address, KUBELET_PORT), (CLUSTER_CA,))


def is_accepted(address: Address, probe: Probe) -> bool:
    """Kubernetes answers an unknown certificate with 401, and etcd aborts the handshake. Raises OSError."""
    context = unverified_context()
    with private_path(probe.pem) as path:
        present(context, path)
    headers = {"X-Remote-User": USER} if probe.subject == FRONT_PROXY else {}
    try:
        # Unlike the health endpoints, this path is authenticated by every component.
        with answered(Connection(address, SECONDS, context), "GET", "/metrics", headers=headers) as response:
            return response.status != 401
    except (ssl.SSLError, ConnectionResetError, BrokenPipeError):
        return False


def client_problem(
    servers: Sequence[Server], probes: Sequence[Probe], ask: Callable[[Address, Probe], bool] = is_accepted
) -> str:
    for server in servers:
        for probe in filter(server.is_tested_with, probes):
            try:
                if ask(server.address, probe) != probe.trusted:
                    verb = "rejects" if probe.trusted else "still accepts"
                    return f"{server.name} {verb} a certificate of the {probe.age} {probe.subject} key"
            except OSError as exc:
                return f"{server.name} does not respond on port {server.address[1]} ({exc})"
    return ""


def serving_problem(servers: Sequence[Server], cas: Mapping[str, str]) -> str:
    """The API server must be trusted by a client that has only one of these CAs, given by their age."""
    for address in (server.address for server in servers if server.name == API):
        for age, ca_pem in cas.items():
            context = client_context(ca_pem)
            context.check_hostname = False
            try:
                connect(address, SECONDS, context).close()
            except OSError as exc:
                return f"a client with only the {age} CA cannot connect to {API} ({exc})"
    return ""


def token_problem(api: KubeApi, trusted: Sequence[str]) -> str:
    """The API server must sign tokens with the first of these public keys, and know exactly these keys."""
    wanted = [key_id(key) for key in trusted]
    # This document does not exist if the issuer is not an https URL.
    published = api.raw("GET", "/openid/v1/jwks", accept="*/*")
    if published.status != 404:
        known = {key.get("kid") for key in api.parsed(published, "GET", "/openid/v1/jwks")["keys"]}
        if known != set(wanted):
            return f"{API} accepts the service account keys {', '.join(sorted(known))} instead of {', '.join(wanted)}"
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {"expirationSeconds": 600}}
    token = api.parsed(api.raw("POST", TOKEN_REQUEST, body), "POST", TOKEN_REQUEST)["status"]["token"]
    signer = token_part(token, 0).get("kid")
    return "" if signer == wanted[0] else f"{API} signs tokens with the key {signer} instead of {wanted[0]}"
