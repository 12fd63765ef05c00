# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proofs `load-balancer` and `http`: a request from outside the nodes reaches the proofs' web server."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial

from ..addons.proof_spec import HttpProof, LoadBalancerProof
from ..common.next_steps import CONTROLLER, OR, NextStep, Playbook, SetVariable, Shell
from ..common.report_rows import counted, names
from ..common.urls import host_port
from ..kube.node import read_node
from ..kube.pod_templates import field_at, label_selector
from .checks import SHORT_PATIENCE_SECONDS
from .probe_manifests import Object
from .proof_sandbox import WEB, Sandbox, manifest, web_service
from .proof_steps import Obstacle, Step, Trial
from .web_request import WebRequest, WebResponse

GATEWAY_API = "gateway.networking.k8s.io/v1"
REDIRECTS = (301, 302, 307, 308)
# Controllers act within seconds. This also covers a leader election after a restart.
CONTROLLER_SECONDS = 60.0
# From MetalLB's event when no pool can supply an address.
NO_FREE_ADDRESS = "no available IPs"
NO_ROUTE = NextStep(
    "Check that the address is in the nodes' network, and that a node announces it",
    OR,
    ". If a firewall keeps this machine from it, ",
    SetVariable("kube_api_via"),
    " to a control plane node, which then sends the request",
)
NO_HOST_PORT = NextStep(
    "Check that the pod network implements hostPort, and that the node's firewall forwards the port to its pods"
)
# How many nodes are asked if the ingress controller uses host ports.
SAMPLED_NODES = 5

Fetch = Callable[[WebRequest], WebResponse]
# Takes a host name. Returns a self-signed certificate for it and the private key, both in PEM.
MakeCertificate = Callable[[str], tuple[str, str]]


@dataclass(frozen=True)
class WebClient:
    """Sends the proofs' requests from the controller."""

    fetch: Fetch
    make_certificate: MakeCertificate
    # Behind a jump host, the controller may have no route to the address. This node then sends the request.
    node: str = ""
    fetch_on_node: Fetch | None = None

    def expect(
        self, request: WebRequest, body: str, step: str, *, redirect: bool = False, no_connection: str = ""
    ) -> Obstacle | None:
        """redirect: also accept a redirect to HTTPS. no_connection: the next step if nothing accepts the request."""
        response, source = self.fetch(request), "the Ansible host"
        on_node = False
        if not response.connected and self.fetch_on_node:
            response, source, on_node = self.fetch_on_node(request), self.node, True
        target = host_port(request.address, request.port)
        if not response.connected:
            found = f"{source} cannot connect to {target}: {response.error}"
            return Obstacle(found, no_connection or (step if on_node else NO_ROUTE), CONTROLLER_SECONDS)
        redirected = response.status in REDIRECTS and response.location.startswith(f"https://{request.host}")
        if (response.status, response.body) != (200, body) and not (redirect and redirected):
            found = response.error or f"status {response.status}, {response.body[:60]!r}"
            return Obstacle(f"{target} did not return the probe pod's response: {found}", step, CONTROLLER_SECONDS)
        if on_node:
            found = (
                f"it responds on {self.node}, but was not checked from outside: the Ansible host cannot reach {target}"
            )
            return Obstacle(
                found, NextStep("To check it, run ", Playbook("verify"), " on a machine that can"), 0, "warn"
            )
        return None


def _assigned(service: Object) -> str:
    entries = field_at(service, "status", "loadBalancer", "ingress") or ()
    return next((str(one.get("ip") or one.get("hostname") or "") for one in entries), "")


def load_balancer_trials(
    addon: str, name: str, proof: LoadBalancerProof, box: Sandbox, client: WebClient
) -> list[Trial]:
    """name: unique among this run's proofs, for the objects."""
    service = web_service(name, type="LoadBalancer")
    service["metadata"]["annotations"] = dict(proof.annotations)
    step = f"Check the logs of {addon}, and kube-proxy"

    def has_address() -> Obstacle | None:
        return None if _assigned(box.api.get(box.path("services", name))) else _no_address(box, name, step)

    def responds() -> Obstacle | None:
        address = _assigned(box.api.get(box.path("services", name)))
        if not address:
            return _no_address(box, name, step)
        return client.expect(WebRequest(address, 80, f"{name}.{box.namespace}.test"), box.namespace, step)

    steps: list[Step] = [partial(box.create, service), has_address, box.start_web_server, responds]
    return [Trial(addon, "a LoadBalancer Service responds from outside the nodes", steps)]


def _no_address(box: Sandbox, name: str, step: str) -> Obstacle:
    """A pool that other Services have used up is not a fault."""
    event = box.warning("Service", name)
    services = box.api.list("/api/v1/services") if NO_FREE_ADDRESS in event else []
    holders = [f"{one['metadata']['namespace']}/{one['metadata']['name']}" for one in services if _assigned(one)]
    if holders:
        found = f"the pool has no free address; in use by {counted(len(holders), 'Service')}: {names(holders)}"
        return Obstacle(found, "Add an address to the pool, or delete a Service that is no longer needed", 3, "warn")
    return Obstacle(f"the Service has no address{': ' if event else ''}{event}", step, CONTROLLER_SECONDS)


@dataclass(frozen=True)
class _EntryPoint:
    """Where clients reach the ingress controller."""

    address: str
    port: int
    # The next step if nothing accepts connections there, unless it is the usual one.
    no_connection: str = ""


@dataclass
class _Route:
    """An Ingress or an HTTPRoute with a unique host name, with or without TLS."""

    name: str
    proof: HttpProof
    tls: bool
    box: Sandbox
    client: WebClient
    _certificate: tuple[str, str] | None = None

    @property
    def host(self) -> str:
        return f"{self.name}.{self.box.namespace}.test"

    def create_secret(self) -> Obstacle | None:
        try:
            self._certificate = self._certificate or self.client.make_certificate(self.host)
        except ImportError:
            step = NextStep(
                "Install it next to ansible-core: ", Shell("python3 -m pip install cryptography", CONTROLLER)
            )
            return Obstacle("the Ansible host lacks the Python package cryptography", step, 0, "warn")
        certificate, key = (base64.b64encode(pem.encode()).decode() for pem in self._certificate)
        data = {"tls.crt": certificate, "tls.key": key}
        self.box.create(manifest("v1", "Secret", self.name, type="kubernetes.io/tls", data=data))
        return None

    def create_ingress(self) -> None:
        backend = {"service": {"name": WEB, "port": {"number": 80}}}
        rule = {"host": self.host, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
        spec: Object = {"ingressClassName": self.proof.ingress_class, "rules": [rule]}
        if self.tls:
            spec["tls"] = [{"hosts": [self.host], "secretName": self.name}]
        self.box.create(manifest("networking.k8s.io/v1", "Ingress", self.name, spec=spec))

    def create_http_route(self) -> None:
        """A route cannot bring a certificate, and the add-on's Gateway must not change, so TLS gets a temporary one."""
        namespace, _separator, name = self.proof.gateway.partition("/")
        gateway = self.box.api.get(f"/apis/{GATEWAY_API}/namespaces/{namespace}/gateways/{name}")
        parent = {"name": self.name} if self.tls else {"name": name, "namespace": namespace}
        if self.tls:
            tls = {"mode": "Terminate", "certificateRefs": [{"name": self.name}]}
            listener = {"name": "https", "protocol": "HTTPS", "port": self.proof.gateway_tls_port, "tls": tls}
            listeners = [{**listener, "hostname": self.host}]
            spec = {"gatewayClassName": gateway["spec"]["gatewayClassName"], "listeners": listeners}
            self.box.create(manifest(GATEWAY_API, "Gateway", self.name, spec=spec))
        rules = [{"backendRefs": [{"name": WEB, "port": 80}]}]
        route = {"parentRefs": [parent], "hostnames": [self.host], "rules": rules}
        self.box.create(manifest(GATEWAY_API, "HTTPRoute", self.name, spec=route))

    def responds(self) -> Obstacle | None:
        entries = _entry_points(self.box, self.proof.service, 443 if self.tls else 80)
        return entries if isinstance(entries, Obstacle) else next(filter(None, map(self._responds_at, entries)), None)

    def _responds_at(self, entry: _EntryPoint) -> Obstacle | None:
        request = WebRequest(entry.address, entry.port, self.host, self._certificate[0] if self._certificate else "")
        namespace, _separator, name = self.proof.service.partition("/")
        step = NextStep(Shell(f"kubectl -n {namespace} logs service/{name}", CONTROLLER))
        # A redirect to HTTPS is a common setting. The route with TLS then proves the way to the pod.
        redirect = self.proof.tls and not self.tls
        return self.client.expect(
            request, self.box.namespace, step, redirect=redirect, no_connection=entry.no_connection
        )

    def http_route_responds(self) -> Obstacle | None:
        """Add the reasons that the controller gives in the status of the route and of its temporary Gateway."""
        obstacle = self.responds()
        if obstacle is None or obstacle.status != "fail":
            return obstacle
        parts: list[Object] = []
        for plural, key in (("gateways", "listeners"), ("httproutes", "parents")):
            found = self.box.api.find(self.box.path(plural, self.name, f"/apis/{GATEWAY_API}"))
            parts += field_at(found, "status", key) or []
        conditions = [one for part in parts for one in part.get("conditions") or ()]
        refused = [
            one for one in conditions if one["type"] in ("Accepted", "ResolvedRefs") and one["status"] == "False"
        ]
        reasons = [str(one.get("message") or one.get("reason")) for one in refused]
        return replace(obstacle, found="; ".join([obstacle.found, *reasons]))


def _entry_points(box: Sandbox, reference: str, port: int) -> list[_EntryPoint] | Obstacle:
    """The addresses and ports at which clients reach this port of the ingress controller's Service."""
    namespace, _separator, name = reference.partition("/")
    service = box.api.get(f"/api/v1/namespaces/{namespace}/services/{name}")
    spec, step = service["spec"], NextStep(Shell(f"kubectl -n {namespace} describe service {name}", CONTROLLER))
    entry = next((one for one in spec.get("ports") or () if (one["port"], one["protocol"]) == (port, "TCP")), None)
    if entry is None:
        return Obstacle(f"Service {reference} has no port {port}", step, 0, "warn")
    if spec["type"] == "LoadBalancer":
        address = _assigned(service)
        missing = Obstacle(f"Service {reference} has no address", step, CONTROLLER_SECONDS)
        return [_EntryPoint(address, port)] if address else missing
    if spec.get("externalIPs"):
        return [_EntryPoint(spec["externalIPs"][0], port)]
    if spec["type"] != "NodePort":
        return _host_ports(box, reference, spec.get("selector") or {}, entry.get("targetPort") or port, step)
    # With externalTrafficPolicy: Local, only nodes with a ready pod respond.
    path = f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
    for listed in box.api.list(path, {"labelSelector": f"kubernetes.io/service-name={name}"}):
        for endpoint in listed.get("endpoints") or ():
            if endpoint.get("nodeName") and field_at(endpoint, "conditions", "ready") is not False:
                node = read_node(box.api.get(f"/api/v1/nodes/{endpoint['nodeName']}"))
                return [_EntryPoint(node.address, entry["nodePort"])]
    return Obstacle(f"Service {reference} has no ready endpoint", step, SHORT_PATIENCE_SECONDS)


def _is_serving(pod: Object) -> bool:
    conditions = field_at(pod, "status", "conditions") or ()
    ready = any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)
    return ready and not pod["metadata"].get("deletionTimestamp")


def _host_ports(
    box: Sandbox, reference: str, selector: Mapping[str, str], target: int | str, step: str
) -> list[_EntryPoint] | Obstacle:
    """A sample of the nodes on which the Service's pods publish its target port."""
    path = f"/api/v1/namespaces/{reference.partition('/')[0]}/pods"
    pods = box.api.list(path, {"labelSelector": label_selector(selector)}) if selector else []
    published = [
        (pod, port)
        for pod in pods
        for container in pod["spec"]["containers"]
        for port in container.get("ports") or ()
        if port.get("hostPort")
        and port.get("protocol") == "TCP"
        and target in (port.get("name"), port["containerPort"])
    ]
    if not published and (pods or not selector):
        return Obstacle(f"Service {reference} is not exposed outside the cluster", step, 0, "warn")
    entries = [
        _EntryPoint(pod["status"]["hostIP"], port["hostPort"], NO_HOST_PORT)
        for pod, port in published
        if _is_serving(pod)
    ]
    # The namespace is random, so each run asks other nodes, but a retry cannot avoid one that has failed.
    entries.sort(key=lambda entry: hashlib.sha256(f"{box.namespace} {entry.address}".encode()).digest())
    return entries[:SAMPLED_NODES] or Obstacle(f"Service {reference} has no ready endpoint", step, CONTROLLER_SECONDS)


def http_trials(addon: str, name: str, proof: HttpProof, box: Sandbox, client: WebClient) -> list[Trial]:
    trials = []
    for kind in [kind for kind, wanted in (("Ingress", proof.ingress_class), ("HTTPRoute", proof.gateway)) if wanted]:
        for tls in (False, True) if proof.tls else (False,):
            route = _Route(f"{name}-{kind.lower()}{'-tls' if tls else ''}", proof, tls, box, client)
            steps: list[Step] = [route.create_secret] if tls else []
            if kind == "Ingress":
                steps += [box.start_web_server, route.create_ingress, route.responds]
            else:
                steps += [box.start_web_server, route.create_http_route, route.http_route_responds]
            trials.append(Trial(addon, f"an {kind} responds{' over TLS' if tls else ''}", steps))
    return trials
