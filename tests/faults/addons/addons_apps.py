# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The applications that the add-on campaign runs, and a client that reaches them through the ingress address."""

from __future__ import annotations

import http.client
import json
import re
import socket
import ssl
from pathlib import Path
from typing import Any

import yaml

from lab.settings import CHECKOUT
from tests.faults.support.objects import Object, api_object

EXAMPLE = CHECKOUT / "docs" / "examples" / "file-store.yml"
EXAMPLE_HOST = "store.apps.example.com"
DATA = "/uploads"
BOUNDARY = "quorum-kubeadm-upload"
HTTP_SECONDS = 30.0


def _pods(name: str, containers: list[Object], **spec: Any) -> Object:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": containers, **spec}}
    return {"selector": {"matchLabels": {"app": name}}, "template": template}


def _server(name: str, image: str, args: list[str], port: int, **fields: Any) -> Object:
    probe = {"tcpSocket": {"port": port}, "periodSeconds": 1}
    return {"name": name, "image": image, "args": args, "readinessProbe": probe, **fields}


def _service(name: str, ports: dict[str, int], **spec: Any) -> Object:
    rows = [{"name": label, "port": port} for label, port in ports.items()]
    return api_object("v1", "Service", name, name, spec={"selector": {"app": name}, "ports": rows, **spec})


def _ingress(name: str, host: str, paths: dict[str, int]) -> Object:
    """An Ingress without a class, so that it depends on the default IngressClass."""
    rows = [
        {"path": path, "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": port}}}}
        for path, port in paths.items()
    ]
    rules = [{"host": host, "http": {"paths": rows}}]
    return api_object("networking.k8s.io/v1", "Ingress", name, name, spec={"rules": rules})


def file_store(image: str, host: str) -> list[Object]:
    """The manual's application, which stores uploads on a claim of the default class and serves them."""
    text = re.sub(r"(?<=image: )\S+", image, EXAMPLE.read_text(encoding="utf-8"))
    return list(yaml.safe_load_all(text.replace(EXAMPLE_HOST, host)))


def route(name: str, host: str) -> Object:
    """An HTTPRoute from Traefik's Gateway to the application in the namespace `name`."""
    spec = {
        "parentRefs": [{"name": "traefik", "namespace": "traefik"}],
        "hostnames": [host],
        "rules": [{"matches": [{"path": {"value": "/hostname"}}], "backendRefs": [{"name": name, "port": 8080}]}],
    }
    return api_object("gateway.networking.k8s.io/v1", "HTTPRoute", name, name, spec=spec)


def load_balancer(name: str) -> Object:
    """A second Service for the application in the namespace `name`."""
    service = _service(name, {"writer": 8080}, type="LoadBalancer")
    return {**service, "metadata": {"name": "direct", "namespace": name}}


def rollout(name: str, image: str, host: str, *, broken: bool) -> list[Object]:
    """A namespace with a Rollout of two pods. The broken version listens on the wrong port."""
    args = ["netexec", f"--http-port={9090 if broken else 8080}", "--udp-port=-1"]
    spec = {
        **_pods(name, [_server("web", image, args, 8080)], terminationGracePeriodSeconds=1),
        "replicas": 2,
        "strategy": {"canary": {"maxSurge": 1, "maxUnavailable": 0, "steps": [{"setWeight": 50}]}},
        "progressDeadlineSeconds": 20 if broken else 600,
        "progressDeadlineAbort": True,
    }
    return [
        api_object("v1", "Namespace", name),
        api_object("argoproj.io/v1alpha1", "Rollout", name, name, spec=spec),
        _service(name, {"web": 8080}),
        _ingress(name, host, {"/hostname": 8080}),
    ]


def request(
    address: str, host: str, path: str, *, port: int = 0, ca: Path | None = None, upload: bytes | None = None
) -> bytes | None:
    """Send one request to this address. Returns the body, or None if it fails.

    With `ca`, it uses HTTPS and verifies the certificate and the host name.
    """
    connection = http.client.HTTPConnection(host, timeout=HTTP_SECONDS)
    try:
        connection.sock = socket.create_connection((address, port or (443 if ca else 80)), HTTP_SECONDS)
        if ca:
            connection.sock = ssl.create_default_context(cafile=ca).wrap_socket(connection.sock, server_hostname=host)
        if upload is None:
            connection.request("GET", path)
        else:
            head = f'--{BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="data"\r\n\r\n'
            form = head.encode() + upload + f"\r\n--{BOUNDARY}--\r\n".encode()
            connection.request("POST", path, form, {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}"})
        response = connection.getresponse()
        return response.read() if response.status in {200, 201} else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def write_chart(folder: Path, version: str, objects: list[Object]) -> Path:
    """Write the sources of a Helm chart with one template for each object."""
    (folder / "templates").mkdir(parents=True)
    (folder / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": folder.name, "version": version}))
    for number, obj in enumerate(objects):
        (folder / "templates" / f"{number}.yaml").write_text(json.dumps(obj, indent=1))
    return folder
