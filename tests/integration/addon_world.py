# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stand-ins for what a bare API server lacks: a scheduler, kubelets, a load balancer, an ingress and a provisioner.

They act whenever the code under test sleeps, and only on what it has created. `faults` breaks them on purpose.
"""

from __future__ import annotations

import base64
import ssl
import threading
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.client import KubeApi
from ansible_collections.quorum.kubeadm.plugins.module_utils.kube.https import Request, Response
from ansible_collections.quorum.kubeadm.plugins.module_utils.verify.web_request import WebRequest, WebResponse, fetch
from ansible_collections.quorum.kubeadm.plugins.plugin_utils.verify.certificate import make_certificate
from tests.integration.servers import LOOPBACK, free_port

Object = dict[str, Any]
GATEWAYS = "/apis/gateway.networking.k8s.io/v1"
NETWORKING = "/apis/networking.k8s.io/v1"
# These addresses are only written to Services. `World.fetch` sends their requests to loopback.
INGRESS_ADDRESS, POOL_ADDRESS = "192.0.2.200", "192.0.2.201"
CLASS, TLS_LISTENER = "proofs", 8443


class WebServer:
    """Responds with the page of the request's host, or with 404. Over TLS, it picks the certificate by SNI."""

    def __init__(self, folder: Path, *, tls: bool) -> None:
        self.pages: dict[str, tuple[int, str]] = {}
        self._folder, self._contexts = folder, dict[str, ssl.SSLContext]()
        pages = self.pages

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                host = self.headers["Host"]
                status, body = pages.get(host) or pages.get("*") or (404, "404 page not found")
                self.send_response(status)
                self.send_header("Location", f"https://{host}/")
                self.end_headers()
                self.wfile.write(body.encode())

            def log_message(self, *_args: Any, **_more: Any) -> None:
                """Keep the test output clean."""

        self._server = HTTPServer((LOOPBACK, 0), Handler)
        self.port = self._server.server_address[1]
        if tls:
            default = self.add_certificate("default", *make_certificate("default"))
            default.sni_callback = self._choose
            self._server.socket = default.wrap_socket(self._server.socket, server_side=True)
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def add_certificate(self, host: str, certificate: str, key: str) -> ssl.SSLContext:
        path = self._folder / f"{host}.pem"
        path.write_text(certificate + key)
        self._contexts[host] = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._contexts[host].load_cert_chain(path)
        return self._contexts[host]

    def _choose(self, stream: Any, name: str | None, default: Any) -> None:
        stream.context = self._contexts.get(name or "", default)

    def stop(self) -> None:
        self._server.shutdown()
        self._server.server_close()


@dataclass
class World:
    api: KubeApi
    folder: Path
    # The transport to the API server. The world is itself a transport, which adds the pods' logs.
    transport: Any
    faults: set[str] = field(default_factory=set)
    # Called with the proofs' namespace in each round, for the controller of a test.
    controller: Callable[[str], object] = lambda _namespace: None
    now: float = 0.0
    namespaces: list[str] = field(default_factory=list)
    # The node of each pod that has run.
    ran_on: dict[str, str] = field(default_factory=dict)
    _files: set[tuple[str, str]] = field(default_factory=set)
    _logs: dict[str, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.servers = {
            (POOL_ADDRESS, 80): WebServer(self.folder, tls=False),
            (INGRESS_ADDRESS, 80): WebServer(self.folder, tls=False),
            (INGRESS_ADDRESS, 443): WebServer(self.folder, tls=True),
        }

    def close(self) -> None:
        for server in self.servers.values():
            server.stop()

    def send(self, endpoint: str, request: Request) -> Response:
        if request.target.endswith("/log"):
            return Response(200, "OK", self._logs[request.target.split("/")[-2]].encode())
        response: Response = self.transport.send(endpoint, request)
        if (request.method, request.target, response.status) == ("POST", "/api/v1/namespaces", 201):
            self.namespaces.append(self.api.parsed(response, "POST", "")["metadata"]["name"])
        return response

    def fetch(self, request: WebRequest) -> WebResponse:
        return fetch(replace(request, address=LOOPBACK, port=self.servers[request.address, request.port].port))

    def fetch_without_route(self, request: WebRequest) -> WebResponse:
        return fetch(replace(request, address=LOOPBACK, port=free_port()))

    def clock(self) -> float:
        return self.now

    def sleep(self, _seconds: float) -> None:
        self.now += 10
        for namespace in self.namespaces:
            base = f"/api/v1/namespaces/{namespace}"
            self.api.create(f"{base}/serviceaccounts", {"metadata": {"name": "default"}})
            self._provision(base)
            self._run_pods(base)
            self._balance(base)
            self._route(namespace)
            self.controller(namespace)

    def _warn(self, base: str, kind: str, name: str, message: str, reason: str = "Failed", **more: str) -> None:
        subject = {"kind": kind, "name": name, "namespace": base.rpartition("/")[2]}
        event = {"involvedObject": subject, "type": "Warning", "reason": reason, "message": message, **more}
        self.api.create(f"{base}/events", {"metadata": {"name": f"{name}.{reason.lower()}"}, **event})

    def _provision(self, base: str) -> None:
        for claim in self.api.list(f"{base}/persistentvolumeclaims"):
            metadata, spec = claim["metadata"], claim["spec"]
            path, name = f"{base}/persistentvolumeclaims/{metadata['name']}", f"pvc-{metadata['uid']}"
            volume = f"/api/v1/persistentvolumes/{name}"
            if "deletionTimestamp" in metadata:
                self.api.patch(path, {"metadata": {"finalizers": None}})
                policy = self.api.get(volume)["spec"]["persistentVolumeReclaimPolicy"]
                if policy == "Delete" and "keeps volumes" not in self.faults:
                    self.api.patch(volume, {"metadata": {"finalizers": None}})
                    self.api.delete(volume)
            elif "no disk" in self.faults:
                self._warn(base, "PersistentVolumeClaim", metadata["name"], "no space left on device")
            elif "volumeName" not in spec:
                policy = self.api.get(f"/apis/storage.k8s.io/v1/storageclasses/{CLASS}")["reclaimPolicy"]
                made = {
                    "capacity": spec["resources"]["requests"],
                    "accessModes": spec["accessModes"],
                    "storageClassName": CLASS,
                    "persistentVolumeReclaimPolicy": policy,
                    "claimRef": {"name": metadata["name"], "namespace": metadata["namespace"]},
                    "hostPath": {"path": str(self.folder)},
                }
                self.api.create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": made})
                self.api.patch(path, {"spec": {"volumeName": name}})

    def _run_pods(self, base: str) -> None:
        for pod in self.api.list(f"{base}/pods"):
            name, spec = pod["metadata"]["name"], pod["spec"]
            if name in self.ran_on:
                continue
            node = "n2" if "'NotIn', 'values': ['n1']" in str(spec.get("affinity")) else "n1"
            self.api.raw("POST", f"{base}/pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": node}})
            self.ran_on[name] = node
            phase, container = self._run(name, node, spec["containers"][0]["args"])
            status = {"name": "probe", "image": "", "imageID": "", "restartCount": 0, "ready": False, **container}
            self.api.patch(f"{base}/pods/{name}/status", {"status": {"phase": phase, "containerStatuses": [status]}})

    def _run(self, name: str, node: str, args: list[str]) -> tuple[str, Object]:
        if "no image" in self.faults:
            return "Pending", {"state": {"waiting": {"reason": "ErrImagePull"}}}
        if args[0] == "serve-hostname":
            return "Running", {"ready": True, "state": {"running": {}}}
        option, _, path = args[1].partition("=")
        file = (node if "local disks" in self.faults else "", path)
        if option == "--new_file_0644" and "loses files" not in self.faults:
            self._files.add(file)
        if option == "--file_content" and file not in self._files:
            return "Failed", {"state": {"terminated": {"exitCode": 1, "message": "no such file or directory\n"}}}
        content = "" if "truncates files" in self.faults else "mount-tester new file"
        self._logs[name] = f'content of file "{path}": {content}\n'
        return "Succeeded", {"state": {"terminated": {"exitCode": 0}}}

    def _page(self, base: str, name: str) -> tuple[int, str]:
        """What the pods behind a Service respond with."""
        selector = self.api.get(f"{base}/services/{name}")["spec"]["selector"]
        pods = self.api.list(f"{base}/pods", {"labelSelector": ",".join(map("=".join, selector.items()))})
        if "other backend" in self.faults:
            return 200, "Welcome"
        return (200, pods[0]["spec"]["hostname"]) if pods else (503, "no available server")

    def _balance(self, base: str) -> None:
        for service in self.api.list(f"{base}/services"):
            name = service["metadata"]["name"]
            if service["spec"]["type"] != "LoadBalancer" or "no controller" in self.faults:
                continue
            if "full pool" in self.faults:
                self._warn(base, "Service", name, "Failed to allocate IP: no available IPs")
                # The API server itself adds this event to some new Services.
                later = "2100-01-01T00:00:00Z"
                self._warn(base, "Service", name, "not allocated", "ClusterIPNotAllocated", lastTimestamp=later)
                continue
            status = {"loadBalancer": {"ingress": [{"ip": POOL_ADDRESS}]}}
            self.api.patch(f"{base}/services/{name}/status", {"status": status})
            self.servers[POOL_ADDRESS, 80].pages["*"] = self._page(base, name)

    def _route(self, namespace: str) -> None:
        for ingress in self.api.list(f"{NETWORKING}/namespaces/{namespace}/ingresses"):
            spec = ingress["spec"]
            if spec["ingressClassName"] == CLASS:
                (rule,), secrets = spec["rules"], [one["secretName"] for one in spec.get("tls", ())]
                self._serve(namespace, rule["host"], rule["http"]["paths"][0]["backend"]["service"]["name"], *secrets)
        routes = f"{GATEWAYS}/namespaces/{namespace}/httproutes"
        for route in self.api.list(routes):
            spec = route["spec"]
            (parent,) = spec["parentRefs"]
            path = f"{GATEWAYS}/namespaces/{parent.get('namespace', namespace)}/gateways/{parent['name']}"
            gateway = self.api.get(path)["spec"]
            (listener,) = gateway["listeners"]
            if listener["protocol"] == "HTTPS" and listener["port"] != TLS_LISTENER:
                refused = {"type": "Accepted", "status": "False", "message": "no matching entry point"}
                self.api.patch(path, {"status": {"listeners": [{"conditions": [refused]}]}})
            elif gateway["gatewayClassName"] == CLASS:
                secrets = [one["name"] for one in listener.get("tls", {}).get("certificateRefs", ())]
                self._serve(namespace, spec["hostnames"][0], spec["rules"][0]["backendRefs"][0]["name"], *secrets)

    def _serve(self, namespace: str, host: str, service: str, secret: str = "") -> None:
        base, server = f"/api/v1/namespaces/{namespace}", self.servers[INGRESS_ADDRESS, 443 if secret else 80]
        server.pages[host] = (308, "") if "redirects" in self.faults and not secret else self._page(base, service)
        if secret and "default certificate" not in self.faults:
            data = self.api.get(f"{base}/secrets/{secret}")["data"]
            server.add_certificate(host, *(base64.b64decode(data[key]).decode() for key in ("tls.crt", "tls.key")))
